package launcher

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"time"
)

const (
	// replayTimeout is long enough for gigabytes on a slow disk.
	replayTimeout = 30 * time.Minute
	// commitTimeout is how long etcd may take to write everything to its database after SIGTERM.
	commitTimeout = 2 * time.Minute
)

// isMemberCopy reports whether the snapshot is a copy of another member's data directory instead of a file.
func (s Snapshot) isMemberCopy() bool {
	info, err := os.Stat(s.File)
	return err == nil && info.IsDir()
}

// DatabaseAheadFile marks a copied data directory whose database has applied the whole WAL, so that no replay is needed.
// After a crash of etcd 3.6 the database may even be ahead of the WAL, and etcd would then refuse to start.
const DatabaseAheadFile = "database-ahead"

// replayWAL lets etcd apply the whole WAL of the copied data directory, and returns the path of the resulting database. etcd runs as a
// single-member cluster that listens only on loopback.
func (s Snapshot) replayWAL(ctx context.Context, etcd string) (string, error) {
	replayed := filepath.Join(s.File, DatabaseAheadFile)
	if exists(replayed) {
		return Volume{DataDir: s.File}.db(), nil
	}
	// No quota: the recovered cluster would inherit a NOSPACE alarm.
	run, err := OnLoopback(etcd, s.File, "--force-new-cluster", "--quota-backend-bytes=-1")
	if err != nil {
		return "", err
	}
	err = run.Run(ctx)
	if refusal, ok := errors.AsType[*Refusal](err); ok {
		return "", refuseStart(RestoreFailed, "etcd cannot read the copied data: %s", refusal.Message)
	}
	if err != nil {
		return "", err
	}
	// A restore through a stub resets the applied index in this database, so a retry would apply the WAL twice.
	return Volume{DataDir: s.File}.db(), os.WriteFile(replayed, nil, 0o600)
}
