package archive_test

import (
	"context"
	"fmt"
	"iter"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
	"github.com/cozystack/etcd-operator/internal/snapshot/encryption"
	"github.com/cozystack/etcd-operator/internal/snapshot/store"
	"github.com/cozystack/etcd-operator/internal/snapshot/store/storetest"
)

// hourCounter counts the listings of an hour's segments.
type hourCounter struct {
	store.Folder
	listed atomic.Int64
}

func (c *hourCounter) List(ctx context.Context, l store.Listing) iter.Seq2[store.Object, error] {
	if strings.Contains(l.Prefix, "/log/2") {
		c.listed.Add(1)
	}
	return c.Folder.List(ctx, l)
}

// The bucket keeps the versions of 20 days, and the window has one day.
func TestPruningSkipsTheHoursThatItHasEmptied(t *testing.T) {
	const hours, window = 20 * 24, 24
	folder := &hourCounter{Folder: &storetest.Memory{Locked: true}}
	hour := func(n int) time.Time { return time.Date(2027, 1, 1, n, 0, 0, 0, time.UTC) }
	for n := range hours {
		name := fmt.Sprintf("archive/a1/log/%s-%d-%d-w.seg.zst", hour(n).Format("2006-01-02T15/20060102T150405.000Z"), n+1, n+2)
		check(t, folder.Put(t.Context(), name, []byte("x")))
	}
	a := archive.Archive{Folder: folder}
	must(a.Prune(t.Context(), hour(hours-window-1), nil, anyTimeline))
	folder.listed.Store(0)
	equal(t, must(a.Prune(t.Context(), hour(hours-window), nil, anyTimeline)).Segments, 1)
	if listed := folder.listed.Load(); listed > 2*window {
		t.Errorf("it listed %d hours, although only %d have segments", listed, window+1)
	}
}

func TestPruningNamesTheKeyOfAnHourThatWasDeletedByHand(t *testing.T) {
	w, keys := newWorld(t), keysOf(newKey())
	w.folder.Locked = true
	w.Key = keys.Current()
	w.Snapshot()
	w.storeUpTo(30)
	for _, name := range w.names("archive/a1/log/") {
		w.remove(name)
	}
	equal(t, must(w.a.Prune(t.Context(), time.Time{}, nil, anyTimeline)).NeededKeys, []encryption.KeyName{keys.Current().Name()})
}
