package archiver

import (
	"context"
	"time"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
)

// untouchedAuth is the auth version of a cluster that never had users or roles. For any other version, a new archiver takes one snapshot,
// because it cannot read back what is already archived.
var untouchedAuth = etcd.AuthVersion{Revision: 1}

// users tracks the archived users and roles. They come from snapshots, because etcd's API does not expose password hashes.
type users struct {
	archived   etcd.AuthVersion
	quietIndex uint64    // Raft index up to which users and roles are known to be unchanged
	readAt     time.Time // when the last snapshot for reading users and roles began
}

// syncUsers archives users and roles if they have changed, and reports whether the archive has the current ones.
func (s *session) syncUsers(ctx context.Context, isSyncRequested bool) (bool, error) {
	if isSame, err := s.hasSameUsers(ctx); isSame || err != nil {
		return isSame, err
	}
	if !isSyncRequested && s.Now().Sub(s.users.readAt) < s.Limits.SnapshotPause {
		return false, nil
	}
	s.users.readAt = s.Now()
	err := s.withSnapshot(ctx, func(file string) error {
		if err := s.awaitWatchCaughtUp(ctx); err != nil {
			return err
		}
		return s.addUsersOf(file, s.users.readAt)
	})
	return err == nil, err
}

// hasSameUsers queries the auth version only if the Raft log has grown, because the query itself adds an entry. So an idle cluster stays
// idle.
func (s *session) hasSameUsers(ctx context.Context) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, s.Limits.RequestTimeout)
	defer cancel()
	before, err := s.feed.Status(ctx)
	if err != nil || before.RaftIndex == s.users.quietIndex {
		return err == nil, err
	}
	version, err := s.feed.AuthVersion(ctx)
	if err != nil || version != s.users.archived {
		return false, err
	}
	if after, err := s.feed.Status(ctx); err == nil && after.RaftIndex <= before.RaftIndex+1 {
		s.users.quietIndex = after.RaftIndex
	}
	return true, nil
}

// addUsersOf records the users of a snapshot, with the time at which it began.
func (f *watcher) addUsersOf(file string, at time.Time) error {
	auth, err := archive.ReadAuth(file)
	if err == nil {
		err = f.recorder.addSample(func(w *archive.Writer) error { return w.AddAuth(at, auth) })
	}
	if err == nil {
		f.users.archived = etcd.AuthVersion{Revision: auth.Revision(), Enabled: auth.IsEnabled()}
	}
	return err
}
