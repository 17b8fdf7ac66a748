package launcher

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"
)

// Successor prepares the first new member of a recovery while the previous members may still serve. Its Pod runs CheckSettings, fetches
// the data, runs CheckData, and then waits until the operator releases it to serve clients. Until then, etcd listens only on loopback.
type Successor struct {
	Release  string // file that becomes non-empty once the member may serve clients
	Expected int64  // size of the database in bytes, as far as it is known in advance
	Reserve  int64  // additional bytes that must stay free, for example for another member on the same volume
}

const (
	releaseInterval = 20 * time.Millisecond
	settingsTimeout = 5 * time.Minute // enough for etcd's longest election timeout
)

// IsReleased reports whether the member may serve clients. The checks must not run after that, although a Pod repeats its init containers
// when its node restarts: the member may have peers by then.
func (s Successor) IsReleased() bool {
	text, err := os.ReadFile(s.Release)
	return err == nil && len(text) > 0
}

// AwaitRelease waits until IsReleased, and returns false if ctx is canceled first.
func (s Successor) AwaitRelease(ctx context.Context) bool {
	tick := time.NewTicker(releaseInterval)
	defer tick.Stop()
	for !s.IsReleased() {
		select {
		case <-ctx.Done():
			return false
		case <-tick.C:
		}
	}
	return true
}

// CheckSettings runs the checks that need no data: the volume has enough free space, and etcd accepts its flags and certificates.
func (s Successor) CheckSettings(ctx context.Context, v Volume, from Snapshot, command []string) error {
	if err := s.checkFreeSpace(v, s.Expected); err != nil {
		return err
	}
	empty := filepath.Join(from.scratchDir(), "empty")
	err := startStandalone(ctx, append(slices.Clone(command), "--data-dir="+empty, "--initial-cluster-state=new", "--unsafe-no-fsync"),
		StartupCheck{Timeout: settingsTimeout})
	return errors.Join(err, os.RemoveAll(empty))
}

// CheckData restores the data, and lets etcd open it.
func (s Successor) CheckData(ctx context.Context, l Launcher, from Snapshot, command []string) error {
	database := from.File
	if from.isMemberCopy() {
		database = Volume{DataDir: from.File}.db()
	}
	if info, err := os.Stat(database); err == nil && !exists(l.Volume.fetchedPath()) {
		if err := s.checkFreeSpace(l.Volume, info.Size()); err != nil {
			return err
		}
	}
	if err := l.Restore(ctx, from, command); err != nil {
		return err
	}
	// On a shared volume, the member's root is a new directory.
	if err := syncDir(filepath.Dir(l.Volume.root())); err != nil && s.Reserve > 0 {
		return refuseUnreadable(err)
	}
	return startStandalone(ctx, command, StartupCheck{Timeout: replayTimeout, StopWithin: commitTimeout})
}

// checkFreeSpace refuses a volume without free space for a database of this size, unless it has the data already.
func (s Successor) checkFreeSpace(v Volume, size int64) error {
	if !v.NeverStarted() {
		return nil
	}
	var disk syscall.Statfs_t
	if err := errors.Join(os.RemoveAll(v.restorePath()), syscall.Statfs(v.root(), &disk)); err != nil {
		return refuseUnreadable(err)
	}
	if free := int64(disk.Bavail * uint64(disk.Bsize)); free < size+s.Reserve {
		return refuseStart(NoRoom, "the volume has %d MiB free, and the restored data needs %d MiB", free>>20, (size+s.Reserve)>>20)
	}
	return nil
}

// startStandalone runs a check with the member's own command, but on free loopback ports. etcd uses the last value of a flag.
func startStandalone(ctx context.Context, command []string, check StartupCheck) error {
	urls, err := ReserveURLs(3)
	if err != nil {
		return err
	}
	clients, peers := urls[0], urls[1]
	for _, arg := range command { // etcd loads its certificates only for URLs with https
		if strings.HasPrefix(arg, "--listen-client-urls=https:") {
			clients += "," + strings.Replace(urls[2], "http:", "https:", 1)
		}
		if strings.HasPrefix(arg, "--listen-peer-urls=https:") {
			peers = strings.Replace(peers, "http:", "https:", 1)
		}
	}
	check.Command = slices.DeleteFunc(slices.Clone(command), func(arg string) bool { return strings.HasPrefix(arg, "--listen-") })
	check.Command = append(check.Command, "--listen-client-urls="+clients, "--listen-peer-urls="+peers)
	check.URL = urls[0]
	return check.Run(ctx)
}
