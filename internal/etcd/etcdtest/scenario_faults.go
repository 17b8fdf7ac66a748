package etcdtest

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/internal/etcd"
)

// noticeTime is how long peers may take to notice that a member was killed.
const noticeTime = time.Second

// replacingDeadVoter is the scenario that kills one of three voters, checks what etcd refuses then, and replaces the voter.
func replacingDeadVoter(t *testing.T, c *cluster) {
	c.formCluster(t, "a", "b", "c")
	via, followers := c.roles(t, "a", "b", "c")
	dead, left := followers[0], []string{via, followers[1]}
	deadID := c.id(t, via, dead)
	c.h.Pass(healthInterval + time.Second)
	c.h.Kill(t, dead)
	c.h.Pass(noticeTime)

	step(t, "calls to a dead member fail as unreachable", func(t *testing.T) {
		_, err := c.dial(t, dead).Status(within(t, timeout))
		wantErr(t, "read status", err, etcd.ErrUnreachable)
		wantErr(t, "promote", c.dial(t, dead).Promote(within(t, timeout), c.id(t, via, left[1])), etcd.ErrUnreachable)
	})
	c.stepWithLeader(t, "without its data the member crashes, because the leader knows how much of the log it had", left,
		func(t testing.TB, _ string, _ []string) {
			c.h.Kill(t, dead)
			c.restart(t, dead) // so that the current leader knows its log
			c.waitServing(t, dead)
			c.h.Kill(t, dead)
			c.restartEmpty(t, dead, true)
			wantExit(t, c.waitExit(t, dead), 2, "Was the raft log corrupted, truncated, or lost?")
			c.h.Pass(noticeTime)
		})
	c.stepWithLeader(t, "no member can be added, and no living voter removed, through the leader or the follower", left,
		func(t testing.TB, leader string, followers []string) {
			peerURL, _ := c.h.Address("d")
			for _, via := range []string{leader, followers[0]} {
				_, err := c.dial(t, via).AddLearner(within(t, timeout), peerURL)
				wantErr(t, "add", err, etcd.ErrUnhealthyCluster)
				living := c.id(t, via, followers[0])
				wantErr(t, "remove a living voter", c.dial(t, via).Remove(within(t, timeout), living), etcd.ErrUnhealthyCluster)
			}
		})
	c.stepWithLeader(t, "leadership cannot move to the dead member", left, func(t testing.TB, leader string, _ []string) {
		wantErr(t, "move leader", c.dialNow(t, leader).MoveLeader(within(t, deadline), deadID), etcd.ErrAmbiguous)
		c.h.Pass(noticeTime) // the leader accepts no changes until it has given up the transfer
	})
	step(t, "the dead member can be removed, but only once", func(t *testing.T) {
		c.remove(t, via, deadID)
		wantErr(t, "remove again", c.dial(t, via).Remove(within(t, timeout), deadID), etcd.ErrMemberNotFound)
		wantErr(t, "promote it", c.dial(t, via).Promote(within(t, timeout), deadID), etcd.ErrMemberNotFound)
		if n := len(c.list(t, left[1]).Members); n != 2 {
			t.Errorf("%d members are listed, want 2", n)
		}
	})
	step(t, "the removed member does not start", func(t *testing.T) {
		c.restart(t, dead)
		if exit := c.waitExit(t, dead); exit.Code > 1 { // a race in etcd decides between 0 and 1
			t.Errorf("got %v, want exit code 0 or 1", &exit)
		}
	})
	step(t, "its replacement is added immediately and becomes a voter", func(t *testing.T) {
		added := c.addRetrying(t, via, "d")
		c.join(t, "d", left...)
		c.promote(t, via, added.ID)
	})
	step(t, "a healthy voter can be removed only if all others were connected for 5 s", func(t *testing.T) {
		c.checkHealthyRemoval(t, append(left, "d"))
	})
}

// checkHealthyRemoval checks that etcd refuses to remove the leader of three members just after a follower has restarted, and removes it
// later. If the test is so slow that the first removal succeeds, it adds a new member and tries again.
func (c *cluster) checkHealthyRemoval(t testing.TB, members []string) {
	t.Helper()
	var leader, via, other string
	c.eventually(t, "refuse to remove the leader", func() error {
		now, followers := c.roles(t, members...)
		leader = now
		via = followers[0]
		other = followers[1]
		c.h.Kill(t, other)
		c.restart(t, other)
		c.waitServing(t, other)
		if err := c.dial(t, via).Remove(within(t, timeout), c.id(t, via, leader)); err != nil {
			wantErr(t, "remove early", err, etcd.ErrUnhealthyCluster)
			return nil
		}
		c.waitExit(t, leader) // the test was so slow that etcd did not have to refuse
		members = []string{via, other, leader + "-next"}
		added := c.add(t, via, members[2])
		c.join(t, members[2], via, other)
		c.promote(t, via, added.ID)
		return errors.New("it was removed")
	})
	c.remove(t, via, c.id(t, via, leader), etcd.ErrUnhealthyCluster)
	if exit := c.waitExit(t, leader); exit.Code != 0 {
		t.Errorf("got %v, want exit code 0", &exit)
	}
	c.roles(t, via, other)
}

// addingWithDeadVoters adds a learner while voters are dead.
func addingWithDeadVoters(t *testing.T, c *cluster) {
	c.formCluster(t, "a", "b", "c", "d", "e")
	via, followers := c.roles(t, "a", "b", "c", "d", "e")
	peerURL, _ := c.h.Address("f")
	c.h.Pass(healthInterval + time.Second)

	step(t, "with one of five voters dead, a learner can be added", func(t *testing.T) {
		c.h.Kill(t, followers[0])
		c.h.Pass(noticeTime)
		c.addRetrying(t, via, "f")
	})
	step(t, "with two of five voters dead, no learner can be added", func(t *testing.T) {
		c.h.Kill(t, followers[1])
		c.h.Pass(noticeTime)
		_, err := c.dial(t, via).AddLearner(within(t, timeout), peerURL)
		wantErr(t, "add", err, etcd.ErrUnhealthyCluster)
	})
	step(t, "a learner can still be removed", func(t *testing.T) { c.remove(t, via, c.id(t, via, "f")) })
}

// losingQuorum kills two of three voters, and checks which calls the last one still answers.
func losingQuorum(t *testing.T, c *cluster) {
	c.formCluster(t, "a", "b", "c")
	last, others := c.roles(t, "a", "b", "c")
	before := c.list(t, last)
	deadID := c.id(t, last, others[0])
	for _, name := range others {
		c.h.Kill(t, name)
	}
	c.eventually(t, "lose the leader", func() error {
		s, err := c.dial(t, last).Status(within(t, timeout))
		if err == nil && s.Leader != 0 {
			err = etcd.ErrAmbiguous
		}
		return err
	})

	step(t, "the last member answers from its own state", func(t *testing.T) {
		wantOK(t, "read locally", c.dial(t, last).ReadLocal(within(t, timeout)))
		if s := c.status(t, last); s.ClusterID != before.ClusterID || len(s.Errors) == 0 {
			t.Errorf("it says %+v, want an error in it", s)
		}
	})
	step(t, "calls that need a quorum fail within the deadline", func(t *testing.T) {
		client := c.dialNow(t, last)
		noQuorum := []error{context.DeadlineExceeded, etcd.ErrNoLeader}
		wantErr(t, "read", client.Read(within(t, deadline)), noQuorum...)
		_, err := client.Members(within(t, deadline))
		wantErr(t, "list members", err, noQuorum...)
		_, err = client.Alarms(within(t, deadline))
		wantErr(t, "list alarms", err, noQuorum...)
		wantErr(t, "remove", client.Remove(within(t, deadline), deadID), etcd.ErrAmbiguous)
		wantErr(t, "promote", client.Promote(within(t, deadline), deadID), etcd.ErrAmbiguous)
		wantErr(t, "move leader", client.MoveLeader(within(t, timeout), deadID), etcd.ErrNotLeader)
		peerURL, _ := c.h.Address("d")
		_, err = client.AddLearner(within(t, timeout), peerURL)
		wantErr(t, "add", err, etcd.ErrUnhealthyCluster)
	})
	step(t, "a member that starts without a quorum answers nothing", func(t *testing.T) {
		c.h.Kill(t, last)
		c.restart(t, last)
		c.checkSilent(t, last)
	})
	step(t, "with a quorum the cluster works again", func(t *testing.T) {
		c.restart(t, others[0])
		c.waitServing(t, others[0])
		c.waitServing(t, last)
		after := c.list(t, last)
		if after.ClusterID != before.ClusterID || len(after.Members) != len(before.Members) {
			t.Errorf("got %+v, want %+v", after, before)
		}
	})
}

// checkSilent checks that a member's process runs, but that clients cannot reach it.
func (c *cluster) checkSilent(t testing.TB, name string) {
	t.Helper()
	c.h.Pass(noticeTime)
	client := c.dial(t, name)
	_, err := client.Status(within(t, deadline))
	wantErr(t, "read status", err, etcd.ErrUnreachable)
	wantErr(t, "read locally", client.ReadLocal(within(t, deadline)), etcd.ErrUnreachable)
	if exit := c.h.Exited(t, name); exit != nil {
		t.Errorf("it ended: %v", exit)
	}
}

// lateInitialMember starts a cluster without one of its initial members.
func lateInitialMember(t *testing.T, c *cluster) {
	initial := c.initialCluster("a", "b", "c")
	step(t, "one of three members waits", func(t *testing.T) {
		c.start(t, "a", initial, false)
		c.checkSilent(t, "a")
	})
	step(t, "two of three members serve, and list the third with its name", func(t *testing.T) {
		c.start(t, "b", initial, false)
		c.waitServing(t, "a")
		c.waitServing(t, "b")
		if m, _ := c.member(t, "a", "c"); m.Name != "c" || m.Learner || len(m.ClientURLs) > 0 {
			t.Errorf("got %+v, want a voter named c without client URLs", m)
		}
		wantErr(t, "promote it", c.dial(t, "a").Promote(within(t, timeout), c.id(t, "a", "c")), etcd.ErrLearnerNotReady)
	})
	step(t, "the third member can start later", func(t *testing.T) {
		c.start(t, "c", initial, false)
		c.waitServing(t, "c")
		wantOK(t, "read", c.dial(t, "c").Read(within(t, timeout)))
	})
	step(t, "on an empty volume, the third member cannot start as an initial member again", func(t *testing.T) {
		c.h.Kill(t, "c")
		c.restartEmpty(t, "c", false)
		wantExit(t, c.waitExit(t, "c"), 1, "has already been bootstrapped")
	})
}

// singleMember changes the membership of a cluster that starts with one voter, also while the answers of that voter get lost.
func singleMember(t *testing.T, c *cluster) {
	c.formCluster(t, "a")
	step(t, "if the answer to adding a learner is lost, the member list still has its peer URL", func(t *testing.T) {
		client := c.dialNow(t, "a")
		c.h.Mute(t, "a", true)
		peerURL, _ := c.h.Address("b")
		_, err := client.AddLearner(within(t, deadline), peerURL)
		wantErr(t, "add", err, etcd.ErrAmbiguous)
		c.h.Mute(t, "a", false)
		if m, listed := c.member(t, "a", "b"); !listed || !m.Learner {
			t.Errorf("got %+v, want a learner", m)
		}
	})
	step(t, "if the answer to removing a member is lost, the member list shows that it was removed", func(t *testing.T) {
		id, client := c.id(t, "a", "b"), c.dialNow(t, "a")
		c.h.Mute(t, "a", true)
		wantErr(t, "remove", client.Remove(within(t, deadline), id), etcd.ErrAmbiguous)
		c.h.Mute(t, "a", false)
		if m, listed := c.member(t, "a", "b"); listed {
			t.Errorf("%+v is still listed", m)
		}
		wantErr(t, "remove again", c.dial(t, "a").Remove(within(t, timeout), id), etcd.ErrMemberNotFound)
	})
	step(t, "the last voter cannot be removed", func(t *testing.T) {
		wantErr(t, "remove", c.dial(t, "a").Remove(within(t, timeout), c.id(t, "a", "a")), etcd.ErrNotEnoughStarted)
	})
	step(t, "after a learner becomes the second voter, no other one can be added for 5 s", func(t *testing.T) {
		added := c.add(t, "a", "c")
		c.join(t, "c", "a")
		c.promote(t, "a", added.ID)
		c.checkAddIsRefusedAfterRestart(t, "a", "c")
	})
	step(t, "in a cluster of two voters, a dead voter cannot be removed", func(t *testing.T) {
		id := c.id(t, "a", "c")
		c.h.Kill(t, "c")
		c.h.Pass(noticeTime)
		wantErr(t, "remove", c.dialNow(t, "a").Remove(within(t, deadline), id), etcd.ErrAmbiguous)
	})
}
