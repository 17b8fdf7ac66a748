package plugin

import (
	"strings"
	"sync/atomic"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/maintain"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/etcd"
)

func TestTopShowsEachMember(t *testing.T) {
	out, err := testEnv{state: demoState(3), operator: func(client.Client) {}}.run(t, "top", "demo")
	if err != nil {
		t.Fatal(err)
	}
	contains(t, out, "REQUESTS/S", "leader", "follower")
	if lines := strings.Count(out, "\n"); lines != 4 {
		t.Errorf("got %d lines:\n%s", lines, out)
	}
	load := maintain.ClusterLoad{Members: []maintain.MemberLoad{
		{Name: "demo-a", Role: "leader", RequestsPerSecond: 1204.4, WritesPerSecond: 33, Watchers: 12, LogMilliseconds: 64, SlowWrites: 2},
		{Name: "demo-b", Role: "follower", DatabaseMilliseconds: 8, NetworkMilliseconds: 0.4, Lag: 1200},
	}}
	want := `MEMBER  ROLE      REQUESTS/S  WRITES/S  SLOW  WATCHERS    LAG  CPU    LOG  DATABASE  NETWORK
demo-a  leader         1,204        33     2        12      0   0m  64 ms         -        -
demo-b  follower           0         0     0         0  1,200   0m      -      8 ms   0.4 ms
`
	if got := load.Text(ui.Page{}); got != want {
		t.Errorf("got\n%s", got)
	}
}

func TestTopNamesTheCPU(t *testing.T) {
	s := demoState(3)
	s.Cluster.Status.Members = []v1alpha2.MemberSummary{{Name: s.Members[2].Object.Name, Slow: "Overloaded"}}
	out, err := testEnv{state: s, operator: func(client.Client) {}}.run(t, "top", "demo")
	if err != nil {
		t.Fatal(err)
	}
	contains(t, out, "the latencies of "+s.Members[2].Object.Name, "--clients")
	load := maintain.ClusterLoad{Members: []maintain.MemberLoad{{CPUMillicores: 98, CPULimitMillicores: 100, LacksCPU: "CPULimit"}}}
	contains(t, load.Text(ui.Page{}), "98m/100m", "spec.resources.limits.cpu")
}

func TestTopShowsTheSameRolesAsStatus(t *testing.T) {
	for state, role := range map[string]string{"growing": "learner", "quorum-lost": "voter"} {
		out, err := testEnv{state: observations[state]().State, operator: func(client.Client) {}}.run(t, "top", "demo")
		if err != nil {
			t.Fatal(err)
		}
		contains(t, out, role)
	}
}

func TestTopLeavesOutUnknownDurations(t *testing.T) {
	out, err := testEnv{state: demoState(3), operator: func(client.Client) {}}.run(t, "top", "demo", "-o", "json")
	if err != nil || !strings.Contains(out, `"lag": 0`) || strings.Contains(out, "Milliseconds") {
		t.Errorf("got %v\n%s", err, out)
	}
}

// countingDialer counts the open connections to members.
type countingDialer struct {
	stateDialer
	open *atomic.Int32
}

func (d countingDialer) Dial(to etcd.Target) (etcd.Client, error) {
	c, err := d.stateDialer.Dial(to)
	d.open.Add(1)
	return countedClient{c, d.open}, err
}

type countedClient struct {
	etcd.Client
	open *atomic.Int32
}

func (c countedClient) Close() error {
	c.open.Add(-1)
	return nil
}

// "top" reads the members more than once. It must not connect to Kubernetes again, or leave more than one connection to a member open.
func TestTopKeepsOneConnectionToEachMember(t *testing.T) {
	s, connects, open := demoState(3), 0, atomic.Int32{}
	_, err := testEnv{
		state: s, dialer: countingDialer{stateDialer{State: s}, &open}, onConnect: func() { connects++ }, operator: func(client.Client) {},
	}.run(t, "top", "demo")
	if err != nil || connects != 1 || open.Load() != 3 {
		t.Errorf("%d connections to Kubernetes, %d to members, %v", connects, open.Load(), err)
	}
}
