// Package hang tells a caller that a request to a member or another Pod, made on its behalf, has no answer yet.
package hang

import (
	"context"
	"time"
)

type listenerKey struct{}

type listener struct {
	patience time.Duration
	notify   func()
}

// Notify returns a context whose requests call notify once they have taken longer than patience. The requests go on.
func Notify(ctx context.Context, patience time.Duration, notify func()) context.Context {
	return context.WithValue(ctx, listenerKey{}, listener{patience, notify})
}

// Ignore returns a context whose requests notify nobody.
func Ignore(ctx context.Context) context.Context { return context.WithValue(ctx, listenerKey{}, nil) }

// Watch marks the beginning of a request, and the returned function its end.
func Watch(ctx context.Context) (end func()) {
	l, found := ctx.Value(listenerKey{}).(listener)
	if !found {
		return func() {}
	}
	timer := time.AfterFunc(l.patience, l.notify)
	return func() { timer.Stop() }
}
