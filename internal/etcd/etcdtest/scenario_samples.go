package etcdtest

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/internal/etcd"
)

// sampling is the scenario for PeerReader.Sample: the difference between two samples shows how a member does.
func sampling(t *testing.T, c *cluster) {
	names := []string{"a", "b", "c"}
	c.syncs = true
	c.formCluster(t, names...)
	_, followers := c.roles(t, names...)
	ids := map[string]uint64{}
	for _, name := range names {
		ids[name] = c.id(t, "a", name)
	}

	step(t, "the counters grow with writes", func(t *testing.T) { c.wantWritesCounted(t, "a") })
	step(t, "a member counts its CPU time and its fast syncs", func(t *testing.T) {
		c.waitSample(t, "a", func(s etcd.Sample) bool {
			return c.h.Put(t, "a", 1) == nil && s.CPUTime > 0 && s.FastSyncs > 0 && s.FastSyncs <= s.Syncs
		})
	})
	step(t, "each member counts the messages and round trips of the others", func(t *testing.T) {
		c.waitSample(t, "a", func(s etcd.Sample) bool {
			isKnown := func(id uint64) bool { return s.Trips[id] > 0 && s.TripTime[id] > 0 }
			return isKnown(ids["b"]) && isKnown(ids["c"]) && s.Received[ids["b"]]+s.Received[ids["c"]] > 0
		})
	})
	frozen, other := followers[0], followers[1]
	rest := without(names, frozen)
	step(t, "the leader receives nothing from a frozen member", func(t *testing.T) {
		c.h.Freeze(t, frozen)
		c.waitOnlyHeard(t, ids, frozen, rest)
		_, err := c.h.Peers().Sample(within(t, deadline), etcd.Target{Endpoint: c.h.MetricsAddress(frozen)})
		wantErr(t, "sample the frozen member", err, etcd.ErrUnreachable)
	})
	step(t, "a member without a quorum answers, has no leader, and counts late reads", func(t *testing.T) {
		before := c.sample(t, other)
		c.h.Kill(t, frozen)
		c.h.Kill(t, without(rest, other)[0])
		client := c.dial(t, other)
		c.waitSample(t, other, func(s etcd.Sample) bool {
			return client.Read(within(t, deadline)) != nil && !s.HasLeader && s.LateReads > before.LateReads
		})
	})
	step(t, "another process has another start", func(t *testing.T) {
		before := c.sample(t, other)
		c.h.Kill(t, other)
		c.restart(t, other)
		c.waitSample(t, other, func(s etcd.Sample) bool { return s.Started.After(before.Started) })
	})
}

func without(names []string, name string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(other string) bool { return other == name })
}

func (c *cluster) wantWritesCounted(t testing.TB, name string) {
	t.Helper()
	const keys = 5
	before := c.sample(t, name)
	c.eventually(t, "write", func() error { return c.h.Put(t, name, keys) })
	c.waitSample(t, name, func(s etcd.Sample) bool {
		hasEntries := s.Logged >= before.Logged+keys && s.Applied >= before.Applied+keys
		hasSyncs := s.Syncs > before.Syncs && s.SyncTime > before.SyncTime && s.Commits > before.Commits && s.CommitTime > before.CommitTime
		return hasEntries && hasSyncs && s.HasLeader && s.Elections > 0 && s.Started.Equal(before.Started) && !s.Occupied && !s.Scanning
	})
}

// waitOnlyHeard waits for a second in which the leader of two members hears the other one, and not the silent member.
func (c *cluster) waitOnlyHeard(t testing.TB, ids map[string]uint64, silent string, two []string) {
	t.Helper()
	c.eventually(t, "stop hearing "+silent, func() error {
		leader, followers := c.roles(t, two...)
		before := c.sample(t, leader).Received
		c.h.Pass(time.Second)
		after := c.sample(t, leader).Received
		if heard := ids[followers[0]]; after[heard] <= before[heard] || after[ids[silent]] != before[ids[silent]] {
			return fmt.Errorf("%s had received %v, and now has %v", leader, before, after)
		}
		return nil
	})
}

func (c *cluster) sample(t testing.TB, name string) etcd.Sample {
	t.Helper()
	return c.waitSample(t, name, func(etcd.Sample) bool { return true })
}

// waitSample waits for a sample of a member that passes a test.
func (c *cluster) waitSample(t testing.TB, name string, is func(etcd.Sample) bool) (s etcd.Sample) {
	t.Helper()
	c.eventually(t, "get the expected sample of "+name, func() (err error) {
		s, err = c.h.Peers().Sample(within(t, timeout), etcd.Target{Endpoint: c.h.MetricsAddress(name)})
		if err == nil && !is(s) {
			err = fmt.Errorf("got %+v", s)
		}
		return err
	})
	return s
}
