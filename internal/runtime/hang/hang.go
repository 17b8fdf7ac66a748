// Package hang reports, through the context, that a request to a member or another Pod is slow to respond. Package requeue
// uses it to move such a reconcile to the background.
package hang

import (
	"context"
	"time"
)

type listenerKey struct{}

type listener struct {
	threshold time.Duration
	notify    func()
}

// Notify returns a context whose requests call notify once they take longer than threshold. The requests are not canceled.
func Notify(ctx context.Context, threshold time.Duration, notify func()) context.Context {
	return context.WithValue(ctx, listenerKey{}, listener{threshold, notify})
}

// Ignore returns a context whose requests notify nobody.
func Ignore(ctx context.Context) context.Context { return context.WithValue(ctx, listenerKey{}, nil) }

// Watch marks the beginning of a request, and the returned function its end.
func Watch(ctx context.Context) (end func()) {
	l, found := ctx.Value(listenerKey{}).(listener)
	if !found {
		return func() {}
	}
	timer := time.AfterFunc(l.threshold, l.notify)
	return func() { timer.Stop() }
}
