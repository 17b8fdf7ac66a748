package archiver

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive/archivetest"
	"github.com/cozystack/etcd-operator/internal/snapshot/store"
	"github.com/cozystack/etcd-operator/internal/snapshot/store/storetest"
)

// leasingFeed is a cluster without writes. Its leases are the numbers from first to last.
type leasingFeed struct {
	etcd.Feed
	first, last int64
}

func (*leasingFeed) Revision(context.Context) (int64, error)          { return 1, nil }
func (*leasingFeed) GrantedTTL(context.Context, int64) (int64, error) { return 60, nil }

func (f *leasingFeed) Leases(context.Context) (ids []int64, _ error) {
	for id := f.first; id <= f.last; id++ {
		ids = append(ids, id*2654435761)
	}
	return ids, nil
}

func newSession(t *testing.T, feed etcd.Feed, clock func() time.Time) *session {
	t.Helper()
	a := &Archiver{Timeline: archive.Timeline{ID: "a"}, Limits: DefaultLimits(), Clock: clock, Scratch: t.TempDir()}
	a.Open = func() (archive.Archive, error) { return archive.Archive{}, store.ErrUnreachable }
	a.recorder = &recorder{Archiver: a}
	a.recorder.beginAt(archive.Point{Timeline: "a", Revision: 1})
	return &session{watcher: newWatcher(a), feed: feed}
}

func TestAFewChangesDoNotStoreAllLeasesAgain(t *testing.T) {
	now, feed := time.Now(), &leasingFeed{first: 1, last: 5000}
	s := newSession(t, feed, func() time.Time { return now })
	sample := func() int {
		now = now.Add(s.Limits.Sample)
		feed.first += 10
		feed.last += 10
		if err := s.syncLeases(t.Context()); err != nil {
			t.Fatal(err)
		}
		_, data, err := s.recorder.writer.Seal(now, "")
		if err != nil {
			t.Fatal(err)
		}
		return len(data)
	}
	sample()
	lists := 0
	for range 400 {
		if sample() > 5000 {
			lists++
		}
	}
	if lists < 1 || lists > 2 {
		t.Errorf("all leases were stored %d times in about an hour", lists)
	}
}

// The time of a base is later than its content, so a restore skips the segment in which the archiver has found the lease.
func TestAKeyKeepsALeaseThatWasGrantedWhileTheBaseWasTaken(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	folder, feed := &storetest.Memory{}, &leasingFeed{first: 1, last: 1}
	in, source := archive.Archive{Folder: folder}, archivetest.New(t, folder, archive.Timeline{ID: "a"})
	s := newSession(t, feed, func() time.Time { return source.Now })
	s.recorder.writer = source.Writer
	must(s.syncLeases(t.Context()))
	source.Flush()
	source.Now = source.Now.Add(time.Second)
	file := source.Snapshot()

	ids, _ := feed.Leases(t.Context())
	var lookups errgroup.Group
	s.prepare(t.Context(), must, &lookups, []etcd.Event{{Key: []byte("a"), ModRevision: 2, Lease: ids[0]}}).leases.Wait()
	source.Txn(archivetest.Op{Key: "a", Lease: ids[0]})
	source.Flush()

	plan, err := in.Resolve(t.Context(), archive.Target{})
	must(err)
	_, got, err := in.ReadKeys(t.Context(), plan, file, func([]byte) bool { return true })
	if want := []archive.Lease{{ID: ids[0], TTL: 60}}; err != nil || !slices.Equal(got, want) {
		t.Errorf("got the leases %v, %v; want %v", got, err, want)
	}
	s.prepare(t.Context(), must, &lookups, []etcd.Event{{Key: []byte("b"), ModRevision: 3, Lease: ids[0]}})
	if !source.Writer.IsEmpty() {
		t.Error("the second key has stored the lease again")
	}
}

func TestAQuickSnapshotIsSoonFollowedByTheNext(t *testing.T) {
	s := newSession(t, &leasingFeed{}, time.Now)
	s.Limits.SnapshotPause = time.Hour
	s.Download = func(context.Context, Member, string) error { return etcd.ErrUnreachable }
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	for range 2 {
		if err := s.catchUp(ctx, etcd.ErrTooLarge); !errors.Is(err, etcd.ErrUnreachable) {
			t.Fatal(err)
		}
	}
}
