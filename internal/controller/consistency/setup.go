package consistency

import (
	"time"

	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/handler"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/runtime/requeue"
	"github.com/cozystack/etcd-operator/internal/runtime/watch"
)

// comparisonTimeout limits one reconcile. After a CORRUPT alarm, that may include HashKV of a large database.
const comparisonTimeout = 30 * time.Minute

// Builder watches the objects whose changes can make a comparison due. It compares up to workers clusters at
// the same time.
func (r *Reconciler) Builder(mgr ctrl.Manager, workers int) *ctrl.Builder {
	return ctrl.NewControllerManagedBy(mgr).
		Named("consistency").
		For(&v1alpha2.EtcdCluster{}).
		Watches(&v1alpha2.EtcdMember{}, handler.EnqueueRequestsFromMapFunc(watch.ByLabel(v1alpha2.LabelCluster))).
		WithOptions(controller.Options{
			MaxConcurrentReconciles: workers, RateLimiter: requeue.RateLimiter(), ReconciliationTimeout: comparisonTimeout,
		})
}
