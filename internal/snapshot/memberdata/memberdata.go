package memberdata

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cozystack/etcd-operator/internal/snapshot/database"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// DatabasePath returns the path of the database in a data directory.
func DatabasePath(dir string) string { return filepath.Join(dir, "member", "snap", "db") }

// Inspect reads the write-ahead log and the database in a data directory, and changes nothing. A running etcd locks the database;
// then Inspect reads only the log, and Revision stays 0.
func Inspect(dir string) (task.MemberData, error) {
	end, err := readLog(dir)
	if err != nil {
		return task.MemberData{}, err
	}
	found := task.MemberData{
		ClusterID: fmt.Sprintf("%x", end.clusterID), MemberID: fmt.Sprintf("%x", end.memberID),
		Term: end.term, Index: end.index, WrittenAt: end.writtenAt.UTC(),
	}
	facts, err := database.Inspect(DatabasePath(dir))
	switch {
	case errors.Is(err, database.ErrLocked):
		return found, nil
	case err != nil:
		return task.MemberData{}, fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	found.Revision = facts.Revision
	if end.index > facts.AppliedIndex { // each entry that the database lacks adds at most one revision
		found.Revision += int64(end.index - facts.AppliedIndex)
	}
	return found, nil
}

// Copy copies a data directory. It marks the whole write-ahead log of the copy as committed, so that a cluster that forms from the copy
// drops no acknowledged write.
func Copy(ctx context.Context, from, to string) error {
	if _, err := readLog(from); err != nil {
		return err
	}
	for _, dir := range []string{"wal", "snap"} {
		if err := copyFiles(ctx, filepath.Join(from, "member", dir), filepath.Join(to, "member", dir)); err != nil {
			return fmt.Errorf("copy the member's data directory: %w", err)
		}
	}
	return commitWholeLog(to)
}

// neededFiles are the ends of the names of files that etcd needs. All others are left over from interrupted work.
var neededFiles = []string{".wal", ".snap", "db"}

func copyFiles(ctx context.Context, from, to string) error {
	if err := os.MkdirAll(to, 0o700); err != nil {
		return err
	}
	entries, err := os.ReadDir(from)
	if err != nil {
		return err
	}
	for _, e := range entries {
		needed := slices.ContainsFunc(neededFiles, func(end string) bool { return strings.HasSuffix(e.Name(), end) })
		if !needed || !e.Type().IsRegular() {
			continue
		}
		if err := copyFile(ctx, filepath.Join(from, e.Name()), filepath.Join(to, e.Name())); err != nil {
			return err
		}
	}
	return nil
}

func copyFile(ctx context.Context, from, to string) error {
	source, err := os.Open(from)
	if err != nil {
		return err
	}
	defer source.Close()
	target, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	defer context.AfterFunc(ctx, func() { _ = source.Close() })()
	_, err = io.Copy(target, source)
	return errors.Join(context.Cause(ctx), err, target.Close())
}
