package etcd_test

import (
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"runtime"
	"slices"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/grpc"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/etcd/impostor"
	"github.com/cozystack/etcd-operator/internal/paging"
)

func dialImpostor(t *testing.T, answers impostor.Answers) etcd.Client {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(impostor.Serve(listener, answers).Stop)
	return dial(t, etcd.Adapter{}, etcd.Target{Endpoint: "http://" + listener.Addr().String()})
}

func TestAMemberListIsReadOnlyWithinItsLimits(t *testing.T) {
	urls := func(n int) []string {
		return slices.Repeat([]string{"https://etcd-0.etcd.shop.svc.cluster.local:2380"}, n)
	}
	usual := &pb.Member{ID: 1, Name: "a", PeerURLs: urls(1)}
	for name, tc := range map[string]struct {
		answers impostor.Answers
		valid   bool
	}{
		"64 members":       {impostor.Listing(slices.Repeat([]*pb.Member{usual}, 64)...), true},
		"the most URLs":    {impostor.Listing(&pb.Member{ID: 1, PeerURLs: urls(8), ClientURLs: urls(16)}), true},
		"65 members":       {impostor.Listing(slices.Repeat([]*pb.Member{usual}, 65)...), false},
		"9 peer URLs":      {impostor.Listing(&pb.Member{ID: 1, PeerURLs: urls(9)}), false},
		"17 client URLs":   {impostor.Listing(&pb.Member{ID: 1, PeerURLs: urls(1), ClientURLs: urls(17)}), false},
		"no peer URL":      {impostor.Listing(&pb.Member{ID: 1}), false},
		"a long name":      {impostor.Listing(&pb.Member{ID: 1, Name: strings.Repeat("a", 301), PeerURLs: urls(1)}), false},
		"no header":        {impostor.Misbehaviors("")["empty"], false},
		"too many bytes":   {impostor.Misbehaviors("")["huge"], false},
		"too many entries": {impostor.Misbehaviors("")["crowded"], false},
	} {
		_, err := dialImpostor(t, tc.answers).Members(t.Context())
		if tc.valid && err != nil || !tc.valid && !errors.Is(err, etcd.ErrBadResponse) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestNoAnswerIsDecodedIntoMuchMemory(t *testing.T) {
	crowded := impostor.WithEntries(1_000_000)
	member := dialImpostor(t, impostor.Answers{
		pb.KV_Range_FullMethodName: crowded, pb.Maintenance_Alarm_FullMethodName: crowded, pb.Auth_RoleGet_FullMethodName: crowded,
		pb.Cluster_MemberList_FullMethodName: crowded,
		pb.KV_RangeStream_FullMethodName: impostor.With(&pb.RangeStreamResponse{
			RangeResponse: &pb.RangeResponse{Kvs: slices.Repeat([]*mvccpb.KeyValue{{}}, 1_000_000)},
		}),
	})
	keys, _ := etcd.SaverOf(member)
	for name, call := range map[string]func() error{
		"read":    func() error { return member.Read(t.Context()) },
		"alarms":  func() error { _, err := member.Alarms(t.Context()); return err },
		"role":    func() error { _, err := member.Role(t.Context(), "a"); return err },
		"members": func() error { _, err := member.Members(t.Context()); return err },
		"keys": func() error {
			_, err := keys.ReadKeys(t.Context(), etcd.KeyQuery{}, func(etcd.KeyValue) {})
			return err
		},
		"page":   func() error { _, err := member.HashPage(t.Context(), paging.Page{Limit: 1}); return err },
		"stream": func() error { _, err := member.HashPage(t.Context(), paging.Page{Limit: 1, Stream: true}); return err },
	} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		err := call()
		runtime.ReadMemStats(&after)
		if objects := after.Mallocs - before.Mallocs; !errors.Is(err, etcd.ErrBadResponse) || objects > 500_000 {
			t.Errorf("%s: %d objects, %v", name, objects, err)
		}
	}
}

func TestThousandsOfUsersAreListed(t *testing.T) {
	users := &pb.AuthUserListResponse{Users: slices.Repeat([]string{strings.Repeat("a", 60)}, 30_000)}
	got, err := dialImpostor(t, impostor.Answers{pb.Auth_UserList_FullMethodName: impostor.With(users)}).Users(t.Context())
	if len(got) != len(users.Users) {
		t.Errorf("%d users, %v", len(got), err)
	}
}

func TestAnAddedLearnerThatIsMissingInTheAnswerIsAmbiguous(t *testing.T) {
	if _, err := dialImpostor(t, nil).AddLearner(t.Context(), "http://b:2380"); !errors.Is(err, etcd.ErrAmbiguous) {
		t.Error(err)
	}
}

func TestALongErrorIsShortened(t *testing.T) {
	long := func(grpc.ServerStream) error { return errors.New(strings.Repeat("a", 10_000)) }
	err := dialImpostor(t, impostor.Answers{pb.KV_Range_FullMethodName: long}).Read(t.Context())
	if text := fmt.Sprint(err); !strings.Contains(text, "aaa") || len(text) > 1100 {
		t.Errorf("the error has %d bytes: %.100s", len(text), text)
	}
}

// Without its end, a page would seem to lack the members that it lists last.
func TestAnEndlessPageOfMetricsIsRefused(t *testing.T) {
	member := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, err := fmt.Fprintln(w, "etcd_server_has_leader 1")
		for filler := strings.Repeat("other 1\n", 1000); err == nil; {
			_, err = fmt.Fprint(w, filler)
		}
	}))
	defer member.Close()
	_, err := etcd.NewMetrics(etcd.Adapter{}).ConnectedPeers(t.Context(), etcd.Target{Endpoint: member.URL})
	if !errors.Is(err, etcd.ErrNoMetrics) || !strings.Contains(err.Error(), "8 MiB") {
		t.Error(err)
	}
}
