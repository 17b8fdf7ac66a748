package helperpod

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

// Agents run in the tenants' namespaces, so their responses are untrusted: time and size are limited, and redirects are not followed.

const maxResponseBytes = 32 << 10 // for the headers, and again for the body

var httpClient = &http.Client{
	Transport: &http.Transport{
		MaxResponseHeaderBytes: maxResponseBytes,
		// One small connection for each archiver, which is polled every 3 seconds.
		MaxIdleConnsPerHost: 1, IdleConnTimeout: 9 * time.Second, ReadBufferSize: 1 << 10, WriteBufferSize: 1 << 9,
	},
	CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
}

// endpoint is a path on an agent's HTTP server.
type endpoint struct {
	path      string
	timeout   time.Duration
	keepAlive bool
}

var (
	progressEndpoint = endpoint{path: "/progress", timeout: time.Second}
	archiverEndpoint = endpoint{path: task.StatePath, timeout: 2 * time.Second, keepAlive: true}
)

// Address returns the host and port of the agent in the Pod with this IP address.
func Address(ip string) string { return net.JoinHostPort(ip, strconv.Itoa(task.ProgressPort)) }

// QueryState returns the state of the agent in the Pod with this IP address. For archivers, use QueryArchiver.
func QueryState(ctx context.Context, ip string) (task.FetchState, error) {
	return query[task.FetchState](ctx, Address(ip), progressEndpoint)
}

// QueryProgress returns the progress of an agent that saves or fetches a snapshot.
func QueryProgress(ctx context.Context, ip string) (*v1alpha2.SnapshotProgress, error) {
	state, err := QueryState(ctx, ip)
	if err != nil {
		return nil, err
	}
	return &state.SnapshotProgress, nil
}

// QueryArchiver returns the state of the archiver at an Address.
func QueryArchiver(ctx context.Context, address string) (*task.ArchiverState, error) {
	state, err := query[task.ArchiverState](ctx, address, archiverEndpoint)
	if err != nil {
		return nil, err
	}
	return &state, nil
}

func query[T any](ctx context.Context, address string, e endpoint) (T, error) {
	var zero T
	body, err := e.get(ctx, address)
	if err != nil {
		return zero, fmt.Errorf("query the agent: %w", err)
	}
	state, err := untrusted.Decode[T](body)
	if err != nil {
		return zero, fmt.Errorf("decode the agent's response: %w", err)
	}
	return state, nil
}

func (e endpoint) get(ctx context.Context, address string) ([]byte, error) {
	defer hang.Watch(ctx)()
	ctx, cancel := context.WithTimeout(ctx, e.timeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+address+e.path, http.NoBody)
	if err != nil {
		return nil, err
	}
	request.Close = !e.keepAlive
	response, err := httpClient.Do(request)
	if err != nil {
		return nil, err
	}
	defer func() { _ = response.Body.Close() }()
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("HTTP status %d", response.StatusCode)
	}
	return io.ReadAll(http.MaxBytesReader(nil, response.Body, maxResponseBytes))
}
