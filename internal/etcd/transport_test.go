package etcd_test

import (
	"context"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/test/bufconn"

	"github.com/cozystack/etcd-operator/internal/etcd"
)

// wire joins a client and a member in memory, so that tests can use the fake clock of synctest.
type wire struct {
	etcd.Client
	server       *grpc.Server
	response     func() (any, error)
	calls, dials atomic.Int32
	down         atomic.Bool  // connections are refused
	connectTime  atomic.Int64 // a time.Duration
	last         atomic.Pointer[lossyConn]
}

// lossyConn can swallow all that the client sends, like a frozen member or a broken proxy.
type lossyConn struct {
	net.Conn
	swallows atomic.Bool
}

func (c *lossyConn) Write(p []byte) (int, error) {
	if c.swallows.Load() {
		return len(p), nil
	}
	return c.Conn.Write(p)
}

// onWire runs a test against a member that limits pings as etcd does, and takes two calls at once.
func onWire(t *testing.T, minPingInterval time.Duration, test func(*testing.T, *wire)) {
	synctest.Test(t, func(t *testing.T) {
		w := &wire{response: answerAfter(0)}
		listener := bufconn.Listen(1 << 20)
		w.server = grpc.NewServer(grpc.UnknownServiceHandler(w.serve), grpc.MaxConcurrentStreams(2), grpc.WaitForHandlers(true),
			grpc.KeepaliveEnforcementPolicy(keepalive.EnforcementPolicy{MinTime: max(minPingInterval, 5*time.Second)}))
		go func() { _ = w.server.Serve(listener) }()
		defer w.server.Stop()
		adapter := etcd.Adapter{Connect: func(ctx context.Context, _ string) (net.Conn, error) { return w.connect(ctx, listener) }}
		w.Client = dial(t, adapter, etcd.Target{Endpoint: "http://a.cluster.test:2379", MinPingInterval: minPingInterval})
		defer w.Close()
		test(t, w)
	})
}

func answerAfter(d time.Duration) func() (any, error) {
	return func() (any, error) {
		time.Sleep(d)
		return &pb.RangeResponse{}, nil // an empty message suits every call
	}
}

func (w *wire) serve(_ any, stream grpc.ServerStream) error {
	w.calls.Add(1)
	response, err := w.response()
	if err != nil {
		return err
	}
	return stream.SendMsg(response)
}

func (w *wire) connect(ctx context.Context, listener *bufconn.Listener) (net.Conn, error) {
	w.dials.Add(1)
	if w.down.Load() {
		return nil, errors.New("connection refused")
	}
	select {
	case <-time.After(time.Duration(w.connectTime.Load())):
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	conn, err := listener.DialContext(ctx)
	w.last.Store(&lossyConn{Conn: conn})
	return w.last.Load(), err
}

func (w *wire) wantRead(t *testing.T, limit time.Duration, want error) {
	t.Helper()
	if err := w.Read(within(t, limit)); !errors.Is(err, want) {
		t.Errorf("read: got %v, want %v", err, want)
	}
}

func (w *wire) wantOneConnection(t *testing.T) {
	t.Helper()
	if w.dials.Load() != 1 {
		t.Errorf("%d connections were made, want 1", w.dials.Load())
	}
}

// clientv3 would repeat each change after the answer "canceled", and some after a change of the leader.
func TestAChangeIsSentOnlyOnce(t *testing.T) {
	onWire(t, 0, func(t *testing.T, w *wire) {
		ctx := t.Context()
		for name, change := range map[string]func() error{
			"add":         func() error { return addLearner(ctx, w) },
			"promote":     func() error { return w.Promote(ctx, 1) },
			"remove":      func() error { return w.Remove(ctx, 1) },
			"update":      func() error { return w.UpdatePeerURL(ctx, 1, "http://b:2380") },
			"move leader": func() error { return w.MoveLeader(ctx, 1) },
			"disarm":      func() error { return w.Disarm(ctx, etcd.Alarm{MemberID: 1, Type: etcd.AlarmNoSpace}) },
		} {
			for _, failure := range []error{rpctypes.ErrGRPCLeaderChanged, rpctypes.ErrGRPCCanceled, rpctypes.ErrGRPCDeadlineExceeded} {
				w.calls.Store(0)
				w.response = func() (any, error) { return nil, failure }
				if err := change(); !errors.Is(err, etcd.ErrAmbiguous) || w.calls.Load() != 1 {
					t.Errorf("%s was sent %d times, and ended with %v", name, w.calls.Load(), err)
				}
			}
		}
	})
}

func TestAReadOutlastsAChangeOfTheLeader(t *testing.T) {
	onWire(t, 0, func(t *testing.T, w *wire) {
		w.response = func() (any, error) {
			if w.calls.Load() <= 2 {
				return nil, rpctypes.ErrGRPCLeaderChanged
			}
			return &pb.RangeResponse{}, nil
		}
		w.wantRead(t, time.Second, nil)
	})
}

func TestAMemberThatIsBackAnswersTheFirstRead(t *testing.T) {
	onWire(t, 0, func(t *testing.T, w *wire) {
		w.connectTime.Store(int64(400 * time.Millisecond))
		w.down.Store(true)
		w.wantRead(t, time.Second, etcd.ErrUnreachable)
		w.down.Store(false)
		time.Sleep(5 * time.Second)
		w.wantRead(t, time.Second, nil)
	})
}

func TestAVanishedMemberCostsOnlyTheFirstCallItsTime(t *testing.T) {
	onWire(t, 0, func(t *testing.T, w *wire) {
		w.connectTime.Store(int64(time.Hour))
		w.wantRead(t, time.Minute, etcd.ErrUnreachable)
		began := time.Now()
		w.wantRead(t, time.Minute, etcd.ErrUnreachable)
		if time.Since(began) > time.Second/2 {
			t.Errorf("the second read took %s", time.Since(began))
		}
	})
}

func TestCallsWaitForRoomOnAFullConnection(t *testing.T) {
	onWire(t, 0, func(t *testing.T, w *wire) {
		w.response = answerAfter(time.Millisecond)
		var all sync.WaitGroup
		for range 30 {
			all.Go(func() { w.wantRead(t, time.Second, nil) })
		}
		all.Wait()
		w.wantOneConnection(t)
	})
}

func TestALongCallToAFrozenMemberEndsBeforeItsDeadline(t *testing.T) {
	onWire(t, 0, func(t *testing.T, w *wire) {
		w.wantRead(t, time.Second, nil)
		w.last.Load().swallows.Store(true)
		w.connectTime.Store(int64(time.Hour))
		if _, err := w.HashKV(within(t, 30*time.Second), 0); !errors.Is(err, etcd.ErrUnreachable) {
			t.Errorf("got %v, want %v", err, etcd.ErrUnreachable)
		}
	})
}

func TestShortCallsReplaceASilentConnection(t *testing.T) {
	onWire(t, 0, func(t *testing.T, w *wire) {
		w.wantRead(t, time.Second, nil)
		w.last.Load().swallows.Store(true)
		for range 3 {
			_ = w.Read(within(t, time.Second))
			time.Sleep(5 * time.Second)
		}
		w.wantRead(t, time.Second, nil)
	})
}

// etcd disconnects clients that ping more often than spec.options.grpcKeepAliveMinTime allows.
func TestPingsEndNeitherASlowCallNorAnIdleConnection(t *testing.T) {
	for _, limit := range []time.Duration{0, time.Minute} {
		onWire(t, limit, func(t *testing.T, w *wire) {
			w.response = answerAfter(10 * time.Minute)
			for range 5 {
				if err := w.Defragment(t.Context()); err != nil {
					t.Errorf("with a limit of %s: %v", limit, err)
				}
				time.Sleep(2 * time.Minute)
			}
			w.wantOneConnection(t)
		})
	}
}

func TestCanceledCallsKeepTheConnection(t *testing.T) {
	onWire(t, 0, func(t *testing.T, w *wire) {
		w.response = answerAfter(time.Second)
		for range 20 {
			_ = w.Read(within(t, time.Second/2))
			time.Sleep(time.Second)
		}
		w.wantRead(t, time.Minute, nil)
		w.wantOneConnection(t)
	})
}

func TestAStoppingMemberDoesNotWaitForAnIdleConnection(t *testing.T) {
	onWire(t, 0, func(t *testing.T, w *wire) {
		w.wantRead(t, time.Second, nil)
		began := time.Now()
		w.server.GracefulStop()
		if time.Since(began) > 0 {
			t.Errorf("the member has waited for %s", time.Since(began))
		}
	})
}
