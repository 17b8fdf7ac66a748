package requeue

import (
	"context"
	"errors"
	"runtime"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/controller/priorityqueue"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"github.com/cozystack/etcd-operator/internal/runtime/hang"
	"github.com/cozystack/etcd-operator/internal/runtime/watch"
)

func request(name string) reconcile.Request {
	return reconcile.Request{Name: name}
}

// startWorker runs a controller with one worker, on the clock of synctest. When stop returns, a manager would release its Lease.
func startWorker(t *testing.T, r reconcile.Func) (q queue, stop func()) {
	return startBusyWorker(t, r, func() bool { return false })
}

func startBusyWorker(t *testing.T, r reconcile.Func, isBusy func() bool) (q queue, stop func()) {
	b := NewBackground(Wrap(r))
	b.isBusy = isBusy
	c, err := controller.NewTypedUnmanaged("test", controller.Options{
		Reconciler: b, SkipNameValidation: new(true), ReconciliationTimeout: time.Hour,
	})
	if err != nil || c.Watch(source.Func(b.SetQueue)) != nil {
		t.Fatal("no controller: ", err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	var ended sync.WaitGroup
	ended.Go(func() { _ = c.Start(ctx) })
	ended.Go(func() { _ = b.Start(ctx) })
	synctest.Wait()
	return b.queue, func() { cancel(); ended.Wait() }
}

func callMember(ctx context.Context, takes time.Duration) error {
	defer hang.Watch(ctx)()
	select {
	case <-ctx.Done():
	case <-time.After(takes):
	}
	return ctx.Err()
}

func TestOnlyHangingMembersFreeTheWorkerAndOnlyUpToTheLimit(t *testing.T) {
	for want, wait := range map[int64]func(context.Context){
		maxBackground + 1: func(ctx context.Context) { _ = callMember(ctx, time.Hour) },
		1:                 func(ctx context.Context) { _ = callMember(ctx, time.Millisecond); <-ctx.Done() }, // a slow API server
	} {
		synctest.Test(t, func(t *testing.T) {
			var running atomic.Int64
			q, stop := startWorker(t, func(ctx context.Context, _ reconcile.Request) (reconcile.Result, error) {
				running.Add(1)
				defer running.Add(-1)
				wait(ctx)
				return reconcile.Result{}, nil
			})
			defer stop()
			for n := range maxBackground + 10 {
				q.Add(request(strconv.Itoa(n)))
			}
			if time.Sleep(10 * time.Minute); running.Load() != want {
				t.Errorf("%d passes run, want %d", running.Load(), want)
			}
		})
	}
}

func TestAPassInTheBackgroundIsFollowedLikeAnyOther(t *testing.T) {
	for name, c := range map[string]struct {
		again         time.Duration
		err           error
		event, panics bool
		want          int64
	}{
		"nothing": {want: 1}, "a recheck": {again: time.Second, want: 2}, "an error": {err: errors.New("no"), want: 2},
		"an event meanwhile": {event: true, want: 2}, "a panic": {panics: true, want: 2},
	} {
		synctest.Test(t, func(t *testing.T) {
			var passes atomic.Int64
			q, stop := startWorker(t, func(ctx context.Context, _ reconcile.Request) (reconcile.Result, error) {
				if passes.Add(1) > 1 {
					return reconcile.Result{}, nil
				}
				if err := callMember(ctx, time.Minute); err != nil || passes.Load() > 1 {
					t.Errorf("%s: %d passes at once, error %v", name, passes.Load(), err)
				}
				if c.panics {
					panic(name)
				}
				return reconcile.Result{RequeueAfter: c.again}, c.err
			})
			defer stop()
			q.Add(request("a"))
			if time.Sleep(time.Second); c.event {
				q.Add(request("a"))
			}
			if time.Sleep(time.Hour); passes.Load() != c.want {
				t.Errorf("%s: %d passes, want %d", name, passes.Load(), c.want)
			}
		})
	}
}

func TestNoPassOutlivesTheLeaseOrItsTimeLimit(t *testing.T) {
	for after, want := range map[time.Duration]error{time.Minute: context.Canceled, 2 * time.Hour: context.DeadlineExceeded} {
		synctest.Test(t, func(t *testing.T) {
			var got error
			q, stop := startWorker(t, func(ctx context.Context, _ reconcile.Request) (reconcile.Result, error) {
				err := callMember(ctx, 24*time.Hour)
				time.Sleep(time.Second)
				got = err
				return reconcile.Result{}, nil
			})
			q.Add(request("a"))
			time.Sleep(after)
			if stop(); !errors.Is(got, want) {
				t.Errorf("the pass has ended with %v, want %v", got, want)
			}
			time.Sleep(time.Minute)
		})
	}
}

func TestNewDamageGoesBeforeRoutineWork(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := priorityqueue.New[reconcile.Request]("")
		defer q.ShutDown()
		pod := func(name, damage string) client.Object {
			return &corev1.Pod{Name: name, GenerateName: damage}
		}
		h := OnDamage(func(o client.Object) bool { return o.GetGenerateName() != "" }, watch.Itself)
		q.Add(request("routine"))
		h.Create(t.Context(), event.CreateEvent{Object: pod("healthy", ""), IsInInitialList: true}, q)
		h.Create(t.Context(), event.CreateEvent{Object: pod("found", "x"), IsInInitialList: true}, q)
		h.Update(t.Context(), event.UpdateEvent{ObjectOld: pod("still", "x"), ObjectNew: pod("still", "y")}, q)
		h.Update(t.Context(), event.UpdateEvent{ObjectOld: pod("broke", ""), ObjectNew: pod("broke", "x")}, q)
		h.Delete(t.Context(), event.DeleteEvent{Object: pod("deleted", "")}, q)
		var order []string
		for synctest.Wait(); q.Len() > 0; synctest.Wait() {
			req, _ := q.Get()
			order = append(order, req.Name)
		}
		if want := []string{"found", "broke", "deleted", "routine"}; !slices.Equal(order, want) {
			t.Errorf("got %v, want %v", order, want)
		}
	})
}

func TestAProcessThatIsShortOfCPUBeginsNoFurtherReconcile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var passes atomic.Int64
		calm := time.Now().Add(2 * time.Second)
		q, stop := startBusyWorker(t, func(ctx context.Context, _ reconcile.Request) (reconcile.Result, error) {
			passes.Add(1)
			return reconcile.Result{}, callMember(ctx, time.Hour)
		}, func() bool { return time.Now().Before(calm) })
		defer stop()
		q.Add(request("a"))
		q.Add(request("b"))
		for _, want := range []int64{1, 2} {
			if time.Sleep(1500 * time.Millisecond); passes.Load() != want {
				t.Errorf("%d passes, want %d", passes.Load(), want)
			}
		}
	})
}

func TestGoroutinesThatWaitForACPUAreNoticed(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
	defer cancel()
	for range runtime.GOMAXPROCS(0) + 1 {
		go func() {
			for ctx.Err() == nil {
				runtime.Gosched()
			}
		}()
	}
	for !isShortOfCPU() {
		if ctx.Err() != nil {
			t.Fatal("the process never counts as busy")
		}
	}
}

func TestOnlyManyStuckObjectsAreCheckedLessOften(t *testing.T) {
	for _, c := range []struct {
		objects  int64
		again    time.Duration
		priority *int
		slowed   bool
	}{
		{3, time.Second, nil, false},
		{50, time.Second, nil, true},
		{50, 200 * time.Millisecond, nil, false},
		{50, time.Second, new(OnTime), false},
	} {
		synctest.Test(t, func(t *testing.T) {
			var passes atomic.Int64
			q, stop := startWorker(t, func(ctx context.Context, _ reconcile.Request) (reconcile.Result, error) {
				passes.Add(1)
				return reconcile.Result{RequeueAfter: c.again, Priority: c.priority}, callMember(ctx, 2*time.Second)
			})
			defer stop()
			for n := range c.objects {
				q.Add(request(strconv.FormatInt(n, 10)))
			}
			time.Sleep(2 * time.Minute)
			if each := passes.Load() / c.objects; each < 5 || each < 20 != c.slowed {
				t.Errorf("%+v: %d passes for each in two minutes", c, each)
			}
		})
	}
}

// The worker's context and the detached one reach their deadline together, so the test repeats that race.
func TestATimeoutIsNeverTakenForACancellation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := NewBackground(Wrap(reconcile.Func(func(ctx context.Context, _ reconcile.Request) (reconcile.Result, error) {
			<-ctx.Done()
			return reconcile.Result{}, ctx.Err()
		})))
		for range 1000 {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			_, err := b.Reconcile(ctx, request("a"))
			cancel()
			if !errors.Is(err, context.DeadlineExceeded) {
				t.Fatalf("got %v, want the timeout", err)
			}
		}
	})
}
