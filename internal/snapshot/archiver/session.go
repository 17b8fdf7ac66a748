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

// session is the work on one connection to one member.
type session struct {
	*follower
	member          Member
	feed            etcd.Feed
	isAfterSnapshot bool  // another snapshot would leave as large a backlog
	maxBacklog      int64 // of the present watch
}

// watch records changes, leases and users until something fails. The revisions up to present were written before it began.
func (s *session) watch(ctx context.Context, present int64) error {
	s.repeatLookups(ctx)
	s.maxBacklog = s.Limits.Backlog + present - s.recorder.last()
	// The watch outlives ctx, so that an archiver that is asked to stop still gets all acknowledged writes.
	watching, end := context.WithCancelCause(context.WithoutCancel(ctx))
	var parts sync.WaitGroup
	defer parts.Wait()
	defer end(nil)
	parts.Go(func() { s.receive(watching, end, present) })
	parts.Go(func() { end(s.probe(watching)) })
	parts.Go(func() { s.sample(watching) })
	select {
	case <-watching.Done():
		return context.Cause(watching)
	case <-ctx.Done():
		limited, stop := context.WithTimeout(watching, s.Limits.Flush/4)
		defer stop()
		_ = s.sampleLeases(limited) // the next archiver makes up for a failure
		return ctx.Err()
	}
}

// receive records what the watch delivers, and calls fail in the end. It asks for the last recorded revision again and drops it: at the
// next one, etcd would silently deliver only a part if it has compacted just there.
func (s *session) receive(ctx context.Context, fail func(error), present int64) {
	var lookups errgroup.Group
	lookups.SetLimit(maxLookups)
	from, queue := s.recorder.last(), make(chan *arrival, maxLookups)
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
	for next := range queue { // also after a failure: the cluster may be gone permanently
		next.leases.Wait()
		next.Late = next.Revision <= present
		if err := s.recorder.add(next.Change); err != nil {
			fail(err)
		}
	}
}

// arrival is a revision that waits for the TTLs of its new leases, so that no segment ends between a key and its lease.
type arrival struct {
	archive.Change
	leases sync.WaitGroup
}

func (s *session) prepare(ctx context.Context, fail func(error), lookups *errgroup.Group, events []etcd.Event) *arrival {
	a := &arrival{Change: archive.Change{Revision: events[0].ModRevision, Rows: make([]archive.Row, len(events))}}
	for i, e := range events {
		if a.Rows[i] = rowOf(e); e.Lease == 0 || !s.leases.pvc(e.Lease) {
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

// probe keeps confirming that the watch is complete. To the watch alone, a member that is cut off looks like an idle cluster.
func (s *session) probe(ctx context.Context) error {
	err := s.confirm(ctx)
	if err == nil {
		s.report(ofMember, nil)
		err = s.recorder.completeSync("")
	}
	for err == nil && wait(ctx, s.Limits.Probe) {
		err = s.confirm(ctx)
	}
	return err
}

// confirm returns once the recorder has all writes that were acknowledged before the call.
func (s *session) confirm(ctx context.Context) error {
	now, err := s.readNow(ctx, s.Limits.Answer)
	if err != nil {
		return err
	}
	if now.Revision-s.recorder.last() > s.maxBacklog {
		return errBacklog
	}
	for next := s.recorder.confirm(now); next != nil; next = s.recorder.confirm(now) {
		select {
		case <-next:
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(s.Limits.Silence):
			return fmt.Errorf("the watch stands at revision %d, although the cluster has %d", s.recorder.last(), now.Revision)
		}
	}
	return nil
}

// readNow reads the revision linearizably. No write that was acknowledged before the returned time has a later one.
func (s *session) readNow(ctx context.Context, limit time.Duration) (archive.Point, error) {
	began, endAt := s.Now(), s.board.read().orders.EndAt
	revision, err := within(ctx, limit, s.feed.Revision)
	if err != nil {
		return archive.Point{}, fmt.Errorf("read the revision: %w", err)
	}
	s.board.refuteEnd(endAt)
	return archive.Point{Timeline: s.Timeline.ID, Revision: revision, Time: began}, nil
}

// sample looks at leases and users, which cause no events: regularly, and for each order to sync. A failure does not end the watch.
func (s *session) sample(ctx context.Context) {
	var sampledAt time.Time
	for tried, again := s.synced, true; again; again = wait(ctx, s.Limits.Probe) {
		order := s.board.read().orders.Sync
		isUrgent := order != "" && order != tried
		if !isUrgent && s.Now().Sub(sampledAt) < s.Limits.Sample {
			continue
		}
		sampledAt = s.Now()
		tried = order
		s.sampleOnce(ctx, order, isUrgent)
	}
}

func (s *session) sampleOnce(ctx context.Context, order string, isUrgent bool) {
	noLeases := s.sampleLeases(ctx)
	hasUsers, noUsers := s.sampleUsers(ctx, isUrgent)
	if ctx.Err() != nil {
		return
	}
	s.reportSample(ofLeases, "leases", noLeases)
	if hasUsers || noUsers != nil {
		s.reportSample(ofUsers, "users", noUsers)
	}
	if order != s.synced && noLeases == nil && hasUsers && s.recorder.completeSync(order) == nil {
		s.synced = order
	}
}

func (s *session) reportSample(of topic, what string, err error) {
	if err != nil {
		err = fmt.Errorf("%w: read the %s from %s: %w", ErrMember, what, s.member.Member, err)
	}
	s.report(of, err)
}
