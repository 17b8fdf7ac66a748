package launcher

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// Snapshot is the snapshot that a new cluster starts with.
type Snapshot struct {
	File string // path of a snapshot file, which ends with etcd's checksum, or of a copy of another member's data directory
	Bump int64  // amount by which the revision is raised; earlier revisions are then marked as compacted; 0 changes nothing
	// MinRevision is the revision at which the restored data begins. If it is set, Bump applies only to data that is above it.
	MinRevision int64
	// Agent is the program that restores File through a stub. If it does not exist, etcdutl restores the whole database.
	Agent string
	// Env is the environment of etcdutl and of the agent. With nil, they inherit it.
	Env []string
}

// scratchDir returns a directory on the node's disk. With an agent, File may be on the volume.
func (s Snapshot) scratchDir() string { return filepath.Dir(cmp.Or(s.Agent, s.File)) }

func (s Snapshot) movedPath() string { return filepath.Join(s.scratchDir(), "moved.db") }

// restorePath returns the directory in which etcdutl creates the data, in the root of the volume.
func (v Volume) restorePath() string { return filepath.Join(v.root(), "restore") }

// fetchedPath returns the directory for a database that the agent fetches straight to the volume.
func (v Volume) fetchedPath() string { return filepath.Join(v.root(), "fetched") }

// DiscardUnfinishedRestore frees the space that an earlier attempt has taken, before the data is fetched again.
func (v Volume) DiscardUnfinishedRestore() error {
	if found, err := v.inspect(); err != nil || found.hasWAL || !found.neverStarted {
		return err
	}
	return removeAll(v.fetchedPath(), v.restorePath(), v.snapDir())
}

// Restore creates the data for etcd's first start from a snapshot. It restores only if Admit has accepted the volume and etcd has never run
// on it. The name and the URLs of the member come from command, etcd's command line.
//
// etcd recognizes existing data by the WAL. Therefore the WAL is moved into place last, in one step. Until then
// neverStartedFile exists, and an interrupted restore begins again. From then on nothing is restored on this volume any more.
func (l Launcher) Restore(ctx context.Context, s Snapshot, command []string) error {
	err := l.makeData(ctx, s, command)
	if refusal, ok := errors.AsType[*Refusal](err); ok {
		refusal.Volume = l.Marker.VolumeUID
	}
	return err
}

func (l Launcher) makeData(ctx context.Context, s Snapshot, command []string) error {
	found, err := l.Volume.inspect()
	if err != nil {
		return err
	}
	switch {
	case found.hasWAL:
		return l.Volume.removeLeftovers(s)
	case !found.neverStarted || found.marker == nil || *found.marker != l.Marker:
		return refuseStart(DataLost, "cannot restore the snapshot: the volume is not marked as new and unused for this member")
	}
	if err := os.RemoveAll(l.Volume.restorePath()); err != nil {
		return refuseUnreadable(err)
	}
	if err := l.Volume.unpack(ctx, s, command); err != nil {
		return err
	}
	if err := l.Volume.moveIntoPlace(); err != nil {
		return err
	}
	if err := l.Volume.removeNeverStartedFile(); err != nil {
		return err
	}
	return l.Volume.removeLeftovers(s)
}

// FlushEarly periodically starts writeback of a growing file, until stop is called. If the file system does not support
// sync_file_range, the final fsync just takes longer.
func FlushEarly(path string) (stop func()) {
	const (
		every = 200 * time.Millisecond
		begin = 2 // SYNC_FILE_RANGE_WRITE
	)
	done := make(chan struct{})
	go func() {
		tick := time.NewTicker(every)
		defer tick.Stop()
		for {
			select {
			case <-done:
				return
			case <-tick.C:
			}
			if file, err := os.Open(path); err == nil {
				_ = syscall.SyncFileRange(int(file.Fd()), 0, 0, begin)
				_ = file.Close()
			}
		}
	}()
	return func() { close(done) }
}

// FloorSuffix is appended to Snapshot.File to name an optional file that raises MinRevision. In a point-in-time restore, the agent
// writes this file, because only the agent knows the highest revision in the archive.
const FloorSuffix = ".floor"

func (s Snapshot) floor() (int64, error) {
	text, err := os.ReadFile(s.File + FloorSuffix)
	if errors.Is(err, fs.ErrNotExist) {
		return s.MinRevision, nil
	}
	if err != nil {
		return 0, err
	}
	floor, err := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64)
	return max(floor, s.MinRevision), err
}

// bumpArgs returns the arguments with which etcdutl raises the revision of a database.
func (s Snapshot) bumpArgs(database string) ([]string, error) {
	floor, err := s.floor()
	if err != nil {
		return nil, refuseStart(RestoreFailed, "cannot read the minimum revision for the restore: %v", err)
	}
	bump := s.Bump
	if floor > 0 {
		revision, err := lastRevision(database)
		if err != nil {
			return nil, refuseStart(RestoreFailed, "cannot read the snapshot's revision: %v", err)
		}
		bump = s.bumpFor(revision, floor)
	}
	if bump <= 0 {
		return nil, nil
	}
	return []string{"--bump-revision=" + strconv.FormatInt(bump, 10), "--mark-compacted"}, nil
}

// bumpFor returns the amount that raises a revision to the floor. Data above the floor is raised by at least Bump, to the floor plus a
// multiple of Bump. Either way, the result moves with the floor, so two restores of one file begin at different revisions.
func (s Snapshot) bumpFor(revision, floor int64) int64 {
	switch {
	case revision <= floor: // equal after an interrupted attempt
		return max(floor-revision, 1)
	case s.Bump <= 0:
		return 0
	}
	return 2*s.Bump - (revision-floor)%s.Bump
}

// checkUnpacked checks that the data is complete: one WAL and a database. etcdutl's exit code is not enough.
func (v Volume) checkUnpacked() error {
	restored := Volume{DataDir: v.restorePath()}
	walFiles, err := filepath.Glob(filepath.Join(restored.walDir(), "*.wal"))
	if err != nil {
		return refuseUnreadable(err)
	}
	if len(walFiles) != 1 {
		return refuseStart(RestoreFailed, "etcdutl restored incomplete data: %d WAL files instead of one", len(walFiles))
	}
	if info, err := os.Stat(restored.db()); err != nil || info.Size() == 0 {
		return refuseStart(RestoreFailed, "etcdutl restored incomplete data: the database is missing or empty")
	}
	return nil
}

// moveIntoPlace moves the restored data into etcd's data directory, the WAL last.
func (v Volume) moveIntoPlace() error {
	restored := Volume{DataDir: v.restorePath()}
	if err := syncTree(restored.DataDir); err != nil {
		return refuseUnreadable(err)
	}
	if err := os.RemoveAll(v.snapDir()); err != nil { // left by an interrupted start
		return refuseUnreadable(err)
	}
	if err := rename(restored.snapDir(), v.snapDir()); err != nil {
		return err
	}
	walFiles, err := filepath.Glob(filepath.Join(restored.walDir(), "*.wal"))
	if err != nil {
		return refuseUnreadable(err)
	}
	if len(walFiles) != 1 {
		return refuseStart(RestoreFailed, "etcdutl restored incomplete data: %d WAL files instead of one", len(walFiles))
	}
	return rename(walFiles[0], filepath.Join(v.walDir(), filepath.Base(walFiles[0])))
}

// removeNeverStartedFile removes neverStartedFile beside a WAL. etcd does that itself when it creates a WAL, but not for a restored WAL.
func (v Volume) removeNeverStartedFile() error {
	if err := os.Remove(v.neverStartedPath()); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return refuseUnreadable(err)
	}
	if err := syncDir(v.walDir()); err != nil {
		return refuseUnreadable(err)
	}
	return nil
}

// StandbyDirectory is where a standby keeps its copy of the archive, beside the data directory.
const StandbyDirectory = "standby"

// removeLeftovers removes etcdutl's output directory and the local copies of the data.
func (v Volume) removeLeftovers(s Snapshot) error {
	standby := filepath.Join(v.root(), StandbyDirectory)
	return removeAll(v.restorePath(), v.fetchedPath(), standby, s.File, s.File+StubSuffix, s.movedPath(), s.Agent)
}

func removeAll(paths ...string) error {
	for _, path := range paths {
		if err := os.RemoveAll(path); err != nil {
			return refuseUnreadable(err)
		}
	}
	return nil
}

// rename moves a file or directory. The move is on the disk when it returns.
func rename(from, to string) error {
	if err := os.Rename(from, to); err != nil {
		return refuseUnreadable(err)
	}
	if err := syncDir(filepath.Dir(to)); err != nil {
		return refuseUnreadable(err)
	}
	return nil
}

// syncTree flushes all files and directories below root to the disk.
func syncTree(root string) error {
	err := filepath.WalkDir(root, func(path string, _ fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		return syncDir(path) // works for files too
	})
	if err != nil {
		return fmt.Errorf("sync %s: %w", root, err)
	}
	return nil
}
