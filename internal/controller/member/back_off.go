package member

import (
	"context"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/plan/provision"
)

// readBackOff describes a container in CrashLoopBackOff after a failure of the volume or the backup store. The planner may recreate the
// Pod, so that a repair takes effect before the back-off expires. Otherwise the result is zero.
func (s *memberState) readBackOff(now time.Time) (b provision.BackOff) {
	if !s.ownsPod() || s.pod.DeletionTimestamp != nil || s.placement.state != nodeUp {
		return b
	}
	for _, c := range slices.Concat(s.pod.Status.InitContainerStatuses, s.pod.Status.ContainerStatuses) {
		repair := s.repairOf(containerFailure(c))
		end := lastTermination(c)
		if repair == provision.NoRepair || end == nil || c.State.Running != nil || !memberpod.IsOwnContainer(c.Name) {
			continue
		}
		b.Awaits = repair
		b.Debugged = len(s.pod.Spec.EphemeralContainers) > 0
		b.VolumeGrown = meta.IsStatusConditionTrue(s.member.Status.Conditions, v1alpha2.ConditionVolumeExpanding) && !s.volumeSize().IsTooSmall()
		if !end.FinishedAt.IsZero() { // the age of the Pod counts too, because the node's clock may be behind
			b.For = min(now.Sub(end.FinishedAt.Time), now.Sub(s.pod.CreationTimestamp.Time))
		}
	}
	return b
}

func (s *memberState) repairOf(f *finding) provision.Repair {
	switch {
	case f == nil:
	case f.Reason == v1alpha2.FailureDiskFull, f.Reason == v1alpha2.FailureDataUnreadable:
		return provision.VolumeRepair
	case f.isStoreFailure && memberpod.AwaitsSnapshot(s.pod):
		return provision.StoreRepair
	}
	return provision.NoRepair
}

// deletePod deletes the member's Pod. With IfReplaceable, it first checks with a dry run that the Pod can be recreated.
func (r *Reconciler) deletePod(ctx context.Context, s *memberState, next provision.Decision) error {
	if next.IfReplaceable {
		trial := *s // a refusal of the next Pod must not hide the failure of this one
		err := r.dryRunNextPod(ctx, &trial)
		if refusal := trial.podRefusal + trial.webhookProblem; refusal != "" {
			s.nextPodRefused = true
			s.deletionObstacle = "not deleting the Pod, because Kubernetes rejects the Pod that would replace it: " + refusal
			return nil
		}
		if err != nil {
			return err
		}
	}
	if next.StopWithin > 0 {
		return r.deleteObject(ctx, s.member, s.pod, next, client.GracePeriodSeconds(next.StopWithin.Seconds()))
	}
	return r.deleteObject(ctx, s.member, s.pod, next)
}
