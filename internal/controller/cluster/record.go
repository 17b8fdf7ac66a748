package cluster

import (
	"context"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan/lifecycle"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// recordStatus writes a decision into the status of the EtcdCluster, before the operator acts on it.
func (r *Reconciler) recordStatus(ctx context.Context, s *observe.State, change func(*v1alpha2.EtcdClusterStatus)) error {
	c := s.Cluster.DeepCopy()
	change(&c.Status)
	if err := kube.PatchStatus(ctx, r.Client, s.Cluster, c); err != nil {
		return err
	}
	c.Spec = s.Cluster.Spec // the observed spec has a version even if the object has none
	c.DeepCopyInto(s.Cluster)
	return nil
}

// annotateWithUID annotates a bootstrapped cluster with its UID, so that a copy from a backup tool can be recognized. An existing value
// stays: it serves the same purpose, and may come from Git. This is not a step, because a policy that rejects the annotation must not block
// the cluster. The next reconcile retries.
func (r *Reconciler) annotateWithUID(ctx context.Context, c *v1alpha2.EtcdCluster, observed model.Cluster) {
	if observed.ClusterID == 0 || observed.Disabled || observed.LegacyAdoption.InProgress || c.Annotations[v1alpha2.AnnotationUID] != "" {
		return
	}
	marked := c.DeepCopy()
	identity.RecordUID(marked, c.UID)
	if err := kube.Patch(ctx, r.Client, c, marked); err != nil {
		log.FromContext(ctx).Info("cannot annotate the EtcdCluster with its UID yet", "error", err)
		return
	}
	c.ObjectMeta = marked.ObjectMeta
}

// recordData writes what is known about the data on the objects that hold it. Like annotateWithUID it is no step: decisions use the same
// facts before they are recorded, so a policy that rejects an annotation blocks nothing.
func (r *Reconciler) recordData(ctx context.Context, s *observe.State, observed model.Cluster) {
	if observed.Disabled || observed.LegacyAdoption.InProgress {
		return
	}
	for _, outdated := range s.OutdatedRecords() {
		if err := kube.Patch(ctx, r.Client, outdated.Object, outdated.Wanted); err != nil && !kube.IsConflict(err) {
			log.FromContext(ctx).Info("cannot record the state of the data yet", "object", outdated.Object.GetName(), "error", err)
		}
	}
}

// nameInitialMembers records the names of the members that bootstrap a new cluster, with the cluster token and the version of etcd.
func (r *Reconciler) nameInitialMembers(ctx context.Context, s *observe.State, count int) error {
	if err := r.checkCRDKeepsInitialData(ctx, s.Cluster); err != nil {
		return err
	}
	r.warnRetainedVolumes(s)
	return r.recordStatus(ctx, s, func(st *v1alpha2.EtcdClusterStatus) {
		st.InitialMembers = nil // an in-memory standby may have had an initial member before
		for range count {
			s.LastOrdinal++
			st.InitialMembers = append(st.InitialMembers, identity.MemberName(s.Cluster.Name, s.Cluster.UID, s.LastOrdinal))
		}
		st.LastOrdinal = s.LastOrdinal
		r.recordInitialData(s, st)
	})
}

func setToken(s *observe.State, st *v1alpha2.EtcdClusterStatus) {
	setDefaultsOfNewCluster(s, st)
	st.ClusterToken = identity.ClusterToken(s.Cluster.Namespace, s.Cluster.Name, s.Cluster.UID)
}

// setDefaultsOfNewCluster gives a cluster without a token and without members the current defaults for the topology spread, and for TLS
// between members.
func setDefaultsOfNewCluster(s *observe.State, st *v1alpha2.EtcdClusterStatus) {
	if st.ClusterToken == "" && len(s.Members) == 0 {
		st.SpreadWithNodeAffinity = true
		st.PeerTLSByDefault = s.Cluster.Spec.Join == nil
	}
}

func (r *Reconciler) recordStandbyMember(ctx context.Context, s *observe.State, m *v1alpha2.EtcdMember) error {
	return r.recordStatus(ctx, s, func(st *v1alpha2.EtcdClusterStatus) {
		r.recallDefaultPolicy(s, st)
		st.InitialMembers = []string{m.Name}
		st.ClusterToken = m.Spec.ClusterToken
	})
}

// recordPromotion makes the promotion of a standby final, even if a GitOps tool later reverts the spec or the annotations.
func (r *Reconciler) recordPromotion(ctx context.Context, s *observe.State, step model.RecordPromotion) error {
	return r.recordStatus(ctx, s, func(st *v1alpha2.EtcdClusterStatus) {
		st.Promotion = &v1alpha2.PromotionStatus{Time: metav1.NewTime(r.Now()), KeepsAccess: step.KeepsAccess}
	})
}

// recordCluster records the cluster ID, and the archive point that the data was restored from. That point is the parent of the new
// timeline.
func (r *Reconciler) recordCluster(ctx context.Context, s *observe.State, step model.RecordCluster) error {
	if notice := s.UnencryptedDataNotice(); notice != "" {
		r.Recorder.Eventf(s.Cluster, nil, corev1.EventTypeWarning, reasons.PlainDataRestored, "Restore", "%s", notice)
	}
	return r.recordStatus(ctx, s, func(st *v1alpha2.EtcdClusterStatus) {
		st.ClusterID = observe.FormatID(step.ClusterID)
		keepPeerTLS(s, st) // with the ID, the stage of TLS can change again
		r.recallDefaultPolicy(s, st)
		st.RestoredFrom, st.Ancestors = s.RestoredFrom()
		if st.Promotion == nil && s.WasStandby() { // the status was lost, or the promotion began without a record
			st.Promotion = &v1alpha2.PromotionStatus{Time: metav1.NewTime(r.Now()), KeepsAccess: true}
		}
	})
}

func (r *Reconciler) recordReplacement(ctx context.Context, s *observe.State, step model.RecordReplacement) error {
	record := v1alpha2.ReplacementRecord{Member: step.Name, Reason: step.Reason, Time: metav1.NewTime(r.Now()), LastOrdinal: s.LastOrdinal}
	if pod := s.Find(step.Name).Pod; pod != nil {
		record.Node = pod.Spec.NodeName
	}
	return r.recordStatus(ctx, s, func(st *v1alpha2.EtcdClusterStatus) { st.Replacements = append(st.Replacements, record) })
}

// giveUpMove records why the move of a member to another node was given up. It deletes the records of earlier moves of that member that
// were given up too.
func (r *Reconciler) giveUpMove(ctx context.Context, s *observe.State, step model.GiveUpMove) error {
	return r.recordStatus(ctx, s, func(st *v1alpha2.EtcdClusterStatus) {
		st.Replacements = slices.DeleteFunc(st.Replacements, func(old v1alpha2.ReplacementRecord) bool {
			return old.Member == step.Name && old.GivenUp != ""
		})
		for i := range st.Replacements {
			if record := &st.Replacements[i]; record.Member == step.Name && model.IsMove(record.Reason) && record.GivenUp == "" {
				record.GivenUp = step.Why
			}
		}
	})
}

// planCompaction records the current revision in status.compaction. A later step compacts etcd's history up to it.
func (r *Reconciler) planCompaction(ctx context.Context, s *observe.State) error {
	planned := &v1alpha2.HistoryCompaction{Revision: s.Revision(), Time: metav1.NewTime(r.Now())}
	return r.recordStatus(ctx, s, func(st *v1alpha2.EtcdClusterStatus) { st.Compaction = planned })
}

// recordTemplate records the settings that all members have now, so that a failed rollout can be rolled back to them.
func (r *Reconciler) recordTemplate(ctx context.Context, s *observe.State) error {
	template, _ := observe.SharedTemplate(s.Members)
	return r.recordStatus(ctx, s, func(st *v1alpha2.EtcdClusterStatus) {
		st.Template = &template
		clearEmptyRollout(st)
	})
}

// recordRollout changes status.rollout, which exists only while it has content.
func (r *Reconciler) recordRollout(ctx context.Context, s *observe.State, change func(*v1alpha2.RolloutStatus)) error {
	return r.recordStatus(ctx, s, func(st *v1alpha2.EtcdClusterStatus) {
		if st.Rollout == nil {
			st.Rollout = &v1alpha2.RolloutStatus{}
		}
		change(st.Rollout)
		clearEmptyRollout(st)
	})
}

// recordFailure records in status.rollout that a member failed to start with the desired configuration, and when to retry, if at all.
func (r *Reconciler) recordFailure(ctx context.Context, s *observe.State, step model.RecordFailure) error {
	failed := &v1alpha2.FailedRollout{
		Template: intent.TemplateHash(intent.Template(s.Cluster)), Member: step.Name, Reason: step.Reason, Time: metav1.NewTime(r.Now()),
	}
	if f := s.Find(step.Name).Object.Status.Failure; f != nil {
		failed.Message = f.Message
	}
	if step.Retry {
		failed.RetryTime = &metav1.Time{Time: r.Now().Add(lifecycle.RefusedRetry)}
	}
	return r.recordRollout(ctx, s, func(rollout *v1alpha2.RolloutStatus) { rollout.Failed = failed })
}

func (r *Reconciler) recordStartupCheck(
	ctx context.Context, s *observe.State, observed model.Cluster, step model.RecordStartupCheck,
) error {
	ro := s.Rollout(observed.RolloutChoice)
	result := &v1alpha2.RehearsalStatus{
		Template:    intent.StartupCheckHash(ro.Requested()),
		Image:       ro.ListedImage(),
		ImageFailed: ro.ListedImageFails(),
		Result:      observe.StartupCheckResult(step.Result),
		Message:     step.Message,
		Time:        metav1.NewTime(r.Now()),
	}
	return r.recordRollout(ctx, s, func(rollout *v1alpha2.RolloutStatus) { rollout.Rehearsal = result })
}

func (r *Reconciler) recordDowngrade(ctx context.Context, s *observe.State, d model.Downgrade) error {
	return r.recordRollout(ctx, s, func(rollout *v1alpha2.RolloutStatus) {
		rollout.Downgrade = nil
		if d.Target != "" {
			rollout.Downgrade = &v1alpha2.DowngradeStatus{Target: d.Target, Phase: v1alpha2.DowngradePhase(d.Phase)}
		}
	})
}

// clearEmptyRollout removes status.rollout if it has no content.
func clearEmptyRollout(st *v1alpha2.EtcdClusterStatus) {
	if r := st.Rollout; r != nil && r.Failed == nil && r.Downgrade == nil && r.Rehearsal == nil && len(r.Checks) == 0 {
		st.Rollout = nil
	}
}

// clearOutdatedFailure removes the record of a failed rollout once the spec asks for other settings, or once all members run well with the
// settings that failed. The second case happens if no rollback was possible and a retry succeeded.
func clearOutdatedFailure(c *v1alpha2.EtcdCluster, st *v1alpha2.EtcdClusterStatus) {
	f := intent.FailedRollout(c)
	succeeded := f != nil && st.Template != nil && f.Template == intent.TemplateHash(*st.Template)
	if f == nil || (!succeeded && f.Template == intent.TemplateHash(intent.Template(c))) {
		return
	}
	st.Rollout.Failed = nil
	clearEmptyRollout(st)
}
