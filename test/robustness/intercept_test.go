//go:build robustness

package robustness

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"strings"
	"sync"
	"time"
)

var (
	errDead   = errors.New("this operator has crashed")
	errOutage = errors.New("dial tcp: connection refused (outage)")
)

// crashPoint is the write at which the operator crashes.
type crashPoint struct {
	name  string // empty means any write
	after bool   // the write still takes effect
	skip  int    // number of matching writes that pass before the crash
}

func (c crashPoint) String() string {
	when := "before"
	if c.after {
		when = "after"
	}
	return when + " " + c.name
}

// interference holds the faults that are injected into the calls of one operator, to the API server and to etcd. At first there are none.
type interference struct {
	mu      sync.Mutex
	dead    bool
	paused  chan struct{} // if not nil, all calls wait until it is closed
	apiDown bool          // the API server cannot be reached
	cutOff  bool          // no member can be reached
	// cutOffFrom is a member that cannot be reached.
	cutOffFrom     string
	watchesStopped chan struct{}      // if not nil, watches wait until it is closed
	errorShares    map[string]float64 // probability of each kind of error, see drawError
	rng            *rand.Rand
	crashAt        *crashPoint
	died           chan struct{} // closed after the crash
	crashedAt      string        // the crash point that was reached
}

func newInterference(seed uint64) *interference {
	return &interference{rng: rand.New(rand.NewPCG(seed, 99)), died: make(chan struct{})}
}

// kill stops the operator: its later calls have no effect.
func (m *interference) kill() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.markDead("")
}

func (m *interference) markDead(point string) {
	if !m.dead {
		m.dead, m.crashedAt = true, point
		close(m.died)
	}
}

func (m *interference) update(f func(*interference)) {
	m.mu.Lock()
	defer m.mu.Unlock()
	f(m)
}

// checkAlive waits while the operator is paused. It returns an error if the operator has crashed.
func (m *interference) checkAlive(ctx context.Context) error {
	m.mu.Lock()
	gate := m.paused
	m.mu.Unlock()
	if gate != nil {
		select {
		case <-gate:
		case <-m.died:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.dead {
		return errDead
	}
	return nil
}

// runEffect makes a write. If this write is the crash point, the operator crashes just before or just after it.
func (m *interference) runEffect(name string, do func() error) error {
	m.mu.Lock()
	hit := m.crashAt != nil && (m.crashAt.name == "" || m.crashAt.name == name)
	if hit && m.crashAt.skip > 0 {
		m.crashAt.skip--
		hit = false
	}
	if !hit {
		m.mu.Unlock()
		return do()
	}
	point := crashPoint{name: name, after: m.crashAt.after}
	m.crashAt = nil
	if !point.after {
		m.markDead(point.String())
		m.mu.Unlock()
		return errDead
	}
	m.mu.Unlock()
	_ = do()
	m.mu.Lock()
	defer m.mu.Unlock()
	m.markDead(point.String())
	return errDead
}

// drawError chooses at random how a call fails, or returns "" if it succeeds. "lost" means that it takes effect, but its answer is lost.
func (m *interference) drawError() string {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.apiDown {
		return "outage"
	}
	x := m.rng.Float64()
	for _, kind := range []string{"conflict", "lost", "throttled", "error"} {
		if x -= m.errorShares[kind]; x < 0 {
			return kind
		}
	}
	return ""
}

// transport connects the operator to the API server, and injects the faults.
type transport struct {
	*interference
	next http.RoundTripper
}

// RoundTrip implements http.RoundTripper.
func (t *transport) RoundTrip(request *http.Request) (*http.Response, error) {
	if err := t.checkAlive(request.Context()); err != nil {
		return nil, err
	}
	watch := request.URL.Query().Get("watch") != ""
	write := request.Method != http.MethodGet
	kind := ""
	if !watch {
		kind = t.drawError()
	}
	switch {
	case kind == "outage":
		return nil, errOutage
	case kind == "throttled":
		return errorResponse(request, http.StatusTooManyRequests, "TooManyRequests", "1"), nil
	case kind == "error":
		return errorResponse(request, http.StatusInternalServerError, "InternalError", ""), nil
	case kind == "conflict" && write && request.Method != http.MethodPost:
		return errorResponse(request, http.StatusConflict, "Conflict", ""), nil
	}
	response, err := t.send(request, write)
	if err == nil && kind == "lost" {
		_ = response.Body.Close()
		return nil, fmt.Errorf("%s %s: the answer is lost: %w", request.Method, request.URL.Path, context.DeadlineExceeded)
	}
	if err == nil && watch {
		response.Body = &staleBody{ReadCloser: response.Body, interference: t.interference, done: request.Context().Done()}
	}
	return response, err
}

// send sends a request. If it is a write, the operator may crash at it.
func (t *transport) send(request *http.Request, write bool) (response *http.Response, err error) {
	if !write {
		return t.next.RoundTrip(request)
	}
	name, ok := writeName(request)
	if !ok { // an Event, which has no effect on the operator
		return t.next.RoundTrip(request)
	}
	err = t.runEffect(name, func() (err error) {
		response, err = t.next.RoundTrip(request) //nolint:bodyclose // closed below, or by the caller
		return err
	})
	if err != nil && response != nil { // the operator has crashed before it could read the response
		_ = response.Body.Close()
		response = nil
	}
	return response, err
}

// writeName names a write by its verb, its resource and the changed part. The name is the same in every run.
func writeName(request *http.Request) (string, bool) {
	verbs := map[string]string{
		http.MethodPost: "create", http.MethodPut: "update", http.MethodPatch: "patch", http.MethodDelete: "delete",
	}
	_, path, found := strings.Cut(request.URL.Path, "/namespaces/")
	if !found {
		path = "-/" + request.URL.Path[strings.LastIndex(request.URL.Path, "/v1/")+4:]
	}
	parts := strings.Split(path, "/")
	if len(parts) < 2 || parts[1] == "events" {
		return "", false
	}
	name := verbs[request.Method] + " " + parts[1]
	if len(parts) > 3 {
		name += "/" + parts[3]
	}
	if request.Method == http.MethodPatch {
		name += " " + changedPart(request)
	}
	return name, true
}

// knownParts are the words that distinguish patches, the most specific first.
var knownParts = []string{
	"initialMembers", "clusterID", "replacements", "incarnation", "grant", "isVoter", "confirmed", "removal", "initialCluster", "dormant",
	"schedulingGates", "set-aside", "member-id", "consistency", "failure", "labels", "annotations",
}

func changedPart(request *http.Request) string {
	body, err := io.ReadAll(request.Body)
	if err != nil {
		return "unreadable"
	}
	_ = request.Body.Close()
	request.Body = io.NopCloser(bytes.NewReader(body))
	var change any
	if json.Unmarshal(body, &change) != nil {
		return "unreadable"
	}
	for _, part := range knownParts {
		if bytes.Contains(body, []byte(part)) {
			return part
		}
	}
	return "report"
}

func errorResponse(request *http.Request, code int, reason, retryAfter string) *http.Response {
	body := fmt.Sprintf(`{"kind":"Status","apiVersion":"v1","status":"Failure","reason":%q,"message":"by the harness","code":%d}`,
		reason, code)
	header := http.Header{"Content-Type": {"application/json"}}
	if retryAfter != "" {
		header.Set("Retry-After", retryAfter)
	}
	if request.Body != nil {
		_ = request.Body.Close()
	}
	return &http.Response{
		StatusCode: code, Status: http.StatusText(code), Proto: "HTTP/1.1", ProtoMajor: 1, ProtoMinor: 1, Header: header,
		Body: io.NopCloser(strings.NewReader(body)), Request: request, ContentLength: int64(len(body)),
	}
}

// staleBody is the body of a watch response. It holds events back while the operator is paused or its watches are stopped.
type staleBody struct {
	io.ReadCloser
	*interference
	done <-chan struct{}
}

// Read implements io.Reader.
func (b *staleBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	for {
		b.mu.Lock()
		gate, stale := b.paused, b.watchesStopped
		b.mu.Unlock()
		if gate == nil {
			gate = stale
		}
		if gate == nil {
			return n, err
		}
		select {
		case <-gate:
		case <-b.died:
			return 0, errDead
		case <-b.done:
			return n, err
		}
	}
}

// newGate installs a new channel with put, so that the operator's calls block on it. release removes the channel and closes it, so that
// they continue.
func newGate(put func(chan struct{})) (release func()) {
	gate := make(chan struct{})
	put(gate)
	return sync.OnceFunc(func() {
		put(nil)
		close(gate)
	})
}

// freeze pauses the operator, as SIGSTOP does.
func (m *interference) freeze() (thaw func()) {
	return newGate(func(c chan struct{}) { m.update(func(m *interference) { m.paused = c }) })
}

// stopWatches stops all watches, so that the operator's cache becomes stale.
func (m *interference) stopWatches() (resume func()) {
	return newGate(func(c chan struct{}) { m.update(func(m *interference) { m.watchesStopped = c }) })
}

func sleep(ctx context.Context, d time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
}
