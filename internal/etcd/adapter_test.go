package etcd_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/status"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/etcd/etcdtest"
)

// patience is the timeout for events that are expected. It is long, because it costs nothing if they happen.
const patience = 2 * time.Minute

// fakeServer is a gRPC server with configurable answers.
type fakeServer struct {
	pb.UnimplementedKVServer
	pb.UnimplementedClusterServer
	pb.UnimplementedMaintenanceServer
	pb.UnimplementedAuthServer

	response    func(context.Context) error
	status      *pb.StatusResponse
	login       error // if set, logins fail with it
	logins      atomic.Int32
	connections atomic.Int32
	server      *grpc.Server
}

func (m *fakeServer) Range(ctx context.Context, r *pb.RangeRequest) (*pb.RangeResponse, error) {
	if !r.CountOnly {
		return nil, errors.New("the request is for a value, which may be larger than the operator's memory")
	}
	return &pb.RangeResponse{}, m.response(ctx)
}

func (m *fakeServer) MemberAdd(ctx context.Context, r *pb.MemberAddRequest) (*pb.MemberAddResponse, error) {
	return &pb.MemberAddResponse{Member: &pb.Member{ID: 7, PeerURLs: r.PeerURLs, IsLearner: r.IsLearner}}, m.response(ctx)
}

func (m *fakeServer) Status(ctx context.Context, _ *pb.StatusRequest) (*pb.StatusResponse, error) {
	return m.status, m.response(ctx)
}

func (m *fakeServer) Authenticate(_ context.Context, r *pb.AuthenticateRequest) (*pb.AuthenticateResponse, error) {
	if m.login != nil {
		return nil, m.login
	}
	m.logins.Add(1)
	if r.Password != "right" {
		return nil, rpctypes.ErrGRPCAuthFailed
	}
	return &pb.AuthenticateResponse{Token: "token of " + r.Name}, nil
}

// countingListener is a listener that counts its connections.
type countingListener struct {
	net.Listener
	accepted *atomic.Int32
}

func (a countingListener) Accept() (net.Conn, error) {
	c, err := a.Listener.Accept()
	if err == nil {
		a.accepted.Add(1)
	}
	return c, err
}

// serve runs the server on address until the test ends, and returns its host and port.
func (m *fakeServer) serve(t *testing.T, address string, options ...grpc.ServerOption) string {
	t.Helper()
	l, err := net.Listen("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	m.server = grpc.NewServer(options...)
	pb.RegisterKVServer(m.server, m)
	pb.RegisterClusterServer(m.server, m)
	pb.RegisterMaintenanceServer(m.server, m)
	pb.RegisterAuthServer(m.server, m)
	go func() { _ = m.server.Serve(countingListener{l, &m.connections}) }()
	t.Cleanup(m.server.Stop)
	return l.Addr().String()
}

// serverWith returns a server that answers every request with err.
func serverWith(err error) *fakeServer {
	return &fakeServer{response: func(context.Context) error { return err }, status: &pb.StatusResponse{}}
}

func connect(t *testing.T, target etcd.Target) etcd.Client {
	t.Helper()
	c, err := etcd.Adapter{}.Dial(target)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	return c
}

func addLearner(ctx context.Context, c etcd.Client) error {
	_, err := c.AddLearner(ctx, "http://b:2380")
	return err
}

// within returns a context that ends after d, or with the test.
func within(t *testing.T, d time.Duration) context.Context {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), d)
	t.Cleanup(cancel)
	return ctx
}

// The change in this test adds a learner. ErrAmbiguous means that a change may or may not have taken effect, so a read never returns it.
func TestAdapterTranslatesErrorsOfEtcd(t *testing.T) {
	for _, c := range []struct {
		response     error
		change, read error // sentinels that a change and a read return after this answer; nil means none
	}{
		{rpctypes.ErrGRPCMemberNotFound, etcd.ErrMemberNotFound, etcd.ErrMemberNotFound},
		{rpctypes.ErrGRPCLearnerNotReady, etcd.ErrLearnerNotReady, etcd.ErrLearnerNotReady},
		{rpctypes.ErrGRPCMemberNotLearner, etcd.ErrNotLearner, etcd.ErrNotLearner},
		{rpctypes.ErrGRPCTooManyLearners, etcd.ErrTooManyLearners, etcd.ErrTooManyLearners},
		{rpctypes.ErrGRPCPeerURLExist, etcd.ErrPeerURLExists, etcd.ErrPeerURLExists},
		{rpctypes.ErrGRPCMemberExist, etcd.ErrPeerURLExists, etcd.ErrPeerURLExists},
		{rpctypes.ErrGRPCUnhealthy, etcd.ErrUnhealthyCluster, etcd.ErrUnhealthyCluster},
		{rpctypes.ErrGRPCMemberNotEnoughStarted, etcd.ErrNotEnoughStarted, etcd.ErrNotEnoughStarted},
		{rpctypes.ErrGRPCNotLeader, etcd.ErrNotLeader, etcd.ErrNotLeader},
		{rpctypes.ErrGRPCBadLeaderTransferee, etcd.ErrBadTransferee, etcd.ErrBadTransferee},
		{rpctypes.ErrGRPCNotSupportedForLearner, etcd.ErrLearnerRefuses, etcd.ErrLearnerRefuses},
		{rpctypes.ErrGRPCUserEmpty, etcd.ErrAuthRequired, etcd.ErrAuthRequired},
		{rpctypes.ErrGRPCInvalidAuthToken, etcd.ErrAuthRequired, etcd.ErrAuthRequired},
		{rpctypes.ErrGRPCAuthFailed, etcd.ErrAuthFailed, etcd.ErrAuthFailed},
		{rpctypes.ErrGRPCPermissionDenied, etcd.ErrPermission, etcd.ErrPermission},
		{rpctypes.ErrGRPCAuthOldRevision, etcd.ErrAuthChanged, etcd.ErrAuthChanged},
		{rpctypes.ErrGRPCRootUserNotExist, etcd.ErrRootMissing, etcd.ErrRootMissing},
		{rpctypes.ErrGRPCRootRoleNotExist, etcd.ErrRootMissing, etcd.ErrRootMissing},
		{rpctypes.ErrGRPCUserNotFound, etcd.ErrUserNotFound, etcd.ErrUserNotFound},
		{rpctypes.ErrGRPCUserAlreadyExist, etcd.ErrUserExists, etcd.ErrUserExists},
		{rpctypes.ErrGRPCRoleNotFound, etcd.ErrRoleNotFound, etcd.ErrRoleNotFound},
		{rpctypes.ErrGRPCRoleAlreadyExist, etcd.ErrRoleExists, etcd.ErrRoleExists},
		{rpctypes.ErrGRPCRoleNotGranted, etcd.ErrNotGranted, etcd.ErrNotGranted},
		{rpctypes.ErrGRPCPermissionNotGranted, etcd.ErrNotGranted, etcd.ErrNotGranted},
		{rpctypes.ErrGRPCNoLeader, etcd.ErrAmbiguous, etcd.ErrNoLeader},
		{rpctypes.ErrGRPCLeaderChanged, etcd.ErrAmbiguous, etcd.ErrNoLeader},
		{rpctypes.ErrGRPCTimeout, etcd.ErrAmbiguous, etcd.ErrNoLeader},
		{rpctypes.ErrGRPCTimeoutWaitAppliedIndex, etcd.ErrAmbiguous, etcd.ErrNoLeader},
		{rpctypes.ErrGRPCStopped, etcd.ErrAmbiguous, etcd.ErrUnreachable},
		{status.Error(codes.Unknown, "raft proposal dropped"), etcd.ErrAmbiguous, nil},
		{rpctypes.ErrGRPCMemberBadURLs, nil, nil},
	} {
		t.Run(rpctypes.ErrorDesc(c.response), func(t *testing.T) {
			t.Parallel()
			client := connect(t, etcd.Target{Endpoint: "http://" + serverWith(c.response).serve(t, "127.0.0.1:0")})
			wantSentinel(t, "change", addLearner(within(t, patience), client), c.change, c.response)
			wantSentinel(t, "read", client.Read(within(t, patience)), c.read, c.response)
		})
	}
}

// The member knows the deadline too, and its timer may fire first.
func TestAdapterReportsTheDeadlineIfTheMemberNoticesItFirst(t *testing.T) {
	server := serverWith(status.Error(codes.DeadlineExceeded, "stream terminated"))
	client := connect(t, etcd.Target{Endpoint: "http://" + server.serve(t, "127.0.0.1:0")})
	for _, err := range []error{client.Read(within(t, patience)), addLearner(within(t, patience), client)} {
		if !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got %v", err)
		}
	}
}

// wantSentinel checks that err matches the given sentinel and no other, and still contains the text of etcd's answer.
func wantSentinel(t *testing.T, what string, err, sentinel, response error) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), rpctypes.ErrorDesc(response)) {
		t.Fatalf("%s: got %v, want the text of etcd's error in it", what, err)
	}
	for _, s := range []error{
		etcd.ErrMemberNotFound, etcd.ErrLearnerNotReady, etcd.ErrNotLearner, etcd.ErrTooManyLearners, etcd.ErrPeerURLExists,
		etcd.ErrUnhealthyCluster, etcd.ErrNotEnoughStarted, etcd.ErrNotLeader, etcd.ErrBadTransferee, etcd.ErrNoLeader,
		etcd.ErrAuthRequired, etcd.ErrAuthFailed, etcd.ErrPermission, etcd.ErrAuthChanged, etcd.ErrRootMissing, etcd.ErrUserNotFound,
		etcd.ErrUserExists, etcd.ErrRoleNotFound, etcd.ErrRoleExists, etcd.ErrNotGranted, etcd.ErrLearnerRefuses, etcd.ErrUnreachable,
		etcd.ErrAmbiguous,
	} {
		if is := errors.Is(err, s); is != (s == sentinel) {
			t.Errorf("%s: %v matches %q: %t", what, err, s, is)
		}
	}
}

func TestARefusedConnectionNamesOnlyItsCause(t *testing.T) {
	address := etcdtest.FreeAddress(t)
	err := connect(t, etcd.Target{Endpoint: "http://" + address}).Read(within(t, patience))
	want := "member cannot be reached: dial tcp " + address + ": connect: connection refused"
	if err == nil || !strings.HasSuffix(err.Error(), want) {
		t.Errorf("got %v, want %s", err, want)
	}
}

// A change is ambiguous if it may or may not have taken effect. In each case, dial sets up the failure, and limit is the timeout of the
// call. giveUp cancels the call, so that a case need not wait for that timeout.
func TestAdapterCallsAChangeAmbiguousOnlyIfItWasSent(t *testing.T) {
	for name, c := range map[string]struct {
		dial  func(t *testing.T, giveUp func()) etcd.Client
		limit time.Duration
		want  error
	}{
		"nothing listens": {func(t *testing.T, _ func()) etcd.Client {
			return connect(t, etcd.Target{Endpoint: "http://" + etcdtest.FreeAddress(t)})
		}, patience, etcd.ErrUnreachable},
		"the handshake hangs": {func(t *testing.T, _ func()) etcd.Client {
			l, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _ = l.Close() })
			return connect(t, etcd.Target{Endpoint: "http://" + l.Addr().String()})
		}, 500 * time.Millisecond, etcd.ErrUnreachable},
		"logging in is impossible because nothing listens": {func(t *testing.T, _ func()) etcd.Client {
			return connect(t, etcd.Target{Endpoint: "http://" + etcdtest.FreeAddress(t), Username: "root", Password: etcd.NewSecret("right")})
		}, patience, etcd.ErrUnreachable},
		"the connection was closed": {func(t *testing.T, _ func()) etcd.Client {
			c := connect(t, etcd.Target{Endpoint: "http://" + serverWith(nil).serve(t, "127.0.0.1:0")})
			_ = c.Close()
			return c
		}, patience, etcd.ErrUnreachable},
		"the member does not answer": {func(t *testing.T, giveUp func()) etcd.Client {
			m := &fakeServer{response: func(ctx context.Context) error {
				giveUp()
				<-ctx.Done()
				return ctx.Err()
			}}
			return connect(t, etcd.Target{Endpoint: "http://" + m.serve(t, "127.0.0.1:0")})
		}, patience, etcd.ErrAmbiguous},
		"the member dies during the call": {func(t *testing.T, _ func()) etcd.Client {
			m := &fakeServer{}
			m.response = func(ctx context.Context) error {
				go m.server.Stop()
				<-ctx.Done()
				return ctx.Err()
			}
			return connect(t, etcd.Target{Endpoint: "http://" + m.serve(t, "127.0.0.1:0")})
		}, patience, etcd.ErrAmbiguous},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ctx, giveUp := context.WithTimeout(t.Context(), c.limit)
			defer giveUp()
			err := addLearner(ctx, c.dial(t, giveUp))
			if is := errors.Is(err, etcd.ErrAmbiguous); !errors.Is(err, c.want) || is != (c.want == etcd.ErrAmbiguous) {
				t.Errorf("got %v, want %v", err, c.want)
			}
		})
	}
}

func TestAnUnansweredReadReturnsDeadlineExceeded(t *testing.T) {
	var silent atomic.Bool
	m := serverWith(nil).withAnswer(func(ctx context.Context) error {
		if silent.Load() {
			<-ctx.Done()
		}
		return ctx.Err()
	})
	client := connect(t, etcd.Target{Endpoint: "http://" + m.serve(t, "127.0.0.1:0")})
	if err := client.Read(within(t, patience)); err != nil { // connect first, so that the deadline below covers only the call
		t.Fatal(err)
	}
	silent.Store(true)
	if err := client.Read(within(t, time.Second)); !errors.Is(err, context.DeadlineExceeded) || errors.Is(err, etcd.ErrUnreachable) {
		t.Errorf("got %v, want the deadline and nothing else", err)
	}
}

// When a member starts after a long outage, clients reach it immediately and not after a backoff: each read tries to connect.
// An attempt runs beside its read, so only a fake clock makes sure that it begins in time.
func TestAdapterTriesToConnectForEachRead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var attempts atomic.Int32
		client := dial(t, etcd.Adapter{Connect: func(context.Context, string) (net.Conn, error) {
			attempts.Add(1)
			return nil, errors.New("connection refused")
		}}, etcd.Target{Endpoint: "http://a.cluster.test:2379"})
		defer client.Close()
		for range 10 { // enough failures for gRPC's backoff to outlast all retries of one read
			before := attempts.Load()
			if err := client.Read(within(t, patience)); !errors.Is(err, etcd.ErrUnreachable) || errors.Is(err, context.DeadlineExceeded) {
				t.Fatalf("got %v, want %v before the deadline", err, etcd.ErrUnreachable)
			}
			if attempts.Load() == before {
				t.Fatal("a read ended without an attempt to connect")
			}
		}
	})
}

func TestAdapterReachesAMemberAsSoonAsItIsUp(t *testing.T) {
	address := etcdtest.FreeAddress(t)
	client := connect(t, etcd.Target{Endpoint: "http://" + address})
	err := client.Read(within(t, patience))
	if !errors.Is(err, etcd.ErrUnreachable) {
		t.Fatalf("got %v, want %v", err, etcd.ErrUnreachable)
	}
	serverWith(nil).serve(t, address)
	up := within(t, patience)
	for err = client.Read(up); err != nil && up.Err() == nil; {
		err = client.Read(up)
	}
	if err != nil {
		t.Errorf("read after the member has started: %v", err)
	}
}

func TestAdapterUsesOneConnectionForAllCalls(t *testing.T) {
	m := serverWith(nil)
	client := connect(t, etcd.Target{Endpoint: "http://" + m.serve(t, "127.0.0.1:0")})
	for range 5 {
		if _, err := client.Status(within(t, patience)); err != nil {
			t.Fatal(err)
		}
		if err := client.ReadLocal(within(t, patience)); err != nil {
			t.Fatal(err)
		}
	}
	if n := m.connections.Load(); n != 1 {
		t.Errorf("%d connections were made, want 1", n)
	}
}

// tlsSettings returns the TLS settings of a member and of its clients.
func tlsSettings(t *testing.T) (member grpc.ServerOption, client *tls.Config) {
	t.Helper()
	pair := httptest.NewUnstartedServer(nil)
	pair.StartTLS()
	t.Cleanup(pair.Close)
	roots := x509.NewCertPool()
	roots.AddCert(pair.Certificate())
	serverTLS := &tls.Config{MinVersion: tls.VersionTLS12, Certificates: pair.TLS.Certificates}
	return grpc.Creds(credentials.NewTLS(serverTLS)), &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: roots}
}

func TestAdapterSpeaksTLS(t *testing.T) {
	member, client := tlsSettings(t)
	endpoint := "https://" + serverWith(nil).serve(t, "127.0.0.1:0", member)
	trusting := connect(t, etcd.Target{Endpoint: endpoint, TLS: client})
	if err := trusting.Read(within(t, patience)); err != nil {
		t.Errorf("with its CA: %v", err)
	}
	if err := connect(t, etcd.Target{Endpoint: endpoint}).Read(within(t, patience)); !errors.Is(err, etcd.ErrUnreachable) {
		t.Errorf("without its CA: got %v, want %v", err, etcd.ErrUnreachable)
	}
}

func TestAdapterConnectsThroughTheGivenFunction(t *testing.T) {
	address := serverWith(nil).serve(t, "127.0.0.1:0")
	var dialed string
	through := etcd.Adapter{Connect: func(ctx context.Context, member string) (net.Conn, error) {
		dialed = member
		return new(net.Dialer).DialContext(ctx, "tcp", address)
	}}
	client, err := through.Dial(etcd.Target{Endpoint: "http://a.cluster.test:2379"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = client.Close() })
	if err := client.Read(within(t, patience)); err != nil || dialed != "a.cluster.test:2379" {
		t.Errorf("got %v after a connection to %q", err, dialed)
	}
}

func TestAdapterReadsAlarmsFromAStatus(t *testing.T) {
	m := serverWith(nil)
	m.status.Errors = []string{"etcdserver: no leader", "memberID:12 alarm:NOSPACE ", "memberID:13  alarm:CORRUPT", "alarm:CORRUPT "}
	got, err := connect(t, etcd.Target{Endpoint: "http://" + m.serve(t, "127.0.0.1:0")}).Status(within(t, patience))
	want := []etcd.Alarm{{MemberID: 12, Type: etcd.AlarmNoSpace}, {MemberID: 13, Type: etcd.AlarmCorrupt}, {Type: etcd.AlarmCorrupt}}
	if err != nil || !slices.Equal(got.Alarms, want) || len(got.Errors) != 4 {
		t.Errorf("got %+v, %v, want alarms %v", got, err, want)
	}
}

func TestAdapterRejectsInvalidEndpoints(t *testing.T) {
	for _, endpoint := range []string{"", "a:2379", "http://", "unix:///run/etcd", "http://a b"} {
		if _, err := (etcd.Adapter{}).Dial(etcd.Target{Endpoint: endpoint}); err == nil {
			t.Errorf("%q is accepted", endpoint)
		}
	}
}

// Snapshot sends 2 MiB, and calls answer when all of it is on its way.
func (m *fakeServer) Snapshot(_ *pb.SnapshotRequest, stream pb.Maintenance_SnapshotServer) error {
	const chunk = 32 << 10
	for left := uint64(2 << 20); left > 0; left -= chunk {
		if err := stream.Send(&pb.SnapshotResponse{Blob: make([]byte, chunk), RemainingBytes: left - chunk}); err != nil {
			return err
		}
	}
	return m.response(stream.Context())
}

// The commands reach members through a distant API server. With 64 KiB for each round trip of 50 ms, 1 GB would take 13 minutes.
func TestMemberSendsMegabytesInOneRoundTrip(t *testing.T) {
	ctx, sent := context.WithTimeout(t.Context(), time.Minute)
	defer sent()
	server := &fakeServer{response: func(context.Context) error { sent(); return nil }}
	saver, _ := etcd.SaverOf(connect(t, etcd.Target{Endpoint: "http://" + server.serve(t, "127.0.0.1:0")}))
	if _, err := saver.Snapshot(t.Context()); err != nil {
		t.Fatal(err)
	}
	if <-ctx.Done(); !errors.Is(ctx.Err(), context.Canceled) {
		t.Error("the member waits until the client reads")
	}
}
