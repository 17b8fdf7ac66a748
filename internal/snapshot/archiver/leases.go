package archiver

import (
	"context"
	"fmt"
	"maps"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
)

const (
	// maxLookups limits the open requests for TTLs, and the revisions that wait for them.
	maxLookups = 32
	// pendingTTL is the placeholder TTL while a lookup is in flight.
	pendingTTL = -1
	// listPeriod is how often all leases are recorded, if only a few of them change.
	listPeriod = time.Hour
)

// leases tracks the archived leases. A restored key whose lease is missing would never expire.
type leases struct {
	mu        sync.Mutex
	known     map[int64]int64 // the TTL of each ID; 0 if the lease had expired
	failed    []int64         // IDs whose TTL lookup failed during the last watch, to be retried; at most 4*maxLookups
	changed   map[int64]bool  // granted or ended since the last call of recordLeases
	keyed     map[int64]bool  // recorded together with a key
	listedAt  time.Time       // when all were last recorded
	sinceList int             // changes that were recorded since then; a restore keeps them in memory
}

// beginLookup marks an unknown lease as pending, and returns true. The caller must then look up its TTL.
func (l *leases) beginLookup(id int64) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	_, isKnown := l.known[id]
	if !isKnown {
		l.known[id] = pendingTTL
	}
	return !isKnown
}

func (l *leases) forget(id int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.known, id)
	l.changed[id] = true
}

func (l *leases) postpone(id int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.known, id)
	if len(l.failed) < 4*maxLookups { // syncLeases finds the rest
		l.failed = append(l.failed, id)
	}
}

// repeatLookups retries failed lookups before the next watch, because a restore searches only one segment ahead for a key's lease.
func (s *session) repeatLookups(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, s.Limits.ReadTimeout)
	defer cancel()
	failed := s.leases.failed
	s.leases.failed = nil
	for _, id := range failed {
		_ = s.lookUp(ctx, id) // the next list tries again
	}
}

// active returns the leases with a TTL. It forgets expired leases, because a client may reuse an ID.
func (l *leases) active() map[int64]int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	maps.DeleteFunc(l.known, func(_, ttl int64) bool { return ttl == 0 })
	maps.DeleteFunc(l.keyed, func(id int64, _ bool) bool { return l.known[id] == 0 })
	all := maps.Clone(l.known)
	maps.DeleteFunc(all, func(_, ttl int64) bool { return ttl == pendingTTL })
	return all
}

func (s *session) lookUp(ctx context.Context, id int64) error {
	ctx, cancel := context.WithTimeout(ctx, s.Limits.RequestTimeout)
	defer cancel()
	ttl, err := s.feed.GrantedTTL(ctx, id)
	if err != nil {
		s.leases.postpone(id)
		return fmt.Errorf("read the TTL of lease %x: %w", id, err)
	}
	return s.addLease(archive.Lease{ID: id, TTL: ttl})
}

func (f *watcher) addLease(l archive.Lease) error {
	f.leases.mu.Lock()
	defer f.leases.mu.Unlock()
	if l.TTL > 0 && f.leases.known[l.ID] == l.TTL {
		return nil
	}
	f.leases.known[l.ID] = l.TTL
	f.leases.changed[l.ID] = true
	return f.recorder.addSample(func(w *archive.Writer) error { return w.AddLeases(f.Now(), l) })
}

// repeatWithFirstKey records a known lease again, if no key had it so far. A restore or a standby may skip the segment with its first
// record, and the next full list may be an hour away.
func (f *watcher) repeatWithFirstKey(id int64) error {
	f.leases.mu.Lock()
	defer f.leases.mu.Unlock()
	if f.leases.keyed[id] {
		return nil
	}
	f.leases.keyed[id] = true
	ttl := f.leases.known[id]
	if ttl <= 0 { // its lookup records it
		return nil
	}
	return f.recorder.addSample(func(w *archive.Writer) error { return w.AddLeases(f.Now(), archive.Lease{ID: id, TTL: ttl}) })
}

func (f *watcher) addLeasesOf(file string) error {
	all, err := archive.ReadLeases(file)
	for i := 0; i < len(all) && err == nil; i++ {
		err = f.addLease(all[i])
	}
	return err
}

// syncLeases lists all leases, to find those without keys and those that expired. It also waits until the watch has caught up.
func (s *session) syncLeases(ctx context.Context) error {
	gone := s.leases.active()
	if _, err := s.readRevision(ctx, s.Limits.ReadTimeout); err != nil { // a member lists only what it has applied
		return err
	}
	ids, err := withTimeout(ctx, s.Limits.RequestTimeout, s.feed.Leases)
	if err != nil {
		return err
	}
	lookups, looking := errgroup.WithContext(ctx)
	lookups.SetLimit(maxLookups)
	for _, id := range ids {
		delete(gone, id)
		if s.leases.beginLookup(id) {
			lookups.Go(func() error { return s.lookUp(looking, id) })
		}
	}
	if err := lookups.Wait(); err != nil {
		return err
	}
	if err := s.awaitWatchCaughtUp(ctx); err != nil { // record the key deletions of expired leases before their end
		return err
	}
	for id := range gone {
		s.leases.forget(id)
	}
	return s.recordLeases()
}

// recordLeases records the leases that have changed since the last call, or else all. It repeats the new ones, because a base snapshot
// may have missed them narrowly.
func (f *watcher) recordLeases() error {
	l := &f.leases
	l.mu.Lock()
	defer l.mu.Unlock()
	now := f.Now()
	isListOld := len(l.changed)+l.sinceList > 0 && now.Sub(l.listedAt) >= listPeriod
	needsList := l.listedAt.IsZero() || isListOld || len(l.changed)+l.sinceList > len(l.known)
	if !needsList && len(l.changed) == 0 {
		return nil
	}
	err := f.recorder.addSample(func(w *archive.Writer) error {
		if needsList {
			return w.AddLeaseList(now, l.all())
		}
		return w.AddLeases(now, l.changes()...)
	})
	if err != nil {
		return err
	}
	l.sinceList += len(l.changed)
	clear(l.changed)
	if needsList {
		l.listedAt = now
		l.sinceList = 0
	}
	return nil
}

func (l *leases) all() (all []archive.Lease) {
	for id, ttl := range l.known {
		if ttl > 0 {
			all = append(all, archive.Lease{ID: id, TTL: ttl})
		}
	}
	return all
}

func (l *leases) changes() (all []archive.Lease) {
	for id := range l.changed {
		if l.known[id] != pendingTTL {
			all = append(all, archive.Lease{ID: id, TTL: l.known[id]})
		}
	}
	return all
}
