package etcd

import (
	"context"
	"fmt"
	"net"
	"net/url"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/connectivity"

	"github.com/cozystack/etcd-operator/internal/hang"
)

const (
	// keepaliveTime is the usual interval between pings. etcd disconnects clients that ping more often than it allows.
	keepaliveTime = 10 * time.Second
	// keepaliveTimeout is also the connection's TCP_USER_TIMEOUT: a request to a peer that vanished fails after this time.
	keepaliveTimeout = 3 * time.Second
	// connectTimeout limits one attempt to connect, so that the next attempt resolves the name again.
	connectTimeout = 2 * time.Second
	// maxReconnectDelay is the longest pause between two attempts to connect while a request waits. Each new request starts an attempt
	// immediately.
	maxReconnectDelay = time.Second
	// readAttempts and readPause let a read retry for about 0.3 s if it finds no connection or no leader. Changes are sent only once.
	readAttempts = 12
	readPause    = 25 * time.Millisecond
	// idleTimeout closes the transport of an unused connection.
	idleTimeout = 5 * time.Minute
	// maxAnswerBytes limits an answer, so that a fake member cannot fill the operator's memory. etcd's own answers are far smaller.
	maxAnswerBytes = 16 << 20
)

// Adapter connects to real members. Each connection has a single endpoint, so that every answer comes from a known member.
type Adapter struct {
	// Connect opens a connection to a member's address (host and port); nil means TCP. TLS still verifies the name of the endpoint.
	Connect func(ctx context.Context, address string) (net.Conn, error)
	// Lean suits a program that keeps thousands of connections open: see package lean. It is only for the calls of Client and Saver.
	Lean bool
}

var _ Dialer = Adapter{}

// Dial implements Dialer.
func (a Adapter) Dial(t Target) (Client, error) { return a.dial(t) }

func (a Adapter) dial(t Target, more ...grpc.DialOption) (*client, error) {
	u, err := url.Parse(t.Endpoint)
	if err != nil {
		return nil, fmt.Errorf("parse endpoint: %w", err)
	}
	if u.Scheme != "http" && u.Scheme != "https" || u.Host == "" {
		return nil, fmt.Errorf("parse endpoint: %q is not an http or https URL", t.Endpoint)
	}
	if connect := a.connect; t.Address != "" {
		a.Connect = func(ctx context.Context, _ string) (net.Conn, error) { return connect(ctx, t.Address) }
	}
	c := &client{options: more, session: &session{adapter: a, target: t}, connecting: make(chan struct{}, 1)}
	if a.Lean {
		c.lean = newLeanConn(u, c.session)
	}
	return c, nil
}

func clientConfig(t Target, login grpc.UnaryClientInterceptor) clientv3.Config {
	return clientv3.Config{
		Endpoints:            []string{t.Endpoint},
		TLS:                  t.TLS,
		Logger:               zap.NewNop(),
		DialKeepAliveTime:    max(keepaliveTime, t.MinPingInterval+time.Second), // pings may arrive a little early
		DialKeepAliveTimeout: keepaliveTimeout,
		MaxCallRecvMsgSize:   maxAnswerBytes,
		MaxUnaryRetries:      readAttempts,
		BackoffWaitBetween:   readPause,
		DialOptions: []grpc.DialOption{
			grpc.WithNoProxy(),
			grpc.WithIdleTimeout(idleTimeout),
			grpc.WithStatsHandler(sentMarker{}),
			grpc.WithChainUnaryInterceptor(login, failFast),
			grpc.WithConnectParams(grpc.ConnectParams{
				Backoff:           backoff.Config{BaseDelay: 100 * time.Millisecond, Multiplier: 1.6, Jitter: 0.2, MaxDelay: maxReconnectDelay},
				MinConnectTimeout: connectTimeout,
			}),
		},
	}
}

// failFast ends a call immediately if no connection can be made. clientv3 would wait for a connection until the deadline.
func failFast(
	ctx context.Context, method string, request, answer any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker, options ...grpc.CallOption,
) error {
	return normalizeError(invoke(ctx, method, request, answer, conn, append(options, grpc.WaitForReady(false))...))
}

// client is a connection to one member. It connects on its first call.
type client struct {
	options    []grpc.DialOption
	lean       *leanConn // nil unless Adapter.Lean is set
	session    *session
	connecting chan struct{} // lock for the fields "etcd" and "closed"; a channel, so that a caller stops waiting when its context ends
	etcd       *clientv3.Client
	closed     bool
}

// services returns a client for unary calls.
func (c *client) services(ctx context.Context) (*clientv3.Client, error) {
	if c.lean != nil {
		return &c.lean.etcd, nil
	}
	return c.open(ctx)
}

// connOf returns the connection under the result of services.
func (c *client) connOf(etcd *clientv3.Client) grpc.ClientConnInterface {
	if c.lean != nil {
		return c.lean
	}
	return etcd.ActiveConnection()
}

// open returns clientv3's own connection and makes it if necessary. After a failed attempt, it retries without a pause.
func (c *client) open(ctx context.Context) (*clientv3.Client, error) {
	select {
	case c.connecting <- struct{}{}:
		defer func() { <-c.connecting }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	if c.closed {
		return nil, net.ErrClosed
	}
	if c.etcd == nil {
		if err := c.connect(ctx); err != nil {
			return nil, err
		}
	}
	if conn := c.etcd.ActiveConnection(); conn.GetState() == connectivity.TransientFailure {
		conn.ResetConnectBackoff()
	}
	return c.etcd, nil
}

// connect creates the connection. Its context must outlive ctx, which belongs to a single call. But if ctx ends while the connection is
// being created, the connection ends too: unbind then returns false.
func (c *client) connect(ctx context.Context) error {
	life, end := context.WithCancel(context.Background()) //nolint:forbidigo // the connection outlives this call
	unbind := context.AfterFunc(ctx, end)
	config := clientConfig(c.session.target, c.session.intercept)
	config.DialOptions = append(config.DialOptions, c.options...)
	if connect := c.session.adapter.Connect; connect != nil {
		config.DialOptions = append(config.DialOptions, grpc.WithContextDialer(connect))
	}
	config.Context = life
	etcd, err := clientv3.New(config)
	if !unbind() && err == nil {
		_ = etcd.Close()
		return ctx.Err()
	}
	if err != nil {
		end()
		return clientv3.ContextError(ctx, err)
	}
	c.etcd = etcd
	return nil
}

// Close implements Client.
func (c *client) Close() error {
	c.connecting <- struct{}{}
	defer func() { <-c.connecting }()
	c.closed = true
	if c.lean != nil {
		c.lean.Close()
	}
	if c.etcd == nil {
		return nil
	}
	return c.etcd.Close()
}

// read runs a call that changes nothing, and translates its error.
func (c *client) read(ctx context.Context, call func(context.Context, *clientv3.Client) error) error {
	defer hang.Watch(ctx)()
	ctx, state := trackCall(ctx)
	state.repeatable = true
	etcd, err := c.services(ctx)
	if err == nil {
		err = call(ctx, etcd)
	}
	return readError(err, state)
}

// change runs a call that changes the cluster, and translates its error.
func (c *client) change(ctx context.Context, call func(context.Context, *clientv3.Client) error) error {
	defer hang.Watch(ctx)()
	ctx, state := trackCall(ctx)
	etcd, err := c.services(ctx)
	if err == nil {
		err = call(ctx, etcd)
	}
	return changeError(err, state)
}

// maintenance returns a maintenance client on the open connection. clientv3's own Status would dial again for each call.
func (c *client) maintenance(etcd *clientv3.Client) etcdserverpb.MaintenanceClient {
	if c.lean != nil {
		return etcdserverpb.NewMaintenanceClient(c.lean)
	}
	return clientv3.RetryMaintenanceClient(etcd, etcd.ActiveConnection())
}
