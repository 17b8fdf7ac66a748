package archiver

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
	"github.com/cozystack/etcd-operator/internal/snapshot/store"
)

const fatalRevision = 6

// idleFeed is a cluster whose last revision kills an archiver.
type idleFeed struct {
	etcd.Feed
	watchedFrom chan int64
}

func (idleFeed) Revision(context.Context) (int64, error) { return fatalRevision, nil }

func (idleFeed) Leases(context.Context) ([]int64, error) { return nil, etcd.ErrUnreachable }

func (idleFeed) Status(context.Context) (etcd.Status, error) {
	return etcd.Status{}, etcd.ErrUnreachable
}

func (f idleFeed) Watch(_ context.Context, from int64, _ int, _ func([]etcd.Event) error) error {
	f.watchedFrom <- from
	return etcd.ErrUnreachable
}

func TestNoWatchAsksAgainForARevisionThatKillsTheArchiver(t *testing.T) {
	for _, archived := range []int64{fatalRevision - 1, fatalRevision} {
		a := &Archiver{Timeline: archive.Timeline{ID: "a"}, Limits: DefaultLimits(), Clock: time.Now}
		a.Open = func() (archive.Archive, error) { return archive.Archive{}, store.ErrUnreachable }
		var err error
		if a.spool, err = openSpool(t.TempDir(), a.Limits.SpoolBytes); err != nil {
			t.Fatal(err)
		}
		a.recorder = &recorder{Archiver: a}
		a.recorder.beginAt(archive.Point{Timeline: "a", Revision: archived})
		feed := idleFeed{watchedFrom: make(chan int64, 1)}
		s := &session{watcher: newWatcher(a), feed: feed}
		for s.keepsCrashing = true; err == nil; {
			err = s.follow(t.Context())
		}
		if !errors.Is(err, etcd.ErrUnreachable) {
			t.Fatal(err)
		}
		if from := <-feed.watchedFrom; from != 0 {
			t.Errorf("with revision %d in the archive, the watch begins at %d", archived, from)
		}
	}
}
