package archive_test

import (
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
	"github.com/cozystack/etcd-operator/internal/snapshot/encryption"
)

func anyTimeline(archive.TimelineSummary) bool { return true }

// storeFourSnapshots stores 45 revisions: a segment for every five, and a snapshot at every tenth.
func (w *world) storeFourSnapshots() {
	for revision := int64(5); revision <= 45; revision += 5 {
		if w.storeUpTo(revision); revision%10 == 0 {
			w.Snapshot()
		}
	}
}

func TestPruningKeepsTheWindow(t *testing.T) {
	for name, c := range map[string]struct {
		before      time.Time
		avoid, gone []string
		locked      bool
		oldest      int64 // the last revision of the oldest segment that stays
	}{
		"the snapshot before the window is the anchor": {before: second(35), oldest: 30},
		"the window begins just before a snapshot":     {before: second(29), oldest: 20},
		"the window begins before all":                 {before: second(1), oldest: 5},
		"the anchor has failed its verification":       {before: second(35), avoid: []string{"a1-3.db"}, oldest: 20},
		"the anchor is gone":                           {before: second(35), gone: []string{"a1-3.db"}, oldest: 20},
		"the anchor is only a hidden version":          {before: second(35), gone: []string{"a1-3.db"}, locked: true, oldest: 20},
		"without a window":                             {gone: []string{"a1-1.db"}, oldest: 20},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.folder.Locked = c.locked
			w.storeFourSnapshots()
			for _, name := range c.gone {
				w.remove(name)
			}
			equal(t, must(w.a.Prune(t.Context(), c.before, c.avoid, anyTimeline)).Segments, int(c.oldest/5-1))
			equal(t, must(w.a.Prune(t.Context(), c.before, c.avoid, anyTimeline)).Segments, 0)
			for at := max(10, int(c.oldest)); at <= 45; at++ {
				check(t, w.a.Check(t.Context(), w.resolve(archive.Target{Time: second(at), Avoid: c.avoid})))
			}
		})
	}
}

// No pruner starts during a restore, but a running one goes on.
func TestPruningDuringARestoreFailsOnlyAnExpiredPoint(t *testing.T) {
	w := newWorld(t)
	w.storeFourSnapshots()
	expired := w.resolve(archive.Target{Time: second(27)})
	retained := w.resolve(archive.Target{Time: second(35)})

	must(w.a.Prune(t.Context(), second(35), nil, anyTimeline))

	check(t, w.a.Check(t.Context(), retained))
	refused(t, w.a.Check(t.Context(), expired), archive.ErrMissing, 20, 30)
}

func TestAnEarlierTimelineKeepsItsEndAndThenItsHighestRevision(t *testing.T) {
	w, first, next := newWorld(t), keysOf(newKey()), keysOf(newKey())
	w.Key = first.Current()
	w.Snapshot()
	w.storeUpTo(30)
	w.Key = next.Current()
	w.storeUpTo(40)
	w.Snapshot()
	w.storeUpTo(50)
	w.addTimeline("b2", "", 1000, 1)
	withoutKeys := w.a
	w.a.Keys = next

	equal(t, len(must(withoutKeys.Prune(t.Context(), second(2), nil, anyTimeline)).NeededKeys), 2)
	equal(t, must(withoutKeys.Prune(t.Context(), second(500), nil, anyTimeline)).NeededKeys, []encryption.KeyName{next.Current().Name()})
	w.restores(archive.Target{Timeline: "a1"}, w.Keys())

	w.remove("a1-1.db.age")
	w.remove("a1-2.db.age")
	equal(t, len(must(withoutKeys.Prune(t.Context(), time.Time{}, nil, anyTimeline)).NeededKeys), 0)
	equal(t, len(w.names("archive/a1/")), 2)
	equal(t, highestRevision(must(w.a.Timelines(t.Context()))), int64(50))
	equal(t, w.resolve(archive.Target{}).Timeline, "b2")
}
