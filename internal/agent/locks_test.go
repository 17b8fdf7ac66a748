package agent

import (
	"crypto/sha256"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"go.etcd.io/bbolt"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/store"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// locklessVolume is a volume with a file system that does not support locks. bbolt needs a lock even for reading.
type locklessVolume struct{ store.Volume }

func (l locklessVolume) Open() (*os.File, error) {
	return nil, &fs.PathError{Op: "flock", Path: l.Path, Err: syscall.ENOLCK}
}

// writeDatabase writes an empty database of etcd, and returns its content.
func writeDatabase(t *testing.T, file string) []byte {
	t.Helper()
	db, err := bbolt.Open(file, 0o600, nil)
	if err != nil {
		t.Fatal(err)
	}
	err = db.Update(func(tx *bbolt.Tx) error {
		_, err := tx.CreateBucket([]byte("key"))
		return err
	})
	if err != nil || db.Close() != nil {
		t.Fatal(err)
	}
	return read(t, file)
}

// An intact snapshot must pass the check although it cannot be locked on its volume. A damaged one must still be detected there.
func TestASnapshotOnAFileSystemWithoutLocksIsNotReportedAsDamaged(t *testing.T) {
	w := newTestAgent(t)
	at := store.Volume{Root: w.agent.Roots.Volume, PVC: "claim", Path: "nightly.db"}
	file := filepath.Join(at.Root, at.Path)
	data := writeDatabase(t, file)
	writeWithChecksum := func(data []byte) {
		sum := sha256.Sum256(data)
		if err := os.WriteFile(file, append(data, sum[:]...), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	writeWithChecksum(data)
	artifact, err := w.agent.verifyStored(t.Context(), locklessVolume{at}, store.OwnerMetadata{}, transfer{})
	if err != nil || artifact.Revision != 1 {
		t.Errorf("got %+v, %v", artifact, err)
	}
	writeWithChecksum(make([]byte, len(data)))
	for _, object := range []store.ObjectHandle{at, locklessVolume{at}} {
		_, err = w.agent.verifyStored(t.Context(), object, store.OwnerMetadata{}, transfer{})
		if reasonOf(t.Context(), err) != task.SnapshotDamaged {
			t.Errorf("damaged data in %T: got %v", object, err)
		}
	}
	w.wantEmptyScratch(t)
}

// TestAPlainCopyOfADatabaseNeedsItsChecksum restores a copied database file, which works only after a checksum is
// appended, as docs/operations/backup.md describes.
func TestAPlainCopyOfADatabaseNeedsItsChecksum(t *testing.T) {
	w := newTestAgent(t)
	file := filepath.Join(w.agent.Roots.Volume, "old.db")
	data := writeDatabase(t, file)
	restore := task.Task{
		Location: v1alpha2.SnapshotLocation{PVC: &v1alpha2.PVCLocation{ClaimName: "claim", SubPath: "old.db"}}, Exact: true,
		File: filepath.Join(t.TempDir(), "snapshot.db"),
	}
	message := w.fails(t, task.Fetch, restore, task.ChecksumMissing)
	if !strings.Contains(message, "pvc://claim/old.db is a database file without") {
		t.Errorf("the message is %s", message)
	}
	write := func(data []byte) {
		if err := os.WriteFile(file, data, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write(withTrailer(data))
	w.succeeds(t, task.Fetch, restore)
	write(data[:len(data)/2])
	w.fails(t, task.Fetch, restore, task.SnapshotDamaged)
}

// withTrailer returns data followed by its sha256, as etcd sends a snapshot.
func withTrailer(body []byte) []byte {
	sum := sha256.Sum256(body)
	return slices.Concat(body, sum[:])
}
