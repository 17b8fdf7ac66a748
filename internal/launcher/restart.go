package launcher

import (
	"context"
	"errors"
	"os"
	"time"
)

// RestartMessage is the termination message of a container that has ended at the operator's request. Its exit code is 0.
const RestartMessage = "the operator has restarted etcd to close the connections of its clients"

// ErrRestart is the cause of a context that a request for a restart has ended.
var ErrRestart = errors.New(RestartMessage)

// UntilRestart returns a context that ends when the operator requests a restart: file then gets a deadline that has not passed.
// A deadline that is there from the start was meant for an earlier container.
func UntilRestart(parent context.Context, file string) context.Context {
	ctx, end := context.WithCancelCause(parent)
	earlier := readDeadline(file)
	go func() {
		defer end(ErrRestart)
		for look := time.Tick(followInterval); ; {
			select {
			case <-ctx.Done():
				return
			case <-look:
			}
			if deadline := readDeadline(file); !deadline.Equal(earlier) && time.Until(deadline) > 0 {
				return
			}
		}
	}()
	return ctx
}

// readDeadline returns the zero time if there is no request, or if it was withdrawn.
func readDeadline(file string) time.Time {
	text, _ := os.ReadFile(file)
	deadline, _ := time.Parse(time.RFC3339, string(text))
	return deadline
}
