package requeue_test

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/controller/priorityqueue"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/runtime/requeue"
)

func TestTheWaitAfterManyErrorsIsLimitedToSeconds(t *testing.T) {
	limiter := requeue.RateLimiter()
	if first := limiter.When(reconcile.Request{}); first != requeue.FirstDelay {
		t.Errorf("the first wait is %s, want %s", first, requeue.FirstDelay)
	}
	for range 400 {
		if wait := limiter.When(reconcile.Request{}); wait > requeue.MaxDelay {
			t.Fatalf("the wait is %s", wait)
		}
	}
}

func TestOnlyExpectedErrorsBecomeARequeue(t *testing.T) {
	forbid := func() *apierrors.StatusError {
		return apierrors.NewForbidden(corev1.Resource("pods"), "db-0", errors.New("unable to create new content"))
	}
	conflict := apierrors.NewConflict(corev1.Resource("pods"), "db-0", errors.New("it has changed"))
	denied := &apierrors.StatusError{ErrStatus: metav1.Status{Code: 409, Message: `admission webhook "a.b" denied the request: no`}}
	refused, terminating := forbid(), forbid()
	terminating.ErrStatus.Details.Causes = []metav1.StatusCause{{Type: corev1.NamespaceTerminatingCause}}
	gone := apierrors.NewNotFound(corev1.Resource("namespaces"), "shop")
	noPod := apierrors.NewNotFound(corev1.Resource("pods"), "db-0")
	canceled := fmt.Errorf("%w: %w", errors.New("unreachable"), context.Canceled)
	for name, c := range map[string]struct {
		err, want error         // of the inner reconciler, and of the wrapped one
		again     time.Duration // expected RequeueAfter; the inner reconciler asks for a minute
	}{
		"no error":                          {again: time.Minute},
		"a conflict":                        {err: fmt.Errorf("patch Pod: %w", conflict), again: progress.CacheDelay},
		"a denial with a conflict's code":   {err: denied, want: denied, again: time.Minute},
		"a deleted namespace":               {err: fmt.Errorf("create Pod: %w", gone), again: requeue.MaxDelay},
		"a deleted namespace and a refusal": {err: errors.Join(gone, refused), want: refused, again: time.Minute},
		"another missing object":            {err: noPod, want: noPod, again: time.Minute},
		"a cancellation":                    {err: errors.Join(canceled, context.Canceled), again: progress.RetryDelay},
		"a cancellation and a refusal":      {err: fmt.Errorf("a: %w", errors.Join(canceled, refused)), want: refused, again: time.Minute},
		"a timeout":                         {err: context.DeadlineExceeded, want: context.DeadlineExceeded, again: time.Minute},
		"no permission":                     {err: refused, want: refused, again: time.Minute},
		"a namespace that is being deleted": {err: fmt.Errorf("create Pod: %w", terminating), again: requeue.MaxDelay},
	} {
		t.Run(name, func(t *testing.T) {
			r := requeue.Wrap(reconcile.Func(func(context.Context, reconcile.Request) (reconcile.Result, error) {
				return reconcile.Result{RequeueAfter: time.Minute}, c.err
			}))
			result, err := r.Reconcile(t.Context(), reconcile.Request{})
			if !errors.Is(err, c.want) || result.RequeueAfter != c.again {
				t.Errorf("got %v and %v, want %v and the next pass after %s", result, err, c.want, c.again)
			}
		})
	}
}

// TestHangingClustersDoNotDelayOthers runs 650 clusters, of which 50 hang for two seconds in every reconcile and are due
// again after one second. Those alone would occupy more workers than there are.
func TestHangingClustersDoNotDelayOthers(t *testing.T) {
	const hanging, all, workers, period = 50, 650, 16, 30 * time.Second
	synctest.Test(t, func(t *testing.T) {
		var mu sync.Mutex
		reconciled := map[int]time.Time{}
		reconciler := reconcile.Func(func(_ context.Context, req reconcile.Request) (reconcile.Result, error) {
			n, err := strconv.Atoi(req.Name)
			if err != nil {
				t.Error(err)
			}
			mu.Lock()
			reconciled[n] = time.Now()
			mu.Unlock()
			if n < hanging {
				time.Sleep(2 * time.Second)
				return reconcile.Result{RequeueAfter: time.Second}, nil
			}
			time.Sleep(20 * time.Millisecond)
			return reconcile.Result{RequeueAfter: period}, nil
		})
		c, err := controller.NewTypedUnmanaged("hanging", controller.Options{
			Reconciler: requeue.Wrap(reconciler), MaxConcurrentReconciles: workers, RateLimiter: requeue.RateLimiter(),
		})
		if err != nil {
			t.Fatal(err)
		}
		start := source.Func(func(_ context.Context, q workqueue.TypedRateLimitingInterface[reconcile.Request]) error {
			for n := range all { // as after a start of the operator, with a recent event for each hanging cluster
				priority := handler.LowPriority
				if n < hanging {
					priority = 0
				}
				q.(priorityqueue.PriorityQueue[reconcile.Request]).AddWithOpts(priorityqueue.AddOpts{Priority: &priority},
					reconcile.Request{Name: strconv.Itoa(n)})
			}
			return nil
		})
		if err := c.Watch(start); err != nil {
			t.Fatal(err)
		}
		ctx, stop := context.WithCancel(t.Context())
		var ended sync.WaitGroup
		ended.Go(func() {
			if err := c.Start(ctx); err != nil {
				t.Error(err)
			}
		})
		time.Sleep(10 * period)
		mu.Lock()
		for n := range all {
			if ago := time.Since(reconciled[n]); n >= hanging && ago > period+5*time.Second {
				t.Errorf("cluster %d was not reconciled for %s", n, ago)
			}
		}
		mu.Unlock()
		stop()
		ended.Wait()
	})
}
