package cli

import (
	"context"
	"time"

	"github.com/cozystack/etcd-operator/internal/kube"
)

// pollInterval is how often the plugin reads an object that it waits for.
const pollInterval = 500 * time.Millisecond

// Await polls done until it returns true or an error. It retries through API server outages. On timeout, it returns the error from
// timeoutError.
func (s *Session) Await(ctx context.Context, timeout time.Duration, done func() (bool, error), timeoutError func() error) error {
	return kube.Poll{Clock: s.Clock, Interval: pollInterval, Timeout: timeout, TimeoutError: timeoutError}.Await(ctx, done)
}
