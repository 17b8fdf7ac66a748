package defrag

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/tools/events"
	"k8s.io/utils/ptr"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/plan/defrag"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/runtime/condition"
)

func (r *Reconciler) setStatus(etcdDefrag *v1alpha2.EtcdDefrag, d defrag.Decision) {
	st := &etcdDefrag.Status
	st.ObservedGeneration = etcdDefrag.Generation
	st.Members = nil
	st.Defragmented = 0
	for _, t := range d.MemberRuns {
		st.Members = append(st.Members, memberStatusOf(t))
		if t.Outcome == defrag.Done {
			st.Defragmented++
		}
	}
	if len(d.MemberRuns) > 0 && st.StartedAt == nil {
		st.StartedAt = &metav1.Time{Time: r.Now()}
	}
	switch {
	case d.Status == progress.Ready:
		st.Phase = v1alpha2.EtcdDefragPhaseComplete
	case d.Status == progress.Stalled:
		st.Phase = v1alpha2.EtcdDefragPhaseFailed
	case st.StartedAt != nil:
		st.Phase = v1alpha2.EtcdDefragPhaseRunning
	default:
		st.Phase = v1alpha2.EtcdDefragPhasePending
	}
	if isFinished(etcdDefrag) && st.CompletedAt == nil {
		st.CompletedAt = &metav1.Time{Time: r.Now()}
	}
	condition.NewWriter(&st.Conditions, etcdDefrag.Generation, r.Now()).SetKStatus(d.Condition)
}

func (r *Reconciler) publish(ctx context.Context, before, after *v1alpha2.EtcdDefrag, ready progress.Condition) error {
	if err := kube.PatchStatus(ctx, r.Client, before, after.DeepCopy()); err != nil {
		return err
	}
	if isFinished(after) {
		kind := corev1.EventTypeNormal
		if ready.Status == progress.Stalled {
			kind = corev1.EventTypeWarning
		}
		r.Recorder.Eventf(before, nil, kind, ready.Reason, "Defragment", "%s", ready.Message)
	} else {
		warnOfMissingCluster(r.Recorder, before, before.Status.Conditions, after.Status.Conditions)
	}
	return nil
}

// warnOfMissingCluster records a Warning when the condition Ready begins to say that the cluster does not exist.
func warnOfMissingCluster(recorder events.EventRecorder, o runtime.Object, before, after []metav1.Condition) {
	was, ready := meta.FindStatusCondition(before, v1alpha2.ConditionReady), meta.FindStatusCondition(after, v1alpha2.ConditionReady)
	if ready != nil && ready.Reason == v1alpha2.ReasonClusterMissing && (was == nil || was.Reason != ready.Reason) {
		recorder.Eventf(o, nil, corev1.EventTypeWarning, ready.Reason, "Defragment", "%s", ready.Message)
	}
}

const roleLeader, roleFollower = "leader", "follower"

// memberStatusOf converts the defragmentation of one member to its entry in the status.
func memberStatusOf(t defrag.MemberRun) v1alpha2.MemberDefragStatus {
	m := v1alpha2.MemberDefragStatus{
		Name: t.Member, Role: roleFollower, Outcome: v1alpha2.DefragOutcome(t.Outcome), Reason: t.Reason, Message: t.Message,
		DBSizeBefore: t.SizeBefore, DBSizeAfter: t.SizeAfter, ReclaimedBytes: t.Reclaimed(),
	}
	if t.Leader {
		m.Role = roleLeader
	}
	if !t.Finished.IsZero() {
		m.FinishedAt = &metav1.Time{Time: t.Finished}
	}
	return m
}

// memberRunOf is the reverse of memberStatusOf.
func memberRunOf(m v1alpha2.MemberDefragStatus) defrag.MemberRun {
	return defrag.MemberRun{
		Member: m.Name, Leader: m.Role == roleLeader, Outcome: defrag.Outcome(m.Outcome),
		Reason: m.Reason, Message: m.Message, SizeBefore: m.DBSizeBefore, SizeAfter: m.DBSizeAfter,
		Finished: ptr.Deref(m.FinishedAt, metav1.Time{}).Time,
	}
}
