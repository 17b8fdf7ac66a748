package memberdata

import (
	"archive/tar"
	"encoding/binary"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/server/v3/storage/wal"
	"go.etcd.io/etcd/server/v3/storage/wal/walpb"
	"go.etcd.io/raft/v3/raftpb"
	"go.uber.org/zap"
	"google.golang.org/protobuf/proto"

	"github.com/cozystack/etcd-operator/internal/launcher"
)

// writeLog creates a data directory whose log has entries of these terms, of which the first three are committed.
func writeLog(t *testing.T, terms ...uint64) string {
	t.Helper()
	dir := t.TempDir()
	if err := os.MkdirAll(filepath.Join(dir, "member", "snap"), 0o700); err != nil {
		t.Fatal(err)
	}
	owner, err := proto.Marshal(&etcdserverpb.Metadata{ClusterID: new(uint64(1)), NodeID: new(uint64(2))})
	if err != nil {
		t.Fatal(err)
	}
	w, err := wal.Create(zap.NewNop(), walDir(dir), owner)
	if err != nil {
		t.Fatal(err)
	}
	entries := make([]*raftpb.Entry, len(terms))
	for i, term := range terms {
		entries[i] = &raftpb.Entry{Term: &term, Index: new(uint64(i + 1)), Data: []byte("a write that is long enough to be torn")}
	}
	state := &raftpb.HardState{Term: new(terms[len(terms)-1]), Vote: new(uint64(2)), Commit: new(uint64(3))}
	if err := errors.Join(w.Save(state, entries), w.Close()); err != nil {
		t.Fatal(err)
	}
	return dir
}

// changeLog changes the used part of the only log file.
func changeLog(t *testing.T, dir string, change func([]byte) []byte) {
	t.Helper()
	path := filepath.Join(walDir(dir), "0000000000000000-0000000000000000.wal")
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	end := len(content)
	for end > 0 && content[end-1] == 0 { // etcd reserves space in advance
		end--
	}
	if err := os.WriteFile(path, change(content[:end]), 0o600); err != nil {
		t.Fatal(err)
	}
}

func TestReadLogFindsTheLastCompleteEntry(t *testing.T) {
	tornAt := func(bytes int) func([]byte) []byte {
		return func(log []byte) []byte { return log[:len(log)-bytes] }
	}
	for claim, c := range map[string]struct {
		change      func([]byte) []byte
		term, index uint64 // of the last complete entry
		err         error
	}{
		"an intact log":                        {func(log []byte) []byte { return log }, 3, 5, nil},
		"an incomplete last record is ignored": {tornAt(40), 3, 4, nil},
		"a flipped bit is an error":            {func(log []byte) []byte { log[len(log)/2] ^= 1; return log }, 0, 0, ErrDamaged},
		"a file without an entry is an error":  {func([]byte) []byte { return []byte("text") }, 0, 0, ErrDamaged},
	} {
		t.Run(claim, func(t *testing.T) {
			dir := writeLog(t, 2, 2, 2, 3, 3)
			changeLog(t, dir, c.change)
			end, err := readWAL(dir)
			if !errors.Is(err, c.err) || err == nil && (end.term != c.term || end.index != c.index) {
				t.Errorf("the last entry is %d of term %d, with error %v", end.index, end.term, err)
			}
		})
	}
	if _, err := Inspect(t.TempDir()); !errors.Is(err, ErrDamaged) {
		t.Errorf("an empty volume: got %v, want ErrDamaged", err)
	}
}

func TestALogWithADamagedLengthDoesNotCountAsAShorterOne(t *testing.T) {
	defer func(size int64) { wal.SegmentSizeBytes = size }(wal.SegmentSizeBytes)
	wal.SegmentSizeBytes = 4096
	dir := t.TempDir()
	w, err := wal.Create(zap.NewNop(), walDir(dir), nil)
	if err != nil {
		t.Fatal(err)
	}
	for i := range uint64(70) {
		entry := &raftpb.Entry{Term: new(uint64(2)), Index: new(i + 1), Data: make([]byte, 100)}
		err = errors.Join(err, w.Save(&raftpb.HardState{Term: entry.Term, Commit: entry.Index}, []*raftpb.Entry{entry}))
	}
	names, _ := filepath.Glob(filepath.Join(walDir(dir), "*.wal"))
	if err := errors.Join(err, w.Close()); err != nil || len(names) != 3 {
		t.Fatalf("want a log of 3 files, got %v: %v", names, err)
	}
	for _, name := range names {
		intact, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		damaged, at := slices.Clone(intact), 0
		for range 6 { // these records are shorter than 256 bytes, and padded to a multiple of 8
			at += 8 + (int(intact[at])+7)&^7
		}
		damaged[at+4] ^= 1
		if err := os.WriteFile(name, damaged, 0o600); err != nil {
			t.Fatal(err)
		}
		if end, err := readWAL(dir); !errors.Is(err, ErrDamaged) {
			t.Errorf("%s: the last entry is %d, with error %v; want ErrDamaged", filepath.Base(name), end.index, err)
		}
		if err := os.WriteFile(name, intact, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if end, err := readWAL(dir); err != nil || end.index != 70 {
		t.Errorf("the intact log ends with entry %d, with error %v", end.index, err)
	}
}

func TestCopyMarksTheWholeLogAsCommitted(t *testing.T) {
	for claim, change := range map[string]func([]byte) []byte{
		"of a whole log":             func(log []byte) []byte { return log },
		"of a log with a torn write": func(log []byte) []byte { return log[:len(log)-100] },
	} {
		t.Run(claim, func(t *testing.T) {
			dir, to := writeLog(t, 2, 2, 2, 3, 3), filepath.Join(t.TempDir(), "copy")
			changeLog(t, dir, change)
			var before []byte
			changeLog(t, dir, func(log []byte) []byte { before = slices.Clone(log); return log })
			end, err := readWAL(dir)
			if err != nil {
				t.Fatal(err)
			}
			if err := Copy(t.Context(), dir, to); err != nil {
				t.Fatal(err)
			}
			wantCommitted(t, to, end.index)
			changeLog(t, dir, func(log []byte) []byte {
				if !slices.Equal(log, before) {
					t.Error("the original was changed")
				}
				return log
			})
		})
	}
}

// wantCommitted reads a log as etcd does at its start. The entries up to last have to be committed, and then the promotion.
func wantCommitted(t *testing.T, dir string, last uint64) {
	t.Helper()
	snapshots, err := wal.ValidSnapshotEntries(zap.NewNop(), walDir(dir))
	if err != nil {
		t.Fatal(err)
	}
	start := snapshots[len(snapshots)-1]
	w, err := wal.OpenForRead(zap.NewNop(), walDir(dir), start)
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	_, state, entries, err := w.ReadAll()
	if end := start.GetIndex() + uint64(len(entries)); err != nil || end != last+1 || state.GetCommit() != end {
		t.Fatalf("%d of %d entries are committed, with error %v; want %d", state.GetCommit(), end, err, last+1)
	}
	if promotion := entries[len(entries)-1]; promotion.GetType() != raftpb.EntryConfChange || promotion.GetTerm() < 2 {
		t.Errorf("the last entry is %v, want a promotion", promotion)
	}
}

func TestACopyGoesOnWhereEtcdWould(t *testing.T) {
	defer func(size int64) { wal.SegmentSizeBytes = size }(wal.SegmentSizeBytes)
	wal.SegmentSizeBytes = 4096
	write := func(w *wal.WAL, term, from, to uint64) (err error) {
		for i := from; i <= to; i++ {
			entry := &raftpb.Entry{Term: &term, Index: &i, Data: make([]byte, 100)}
			err = errors.Join(err, w.Save(&raftpb.HardState{Term: &term, Commit: new(min(i, 10))}, []*raftpb.Entry{entry}))
		}
		return err
	}
	snapshot := &walpb.Snapshot{Term: new(uint64(2)), Index: new(uint64(500)), ConfState: &raftpb.ConfState{}}
	for claim, c := range map[string]struct {
		then func(*wal.WAL) error
		last uint64
	}{
		"after the last of several files": {func(*wal.WAL) error { return nil }, 70},
		"after the entries of a new leader, which replace those of earlier files": {
			func(w *wal.WAL) error { return write(w, 3, 20, 21) }, 21,
		},
		"after a snapshot that the member has received": {
			func(w *wal.WAL) error {
				return errors.Join(w.SaveSnapshot(snapshot), w.Save(&raftpb.HardState{Term: snapshot.Term, Commit: snapshot.Index}, nil))
			}, 500,
		},
		"before a snapshot that no state commits": {func(w *wal.WAL) error { return w.SaveSnapshot(snapshot) }, 70},
	} {
		t.Run(claim, func(t *testing.T) {
			dir, to := t.TempDir(), filepath.Join(t.TempDir(), "copy")
			w, err := wal.Create(zap.NewNop(), walDir(dir), nil)
			if err != nil {
				t.Fatal(err)
			}
			err = errors.Join(write(w, 2, 1, 70), c.then(w), w.Close(), os.MkdirAll(filepath.Dir(DatabasePath(dir)), 0o700))
			if err := errors.Join(err, Copy(t.Context(), dir, to)); err != nil {
				t.Fatal(err)
			}
			wantCommitted(t, to, c.last)
		})
	}
}

func TestOnlyADatabaseThatLacksEntriesNeedsItsLog(t *testing.T) {
	for applied, needsLog := range map[uint64]bool{4: true, 5: false, 6: false} {
		dir, to := writeLog(t, 2, 2, 2, 3, 3), filepath.Join(t.TempDir(), "copy")
		db, err := bbolt.Open(DatabasePath(dir), 0o600, nil)
		if err != nil {
			t.Fatal(err)
		}
		err = db.Update(func(tx *bbolt.Tx) error {
			_, _ = tx.CreateBucket([]byte("key"))
			meta, _ := tx.CreateBucket([]byte("meta"))
			return meta.Put([]byte("consistent_index"), binary.BigEndian.AppendUint64(nil, applied))
		})
		if err := errors.Join(err, db.Close(), Copy(t.Context(), dir, to)); err != nil {
			t.Fatal(err)
		}
		if _, err := os.Stat(filepath.Join(to, launcher.DatabaseAheadFile)); (err != nil) != needsLog {
			t.Errorf("with %d of 5 entries applied: looking for the mark: %v", applied, err)
		}
	}
}

func TestPackFailsIfTheDatabaseCommitsMeanwhile(t *testing.T) {
	dir := writeLog(t, 2, 2)
	db, err := bbolt.Open(DatabasePath(dir), 0o600, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	for _, commits := range []bool{false, true} {
		data := Pack(dir)
		archive := tar.NewReader(data)
		for header := (&tar.Header{}); filepath.Base(header.Name) != "db"; {
			if header, err = archive.Next(); err != nil {
				t.Fatal(err)
			}
		}
		if commits {
			if err := db.Update(func(*bbolt.Tx) error { return nil }); err != nil {
				t.Fatal(err)
			}
		}
		if _, err := io.Copy(io.Discard, data); (err != nil) != commits {
			t.Errorf("with commit %t, the stream ends with %v", commits, err)
		}
	}
}

func TestPackOfALargeDatabaseWaitsForTheEndOfACompaction(t *testing.T) {
	dir := writeLog(t, 2, 2)
	synctest.Test(t, func(t *testing.T) {
		db, err := bbolt.Open(DatabasePath(dir), 0o600, &bbolt.Options{NoSync: true, NoGrowSync: true})
		if err := errors.Join(err, os.Truncate(DatabasePath(dir), 128<<20)); err != nil {
			t.Fatal(err)
		}
		defer db.Close()
		data := Pack(dir)
		packed := make(chan error, 1)
		go func() {
			_, err := io.Copy(io.Discard, data)
			packed <- err
		}()
		for range 20 {
			time.Sleep(110 * time.Millisecond)
			if err := db.Update(func(*bbolt.Tx) error { return nil }); err != nil || len(packed) > 0 {
				t.Fatalf("the copy has ended before the last commit: %v", err)
			}
		}
		if err := <-packed; err != nil {
			t.Error(err)
		}
	})
}
