package agent

import (
	"context"
	"encoding/pem"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
	"github.com/cozystack/etcd-operator/internal/snapshot/encryption"
	"github.com/cozystack/etcd-operator/internal/snapshot/store"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

type readOnlyFolder struct{ store.Folder }

func (readOnlyFolder) Put(context.Context, string, []byte) error { panic("a standby writes") }
func (readOnlyFolder) Delete(context.Context, string) error      { panic("a standby deletes") }

// standbyTest has a standby at revision 5, with one segment beside its snapshot.
type standbyTest struct {
	*pointTest
	standby *standby
}

func newStandbyTest(t *testing.T) *standbyTest {
	s := standbyOf(newPointTest(t))
	s.reaches(4, "")
	s.write("fifth")
	s.reaches(5, "")
	return s
}

func standbyOf(p *pointTest) *standbyTest {
	s := &standbyTest{pointTest: p}
	s.bucket, s.task.Until.Standby, s.Roots.Promoted = readOnlyFolder{s.memory}, true, filepath.Join(p.t.TempDir(), "promoted")
	var err error
	s.standby, err = newStandby(s.pointFetch)
	s.must(err)
	return s
}

// reaches lets a minute pass, and the standby follow.
func (s *standbyTest) reaches(revision int64, problem string) *task.StandbyState {
	s.t.Helper()
	s.primary.Now = s.primary.Now.Add(time.Minute)
	_ = s.standby.follow(s.t.Context())
	got := s.Progress.State().Standby
	if got.Reached == nil || got.Reached.Revision != revision || !strings.Contains(got.Problem, problem) || (got.Lag == 0) != (problem == "") {
		s.t.Fatalf("got %+v at %+v, want revision %d with the problem %q", got, got.Reached, revision, problem)
	}
	if got.Bytes == 0 {
		s.t.Fatal("the standby does not report the size of its database")
	}
	return got
}

// serves promotes the standby in a new process.
func (s *standbyTest) serves(revision int64, value string) {
	s.t.Helper()
	s.must(os.WriteFile(s.Roots.Promoted, []byte("true"), 0o600))
	if floor := s.fetches(revision, value); floor < revision+1000 {
		s.t.Errorf("the cluster begins at revision %d", floor)
	}
}

func TestAStandbyCatchesUpBeforeItServes(t *testing.T) {
	s := newStandbyTest(t)
	s.write("sixth")
	s.serves(6, "sixth")
}

func TestAStoppedStandbyDoesNotServe(t *testing.T) {
	s := newStandbyTest(t)
	ctx, stop := context.WithCancel(t.Context())
	stop()
	if _, err := s.run(ctx); err == nil {
		t.Error("the fetch has succeeded, so etcd would start")
	}
}

func TestAStandbyServesItsCopyWithoutTheBucket(t *testing.T) {
	s := newStandbyTest(t)
	s.memory.Fail(store.ErrUnreachable)
	s.reaches(5, store.ErrUnreachable.Error())
	s.serves(5, "fifth")
}

func TestAStandbyWithADamagedCopyServesFromTheBucket(t *testing.T) {
	s := newStandbyTest(t)
	kept := &s.standby.local
	s.must(os.Truncate(kept.path(kept.segments[0].Name), 10))
	s.serves(5, "fifth")
}

func TestAStandbyGoesOnFromTheSnapshotAfterAGapOrDamage(t *testing.T) {
	s := newStandbyTest(t)
	s.write("sixth")
	s.makeGap()
	s.reaches(6, "gap")
	s.primary.Snapshot()
	s.reaches(8, "")
	s.damage(s.write("ninth").Name)
	s.reaches(8, "damaged")
	s.primary.Snapshot()
	s.write("tenth")
	s.reaches(10, "")
	s.serves(10, "tenth")
}

func TestAStandbyFollowsItsPrimaryIntoANewTimeline(t *testing.T) {
	s := newStandbyTest(t)
	s.primary.Writer.MarkEnd()
	s.primary.Flush()
	s.beginTimeline(archive.Timeline{ID: "b", Parent: "a", UID: "primary"}, 100)
	if s.reaches(5, "no snapshot yet").Ended {
		t.Error("the end of the old timeline counts as that of the primary")
	}
	s.primary.Snapshot()
	s.reaches(101, "")
	s.serves(101, "of b")
}

func TestAStandbyFollowsNoOtherCluster(t *testing.T) {
	for _, parent := range []string{"", "a"} {
		s := newStandbyTest(t)
		s.primary.Flush()
		s.beginTimeline(archive.Timeline{ID: "b", Parent: parent, UID: "other"}, 100)
		s.primary.Snapshot()
		s.serves(5, "fifth")
	}
}

func TestAStandbyTellsAnIdlePrimaryFromALostOne(t *testing.T) {
	s := newStandbyTest(t)
	s.primary.Now = s.primary.Now.Add(3 * time.Minute)
	s.reaches(5, "")
	s.primary.Now = s.primary.Now.Add(time.Hour)
	s.reaches(5, "the primary or its archiver is down")

	s.primary.Writer.MarkEnd()
	s.primary.Flush()
	if !s.reaches(5, "").Ended {
		t.Error("the end record is not reported")
	}
	if s.primary.Flush(); s.reaches(5, "").Ended {
		t.Error("the end record still counts after the primary has resumed")
	}
}

func TestAStandbyReadsANewKey(t *testing.T) {
	s := newStandbyTest(t)
	key, err := age.GenerateHybridIdentity()
	s.must(err)
	s.primary.Key = encryption.PublicKey(key.Recipient().String())
	s.write("sixth")
	s.reaches(5, string(s.primary.Key.Name()))
	s.must(os.WriteFile(filepath.Join(s.Roots.Keys, task.KeysFile), []byte(key.String()), 0o600))
	s.reaches(6, "")
	s.serves(6, "sixth")
}

func TestAStandbyMergesItsSegments(t *testing.T) {
	s := newStandbyTest(t)
	s.standby.local.segments[0].Bytes = maxKeptBytes
	s.reaches(5, "")
	job := s.standby.merging
	outcome := <-job.done // the merge seems to go on until the test puts this back
	s.write("sixth")
	s.reaches(6, "")
	job.done <- outcome
	s.reaches(6, "")
	if files, _ := os.ReadDir(s.standby.local.dir); len(files) != 3 {
		t.Errorf("got %v, want the record, one snapshot, and the segment that came during the merge", files)
	}
	s.memory.Fail(store.ErrUnreachable)
	s.serves(6, "sixth")
}

func TestAStandbyReportsWhatWouldFailItsPromotion(t *testing.T) {
	s := newStandbyTest(t)
	s.standby.task.Quota = 1
	s.write("sixth")
	s.reaches(6, "options.quotaBackendBytes")
}

// The primary may have resumed without its archiver.
func TestAStandbyTrustsOnlyARecentEndRecord(t *testing.T) {
	s := newStandbyTest(t)
	for range 2 {
		s.primary.Writer.MarkEnd()
		if s.primary.Flush(); !s.reaches(5, "").Ended {
			t.Error("a new end record is not reported")
		}
		if s.primary.Now = s.primary.Now.Add(archive.EndLifetime); s.reaches(5, "").Ended {
			t.Error("an old end record still counts")
		}
		s.primary.Now = s.primary.Now.Add(archive.SilenceLimit)
		s.reaches(5, "the primary or its archiver is down")
	}
}

func TestAStandbyFollowsATakeoverWhileThePrimaryRenewsItsEndRecord(t *testing.T) {
	s := newStandbyTest(t)
	paused := s.primary
	s.beginTimeline(archive.Timeline{ID: "b", Parent: "a", ParentRevision: 5, UID: "other"}, 100)
	s.primary.Snapshot()
	paused.Now = paused.Now.Add(time.Hour)
	paused.Writer.MarkEnd()
	paused.Flush()
	s.serves(101, "of b")
}

// If the primary is lost while its archiver catches up, the missing writes are older than the last segment.
func TestAStandbyAnnouncesTheOutageThatItsArchiverStillMakesUpFor(t *testing.T) {
	s := newStandbyTest(t)
	outage := s.primary.Flush().Time
	s.primary.Now, s.primary.Delayed = outage.Add(5*time.Minute), true
	s.primary.Put("written during the outage", "")
	segment, data, err := s.primary.Writer.Seal(time.Time{}, s.primary.Key)
	s.must(err)
	s.must(s.memory.Put(t.Context(), segment.Name, data))
	s.must(s.standby.follow(t.Context()))
	if got := s.Progress.State().Standby; got.Reached.Revision != 6 || got.Reached.Time.After(outage) || got.Lag < 5*time.Minute {
		t.Errorf("got %+v at %+v, want revision 6 with the time %s", got, got.Reached, outage)
	}
	s.primary.Flush()
	s.reaches(6, "")
}

// A copy is restored while the primary is paused, and its schedule has the same prefix.
func TestAStandbyReportsAPrimaryThatResumesBesideItsCopy(t *testing.T) {
	s := newStandbyTest(t)
	original := s.primary
	original.Writer.MarkEnd()
	original.Flush()
	s.beginTimeline(archive.Timeline{ID: "b", UID: "copy", Parent: "a", ParentRevision: 5}, 100)
	s.primary.Snapshot()
	for range 10 {
		s.primary.Now = s.primary.Now.Add(time.Minute)
		s.write("of the copy")
		_ = s.standby.follow(t.Context())
		original.Now = s.primary.Now
		original.Put("key", "of the original")
		original.Flush()
	}
	s.reaches(111, "both accept writes")
}

func TestAStandbyFollowsASwitchThereAndBack(t *testing.T) {
	s := newStandbyTest(t)
	s.primary.Writer.MarkEnd()
	s.primary.Flush()
	s.primary.Now = s.primary.Now.Add(24 * time.Hour)
	s.beginTimeline(archive.Timeline{ID: "c", UID: "again", Parent: "b", Ancestors: []archive.Point{{Timeline: "a", Revision: 5}}}, 100)
	s.primary.Snapshot()
	s.reaches(101, "")
}

func TestAStandbyTakesTheSnapshotAfterADowngrade(t *testing.T) {
	p := newPointTest(t)
	p.primary.SetVersion("3.7.4")
	p.primary.Snapshot()
	p.must(p.memory.Delete(t.Context(), "a-1.db"))
	p.task.EtcdVersion = "3.7.4"
	s := standbyOf(p)
	s.reaches(4, "")
	s.task.EtcdVersion, s.standby.task.EtcdVersion = "3.6.16", "3.6.16"
	s.write("fifth")
	s.reaches(5, "spec.version to match the primary")
	s.primary.SetVersion("3.6.16")
	s.primary.Snapshot()
	s.primary.Now = s.primary.Now.Add(reloadInterval)
	s.write("sixth")
	s.reaches(6, "")
	s.serves(6, "sixth")
}

func TestALastingFolderTrustsANewCA(t *testing.T) {
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusNoContent) }))
	defer server.Close()
	p := newPointTest(t)
	p.Roots.StoreCA, p.Roots.StoreLogin = t.TempDir(), t.TempDir()
	for _, key := range []string{task.S3AccessKey, task.S3SecretKey} {
		p.must(os.WriteFile(filepath.Join(p.Roots.StoreLogin, key), []byte("test"), 0o600))
	}
	folder, err := p.openReloading(v1alpha2.SnapshotLocation{S3: &v1alpha2.S3Location{Endpoint: server.URL, Bucket: "etcd", Region: "here"}})
	p.must(err)
	if err := folder.Delete(t.Context(), "a"); err == nil || !strings.Contains(err.Error(), "certificate") {
		t.Fatalf("without the CA: %v", err)
	}
	ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	p.must(os.WriteFile(filepath.Join(p.Roots.StoreCA, task.TrustKey), ca, 0o600))
	p.must(folder.Delete(t.Context(), "a"))
}

// After a disaster, a tool applies a manifest whose spec.bootstrap still names a snapshot.
func TestAStandbyKeepsItsDataIfThePrimaryIsCreatedAgainFromOldData(t *testing.T) {
	for _, wasPaused := range []bool{false, true} {
		s := newStandbyTest(t)
		if wasPaused {
			s.primary.Writer.MarkEnd()
			s.primary.Flush()
		}
		s.beginTimeline(archive.Timeline{ID: "b", UID: "again", Parent: "a", ParentRevision: 2}, 100)
		s.primary.Snapshot()
		s.primary.Now = s.primary.Now.Add(2 * archive.SilenceLimit)
		s.write("after the disaster")
		s.reaches(5, "timeline b was restored from older data")
		s.serves(5, "fifth")
	}
}

// The last segment of an archiver whose clock is ahead arrives after its successor has begun.
func TestAStandbyFollowsAnArchiverWithAnEarlierTime(t *testing.T) {
	s := newStandbyTest(t)
	now, last := s.primary.Now, s.primary.Flush()
	s.primary.Now = now.Add(3 * time.Hour)
	s.primary.Flush()
	s.primary.Now = now
	s.must(s.standby.follow(t.Context()))
	s.primary.Writer = archive.NewWriter(last.Point(), "b")
	s.write("sixth")
	s.must(s.standby.follow(t.Context()))
	s.reaches(6, "")
}

func TestAPromotionGetsAllOfItsTimelineBesideAnHeirWithoutASnapshot(t *testing.T) {
	s := newStandbyTest(t)
	s.write("sixth")
	s.primary.Now = s.primary.Now.Add(2 * time.Hour)
	s.write("seventh")
	s.beginTimeline(archive.Timeline{ID: "b", Parent: "a", UID: "primary"}, 100)
	s.serves(7, "seventh")
}
