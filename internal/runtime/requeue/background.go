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
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/log"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/runtime/hang"
)

const (
	// firstPatience is how long a worker waits for a member.
	firstPatience = 300 * time.Millisecond
	// nextPatience applies if a member has hung in the object's previous reconcile too.
	nextPatience = 20 * time.Millisecond
	// maxBackground limits the reconciles of one controller that have no worker, and so their memory.
	maxBackground = 512
	// stuckShare is what each stuck object adds to the time between the reconciles of all of them.
	stuckShare = 200 * time.Millisecond
	// idleProbe is the time between two looks at the load of the process.
	idleProbe = 5 * time.Millisecond
)

var errPanic = errors.New("panic")

type queue = workqueue.TypedRateLimitingInterface[reconcile.Request]

// Complete builds a controller that calls members. Beyond what Wrap does, a reconcile whose member hangs continues in the background, and
// its worker takes the next object. An object still has one reconcile at a time, and the manager keeps its Lease until all have ended.
func Complete(mgr manager.Manager, b *builder.Builder, r reconcile.Reconciler) error {
	passes := newBackground(Wrap(r))
	return errors.Join(mgr.Add(passes), b.WatchesRawSource(source.Func(passes.useQueue)).Complete(passes))
}

// background runs the reconciles of one controller.
type background struct {
	inner   reconcile.Reconciler
	queue   queue
	hanging sync.Map // requests whose last reconcile went into the background
	ended   sync.WaitGroup
	isBusy  func() bool
	probing chan struct{} // held by one worker at a time, so that an idle moment frees only one

	mu      sync.Mutex
	passes  map[reconcile.Request]*runningReconcile // those without a worker
	stuck   sets.Set[reconcile.Request]             // see slowDown
	stopped bool
}

type runningReconcile struct {
	cancel      context.CancelFunc
	hangs, done chan struct{}
	result      reconcile.Result // valid once done is closed, like err
	err         error
	outdated    bool // the object was due again meanwhile; guarded by background.mu
}

func newBackground(r reconcile.Reconciler) *background {
	return &background{
		inner: r, isBusy: isShortOfCPU, probing: make(chan struct{}, 1),
		passes: map[reconcile.Request]*runningReconcile{}, stuck: sets.New[reconcile.Request](),
	}
}

func (b *background) useQueue(_ context.Context, q queue) error {
	b.queue = q
	return nil
}

// Start implements manager.Runnable. When ctx ends, it cancels the reconciles in the background and waits for them.
func (b *background) Start(ctx context.Context) error {
	<-ctx.Done()
	b.mu.Lock()
	b.stopped = true
	for _, p := range b.passes {
		p.cancel()
	}
	b.mu.Unlock()
	b.ended.Wait()
	return nil
}

// Reconcile implements reconcile.Reconciler.
func (b *background) Reconcile(ctx context.Context, req reconcile.Request) (reconcile.Result, error) {
	if b.postpone(req) {
		return reconcile.Result{}, nil
	}
	p := b.begin(ctx, req)
	defer context.AfterFunc(ctx, p.cancel)()
	select {
	case <-p.done:
	case <-p.hangs:
		if b.awaitIdle(p.done) && b.adopt(ctx, req, p) {
			return reconcile.Result{}, nil
		}
		<-p.done
	}
	if errors.Is(p.err, errPanic) {
		panic(p.err) // the controller counts it and recovers
	}
	return p.result, p.err
}

// postpone reports whether the object has a reconcile in the background. Another one then follows it.
func (b *background) postpone(req reconcile.Request) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	p, runs := b.passes[req]
	if runs {
		p.outdated = true
	}
	return runs
}

func (b *background) begin(ctx context.Context, req reconcile.Request) *runningReconcile {
	p := &runningReconcile{hangs: make(chan struct{}), done: make(chan struct{})}
	patience := firstPatience
	if _, hung := b.hanging.LoadAndDelete(req); hung {
		patience = nextPatience
	}
	ctx, p.cancel = outlive(hang.Notify(ctx, patience, sync.OnceFunc(func() { close(p.hangs) })))
	go func() {
		defer func() {
			if cause := recover(); cause != nil {
				p.err = fmt.Errorf("%w: %v\n%s", errPanic, cause, debug.Stack())
			}
			p.cancel()
			close(p.done)
		}()
		p.result, p.err = b.inner.Reconcile(ctx, req)
		b.slowDown(req, p)
	}()
	return p
}

// slowDown delays the next reconcile of a stuck object: a member has made its pass slow, and it expects no progress within a second.
// Otherwise a hundred of them would cost as much as a thousand healthy ones. An event still starts a reconcile at once.
func (b *background) slowDown(req reconcile.Request, p *runningReconcile) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.stuck.Delete(req)
	select {
	case <-p.hangs:
		if ptr.Deref(p.result.Priority, 0) < 0 && p.result.RequeueAfter >= progress.RetryDelay {
			b.stuck.Insert(req)
			p.result.RequeueAfter = max(p.result.RequeueAfter, min(time.Duration(b.stuck.Len())*stuckShare, progress.IdleDelay))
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

// awaitIdle waits until the process has had CPU to spare twice in a row, or returns false when done is closed. Without CPU, all members
// seem to hang. Freed workers would then begin ever more TLS handshakes, until healthy members miss their time limits.
func (b *background) awaitIdle(done <-chan struct{}) bool {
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
		if idle++; b.isBusy() {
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

// adopt takes a reconcile over from its worker, and reports whether it could.
func (b *background) adopt(ctx context.Context, req reconcile.Request, p *runningReconcile) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.stopped || len(b.passes) >= maxBackground {
		return false
	}
	b.passes[req] = p
	b.hanging.Store(req, nil)
	b.ended.Go(func() { b.finish(ctx, req, p) }) //nolint:forbidigo // it only waits for a reconcile, which recovers by itself
	return true
}

// finish waits for a reconcile, and does with its result what the worker would have done.
func (b *background) finish(ctx context.Context, req reconcile.Request, p *runningReconcile) {
	<-p.done
	b.mu.Lock()
	delete(b.passes, req)
	b.mu.Unlock()
	after, priority := p.result.RequeueAfter, ptr.Deref(p.result.Priority, 0)
	if p.err != nil {
		log.FromContext(ctx).Error(p.err, "Reconciler error")
		after = progress.RetryDelay
	}
	if p.outdated {
		after = progress.CacheDelay
		priority = max(priority, 0)
	}
	if after > 0 {
		enqueue(b.queue, req, after, priority)
	}
}
