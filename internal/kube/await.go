package kube

import (
	"context"
	"fmt"
	"time"

	"k8s.io/utils/clock"
)

// Poll says how to wait for something in Kubernetes.
type Poll struct {
	Clock    clock.WithTicker
	Interval time.Duration
	// After Timeout, the wait fails with the result of TimeoutError. Without that function, Timeout is ignored.
	Timeout      time.Duration
	TimeoutError func() error
}

// Await calls isDone until it returns true or an error. It keeps polling through an API server outage. If the wait times out during an
// outage, the result includes the last error.
func (p Poll) Await(ctx context.Context, isDone func() (bool, error)) error {
	ticks, end := p.Clock.NewTicker(p.Interval), p.Clock.Now().Add(p.Timeout)
	defer ticks.Stop()
	for {
		done, err := isDone()
		failed := err != nil && !IsOutage(err)
		if done || failed {
			return err
		}
		if p.TimeoutError != nil && !p.Clock.Now().Before(end) {
			return withOutage(p.TimeoutError(), err)
		}
		select {
		case <-ctx.Done():
			return withOutage(ctx.Err(), err)
		case <-ticks.C():
		}
	}
}

func withOutage(err, outage error) error {
	if outage == nil {
		return err
	}
	return fmt.Errorf("%w; the last request has failed: %w", err, outage)
}
