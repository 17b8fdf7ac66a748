package etcdtest

import (
	"errors"
	"fmt"
	"testing"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/paging"
)

// comparingPages is the scenario that checks which keys a page has, and what its hash depends on.
func comparingPages(t *testing.T, c *cluster) {
	c.formCluster(t, "a", "b", "c")
	wantOK(t, "put", c.h.Put(t, "a", 10))
	all := paging.Page{Limit: 100, Revision: 11}
	intact := c.hashPage(t, "a", all)

	step(t, "a page ends at its limit, its range or its revision, and counts the rest of the range", func(t *testing.T) {
		for page, want := range map[paging.Page]paging.Result{
			{Limit: 3, Revision: 11}:                                 {Last: "key-2", Left: 7},
			{From: "key-2\x00", To: "key-7", Limit: 3, Revision: 11}: {Last: "key-5", Left: 1},
			{Limit: 100, Revision: 3}:                                {Last: "key-1"},
			{From: "z", Limit: 1, Revision: 11}:                      {},
		} {
			got := c.hashPage(t, "b", page)
			page.Stream = true
			other := c.hashPage(t, "c", page)
			other.Streamed = false
			if got.Last != want.Last || got.Left != want.Left || got != other {
				t.Errorf("%+v: got %+v", page, got)
			}
		}
	})
	step(t, "a future revision has no page", func(t *testing.T) {
		_, err := c.dial(t, "a").HashPage(within(t, timeout), paging.Page{Limit: 1, Revision: 12})
		wantErr(t, "hash a page", err, etcd.ErrFutureRevision)
	})
	step(t, "a compaction ends earlier revisions, and changes no hash", func(t *testing.T) {
		c.h.Compact(t, "a", 11)
		_, err := c.dial(t, "a").HashPage(within(t, timeout), paging.Page{Limit: 1, Revision: 10})
		wantErr(t, "hash a page", err, etcd.ErrCompacted)
		if got := c.hashPage(t, "a", all); got != intact {
			t.Errorf("got %+v, want %+v", got, intact)
		}
	})
	step(t, "a changed value changes the hash, also while the alarm CORRUPT is raised", func(t *testing.T) {
		c.corrupt(t, "b")
		c.h.RaiseAlarm(t, "b", etcd.AlarmCorrupt)
		if c.hashPage(t, "b", all).Hash == intact.Hash || c.hashPage(t, "c", all) != intact {
			t.Error("the hashes do not show that only b has other data")
		}
	})
}

// hashPage waits until the member has reached the revision.
func (c *cluster) hashPage(t testing.TB, name string, page paging.Page) (hash etcd.PageHash) {
	t.Helper()
	var err error
	c.eventually(t, name+" reach the revision", func() error {
		hash, err = c.dial(t, name).HashPage(within(t, timeout), page)
		if errors.Is(err, etcd.ErrFutureRevision) {
			return err
		}
		return nil
	})
	wantOK(t, fmt.Sprint("hash a page of ", name), err)
	return hash
}
