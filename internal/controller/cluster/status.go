package cluster

import (
	"context"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apiresource "k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/history"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan"
	"github.com/cozystack/etcd-operator/internal/plan/lifecycle"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/space"
	"github.com/cozystack/etcd-operator/internal/plan/upgrade"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/runtime/condition"
)

// updateStatus writes the status of the cluster if it has changed, and records Events for steps and for important
// changes.
func (r *Reconciler) updateStatus(ctx context.Context, s *observe.State, observed model.Cluster, d model.Decision, stepErr error) error {
	if stepErr == nil && isQuiet(s.Cluster, observed, d.Step) {
		return nil
	}
	if d.Advances() && stepErr == nil && !d.CausesOutage {
		r.recordStepEvent(s.Cluster, d)
	}
	if model.IsOptionalCompaction(d.Step) && stepErr == nil {
		return nil // the next reconcile follows at once
	}
	before := s.Cluster.DeepCopy()
	s.Cluster.Status = buildStatus(s, observed, d, r.Now())
	r.setImage(s)
	r.syncTimes.record(s)
	r.setWriteRefused(s.Cluster)
	r.setRisks(ctx, s, observed)
	s.Cluster.Status.History = history.Next(&before.Status, s.Cluster, r.Now())
	if equality.Semantic.DeepEqual(before.Status, s.Cluster.Status) {
		return nil
	}
	if err := client.IgnoreNotFound(kube.PatchStatus(ctx, r.Client, before, s.Cluster)); err != nil {
		return err
	}
	r.recordHistory(ctx, before, s.Cluster)
	r.recordConditionEvents(before, s.Cluster)
	r.recordRemediationEvents(before, observed)
	if !d.Advances() {
		r.recordTransition(ctx, before, s.Cluster, d)
	}
	return nil
}

// buildStatus returns the new status. It has no side effects: it keeps recorded facts, and derives everything else
// from what was observed.
func buildStatus(s *observe.State, observed model.Cluster, d model.Decision, now time.Time) v1alpha2.EtcdClusterStatus {
	old := s.Cluster.Status
	st := *old.DeepCopy()
	st.ObservedGeneration = s.Cluster.Generation
	conditions := condition.NewWriter(&st.Conditions, s.Cluster.Generation, now)
	conditions.SetKStatus(d.Status.Because(d.Reason, d.Message))
	st.WantedVersion = s.Cluster.Spec.Version
	st.Recovery = recoveryAfterStatusLoss(s.Cluster, metav1.NewTime(now.Truncate(time.Second)))
	if observed.LegacyAdoption.AwaitsCertificates() {
		return st // the members of version 0.5 of the operator cannot be queried yet, so keep the status that it wrote
	}
	st.Observed = intent.ObservedSpec(s.Cluster)
	st.Requests = intent.RecordRequests(s.Cluster)
	clients, _ := s.Objects[model.ClientService].(*corev1.Service)
	st.ExternalEndpoints = resource.ExternalEndpoints(s.Cluster, clients)
	st.Selector = selectorOf(s.Cluster, observed)
	st.LastOrdinal = max(old.LastOrdinal, s.LastOrdinal)
	st.Replacements = recentReplacements(old.Replacements, observed, now)
	counts := plan.CountMembers(observed)
	st.ReadyMembers = int32(counts.Ready)
	st.UpdatedMembers = int32(counts.Updated)
	st.BrokenMembers = int32(counts.Broken)
	clearOutdatedFailure(s.Cluster, &st)
	keepPeerTLS(s, &st)
	st.Autoscaling = autoscalingStatus(s, now)
	st.OldestClusterVersion = upgrade.OldestSoFar(observed.Versions)
	if oldest := observed.Versions.OldestUsable(); oldest != (etcdversion.Version{}) {
		st.ClusterVersion = oldest.MinorString()
	}
	if observed.Want > 0 {
		st.LastReplicas = int32(observed.Want)
	}
	st.CorruptSince = corruptSince(s, observed, old.CorruptSince, now)
	st.Compaction = currentCompaction(observed, old.Compaction, now)
	st.GrownVolumeSize = s.GrownVolumeSize()
	st.Standby = s.Standby
	st.Remedies = remediationRecords(observed.Remediations)
	if st.ContainerRestart != nil && s.Find(st.ContainerRestart.Member) == nil {
		st.ContainerRestart = nil
	}
	st.Leader = ""
	st.Version = ""
	st.DBSize = nil
	st.VolumeSize = nil
	if l := s.Leader(); l != nil {
		st.Leader = l.Object.Name
	}
	st.Members = memberSummaries(s, observed, old.Members, now)
	for _, m := range st.Members {
		if m.Version != "" && (st.Version == "" || etcdversion.IsOlder(m.Version, st.Version)) {
			st.Version = m.Version
		}
		st.DBSize = largerQuantity(st.DBSize, m.DBSize)
		st.VolumeSize = largerQuantity(st.VolumeSize, m.VolumeSize)
	}
	if d.Advances() || old.ObservedGeneration != st.ObservedGeneration {
		st.LastProgressTime = &metav1.Time{Time: now.Truncate(time.Second)}
	}
	if plan.LeavesQueue(observed, d) {
		st.LastProgressTime = &metav1.Time{Time: now.Truncate(time.Second)}
		observed.SinceLastStep = 0
	}
	st.HeldUp = plan.IsBlocked(observed, d)
	st.CopiedFrom = s.CopiedFrom()
	setConditions(conditions, plan.Conditions(observed, d))
	setUpgradeChecks(&st, observed)
	setSpare(s, observed, &st, now)
	setJoin(s, observed, d, &st, metav1.NewTime(now.Truncate(time.Second)))
	setRecovery(s, observed, d, &st, metav1.NewTime(now.Truncate(time.Second)))
	correctFutureTimes(&st, metav1.NewTime(now))
	return st
}

// selectorOf returns the selector for the Pods of the members. While a cluster of version 0.5 of the operator is being adopted, some Pods
// may lack the new labels, so the old selector stays.
func selectorOf(c *v1alpha2.EtcdCluster, observed model.Cluster) string {
	if observed.LegacyAdoption.InProgress {
		return c.Status.Selector
	}
	return identity.Selector(c)
}

// corruptSince returns when the CORRUPT alarm was first seen. While no member responds, the previous value stays.
func corruptSince(s *observe.State, observed model.Cluster, before *metav1.Time, now time.Time) *metav1.Time {
	raised := model.IsCorrupt(observed)
	switch {
	case raised && before == nil:
		return &metav1.Time{Time: now.Truncate(time.Second)}
	case !raised && slices.ContainsFunc(s.Members, func(m *observe.Member) bool { return m.Probe.Status != nil }):
		return nil
	}
	return before
}

// currentCompaction returns status.compaction.
func currentCompaction(observed model.Cluster, before *v1alpha2.HistoryCompaction, now time.Time) *v1alpha2.HistoryCompaction {
	switch space.NextMark(observed) {
	case space.SetMark:
		return &v1alpha2.HistoryCompaction{
			Revision: observed.History.Revision, Time: metav1.NewTime(now.Truncate(time.Second)), BytesInUse: observed.MostInUse(),
		}
	case space.DropMark:
		return nil
	default:
		return before
	}
}

// correctFutureTimes replaces times in the future with the current time. A wrong clock may have written them, and
// timeouts that start at them would last too long.
func correctFutureTimes(st *v1alpha2.EtcdClusterStatus, now metav1.Time) {
	intent.ClampFuture(now, st.LastProgressTime, st.CorruptSince)
	if st.Compaction != nil {
		intent.ClampFuture(now, &st.Compaction.Time)
	}
	if st.LastHandover != nil {
		intent.ClampFuture(now, &st.LastHandover.Time)
	}
	for i := range st.Remedies {
		intent.ClampFuture(now, &st.Remedies[i].Time)
	}
	for i := range st.Replacements {
		intent.ClampFuture(now, &st.Replacements[i].Time)
	}
	for i := range st.Members {
		intent.ClampFuture(now, st.Members[i].UnhealthySince, st.Members[i].MissedSince)
	}
	if st.Rollout != nil && st.Rollout.Rehearsal != nil {
		intent.ClampFuture(now, &st.Rollout.Rehearsal.Time)
	}
	intent.ClampFutureConditions(now, st.Conditions)
}

// largerQuantity returns the larger of two sizes, where nil means unknown.
func largerQuantity(a, b *apiresource.Quantity) *apiresource.Quantity {
	if a == nil || (b != nil && b.Cmp(*a) > 0) {
		return b
	}
	return a
}

// setConditions publishes the conditions of the planner.
func setConditions(conditions condition.Writer, all []plan.TypedCondition) {
	for _, c := range all {
		switch {
		case c.Reason == "":
			conditions.Remove(c.Type)
		case c.Unknown:
			conditions.Put(metav1.Condition{Type: c.Type, Status: metav1.ConditionUnknown, Reason: c.Reason, Message: c.Message})
		default:
			conditions.Set(c.Type, c.Holds, c.Reason, c.Message)
		}
	}
}

// recentReplacements returns the recorded replacements that still count: those of the last hour, and those that have
// not finished. The record of a member that has recovered expires, so that its next loss needs a new decision.
func recentReplacements(records []v1alpha2.ReplacementRecord, observed model.Cluster, now time.Time) []v1alpha2.ReplacementRecord {
	return slices.DeleteFunc(slices.Clone(records), func(r v1alpha2.ReplacementRecord) bool {
		return !lifecycle.IsRecentReplacement(observe.Replacement(r, now)) && !observed.IsReplacing(r.Member)
	})
}
