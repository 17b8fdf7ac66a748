package etcdtest

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/etcd/etcdfake"
)

// unknownID is an ID that no member has.
const unknownID = 0xbad

// newCluster is the scenario that forms a cluster of three members, and checks their IDs, status and basic calls.
func newCluster(t *testing.T, c *cluster) {
	names := []string{"a", "b", "c"}
	c.formCluster(t, names...)
	want := map[string]uint64{}
	for _, name := range names {
		peerURL, _ := c.h.Address(name)
		want[name] = etcd.InitialMemberID(c.token, peerURL)
	}
	clusterID := etcdfake.ClusterID(want["a"], want["b"], want["c"])

	step(t, "no member can be added before the voters were connected for 5 s", func(t *testing.T) {
		c.checkAddIsRefusedAfterRestart(t, names...)
	})
	step(t, "each member lists the same IDs, names and URLs", func(t *testing.T) {
		for _, from := range names {
			c.checkList(t, from, clusterID, want)
		}
	})
	c.stepWithLeader(t, "each status contains the same IDs, leader and version", names, func(t testing.TB, leader string, _ []string) {
		for _, name := range names {
			c.checkStatus(t, name, etcd.Status{ClusterID: clusterID, MemberID: want[name], Leader: want[leader]})
		}
	})
	step(t, "each member reads, linearizably and locally", func(t *testing.T) {
		for _, name := range names {
			wantOK(t, "read", c.dial(t, name).Read(within(t, timeout)))
			wantOK(t, "read locally", c.dial(t, name).ReadLocal(within(t, timeout)))
		}
	})
	c.stepWithLeader(t, "only the leader can move leadership", names, func(t testing.TB, leader string, followers []string) {
		err := c.dial(t, followers[0]).MoveLeader(within(t, timeout), want[followers[1]])
		wantErr(t, "move leader through a follower", err, etcd.ErrNotLeader)
		wantErr(t, "move leader to an unknown member", c.dial(t, leader).MoveLeader(within(t, timeout), unknownID), etcd.ErrBadTransferee)
		wantOK(t, "move leader through the leader", c.dial(t, leader).MoveLeader(within(t, timeout), want[followers[0]]))
		if now, _ := c.roles(t, names...); now != followers[0] {
			t.Errorf("%s leads, want %s", now, followers[0])
		}
	})
	step(t, "the peer URL of a member can be changed", func(t *testing.T) {
		_, followers := c.roles(t, names...)
		c.checkPeerURLUpdate(t, followers[0], followers[1], want[followers[1]])
	})
	step(t, "an alarm is in every member's status and list", func(t *testing.T) {
		c.h.RaiseAlarm(t, "a", etcd.AlarmNoSpace)
		raised := []etcd.Alarm{{MemberID: want["a"], Type: etcd.AlarmNoSpace}}
		for _, name := range names {
			listed, err := c.dial(t, name).Alarms(within(t, timeout))
			wantOK(t, "list alarms", err)
			if known := c.status(t, name).Alarms; !slices.Equal(listed, raised) || !slices.Equal(known, raised) {
				t.Errorf("%s lists %v and knows %v, want %v", name, listed, known, raised)
			}
		}
	})
}

// checkAddIsRefusedAfterRestart restarts a voter and checks that no member can be added then. etcd refuses only for 5 s after the voter
// has connected again, so the check is repeated if the test was slower than that.
func (c *cluster) checkAddIsRefusedAfterRestart(t testing.TB, voters ...string) {
	t.Helper()
	peerURL, _ := c.h.Address("z")
	c.eventually(t, "refuse to add", func() error {
		via, others := c.roles(t, voters...)
		c.h.Kill(t, others[0])
		c.restart(t, others[0])
		c.waitServing(t, others[0])
		added, err := c.dial(t, via).AddLearner(within(t, timeout), peerURL)
		if err == nil {
			c.remove(t, via, added.ID)
			return errors.New("it was added")
		}
		wantErr(t, "add", err, etcd.ErrUnhealthyCluster)
		return nil
	})
}

func (c *cluster) checkList(t testing.TB, from string, clusterID uint64, ids map[string]uint64) {
	t.Helper()
	list := c.list(t, from)
	if list.ClusterID != clusterID || len(list.Members) != len(ids) {
		t.Errorf("%s lists %+v, want %d members of cluster %x", from, list, len(ids), clusterID)
	}
	for name, id := range ids {
		peerURL, clientURL := c.h.Address(name)
		want := etcd.Member{ID: id, Name: name, PeerURLs: []string{peerURL}, ClientURLs: []string{clientURL}}
		if !slices.ContainsFunc(list.Members, func(m etcd.Member) bool { return cmp.Equal(m, want) }) {
			t.Errorf("%s lists %+v, want %+v in it", from, list.Members, want)
		}
	}
}

func (c *cluster) checkPeerURLUpdate(t testing.TB, through, name string, id uint64) {
	t.Helper()
	own, _ := c.h.Address(name)
	used, _ := c.h.Address(through)
	to := c.dial(t, through)
	err := to.UpdatePeerURL(within(t, timeout), unknownID, "http://127.0.0.1:1")
	wantErr(t, "update the URL of an unknown member", err, etcd.ErrMemberNotFound)
	wantErr(t, "use the URL of another member", to.UpdatePeerURL(within(t, timeout), id, used), etcd.ErrPeerURLExists)
	for _, url := range []string{"https://127.0.0.1:1", own} {
		wantOK(t, "update the URL", to.UpdatePeerURL(within(t, timeout), id, url))
		listed := func(m etcd.Member) bool { return m.ID == id && slices.Equal(m.PeerURLs, []string{url}) }
		if list := c.list(t, through); !slices.ContainsFunc(list.Members, listed) {
			t.Errorf("%+v is listed, want %x at %s", list.Members, id, url)
		}
	}
}

func (c *cluster) checkStatus(t testing.TB, name string, want etcd.Status) {
	t.Helper()
	s := c.status(t, name)
	if s.ClusterID != want.ClusterID || s.MemberID != want.MemberID || s.Leader != want.Leader || s.Version != c.h.Version() {
		t.Errorf("%s says %+v, want %+v", name, s, want)
	}
	if s.Learner || s.RaftTerm == 0 || s.Revision != 1 || s.RaftAppliedIndex == 0 || len(s.Errors) > 0 {
		t.Errorf("%s says %+v", name, s)
	}
	c.checkVersionFields(t, name, s)
}

func (c *cluster) checkVersionFields(t testing.TB, name string, s etcd.Status) {
	t.Helper()
	has := featuresOf(c.h.Version())
	if (s.DBSizeQuota > 0) != has.quota {
		t.Errorf("%s says its quota is %d", name, s.DBSizeQuota)
	}
	if s.StorageVersion != "" && !has.storageVersion {
		t.Errorf("%s says its storage version is %q", name, s.StorageVersion)
	}
}

// addingLearner adds a learner and promotes it.
func addingLearner(t *testing.T, c *cluster) {
	voters := []string{"a", "b", "c"}
	c.formCluster(t, voters...)
	learnerURL, _ := c.h.Address("d")
	otherURL, _ := c.h.Address("e")
	c.h.Pass(healthInterval)
	learner := c.add(t, "a", "d")

	step(t, "the learner is listed without a name", func(t *testing.T) {
		m, listed := c.member(t, "b", "d")
		if !listed || m.ID != learner.ID || m.Name != "" || len(m.ClientURLs) > 0 || !m.Learner {
			t.Errorf("got %+v, want learner %x", m, learner.ID)
		}
	})
	c.stepWithLeader(t, "invalid changes are refused, by leader and follower", voters, func(t testing.TB, leader string, followers []string) {
		for _, via := range []string{leader, followers[0]} {
			_, err := c.dial(t, via).AddLearner(within(t, timeout), learnerURL)
			wantErr(t, "add a learner with a peer URL that is already listed", err, etcd.ErrPeerURLExists)
			_, err = c.dial(t, via).AddLearner(within(t, timeout), otherURL)
			wantErr(t, "add a second learner", err, etcd.ErrTooManyLearners)
			wantErr(t, "promote a learner that never started", c.dial(t, via).Promote(within(t, timeout), learner.ID), etcd.ErrLearnerNotReady)
			wantErr(t, "promote a voter", c.dial(t, via).Promote(within(t, timeout), c.id(t, via, "a")), etcd.ErrNotLearner)
			wantErr(t, "promote an unknown member", c.dial(t, via).Promote(within(t, timeout), unknownID), etcd.ErrMemberNotFound)
			wantErr(t, "remove an unknown member", c.dial(t, via).Remove(within(t, timeout), unknownID), etcd.ErrMemberNotFound)
			c.h.Pass(time.Second) // so that the next AddLearner gets another ID, which is a hash of the URL and the time in seconds
		}
	})
	c.stepWithLeader(t, "the learner cannot become the leader", voters, func(t testing.TB, leader string, _ []string) {
		wantErr(t, "move leader", c.dial(t, leader).MoveLeader(within(t, timeout), learner.ID), etcd.ErrBadTransferee)
	})
	step(t, "the learner starts only if its initial cluster matches the member list", func(t *testing.T) {
		c.start(t, "d", c.initialCluster("a", "b", "c", "d", "e"), true)
		wantExit(t, c.waitExit(t, "d"), 1, "member count is unequal")
		c.start(t, "d", c.initialCluster("a", "b", "e", "d"), true)
		wantExit(t, c.waitExit(t, "d"), 1, "no match found for existing member")
		c.start(t, "d", c.initialCluster("a", "b", "c", "e"), true)
		wantExit(t, c.waitExit(t, "d"), 1, "couldn't find local name")
		c.join(t, "d", voters...)
	})
	step(t, "a running learner answers only from its own state", func(t *testing.T) { c.checkLearner(t, "d", learner.ID, otherURL) })
	c.stepWithLeader(t, "the learner is not promoted while it lags", voters, func(t testing.TB, leader string, followers []string) {
		c.h.Kill(t, "d")
		wantOK(t, "put", c.h.Put(t, leader, 100))
		for _, via := range []string{leader, followers[0]} {
			wantErr(t, "promote", c.dial(t, via).Promote(within(t, timeout), learner.ID), etcd.ErrLearnerNotReady)
		}
	})
	c.stepWithLeader(t, "a follower promotes the learner that has caught up", voters, func(t testing.TB, leader string, followers []string) {
		if m, _ := c.member(t, followers[0], "d"); m.Learner {
			c.h.Kill(t, "d")
			c.restart(t, "d")
			c.promote(t, followers[0], learner.ID)
		}
		if m, _ := c.member(t, followers[0], "d"); m.Learner || m.Name != "d" {
			t.Errorf("got %+v, want a voter named d", m)
		}
		wantErr(t, "promote again", c.dial(t, leader).Promote(within(t, timeout), learner.ID), etcd.ErrNotLearner)
		c.waitServing(t, "d")
		wantOK(t, "read", c.dial(t, "d").Read(within(t, timeout)))
	})
}

func (c *cluster) checkLearner(t testing.TB, name string, id uint64, otherURL string) {
	t.Helper()
	if s := c.status(t, name); !s.Learner || s.MemberID != id || s.ClusterID != c.status(t, "a").ClusterID {
		t.Errorf("it says %+v", s)
	}
	wantOK(t, "read locally", c.dial(t, name).ReadLocal(within(t, timeout)))
	wantErr(t, "read", c.dial(t, name).Read(within(t, timeout)), etcd.ErrLearnerRefuses)
	_, err := c.dial(t, name).Members(within(t, timeout))
	wantErr(t, "list members", err, etcd.ErrLearnerRefuses)
	_, err = c.dial(t, name).Alarms(within(t, timeout))
	wantErr(t, "list alarms", err, etcd.ErrLearnerRefuses)
	_, err = c.dial(t, name).AddLearner(within(t, timeout), otherURL)
	wantErr(t, "add", err, etcd.ErrLearnerRefuses)
	wantErr(t, "remove", c.dial(t, name).Remove(within(t, timeout), id), etcd.ErrLearnerRefuses)
	wantErr(t, "promote", c.dial(t, name).Promote(within(t, timeout), id), etcd.ErrLearnerRefuses)
	wantErr(t, "move leader", c.dial(t, name).MoveLeader(within(t, timeout), id), etcd.ErrLearnerRefuses)
}

func wantExit(t testing.TB, got etcdfake.Exit, code int, message string) {
	t.Helper()
	if got.Code != code || !strings.Contains(got.Message, message) {
		t.Errorf("got %v, want exit code %d and %q", &got, code, message)
	}
}
