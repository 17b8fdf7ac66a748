package memberdata

import (
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"slices"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/client/pkg/v3/fileutil"
	"go.etcd.io/etcd/server/v3/storage/wal"
	"go.etcd.io/etcd/server/v3/storage/wal/walpb"
	"go.etcd.io/raft/v3/raftpb"
	"go.uber.org/zap"
	"google.golang.org/protobuf/proto"

	"github.com/cozystack/etcd-operator/internal/launcher"
)

// ErrDamaged: the WAL or the database cannot be read.
var ErrDamaged = errors.New("the data is damaged")

// errNoWAL: the volume is empty, or holds something else.
var errNoWAL = fmt.Errorf("%w: the data directory has no etcd WAL", ErrDamaged)

// walSummary summarizes a WAL: the member that wrote it, and its last entry.
type walSummary struct {
	clusterID, memberID, term, index uint64
	writtenAt                        time.Time
	bytes                            int64
	files                            int      // how many files of the WAL were read
	keyless                          []uint64 // the indexes of the entries that cannot change a key, in order

	state *raftpb.HardState // the last HardState record
	// resumesAt is the last index that etcd would load. It usually equals index. It is lower after a crash between a snapshot record and
	// the HardState that commits it, because etcd ignores an uncommitted snapshot.
	resumesAt uint64
}

func walDir(dir string) string { return filepath.Join(dir, "member", "wal") }

// readWAL reads the whole WAL without modifying it. A torn last record is not an error: its write was never acknowledged.
func readWAL(dir string) (summary walSummary, err error) {
	names, err := filepath.Glob(filepath.Join(walDir(dir), "*.wal"))
	if err != nil {
		return walSummary{}, err
	}
	if len(names) == 0 {
		return walSummary{}, missingWALError(dir)
	}
	slices.Sort(names)
	parts := make([]fileutil.FileReader, len(names))
	for i, name := range names {
		file, err := os.Open(name)
		if err != nil {
			return walSummary{}, err
		}
		defer file.Close()
		info, err := file.Stat()
		if err != nil {
			return walSummary{}, err
		}
		parts[i] = fileutil.NewFileReader(file)
		summary.writtenAt = info.ModTime()
		summary.bytes += info.Size()
	}
	if err := checkWAL(dir); err != nil {
		return walSummary{}, err
	}
	if err := summary.read(wal.NewDecoder(parts...)); err != nil {
		return summary, err
	}
	if summary.index == 0 { // a learner that has not received anything yet, or a truncated WAL
		return summary, fmt.Errorf("%w: the WAL has no entries", ErrDamaged)
	}
	if summary.files < len(names) {
		return summary, fmt.Errorf("%w: the WAL is truncated in file %d of %d", ErrDamaged, summary.files, len(names))
	}
	return summary, nil
}

// missingWALError distinguishes a missing WAL from a permission error. filepath.Glob finds nothing in both cases.
func missingWALError(dir string) error {
	if _, err := os.ReadDir(walDir(dir)); errors.Is(err, os.ErrPermission) {
		return err
	}
	return errNoWAL
}

// checkWAL detects corruption that etcd's decoder mistakes for the end of the WAL. A recovery would otherwise use a partial WAL.
func checkWAL(dir string) error {
	err := launcher.Volume{DataDir: dir}.CheckWAL()
	if refusal, ok := errors.AsType[*launcher.Refusal](err); ok && refusal.Reason == launcher.CorruptLog {
		return fmt.Errorf("%w: %s", ErrDamaged, refusal.Message)
	}
	return err
}

func (e *walSummary) read(decoder wal.Decoder) (err error) {
	defer func() { // the library panics if a record has a valid checksum, but no valid content
		if found := recover(); found != nil {
			err = fmt.Errorf("%w: read the WAL: %v", ErrDamaged, found)
		}
	}()
	record := &walpb.Record{}
	for err = decoder.Decode(record); err == nil; err = decoder.Decode(record) {
		if err := e.add(decoder, record); err != nil {
			return err
		}
	}
	if !errors.Is(err, io.EOF) && !errors.Is(err, io.ErrUnexpectedEOF) {
		return fmt.Errorf("%w: read the WAL: %w", ErrDamaged, err)
	}
	return nil
}

// add updates e with the next record. If a new leader has overwritten entries, its entries come later in the file, so
// the last entry that is read is always the valid one.
func (e *walSummary) add(decoder wal.Decoder, record *walpb.Record) error {
	switch record.GetType() {
	case wal.MetadataType:
		var owner etcdserverpb.Metadata
		if err := proto.Unmarshal(record.Data, &owner); err != nil {
			return fmt.Errorf("%w: read the member ID in the WAL: %w", ErrDamaged, err)
		}
		e.clusterID = owner.GetClusterID()
		e.memberID = owner.GetNodeID()
	case wal.EntryType:
		entry := wal.MustUnmarshalEntry(record.Data)
		e.term = entry.GetTerm()
		e.index = entry.GetIndex()
		e.resumesAt = e.index
		// An entry overwrites all entries from its index on: after 5, 6, 7, a new entry 6 discards the old 6 and 7.
		firstOverwritten, _ := slices.BinarySearch(e.keyless, e.index)
		e.keyless = e.keyless[:firstOverwritten]
		if !mightChangeKeys(entry) {
			e.keyless = append(e.keyless, e.index)
		}
	case wal.StateType:
		e.state = wal.MustUnmarshalState(record.Data)
	case wal.SnapshotType:
		if err := e.addSnapshot(record.Data); err != nil {
			return err
		}
	case wal.CrcType: // the first record of each file
		e.files++
		if sum := decoder.LastCRC(); sum != 0 && record.Validate(sum) != nil {
			return fmt.Errorf("%w: a checksum in the WAL is wrong", ErrDamaged)
		}
		decoder.UpdateCRC(record.GetCrc())
	}
	if e.index <= e.state.GetCommit() {
		e.resumesAt = e.index
	}
	return nil
}

// addSnapshot moves the end if the member has received its data as a snapshot: the WAL continues there.
func (e *walSummary) addSnapshot(record []byte) error {
	var at walpb.Snapshot
	if err := proto.Unmarshal(record, &at); err != nil {
		return fmt.Errorf("%w: read the WAL: %w", ErrDamaged, err)
	}
	if at.GetIndex() > e.index {
		e.term = at.GetTerm()
		e.index = at.GetIndex()
		e.keyless = nil
	}
	return nil
}

// mightChangeKeys reports whether an entry can create a revision. Other entries, such as alarm queries, must not count as pending
// revisions: the database of a killed member does not record them as applied.
func mightChangeKeys(entry *raftpb.Entry) bool {
	if entry.GetType() != raftpb.EntryNormal {
		return false
	}
	var r etcdserverpb.InternalRaftRequest
	isUnknown := proto.Unmarshal(entry.Data, &r) != nil
	return isUnknown || r.Put != nil || r.DeleteRange != nil || r.Txn != nil || r.LeaseRevoke != nil
}

// revisionsAfter returns an upper bound for the revisions that the entries after index create: one for each that may change keys.
func (e *walSummary) revisionsAfter(index uint64) int64 {
	entries := max(e.index, index) - index
	firstAfter, _ := slices.BinarySearch(e.keyless, index+1)
	keyless := len(e.keyless) - firstAfter
	return int64(entries) - int64(keyless)
}

// commitWholeWAL marks all entries of a WAL as committed.
//
// A member learns with a delay which entries are committed, and stores that even later. A cluster that bootstraps from
// this WAL would drop the last entries, although clients may have got an acknowledgement for them. Committing all
// entries may also keep unacknowledged writes. That is safe, because their clients cannot know the outcome.
func commitWholeWAL(dir string, summary walSummary) error {
	w, err := openAtEnd(dir)
	if errors.Is(err, io.ErrUnexpectedEOF) {
		if !wal.Repair(zap.NewNop(), walDir(dir)) {
			return fmt.Errorf("%w: the last record of the WAL is incomplete and cannot be repaired", ErrDamaged)
		}
		w, err = openAtEnd(dir)
	}
	if err != nil {
		return err
	}
	state := &raftpb.HardState{
		Term:   new(max(summary.state.GetTerm(), summary.term)),
		Vote:   new(summary.state.GetVote()),
		Commit: new(summary.resumesAt + 1), // includes the entry that savePromotion appends
	}
	return errors.Join(savePromotion(w, summary.memberID, state), w.Close())
}

// openAtEnd opens a WAL for appending. wal.Open reads from a given snapshot on, and keeps all later entries in memory. A snapshot index
// beyond every entry makes it read only the last file.
func openAtEnd(dir string) (*wal.WAL, error) {
	w, err := wal.Open(zap.NewNop(), walDir(dir), &walpb.Snapshot{Index: new(uint64(math.MaxUint64))})
	if err != nil {
		return nil, fmt.Errorf("open the WAL: %w", err)
	}
	if _, _, _, err := w.ReadAll(); err != nil && !errors.Is(err, wal.ErrSnapshotNotFound) {
		return nil, errors.Join(fmt.Errorf("%w: read the WAL: %w", ErrDamaged, err), w.Close())
	}
	return w, nil
}

// savePromotion appends a committed ConfChange that promotes the WAL's member to a voter. Without it, etcd cannot bootstrap a cluster
// from a learner's data. If the member is already a voter, etcd rejects the entry without harm.
func savePromotion(w *wal.WAL, owner uint64, state *raftpb.HardState) error {
	change, err := proto.Marshal(&raftpb.ConfChange{
		Type: raftpb.ConfChangeAddNode.Enum(), NodeId: &owner, Context: fmt.Appendf(nil, `{"id":%d,"isPromote":true}`, owner),
	})
	if err != nil {
		return fmt.Errorf("encode the promotion: %w", err)
	}
	return w.Save(state, []*raftpb.Entry{{Type: raftpb.EntryConfChange.Enum(), Term: state.Term, Index: state.Commit, Data: change}})
}
