package archive_test

import (
	"context"
	"fmt"
	"iter"
	"strings"
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive/archivetest"
	"github.com/cozystack/etcd-operator/internal/snapshot/store"
	"github.com/cozystack/etcd-operator/internal/snapshot/store/storetest"
)

// live adds a timeline with a snapshot at its start, and a write at second end.
func (w *world) live(timeline archive.Timeline, revision int64, end int) {
	s := archivetest.New(w.t, w.folder, timeline)
	s.StartAt(revision)
	s.Snapshot()
	s.Now = second(end - 1)
	s.Put("key", timeline.ID)
	s.Flush()
}

func TestTheEndIsChosenOnlyIfItContinuesAllOthers(t *testing.T) {
	first := archive.Timeline{ID: "b", UID: "first", Start: second(0)} // it ends at revision 11
	next := archive.Timeline{ID: "c", UID: "second", Parent: "b", ParentRevision: 11, Start: second(200)}
	for name, tc := range map[string]struct {
		third    archive.Timeline
		isChosen bool
	}{
		"restored from the end":          {archive.Timeline{UID: "third", Parent: "c", ParentRevision: 101}, true},
		"restored in place":              {archive.Timeline{UID: "second", Parent: "b", ParentRevision: 10}, true},
		"back from another site":         {archive.Timeline{Parent: "e", Ancestors: []archive.Point{{Timeline: "c", Revision: 101}}}, true},
		"from an old snapshot":           {archive.Timeline{UID: "third", Parent: "c", ParentRevision: 100}, false},
		"from the bootstrap of the last": {archive.Timeline{UID: "third", Parent: "b", ParentRevision: 11}, false},
		"from an unknown cluster":        {archive.Timeline{UID: "third", Parent: "e"}, false},
	} {
		t.Run(name, func(t *testing.T) {
			w := newEmptyWorld(t)
			w.live(first, 10, 100)
			w.live(next, 100, 5000)
			tc.third.ID, tc.third.Start = "d", start.Add(2*time.Hour)
			w.live(tc.third, 1000, 9000)
			if p := w.resolve(archive.Target{CurrentTimeline: "d"}); p.Timeline != "d" || (len(p.PassedOver) == 0) != tc.isChosen {
				t.Errorf("the cluster's own end is %s, and passes over %v", p.Point, p.PassedOver)
			}
			if !tc.isChosen {
				w.refuses(archive.Target{}, archive.ErrAmbiguous)
				return
			}
			equal(t, w.resolve(archive.Target{}).Timeline, "d")
		})
	}
}

func newEmptyWorld(t *testing.T) *world {
	folder := &storetest.Memory{}
	return &world{t: t, folder: folder, a: archive.Archive{Folder: folder}}
}

// Two Kubernetes clusters have the same manifests.
func TestNamesakesInOnePrefixStayApart(t *testing.T) {
	w := newEmptyWorld(t)
	w.live(archive.Timeline{ID: "a", Name: "demo", UID: "staging", Start: second(0)}, 10, 6000)
	w.live(archive.Timeline{ID: "b", Name: "demo", UID: "production", Start: second(100)}, 10, 5000)
	w.refuses(archive.Target{Time: second(5010)}, archive.ErrAmbiguous)
	w.refuses(archive.Target{Time: second(5010), CurrentTimeline: "b"}, archive.ErrAmbiguous)
	equal(t, w.resolve(archive.Target{Time: second(4000), CurrentTimeline: "b"}).Timeline, "b")

	all := must(w.a.Timelines(t.Context()))
	rival, found := archive.ConcurrentWriter(all, "b", second(6000))
	equal(t, []any{rival.ID, found}, []any{"a", true})
	for _, owner := range []archive.Owner{{Name: "demo", UID: "production"}, {Name: "demo", Timelines: []string{"b"}}} {
		isOwn := owner.Among(all)
		equal(t, []bool{isOwn(all[0]), isOwn(all[1])}, []bool{false, true})
	}
}

func TestATimeThatAWrongClockHasCoveredIsRefused(t *testing.T) {
	w := newWorld(t)
	now := second(5)
	w.folder.Now = func() time.Time { return now }
	w.Snapshot()
	w.storeUpTo(5)
	w.Now, now = start.Add(8*time.Hour), second(30)
	w.Flush()
	w.storeUpTo(20)
	_, err := w.a.Resolve(t.Context(), archive.Target{Time: second(60)})
	refused(t, err, archive.ErrUncovered, 5, 6)
}

func TestAPrefixWithoutAnArchiveNamesWhatItHas(t *testing.T) {
	for stored, want := range map[string]string{"nightly.db": "s3://etcd/demo/nightly.db", "prod/a.db": "s3://etcd/demo/prod/"} {
		w := newEmptyWorld(t)
		w.replace(stored, nil)
		if _, err := w.a.Resolve(t.Context(), archive.Target{}); !strings.HasSuffix(fmt.Sprint(err), want) {
			t.Errorf("with %s: %v", stored, err)
		}
	}
}

func TestAPointHasTheSpecOfItsTime(t *testing.T) {
	w := newWorld(t)
	w.Spec = &v1alpha2.EtcdClusterSpec{Version: "3.6.1"}
	w.Snapshot()
	for _, version := range []string{"3.6.2", "3.6.3", "3.6.3", "3.6.2"} {
		from := w.storeUpTo(w.Revision + 2).Point()
		check(t, w.a.PutSpec(t.Context(), from, []byte(`{"version":"`+version+`"}`)))
	}
	equal(t, len(w.names("archive/a1/spec/")), 3)
	for revision, want := range map[int64]string{2: "3.6.1", 4: "3.6.2", 8: "3.6.3", 9: "3.6.2"} {
		for _, target := range []archive.Target{{Revision: revision}, {Time: second(int(revision))}} {
			record := archive.BaseRecord{Spec: must(w.a.SpecAt(t.Context(), w.resolve(target)))}
			equal(t, must(record.ClusterSpec()).Version, want)
		}
	}
}

// emptiedHours lists the folders of 60 days that have no objects any more, and counts the listings.
type emptiedHours struct {
	store.Folder
	listings int
}

func (f *emptiedHours) List(ctx context.Context, l store.Listing) iter.Seq2[store.Object, error] {
	f.listings++
	return func(yield func(store.Object, error) bool) {
		for hour := -60 * 24; hour < 0 && strings.HasSuffix(l.Prefix, "/log/"); hour++ {
			yield(store.Object{Name: l.Prefix + start.Add(time.Duration(hour)*time.Hour).Format("2006-01-02T15/")}, nil)
		}
		f.Folder.List(ctx, l)(yield)
	}
}

func TestEmptiedHoursCostNoRequests(t *testing.T) {
	w := newWorld(t)
	w.storeUpTo(5)
	folder := &emptiedHours{Folder: w.folder}
	equal(t, must(archive.Archive{Folder: folder}.Timelines(t.Context()))[0].End.Revision, int64(5))
	equal(t, folder.listings, 6)
}

func TestTheEndDoesNotPassOverASnapshotFromAfterTheArchive(t *testing.T) {
	w := newWorld(t)
	w.folder.Now = func() time.Time { return w.Now }
	w.replace("before.db", nil)
	w.Snapshot()
	w.storeUpTo(4)
	w.Now = w.Now.Add(time.Second)
	w.replace("notes.txt", nil)
	equal(t, w.resolve(archive.Target{}).NewerSnapshot, "")

	w.replace("nightly.db.zst", nil)
	w.refuses(archive.Target{}, archive.ErrOutdated)
	equal(t, w.resolve(archive.Target{Timeline: "a1"}).NewerSnapshot, "s3://etcd/demo/nightly.db.zst")
	equal(t, w.resolve(archive.Target{Revision: 3}).Revision, int64(3))

	w.remove("nightly.db.zst")
	w.Now = w.Now.Add(72 * time.Hour)
	for _, name := range w.names("") { // as a tool does that copies the bucket
		w.Now = w.Now.Add(time.Second)
		w.replace(name, w.read(name))
	}
	equal(t, w.resolve(archive.Target{}).NewerSnapshot, "")
}
