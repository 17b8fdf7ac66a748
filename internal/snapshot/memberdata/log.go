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

// ErrDamaged: the log or the database cannot be read.
var ErrDamaged = errors.New("the data is damaged")

// errNoLog: the volume is empty, or holds something else.
var errNoLog = fmt.Errorf("%w: the data directory has no write-ahead log of etcd", ErrDamaged)

// logEnd is what etcd's write-ahead log (in this file, the log) says about its member and its last entry.
type logEnd struct {
	clusterID, memberID, term, index uint64
	writtenAt                        time.Time
	bytes                            int64
	files                            int      // how many files of the log were read
	keyless                          []uint64 // the indexes of the entries that cannot change a key, in order

	state *raftpb.HardState // the last one
	// resumesAt is the index with which etcd would go on. It is below index after a crash between a snapshot's record and the state that
	// commits it: etcd ignores such a snapshot.
	resumesAt uint64
}

func logDir(dir string) string { return filepath.Join(dir, "member", "wal") }

// readLog reads the whole log, and changes nothing. An incomplete last record is no error: its write was never acknowledged.
func readLog(dir string) (end logEnd, err error) {
	names, err := filepath.Glob(filepath.Join(logDir(dir), "*.wal"))
	if err != nil {
		return logEnd{}, err
	}
	if len(names) == 0 {
		return logEnd{}, whyNoLog(dir)
	}
	slices.Sort(names)
	parts := make([]fileutil.FileReader, len(names))
	for i, name := range names {
		file, err := os.Open(name)
		if err != nil {
			return logEnd{}, err
		}
		defer file.Close()
		info, err := file.Stat()
		if err != nil {
			return logEnd{}, err
		}
		parts[i] = fileutil.NewFileReader(file)
		end.writtenAt = info.ModTime()
		end.bytes += info.Size()
	}
	if err := checkLog(dir); err != nil {
		return logEnd{}, err
	}
	switch err = end.read(wal.NewDecoder(parts...)); {
	case err != nil:
	case end.index == 0: // a learner that has not received anything yet, or a log that was cut off
		err = fmt.Errorf("%w: the write-ahead log has no entries", ErrDamaged)
	case end.files < len(names):
		err = fmt.Errorf("%w: the write-ahead log breaks off in file %d of %d", ErrDamaged, end.files, len(names))
	}
	return end, err
}

// whyNoLog tells a missing log from one that this user may not see. filepath.Glob finds nothing in both cases.
func whyNoLog(dir string) error {
	if _, err := os.ReadDir(logDir(dir)); errors.Is(err, os.ErrPermission) {
		return err
	}
	return errNoLog
}

// checkLog finds the damage that etcd's decoder takes for the end of the log. A recovery would otherwise count a part of a log as whole.
func checkLog(dir string) error {
	err := launcher.Volume{DataDir: dir}.CheckWAL()
	if refusal := (*launcher.Refusal)(nil); errors.As(err, &refusal) && refusal.Reason == launcher.CorruptLog {
		return fmt.Errorf("%w: %s", ErrDamaged, refusal.Message)
	}
	return err
}

func (e *logEnd) read(log wal.Decoder) (err error) {
	defer func() { // the library panics if a record has a valid checksum, but no valid content
		if found := recover(); found != nil {
			err = fmt.Errorf("%w: read the write-ahead log: %v", ErrDamaged, found)
		}
	}()
	record := &walpb.Record{}
	for err = log.Decode(record); err == nil; err = log.Decode(record) {
		if err := e.add(log, record); err != nil {
			return err
		}
	}
	if !errors.Is(err, io.EOF) && !errors.Is(err, io.ErrUnexpectedEOF) {
		return fmt.Errorf("%w: read the write-ahead log: %w", ErrDamaged, err)
	}
	return nil
}

// add updates e with the next record. If a new leader has overwritten entries, its entries come later in the file, so
// the last entry that is read is always the valid one.
func (e *logEnd) add(log wal.Decoder, record *walpb.Record) error {
	switch record.GetType() {
	case wal.MetadataType:
		var owner etcdserverpb.Metadata
		if err := proto.Unmarshal(record.Data, &owner); err != nil {
			return fmt.Errorf("%w: read the member ID in the write-ahead log: %w", ErrDamaged, err)
		}
		e.clusterID = owner.GetClusterID()
		e.memberID = owner.GetNodeID()
	case wal.EntryType:
		entry := wal.MustUnmarshalEntry(record.Data)
		e.term = entry.GetTerm()
		e.index = entry.GetIndex()
		e.resumesAt = e.index
		kept, _ := slices.BinarySearch(e.keyless, e.index)
		if e.keyless = e.keyless[:kept]; !mayChangeKeys(entry) {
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
		if sum := log.LastCRC(); sum != 0 && record.Validate(sum) != nil {
			return fmt.Errorf("%w: a checksum in the write-ahead log is wrong", ErrDamaged)
		}
		log.UpdateCRC(record.GetCrc())
	}
	if e.index <= e.state.GetCommit() {
		e.resumesAt = e.index
	}
	return nil
}

// addSnapshot moves the end if the member has received its data as a snapshot: the log continues there.
func (e *logEnd) addSnapshot(record []byte) error {
	var at walpb.Snapshot
	if err := proto.Unmarshal(record, &at); err != nil {
		return fmt.Errorf("%w: read the write-ahead log: %w", ErrDamaged, err)
	}
	if at.GetIndex() > e.index {
		e.term = at.GetTerm()
		e.index = at.GetIndex()
		e.keyless = nil
	}
	return nil
}

// mayChangeKeys is false for entries such as a query for alarms. The database of a killed member does not record them as applied.
func mayChangeKeys(entry *raftpb.Entry) bool {
	var r etcdserverpb.InternalRaftRequest
	return entry.GetType() == raftpb.EntryNormal &&
		(proto.Unmarshal(entry.Data, &r) != nil || r.Put != nil || r.DeleteRange != nil || r.Txn != nil || r.LeaseRevoke != nil)
}

// revisionsAfter returns the most revisions that the entries after an index can add.
func (e *logEnd) revisionsAfter(index uint64) int64 {
	before, _ := slices.BinarySearch(e.keyless, index+1)
	return int64(max(e.index, index)-index) - int64(len(e.keyless)-before)
}

// commitWholeLog marks all entries of a log as committed.
//
// A member learns with a delay which entries are committed, and stores that even later. A cluster that is formed from
// this log would drop the last entries, although clients may have got an acknowledgement for them. Committing all
// entries may also keep unacknowledged writes. That is safe, because their clients cannot know the outcome.
func commitWholeLog(dir string, end logEnd) error {
	w, err := openAtEnd(dir)
	if errors.Is(err, io.ErrUnexpectedEOF) {
		if !wal.Repair(zap.NewNop(), logDir(dir)) {
			return fmt.Errorf("%w: the last record of the write-ahead log is incomplete and cannot be repaired", ErrDamaged)
		}
		w, err = openAtEnd(dir)
	}
	if err != nil {
		return err
	}
	state := &raftpb.HardState{Term: new(max(end.state.GetTerm(), end.term)), Vote: new(end.state.GetVote()), Commit: new(end.resumesAt + 1)}
	return errors.Join(savePromotion(w, end.memberID, state), w.Close())
}

// openAtEnd opens a log for appending. The library reads from a snapshot on, and keeps all later entries in memory. So it gets one that
// lies after every entry, and reads only the last file.
func openAtEnd(dir string) (*wal.WAL, error) {
	w, err := wal.Open(zap.NewNop(), logDir(dir), &walpb.Snapshot{Index: new(uint64(math.MaxUint64))})
	if err != nil {
		return nil, fmt.Errorf("open the write-ahead log: %w", err)
	}
	if _, _, _, err := w.ReadAll(); err != nil && !errors.Is(err, wal.ErrSnapshotNotFound) {
		return nil, errors.Join(fmt.Errorf("%w: read the write-ahead log: %w", ErrDamaged, err), w.Close())
	}
	return w, nil
}

// savePromotion appends the committed entry that makes the owner of a log a voter. etcd cannot form a cluster from the data of a learner
// without it, and rejects it without harm if the owner votes already.
func savePromotion(w *wal.WAL, owner uint64, state *raftpb.HardState) error {
	change, err := proto.Marshal(&raftpb.ConfChange{
		Type: raftpb.ConfChangeAddNode.Enum(), NodeId: &owner, Context: fmt.Appendf(nil, `{"id":%d,"isPromote":true}`, owner),
	})
	if err != nil {
		return fmt.Errorf("encode the promotion: %w", err)
	}
	return w.Save(state, []*raftpb.Entry{{Type: raftpb.EntryConfChange.Enum(), Term: state.Term, Index: state.Commit, Data: change}})
}
