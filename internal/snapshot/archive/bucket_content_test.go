package archive_test

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
)

func TestAValidObjectDoesNotReplaceALockedOne(t *testing.T) {
	w, other := newWorld(t), newWorld(t)
	w.folder.Locked = true
	for _, each := range []*world{w, other} {
		each.Put("first", "")
		each.Snapshot()
		each.Put("owner", map[*world]string{w: "we", other: "they"}[each])
		each.Flush()
	}
	for _, name := range other.names("archive/a1/log/") {
		w.folder.Overwrite(name, other.read(name))
	}
	w.folder.Overwrite("archive/a1/timeline.json", []byte(`{"name": "theirs"}`))
	w.restores(archive.Target{}, w.Keys())
	equal(t, must(w.a.Timelines(t.Context()))[0].Name, "")
}

func TestTheFirstIntactVersionOfASegmentCounts(t *testing.T) {
	w := newWorld(t)
	w.Snapshot()
	name := w.storeUpTo(3).Name
	intact := w.read(name)
	w.replace(name, []byte("cut"))
	w.folder.Locked = true
	w.folder.Overwrite(name, intact)
	w.restores(archive.Target{}, w.Keys())
}

func TestTheVersionOfASnapshotWithTheRecordedChecksumIsDownloaded(t *testing.T) {
	w := newWorld(t)
	saved := must(os.ReadFile(w.Snapshot()))
	w.folder.Overwrite("a1-1.db", make([]byte, len(saved))) // an earlier snapshot of this name
	w.folder.Locked = true
	w.folder.Overwrite("a1-1.db", saved)
	w.folder.Overwrite("a1-1.db", make([]byte, 2*len(saved)))
	file := filepath.Join(t.TempDir(), "base.db")
	check(t, w.a.DownloadFile(t.Context(), w.resolve(archive.Target{}), file))
	equal(t, must(os.ReadFile(file)), saved)
}

func TestADownloadStopsAtTheRecordedSize(t *testing.T) {
	w := newWorld(t)
	saved := must(os.ReadFile(w.Snapshot()))
	w.folder.Overwrite("a1-1.db", make([]byte, 10*len(saved)))
	var out bytes.Buffer
	refused(t, w.a.Download(t.Context(), w.resolve(archive.Target{}), &out), archive.ErrDamaged)
	equal(t, out.Len(), len(saved))
}

func TestAReaderThatRefusesPlainObjectsIsPromisedOnlyEncryptedPoints(t *testing.T) {
	w := newWorld(t)
	w.Snapshot()
	w.storeUpTo(3)
	w.a.Keys = keysOf(newKey())
	w.Key, w.a.Reader.RefusesPlain = w.a.Keys.Current(), true
	w.Snapshot()
	w.storeUpTo(5)
	windows := must(w.a.History(t.Context(), "a1")).Windows
	equal(t, []int64{int64(len(windows)), windows[0].From.Revision, windows[0].To.Revision}, []int64{1, 3, 5})
	w.restores(archive.Target{}, w.Keys())
}
