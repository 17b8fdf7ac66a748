package snapshot

import (
	"context"
	"fmt"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// readProtectedObjects returns status.protectedObjects for a cluster with these snapshots.
func (r *LastSnapshotReconciler) readProtectedObjects(
	ctx context.Context, c *v1alpha2.EtcdCluster, snapshots []v1alpha2.EtcdSnapshot,
) ([]string, error) {
	if !c.Spec.DeletionProtection {
		return nil, nil
	}
	var schedules v1alpha2.EtcdSnapshotScheduleList
	if err := r.Client.List(ctx, &schedules, client.InNamespace(c.Namespace), kube.OfCluster(c.Name)); err != nil {
		return nil, fmt.Errorf("list EtcdSnapshotSchedules: %w", err)
	}
	var stores []v1alpha2.SnapshotLocation
	for i := range schedules.Items {
		if s := &schedules.Items[i]; s.Spec.ClusterRef.Name == c.Name {
			at, _ := task.DestinationOf(s)
			stores = append(stores, at)
		}
	}
	for i := range snapshots {
		if s := &snapshots[i]; s.Spec.ClusterRef.Name == c.Name && s.Status.Phase == v1alpha2.SnapshotComplete {
			stores = append(stores, s.Spec.Destination)
		}
	}
	return resource.ProtectedObjects(c, stores), nil
}
