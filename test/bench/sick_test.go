//go:build bench

package bench

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
	"github.com/cozystack/etcd-operator/test/e2e/traffic"
)

const (
	// sickWatch is how long the clients are watched after a fault. It is longer than all goals.
	sickWatch = 200 * time.Second
	// rateWindow is the number of seconds over which a rate is averaged.
	rateWindow = 10
)

// TestSickMembers measures what clients of the Service see of a member that still answers. Three clusters run side by side.
func TestSickMembers(t *testing.T) {
	rounds := intFromEnv(t, "BENCH_ROUNDS", 3)
	b, err := bed.Connect()
	if err != nil {
		t.Fatal(err)
	}
	cut := &harmCase{name: "peers lost: last failed write", goal: "45 s"}
	hang := &harmCase{name: "disk hangs: last failed write", goal: "90 s"}
	moved := &harmCase{name: "slow leader: the lead moves", goal: "60 s"}
	rate := &harmCase{name: "slow leader: 90 % of the rate", goal: "150 s"}
	cases := map[string]func(*sickCluster){
		"peers lost": func(p *sickCluster) {
			cut.record(p.watch(func() { p.must(bed.CutPeers(p.t.Context(), p.busiestFollower())) }).lastFailure)
		},
		"disk hangs": func(p *sickCluster) {
			hang.record(p.watch(func() { p.must(bed.HangDisk(p.t, p.busiestFollower())) }).lastFailure)
		},
		"slow leader": func(p *sickCluster) {
			seen := p.watch(func() { p.SlowDisk(p.t, client.ObjectKeyFromObject(p.pod(p.leader())), 300*time.Millisecond) })
			moved.record(seen.leadMoved)
			rate.record(seen.rateBack)
		},
	}
	for range rounds {
		var running sync.WaitGroup
		for name, measure := range cases {
			running.Go(func() { t.Run(name, func(t *testing.T) { measure(newSickCluster(t, b)) }) })
		}
		running.Wait()
	}
	fmt.Printf("\n%d rounds; seconds from the fault; %.0f means not within that time\n\n", rounds, sickWatch.Seconds())
	printTable("FAULT", []*harmCase{cut, hang, moved, rate})
}

// sickCluster is a cluster whose clients each keep one connection to the client Service.
type sickCluster struct {
	*benchCluster
	load *traffic.Load
}

func newSickCluster(t *testing.T, b *bed.Bed) *sickCluster {
	t.Helper()
	return newBenchCluster(t, b, v1alpha2.StorageMediumDefault, 0).withServiceClients()
}

func (p *benchCluster) withServiceClients() *sickCluster {
	t := p.t
	t.Helper()
	var service corev1.Service
	p.must(p.Get(t.Context(), client.ObjectKey{Namespace: p.cluster.Namespace, Name: p.cluster.Name + "-client"}, &service))
	p.service = service.Spec.ClusterIP + ":2379"
	p.await("the Service leads to all members", func() bool { return len(p.reachedMembers()) == 3 })
	journal, err := traffic.NewJournal(filepath.Join(t.TempDir(), "journal"))
	p.must(err)
	load := traffic.StartLasting(t.Context(), journal, "journal/", p.endpoints, dialWithPings)
	t.Cleanup(func() {
		p.must(load.Stop())
		p.must(journal.Close())
	})
	p.await("all clients write", func() bool {
		return !slices.ContainsFunc(load.Clients(), func(c traffic.Client) bool { return c.Acks == 0 })
	})
	return &sickCluster{p, load}
}

// reachedMembers returns the IDs of the members at which some new connections to the Service end.
func (p *benchCluster) reachedMembers() map[uint64]bool {
	reached := map[uint64]bool{}
	for range 20 {
		etcd, err := dialWithPings(p.service)
		p.must(err)
		ctx, cancel := context.WithTimeout(p.t.Context(), time.Second)
		if answer, err := etcd.Get(ctx, "any"); err == nil {
			reached[answer.Header.MemberId] = true
		}
		cancel()
		p.must(etcd.Close())
	}
	return reached
}

func dialWithPings(endpoints ...string) (*clientv3.Client, error) {
	return clientv3.New(clientv3.Config{
		Endpoints: endpoints, DialKeepAliveTime: 10 * time.Second, DialKeepAliveTimeout: 5 * time.Second, Logger: zap.NewNop(),
	})
}

// busiestFollower returns the Pod of the follower with the most clients.
func (p *sickCluster) busiestFollower() *corev1.Pod {
	p.t.Helper()
	clients := map[string]int{}
	for _, c := range p.load.Clients() {
		clients[strconv.FormatUint(c.Member, 16)]++
	}
	status := p.refresh().Status
	followers := slices.DeleteFunc(slices.Clone(status.Members), func(m v1alpha2.MemberSummary) bool { return m.Name == status.Leader })
	busiest := slices.MaxFunc(followers, func(a, b v1alpha2.MemberSummary) int { return clients[a.MemberID] - clients[b.MemberID] })
	if clients[busiest.MemberID] == 0 {
		p.t.Fatalf("no follower has clients: %v", clients)
	}
	return p.pod(busiest.Name)
}

// sickTimes count from a fault. An event that does not happen while the clients are watched gets the time sickWatch.
type sickTimes struct {
	lastFailure time.Duration // 0 if no write failed
	leadMoved   time.Duration // until the status names another leader
	rateBack    time.Duration // until the first window begins that has 90 % of the earlier rate
}

// watch measures the rate of writes, causes a fault, and then samples the clients each second.
func (p *sickCluster) watch(harm func()) sickTimes {
	p.t.Helper()
	before := p.load.Journal.Acks()
	time.Sleep(rateWindow * time.Second)
	usual, leader := p.load.Journal.Acks()-before, p.leader()
	harm()
	began, seen := time.Now(), sickTimes{leadMoved: sickWatch, rateBack: sickWatch}
	var acks []int
	for second := 0; time.Since(began) < sickWatch; second++ {
		time.Sleep(time.Until(began.Add(time.Duration(second) * time.Second)))
		acks = append(acks, p.load.Journal.Acks())
		if now := p.leader(); now != leader && now != "" {
			seen.leadMoved = min(seen.leadMoved, time.Since(began))
		}
		if from := second - rateWindow; from >= 0 && 10*(acks[second]-acks[from]) >= 9*usual {
			seen.rateBack = min(seen.rateBack, time.Duration(from)*time.Second)
		}
	}
	for _, c := range p.load.Clients() {
		seen.lastFailure = max(seen.lastFailure, c.LastFailure.Sub(began))
	}
	last := acks[len(acks)-1-rateWindow:]
	p.t.Logf("%d writes a second before the fault, %d at the end", usual/rateWindow, (last[rateWindow]-last[0])/rateWindow)
	return seen
}
