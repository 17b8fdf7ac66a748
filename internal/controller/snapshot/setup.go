package snapshot

import (
	"context"

	batchv1 "k8s.io/api/batch/v1"
	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// Builder watches EtcdSnapshots and their Jobs.
func (r *Reconciler) Builder(mgr ctrl.Manager) *ctrl.Builder {
	return ctrl.NewControllerManagedBy(mgr).
		For(&v1alpha2.EtcdSnapshot{}).
		Owns(&batchv1.Job{})
}

// Builder watches EtcdClusters, their EtcdSnapshots, and the specs of their schedules.
func (r *LastSnapshotReconciler) Builder(mgr ctrl.Manager) *ctrl.Builder {
	return ctrl.NewControllerManagedBy(mgr).
		For(&v1alpha2.EtcdCluster{}).
		Watches(&v1alpha2.EtcdSnapshot{}, handler.EnqueueRequestsFromMapFunc(clusterRequest)).
		Watches(&v1alpha2.EtcdSnapshotSchedule{}, handler.EnqueueRequestsFromMapFunc(clusterRequest))
}

func clusterRequest(_ context.Context, o client.Object) []reconcile.Request {
	switch s := o.(type) {
	case *v1alpha2.EtcdSnapshot:
		return []reconcile.Request{{NamespacedName: clusterKey(s)}}
	case *v1alpha2.EtcdSnapshotSchedule:
		return []reconcile.Request{{Namespace: s.Namespace, Name: s.Spec.ClusterRef.Name}}
	}
	return nil
}

func clusterKey(s *v1alpha2.EtcdSnapshot) types.NamespacedName {
	return types.NamespacedName{Namespace: s.Namespace, Name: s.Spec.ClusterRef.Name}
}
