package archiver

import (
	"context"
	"time"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
)

// untouchedAuth is the version in a cluster that never had a user or a role. In any other, a new archiver takes one snapshot, because it
// cannot read what the archive has.
var untouchedAuth = etcd.AuthVersion{Revision: 1}

// users is what the archive has of users and roles. Only a snapshot shows the hashes of passwords.
type users struct {
	archived   etcd.AuthVersion
	quietIndex uint64    // up to this entry of etcd's log, nothing has changed them
	readAt     time.Time // when the last snapshot for them began
}

// sampleUsers archives users and roles if they have changed, and reports whether the archive has the present ones.
func (s *session) sampleUsers(ctx context.Context, isUrgent bool) (bool, error) {
	if isSame, err := s.hasSameUsers(ctx); isSame || err != nil {
		return isSame, err
	}
	if !isUrgent && s.Now().Sub(s.users.readAt) < s.Limits.SnapshotPause {
		return false, nil
	}
	s.users.readAt = s.Now()
	err := s.withSnapshot(ctx, func(file string) error {
		if err := s.confirm(ctx); err != nil {
			return err
		}
		return s.addUsersOf(file, s.users.readAt)
	})
	return err == nil, err
}

// hasSameUsers asks only if etcd's log has grown, because the question itself adds an entry. So an idle cluster writes nothing.
func (s *session) hasSameUsers(ctx context.Context) (bool, error) {
	ctx, end := context.WithTimeout(ctx, s.Limits.Silence)
	defer end()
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
func (f *follower) addUsersOf(file string, at time.Time) error {
	auth, err := archive.ReadAuth(file)
	if err == nil {
		err = f.recorder.addSample(func(w *archive.Writer) error { return w.AddAuth(at, auth) })
	}
	if err == nil {
		f.users.archived = etcd.AuthVersion{Revision: auth.Revision(), Enabled: auth.IsEnabled()}
	}
	return err
}
