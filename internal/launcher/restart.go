package launcher

import (
	"context"
	"errors"
	"os"
	"time"
)

// RestartMessage is the termination message of a container that has exited at the operator's request. Its exit code is 0.
const RestartMessage = "the operator has restarted etcd to close the connections of its clients"

// ErrRestart is the cause of a context that was canceled by a restart request.
var ErrRestart = errors.New(RestartMessage)

// UntilRestart returns a context that is canceled when the operator requests a restart. The request is a future deadline in file.
// A deadline that is already there at startup was meant for an earlier container, and is ignored.
// The request must last for extraDelay. So the operator can still withdraw it meanwhile, and its deadline holds.
func UntilRestart(parent context.Context, file string, extraDelay time.Duration) context.Context {
	ctx, cancel := context.WithCancelCause(parent)
	earlier := readDeadline(file)
	go func() {
		defer cancel(ErrRestart)
		var requestedFor time.Duration
		for poll := time.Tick(followInterval); ; {
			select {
			case <-ctx.Done():
				return
			case <-poll:
			}
			requestedFor += followInterval
			if deadline := readDeadline(file); deadline.Equal(earlier) || time.Until(deadline) <= 0 {
				requestedFor = 0
			} else if requestedFor >= extraDelay {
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
