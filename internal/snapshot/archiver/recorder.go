package archiver

import (
	"crypto/rand"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
	"github.com/cozystack/etcd-operator/internal/snapshot/encryption"
)

// renewalLimit is how long an archiver renews an end record. Nothing prunes the renewals during a pause, and a restore reads them all.
const renewalLimit = 24 * time.Hour

// recorder collects changes, and closes segments into the spool.
type recorder struct {
	*Archiver

	mu        sync.Mutex
	writer    *archive.Writer // nil until the first revision of the timeline is known
	confirmed time.Time       // the writer has all writes that were acknowledged before; zero until a linearizable read says so
	sealed    time.Time       // the time of the last segment
	sealedAt  time.Time       // when it was closed
	ended     bool            // it is an end record
	endedAt   time.Time       // since when this archiver has kept it
	advanced  chan struct{}   // closed by the next revision; nil if nobody waits
}

// beginAt continues after a point of the archive. The open segment is dropped, so flush first.
func (r *recorder) beginAt(p archive.Point) {
	const nameLength = 8
	r.mu.Lock()
	defer r.mu.Unlock()
	r.writer = archive.NewWriter(p, strings.ToLower(rand.Text()[:nameLength]))
	r.sealed = p.Time
}

// last returns the last recorded revision, or 0.
func (r *recorder) last() int64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.lastLocked()
}

func (r *recorder) lastLocked() int64 {
	if r.writer == nil {
		return 0
	}
	return r.writer.Last()
}

// add records the next revision. Without a recent confirmation, the time at which it arrives says little about when it was written.
func (r *recorder) add(c archive.Change) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	c.Time = r.Now()
	c.Late = c.Late || c.Time.Sub(r.confirmed) > r.Limits.Probe+r.Limits.Answer
	if err := r.writer.Add(c); err != nil {
		return err
	}
	if r.advanced != nil {
		close(r.advanced)
		r.advanced = nil
	}
	return r.sealIfFull()
}

// addSample records leases or users.
func (r *recorder) addSample(add func(*archive.Writer) error) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if err := add(r.writer); err != nil {
		return err
	}
	return r.sealIfFull()
}

// confirm takes the result of a linearizable read. If revisions up to it are missing, it returns a channel that the next one closes.
func (r *recorder) confirm(now archive.Point) <-chan struct{} {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.writer.Last() < now.Revision {
		if r.advanced == nil {
			r.advanced = make(chan struct{})
		}
		return r.advanced
	}
	r.confirmed = later(r.confirmed, now.Time)
	r.board.change(func(f *facts) {
		if f.Stored >= now.Revision {
			f.safeUntil = later(f.safeUntil, now.Time)
		}
	})
	return nil
}

// skipTo records a gap up to the result of a linearizable read.
func (r *recorder) skipTo(now archive.Point) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if err := r.sealNews(); err != nil {
		return err
	}
	if err := r.writer.SkipTo(now.Revision); err != nil {
		return err
	}
	r.confirmed = now.Time
	return r.seal(r.confirmed, "")
}

// closePeriod closes a segment if it has changes. Heartbeats come less often, and so do segments while others wait for the store.
func (r *recorder) closePeriod() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.writer == nil {
		return nil
	}
	hasChanges, isStoreFree := !r.writer.IsEmpty(), r.spool.bytes() == 0
	if hasChanges && isStoreFree || (hasChanges || isStoreFree) && r.Now().Sub(r.sealedAt) >= r.Limits.Heartbeat {
		return r.sealNews()
	}
	return nil
}

// flush closes a segment, unless it would say nothing new.
func (r *recorder) flush() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.sealNews()
}

// completeSync closes a segment, whose arrival in the store completes an order to sync.
func (r *recorder) completeSync(order string) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.seal(r.confirmed, order)
}

func (r *recorder) sealNews() error {
	if r.writer == nil || r.writer.IsEmpty() && !r.confirmed.After(r.sealed) {
		return nil
	}
	return r.seal(r.confirmed, "")
}

func (r *recorder) sealIfFull() error {
	if !r.writer.IsFull() {
		return nil
	}
	return r.seal(r.confirmed, "")
}

// seal closes a segment. The writer makes it later than the one before, so it withdraws an end record even if the clock is wrong.
func (r *recorder) seal(at time.Time, order string) error {
	segment, data, err := r.writer.Seal(at, encryption.PublicKey(r.board.read().orders.PublicKey))
	if err != nil {
		return fmt.Errorf("close a segment: %w", err)
	}
	r.sealed, r.sealedAt, r.ended = segment.Time, r.Now(), segment.End
	r.spool.add(entry{Segment: segment, confirmed: r.confirmed, sync: order}, data)
	r.board.change(func(f *facts) { f.SpooledBytes = r.spool.bytes() })
	return nil
}

// settleEnd writes an end record if the archive provably has all writes of a stopped cluster, and withdraws it once that is uncertain.
func (r *recorder) settleEnd() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	f, last := r.board.read(), r.lastLocked()
	isComplete := f.isStopped() && last >= f.orders.EndAt
	switch {
	case r.ended && !isComplete:
		return r.seal(r.confirmed, "")
	case r.ended:
		r.board.change(func(f *facts) { f.safeUntil = r.Now() }) // the pause does not count as lag afterwards
		return r.renewEnd()
	case isComplete:
		r.endedAt = r.Now()
		return r.writeEnd()
	case f.isStopped():
		return fmt.Errorf("%w: it ends at revision %d, but the members may have reached %d", ErrEndMissed, last, f.orders.EndAt)
	}
	return nil
}

// renewEnd repeats the end record as a heartbeat. A standby trusts only a recent one, because a cluster can resume without its archiver.
func (r *recorder) renewEnd() error {
	if now := r.Now(); now.Sub(r.sealedAt) < r.Limits.Heartbeat || now.Sub(r.endedAt) > renewalLimit {
		return nil
	}
	return r.writeEnd()
}

// writeEnd first waits until all else is stored and can be restored. So the end record has no data, and can be dropped.
func (r *recorder) writeEnd() error {
	if err := r.sealNews(); err != nil || r.spool.bytes() > 0 {
		return err
	}
	switch f := r.board.read(); {
	case !f.isSurveyed:
		return nil
	case f.Stored < f.orders.EndAt || f.NeedsSnapshot != 0:
		return fmt.Errorf("%w: no snapshot and segments lead to revision %d", ErrEndMissed, f.orders.EndAt)
	}
	r.board.change(func(f *facts) { f.endPending = true })
	r.writer.MarkEnd()
	return r.seal(r.Now(), "")
}
