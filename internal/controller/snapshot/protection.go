package snapshot

import (
	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// protectedObjects returns status.protectedObjects for a cluster with these snapshots.
func protectedObjects(c *v1alpha2.EtcdCluster, snapshots []v1alpha2.EtcdSnapshot, schedules []v1alpha2.EtcdSnapshotSchedule) []string {
	if !c.Spec.DeletionProtection {
		return nil
	}
	var stores []v1alpha2.SnapshotLocation
	for i := range schedules {
		at, _ := task.DestinationOf(&schedules[i])
		stores = append(stores, at)
	}
	for i := range snapshots {
		if s := &snapshots[i]; s.Spec.ClusterRef.Name == c.Name && s.Status.Phase == v1alpha2.SnapshotComplete {
			stores = append(stores, s.Spec.Destination)
		}
	}
	return intent.ProtectedObjects(c, stores)
}
