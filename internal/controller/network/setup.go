package network

import (
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/runtime/requeue"
	"github.com/cozystack/etcd-operator/internal/runtime/watch"
)

// Builder watches EtcdClusters, and their policies unless that informer is nil. The controller does not wait for a legacy adoption,
// because the operator may need the policies to reach the members.
func (r *Reconciler) Builder(mgr ctrl.Manager, workers int, policies cache.Informer) *ctrl.Builder {
	b := ctrl.NewControllerManagedBy(mgr).
		Named("network").
		For(&v1alpha2.EtcdCluster{}).
		WithOptions(controller.Options{MaxConcurrentReconciles: workers, RateLimiter: requeue.RateLimiter()})
	if policies != nil {
		toCluster := handler.EnqueueRequestsFromMapFunc(watch.ByLabel(v1alpha2.LabelCluster))
		b = b.WatchesRawSource(&source.Informer{Informer: policies, Handler: toCluster})
	}
	return b
}
