package consistency

import (
	"fmt"
	"time"

	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/runtime/requeue"
	"github.com/cozystack/etcd-operator/internal/runtime/shard"
	"github.com/cozystack/etcd-operator/internal/runtime/takeover"
	"github.com/cozystack/etcd-operator/internal/runtime/watch"
)

// comparisonTimeout limits one reconcile. After a CORRUPT alarm, that may include HashKV of a large database.
const comparisonTimeout = 30 * time.Minute

// SetupWithManager watches the objects whose changes can make a comparison due. It compares up to workers clusters at
// the same time.
func (r *Reconciler) SetupWithManager(mgr ctrl.Manager, workers int) error {
	b := ctrl.NewControllerManagedBy(mgr).
		Named("consistency").
		For(&v1alpha2.EtcdCluster{}).
		Watches(&v1alpha2.EtcdMember{}, handler.EnqueueRequestsFromMapFunc(watch.ByLabel(v1alpha2.LabelCluster))).
		WithOptions(controller.Options{
			MaxConcurrentReconciles: workers, RateLimiter: requeue.RateLimiter(), ReconciliationTimeout: comparisonTimeout,
		})
	if err := shard.Complete(mgr, b, &v1alpha2.EtcdCluster{}, r.AwaitingTakeOver()); err != nil {
		return fmt.Errorf("set up consistency controller: %w", err)
	}
	return nil
}

// AwaitingTakeOver returns the reconciler as it runs: it skips a cluster whose take-over has not come far enough.
func (r *Reconciler) AwaitingTakeOver() reconcile.Reconciler {
	return takeover.Await(r.Client, takeover.Never, r)
}
