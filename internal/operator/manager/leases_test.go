package manager

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/tools/leaderelection"
	"k8s.io/client-go/tools/leaderelection/resourcelock"
)

var leaseResource = schema.GroupResource{Group: "coordination.k8s.io", Resource: "leases"}

// storedLease is a Lease on an API server.
type storedLease struct {
	latency time.Duration // the longest time of a request, and of a response
	delay   atomic.Int64  // nanoseconds that each request and each response takes in addition
	mu      sync.Mutex
	version int
	record  resourcelock.LeaderElectionRecord
}

// client returns a connection to the Lease for the process with the given identity.
func (l *storedLease) client(identity string, offline *atomic.Bool) *leaseClient {
	return &leaseClient{stored: l, identity: identity, offline: offline}
}

// leaseClient is a resource lock that can only change what it has read, like a LeaseLock.
type leaseClient struct {
	stored   *storedLease
	identity string
	offline  *atomic.Bool
	seen     int // the version of the Lease that this client has last read or written
	events   []string
}

// travel waits for a random time, to simulate the latency of a request or of a response.
func (c *leaseClient) travel(ctx context.Context) error {
	took := time.Duration(c.stored.delay.Load()) + rand.N(c.stored.latency+1)
	if took == 0 {
		return nil
	}
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(took):
		return nil
	}
}

func (c *leaseClient) Get(ctx context.Context) (*resourcelock.LeaderElectionRecord, []byte, error) {
	if err := c.travel(ctx); err != nil {
		return nil, nil, err
	}
	c.stored.mu.Lock()
	defer c.stored.mu.Unlock()
	switch {
	case c.offline.Load():
		return nil, nil, errors.New("no connection")
	case c.stored.version == 0:
		return nil, nil, apierrors.NewNotFound(leaseResource, "lease")
	}
	c.seen = c.stored.version
	record := c.stored.record
	return &record, fmt.Appendf(nil, "%d", c.seen), nil
}

func (c *leaseClient) Create(ctx context.Context, record resourcelock.LeaderElectionRecord) error {
	c.seen = 0
	return c.Update(ctx, record)
}

func (c *leaseClient) Update(ctx context.Context, record resourcelock.LeaderElectionRecord) error {
	if err := c.travel(ctx); err != nil {
		return err
	}
	version, err := c.write(record)
	if err == nil {
		err = c.travel(ctx)
	}
	if err == nil {
		c.seen = version
	}
	return err
}

func (c *leaseClient) write(record resourcelock.LeaderElectionRecord) (version int, err error) {
	c.stored.mu.Lock()
	defer c.stored.mu.Unlock()
	switch {
	case c.offline.Load():
		return 0, errors.New("no connection")
	case c.seen != c.stored.version:
		return 0, apierrors.NewConflict(leaseResource, "lease", errors.New("it has changed"))
	}
	c.stored.version++
	c.stored.record = record
	return c.stored.version, nil
}

func (c *leaseClient) RecordEvent(text string) {
	c.stored.mu.Lock()
	defer c.stored.mu.Unlock()
	c.events = append(c.events, text)
}

func (c *leaseClient) recordedEvents() string {
	c.stored.mu.Lock()
	defer c.stored.mu.Unlock()
	return strings.Join(c.events, "; ")
}

func (c *leaseClient) Identity() string { return c.identity }
func (c *leaseClient) Describe() string { return "lease" }

// world is a simulated API server with two Leases for leader election: this operator's own, and the former one that its version 0.5 uses.
// It records which processes lead.
type world struct {
	own, former storedLease
	mu          sync.Mutex
	leaders     map[string]string // identity to version, or to "" if the process has ended
	pod         atomic.Value      // name of a Pod in which version 0.5 runs without leader election, or ""
}

func newWorld() *world {
	w := &world{leaders: map[string]string{}}
	w.pod.Store("")
	return w
}

// both returns the lock under test for the process with this identity.
func (w *world) both(identity string, offline *atomic.Bool) *bothLeases {
	return &bothLeases{
		own:        &optionalLease{Interface: w.own.client(identity, offline)},
		former:     &optionalLease{Interface: w.former.client(identity, offline)},
		findOldPod: func(context.Context) (string, error) { return w.pod.Load().(string), nil },
		lost:       make(chan string, 1),
	}
}

// process is an operator of some version.
type process struct {
	stop    func() // ends it, as a signal does
	offline atomic.Bool
}

// start starts an operator of one of three versions: "ours" holds both Leases, "0.5" only formerLeaseName, and
// "released", an earlier release of this operator, only its own.
func (w *world) start(t *testing.T, version, identity string) *process {
	t.Helper()
	p := &process{}
	var lock resourcelock.Interface
	switch version {
	case "ours":
		lock = w.both(identity, &p.offline)
	case "0.5":
		lock = &optionalLease{Interface: w.former.client(identity, &p.offline)}
	case "released":
		lock = &optionalLease{Interface: w.own.client(identity, &p.offline)}
	}
	return w.elect(t, version, identity, lock, p)
}

// elect lets a process take part in the election.
func (w *world) elect(t *testing.T, version, identity string, lock resourcelock.Interface, p *process) *process {
	t.Helper()
	elector, err := leaderelection.NewLeaderElector(leaderelection.LeaderElectionConfig{
		Lock: lock, LeaseDuration: leaseDuration, RenewDeadline: renewDeadline, RetryPeriod: retryPeriod,
		ReleaseOnCancel: version != "0.5",
		Callbacks: leaderelection.LeaderCallbacks{
			OnStartedLeading: func(context.Context) { w.lead(identity, version) },
			OnStoppedLeading: func() { w.lead(identity, "") },
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(logr.NewContext(t.Context(), logr.Discard()))
	ended := make(chan struct{})
	go func() { elector.Run(ctx); close(ended) }()
	p.stop = sync.OnceFunc(func() {
		w.lead(identity, "") // the controllers end before the Lease is given back
		cancel()
		<-ended
	})
	t.Cleanup(p.stop)
	if both, ok := lock.(*bothLeases); ok {
		go func() {
			if both.watch(ctx) != nil {
				w.lead(identity, "")
				cancel()
			}
		}()
	}
	return p
}

// lead records that a process leads, or with an empty version that it has ended. After that it does not lead again.
func (w *world) lead(identity, version string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if was, known := w.leaders[identity]; !known || was != "" {
		w.leaders[identity] = version
	}
}

// count returns how many processes of the version lead.
func (w *world) count(version string) (n int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, v := range w.leaders {
		if v == version {
			n++
		}
	}
	return n
}

// check fails if any other process leads at the same time as a process of version "ours". It returns how many of "ours" lead.
func (w *world) check(t *testing.T) int {
	t.Helper()
	ours := w.count("ours")
	if ours > 1 || ours == 1 && w.count("0.5")+w.count("released") > 0 {
		t.Fatalf("these lead at the same time: %v", w.leaders)
	}
	return ours
}

// TestNoOtherVersionLeadsBesideThisOne lets operators of all versions start, end, crash and lose their connection, for
// hours of simulated time.
func TestNoOtherVersionLeadsBesideThisOne(t *testing.T) {
	for seed := range uint64(20) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { playVersions(t, rand.New(rand.NewPCG(seed, 0))) })
		})
	}
}

// playVersions runs one random sequence of starts, stops and lost connections, and checks the leaders every simulated second.
func playVersions(t *testing.T, random *rand.Rand) {
	w := newWorld()
	w.own.latency, w.former.latency = 400*time.Millisecond, 400*time.Millisecond
	var running []*process
	led := map[string]bool{}
	for n := range 200 {
		if len(running) < 5 {
			version := []string{"ours", "ours", "0.5", "released"}[random.IntN(4)]
			running = append(running, w.start(t, version, fmt.Sprintf("%s-%d", version, n)))
		}
		w.pod.Store([]string{"", "", "old"}[random.IntN(3)])
		switch victim := random.IntN(len(running)); random.IntN(3) {
		case 0:
			running[victim].stop()
			running = slices.Delete(running, victim, victim+1)
		case 1: // the process stops leading at renewDeadline, and cannot release its Leases
			running[victim].offline.Store(true)
		}
		for range random.IntN(60) {
			time.Sleep(time.Second)
			w.check(t)
			for _, version := range []string{"ours", "0.5", "released"} {
				led[version] = led[version] || w.count(version) > 0
			}
		}
	}
	for _, p := range running {
		p.stop()
	}
	w.pod.Store("")
	w.start(t, "ours", "last-a")
	w.start(t, "ours", "last-b")
	time.Sleep(2 * leaseDuration)
	if w.check(t) != 1 {
		t.Error("no process leads, although only this version is left")
	}
	if !led["ours"] || !led["0.5"] || !led["released"] {
		t.Errorf("only these versions have led: %v", led)
	}
}

func TestFreeLeasesAreTakenAtOnce(t *testing.T) {
	free := storedLease{version: 7, record: resourcelock.LeaderElectionRecord{LeaseDurationSeconds: 1}}
	for _, tc := range []struct {
		claim       string
		own, former int // the resource version of each Lease; 0 if it does not exist
	}{
		{"a new installation", 0, 0},
		{"after an operator that knew only its own Lease", free.version, 0},
		{"after a rollback to version 0.5, and back", 0, free.version},
		{"after this version", free.version, free.version},
	} {
		t.Run(tc.claim, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w, began := newWorld(), time.Now()
				w.own.version, w.former.version = tc.own, tc.former
				w.start(t, "ours", "a")
				if synctest.Wait(); w.count("ours") != 1 {
					t.Errorf("it does not lead after %s", time.Since(began))
				}
				if w.own.record.HolderIdentity != "a" || w.former.record.HolderIdentity != "a" {
					t.Errorf("the Leases belong to %q and %q", w.own.record.HolderIdentity, w.former.record.HolderIdentity)
				}
			})
		})
	}
}

// TestLostLeaseIsReported takes each Lease away from a leader, like a process that does not wait until the Lease is free.
func TestLostLeaseIsReported(t *testing.T) {
	for _, name := range []string{"own", "former"} {
		t.Run(name, func(t *testing.T) {
			w := newWorld()
			b := w.both("a", new(atomic.Bool))
			renew := func() error { return b.Update(t.Context(), resourcelock.LeaderElectionRecord{HolderIdentity: "a"}) }
			if _, _, err := b.Get(t.Context()); err != nil {
				t.Fatal(err)
			}
			if err := renew(); err != nil {
				t.Fatal(err)
			}
			taken := map[string]*storedLease{"own": &w.own, "former": &w.former}[name]
			taken.version++
			taken.record.HolderIdentity = "thief"
			if err := renew(); err == nil {
				t.Fatal("the Lease is renewed although somebody else has it")
			}
			if record, _, err := b.Get(t.Context()); err != nil || record.HolderIdentity != "thief" {
				t.Errorf("the record is %+v, %v", record, err)
			}
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			if err := b.watch(ctx); err == nil || !strings.Contains(err.Error(), "thief") {
				t.Errorf("want an error that ends the process and names the thief, got %v", err)
			}
		})
	}
}

func TestEventsNameTheOperatorOfVersion05ThatKeepsThisOneFromLeading(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld()
		w.pod.Store("old-pod")
		oldLeader := w.start(t, "0.5", "old-leader")
		synctest.Wait()
		lock := w.both("a", new(atomic.Bool))
		w.elect(t, "ours", "a", lock, &process{})
		events := func(l *optionalLease) string { return l.Interface.(*leaseClient).recordedEvents() }

		time.Sleep(time.Hour)
		if got := events(lock.former); got != "waits for old-leader, which holds the leader election Lease of operator version 0.5" {
			t.Errorf("events about the Lease of version 0.5: %s", got)
		}
		oldLeader.stop()
		time.Sleep(time.Hour)
		if got := events(lock.own); w.count("ours") != 0 || !strings.Contains(got, "Pod old-pod") {
			t.Errorf("%d processes lead while version 0.5 runs without leader election; events: %s", w.count("ours"), got)
		}
		w.pod.Store("")
		time.Sleep(2 * leaseDuration)
		if w.count("ours") != 1 {
			t.Error("it does not lead after the end of the other operator")
		}
	})
}

// A Pod of version 0.5 is recognized by the command /manager together with the variable OPERATOR_IMAGE. It runs without leader election
// unless the flag --leader-elect is on. A Pod that has ended does not count.
func TestVersion05WithoutLeaderElectionIsFoundByItsPod(t *testing.T) {
	pod := func(phase corev1.PodPhase, variable string, command ...string) corev1.Pod {
		p := corev1.Pod{Status: corev1.PodStatus{Phase: phase},
			Name: "old"}
		p.Spec.Containers = []corev1.Container{
			{Name: "proxy"}, {Command: command[:1], Args: command[1:], Env: []corev1.EnvVar{{Name: variable}}},
		}
		return p
	}
	for _, tc := range []struct {
		claim string
		pod   corev1.Pod
		found bool
	}{
		{"without the flag", pod(corev1.PodRunning, "OPERATOR_IMAGE", "/manager", "--metrics-bind-address=:8080"), true},
		{"with the flag off", pod(corev1.PodPending, "OPERATOR_IMAGE", "/manager", "-leader-elect=false"), true},
		{"with the flag", pod(corev1.PodRunning, "OPERATOR_IMAGE", "/manager", "--leader-elect"), false},
		{"with the flag on", pod(corev1.PodRunning, "OPERATOR_IMAGE", "/manager", "--leader-elect=true"), false},
		{"ended", pod(corev1.PodFailed, "OPERATOR_IMAGE", "/manager"), false},
		{"an operator for something else", pod(corev1.PodRunning, "WATCH_NAMESPACE", "/manager"), false},
		{"this operator", pod(corev1.PodRunning, "OPERATOR_IMAGE", "/etcd-operator"), false},
	} {
		if got := findPodWithoutElection([]corev1.Pod{tc.pod}); (got == "old") != tc.found {
			t.Errorf("%s: found %q", tc.claim, got)
		}
	}
}
