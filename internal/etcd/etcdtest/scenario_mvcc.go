package etcdtest

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/internal/etcd"
)

// threeChecks is the time of three checks after compactions.
const threeChecks = 3 * time.Second

// repeatedHashing shows the behaviour in docs/design/compaction.md. If its second step fails with a new version, etcd may have ended it.
func repeatedHashing(t *testing.T, c *cluster) {
	const keys = 500
	names := []string{"a", "b", "c"}
	c.checkAtCompaction = true
	c.formCluster(t, names...)
	c.lead(t, "a", names)

	step(t, "members count keys, puts and compactions", func(t *testing.T) {
		c.eventually(t, "write", func() error { return c.h.Put(t, "a", keys) })
		c.eventually(t, "overwrite", func() error { return c.h.Put(t, "a", 10) })
		c.waitMVCC(t, "a", func(s etcd.MVCC) bool { return s.Keys == keys && s.Puts == s.Revision-1 && s.CompactRevision == 0 })
		c.h.Compact(t, "a", keys)
		c.waitCompacted(t, names, keys)
	})
	step(t, "a former leader hashes its database at each check after its restart", func(t *testing.T) {
		c.restartUnder(t, "a", "b", names)
		c.waitMVCC(t, "a", func(s etcd.MVCC) bool { return s.FullHashes >= 3 && s.CompactionsBegun == 0 && s.HashCallsBegun == 0 })
	})
	step(t, "that pauses while it leads", func(t *testing.T) {
		c.lead(t, "a", names)
		c.eventually(t, "stop hashing", func() error { return c.staysWithoutHashing(t, "a") })
		c.lead(t, "b", names)
		before := c.fullHashes(t, "a")
		c.waitMVCC(t, "a", func(s etcd.MVCC) bool { return s.FullHashes > before })
	})
	step(t, "two overlapping compactions end it at once", func(t *testing.T) {
		c.change(t, "compact twice", func(ctx context.Context) error { return c.dial(t, "b").CompactTwice(ctx, keys+2) }, etcd.ErrCompacted)
		c.waitMVCC(t, "a", func(s etcd.MVCC) bool { return s.CompactRevision == keys+2 })
		wantOK(t, "wait for checks", c.staysWithoutHashing(t, "a"))
		c.waitCompacted(t, names, keys+2)
	})
	step(t, "after them, the restart of a leader causes no full hash", func(t *testing.T) {
		c.restartUnder(t, "b", "c", names)
		c.h.Pass(threeChecks)
		if n, alarms := c.fullHashes(t, "b"), c.status(t, "c").Alarms; n > 0 || len(alarms) > 0 {
			t.Errorf("got %d full hashes and the alarms %v", n, alarms)
		}
	})
	step(t, "the check still finds damage", func(t *testing.T) {
		c.h.End(t, "a")
		c.h.Corrupt(t, "a")
		c.restart(t, "a")
		c.waitServing(t, "a")
		c.change(t, "compact twice", func(ctx context.Context) error { return c.dial(t, "c").CompactTwice(ctx, keys+4) }, etcd.ErrCompacted)
		c.eventually(t, "raise CORRUPT", func() error {
			if s := c.status(t, "c"); len(s.Alarms) == 0 {
				return fmt.Errorf("got %+v", s)
			}
			return nil
		})
	})
}

// lead makes one of the named members the leader.
func (c *cluster) lead(t testing.TB, name string, names []string) {
	t.Helper()
	c.eventually(t, "move leadership to "+name, func() error {
		leader, _ := c.roles(t, names...)
		if leader == name {
			return nil
		}
		return c.dial(t, leader).MoveLeader(within(t, healthInterval), c.id(t, leader, name))
	})
}

// restartUnder restarts a member. The leader gets its role while that member is down, and so cannot finish a check.
func (c *cluster) restartUnder(t testing.TB, name, leader string, names []string) {
	t.Helper()
	c.h.Kill(t, name)
	c.lead(t, leader, without(names, name))
	c.restart(t, name)
	c.waitServing(t, name)
}

func (c *cluster) waitCompacted(t testing.TB, names []string, revision int64) {
	t.Helper()
	for _, name := range names {
		c.waitMVCC(t, name, func(s etcd.MVCC) bool {
			return s.CompactRevision == revision && s.CompactionsBegun > 0 && s.CompactionsEnded == s.CompactionsBegun
		})
	}
	c.h.Pass(time.Second) // the end is stored with the next commit
}

func (c *cluster) staysWithoutHashing(t testing.TB, name string) error {
	t.Helper()
	before := c.fullHashes(t, name)
	c.h.Pass(threeChecks)
	if n := c.fullHashes(t, name) - before; n > 0 {
		return fmt.Errorf("%s has hashed its database %d times", name, n)
	}
	return nil
}

func (c *cluster) fullHashes(t testing.TB, name string) int64 {
	t.Helper()
	return c.waitMVCC(t, name, func(etcd.MVCC) bool { return true }).FullHashes
}

func (c *cluster) waitMVCC(t testing.TB, name string, is func(etcd.MVCC) bool) (s etcd.MVCC) {
	t.Helper()
	c.eventually(t, "get the expected metrics of "+name, func() (err error) {
		s, err = c.h.Peers().MVCC(within(t, timeout), etcd.Target{Endpoint: c.h.MetricsAddress(name)})
		if err == nil && !is(s) {
			err = fmt.Errorf("got %+v", s)
		}
		return err
	})
	return s
}
