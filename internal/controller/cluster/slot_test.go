package cluster

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	testingclock "k8s.io/utils/clock/testing"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/runtime/slot"
)

// fleet has many clusters, of which only decisions and statuses are real. It is their cache too.
type fleet struct {
	client.Reader
	Reconciler
	t        *testing.T
	clock    *testingclock.FakeClock
	clusters []v1alpha2.EtcdCluster
}

func newFleet(t *testing.T, size, places int) *fleet {
	f := &fleet{t: t, clock: testingclock.NewFakeClock(noon)}
	for i := range size {
		f.clusters = append(f.clusters, *etcdCluster(func(c *v1alpha2.EtcdCluster) { c.Name = fmt.Sprintf("c%04d", i) }))
	}
	line := func(of func(context.Context, client.Reader, string) (slot.Work, error)) *slot.Limiter {
		running := func(ctx context.Context) (slot.Work, error) { return of(ctx, f, v1alpha2.DefaultShard) }
		return &slot.Limiter{MaxConcurrent: places, MaxDuration: 10 * time.Minute, Now: f.clock.Now, Running: running}
	}
	f.Now, f.Replacements, f.Rollouts = f.clock.Now, line(RunningReplacements), line(RunningRollouts)
	f.Moves = line(RunningMoves)
	return f
}

func (f *fleet) List(_ context.Context, list client.ObjectList, _ ...client.ListOption) error {
	list.(*v1alpha2.EtcdClusterList).Items = f.clusters
	return nil
}

// pass decides for cluster i, writes its status, and reports whether it takes a step.
func (f *fleet) pass(i int, observed model.Cluster) bool {
	c := &f.clusters[i]
	if last := c.Status.LastProgressTime; last != nil {
		observed.SinceLastStep = f.clock.Since(last.Time)
	}
	recorded := observe.BuildCluster(&observe.State{Cluster: c}, f.Now())
	observed.HasRolloutSlot = recorded.HasRolloutSlot
	observed.WasQueued = recorded.WasQueued
	d := f.decide(f.t.Context(), c, observed)
	if step, ok := d.Step.(model.RecordReplacement); ok {
		f.record(i, step.Reason)
	}
	c.Status = buildStatus(&observe.State{Cluster: c}, observed, d, f.Now())
	c.Status.Members = []v1alpha2.MemberSummary{{Name: observed.Members[0].Name}}
	return d.Advances()
}

func (f *fleet) record(i int, reason string) {
	st := &f.clusters[i].Status
	st.Replacements = append(st.Replacements, v1alpha2.ReplacementRecord{Member: "m0", Reason: reason, Time: metav1.NewTime(f.Now())})
}

func healthyVoters(n int) model.Cluster {
	c := model.Cluster{Want: n, ClusterID: 1, HasMemberList: true, OrdinalsRecorded: true, MaxReplacementsPerHour: 5}
	for i := range n {
		m := model.Member{Name: fmt.Sprint("m", i), ID: uint64(i + 1), Role: model.Voter, Health: model.Serves, Ready: true,
			Membership: model.Membership{Admitted: true, Recorded: true, RecordedVoter: true, VolumeMarked: true}}
		m.UpFor, m.Quota, m.HasLastGoodTemplate = time.Hour, 1000, true
		c.Members = append(c.Members, m)
	}
	c.Members[0].Health = model.Leads
	return c
}

func afterNodeLoss(voters int) model.Cluster {
	c := healthyVoters(voters)
	m := &c.Members[1]
	m.Health, m.Ready, m.Lost, m.LossReason = model.Silent, false, true, "NodeLost"
	return c
}

func beforeRollout(database int64) model.Cluster {
	c := healthyVoters(3)
	c.Rollout = model.Rollout{HasRecord: true, IsUntested: true}
	for i := range c.Members {
		c.Members[i].RestartChanges, c.Members[i].DBSize = "options", database
	}
	return c
}

func TestHundredsOfClustersTakeSlotsWithTheEndangeredFirst(t *testing.T) {
	for name, states := range map[string][2]model.Cluster{ // odd clusters are the endangered ones
		"a lost node":   {afterNodeLoss(5), afterNodeLoss(3)},
		"changed specs": {beforeRollout(100), beforeRollout(700)},
	} {
		f := newFleet(t, 300, 20)
		var order []int
		for done := 0; done < 300; done += 20 {
			for range 2 { // the second time, only the statuses show who is at work
				f.clock.Step(15 * time.Second)
				for i := range f.clusters {
					if !slices.Contains(order, i) && f.pass(i, states[i%2]) {
						order = append(order, i)
					}
				}
			}
			if len(order) != done+20 {
				t.Fatalf("%s: after %d clusters, %d are at work", name, done, len(order)-done)
			}
			for _, i := range order[done:] {
				f.pass(i, healthyVoters(3))
			}
		}
		if !slices.IsSortedFunc(order[20:], func(a, b int) int { return b%2 - a%2 }) { // the first ones found no line
			t.Errorf("%s: the order is %v", name, order)
		}
	}
}

func TestRolloutThatHangsOrFailsGivesUpItsPlace(t *testing.T) {
	hangs, fails := beforeRollout(0), healthyVoters(3)
	hangs.Members[1].Lag, fails.Rollout.FailureMessage = 1e6, "m1: Crashing"
	for after, first := range map[int]model.Cluster{10: hangs, 1: fails} {
		f := newFleet(t, 2, 1)
		f.pass(0, beforeRollout(0))
		for minute := range after + 1 {
			f.pass(0, first)
			if begins := f.pass(1, beforeRollout(0)); begins != (minute == after) {
				t.Fatalf("minute %d of %d: the next rollout begins: %t", minute, after, begins)
			}
			f.clock.Step(time.Minute)
		}
	}
}

func TestClusterThatAwaitsARolloutKeepsNoPlaceOfAReplacement(t *testing.T) {
	f := newFleet(t, 3, 1)
	f.pass(0, beforeRollout(0))
	f.pass(1, afterNodeLoss(3))
	f.clock.Step(time.Minute)
	if f.pass(1, beforeRollout(0)) || !f.pass(2, afterNodeLoss(3)) {
		t.Error("the rollout has to wait, and the next replacement has to begin")
	}
}

func TestLearnersThatFailInARowShareOneSlot(t *testing.T) {
	f := newFleet(t, 2, 1)
	f.pass(0, afterNodeLoss(3))
	f.clock.Step(9 * time.Minute)
	f.record(0, "LearnerStuck")
	f.clock.Step(time.Minute)
	if !f.pass(1, afterNodeLoss(3)) {
		t.Error("the first cluster still has the place")
	}
}

func TestReplacementIsOvertakenForHalfAnHourAtMost(t *testing.T) {
	f := newFleet(t, 3, 1)
	f.pass(0, afterNodeLoss(3))
	for i := 0; !f.pass(2, afterNodeLoss(5)); i = 1 - i { // two clusters of three lose members in turns
		if f.pass(1-i, afterNodeLoss(3)); f.clock.Since(noon) > 31*time.Minute {
			t.Fatal("the cluster of five still waits")
		}
		f.pass(i, healthyVoters(3))
		f.clusters[i].Status.Replacements = nil
		f.clock.Step(20 * time.Second)
		f.pass(1-i, afterNodeLoss(3))
	}
	if waited := f.clock.Since(noon); waited < 30*time.Minute {
		t.Errorf("the cluster of five comes first after %s", waited)
	}
}

// withoutNode returns c with its last member in this role, and without a node.
func withoutNode(c model.Cluster, role model.Role) model.Cluster {
	m := &c.Members[len(c.Members)-1]
	m.Role = role
	m.Health = model.Silent
	m.Ready = false
	m.Down = true
	m.RestartChanges = ""
	m.Failure = model.Failure{LossReason: "Unschedulable", LacksCapacity: true, RecoversItself: true}
	if role == model.Learner {
		m.Membership = model.Membership{Admitted: true, StartGranted: true}
	}
	return c
}

func beforeDrain() model.Cluster {
	c := healthyVoters(1)
	c.Members[0].Cordoned = model.Yes
	c.FreeNodes = []model.Topology{{Node: "free"}}
	return c
}

func TestClusterThatWaitsForANodeHasNoPlace(t *testing.T) {
	moving := withoutNode(healthyVoters(2), model.Learner)
	moving.Want = 1
	moving.Members[0].MoveReason = "NodeCordoned"
	moving.Members[0].ReplacementRecorded = true
	for name, tc := range map[string]struct{ before, stuck model.Cluster }{
		"replacement": {afterNodeLoss(3), withoutNode(healthyVoters(3), model.Learner)},
		"rollout":     {beforeRollout(0), withoutNode(beforeRollout(0), model.Voter)},
		"move":        {beforeDrain(), moving},
	} {
		f := newFleet(t, 2, 1)
		f.pass(0, tc.before)
		for _, isFree := range []bool{false, true} {
			f.clock.Step(15 * time.Second)
			f.pass(0, tc.stuck)
			if begins := f.pass(1, tc.before); begins != isFree {
				t.Errorf("%s: after %s, the next one begins: %t", name, f.clock.Since(noon), begins)
			}
		}
	}
}

// A lost node hits 200 clusters that have no room for a new member. A minute later, one that has room loses a voter.
func TestStuckReplacementsDelayAPossibleOneByMinutesAtMost(t *testing.T) {
	const stuck = 200
	f := newFleet(t, stuck+1, 20)
	begun := map[int]bool{}
	for f.clock.Since(noon) < time.Minute || !f.pass(stuck, afterNodeLoss(3)) {
		for i := range stuck {
			if begun[i] {
				f.pass(i, withoutNode(healthyVoters(3), model.Learner))
			} else {
				begun[i] = f.pass(i, afterNodeLoss(3))
			}
		}
		f.clock.Step(20 * time.Second)
		if f.clock.Since(noon) > 8*time.Minute {
			t.Fatal("the cluster tolerates no failure, and waits while no other one copies anything")
		}
	}
}

// A cluster that waits for a move is ready, so only the line knows how long it has waited.
func TestMovesTakeSlotsWithDrainsFirst(t *testing.T) {
	crowded := healthyVoters(3)
	crowded.FreeNodes = beforeDrain().FreeNodes
	for i := range crowded.Members {
		crowded.Members[i].Topology.Node = "full"
	}
	states := []model.Cluster{crowded, crowded, crowded, beforeDrain(), beforeDrain()}
	f := newFleet(t, len(states), 1)
	var order []int
	for round := range states {
		for range 2 { // the second time, only the statuses show who is at work
			f.clock.Step(15 * time.Second)
			for i, state := range states {
				if !slices.Contains(order, i) && f.pass(i, state) {
					order = append(order, i)
				}
			}
		}
		if want := []int{0, 3, 4, 1, 2}[:round+1]; !slices.Equal(order, want) {
			t.Fatalf("the order is %v, want %v", order, want)
		}
		st := &f.clusters[order[round]].Status
		if round%2 == 0 {
			st.Members[0].Name = "successor"
		} else {
			st.Replacements[0].GivenUp = "no node"
		}
	}
}
