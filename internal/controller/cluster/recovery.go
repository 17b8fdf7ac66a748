package cluster

import (
	"context"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/recovery"
	"github.com/cozystack/etcd-operator/internal/plan/safety"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// This file has the steps that record the phases of a recovery; model.Recovery describes them. Each write fails if the EtcdCluster has
// changed since it was observed, so no phase begins after the user has canceled the request.

func (r *Reconciler) changeRecovery(ctx context.Context, s *observe.State, change func(*v1alpha2.RecoveryStatus)) error {
	return r.recordStatus(ctx, s, func(st *v1alpha2.EtcdClusterStatus) { change(st.Recovery) })
}

// beginRecovery records the request, with its deadline and the data source that the user has confirmed.
func (r *Reconciler) beginRecovery(ctx context.Context, s *observe.State, phase model.RecoveryPhase) error {
	c := s.Cluster
	askedAt := intent.RecoveryRequestTime(c, r.Now())
	record := &v1alpha2.RecoveryStatus{
		Request: *c.Spec.Recovery.DeepCopy(), Phase: v1alpha2.RecoveryPhase(phase), StartedAt: metav1.NewTime(r.Now()),
		PreviousClusterID: c.Status.ClusterID, Origin: intent.LastRecoverySource(c),
		// If true, the successor starts with the last known good settings instead of the spec.
		ProvenSettings: recovery.MayRecoverWithLastGood(observe.BuildCluster(s, r.Now())),
	}
	if phase == model.RecoveryChecking {
		record.ExpiresAt = &metav1.Time{Time: askedAt.Add(observe.RecoveryTimeout(c, record.Request))}
	}
	if before := c.Status.Recovery; before != nil && record.PreviousClusterID == "" { // the last recovery never bootstrapped
		record.PreviousClusterID = before.PreviousClusterID
	}
	if loss := c.Status.QuorumLoss; loss != nil {
		record.LostSince = &loss.Since
		record.Successor = intent.PreparationOf(&c.Status).Successor
		if !intent.HasDataSource(record.Request) {
			record.Data = loss.Data
		}
	}
	return r.recordStatus(ctx, s, func(st *v1alpha2.EtcdClusterStatus) {
		st.Recovery = record
		if st.QuorumLoss != nil {
			st.QuorumLoss.Preparation = nil
		}
	})
}

// beginStop enters the phase Stopping, and records the newest data found so far as the confirmed source. Volumes are inspected again
// once their members have stopped. The recovery then waits for the confirmed source, even if its inspection is slow.
func (r *Reconciler) beginStop(ctx context.Context, s *observe.State) error {
	observed := observe.BuildCluster(s, r.Now())
	return r.recordStatus(ctx, s, func(st *v1alpha2.EtcdClusterStatus) {
		record := st.Recovery
		seen := observed.Recovery
		if planned, ok := safety.PlannedData(observed); ok && safety.IsWithinLossBound(seen, seen.ConfirmedLoss, planned) {
			record.Data = observe.DescribeData(planned, safety.LossBoundOf(seen, planned).Complete)
		}
		limit := max(recovery.StopTimeout, observed.ProgressDeadline)
		record.LostSince = nil
		if st.QuorumLoss != nil && !observed.HasMemberList {
			record.LostSince = &st.QuorumLoss.Since
			limit = max(limit, observe.RecoveryTimeout(s.Cluster, record.Request))
		}
		record.Phase = v1alpha2.RecoveryStopping
		record.ExpiresAt = &metav1.Time{Time: r.Now().Add(limit)}
		st.QuorumLoss = nil
	})
}

// abortOrRestartRecovery is the step RecordRecovery. It records that a recovery has failed (which includes canceled and expired), or
// starts over. Both discard its successor. Only a speculative one is kept, in status.quorumLoss.preparation: the recovery may have failed
// because its source is lost.
func (r *Reconciler) abortOrRestartRecovery(ctx context.Context, s *observe.State, step model.RecordRecovery) error {
	return r.recordStatus(ctx, s, func(st *v1alpha2.EtcdClusterStatus) {
		record := st.Recovery
		wasStopping := record.Phase == v1alpha2.RecoveryStopping
		if wasStopping && record.LostSince != nil && intent.HasSpeculativeSuccessor(s.Cluster) {
			// beginStop has removed status.quorumLoss. A token is valid for one recovery, so the next reconcile issues a new one.
			st.QuorumLoss = &v1alpha2.QuorumLossStatus{Since: *record.LostSince, Token: record.Request.Token}
		}
		if st.QuorumLoss != nil && intent.HasSpeculativeSuccessor(s.Cluster) {
			st.QuorumLoss.Preparation = &v1alpha2.RecoveryPreparation{
				State: v1alpha2.PreparationRunning, Successor: record.Successor, ProvenSettings: record.ProvenSettings,
			}
		}
		record.Phase = v1alpha2.RecoveryPhase(step.Phase)
		record.Message = step.Why
		record.Successor = nil
		record.ExpiresAt = nil
	})
}

// commitToSource is the step ChooseData. It records the point of no return, and the data that the successor has.
func (r *Reconciler) commitToSource(ctx context.Context, s *observe.State, name string) error {
	source := s.Recovery().FindRecoverySource(name)
	observed := observe.BuildCluster(s, r.Now())
	given, _ := resource.SuccessorPlanOf(s.Recovery().SuccessorPod())
	restore := given.Member.Restore
	restore.Source = source.Restore.Source // the Pod may have been created before the newest volume was known
	return r.recordStatus(ctx, s, func(st *v1alpha2.EtcdClusterStatus) {
		record := st.Recovery
		if intent.AwaitsInitialRestore(s.Cluster) {
			r.recordInitialData(s, st)
			record.Request.Volumes = intent.ChosenVolumes(s.Cluster)
			if names := s.VolumesOfCopiedCluster(name); len(names) > 0 {
				st.RestoredVolumes = &v1alpha2.RestoredVolumesStatus{Names: names}
			}
		}
		record.Phase = v1alpha2.RecoveryReplacing
		record.Restore = restore
		record.ExpiresAt = nil
		record.Data = observe.DescribeData(source.DataSource, safety.LossBoundOf(observed.Recovery, source.DataSource).Complete)
		if point := observe.FetchedPoint(s.Recovery().SuccessorPod()); point != nil && restore.Until != nil {
			pinArchivePoint(record, point)
		}
		// Copy the confirmations, because spec.recovery may be removed from now on.
		record.Request.NodesOff, record.Request.Force = intent.RecoveryConfirmation(s.Cluster)
	})
}

// pinArchivePoint records the archive point that the successor has restored. If the successor is lost, the next one restores the same
// point.
func pinArchivePoint(record *v1alpha2.RecoveryStatus, point *v1alpha2.ArchivePoint) {
	until := record.Restore.Until
	until.Timeline = point.Timeline
	if until.Time == nil { // a target time is already exact, and also selects the state of users and roles
		until.Revision = point.Revision
	}
	record.Data.ClusterID = point.Timeline
	record.Data.Revision = point.Revision
	if point.Timeline == record.PreviousClusterID && (record.Data.WrittenAt == nil || record.Data.WrittenAt.Before(&point.Time)) {
		record.Data.WrittenAt = &point.Time
	}
}

// retireMember marks a member as removed, and lets the member controller set its volume aside.
func (r *Reconciler) retireMember(ctx context.Context, s *observe.State, name string) error {
	return r.changeSpec(ctx, s, name, func(spec *v1alpha2.EtcdMemberSpec) {
		spec.Removal = &v1alpha2.MemberRemoval{Reason: v1alpha2.SetAsideRecovered, KeepVolume: true, Confirmed: true}
	})
}

// rebootstrap is the step FormAgain. It gives the cluster a new identity: the successor's cluster token, the successor as the only initial
// member, and no cluster ID yet. It takes one write, so that a crash cannot leave a mix of the old and the new identity.
func (r *Reconciler) rebootstrap(ctx context.Context, s *observe.State) error {
	pod := s.Recovery().SuccessorPod()
	given, _ := resource.SuccessorPlanOf(pod)
	return r.recordStatus(ctx, s, func(st *v1alpha2.EtcdClusterStatus) {
		st.ClusterID = ""
		st.ClusterToken = given.Member.ClusterToken
		st.InitialMembers = []string{pod.Name}
		st.HighestRevision = max(st.HighestRevision, given.Member.Restore.MinRevision)
		st.RestoredFrom, st.Ancestors = observe.FetchedLineage(pod)
		record := st.Recovery
		record.Phase = v1alpha2.RecoveryForming
		// Beside names the old PVC that the successor shares.
		record.ReusesVolumes = record.Successor.Beside != ""
		record.StoppedAt = &metav1.Time{Time: r.Now().Truncate(time.Second).Add(time.Second)} // the status has whole seconds
		if !intent.IsInitialRestore(s.Cluster) {
			st.Auth = heldAuth(st.Auth)
		}
		// These describe the previous members.
		st.Consistency = nil
		st.CopiedFrom = nil
		st.CorruptSince = nil
		st.Compaction = nil
		st.Replacements = nil
		st.Remedies = nil
		if st.Promotion != nil {
			// The former primary's users and roles no longer take precedence. spec.auth is at least as new as the restored data, so it is
			// applied again, except for the entries in status.auth.held.
			st.Promotion.KeepsAccess = false
		}
	})
}

// heldAuth returns what a recovery keeps of status.auth, or nil. Held lists the entries of spec.auth that a promoted standby
// does not apply, because the primary's users and roles are newer.
func heldAuth(auth *v1alpha2.AuthStatus) *v1alpha2.AuthStatus {
	if auth == nil || len(auth.Held) == 0 {
		return nil
	}
	return &v1alpha2.AuthStatus{Held: auth.Held}
}
