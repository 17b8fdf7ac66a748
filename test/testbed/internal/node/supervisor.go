package node

import (
	"fmt"
	"os"
	"os/signal"
	"sync"
	"syscall"
	"time"
)

// supervisor starts the node's programs. As PID 1 it also reaps orphaned processes. One loop waits for all children, so os/exec
// must not be used at the same time, because it would wait for them too.
type supervisor struct {
	mu   sync.Mutex
	ends map[int]chan syscall.WaitStatus
}

func newSupervisor() *supervisor {
	s := &supervisor{ends: map[int]chan syscall.WaitStatus{}}
	signals := make(chan os.Signal, 64)
	signal.Notify(signals, syscall.SIGCHLD)
	go func() {
		for {
			s.reap()
			select {
			case <-signals:
			case <-time.After(time.Second):
			}
		}
	}()
	return s
}

func (s *supervisor) reap() {
	for {
		var status syscall.WaitStatus
		pid, err := syscall.Wait4(-1, &status, syscall.WNOHANG, nil)
		if err == syscall.EINTR {
			continue
		}
		if pid <= 0 || err != nil {
			return
		}
		s.mu.Lock()
		if end, ok := s.ends[pid]; ok {
			end <- status
			delete(s.ends, pid)
		}
		s.mu.Unlock()
	}
}

// start starts a program. The returned channel receives its status when it ends.
func (s *supervisor) start(logFile string, argv ...string) (<-chan syscall.WaitStatus, error) {
	log, err := os.OpenFile(logFile, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return nil, fmt.Errorf("open log: %w", err)
	}
	defer func() { _ = log.Close() }()
	null, err := os.Open(os.DevNull)
	if err != nil {
		return nil, fmt.Errorf("open null device: %w", err)
	}
	defer func() { _ = null.Close() }()
	// The wait loop needs this lock, so it finds the entry even if the program ends at once.
	s.mu.Lock()
	defer s.mu.Unlock()
	pid, err := syscall.ForkExec(argv[0], argv, &syscall.ProcAttr{
		Env: os.Environ(), Files: []uintptr{null.Fd(), log.Fd(), log.Fd()},
	})
	if err != nil {
		return nil, fmt.Errorf("start %s: %w", argv[0], err)
	}
	end := make(chan syscall.WaitStatus, 1)
	s.ends[pid] = end
	return end, nil
}

// run runs a program and waits until it ends.
func (s *supervisor) run(logFile string, argv ...string) error {
	end, err := s.start(logFile, argv...)
	if err != nil {
		return err
	}
	if status := <-end; status.ExitStatus() != 0 {
		return fmt.Errorf("run %s: exit code %d, signal %d, see %s", argv[0], status.ExitStatus(), status.Signal(), logFile)
	}
	return nil
}
