package requeue

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"runtime/metrics"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/util/sets"
	"k8s.io/client-go/util/workqueue"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/log"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/runtime/hang"
)

const (
	// hangThreshold is how long a worker waits for a member before the reconcile may move to the background.
	hangThreshold = 300 * time.Millisecond
	// repeatHangThreshold applies instead if a member hung in the object's previous reconcile too.
	repeatHangThreshold = 20 * time.Millisecond
	// maxBackground limits the background reconciles of one controller, and so their memory.
	maxBackground = 512
	// delayPerStuckObject is the requeue delay per stuck object: with 50 stuck objects, each is reconciled every 10 s.
	delayPerStuckObject = 200 * time.Millisecond
	// idleProbe is the interval between checks of the process's CPU load.
	idleProbe = 5 * time.Millisecond
)

var errPanic = errors.New("panic")

type queue = workqueue.TypedRateLimitingInterface[reconcile.Request]

// Background frees the workers of one controller from members that hang: such a reconcile continues in the background, and its worker
// takes the next object. An object still has one reconcile at a time, and the manager keeps its Lease until all have finished.
type Background struct {
	inner   reconcile.Reconciler
	queue   queue
	hanging sync.Map // requests whose last reconcile went into the background
	ended   sync.WaitGroup
	isBusy  func() bool
	probing chan struct{} // held by one worker at a time, so that an idle moment frees only one

	mu      sync.Mutex
	running map[reconcile.Request]*runningReconcile // the reconciles in the background
	stuck   sets.Set[reconcile.Request]             // see slowDown
	stopped bool
}

type runningReconcile struct {
	cancel      context.CancelFunc
	hangs, done chan struct{}
	result      reconcile.Result // valid once done is closed, like err
	err         error
	outdated    bool // the object was enqueued again in the meantime; guarded by Background.mu
}

// NewBackground wraps r. Add the result to the manager, and its SetQueue to the sources of the controller.
func NewBackground(r reconcile.Reconciler) *Background {
	return &Background{
		inner: r, isBusy: isShortOfCPU, probing: make(chan struct{}, 1),
		running: map[reconcile.Request]*runningReconcile{}, stuck: sets.New[reconcile.Request](),
	}
}

// SetQueue is a source.Func. It emits no events, and only receives the controller's work queue.
func (b *Background) SetQueue(_ context.Context, q queue) error {
	b.queue = q
	return nil
}

// Start implements manager.Runnable. When ctx ends, it cancels the reconciles in the background and waits for them.
func (b *Background) Start(ctx context.Context) error {
	<-ctx.Done()
	b.mu.Lock()
	b.stopped = true
	for _, run := range b.running {
		run.cancel()
	}
	b.mu.Unlock()
	b.ended.Wait()
	return nil
}

// Reconcile implements reconcile.Reconciler.
func (b *Background) Reconcile(ctx context.Context, req reconcile.Request) (reconcile.Result, error) {
	if b.postpone(req) {
		return reconcile.Result{}, nil
	}
	run := b.begin(ctx, req)
	stopForwarding := context.AfterFunc(ctx, func() {
		if errors.Is(ctx.Err(), context.Canceled) { // the reconcile has the same deadline, and a timeout must not look like a cancellation
			run.cancel()
		}
	})
	defer stopForwarding()
	select {
	case <-run.done:
	case <-run.hangs:
		if b.awaitIdle(run.done) && b.detach(ctx, req, run) {
			return reconcile.Result{}, nil
		}
		<-run.done
	}
	if errors.Is(run.err, errPanic) {
		panic(run.err) // the controller counts it and recovers
	}
	return run.result, run.err
}

// postpone reports whether the object has a reconcile in the background. If so, the object is requeued when that one finishes.
func (b *Background) postpone(req reconcile.Request) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	run, runs := b.running[req]
	if runs {
		run.outdated = true
	}
	return runs
}

func (b *Background) begin(ctx context.Context, req reconcile.Request) *runningReconcile {
	run := &runningReconcile{hangs: make(chan struct{}), done: make(chan struct{})}
	threshold := hangThreshold
	if _, hung := b.hanging.LoadAndDelete(req); hung {
		threshold = repeatHangThreshold
	}
	ctx, run.cancel = outlive(hang.Notify(ctx, threshold, sync.OnceFunc(func() { close(run.hangs) })))
	go func() {
		defer func() {
			if cause := recover(); cause != nil {
				run.err = fmt.Errorf("%w: %v\n%s", errPanic, cause, debug.Stack())
			}
			run.cancel()
			close(run.done)
		}()
		run.result, run.err = b.inner.Reconcile(ctx, req)
		b.slowDown(req, run)
	}()
	return run
}

// slowDown delays the next reconcile of a stuck object: a hanging member made its reconcile slow, and its RequeueAfter is at least
// RetryDelay. Otherwise a hundred stuck objects would cost as much as a thousand healthy ones.
// An event still starts a reconcile at once.
func (b *Background) slowDown(req reconcile.Request, run *runningReconcile) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.stuck.Delete(req)
	select {
	case <-run.hangs:
		wasSlow := ptr.Deref(run.result.Priority, 0) < 0 // Wrap lowers the priority after a slow reconcile
		if wasSlow && run.result.RequeueAfter >= progress.RetryDelay {
			b.stuck.Insert(req)
			run.result.RequeueAfter = max(run.result.RequeueAfter, min(time.Duration(b.stuck.Len())*delayPerStuckObject, progress.IdleDelay))
		}
	default:
	}
}

// outlive returns a context with the values and the deadline of ctx, which does not end when ctx is canceled.
func outlive(ctx context.Context) (context.Context, context.CancelFunc) {
	if deadline, has := ctx.Deadline(); has {
		return context.WithDeadline(context.WithoutCancel(ctx), deadline)
	}
	return context.WithCancel(context.WithoutCancel(ctx))
}

// awaitIdle waits until the process has spare CPU twice in a row, or returns false when done is closed. Under CPU starvation, all members
// seem to hang. Freed workers would then start more and more TLS handshakes, until requests to healthy members time out.
func (b *Background) awaitIdle(done <-chan struct{}) bool {
	select {
	case b.probing <- struct{}{}:
		defer func() { <-b.probing }()
	case <-done:
		return false
	}
	for idle := 0; idle < 2; {
		select {
		case <-done:
			return false
		case <-time.After(idleProbe):
		}
		idle++
		if b.isBusy() {
			idle = 0
		}
	}
	return true
}

// isShortOfCPU reports whether any goroutine waits for a CPU.
func isShortOfCPU() bool {
	waiting := []metrics.Sample{{Name: "/sched/goroutines/runnable:goroutines"}}
	metrics.Read(waiting)
	return waiting[0].Value.Uint64() > 0
}

// detach moves a reconcile from its worker to the background, and reports whether it could.
func (b *Background) detach(ctx context.Context, req reconcile.Request, run *runningReconcile) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.stopped || len(b.running) >= maxBackground {
		return false
	}
	b.running[req] = run
	b.hanging.Store(req, nil)
	b.ended.Go(func() { b.finish(ctx, req, run) }) //nolint:forbidigo // it only waits for a reconcile, which recovers by itself
	return true
}

// finish waits for a reconcile, and does with its result what the worker would have done.
func (b *Background) finish(ctx context.Context, req reconcile.Request, run *runningReconcile) {
	<-run.done
	b.mu.Lock()
	delete(b.running, req)
	b.mu.Unlock()
	after, priority := run.result.RequeueAfter, ptr.Deref(run.result.Priority, 0)
	if run.err != nil {
		log.FromContext(ctx).Error(run.err, "Reconciler error")
		after = progress.RetryDelay
	}
	if run.outdated {
		after = progress.CacheDelay
		priority = max(priority, 0)
	}
	if after > 0 {
		enqueue(b.queue, req, after, priority)
	}
}
