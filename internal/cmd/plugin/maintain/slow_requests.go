package maintain

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/memberpod"
)

const (
	// defaultSlowRequest is etcd's default for --warning-unary-request-duration, and the fixed value of 3.5.
	defaultSlowRequest = 300 * time.Millisecond
	// Limits for reading one container log.
	maxLogLines = 50_000
	maxLogBytes = 64 << 20
)

// SlowRequest is a request that etcd has logged. Keys are escaped like strings in Go.
type SlowRequest struct {
	Method   string `json:"method"`
	Key      string `json:"key,omitempty"` // absent for transactions
	RangeEnd string `json:"rangeEnd,omitempty"`
	Bytes    int64  `json:"bytes"` // of request and response

	from  netip.Addr // invalid if etcd does not know it
	began time.Time
	took  time.Duration
}

// requestStats is the line that etcd 3.5 to 3.7 write in logUnaryRequestStats (etcdserver/api/v3rpc/interceptor.go).
type requestStats struct {
	Level        string `json:"level"`
	Message      string `json:"msg"`
	Began        string `json:"start time"`
	Took         string `json:"time spent"`
	Remote       string `json:"remote"`
	Method       string `json:"response type"`
	RequestSize  int64  `json:"request size"` // -1 for calls that are not about keys
	ResponseSize int64  `json:"response size"`
	Content      string `json:"request content"`
}

// leadingKeys matches the keys that a Range, Put or DeleteRange begins with. The rest is never used, so no value can get
// into the output, whatever etcd logs.
var leadingKeys = regexp.MustCompile(`^key: *("(?:[^"\\]|\\.)*")(?: +range_end: *("(?:[^"\\]|\\.)*"))?`)

// parseSlowRequest parses a "request stats" line, and returns false for any other. At level debug, etcd logs all requests,
// so only those that took longer than slow count.
func parseSlowRequest(line []byte, slow time.Duration) (SlowRequest, bool) {
	var stats requestStats
	if json.Unmarshal(line, &stats) != nil || stats.Message != "request stats" {
		return SlowRequest{}, false
	}
	took, badDuration := time.ParseDuration(stats.Took)
	began, badTime := time.Parse("2006-01-02T15:04:05Z0700", stats.Began)
	isFast := stats.Level == "debug" && took <= slow
	if badDuration != nil || badTime != nil || isFast {
		return SlowRequest{}, false
	}
	r := SlowRequest{Method: path.Base(stats.Method), Bytes: max(stats.RequestSize, 0) + max(stats.ResponseSize, 0), began: began, took: took}
	if remote, err := netip.ParseAddrPort(stats.Remote); err == nil {
		r.from = remote.Addr().Unmap()
	}
	if keys := leadingKeys.FindStringSubmatch(stats.Content); keys != nil {
		r.Key = loggedKey(keys[1])
		r.RangeEnd = loggedKey(keys[2])
	}
	return r, true
}

// loggedKey normalizes a quoted key: 3.5 and 3.6 log bytes in octal, and 3.7 in hexadecimal.
func loggedKey(quoted string) string {
	key, _ := strconv.Unquote(quoted) // a key that cannot be read is left out
	return escapeKey(key)
}

func (r SlowRequest) text() string {
	switch {
	case r.Key == `\x00` && r.RangeEnd == `\x00`:
		return r.Method + " of all keys"
	case r.RangeEnd != "":
		return r.Method + " from " + shortKey(r.Key)
	}
	return strings.TrimSpace(r.Method + " " + shortKey(r.Key))
}

// slowThreshold returns how long a request of the cluster may take before etcd logs it.
func slowThreshold(c *v1alpha2.EtcdCluster) time.Duration {
	if o := c.Spec.Options; o != nil && o.WarningUnaryRequestDuration != nil && !strings.HasPrefix(intent.WantedVersion(c), "3.5.") {
		return o.WarningUnaryRequestDuration.Duration
	}
	return defaultSlowRequest
}

// logSearch collects the slow requests in the logs of members.
type logSearch struct {
	*cli.Session
	since, slow time.Duration
	requests    []SlowRequest
	notes       []string
}

// readAll fails only if it can read no log at all.
func (l *logSearch) readAll(ctx context.Context, members []corev1.Pod) error {
	var failures []error
	logs := 0
	for i := range members {
		pod := &members[i]
		for _, previous := range l.logsOf(pod) {
			logs++
			switch err := l.read(ctx, pod, previous); {
			case apierrors.IsForbidden(err):
				return fmt.Errorf("--clients needs permission to get pods/log in namespace %s: %w", pod.Namespace, err)
			case err != nil:
				failures = append(failures, err)
				l.notes = append(l.notes, "cannot "+err.Error())
			}
		}
	}
	if len(failures) == logs {
		return errors.Join(failures...)
	}
	return ctx.Err()
}

// logsOf returns a value of PodLogOptions.Previous for each log that may have recent requests.
func (l *logSearch) logsOf(pod *corev1.Pod) []bool {
	i := slices.IndexFunc(pod.Status.ContainerStatuses, func(c corev1.ContainerStatus) bool { return c.Name == memberpod.EtcdContainer })
	if i < 0 {
		return []bool{false}
	}
	container := pod.Status.ContainerStatuses[i]
	ended := container.LastTerminationState.Terminated
	if ended == nil || l.Clock.Since(ended.FinishedAt.Time) > l.since {
		return []bool{false}
	}
	l.notes = append(l.notes, fmt.Sprintf("etcd in %s exited %s ago (%s): the log lacks the requests that were running then",
		pod.Name, ui.Between(ended.FinishedAt.Time, l.Clock.Now()), ui.OrDash(ended.Reason)))
	if container.State.Waiting != nil { // until the next start, both logs are the same
		return []bool{true}
	}
	return []bool{true, false}
}

func (l *logSearch) read(ctx context.Context, pod *corev1.Pod, previous bool) error {
	log, err := l.ReadLog(ctx, pod, &corev1.PodLogOptions{
		Container: memberpod.EtcdContainer, Previous: previous,
		SinceSeconds: new(int64(l.since.Seconds())), TailLines: new(int64(maxLogLines)), LimitBytes: new(int64(maxLogBytes)),
	})
	if err != nil {
		return fmt.Errorf("read the log of %s: %w", pod.Name, err)
	}
	if len(log) >= maxLogBytes || bytes.Count(log, []byte("\n")) >= maxLogLines {
		l.notes = append(l.notes, fmt.Sprintf("only a part of the log of %s was read: use a shorter --since", pod.Name))
	}
	for line := range bytes.Lines(log) {
		if r, ok := parseSlowRequest(line, l.slow); ok {
			l.requests = append(l.requests, r)
		}
	}
	return nil
}
