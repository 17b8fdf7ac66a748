package memberdata

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/cozystack/etcd-operator/internal/snapshot/database"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// DatabasePath returns the path of the database in a data directory.
func DatabasePath(dir string) string { return filepath.Join(dir, "member", "snap", "db") }

// Inspect reads the WAL and the database in a data directory, and changes nothing. A running etcd locks the database;
// then Inspect reads only the WAL, and Revision stays 0.
func Inspect(dir string) (task.MemberData, error) { return inspect(dir, database.Inspect) }

// InspectLog is like Inspect, but reads only the header of the database.
func InspectLog(dir string) (task.MemberData, error) { return inspect(dir, database.InspectHeader) }

func inspect(dir string, readDatabase func(string) (database.Facts, error)) (task.MemberData, error) {
	end, err := readWAL(dir)
	if err != nil {
		return task.MemberData{}, err
	}
	facts, err := readDatabase(DatabasePath(dir))
	if err != nil && !errors.Is(err, database.ErrLocked) {
		return task.MemberData{}, fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	found := describe(dir, end, facts)
	if err != nil {
		found.Revision = 0
	}
	return found, nil
}

func describe(dir string, end walSummary, facts database.Facts) task.MemberData {
	found := task.MemberData{
		ClusterID: fmt.Sprintf("%x", end.clusterID), MemberID: fmt.Sprintf("%x", end.memberID),
		Term: end.term, Index: end.index, WrittenAt: end.writtenAt.UTC(), LogBytes: end.bytes,
		Revision: facts.Revision + end.revisionsAfter(facts.AppliedIndex),
	}
	if info, err := os.Stat(DatabasePath(dir)); err == nil {
		found.Bytes = info.Size()
	}
	if facts.AppliedIndex > found.Index { // after a crash, the database can be ahead of the WAL
		found.Term = max(found.Term, facts.AppliedTerm)
		found.Index = facts.AppliedIndex
	}
	return found
}
