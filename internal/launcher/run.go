package launcher

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"syscall"
	"time"
)

// serveOn is how long etcd serves after its Pod has begun to stop. The nodes take that long to lead no more connections to it. A client
// that reconnects at once could reach the address of a Pod that is gone, and gRPC would wait 20 s for an answer.
const serveOn = 3 * time.Second

// stopTimeout is how long etcd gets to stop before it is killed. The kubelet allows as much, but only counts if the Pod stops.
const stopTimeout = time.Minute

// Run runs etcd until etcd or ctx ends.
func Run(ctx context.Context, command []string) error {
	_, err := runUntil(ctx, command, func(context.Context) bool { return false })
	return err
}

// runUntil runs etcd until etcd or ctx ends, or shouldEnd returns true. It returns true if shouldEnd stopped etcd.
func runUntil(ctx context.Context, command []string, shouldEnd func(context.Context) bool) (bool, error) {
	runtime.LockOSThread() // Pdeathsig kills etcd when the thread that started it ends, so the thread has to stay
	running, end := context.WithCancel(ctx)
	defer end()
	etcd := exec.CommandContext(running, command[0], command[1:]...)
	etcd.Stdin = os.Stdin
	etcd.Stdout = os.Stdout
	etcd.Stderr = os.Stderr
	etcd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	etcd.WaitDelay = stopTimeout
	etcd.Cancel = func() error {
		if ctx.Err() != nil {
			time.Sleep(serveOn) //nolint:forbidigo // nothing in a Pod shows when all nodes have let go
		}
		return etcd.Process.Signal(syscall.SIGTERM)
	}
	if err := etcd.Start(); err != nil {
		return false, fmt.Errorf("start %s: %w", command[0], err)
	}
	decision := make(chan bool, 1)
	go func() {
		stop := shouldEnd(running)
		decision <- stop
		if stop {
			end()
		}
	}()
	err := etcd.Wait()
	end()
	switch stopped := <-decision; {
	case ctx.Err() != nil: // the launcher has to stop; ignore etcd's exit code, which depends on whether etcd is PID 1
		return false, nil
	case stopped:
		return true, nil
	case err != nil:
		reportClosedFile(command)
	}
	return false, err
}
