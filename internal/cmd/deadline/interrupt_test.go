package deadline

import (
	"context"
	"errors"
	"fmt"
	"testing"
)

func TestInterruptIsNamedWhereverTheErrorHasIt(t *testing.T) {
	signal := errors.New("interrupt signal received")
	interrupted, interrupt := context.WithCancelCause(t.Context())
	interrupt(signal)
	for want, err := range map[string]error{
		"interrupted":                           context.Canceled,
		"observe demo: interrupted":             fmt.Errorf("observe demo: %w", context.Canceled),
		"get EtcdCluster: interrupted":          fmt.Errorf("get EtcdCluster: %w", signal),
		"interrupted\nThe request stays active": fmt.Errorf("%w\nThe request stays active", context.Canceled),
		"the disk is full":                      errors.New("the disk is full"),
	} {
		if got := Describe(interrupted, err); got != want {
			t.Errorf("after a signal: got %q, want %q", got, want)
		}
		if got := Describe(t.Context(), err); got != err.Error() {
			t.Errorf("without a signal: got %q, want %q", got, err)
		}
	}
}
