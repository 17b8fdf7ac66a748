package agent

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"math"
	"path/filepath"
	"testing"
	"time"

	"github.com/klauspost/compress/zstd"
	. "github.com/onsi/gomega"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
	"github.com/cozystack/etcd-operator/internal/snapshot/store"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

func TestADownloadStopsAtTheKnownSizeOrAtALimit(t *testing.T) {
	const limit = 1 << 20
	zeros := make([]byte, 8*limit)
	p := newPointTest(t)
	for name, data := range map[string][]byte{"a.db": zeros, "a.zst": zstd.EncodeTo(nil, zeros), "a.gz": gzipped(zeros)} {
		p.memory.Overwrite(name, data)
		for says, want := range map[string]task.Task{
			"is not the snapshot that was saved": {Expect: v1alpha2.SnapshotArtifact{SizeBytes: limit}},
			"would reject writes":                {Quota: limit},
			"exceeds the limit":                  {MaxBytes: limit},
		} {
			_, err := p.downloadVerified(t.Context(), want, inFolder{p.memory, store.Object{Name: name}}, p.task.File)
			NewWithT(t).Expect(len(read(t, p.task.File))).To(BeNumerically("<=", limit), name)
			NewWithT(t).Expect(err).To(MatchError(ContainSubstring(says)), name)
		}
	}
}

func TestTheLimitOfARestoreHoldsWhateverTheArchiveRecords(t *testing.T) {
	g, p := NewWithT(t), newPointTest(t)
	p.task.MaxBytes = 1000
	g.Expect(p.run(t.Context())).Error().To(MatchError(ContainSubstring("exceeds the limit")))
	p.task.MaxBytes = 1 << 20
	p.write(string(make([]byte, 2<<20)))
	g.Expect(p.run(t.Context())).Error().To(MatchError(ContainSubstring("exceeds the limit")))
}

// hugeFolder has objects beyond any limit of a segment.
type hugeFolder struct{ store.Folder }

func (hugeFolder) Get(context.Context, store.Object) (io.ReadCloser, error) {
	return io.NopCloser(io.LimitReader(hugeFolder{}, archive.MaxSegmentBytes+1<<20)), nil
}

func (hugeFolder) Read(p []byte) (int, error) { return len(p), nil }

func TestAStandbyCopiesNoMoreOfASegmentThanReadersAccept(t *testing.T) {
	g, kept := NewWithT(t), standbyCopy{Folder: hugeFolder{}, dir: t.TempDir()}
	file, err := kept.Get(t.Context(), store.Object{Name: "segment"})
	g.Expect(err).To(Succeed())
	defer file.Close()
	g.Expect(io.Copy(io.Discard, file)).To(BeEquivalentTo(archive.MaxSegmentBytes + 1))
}

func TestAStrayObjectNeitherUsesUpTheRevisionsNorStopsARestore(t *testing.T) {
	for _, revision := range []int64{math.MaxInt64 - 1005, 1 << 61, 1<<53 - 1} {
		for name, content := range map[string]string{
			"archive/b/timeline.json": fmt.Sprintf(`{"start": "2001-01-01T00:00:00Z", "parentRevision": %d}`, revision),
			"archive/c/timeline.json": `{"format": 99}`,
			fmt.Sprintf("archive/b/base/%d-20010101T000000.000Z-b.db.json", revision):                "",
			fmt.Sprintf("archive/b/log/2001-01-01T00/20010101T000000.000Z-1-%d-w.seg.zst", revision): "",
		} {
			p := newPointTest(t)
			p.task.Until.Target.Timeline, p.task.Until.MinRevisionFromClock = "a", true
			p.memory.Overwrite(name, []byte(content))
			if first := p.fetches(4, "fourth"); first < 1004 || first >= 1<<53 {
				t.Errorf("beside %s, the cluster begins at revision %d", name, first)
			}
		}
	}
}

func TestRevisionsStillRiseAfterAStrayRecordHasRaisedThem(t *testing.T) {
	p := newPointTest(t)
	p.task.Until.Target.Timeline, p.task.Until.MinRevisionFromClock = "a", true
	stray := archive.Timeline{ID: "b", Start: time.Unix(1, 0), ParentRevision: 1 << 60}
	p.must(archive.Archive{Folder: p.memory}.PutTimeline(t.Context(), stray))
	p.beginTimeline(archive.Timeline{ID: "c", Parent: "a"}, p.fetches(4, "fourth"))
	p.must(p.memory.Delete(t.Context(), "archive/b/timeline.json"))
	if second := p.fetches(4, "fourth"); second <= p.primary.Revision {
		t.Errorf("the cluster begins at %d, but clients have seen %d", second, p.primary.Revision)
	}
}

func TestASnapshotWithAnAbsurdRevisionIsRefused(t *testing.T) {
	p := newPointTest(t)
	p.primary.StartAt(math.MaxInt64 - 5)
	p.memory.Overwrite("a.db", read(t, p.primary.File()))
	_, err := p.downloadVerified(t.Context(), task.Task{}, inFolder{p.memory, store.Object{Name: "a.db"}}, p.task.File)
	NewWithT(t).Expect(reasonOf(t.Context(), err)).To(Equal(task.SnapshotDamaged))
}

// overwriteAll hides each object under another version.
func (p *pointTest) overwriteAll(data []byte) (names []string) {
	p.memory.Locked = true
	for o, err := range p.memory.List(p.t.Context(), store.Listing{}) {
		p.must(err)
		p.memory.Overwrite(o.Name, data)
		names = append(names, o.Name)
	}
	return names
}

func TestALockedArchiveIsRestoredAfterAnOverwrite(t *testing.T) {
	for _, data := range []string{"", "{}", "PK\x03\x04"} {
		p := newEncryptedTest(t)
		names := p.overwriteAll([]byte(data))
		p.fetches(6, "sixth")
		for _, name := range names {
			p.must(p.memory.Delete(t.Context(), name))
		}
		p.fetches(6, "sixth")
	}
}

func TestAStandbyKeepsTheLockedVersionOfASegment(t *testing.T) {
	s := newStandbyTest(t)
	s.write("sixth")
	s.overwriteAll(nil)
	s.reaches(6, "")
	s.memory.Fail(store.ErrUnreachable)
	s.serves(6, "sixth")
}

func TestADamagedSegmentThatNoKeyNeedsDoesNotTieAStandbyToItsBucket(t *testing.T) {
	s := newStandbyTest(t)
	s.damage(s.primary.Flush().Name)
	s.write("sixth")
	s.reaches(6, "")
	s.memory.Fail(store.ErrUnreachable)
	s.serves(6, "sixth")
}

func FuzzPackedSnapshot(f *testing.F) {
	const limit = 1 << 16
	header := append(make([]byte, 16), "\xed\xda\x0c\xed"...)
	for _, plain := range [][]byte{withTrailer(header), withTrailer(append(header, make([]byte, limit)...))} {
		for _, seed := range [][]byte{plain, zstd.EncodeTo(nil, plain), gzipped(plain), gzipped(tarred([]byte("other"), plain))} {
			f.Add(seed)
		}
	}
	f.Add([]byte("age-encryption.org/v1\n-> X25519 a\nb\n--- c\n"))
	f.Add([]byte("BZh91AY&SY"))
	agent := &Agent{Roots: Roots{Keys: filepath.Join(f.TempDir(), "none")}, Progress: &Progress{}}
	f.Fuzz(func(t *testing.T, data []byte) {
		var out bytes.Buffer
		from := io.NopCloser(bytes.NewReader(data))
		got, err := agent.readThrough(t.Context(), task.Task{MaxBytes: limit}, &upload{name: "a.db"}, from, &copyWriter{to: &out})
		switch {
		case out.Len() > limit:
			t.Fatalf("it has written %d bytes", out.Len())
		case err == nil && got.size != int64(out.Len()):
			t.Fatalf("it reports %d of %d bytes", got.size, out.Len())
		case err != nil && reasonOf(t.Context(), err) == task.StoreFailed:
			t.Fatalf("the error looks like one of the store: %v", err)
		}
	})
}
