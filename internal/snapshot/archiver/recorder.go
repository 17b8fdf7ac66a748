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

// recorder batches changes, and seals them as segments into the spool.
type recorder struct {
	*Archiver

	mu            sync.Mutex
	writer        *archive.Writer // nil until the first revision of the timeline is known
	completeUntil time.Time       // writer has all writes acknowledged before this time; zero until the first linearizable read
	sealedTime    time.Time       // the time of the last segment
	sealedAt      time.Time       // when the last segment was sealed
	ended         bool            // the last segment is an end record
	endedAt       time.Time       // when this archiver first wrote or found the end record
	advanced      chan struct{}   // closed by the next revision; nil if nobody waits
}

// beginAt continues after a point of the archive. The open segment is dropped, so flush first.
func (r *recorder) beginAt(p archive.Point) {
	const nameLength = 8
	r.mu.Lock()
	defer r.mu.Unlock()
	r.writer = archive.NewWriter(p, strings.ToLower(rand.Text()[:nameLength]))
	r.sealedTime = p.Time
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

// add records the next revision. Without a recent linearizable read, the watch may be lagging, so the change is marked Delayed.
func (r *recorder) add(c archive.Change) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	c.Time = r.Now()
	c.Delayed = c.Delayed || c.Time.Sub(r.completeUntil) > r.Limits.Probe+r.Limits.ReadTimeout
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

// markCaughtUp takes the result of a linearizable read, and returns nil if that revision is recorded. Otherwise it returns a channel that
// is closed when the next revision arrives.
func (r *recorder) markCaughtUp(now archive.Point) <-chan struct{} {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.writer.Last() < now.Revision {
		if r.advanced == nil {
			r.advanced = make(chan struct{})
		}
		return r.advanced
	}
	r.completeUntil = later(r.completeUntil, now.Time)
	r.status.update(func(f *status) {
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
	if err := r.sealIfChanged(); err != nil {
		return err
	}
	if err := r.writer.SkipTo(now.Revision); err != nil {
		return err
	}
	r.completeUntil = now.Time
	return r.seal(r.completeUntil, "")
}

// closePeriod runs once per Period, and seals a segment if there are changes and no upload is pending. While the cluster is idle, or
// while changes queue behind a pending upload, it seals only once per Heartbeat.
func (r *recorder) closePeriod() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.writer == nil {
		return nil
	}
	hasChanges := !r.writer.IsEmpty()
	isSpoolEmpty := r.spool.bytes() == 0
	if hasChanges && isSpoolEmpty {
		return r.sealIfChanged()
	}
	if (hasChanges || isSpoolEmpty) && r.Now().Sub(r.sealedAt) >= r.Limits.Heartbeat {
		return r.sealIfChanged()
	}
	return nil
}

// flush seals a segment if there are new changes, or if completeUntil has advanced past the last segment.
func (r *recorder) flush() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.sealIfChanged()
}

// completeSync seals a segment whose upload acknowledges the Orders.Sync token.
func (r *recorder) completeSync(order string) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.seal(r.completeUntil, order)
}

func (r *recorder) sealIfChanged() error {
	if r.writer == nil {
		return nil
	}
	if r.writer.IsEmpty() && !r.completeUntil.After(r.sealedTime) {
		return nil
	}
	return r.seal(r.completeUntil, "")
}

func (r *recorder) sealIfFull() error {
	if !r.writer.IsFull() {
		return nil
	}
	return r.seal(r.completeUntil, "")
}

// seal spools the open segment. Its timestamp is always after the previous one, so it withdraws an end record even with a wrong clock.
func (r *recorder) seal(at time.Time, order string) error {
	segment, data, err := r.writer.Seal(at, encryption.PublicKey(r.status.read().orders.PublicKey))
	if err != nil {
		return fmt.Errorf("close a segment: %w", err)
	}
	r.sealedTime = segment.Time
	r.sealedAt = r.Now()
	r.ended = segment.End
	r.spool.add(entry{Segment: segment, completeUntil: r.completeUntil, sync: order}, data)
	r.status.update(func(f *status) { f.SpooledBytes = r.spool.bytes() })
	return nil
}

// reconcileEndRecord writes an end record if the archive provably has all writes of a stopped cluster, and withdraws it once that is
// uncertain.
func (r *recorder) reconcileEndRecord() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	f, last := r.status.read(), r.lastLocked()
	isComplete := f.isStopped() && last >= f.orders.EndAt
	switch {
	case r.ended && !isComplete:
		return r.seal(r.completeUntil, "")
	case r.ended:
		r.status.update(func(f *status) { f.safeUntil = r.Now() }) // the pause does not count as lag afterwards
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

// writeEnd writes the end record only once everything else is uploaded and restorable. So the record carries no data, and is safe to drop.
func (r *recorder) writeEnd() error {
	if err := r.sealIfChanged(); err != nil || r.spool.bytes() > 0 {
		return err
	}
	switch f := r.status.read(); {
	case !f.isSurveyed:
		return nil
	case f.Stored < f.orders.EndAt || f.NeedsSnapshot != 0:
		return fmt.Errorf("%w: revision %d is not restorable from the stored snapshots and segments", ErrEndMissed, f.orders.EndAt)
	}
	r.status.update(func(f *status) { f.endPending = true })
	r.writer.MarkEnd()
	return r.seal(r.Now(), "")
}
