package launcher

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"go.etcd.io/bbolt"
	bbolterrors "go.etcd.io/bbolt/errors"
)

// writeRevisions creates a database with the revisions 1 to last, between so many other buckets that their names need several pages.
func writeRevisions(t *testing.T, last, valueBytes, pageSize int) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "db")
	db, err := bbolt.Open(path, 0o600, &bbolt.Options{NoSync: true, PageSize: pageSize})
	if err != nil {
		t.Fatal(err)
	}
	err = db.Update(func(tx *bbolt.Tx) error {
		keys, err := tx.CreateBucket([]byte("key"))
		for i := 0; i < 200 && err == nil; i++ {
			_, err = tx.CreateBucket(fmt.Appendf(nil, "%cey%d", 'a'+i%26, i))
		}
		for i := 1; i <= last && err == nil; i++ {
			err = keys.Put(append(binary.BigEndian.AppendUint64(nil, uint64(i)), "_00000000"...), make([]byte, valueBytes))
		}
		return err
	})
	if err := errors.Join(err, db.Close()); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestTheLastRevisionIsFoundInTreesOfEveryShape(t *testing.T) {
	for _, pageSize := range []int{4 << 10, 64 << 10} {
		for last, valueBytes := range map[int]int{0: 0, 1: 0, 3: 10, 9: 100_000, 40: 10, 20_000: 100} {
			if got, err := lastRevision(writeRevisions(t, last, valueBytes, pageSize)); err != nil || got != int64(last) {
				t.Errorf("with pages of %d bytes: revision %d, %v, want %d", pageSize, got, err, last)
			}
		}
	}
}

// The minimum grows with the time. If two minimums gave one revision, clients of the first restore would miss writes of the second.
func TestARestoreBeginsAtARevisionThatMovesWithTheMinimum(t *testing.T) {
	for _, tt := range []struct{ bump, minimum, want int64 }{
		{1000, 5000, 4960}, {1000, 1020, 980}, {1000, 100, 60}, {0, 50, 10}, {1000, 40, 1}, {1000, 7, 1967}, {1000, 8, 1968}, {1000, 0, 1000},
	} {
		b := newRestoreTest(t, fakeRestore)
		b.snapshot = Snapshot{File: writeRevisions(t, 40, 10, 4096), Bump: tt.bump, MinRevision: tt.minimum}
		b.must(b.startPod(GrantEmpty))
		if got := b.etcdutlCalls()[0]; !strings.Contains(got, fmt.Sprintf("--bump-revision=%d --mark-compacted", tt.want)) {
			t.Errorf("%+v: etcdutl was called with %q", tt, got)
		}
	}
}

func TestADatabaseWithoutAReadableRevisionIsNotRestored(t *testing.T) {
	for _, length := range []int64{0, 100, 3 * 4096, 20 * 4096} {
		b := newRestoreTest(t, fakeRestore)
		b.snapshot = Snapshot{File: writeRevisions(t, 2000, 100, 4096), MinRevision: 5000}
		b.must(os.Truncate(b.snapshot.File, length))
		if err, refusal := b.startPod(GrantEmpty), (*Refusal)(nil); !errors.As(err, &refusal) || len(b.etcdutlCalls()) > 0 {
			t.Errorf("%d bytes: got %v and the calls %q", length, err, b.etcdutlCalls())
		}
	}
}

func TestALockedDatabaseIsRefusedWithoutWaitingForever(t *testing.T) {
	path := writeRevisions(t, 3, 10, 4096)
	db, err := bbolt.Open(path, 0o600, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	if _, err := lastRevision(path); !errors.Is(err, bbolterrors.ErrTimeout) {
		t.Errorf("got %v", err)
	}
}

func TestARestoreBeginsAtTheFloorThatItsFetchHasFound(t *testing.T) {
	for floor, want := range map[int64]string{9000: "8960", 0: "4960"} {
		b := newRestoreTest(t, fakeRestore)
		b.snapshot = Snapshot{File: writeRevisions(t, 40, 10, 4096), Bump: 1000, MinRevision: 5000}
		b.must(WriteRecord(b.snapshot.File+FloorSuffix, floor))
		b.must(b.startPod(GrantEmpty))
		if got := b.etcdutlCalls()[0]; !strings.Contains(got, "--bump-revision="+want) {
			t.Errorf("with the floor %d, etcdutl was called with %q", floor, got)
		}
	}
}
