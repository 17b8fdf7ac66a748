package launcher

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"go.etcd.io/etcd/server/v3/storage/wal"
	"go.etcd.io/etcd/server/v3/storage/wal/walpb"
	"go.etcd.io/raft/v3/raftpb"
	"go.uber.org/zap"
)

// savedLog is a log that etcd's own library has written.
type savedLog struct {
	Volume
	path    string
	text    []byte
	flushed []int // the length of text after each write
}

// saveLog writes a log with one write for each list of values. A write has an entry for each value, and the state.
func saveLog(t *testing.T, writes ...[][]byte) *savedLog {
	t.Helper()
	l := &savedLog{DataDir: t.TempDir()}
	l.path = filepath.Join(l.walDir(), "0000000000000000-0000000000000000.wal")
	w, err := wal.Create(zap.NewNop(), l.walDir(), []byte("metadata"))
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	index := uint64(0)
	for _, values := range writes {
		var entries []*raftpb.Entry
		for _, value := range values {
			index++
			entries = append(entries, &raftpb.Entry{Term: new(uint64(2)), Index: new(index), Data: value})
		}
		if err := w.Save(&raftpb.HardState{Term: new(uint64(2)), Commit: new(index)}, entries); err != nil {
			t.Fatal(err)
		}
		l.readUsedPart(t)
		l.flushed = append(l.flushed, len(l.text))
	}
	return l
}

func (l *savedLog) readUsedPart(t *testing.T) {
	t.Helper()
	file, err := os.Open(l.path)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	text := make([]byte, 1<<18)
	if _, err := file.ReadAt(text, 0); err != nil {
		t.Fatal(err)
	}
	l.text = text[:(len(bytes.TrimRight(text, "\x00"))+7)&^7]
}

// isRefused reports whether the launcher refuses the log after a change. Some reserved space follows the records.
func (l *savedLog) isRefused(t *testing.T, change func(text []byte) []byte) bool {
	t.Helper()
	text := change(slices.Concat(l.text, make([]byte, 2*sectorSize)))
	if err := errors.Join(os.Remove(l.path), os.WriteFile(l.path, text, 0o600)); err != nil {
		t.Fatal(err)
	}
	err := l.CheckWAL()
	if refusal := (*Refusal)(nil); err != nil && (!errors.As(err, &refusal) || refusal.Reason != CorruptLog) {
		t.Fatal(err)
	}
	return err != nil
}

func valuesOf(sizes ...int) (values [][]byte) {
	for _, size := range sizes {
		values = append(values, bytes.Repeat([]byte("v"), size))
	}
	return values
}

func TestALogWithAnIncompleteLastWriteIsAccepted(t *testing.T) {
	// A client can store anything, even a log. Its records must not count as those of the member.
	last, inner := valuesOf(0, 30, 700, 5), saveLog(t, valuesOf(1), valuesOf(2), valuesOf(3), valuesOf(4))
	withLogs := slices.Clone(last)
	for shift := range 8 {
		withLogs = append(withLogs, slices.Concat(make([]byte, shift), inner.text))
	}
	l := saveLog(t, valuesOf(10), valuesOf(20, 3), withLogs)
	for end := l.flushed[1]; end <= len(l.text); end += 3 {
		if l.isRefused(t, func(text []byte) []byte { clear(text[end:]); return text }) {
			t.Fatalf("the log is refused after etcd was killed at byte %d", end)
		}
		if l.isRefused(t, func(text []byte) []byte { return text[:end] }) {
			t.Fatalf("the log is refused if the file ends at byte %d", end)
		}
	}

	l = saveLog(t, valuesOf(10), valuesOf(70_000, 3), slices.Repeat(last, 8))
	random := rand.New(rand.NewPCG(1, 1))
	for i := range 300 {
		refused := l.isRefused(t, func(text []byte) []byte {
			for sector := l.flushed[1] / sectorSize * sectorSize; sector < len(l.text); sector += sectorSize {
				if random.IntN(4) == 0 {
					clear(text[max(sector, l.flushed[1]) : sector+sectorSize])
				}
			}
			return text
		})
		if refused {
			t.Fatalf("the log is refused after power failure %d, which lost some sectors of the last write", i)
		}
	}
}

func TestALogWithDamageBeforeTheLastWritesIsRefused(t *testing.T) {
	l := saveLog(t, valuesOf(1), valuesOf(10, 0), valuesOf(2000), valuesOf(5, 5, 5), valuesOf(600), valuesOf(9), valuesOf(9), valuesOf(9))
	for at := 0; at < l.flushed[3]; at += sectorSize {
		if !l.isRefused(t, func(text []byte) []byte { clear(text[at : at+sectorSize]); return text }) {
			t.Errorf("the log is accepted with a sector of zeros at byte %d", at)
		}
	}
	for _, frame := range l.flushed[:4] {
		for bit := range 56 {
			if !l.isRefused(t, func(text []byte) []byte { text[frame+bit/8] ^= 1 << (bit % 8); return text }) {
				t.Errorf("the log is accepted although bit %d of the length at byte %d is flipped", bit, frame)
			}
		}
	}
}

func TestAnIntactLogOfSeveralFilesIsAccepted(t *testing.T) {
	defer func(size int64) { wal.SegmentSizeBytes = size }(wal.SegmentSizeBytes)
	wal.SegmentSizeBytes = 4096
	v := Volume{DataDir: t.TempDir()}
	w, err := wal.Create(zap.NewNop(), v.walDir(), nil)
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	for i := range uint64(100) {
		entry := &raftpb.Entry{Term: new(uint64(2)), Index: new(i + 1), Data: valuesOf(100)[0]}
		if err := w.Save(&raftpb.HardState{Term: entry.Term, Commit: entry.Index}, []*raftpb.Entry{entry}); err != nil {
			t.Fatal(err)
		}
		if err := v.CheckWAL(); err != nil {
			t.Fatalf("after write %d: %v", i, err)
		}
	}
}

func TestASnapshotRecordProvesAFlush(t *testing.T) {
	l := saveLog(t, valuesOf(1), valuesOf(2))
	w, err := wal.Open(zap.NewNop(), l.walDir(), &walpb.Snapshot{})
	if err != nil {
		t.Fatal(err)
	}
	_, state, _, err := w.ReadAll()
	snapshot := &walpb.Snapshot{Index: new(uint64(9000)), Term: new(uint64(2)), ConfState: &raftpb.ConfState{}}
	if err := errors.Join(err, w.SaveSnapshot(snapshot), w.Save(state, nil), w.Close()); err != nil {
		t.Fatal(err)
	}
	l.readUsedPart(t)
	if !l.isRefused(t, func(text []byte) []byte { text[l.flushed[0]+4] ^= 1; return text }) {
		t.Error("the log is accepted, although etcd would drop its snapshot")
	}
}
