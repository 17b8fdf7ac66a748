package archiver

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
)

// errBacklog: catching up by a watch would slow the member.
var errBacklog = errors.New("the watch is too far behind")

// session is one connection to one member.
type session struct {
	*watcher
	member          Member
	feed            etcd.Feed
	isAfterSnapshot bool  // just caught up from a snapshot; another one would not shrink the backlog
	maxBacklog      int64 // of the current watch
}

// watch records changes, leases and users until something fails. present is the cluster's revision at the start.
func (s *session) watch(ctx context.Context, present int64) error {
	s.repeatLookups(ctx)
	s.maxBacklog = s.Limits.Backlog + present - s.recorder.last()
	// The watch outlives ctx, so that an archiver that is asked to stop still gets all acknowledged writes.
	watching, cancel := context.WithCancelCause(context.WithoutCancel(ctx))
	var parts sync.WaitGroup
	defer parts.Wait()
	defer cancel(nil)
	parts.Go(func() { s.receive(watching, cancel, present) })
	parts.Go(func() { cancel(s.probe(watching)) })
	parts.Go(func() { s.sample(watching) })
	select {
	case <-watching.Done():
		return context.Cause(watching)
	case <-ctx.Done():
		limited, stop := context.WithTimeout(watching, s.Limits.Flush/4)
		defer stop()
		_ = s.syncLeases(limited) // if this fails, the next archiver samples the leases
		return ctx.Err()
	}
}

// receive records watch events, and calls fail when the watch stops.
//
// After revision N it watches from N, not N+1, and discards N. If etcd had compacted exactly at N+1, a watch from there would silently
// deliver only a part of that revision.
func (s *session) receive(ctx context.Context, fail func(error), present int64) {
	var lookups errgroup.Group
	lookups.SetLimit(maxLookups)
	from, queue := s.recorder.last(), make(chan *pendingChange, maxLookups)
	hasBacklog := from < present
	if from == s.oversized && !hasBacklog {
		from = 0 // etcd begins with the next revision, which no compaction can have touched
	}
	go func() {
		defer close(queue)
		fail(s.feed.Watch(ctx, from, s.Limits.MessageBytes, func(events []etcd.Event) error {
			if s.spool.isFull() {
				return ErrSpoolFull
			}
			if events[0].ModRevision != from {
				queue <- s.prepare(ctx, fail, &lookups, events)
			}
			return nil
		}))
	}()
	for next := range queue { // drain even after a failure: the cluster may be gone permanently
		next.leases.Wait()
		next.Delayed = next.Revision <= present
		if err := s.recorder.add(next.Change); err != nil {
			fail(err)
		}
	}
}

// pendingChange is a revision that waits for the TTLs of its new leases, so that no segment ends between a key and its lease.
type pendingChange struct {
	archive.Change
	leases sync.WaitGroup
}

func (s *session) prepare(ctx context.Context, fail func(error), lookups *errgroup.Group, events []etcd.Event) *pendingChange {
	a := &pendingChange{Revision: events[0].ModRevision, Rows: make([]archive.Row, len(events))}
	for i, e := range events {
		a.Rows[i] = rowOf(e)
		if e.Lease == 0 {
			continue
		}
		if err := s.repeatWithFirstKey(e.Lease); err != nil {
			fail(err)
		}
		if !s.leases.beginLookup(e.Lease) {
			continue
		}
		a.leases.Add(1)
		lookups.Go(func() error {
			defer a.leases.Done()
			if err := s.lookUp(ctx, e.Lease); err != nil {
				fail(err)
			}
			return nil
		})
	}
	return a
}

func rowOf(e etcd.Event) archive.Row {
	if e.Deleted {
		return archive.Delete(e.Key)
	}
	return archive.Put(archive.KeyValue{
		Key: e.Key, Value: e.Value, CreateRevision: e.CreateRevision, ModRevision: e.ModRevision, Version: e.Version, Lease: e.Lease,
	})
}

// probe periodically confirms that the watch is up to date. A watch alone cannot tell a partitioned member from an idle cluster.
func (s *session) probe(ctx context.Context) error {
	err := s.awaitWatchCaughtUp(ctx)
	if err == nil {
		s.report(componentMember, nil)
		err = s.recorder.completeSync("")
	}
	for err == nil && wait(ctx, s.Limits.Probe) {
		err = s.awaitWatchCaughtUp(ctx)
	}
	return err
}

// awaitWatchCaughtUp returns once the recorder has all writes that were acknowledged before the call.
func (s *session) awaitWatchCaughtUp(ctx context.Context) error {
	now, err := s.readRevision(ctx, s.Limits.ReadTimeout)
	if err != nil {
		return err
	}
	if now.Revision-s.recorder.last() > s.maxBacklog {
		return errBacklog
	}
	for next := s.recorder.markCaughtUp(now); next != nil; next = s.recorder.markCaughtUp(now) {
		select {
		case <-next:
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(s.Limits.RequestTimeout):
			return fmt.Errorf("the watch is stuck at revision %d, although the cluster is at %d", s.recorder.last(), now.Revision)
		}
	}
	return nil
}

// readRevision reads the revision linearizably. It covers every write acknowledged before the returned time.
func (s *session) readRevision(ctx context.Context, limit time.Duration) (archive.Point, error) {
	began, endAt := s.Now(), s.status.read().orders.EndAt
	revision, err := withTimeout(ctx, limit, s.feed.Revision)
	if err != nil {
		return archive.Point{}, fmt.Errorf("read the revision: %w", err)
	}
	s.status.refuteEnd(endAt)
	return archive.Point{Timeline: s.Timeline.ID, Revision: revision, Time: began}, nil
}

// sample polls leases and users, which emit no watch events: periodically, and for each new Sync token. A failure does not stop the watch.
func (s *session) sample(ctx context.Context) {
	var sampledAt time.Time
	for tried, again := s.synced, true; again; again = wait(ctx, s.Limits.Probe) {
		order := s.status.read().orders.Sync
		isSyncRequested := order != "" && order != tried
		if !isSyncRequested && s.Now().Sub(sampledAt) < s.Limits.Sample {
			continue
		}
		sampledAt = s.Now()
		tried = order
		s.sampleOnce(ctx, order, isSyncRequested)
	}
}

func (s *session) sampleOnce(ctx context.Context, order string, isSyncRequested bool) {
	leasesErr := s.syncLeases(ctx)
	hasUsers, usersErr := s.syncUsers(ctx, isSyncRequested)
	if ctx.Err() != nil {
		return
	}
	s.reportSample(componentLeases, "leases", leasesErr)
	if hasUsers || usersErr != nil {
		s.reportSample(componentUsers, "users", usersErr)
	}
	if order != s.synced && leasesErr == nil && hasUsers && s.recorder.completeSync(order) == nil {
		s.synced = order
	}
}

func (s *session) reportSample(c component, what string, err error) {
	if err != nil {
		err = fmt.Errorf("%w: read the %s from %s: %w", ErrMember, what, s.member.Member, err)
	}
	s.report(c, err)
}
