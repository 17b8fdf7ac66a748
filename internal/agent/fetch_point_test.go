package agent

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/launcher"
	"github.com/cozystack/etcd-operator/internal/revision"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive/archivetest"
	"github.com/cozystack/etcd-operator/internal/snapshot/database"
	"github.com/cozystack/etcd-operator/internal/snapshot/store"
	"github.com/cozystack/etcd-operator/internal/snapshot/store/storetest"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// pointTest has the timeline a, with a snapshot at revision 2, and a segment for each of the revisions 2 to 4.
type pointTest struct {
	pointFetch
	t       *testing.T
	memory  *storetest.Memory
	primary *archivetest.Source
}

func newPointTest(t *testing.T) *pointTest {
	p := &pointTest{t: t, memory: &storetest.Memory{}}
	p.primary = archivetest.New(t, p.memory, archive.Timeline{ID: "a", UID: "primary"})
	p.pointFetch = pointFetch{Agent: newTestAgent(t).agent, bucket: p.memory, task: task.Task{
		File: filepath.Join(t.TempDir(), "snapshot.db"), DataDir: filepath.Join(t.TempDir(), "data"), Until: &task.Until{RevisionBump: 1000},
	}}
	p.Roots.Keys, p.Now = t.TempDir(), func() time.Time { return p.primary.Now }
	p.write("second")
	p.primary.Snapshot()
	p.write("third")
	p.write("fourth")
	return p
}

func (p *pointTest) must(err error) {
	p.t.Helper()
	if err != nil {
		p.t.Fatal(err)
	}
}

func (p *pointTest) write(value string) archive.Segment {
	p.primary.Put("key", value)
	return p.primary.Flush()
}

func (p *pointTest) damage(name string) {
	p.must(p.memory.Delete(p.t.Context(), name))
	p.must(p.memory.Put(p.t.Context(), name, []byte("damaged")))
}

// beginTimeline goes on with another cluster ID, which has no snapshot yet.
func (p *pointTest) beginTimeline(timeline archive.Timeline, wanted int64) {
	timeline.Start = p.primary.Now.Add(10 * time.Second)
	p.primary = archivetest.New(p.t, p.memory, timeline)
	p.primary.StartAt(wanted)
	p.write("of " + timeline.ID)
}

// fetches runs the fetch, and returns the revision at which the cluster would begin.
func (p *pointTest) fetches(wanted int64, value string) (floor int64) {
	p.t.Helper()
	report, err := p.run(p.t.Context())
	p.must(err)
	point := report.Point
	facts, err := database.Inspect(p.task.File)
	p.must(err)
	data, err := os.ReadFile(p.task.File)
	p.must(err)
	if point.Revision != wanted || facts.Revision != wanted || !bytes.Contains(data, []byte(value)) {
		p.t.Fatalf("reported %+v, and fetched revision %d; want %d with the value %q", point, facts.Revision, wanted, value)
	}
	p.must(readRecord(p.task.File+launcher.FloorSuffix, &floor))
	return floor
}

func TestATimeIsFetchedFromAnArchive(t *testing.T) {
	p := newPointTest(t)
	p.task.Until.Target.Time = &metav1.Time{Time: p.primary.Now.Add(-time.Second)}
	p.fetches(3, "third")
}

func TestATimeWithoutAnArchiverIsNotFetched(t *testing.T) {
	p := newPointTest(t)
	p.task.Until.Target.Time = &metav1.Time{Time: p.primary.Now.Add(time.Minute)}
	p.primary.Tick, p.primary.Delayed = time.Hour, true
	p.write("found later")
	for _, p.task.Until.AtLeast = range []int64{0, 4} {
		_, err := p.run(t.Context())
		if reasonOf(t.Context(), err) != task.PointUnavailable || !strings.Contains(err.Error(), "a revision from 4 to 5") {
			t.Errorf("got %v", err)
		}
	}
}

func TestARetryGetsTheSamePointOfAGrowingArchive(t *testing.T) {
	p := newPointTest(t)
	p.fetches(4, "fourth")
	p.write("fifth")
	p.fetches(4, "fourth")
}

// Clients of the first restore would miss changes of the second one without an error.
func TestASecondRestoreSharesNoRevisionWithTheArchive(t *testing.T) {
	const first = 1 << 48 // far above the floor from the clock
	p := newPointTest(t)
	p.beginTimeline(archive.Timeline{ID: "b", Parent: "a"}, first)
	p.task.Until.Target.Revision = 3
	if floor := p.fetches(3, "third"); floor != first+1+1000 {
		t.Errorf("the cluster begins at %d, but the archive reaches %d", floor, p.primary.Revision)
	}
	p.task.Until.MinRevisionFromClock = true
	second := p.fetches(3, "third")
	p.primary.Now = p.primary.Now.Add(time.Minute)
	if third := p.fetches(3, "third"); third < second+1_000_000 {
		t.Errorf("two restores that are not archived begin at %d and %d", second, third)
	}
	p.task.Until.RevisionBump = 0
	if floor := p.fetches(3, "third"); floor != 0 {
		t.Errorf("without a bump, the cluster begins at %d", floor)
	}
}

// A cluster above the floor would pass that on to its snapshots, whose restores could then begin below its revisions.
func TestARestoreOfAJustRestoredTimelineBeginsAtTheFloor(t *testing.T) {
	p := newPointTest(t)
	p.task.Until.Target.Revision, p.task.Until.MinRevisionFromClock, p.task.Until.RevisionBump = 3, true, 1_000_000_000
	p.beginTimeline(archive.Timeline{ID: "b", Parent: "a"}, p.fetches(3, "third"))
	if second := p.fetches(3, "third"); second != revision.Floor(p.primary.Now) || second <= p.primary.Revision {
		t.Errorf("the cluster begins at %d, the floor is %d, and clients have seen %d", second, revision.Floor(p.primary.Now), p.primary.Revision)
	}
}

func TestADamagedSnapshotOfAnArchiveIsReplacedByAnOlderOne(t *testing.T) {
	p := newPointTest(t)
	p.primary.Snapshot()
	p.damage("a-2.db")
	p.write("fifth")
	p.fetches(5, "fifth")
}

func (p *pointTest) makeGap() {
	p.primary.Put("key", "missed")
	p.primary.Lose()
	p.write("after the gap")
}

func TestARecoveryTakesTheAgreedPointBeforeAGapInTheArchive(t *testing.T) {
	p := newPointTest(t)
	p.makeGap()
	p.task.Until.Target.Timeline, p.task.Until.AtLeast = "a", 3
	p.fetches(4, "fourth")
}

func TestABadPointOfAnArchiveLeavesNoFile(t *testing.T) {
	const offer = "you can restore revision 4 of timeline a"
	for name, c := range map[string]struct {
		prepare func(*pointTest)
		reason  task.Reason
		text    string
	}{
		"after the end":    {func(p *pointTest) { p.task.Until.Target.Revision = 9 }, task.PointUnavailable, offer},
		"behind a gap":     {func(p *pointTest) { p.makeGap(); p.task.Until.Target.Timeline = "a" }, task.PointUnavailable, offer},
		"damaged segment":  {func(p *pointTest) { p.damage(p.write("fifth").Name) }, task.PointUnavailable, offer},
		"damaged snapshot": {func(p *pointTest) { p.damage("a-1.db") }, task.SnapshotDamaged, "a-1.db"},
		"two timelines": {func(p *pointTest) {
			p.beginTimeline(archive.Timeline{ID: "b"}, 1)
			p.primary.Snapshot()
		}, task.PointUnavailable, "ambiguous"},
		"less than agreed": {func(p *pointTest) { p.task.Until.AtLeast = 5 }, task.PointUnavailable, "revision 5 is needed"},
		"above the quota":  {func(p *pointTest) { p.task.Quota = 1 }, task.BadTask, "options.quotaBackendBytes"},
	} {
		t.Run(name, func(t *testing.T) {
			p := newPointTest(t)
			c.prepare(p)
			_, err := p.run(t.Context())
			if err == nil || reasonOf(t.Context(), err) != c.reason || !strings.Contains(err.Error(), c.text) {
				t.Errorf("got %s: %v, want %s with %q", reasonOf(t.Context(), err), err, c.reason, c.text)
			}
			if left, _ := filepath.Glob(p.task.File + "*"); len(left) > 0 {
				t.Errorf("left %v", left)
			}
		})
	}
}

func TestRootGetsTheNewPasswordInDataFromAnArchive(t *testing.T) {
	p := newPointTest(t)
	p.primary.SetAuth(2, true, "root") // without a hash
	p.write("fifth")
	p.task.InitialAuth, p.Getenv = v1alpha2.RootWithPassword, func(string) string { return "new" }
	p.fetches(5, "$2a$") // begins a hash of bcrypt
}

func TestAPointThatOneClusterLacksIsNotTakenFromItsNeighbor(t *testing.T) {
	p := newPointTest(t)
	wanted := archivetest.New(t, p.memory, archive.Timeline{ID: "b", Namespace: "prod", Name: "idle", Start: p.primary.Now})
	wanted.Snapshot()
	p.write("of the neighbor")
	for _, p.task.Until.Target = range []v1alpha2.ArchiveTarget{{Time: &metav1.Time{Time: p.primary.Now}}, {Revision: 5}} {
		if point, err := p.run(t.Context()); err == nil || !strings.Contains(err.Error(), "prod/idle") {
			t.Fatalf("got %+v and %v, want a choice of timelines", point, err)
		}
	}
	p.task.Until.Target.Timeline = "a"
	p.fetches(5, "of the neighbor")
}

func TestATimeWithoutAnArchiverIsRefused(t *testing.T) {
	p := newPointTest(t)
	lastSeen := p.primary.Now
	p.primary.Delayed, p.primary.Tick = true, time.Hour
	p.write("at an unknown time")
	p.task.Until.Target.Time = &metav1.Time{Time: lastSeen.Add(50 * time.Minute)}
	if report, err := p.run(t.Context()); !errors.Is(err, archive.ErrUncovered) {
		t.Errorf("got %+v and %v, want a refusal", report.Point, err)
	}
}

func TestAnArchiveIsFetchedAfterAllItsLockedObjectsWereDeleted(t *testing.T) {
	t.Parallel()
	eachStore(t, func(t *testing.T, s *testStore) {
		if !s.keepsDeleted {
			t.Skip("this emulator has no versions")
		}
		p := newPointTest(t)
		var err error
		access := store.Access{Secret: func(key string) string { return s.logins[0][key] }}
		p.bucket, err = store.OpenFolder(task.WithKey(s.in(bucket), "prod/demo"), access)
		p.must(err)
		p.primary = archivetest.New(t, p.bucket, archive.Timeline{ID: "a"})
		p.primary.Tick = time.Hour
		p.write("second")
		p.primary.Snapshot()
		p.write("third")
		p.write("fourth")
		for o, err := range p.bucket.List(t.Context(), store.Listing{}) {
			p.must(err)
			p.must(p.bucket.Delete(t.Context(), o.Name))
		}
		for o, err := range p.bucket.List(t.Context(), store.Listing{}) {
			t.Errorf("%s is left: %v", o.Name, err)
		}
		p.fetches(4, "fourth")
	})
}

func TestARestoreInPlaceTakesATimeFromItsOwnTimeline(t *testing.T) {
	p := newPointTest(t)
	p.beginTimeline(archive.Timeline{ID: "b", UID: "created again"}, 100)
	p.primary.Snapshot()
	p.write("own")
	p.task.Until.CurrentTimeline = "b"
	if _, err := p.run(t.Context()); !errors.Is(err, archive.ErrAmbiguous) {
		t.Fatalf("the end passes over timeline a, but got %v", err)
	}
	p.task.Until.Target.Time = &metav1.Time{Time: p.primary.Now}
	p.fetches(102, "own")
}
