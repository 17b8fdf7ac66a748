package observe

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"
	"google.golang.org/grpc/test/bufconn"
	"google.golang.org/protobuf/proto"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/egress"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/etcd/impostor"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/plan"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/runtime/hang"
)

const impostorAddress = "192.0.2.1"

// impostorJoin is a cluster that joins an impostor in a Pod of its own namespace, through the operator's gate and adapter.
type impostorJoin struct {
	*Observer
	cluster  *v1alpha2.EtcdCluster
	others   []client.Object
	lookUp   func(ctx context.Context, host string)
	requests atomic.Int64 // of the gate
}

func newImpostorJoin(t *testing.T, answers impostor.Answers) *impostorJoin {
	listener := bufconn.Listen(1 << 16)
	t.Cleanup(impostor.Serve(listener, answers).Stop)
	adapter := etcd.Adapter{Connect: func(ctx context.Context, _ string) (net.Conn, error) { return listener.DialContext(ctx) }}
	c := &v1alpha2.EtcdCluster{Namespace: "shop", Name: "demo", UID: "u1"}
	c.Spec.Version = "3.6.16"
	c.Spec.Join = &v1alpha2.JoinSpec{Endpoints: []string{"http://old:2379"}, ClusterID: impostor.ClusterID, Stage: v1alpha2.JoinLearn}
	return &impostorJoin{
		cluster: c, lookUp: func(context.Context, string) {},
		Observer: &Observer{Dialer: adapter, Certificates: adapter, ClientURL: ClientURL, Now: time.Now},
	}
}

func (j *impostorJoin) LookupNetIP(ctx context.Context, _, host string) ([]netip.Addr, error) {
	j.lookUp(ctx, host)
	return []netip.Addr{netip.MustParseAddr(impostorAddress)}, ctx.Err()
}

func (j *impostorJoin) look(ctx context.Context, t *testing.T) (*State, model.Cluster) {
	t.Helper()
	pod := &corev1.Pod{Namespace: "shop", Name: "old-0"}
	pod.Status.PodIP, pod.Status.PodIPs = impostorAddress, []corev1.PodIP{{IP: impostorAddress}}
	podIP := func(o client.Object) []string { return []string{o.(*corev1.Pod).Status.PodIP} }
	api := kubetest.NewClientBuilder().WithObjects(append(j.others, j.cluster.DeepCopy(), pod)...).
		WithIndex(&corev1.Pod{}, "status.podIP", podIP).Build()
	counting := kubetest.Intercept(api, func(_ kubetest.Request, send func() error) error { j.requests.Add(1); return send() })
	machines, _ := egress.Parse([]string{"shop=198.51.100.0/24"})
	j.Cached, j.APIReader, j.Locator = api, api, (&egress.Allowlist{Rules: machines, Resolver: j, APIReader: counting}).For
	s, seen, err := j.Observe(ctx, client.ObjectKeyFromObject(j.cluster))
	kubetest.Must(t, err)
	t.Cleanup(s.Close)
	return s, seen
}

func oldMembers(n, peerURLs int) (members []*pb.Member) {
	for i := range n {
		m := &pb.Member{ID: uint64(i + 1), Name: fmt.Sprint("old-", i)}
		for j := range peerURLs {
			m.PeerURLs = append(m.PeerURLs, fmt.Sprintf("http://peer-%d-%d:2380", i, j))
		}
		members = append(members, m)
	}
	return members
}

func TestJoinRecordsAnOrdinaryMemberList(t *testing.T) {
	machine := &pb.Member{ID: 2, Name: "machine", PeerURLs: []string{"http://198.51.100.7:2380"}}
	s, _ := newImpostorJoin(t, impostor.Listing(oldMembers(1, 1)[0], machine)).look(t.Context(), t)
	if got := s.Join().ExternalMembers(); len(got) != 2 || !got[0].Remote || got[1].Remote || !got[1].Healthy {
		t.Errorf("got %+v", got)
	}
}

func TestJoinNamesAnInvalidAnswer(t *testing.T) {
	for _, name := range []string{"empty", "huge", "crowded"} {
		_, seen := newImpostorJoin(t, impostor.Misbehaviors(impostorAddress)[name]).look(t.Context(), t)
		if got := seen.Join.Contact; !got.Holds || !strings.Contains(got.Message, "http://old:2379: invalid response") {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

func TestJoinSaysThatAnEndpointIsNoEtcd(t *testing.T) {
	web := httptest.NewServer(http.NotFoundHandler())
	defer web.Close()
	j := newImpostorJoin(t, nil)
	j.Dialer = etcd.Adapter{Connect: func(context.Context, string) (net.Conn, error) { return net.Dial("tcp", web.Listener.Addr().String()) }}
	if _, seen := j.look(t.Context(), t); !strings.Contains(seen.Join.Contact.Message, "is not etcd's client port") {
		t.Errorf("%+v", seen.Join.Contact)
	}
}

func TestJoinAsksKubernetesOnceForAnAddress(t *testing.T) {
	for members, barred := range map[int]bool{4: false, 5: true} {
		j := newImpostorJoin(t, impostor.Listing(oldMembers(members, 8)...))
		if _, seen := j.look(t.Context(), t); j.requests.Load() != 1 || (seen.Join.ForbiddenReason != "") != barred {
			t.Errorf("%d members: %d requests, barred: %q", members, j.requests.Load(), seen.Join.ForbiddenReason)
		}
	}
}

func TestJoinRecordsOnlySoManyMembers(t *testing.T) {
	j := newImpostorJoin(t, impostor.Misbehaviors(impostorAddress)["restless"])
	barred := ""
	for range maxRecorded / 2 {
		s, seen := j.look(t.Context(), t)
		j.cluster.Status.Join = &v1alpha2.JoinStatus{Members: s.Join().ExternalMembers()}
		barred += seen.Join.ForbiddenReason
	}
	if n := len(j.cluster.Status.Join.Members); n > maxRecorded || !strings.Contains(barred, "more than 64 members") {
		t.Errorf("%d members are recorded, barred: %q", n, barred)
	}
}

// Each lookup of a peer ends only when all have begun, and the reconcile has given its worker back.
func TestSlowNamesAreLookedUpTogetherAndFreeTheWorker(t *testing.T) {
	j := newImpostorJoin(t, impostor.Listing(oldMembers(1, 4)...))
	var begun, timedOut atomic.Int32
	released := make(chan struct{})
	release := sync.OnceFunc(func() { close(released) })
	j.lookUp = func(ctx context.Context, host string) {
		if !strings.HasPrefix(host, "peer") {
			return
		}
		begun.Add(1)
		select {
		case <-released:
		case <-ctx.Done():
			timedOut.Add(1)
		}
	}
	j.look(hang.Notify(t.Context(), 200*time.Millisecond, func() {
		if begun.Load() == 4 {
			release()
		}
	}), t)
	if begun.Load() != 4 || timedOut.Load() != 0 {
		t.Errorf("%d lookups have begun, and %d have timed out", begun.Load(), timedOut.Load())
	}
}

func TestAPanicInAQueryReachesTheReconcile(t *testing.T) {
	for _, host := range []string{"old", "peer"} {
		j := newImpostorJoin(t, impostor.Listing(oldMembers(1, 1)...))
		j.lookUp = func(_ context.Context, name string) {
			if strings.HasPrefix(name, host) {
				panic("a bug")
			}
		}
		func() {
			defer func() {
				if cause := fmt.Sprint(recover()); !strings.Contains(cause, "a bug") {
					t.Errorf("%s: %s", host, cause)
				}
			}()
			j.look(t.Context(), t)
		}()
	}
}

func TestJoinSendsNoTokenOrKeyAsAPassword(t *testing.T) {
	for _, tc := range []struct {
		kind corev1.SecretType
		key  string
		sent bool
	}{
		{corev1.SecretTypeOpaque, "token", true}, {"example.com/binding", "password", true},
		{corev1.SecretTypeServiceAccountToken, "token", false}, {corev1.SecretTypeOpaque, corev1.TLSPrivateKeyKey, false},
	} {
		var sent atomic.Bool
		j := newImpostorJoin(t, impostor.Answers{
			pb.KV_Range_FullMethodName:          func(grpc.ServerStream) error { return rpctypes.ErrGRPCUserEmpty },
			pb.Auth_Authenticate_FullMethodName: func(grpc.ServerStream) error { sent.Store(true); return errors.New("no") },
		})
		secret := &corev1.Secret{Namespace: "shop", Name: "some", Type: tc.kind}
		secret.Data, j.others = map[string][]byte{tc.key: []byte("made up")}, []client.Object{secret}
		j.cluster.Spec.Auth = &v1alpha2.AuthSpec{RootCredentialsSecretRef: &corev1.LocalObjectReference{Name: "some"}, RootPasswordKey: tc.key}
		_, seen := j.look(t.Context(), t)
		if sent.Load() != tc.sent || !tc.sent && !strings.Contains(seen.Join.Contact.Message, "is not a password") {
			t.Errorf("%s of %s: sent %t, %+v", tc.key, tc.kind, sent.Load(), seen.Join.Contact)
		}
	}
}

func FuzzAnyAnswerIsObservedAndDecidedOn(f *testing.F) {
	encode := func(m proto.Message) []byte { text, _ := proto.Marshal(m); return text }
	list := func(members ...*pb.Member) []byte {
		return encode(&pb.MemberListResponse{Header: impostor.Header(), Members: members})
	}
	healthy := encode(&pb.StatusResponse{Header: impostor.Header(), Version: "3.6.16", Leader: 1})
	odd := encode(&pb.StatusResponse{Header: impostor.Header(), Version: "3.-1", Leader: 7, DbSize: -1, Errors: []string{"alarm:NOSPACE"}})
	twin := &pb.Member{ID: 1, PeerURLs: []string{"http://demo-a.demo.shop.svc:2380", "http://[::]:0"}, IsLearner: true}
	for _, status := range [][]byte{nil, healthy, odd} {
		for _, members := range [][]byte{nil, list(), list(oldMembers(3, 1)...), list(twin, twin), {0xff}} {
			f.Add(status, members, true)
			f.Add(status, members, false)
		}
	}
	f.Fuzz(func(t *testing.T, status, members []byte, begun bool) {
		j := newImpostorJoin(t, impostor.Answers{
			pb.Maintenance_Status_FullMethodName: impostor.WithBytes(status), pb.Cluster_MemberList_FullMethodName: impostor.WithBytes(members),
		})
		if begun {
			j.cluster.Status.ClusterID = impostor.ClusterID
		}
		s, seen := j.look(t.Context(), t)
		if d := plan.Next(seen); len(d.Message) > 4<<10 || len(s.Join().ExternalMembers()) > maxExternal {
			t.Errorf("%d members, and the message %.200s", len(s.Join().ExternalMembers()), d.Message)
		}
	})
}
