package archiver

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// slowLoginTimeout is for CPU-starved members. They keep hashing the password of a canceled request, so quick retries never succeed.
const slowLoginTimeout = time.Minute

// catchUpSpacing is the time between the starts of two catch-ups, in durations of the first. The member has a rest in between.
const catchUpSpacing = 2

// watcher follows the cluster. It runs one session at a time, and holds the state that survives a reconnect.
type watcher struct {
	*Archiver
	leases      leases
	users       users
	previous    string    // the member of the last session
	synced      string    // the last Orders.Sync token passed to the recorder
	wasRewound  bool      // a member was behind the archive, so the next revisions may be of another history
	isLoginSlow bool      // the last attempt timed out during authentication
	nextCatchUp time.Time // when the next snapshot for a backlog may begin

	oversized     int64 // a revision that may be too large to watch again, after an oversized response or crashes
	keepsCrashing bool  // earlier containers crashed on the next revisions
}

func newWatcher(a *Archiver) *watcher {
	return &watcher{
		Archiver: a, users: users{archived: untouchedAuth},
		leases: leases{known: map[int64]int64{}, changed: map[int64]bool{}, keyed: map[int64]bool{}},
	}
}

func (f *watcher) run(ctx context.Context) {
	for f.awaitSpoolSpace(ctx) {
		began := f.Now()
		err := f.followOne(ctx)
		if ctx.Err() != nil {
			return
		}
		f.report(componentMember, fmt.Errorf("%w: %w", ErrMember, err))
		f.isLoginSlow = errors.Is(err, etcd.ErrLoginUnanswered)
		pause := f.Limits.Probe - f.Now().Sub(began)
		if errors.Is(err, etcd.ErrAuthFailed) { // each wrong password costs the member a slow hash
			pause = 5 * f.Limits.Probe
		}
		wait(ctx, pause)
	}
}

// awaitSpoolSpace waits until a full spool has drained completely, because every new watch makes the member replay a backlog. It returns
// false if ctx is canceled.
func (f *watcher) awaitSpoolSpace(ctx context.Context) bool {
	for waits := f.spool.isFull(); waits; {
		waits = wait(ctx, f.Limits.Probe) && f.spool.bytes() > 0
	}
	return ctx.Err() == nil
}

// followOne follows one member until that fails.
func (f *watcher) followOne(ctx context.Context) error {
	s, err := f.choose(ctx)
	if err != nil {
		return err
	}
	defer s.feed.Close()
	f.previous = s.member.Member
	f.status.update(func(f *status) { f.Member = s.member.Member })
	defer f.status.update(func(f *status) { f.Member = "" })
	f.Log.Info("following a member", "member", f.previous, "afterRevision", f.recorder.last())
	for again := true; again; {
		err = s.follow(ctx)
		again = err == nil && wait(ctx, f.Limits.Probe/4)
	}
	return fmt.Errorf("%s: %w", f.previous, cmp.Or(err, ctx.Err()))
}

// choose connects to a Raft follower, or else to the leader. The member of the last session is the last resort.
func (f *watcher) choose(ctx context.Context) (leader *session, err error) {
	all := f.status.read().orders.Endpoints
	next := slices.IndexFunc(all, func(e task.Endpoint) bool { return e.Member == f.previous }) + 1
	refusals := errors.New("no member is available")
	for _, at := range slices.Concat(all[next:], all[:next]) {
		if leader != nil && at.Member == f.previous {
			break
		}
		s, err := f.connect(ctx, at)
		if err != nil {
			refusals = fmt.Errorf("%w; %s: %w", refusals, at.Member, err)
			continue
		}
		if leader != nil {
			_ = leader.feed.Close()
		}
		if s.member.Status.Leader != s.member.Status.MemberID {
			return s, nil
		}
		leader = s
	}
	if leader == nil {
		return nil, refusals
	}
	return leader, nil
}

func (f *watcher) connect(ctx context.Context, at task.Endpoint) (*session, error) {
	limit := f.Limits.RequestTimeout / 2
	if f.isLoginSlow {
		limit = slowLoginTimeout
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	endAt := f.status.read().orders.EndAt
	m, err := f.Connect(ctx, at)
	if err != nil {
		return nil, err
	}
	f.status.refuteEnd(endAt)
	if err := checkPatch(m.Status.Version); err != nil {
		_ = m.Feed.Close()
		return nil, err
	}
	return &session{watcher: f, member: m, feed: m.Feed}, nil
}

// checkPatch refuses the versions of etcd that lack a fix for lost or repeated events.
func checkPatch(version string) error {
	firstGood := map[int]int{5: 22, 6: 2}
	if v, ok := etcdversion.ParseReported(version); ok && v.Major == 3 && v.Patch < firstGood[v.Minor] {
		return fmt.Errorf("etcd %s: %w; 3.%d.%d has the fixes", version, ErrTooOld, v.Minor, firstGood[v.Minor])
	}
	return nil
}

// follow runs one watch. If a watch cannot deliver the next revisions, it catches up from a snapshot or records a gap. A nil result means
// that the caller should watch again.
func (s *session) follow(ctx context.Context) error {
	now, err := s.readRevision(ctx, s.Limits.RequestTimeout) // this read may have to authenticate
	if err != nil {
		return err
	}
	skipsBacklog := s.keepsCrashing
	if skipsBacklog {
		s.oversized = now.Revision
		s.keepsCrashing = false
	}
	switch last := s.recorder.last(); {
	case last == 0:
		s.recorder.beginAt(archive.Point{Timeline: now.Timeline, Revision: now.Revision, Time: s.Now()})
	case now.Revision < last:
		s.wasRewound = true
		return fmt.Errorf("%w: it has revision %d, but the archive reaches %d", ErrRewound, now.Revision, last)
	case s.wasRewound:
		return s.leaveGap(ctx, ErrRewound)
	case skipsBacklog && now.Revision > last:
		return s.leaveGap(ctx, errCrashed)
	case now.Revision-last > s.Limits.Backlog && !s.isAfterSnapshot:
		return s.catchUp(ctx, errBacklog)
	}
	return s.watchOrBypass(ctx, now.Revision)
}

func (s *session) watchOrBypass(ctx context.Context, present int64) error {
	s.isAfterSnapshot = false
	err := s.watch(ctx, present)
	switch {
	case errors.Is(err, etcd.ErrTooLarge):
		err = s.catchUp(ctx, err)
		if err == nil {
			s.oversized = s.recorder.last()
		}
	case isAny(err, errBacklog, archive.ErrOutOfOrder):
		return s.catchUp(ctx, err)
	case isAny(err, etcd.ErrCompacted, archive.ErrTooLarge):
		return s.leaveGap(ctx, err)
	}
	return err
}

func isAny(err error, kinds ...error) bool {
	return slices.ContainsFunc(kinds, func(kind error) bool { return errors.Is(err, kind) })
}

// catchUp takes the missing revisions from a snapshot. For a watch, etcd would read the whole backlog again for each 1,000 revisions,
// and block writes meanwhile.
func (s *session) catchUp(ctx context.Context, cause error) error {
	if s.skipToArchiveEnd(ctx) {
		return nil
	}
	if !wait(ctx, s.nextCatchUp.Sub(s.Now())) {
		return ctx.Err()
	}
	s.Log.Info("catching up from a snapshot", "afterRevision", s.recorder.last(), "cause", cause.Error())
	began := s.Now()
	err := s.withSnapshot(ctx, func(file string) error {
		if err := s.addLeasesOf(file); err != nil {
			return err
		}
		_, err := archive.ReadChanges(file, s.recorder.last(), func(c archive.Change) error {
			if !s.awaitSpoolSpace(ctx) {
				return ctx.Err()
			}
			return s.recorder.add(c)
		})
		if err != nil {
			return err
		}
		return s.addUsersOf(file, began)
	})
	s.nextCatchUp = began.Add(min(s.Limits.SnapshotPause, catchUpSpacing*s.Now().Sub(began)))
	if isAny(err, archive.ErrCompacted, archive.ErrTooLarge, archive.ErrOutOfOrder) {
		return s.leaveGap(ctx, err)
	}
	s.isAfterSnapshot = err == nil
	return err
}

// withSnapshot downloads a snapshot to a temporary file, and calls read with it.
func (s *session) withSnapshot(ctx context.Context, read func(file string) error) error {
	file := filepath.Join(s.Scratch, "snapshot.db")
	defer func() { _ = os.Remove(file) }()
	if err := s.Download(ctx, s.member, file); err != nil {
		return err
	}
	if _, err := s.readRevision(ctx, s.Limits.RequestTimeout); err != nil { // checks the cluster ID, which a snapshot lacks
		return err
	}
	return read(file)
}

// leaveGap gives up on the missing revisions, and continues at the current one.
func (s *session) leaveGap(ctx context.Context, cause error) error {
	if !s.wasRewound && s.skipToArchiveEnd(ctx) {
		return nil
	}
	now, err := s.readRevision(ctx, s.Limits.RequestTimeout)
	if err != nil || now.Revision <= s.recorder.last() {
		return cmp.Or(err, cause)
	}
	s.Log.Info("recording a gap", "afterRevision", s.recorder.last(), "resumedAt", now.Revision, "cause", cause.Error())
	err = s.recorder.skipTo(now)
	s.wasRewound = s.wasRewound && err != nil
	return err
}

// skipToArchiveEnd skips to the end of the archive if another archiver is ahead, and reports whether it did.
func (f *watcher) skipToArchiveEnd(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, f.Limits.RequestTimeout)
	defer cancel()
	in, err := f.Open()
	if err != nil {
		return false
	}
	last, found, err := in.LastSegment(ctx, f.Timeline.ID)
	if err != nil || !found || last.Last <= f.recorder.last() || f.recorder.flush() != nil {
		return false
	}
	f.recorder.beginAt(last.Point())
	return true
}
