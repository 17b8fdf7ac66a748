package requeue

import (
	"context"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/priorityqueue"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
)

// Healing is the queue priority of a reconcile that may repair something. Events and periodic checks have priority 0. An object that
// only waits must not keep this priority: many unrepairable clusters would starve all others.
const Healing = 100

// OnTime is the priority of a reconcile that waits for a deadline. Its object is not slowed down, even if a member hangs.
const OnTime = 0

// OnDamage enqueues with the priority Healing when an object is deleted, becomes damaged, or is damaged when the operator starts.
func OnDamage(isDamaged func(client.Object) bool, affected handler.MapFunc) handler.EventHandler {
	heal := func(ctx context.Context, o client.Object, q queue) {
		for _, req := range affected(ctx, o) {
			enqueue(q, req, 0, Healing)
		}
	}
	return handler.Funcs{
		CreateFunc: func(ctx context.Context, e event.CreateEvent, q queue) {
			if e.IsInInitialList && isDamaged(e.Object) {
				heal(ctx, e.Object, q)
			}
		},
		UpdateFunc: func(ctx context.Context, e event.UpdateEvent, q queue) {
			if isDamaged(e.ObjectNew) && !isDamaged(e.ObjectOld) {
				heal(ctx, e.ObjectNew, q)
			}
		},
		DeleteFunc: func(ctx context.Context, e event.DeleteEvent, q queue) { heal(ctx, e.Object, q) },
	}
}

func enqueue(q queue, req reconcile.Request, after time.Duration, priority int) {
	if ordered, ok := q.(priorityqueue.PriorityQueue[reconcile.Request]); ok {
		ordered.AddWithOpts(priorityqueue.AddOpts{After: after, Priority: &priority}, req)
		return
	}
	q.AddAfter(req, after)
}
