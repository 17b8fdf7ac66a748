package etcd

import (
	"context"
	"net/url"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/cozystack/etcd-operator/internal/etcd/lean"
)

// leanConn carries the calls of clientv3 over a lean.Conn.
type leanConn struct {
	lean.Conn
	session *session
	etcd    clientv3.Client // has the services that Client needs, and no connection of its own
}

func newLeanConn(u *url.URL, s *session) *leanConn {
	c := &leanConn{session: s, Conn: lean.Conn{
		URL: u, TLS: s.target.TLS, Connect: s.adapter.connect, OnSend: func(ctx context.Context) { callOf(ctx).sent.Store(true) },
		MaxAnswer: maxAnswerBytes, ConnectTimeout: connectTimeout, MaxSilence: keepaliveTimeout,
	}}
	c.etcd.KV = clientv3.NewKVFromKVClient(etcdserverpb.NewKVClient(c), nil)
	c.etcd.Auth = clientv3.NewAuthFromAuthClient(etcdserverpb.NewAuthClient(c), nil)
	c.etcd.Cluster = clientv3.NewClusterFromClusterClient(etcdserverpb.NewClusterClient(c), nil)
	c.etcd.Maintenance = clientv3.NewMaintenanceFromMaintenanceClient(etcdserverpb.NewMaintenanceClient(c), nil)
	return c
}

// Invoke implements grpc.ClientConnInterface. It logs in if necessary, and repeats a read that finds no connection or no leader.
func (c *leanConn) Invoke(ctx context.Context, method string, request, answer any, _ ...grpc.CallOption) error {
	for attempt := 1; ; attempt++ {
		err := c.session.call(ctx, method, c, func(ctx context.Context) error {
			return normalizeError(c.Call(ctx, method, request.(proto.Message), answer.(proto.Message)))
		})
		if status.Code(err) != codes.Unavailable || !callOf(ctx).repeatable || attempt == readAttempts {
			return err
		}
		select {
		case <-time.After(readPause):
		case <-ctx.Done():
			return status.FromContextError(ctx.Err()).Err()
		}
	}
}

// NewStream implements grpc.ClientConnInterface. Streams use the connection of client.open.
func (*leanConn) NewStream(context.Context, *grpc.StreamDesc, string, ...grpc.CallOption) (grpc.ClientStream, error) {
	return nil, status.Error(codes.Unimplemented, "a lean connection has no streams")
}
