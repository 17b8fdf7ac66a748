package snapshot

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"time"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/runtime/hang"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
	"github.com/cozystack/etcd-operator/internal/untrusted"
)

const (
	progressTimeout  = time.Second
	maxProgressBytes = 32 << 10 // of a response
)

// ReadAgentProgress queries an agent, the process that saves or fetches a snapshot, for its progress. ip is the address of its Pod.
func ReadAgentProgress(ctx context.Context, ip string) (*v1alpha2.SnapshotProgress, error) {
	state, err := ReadFetchState(ctx, ip)
	if err != nil {
		return nil, err
	}
	return &state.SnapshotProgress, nil
}

// ReadFetchState returns the whole answer to that query.
func ReadFetchState(ctx context.Context, ip string) (task.FetchState, error) {
	defer hang.Watch(ctx)()
	ctx, cancel := context.WithTimeout(ctx, progressTimeout)
	defer cancel()
	url := "http://" + net.JoinHostPort(ip, strconv.Itoa(task.ProgressPort)) + "/progress"
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, http.NoBody)
	if err != nil {
		return task.FetchState{}, fmt.Errorf("query the progress: %w", err)
	}
	response, err := agentClient.Do(request)
	if err != nil {
		return task.FetchState{}, fmt.Errorf("query the progress: %w", err)
	}
	defer func() { _ = response.Body.Close() }()
	text, err := io.ReadAll(http.MaxBytesReader(nil, response.Body, maxProgressBytes))
	if err != nil {
		return task.FetchState{}, fmt.Errorf("read the progress of the snapshot: %w", err)
	}
	state, err := untrusted.Decode[task.FetchState](text)
	if err != nil {
		return task.FetchState{}, fmt.Errorf("read the progress of the snapshot: %w", err)
	}
	return state, nil
}

// agentClient keeps no connections, because agents are short-lived. It follows no redirects, so that an agent cannot send the
// operator to another address.
var agentClient = &http.Client{
	Transport:     &http.Transport{DisableKeepAlives: true, MaxResponseHeaderBytes: maxProgressBytes},
	CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
}
