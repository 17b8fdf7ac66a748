// Package slot limits how many clusters do the same heavy work at once. internal/plan/precedence decides who goes first.
//
// It persists nothing: the Kubernetes objects show which work is running, so a limit also holds after a restart of the operator.
package slot

import (
	"context"
	"maps"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/cozystack/etcd-operator/internal/plan/precedence"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
)

const (
	// cacheLag is how long a granted slot stays occupied before the cache has to show its work.
	cacheLag = 10 * time.Second
	// ticketGrace is how long a queued ticket keeps its position after its retry was due.
	ticketGrace = 30 * time.Second
)

// Ticket is a request for a concurrency slot.
type Ticket struct {
	Key types.NamespacedName
	precedence.Priority
}

// Work maps each object with unfinished work to the start time of that work.
type Work map[types.NamespacedName]time.Time

// Limiter grants concurrency slots. It is safe for concurrent use, and a nil Limiter has no limit.
type Limiter struct {
	MaxConcurrent int           // 0 means no limit
	MaxDuration   time.Duration // work that takes longer continues, but no longer occupies a slot
	Running       func(context.Context) (Work, error)
	Now           func() time.Time

	mu               sync.Mutex
	running, granted Work
	readAt           time.Time
	waiting          map[types.NamespacedName]waiter
}

type waiter struct {
	precedence.Ticket
	expires time.Time
}

// TryAcquire returns 0 if the work may start now. Otherwise it queues the ticket, and returns the delay until the next attempt.
func (l *Limiter) TryAcquire(ctx context.Context, t Ticket) time.Duration {
	if l == nil || l.MaxConcurrent == 0 {
		return 0
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	now := l.Now()
	if err := l.refresh(ctx, now); err != nil {
		log.FromContext(ctx).Error(err, "cannot count the occupied concurrency slots")
		return progress.RetryDelay
	}
	own := precedence.Ticket{Namespace: t.Key.Namespace, Name: t.Key.Name, Priority: t.Priority}
	if last, ok := l.waiting[t.Key]; ok {
		own.Priority = t.Requeued(last.Priority)
	}
	delete(l.waiting, t.Key)
	if !l.running[t.Key].IsZero() || !l.granted[t.Key].IsZero() {
		return 0
	}
	ahead := precedence.CountAhead(own, l.tickets, l.slotsByNamespace())
	if len(l.running)+len(l.granted)+ahead < l.MaxConcurrent {
		l.granted[t.Key] = now
		return 0
	}
	delay := min(time.Duration(1+ahead/l.MaxConcurrent)*progress.RetryDelay, progress.IdleDelay) // the back of the queue polls less often
	l.waiting[t.Key] = waiter{own, now.Add(delay + ticketGrace)}
	return delay
}

func (l *Limiter) tickets(yield func(precedence.Ticket) bool) {
	for _, w := range l.waiting {
		if !yield(w.Ticket) {
			return
		}
	}
}

func (l *Limiter) slotsByNamespace() map[string]int {
	slots := map[string]int{}
	for _, work := range []Work{l.running, l.granted} {
		for key := range work {
			slots[key.Namespace]++
		}
	}
	return slots
}

func (l *Limiter) refresh(ctx context.Context, now time.Time) error {
	if l.waiting == nil {
		l.waiting = map[types.NamespacedName]waiter{}
		l.granted = Work{}
	}
	if now.Sub(l.readAt).Abs() < progress.RetryDelay {
		return nil
	}
	running, err := l.Running(ctx)
	if err != nil {
		return err
	}
	maps.DeleteFunc(running, func(_ types.NamespacedName, began time.Time) bool { return now.Sub(began).Abs() >= l.MaxDuration })
	maps.DeleteFunc(l.granted, func(key types.NamespacedName, at time.Time) bool {
		return !running[key].IsZero() || now.Sub(at) >= cacheLag
	})
	maps.DeleteFunc(l.waiting, func(_ types.NamespacedName, w waiter) bool { return now.After(w.expires) })
	l.running = running
	l.readAt = now
	return nil
}

// Dequeue removes an object from the queue, because it no longer needs a slot.
func (l *Limiter) Dequeue(key types.NamespacedName) {
	if l != nil {
		l.mu.Lock()
		defer l.mu.Unlock()
		delete(l.waiting, key)
	}
}

// Release frees a slot whose work could not start.
func (l *Limiter) Release(key types.NamespacedName) {
	if l != nil {
		l.mu.Lock()
		defer l.mu.Unlock()
		delete(l.granted, key)
	}
}
