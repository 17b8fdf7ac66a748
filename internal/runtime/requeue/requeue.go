// Package requeue sets the backoff after errors and the priorities in the work queues. It also frees workers from members that hang.
package requeue

import (
	"cmp"
	"context"
	"time"

	"k8s.io/client-go/util/workqueue"
	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/log"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
)

// FirstDelay is the wait after the first error, and MaxDelay the longest wait.
const (
	FirstDelay = 50 * time.Millisecond
	MaxDelay   = 10 * time.Second
)

// RateLimiter doubles the wait with each consecutive error, up to MaxDelay. The default of controller-runtime goes up
// to 1000 s, so the operator would stay idle for minutes after an outage of the API server.
func RateLimiter() workqueue.TypedRateLimiter[reconcile.Request] {
	return workqueue.NewTypedItemExponentialFailureRateLimiter[reconcile.Request](FirstDelay, MaxDelay)
}

// slowReconcile is the duration above which an object gets a low priority. A member that hangs delays a reconcile by two seconds.
const slowReconcile = time.Second

// Wrap returns a reconciler that calls r, with these changes:
//
//   - After a slow reconcile, the object gets a low priority until its next event. A priority that r sets is kept.
//   - A conflict with another writer is not an error: the next reconcile follows as soon as the cache can show that write.
//   - A rejected write in a terminating or deleted namespace is not an error, because its objects are deleted anyway.
//   - A canceled reconcile is not an error: the operator shuts down, or the cluster was deleted or has left the shard.
//
// The object is requeued after each of these errors, so no retry is lost.
func Wrap(r reconcile.Reconciler) reconcile.Reconciler {
	return reconcile.Func(func(ctx context.Context, req reconcile.Request) (reconcile.Result, error) {
		begun := clock.RealClock{}.Now()
		result, err := r.Reconcile(ctx, req)
		priority := 0
		if (clock.RealClock{}).Since(begun) > slowReconcile {
			priority = handler.LowPriority
		}
		result.Priority = cmp.Or(result.Priority, &priority)
		switch {
		case kube.IsConflict(err):
			result.RequeueAfter = progress.CacheDelay
		case kube.IsCanceled(err):
			log.FromContext(ctx).Info("reconcile canceled", "error", err.Error())
			result.RequeueAfter = progress.RetryDelay
		case kube.IsNamespaceTerminating(err), kube.IsNamespaceDeleted(err):
			log.FromContext(ctx).V(1).Info("the namespace is being deleted", "refused", err.Error())
			result.RequeueAfter = MaxDelay
		default:
			return result, err
		}
		return result, nil
	})
}
