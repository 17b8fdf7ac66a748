package backuplife

import (
	"cmp"
	"maps"
	"os"
	"slices"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive/archivetest"
	"github.com/cozystack/etcd-operator/internal/snapshot/store/storetest"
)

// The delays after which the status has to be true.
const (
	expiryDelay    = 5 * tick
	keyDelay       = time.Minute + 5*tick
	objectDelay    = 11 * time.Minute
	oldObjectDelay = 6*time.Hour + objectDelay
)

// life is a world with a history.
type life struct {
	*world
	allKeys     string    // that were ever in the Secret
	lostKeys    string    // that users have taken out although they were needed
	kept        []point   // that were promised, and must stay while the retention covers them
	doubtUntil  time.Time // an old segment is lost, and the archiver need not have noticed
	wrongClocks [][2]time.Time
}

func setting(name string, otherwise int) int {
	return must(strconv.Atoi(cmp.Or(os.Getenv(name), strconv.Itoa(otherwise))))
}

func TestRandomLivesOfABackup(t *testing.T) {
	readOneSegment(t)
	first := setting("LIFE_SEED", 1)
	for seed := first; seed < first+setting("LIVES", 6); seed++ {
		t.Run(strconv.Itoa(seed), func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) { live(t, seed) })
		})
	}
}

// readOneSegment creates the decoder that all readers share. Inside synctest.Test, it would belong to one life.
func readOneSegment(t *testing.T) {
	folder := &storetest.Memory{}
	source := archivetest.New(t, folder, archive.Timeline{ID: "1"})
	source.Snapshot()
	source.Put("key", "value")
	source.Flush()
	must(archive.Archive{Folder: folder}.Resolve(t.Context(), archive.Target{}))
}

func live(t *testing.T, seed int) {
	retention := v1alpha2.SnapshotRetention{KeepLast: new(int32(2))}
	if seed%2 == 0 {
		retention = v1alpha2.SnapshotRetention{KeepFor: &metav1.Duration{Duration: time.Hour}}
	}
	l := &life{world: newWorld(t, seed, "25m", retention)}
	l.allKeys = l.keys()
	l.wait(time.Minute)
	l.createStandby()
	for range 18 {
		l.happen(lastingEvents, passingEvents)
		l.wait(keyDelay)
		l.check()
		l.wait(l.upTo(10 * time.Minute))
		l.check()
	}
	l.returnKeys()
	l.wait(20 * time.Minute)
	l.check()
	l.checkRecovered()
	l.checkStandbyRecovered()
}

// happen plays one of these events.
func (l *life) happen(kinds ...map[string]func(*life)) {
	all := map[string]func(*life){}
	for _, kind := range kinds {
		maps.Copy(all, kind)
	}
	name := oneOf(l, slices.Sorted(maps.Keys(all)))
	l.note("EVENT %s", name)
	all[name](l)
}

func oneOf[T any](l *life, all []T) T { return all[l.random.IntN(len(all))] }

func (l *life) upTo(limit time.Duration) time.Duration {
	return time.Duration(l.random.Int64N(int64(limit)))
}

func TestALostSegmentShowsInTime(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 1, "6h", v1alpha2.SnapshotRetention{KeepLast: new(int32(2))})
		w.wait(150 * time.Minute) // a young archiver lists more often
		segments := must(w.reader().Segments(w.ctx, w.present.id, time.Now().Add(-2*time.Hour)))
		lost := segments[slices.IndexFunc(segments, func(s archive.Segment) bool { return s.Last > s.After })]
		w.must(w.reader().Folder.Delete(w.ctx, lost.Name))
		w.wait(objectDelay)
		if gaps := w.schedule().Status.Continuous.Gaps; len(gaps) != 1 || gaps[0].ResumedAt != lost.Last || gaps[0].ClosedAt == nil {
			t.Errorf("after the loss of %s, the gaps are %+v", lost.Name, gaps)
		}
	})
}

// TestChecksAddLittleToABusyArchiver counts the requests of the last six hours. With BUSY_HOURS=186, the archive has a week of segments.
func TestChecksAddLittleToABusyArchiver(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 1, "6h", v1alpha2.SnapshotRetention{KeepFor: &metav1.Duration{Duration: 7 * 24 * time.Hour}})
		w.ticksToWrite = 1
		w.wait(time.Duration(setting("BUSY_HOURS", 6)-6)*time.Hour + time.Minute)
		bucket := slices.Collect(maps.Values(w.archivers))[0].bucket
		uploads, others := bucket.uploads.Load(), bucket.others.Load()
		w.wait(6 * time.Hour)
		uploads, others = bucket.uploads.Load()-uploads, bucket.others.Load()-others
		t.Logf("%d other requests for %d uploads", others, uploads)
		if others*10 > uploads {
			t.Error("that is more than 10 %")
		}
	})
}
