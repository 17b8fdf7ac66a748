package snapshot

import (
	"context"
	"fmt"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/plan/backup"
	"github.com/cozystack/etcd-operator/internal/reasons"
	"github.com/cozystack/etcd-operator/internal/runtime/prerequisite"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// rejectOriginalPrefix fails a new snapshot that would be written into another namespace's backups. A schedule that was copied from
// another namespace still has the original's bucket prefix. Snapshots for the plugin and for upgrades inherit that prefix.
func (s *snapshotState) rejectOriginalPrefix(ctx context.Context, from client.Reader, kind task.Kind) error {
	if kind != task.Save || s.input.ReusesStored {
		return nil
	}
	var all v1alpha2.EtcdSnapshotScheduleList
	if err := from.List(ctx, &all, client.InNamespace(s.snapshot.Namespace), kube.ByClusterRef(s.snapshot.Spec.ClusterRef.Name)); err != nil {
		return fmt.Errorf("list EtcdSnapshotSchedules: %w", err)
	}
	for i := range all.Items {
		schedule := &all.Items[i]
		if why := identity.PrefixConflictMessage(schedule); why != "" && prerequisite.IsStoredAt(s.snapshot, schedule.Spec.Destination) {
			// The failure is final: a waiting snapshot would be written to this prefix as soon as the schedule is corrected.
			s.prerequisites.storeObstacle = backup.Obstacle{Reason: reasons.PrefixOfOriginal, Message: why, Permanent: true}
		}
	}
	return nil
}
