package plan

import (
	"fmt"
	"testing"

	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/safety"
	"github.com/cozystack/etcd-operator/internal/quorum"
)

// clusterToRoll returns a healthy cluster of n voters that all need a restart. leader is the index of the one that leads.
func clusterToRoll(n, leader int) model.Cluster {
	c := model.Cluster{Want: n, ClusterID: 1, ObservedID: 1, HasMemberList: true, OrdinalsRecorded: true}
	for i := range n {
		m := model.Member{Name: string(rune('a' + i)), ID: uint64(i + 1)}
		words["well"](&m)
		m.RestartChanges = "options"
		c.Members = append(c.Members, m)
	}
	c.Members[leader].Health = model.Leads
	return c
}

// advanceRestarts moves every restart to its next phase: the Pod stops, the next one starts, it is ready. It reports whether there was one.
func advanceRestarts(c *model.Cluster) (moved bool) {
	for i := range c.Members {
		switch m := &c.Members[i]; {
		case m.PodOutdated:
			if m.Leader() {
				c.Members[(i+1)%len(c.Members)].Health = model.Leads
			}
			m.PodOutdated, m.Down, m.Presence, m.Health, m.Ready = false, true, model.PodStopped, model.Silent, false
			moved = true
		case m.Down:
			m.Down, m.Presence, m.Starting = false, model.PodPresent, true
			moved = true
		case m.Starting:
			m.Starting, m.Health, m.Ready = false, model.Serves, true
			moved = true
		}
	}
	return moved
}

func TestRollKeepsQuorumAndUpdatesAllMembers(t *testing.T) {
	for n := 1; n <= 7; n++ {
		for leader := range n {
			t.Run(fmt.Sprintf("%d members, %d leads", n, leader), func(t *testing.T) { playRoll(t, clusterToRoll(n, leader)) })
			t.Run(fmt.Sprintf("%d members, %d leads, with new peer URLs", n, leader), func(t *testing.T) {
				c := clusterToRoll(n, leader)
				for i := range c.Members {
					words["needs-peer-url"](&c.Members[i])
					c.Members[i].RestartChanges = ""
				}
				playRoll(t, c)
			})
		}
	}
}

// playRoll takes the planner's steps until the rollout ends. It expects one restart for each member, never of the leader unless that is the
// only member, and at most one handover of the leadership. Of three or more members, only one may be down at a time.
func playRoll(t *testing.T, c model.Cluster) {
	t.Helper()
	n, restarts, handovers := len(c.Members), 0, 0
	for range 20 * n {
		if healthy := c.HealthyVoters(); n > 2 && (healthy < n-1 || healthy < quorum.Size(n)) {
			t.Fatalf("%d of %d voters are healthy", healthy, n)
		}
		if misplaced := c.Count(func(m model.Member) bool { return m.ListedPeerURL != m.ConfiguredPeerURL }); misplaced > 1 {
			t.Fatalf("etcd lists %d members under a URL where they do not listen", misplaced)
		}
		switch s := Next(c).Step.(type) {
		case model.UpdatePeerURL:
			m := &c.Members[s.Member.ID-1]
			m.ListedPeerURL, m.RestartChanges = s.URL, "peerURL"
		case model.UpdateMember:
			m := &c.Members[s.Name[0]-'a']
			if m.Leader() && n > 1 {
				t.Fatalf("%s restarts while it leads", m.Name)
			}
			m.RestartChanges, m.PodOutdated, m.ConfiguredPeerURL = "", true, m.WantedPeerURL
			restarts++
		case model.MoveLeader:
			c.Members[s.From.ID-1].Health, c.Members[s.To.ID-1].Health = model.Serves, model.Leads
			handovers++
		case model.Nothing:
			if !advanceRestarts(&c) {
				if restarts != n || handovers > 1 {
					t.Errorf("%d restarts and %d changes of the leader for %d members", restarts, handovers, n)
				}
				return
			}
		default:
			t.Fatalf("got %T", s)
		}
	}
	t.Fatal("the rollout does not end")
}

func TestTheOnlyVoterRestartsBeforeAJoinThatNeedsItsNewPeerURL(t *testing.T) {
	for _, old := range []bool{true, false} {
		c := model.Cluster{Want: 3, ClusterID: 1, HasMemberList: true,
			Members: []model.Member{{Name: "a", ListensOnOldURL: old}, {Name: "b", Role: model.Learner}}}
		words["well"](&c.Members[0])
		if got := safety.MayStillRestart(c, "a"); got.Allowed() != old {
			t.Errorf("it listens on its old URL: %t; the refusal is %q", old, got)
		}
	}
}
