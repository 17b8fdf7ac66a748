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
	run, err := onLoopback(etcd, s.File, "--force-new-cluster", "--quota-backend-bytes=-1")
	if err != nil {
		return "", err
	}
	err = run.Run(ctx)
	if refusal := (*Refusal)(nil); errors.As(err, &refusal) {
		return "", refuseStart(RestoreFailed, "etcd cannot read the copied data: %s", refusal.Message)
	}
	if err != nil {
		return "", err
	}
	// A restore through a stub resets the applied index in this database, so a retry would apply the WAL twice.
	return Volume{DataDir: s.File}.db(), os.WriteFile(replayed, nil, 0o600)
}

// onLoopback configures a standalone etcd that only prepares a data directory. Neither peers nor outside clients can reach it.
func onLoopback(etcd, dataDir string, flags ...string) (StartupCheck, error) {
	urls, err := ReserveURLs(2)
	if err != nil {
		return StartupCheck{}, err
	}
	client, peer := urls[0], urls[1]
	return StartupCheck{
		Command: append([]string{
			etcd, "--data-dir=" + dataDir, "--unsafe-no-fsync", "--name=copy", "--log-level=warn",
			"--heartbeat-interval=10", "--election-timeout=100", // short, because etcd waits for its own election
			"--listen-client-urls=" + client, "--advertise-client-urls=" + client,
			"--listen-peer-urls=" + peer, "--initial-advertise-peer-urls=" + peer, "--initial-cluster=copy=" + peer,
		}, flags...),
		URL: client, Timeout: replayTimeout, StopWithin: commitTimeout,
	}, nil
}
