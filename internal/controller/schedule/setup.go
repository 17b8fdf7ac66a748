package schedule

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/runtime/watch"
)

// Builder watches schedules, their snapshots, and the specs of their clusters. It also sees when a cluster gets data.
func (r *Reconciler) Builder(mgr ctrl.Manager) *ctrl.Builder {
	return ctrl.NewControllerManagedBy(mgr).
		For(&v1alpha2.EtcdSnapshotSchedule{}).
		Watches(&v1alpha2.EtcdSnapshot{}, handler.EnqueueRequestsFromMapFunc(r.schedulesFor)).
		Watches(&v1alpha2.EtcdCluster{}, handler.EnqueueRequestsFromMapFunc(r.schedulesOf),
			builder.WithPredicates(predicate.Or[client.Object](predicate.GenerationChangedPredicate{}, predicate.Funcs{UpdateFunc: getsData})))
}

// schedulesFor returns the schedule of a snapshot. A manual snapshot that misses its PVC makes all schedules of its cluster check theirs.
func (r *Reconciler) schedulesFor(ctx context.Context, o client.Object) []reconcile.Request {
	snapshot := o.(*v1alpha2.EtcdSnapshot)
	ready := meta.FindStatusCondition(snapshot.Status.Conditions, v1alpha2.ConditionReady)
	if own := watch.ByLabel(v1alpha2.LabelSchedule)(ctx, o); own != nil || ready == nil || ready.Reason != v1alpha2.ReasonClaimMissing {
		return own
	}
	all := r.schedulesOf(ctx, &v1alpha2.EtcdCluster{Namespace: snapshot.Namespace, Name: snapshot.Spec.ClusterRef.Name})
	for _, schedule := range all {
		r.pvcs.Delete(schedule.NamespacedName)
	}
	return all
}

func getsData(e event.UpdateEvent) bool {
	return !hasData(e.ObjectOld.(*v1alpha2.EtcdCluster)) && hasData(e.ObjectNew.(*v1alpha2.EtcdCluster))
}

// Builder watches schedules, their snapshots, Pods and clusters, and the responses of their archivers.
func (r *ArchiveReconciler) Builder(mgr ctrl.Manager, monitor source.Source) *ctrl.Builder {
	bySchedule := handler.EnqueueRequestsFromMapFunc(watch.ByLabel(v1alpha2.LabelSchedule))
	return ctrl.NewControllerManagedBy(mgr).
		For(&v1alpha2.EtcdSnapshotSchedule{}).
		Watches(&v1alpha2.EtcdSnapshot{}, bySchedule).
		Watches(&corev1.Pod{}, bySchedule).
		Watches(&v1alpha2.EtcdCluster{}, handler.EnqueueRequestsFromMapFunc(r.schedulesOf)).
		WatchesRawSource(monitor)
}

// schedulesOf returns the schedules of a cluster.
func (r *Reconciler) schedulesOf(ctx context.Context, cluster client.Object) (requests []reconcile.Request) {
	var schedules v1alpha2.EtcdSnapshotScheduleList
	if r.Client.List(ctx, &schedules, client.InNamespace(cluster.GetNamespace()), kube.ByClusterRef(cluster.GetName())) != nil {
		return nil // the cache has not started yet; when it does, it reports every schedule anyway
	}
	for i := range schedules.Items {
		if schedules.Items[i].Spec.ClusterRef.Name == cluster.GetName() {
			requests = append(requests, reconcile.Request{NamespacedName: client.ObjectKeyFromObject(&schedules.Items[i])})
		}
	}
	return requests
}
