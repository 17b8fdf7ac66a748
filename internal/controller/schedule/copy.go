package schedule

import (
	"context"
	"maps"

	"sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/kube"
)

// recordOrigin maintains the annotation that identifies a copy of this schedule in another namespace. Errors are only logged, because a
// policy that rejects the annotation must not stop backups. The next reconcile retries.
func (r *Reconciler) recordOrigin(ctx context.Context, s *scheduleState) {
	marked := s.schedule.DeepCopy()
	identity.RecordScheduleOrigin(marked)
	if s.plan.Deleting || maps.Equal(marked.Annotations, s.schedule.Annotations) {
		return
	}
	if err := kube.Patch(ctx, r.Client, s.schedule, marked); err != nil && !kube.IsConflict(err) {
		log.FromContext(ctx).Info("cannot annotate the EtcdSnapshotSchedule with its origin yet", "error", err)
	}
}
