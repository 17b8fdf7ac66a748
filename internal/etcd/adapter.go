package etcd

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/http"
	"net/url"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/connectivity"

	"github.com/cozystack/etcd-operator/internal/runtime/hang"
)

// Adapter connects to real members. Each connection has a single endpoint, so that every response comes from a known member.
type Adapter struct {
	// ConnectPod opens a connection to a port of a target's Pod. If it is nil, or the target names no Pod, Connect is used.
	ConnectPod func(ctx context.Context, pod Pod, port string) (net.Conn, error)
	// Connect opens a connection to a host and port; nil means TCP.
	Connect func(ctx context.Context, address string) (net.Conn, error)
	// SmallWindow shrinks gRPC's flow control window, to save memory with thousands of connections. It is too slow for large responses,
	// such as snapshots.
	SmallWindow bool
}

var _ Dialer = Adapter{}

// Dial implements Dialer.
func (a Adapter) Dial(t Target) (Client, error) { return a.dial(t) }

func (a Adapter) dial(t Target, more ...grpc.DialOption) (*client, error) {
	u, err := url.Parse(t.Endpoint)
	if err != nil {
		return nil, fmt.Errorf("parse endpoint: %w", err)
	}
	if (u.Scheme != "http" && u.Scheme != "https") || u.Host == "" {
		return nil, fmt.Errorf("parse endpoint: %q is not an http or https URL", t.Endpoint)
	}
	s := &session{adapter: a, target: t}
	conn, err := grpc.NewClient("passthrough:///"+u.Host, append(dialOptions(u.Scheme, s), more...)...)
	if err != nil {
		return nil, fmt.Errorf("set up the connection to %s: %w", t.Endpoint, err)
	}
	return &client{conn: conn, session: s, etcd: &services{
		KV:          clientv3.NewKVFromKVClient(etcdserverpb.NewKVClient(conn), nil),
		Auth:        clientv3.NewAuthFromAuthClient(etcdserverpb.NewAuthClient(conn), nil),
		Cluster:     clientv3.NewClusterFromClusterClient(etcdserverpb.NewClusterClient(conn), nil),
		Maintenance: clientv3.NewMaintenanceFromMaintenanceClient(etcdserverpb.NewMaintenanceClient(conn), nil),
	}}, nil
}

// connect opens a connection to a target. address is the host and port of its endpoint. TLS verifies the endpoint's name, even if the
// connection goes to a Pod or to another address.
func (a Adapter) connect(ctx context.Context, t Target, address string) (net.Conn, error) {
	switch {
	case t.Pod != Pod{} && a.ConnectPod != nil:
		_, port, err := net.SplitHostPort(address)
		if err != nil {
			return nil, fmt.Errorf("parse endpoint: %w", err)
		}
		return a.ConnectPod(ctx, t.Pod, port)
	case a.Connect != nil:
		return a.Connect(ctx, cmp.Or(t.Address, address))
	}
	return (&net.Dialer{Timeout: connectTimeout}).DialContext(ctx, "tcp", cmp.Or(t.Address, address))
}

// get sends an HTTP GET to a target. It uses no proxy, follows no redirect and keeps no connection.
func (a Adapter) get(ctx context.Context, t Target, path string) (*http.Response, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, t.Endpoint+path, http.NoBody)
	if err != nil {
		return nil, err
	}
	transport := &http.Transport{
		DisableKeepAlives: true, MaxResponseHeaderBytes: maxHeaderBytes, TLSClientConfig: t.TLS.Clone(),
		DialContext: func(ctx context.Context, _, address string) (net.Conn, error) { return a.connect(ctx, t, address) },
	}
	response, err := transport.RoundTrip(request)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnreachable, err)
	}
	return response, nil
}

// services are clientv3's APIs on our own connection. clientv3's connection would retry some calls that change the cluster.
type services struct {
	clientv3.KV
	clientv3.Auth
	clientv3.Cluster
	clientv3.Maintenance
}

// client is a connection to one member. It connects on its first call.
type client struct {
	conn    *grpc.ClientConn
	session *session
	etcd    *services
}

// Close implements Client.
func (c *client) Close() error { return c.conn.Close() }

// begin starts to track a call. If the last attempt to connect has failed, the next one follows without a pause.
func (c *client) begin(ctx context.Context) (context.Context, *callState) {
	if c.conn.GetState() == connectivity.TransientFailure {
		c.conn.ResetConnectBackoff()
	}
	return trackCall(ctx)
}

// read runs a call that changes nothing, and translates its error.
func (c *client) read(ctx context.Context, call func(context.Context, *services) error) error {
	defer hang.Watch(ctx)()
	ctx, state := c.begin(ctx)
	state.retryable = true
	return readError(call(ctx, c.etcd), state)
}

// change runs a call that changes the cluster, and translates its error.
func (c *client) change(ctx context.Context, call func(context.Context, *services) error) error {
	defer hang.Watch(ctx)()
	ctx, state := c.begin(ctx)
	return changeError(call(ctx, c.etcd), state)
}
