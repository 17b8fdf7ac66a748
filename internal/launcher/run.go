package launcher

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"syscall"
	"time"
)

// shutdownDelay is how long etcd keeps serving after its Pod starts terminating, so that all nodes stop routing connections to it.
// Otherwise a client that reconnects at once could reach the address of a deleted Pod, and gRPC would wait 20 s for a response.
const shutdownDelay = 3 * time.Second

// stopTimeout is how long etcd gets to stop before it is killed. The Pod's grace period is the same, but applies only to Pod deletion.
const stopTimeout = time.Minute

// Run runs etcd until it exits or ctx is canceled. extraDelay adds to shutdownDelay.
func Run(ctx context.Context, command []string, extraDelay time.Duration) error {
	_, err := runUntil(ctx, command, extraDelay, func(context.Context) bool { return false })
	return err
}

// delayAfter returns how long etcd keeps serving after ctx was canceled.
func delayAfter(ctx context.Context, extraDelay time.Duration) time.Duration {
	if errors.Is(context.Cause(ctx), ErrRestart) { // UntilRestart has already waited for extraDelay
		return shutdownDelay
	}
	return shutdownDelay + extraDelay
}

// runUntil runs etcd until it exits or ctx is canceled, or shouldStop returns true. It returns true if shouldStop stopped etcd.
func runUntil(ctx context.Context, command []string, extraDelay time.Duration, shouldStop func(context.Context) bool) (bool, error) {
	runtime.LockOSThread() // Pdeathsig kills etcd when the thread that started it ends, so the thread has to stay
	running, cancel := context.WithCancel(ctx)
	defer cancel()
	etcd := exec.CommandContext(running, command[0], command[1:]...)
	etcd.Stdin = os.Stdin
	etcd.Stdout = os.Stdout
	etcd.Stderr = os.Stderr
	etcd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	etcd.WaitDelay = stopTimeout
	etcd.Cancel = func() error {
		if ctx.Err() != nil {
			time.Sleep(delayAfter(ctx, extraDelay)) //nolint:forbidigo // nothing in a Pod shows when all nodes have updated their routes
		}
		return etcd.Process.Signal(syscall.SIGTERM)
	}
	if err := etcd.Start(); err != nil {
		return false, fmt.Errorf("start %s: %w", command[0], err)
	}
	decision := make(chan bool, 1)
	go func() {
		stop := shouldStop(running)
		decision <- stop
		if stop {
			cancel()
		}
	}()
	err := etcd.Wait()
	cancel()
	switch stopped := <-decision; {
	case ctx.Err() != nil: // the launcher has to stop; ignore etcd's exit code, which depends on whether etcd is PID 1
		return false, nil
	case stopped:
		return true, nil
	case err != nil:
		reportInaccessibleFile(command)
	}
	return false, err
}
