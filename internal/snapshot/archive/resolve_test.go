package archive_test

import (
	"context"
	"iter"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive/archivetest"
	"github.com/cozystack/etcd-operator/internal/snapshot/store"
	"github.com/cozystack/etcd-operator/internal/snapshot/store/storetest"
)

func TestATargetOutsideTheWindowsNamesTheNearestPoints(t *testing.T) {
	w := newWorld(t)
	w.storeUpTo(3)
	w.refuses(archive.Target{}, archive.ErrBeforeStart)
	w.Snapshot()
	w.storeUpTo(10)
	w.writeUpTo(15)
	w.Lose()
	w.storeUpTo(20)
	w.refuses(archive.Target{}, archive.ErrGap, 10) // never silently less than the end
	w.Snapshot()
	w.storeUpTo(25)
	w.remove(w.storeUpTo(30).Name)
	w.storeUpTo(35)
	w.Snapshot()
	w.storeUpTo(40)
	for at, want := range map[int]struct {
		cause   error
		nearest []int64
	}{
		2:  {archive.ErrBeforeStart, []int64{3}},
		11: {archive.ErrGap, []int64{10, 20}}, 19: {archive.ErrGap, []int64{10, 20}},
		26: {archive.ErrMissing, []int64{25, 35}}, 34: {archive.ErrMissing, []int64{25, 35}},
		41: {archive.ErrAfterEnd, []int64{40}},
	} {
		w.refuses(archive.Target{Revision: int64(at)}, want.cause, want.nearest...)
		w.refuses(archive.Target{Time: second(at)}, want.cause, want.nearest...)
	}
	w.refuses(archive.Target{Timeline: "ff"}, archive.ErrNoTimeline)
	w.a.Folder = &storetest.Memory{}
	w.refuses(archive.Target{}, archive.ErrEmpty)
}

func TestAnotherArchiverFillsAGapWhateverItsClockSays(t *testing.T) {
	w := newWorld(t)
	w.Snapshot()
	w.storeUpTo(5)
	missed := w.writeUpTo(10)
	w.Lose()
	w.storeUpTo(15)
	for i := range missed {
		missed[i].Time = missed[i].Time.AddDate(0, 0, -1)
	}
	w.storeAgain(missed)
	w.restores(archive.Target{}, w.Keys())
	equal(t, len(must(w.a.History(t.Context(), "a1")).Gaps), 0)
}

func TestATimeWithoutAnArchiverIsRefusedWithTheRevisionsToChoose(t *testing.T) {
	w := newWorld(t)
	w.Snapshot()
	w.storeUpTo(5)
	w.Now = second(30)
	w.Flush()
	w.Now, w.Tick, w.Delayed = second(20_000), 0, true
	w.storeUpTo(8)
	w.writeUpTo(10)
	w.Tick, w.Delayed = time.Second, false
	w.storeUpTo(15)
	equal(t, w.resolve(archive.Target{Time: second(20)}).Revision, int64(5))
	equal(t, w.resolve(archive.Target{Time: second(20_001)}).Revision, int64(11))
	_, err := w.a.Resolve(t.Context(), archive.Target{Time: second(31)})
	refused(t, err, archive.ErrUncovered, 5, 10)
	for revision := int64(5); revision <= 10; revision++ {
		w.restore(archive.Target{Revision: revision})
	}
}

// addTimeline adds a timeline with ten changes.
func (w *world) addTimeline(id, parent string, at int, revision int64) {
	s := archivetest.New(w.t, w.folder, archive.Timeline{ID: id, Parent: parent, Start: second(at)})
	s.StartAt(revision)
	s.Snapshot()
	s.Generate(10, 3, 4)
}

func TestATimelineIsChosenOnlyIfThereIsNoDoubt(t *testing.T) {
	w := newWorld(t)
	w.Snapshot()
	w.storeUpTo(10)
	chosen := func(target archive.Target) string { return w.resolve(target).Timeline }

	w.addTimeline("b2", "a1", 100, 5000)
	equal(t, []string{chosen(archive.Target{}), chosen(archive.Target{Time: second(5)}), chosen(archive.Target{Revision: 5001})},
		[]string{"b2", "a1", "b2"})
	w.refuses(archive.Target{Time: second(50)}, archive.ErrGap, 10, 5000)

	w.Now = second(300) // the first cluster has never stopped
	w.storeUpTo(20)
	w.refuses(archive.Target{}, archive.ErrAmbiguous)
	w.refuses(archive.Target{Time: second(105)}, archive.ErrAmbiguous)

	w.addTimeline("c3", "", 1000, 1) // an empty cluster
	for _, target := range []archive.Target{{}, {Time: second(1005)}, {Revision: 5}} {
		w.refuses(target, archive.ErrAmbiguous)
		target.Timeline = "c3"
		equal(t, chosen(target), "c3")
	}
	equal(t, highestRevision(must(w.a.Timelines(t.Context()))), int64(5010))

	archivetest.New(t, w.folder, archive.Timeline{ID: "d4", Parent: "c3", Start: second(2000)})
	w.refuses(archive.Target{}, archive.ErrBeforeStart, 20, 5010, 11)
}

func TestTheBucketAloneIsEnoughAfterLockedObjectsWereDeleted(t *testing.T) {
	w := newWorld(t)
	w.folder.Locked, w.Spec = true, &v1alpha2.EtcdClusterSpec{Version: "3.6.16"}
	w.Snapshot()
	w.storeUpTo(10)
	for _, name := range w.names("") {
		w.remove(name)
	}
	w.restores(archive.Target{}, w.Keys())
	equal(t, must(w.resolve(archive.Target{}).Record.ClusterSpec()).Version, "3.6.16")
	equal(t, must(w.a.History(t.Context(), "a1")).Hidden, 1)
}

func TestAnOlderSnapshotReplacesOneThatIsGoneOrDamaged(t *testing.T) {
	w := newWorld(t)
	for revision := range int64(4) {
		w.Snapshot()
		w.storeUpTo(3 + revision)
	}
	w.remove("a1-4.db")
	w.replace(w.names("archive/a1/base/")[2], []byte("{"))
	w.replace("a1-2.db", w.read("a1-1.db"))
	for _, name := range []string{"archive/a1/timeline.json", "archive/README", "archive/a1/log/2026-12-27T09/.DS_Store"} {
		w.replace(name, []byte("?"))
	}
	w.refuses(archive.Target{}, archive.ErrDamaged)
	w.restores(archive.Target{Avoid: []string{"a1-2.db"}}, w.Keys())
	w.replace("archive/a1/timeline.json", []byte(`{"format": 2, "start": 7}`))
	w.refuses(archive.Target{}, archive.ErrNewerFormat)
}

func TestASnapshotThatTheReaderAvoidsIsTheLastResort(t *testing.T) {
	w := newWorld(t)
	for revision := range int64(2) {
		w.Snapshot()
		w.storeUpTo(3 + revision)
	}
	w.a.Reader.Avoid = []string{"a1-2.db"}
	equal(t, w.resolve(archive.Target{}).Base.Snapshot.Name, "a1-1.db")
	w.restores(archive.Target{}, w.Keys())
	w.remove("a1-1.db")
	equal(t, w.resolve(archive.Target{}).Base.Snapshot.Name, "a1-2.db")
}

func TestALaterSegmentWithdrawsTheEnd(t *testing.T) {
	w := newWorld(t)
	w.Snapshot()
	from := w.storeUpTo(5).Point()
	w.Writer.MarkEnd()
	for _, want := range []bool{true, false} {
		w.Flush()
		equal(t, []bool{w.resolve(archive.Target{}).Ended, must(w.a.Continue(t.Context(), from)).Ended}, []bool{want, want})
	}
}

// countingFolder counts the listed segments.
type countingFolder struct {
	store.Folder
	listed atomic.Int64
}

func (f *countingFolder) List(ctx context.Context, l store.Listing) iter.Seq2[store.Object, error] {
	for o := range f.Folder.List(ctx, l) { //nolint:errcheck // in memory
		if _, isSegment := archive.ParseSegment(o); isSegment {
			f.listed.Add(1)
		}
	}
	return f.Folder.List(ctx, l)
}

func TestDiscoveryListsOnlyAFewHoursOfAWeek(t *testing.T) {
	const perHour = 4
	w := newWorld(t)
	w.Tick = time.Hour / perHour
	var end archive.Point
	for i := range 7 * 24 * perHour {
		if i%(6*perHour) == 0 {
			w.Snapshot()
		}
		end = w.storeUpTo(w.Revision + 1).Point()
	}
	counter := &countingFolder{Folder: w.folder}
	w.a.Folder = counter
	listsAtMost := func(hours, got, want int64) {
		t.Helper()
		if n := counter.listed.Swap(0); n > hours*perHour || got != want {
			t.Errorf("listed %d segments, and found revision %d", n, got)
		}
	}
	listsAtMost(2, highestRevision(must(w.a.Timelines(t.Context()))), end.Revision)
	listsAtMost(1, must(w.a.Continue(t.Context(), end)).Revision, end.Revision)
	listsAtMost(11, w.resolve(archive.Target{}).Revision, end.Revision)
	listsAtMost(11, w.resolve(archive.Target{Revision: 300}).Revision, 300)
	listsAtMost(11, w.resolve(archive.Target{Time: start.Add(50 * time.Hour)}).Revision, 200)
}

func highestRevision(timelines []archive.TimelineSummary) (highest int64) {
	for _, o := range timelines {
		highest = max(highest, o.HighestRevision())
	}
	return highest
}

func TestASurveyFindsALostSegmentWithoutListingTheWholeWeek(t *testing.T) {
	w := newWorld(t)
	w.Tick = time.Hour / 2
	var segments []archive.Segment
	for hour := range 7 * 24 {
		if hour%6 == 0 {
			w.Snapshot()
		}
		segments = append(segments, w.storeUpTo(w.Revision+1), w.storeUpTo(w.Revision+1))
	}
	counter := &countingFolder{Folder: w.folder}
	in, survey := archive.Archive{Folder: counter}, archive.Survey{Timeline: "a1"}
	check(t, survey.Update(t.Context(), in))
	equal(t, survey.Coverage(w.Revision).NeedsSnapshot, int64(0))

	lost := segments[len(segments)-8]
	w.remove(lost.Name)
	counter.listed.Store(0)
	survey.InvalidateRecent()
	check(t, survey.Update(t.Context(), in))
	equal(t, survey.Coverage(w.Revision).NeedsSnapshot, lost.Last)
	if n := counter.listed.Load(); n > 2*8 {
		t.Errorf("listed %d segments, which is more than eight hours", n)
	}
}
