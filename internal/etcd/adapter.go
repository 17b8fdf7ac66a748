package etcd

import (
	"context"
	"fmt"
	"net"
	"net/url"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/connectivity"

	"github.com/cozystack/etcd-operator/internal/hang"
)

// Adapter connects to real members. Each connection has a single endpoint, so that every answer comes from a known member.
type Adapter struct {
	// Connect opens a connection to a member's address (host and port); nil means TCP. TLS still verifies the name of the endpoint.
	Connect func(ctx context.Context, address string) (net.Conn, error)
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
	if t.Address != "" {
		connect := a.connect
		a.Connect = func(ctx context.Context, _ string) (net.Conn, error) { return connect(ctx, t.Address) }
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

// services are the calls of clientv3 without its connection, which would repeat some changes.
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
	state.repeatable = true
	return readError(call(ctx, c.etcd), state)
}

// change runs a call that changes the cluster, and translates its error.
func (c *client) change(ctx context.Context, call func(context.Context, *services) error) error {
	defer hang.Watch(ctx)()
	ctx, state := c.begin(ctx)
	return changeError(call(ctx, c.etcd), state)
}
