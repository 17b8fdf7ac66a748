package launcher

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"runtime"
	"strings"
	"syscall"
	"time"
)

// StartupCheck runs a temporary etcd: to see whether it accepts its configuration or its data, or to prepare data.
type StartupCheck struct {
	Command []string
	Env     []string      // environment of etcd; nil inherits it
	URL     string        // where etcd serves clients
	Version string        // expected version of etcd; only major and minor count; empty accepts any
	Timeout time.Duration // longest time until etcd has served, and WhileServing has returned
	// StopWithin is how long etcd may take to stop afterwards, so that its data is complete. With 0, etcd is killed.
	StopWithin time.Duration
	// WhileServing is called while etcd serves, unless it is nil. Run returns its error.
	WhileServing func(context.Context) error
}

const startupCheckInterval = 30 * time.Millisecond

var errNotServed = errors.New("etcd did not serve in time")

// OnLoopback configures a standalone etcd on a data directory. Neither peers nor outside clients can reach it.
func OnLoopback(etcd, dataDir string, flags ...string) (StartupCheck, error) {
	urls, err := ReserveURLs(2)
	if err != nil {
		return StartupCheck{}, err
	}
	client, peer := urls[0], urls[1]
	return StartupCheck{
		Command: append([]string{
			etcd, "--data-dir=" + dataDir, "--unsafe-no-fsync", "--name=copy", "--log-level=warn",
			"--heartbeat-interval=10", "--election-timeout=100", // short, because etcd waits for its own election
			"--listen-client-urls=" + client, "--advertise-client-urls=" + client,
			"--listen-peer-urls=" + peer, "--initial-advertise-peer-urls=" + peer, "--initial-cluster=copy=" + peer,
		}, flags...),
		URL: client, Timeout: replayTimeout, StopWithin: commitTimeout,
	}, nil
}

// Run returns nil as soon as etcd serves, a *Refusal if it does not, and another error if ctx is canceled first.
// etcd has exited when Run returns.
func (r StartupCheck) Run(ctx context.Context) error {
	runtime.LockOSThread() // Pdeathsig refers to the thread that starts the process
	defer runtime.UnlockOSThread()
	running, cancel := context.WithTimeoutCause(ctx, r.Timeout, errNotServed)
	defer cancel()
	etcd, output := newProgram(running, r.Env, r.Command[0], r.Command[1:]...)
	etcd.WaitDelay = time.Second
	if r.StopWithin > 0 {
		etcd.WaitDelay = r.StopWithin
		etcd.Cancel = func() error { return etcd.Process.Signal(syscall.SIGTERM) }
	}
	switch err := etcd.Start(); {
	case ctx.Err() != nil && err != nil:
		return fmt.Errorf("check whether etcd starts: %w", ctx.Err())
	case err != nil:
		return refuseStart(StartupCheckFailed, "etcd cannot be started: %v", err)
	}
	served := make(chan string, 1)
	var useErr error
	go func() {
		version := r.awaitVersion(running)
		if version != "" && r.WhileServing != nil {
			useErr = r.WhileServing(running)
		}
		served <- version
		cancel()
	}()
	_ = etcd.Wait() // the result is in ProcessState
	timedOut := errors.Is(context.Cause(running), errNotServed)
	cancel()
	version := <-served
	if ctx.Err() != nil {
		return fmt.Errorf("check whether etcd starts: %w", ctx.Err())
	}
	return cmp.Or(r.result(version, etcd.ProcessState, timedOut, output), useErr)
}

// result returns the result of a run. version is what etcd has reported, or empty if etcd never served. timedOut means that Timeout has
// passed.
func (r StartupCheck) result(version string, exit *os.ProcessState, timedOut bool, output *errorFinder) error {
	switch {
	case version != "" && r.StopWithin > 0 && !stoppedCleanly(exit):
		return output.refuse(StartupCheckFailed, "etcd may not have written all data before it exited (%s)", exit)
	case version != "" && r.Version != "" && !strings.HasPrefix(version+".", minorOf(r.Version)+"."):
		return refuseStart(StartupCheckFailed, "the image for version %s contains etcd %s, which is another minor version", r.Version, version)
	case version != "":
		return nil
	case timedOut:
		return output.refuse(StartupCheckTimedOut, "etcd did not become ready within %s", r.Timeout)
	}
	return output.refuse(StartupCheckFailed, "etcd does not start (%s)", exit)
}

// stoppedCleanly reports whether etcd has shut down cleanly. After SIGTERM, etcd stores all data and then sends itself the same signal, or
// exits with 0 if it is PID 1.
func stoppedCleanly(exit *os.ProcessState) bool {
	status, ok := exit.Sys().(syscall.WaitStatus)
	terminated := ok && status.Signaled() && status.Signal() == syscall.SIGTERM
	return exit.Success() || terminated
}

// awaitVersion waits until etcd is ready, and returns its version. It returns nothing if ctx is canceled first.
func (r StartupCheck) awaitVersion(ctx context.Context) string {
	tick := time.NewTicker(startupCheckInterval)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return ""
		case <-tick.C:
		}
		// Use /health, because /readyz exists only since etcd 3.5.11. Alarms do not matter here.
		if _, err := readURL(ctx, r.URL+"/health?exclude=NOSPACE&exclude=CORRUPT"); err != nil {
			continue
		}
		var response struct{ Etcdserver string }
		if text, err := readURL(ctx, r.URL+"/version"); err == nil && json.Unmarshal(text, &response) == nil && response.Etcdserver != "" {
			return response.Etcdserver
		}
	}
}

// readURL returns the body of a response with status 200.
func readURL(ctx context.Context, url string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, http.NoBody)
	if err != nil {
		return nil, fmt.Errorf("query etcd: %w", err)
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, fmt.Errorf("query etcd: %w", err)
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("query etcd: %s", response.Status)
	}
	const maxBytes = 1 << 16
	text, err := io.ReadAll(io.LimitReader(response.Body, maxBytes))
	if err != nil {
		return nil, fmt.Errorf("query etcd: %w", err)
	}
	return text, nil
}

func minorOf(version string) string {
	major, rest, _ := strings.Cut(version, ".")
	minor, _, _ := strings.Cut(rest, ".")
	return major + "." + minor
}
