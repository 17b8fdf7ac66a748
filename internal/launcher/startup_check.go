package launcher

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"syscall"
	"time"
)

// StartupCheck starts etcd once, alone and on an empty directory, to see whether it accepts its configuration.
type StartupCheck struct {
	Command []string
	URL     string        // where etcd serves clients
	Version string        // expected version of etcd; only major and minor count; empty accepts any
	Timeout time.Duration // longest time until etcd must serve
	// StopWithin is how long etcd may take to stop afterwards, so that its data is complete. With 0, etcd is killed.
	StopWithin time.Duration
	// WhileServing is called while etcd serves, unless it is nil. Run returns its error.
	WhileServing func(context.Context) error
}

const startupCheckInterval = 30 * time.Millisecond

var errNotServed = errors.New("etcd did not serve in time")

// Run returns nil as soon as etcd serves, a *Refusal if it does not, and another error if ctx is canceled first.
// etcd has exited when Run returns.
func (r StartupCheck) Run(ctx context.Context) error {
	runtime.LockOSThread() // Pdeathsig refers to the thread that starts the process
	defer runtime.UnlockOSThread()
	running, cancel := context.WithTimeoutCause(ctx, r.Timeout, errNotServed)
	defer cancel()
	output := &errorFinder{}
	etcd := exec.CommandContext(running, r.Command[0], r.Command[1:]...)
	both := io.MultiWriter(os.Stderr, output) // with two writers, os/exec would write to output from two goroutines
	etcd.Stdout = both
	etcd.Stderr = both
	etcd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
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
		return refuseStart(StartupCheckFailed, "etcd may not have written all data before it exited (%s)%s", exit, output.quote())
	case version != "" && r.Version != "" && !strings.HasPrefix(version+".", minorOf(r.Version)+"."):
		return refuseStart(StartupCheckFailed, "the image for version %s contains etcd %s, which is another minor version", r.Version, version)
	case version != "":
		return nil
	case timedOut:
		return refuseStart(StartupCheckTimedOut, "etcd did not become ready within %s%s", r.Timeout, output.quote())
	}
	return refuseStart(StartupCheckFailed, "etcd does not start (%s)%s", exit, output.quote())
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

// errorFinder finds the line of etcd's output that explains best why etcd exited.
type errorFinder struct {
	line      []byte // the current line, as long as it is incomplete
	lastError string // the last line with an error
	lastLine  string // the last line
}

const (
	maxLineLength  = 1 << 16
	maxQuoteLength = 300
)

func (w *errorFinder) Write(p []byte) (int, error) {
	for _, part := range bytes.SplitAfter(p, []byte("\n")) {
		w.line = append(w.line, part[:min(len(part), maxLineLength-len(w.line))]...)
		if bytes.HasSuffix(part, []byte("\n")) {
			w.considerLine(strings.TrimSpace(string(w.line)))
			w.line = w.line[:0]
		}
	}
	return len(p), nil
}

// considerLine stores a line as the last one, and also as the last error if it looks like one. The last line alone is not enough: after
// an error about a flag, etcd prints its usage.
func (w *errorFinder) considerLine(line string) {
	var entry struct{ Level, Msg, Error string }
	switch {
	case line == "":
		return
	case strings.HasPrefix(line, "flag provided but not defined"), strings.HasPrefix(line, "invalid value "),
		strings.HasPrefix(line, "invalid boolean value "), strings.HasPrefix(line, "panic: "):
		w.lastError = line
	case json.Unmarshal([]byte(line), &entry) == nil:
		line = entry.Msg
		if entry.Error != "" {
			line += ": " + entry.Error
		}
		if entry.Error != "" || entry.Level == "error" || entry.Level == "panic" || entry.Level == "fatal" {
			w.lastError = line
		}
	}
	w.lastLine = line
}

// quote returns etcd's last error, or else its last line, in a form that can be appended to a message.
func (w *errorFinder) quote() string {
	w.considerLine(strings.TrimSpace(string(w.line)))
	text := w.lastError
	if text == "" {
		text = w.lastLine
	}
	switch {
	case text == "":
		return ", and its output is empty"
	case len(text) > maxQuoteLength:
		text = strings.ToValidUTF8(text[:maxQuoteLength], "") + " ..."
	}
	return ": " + text
}
