package archiver

import (
	"time"

	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
)

// clockBound is a lower bound for the real time, and the monotonic clock reading at which it was learned.
type clockBound struct{ time, seenAt time.Time }

// Now returns the node's time, corrected if a stored segment proves that the clock is behind. A slow clock would backdate changes, and a
// restore to just before an accident would then include the accident.
func (a *Archiver) Now() time.Time {
	now, passed := a.Clock(), a.clockBound.Load()
	if passed == nil {
		return now
	}
	if least := passed.time.Add(time.Since(passed.seenAt)); least.Sub(now) > archive.MaxClockSkew {
		return least
	}
	return now
}

// setClockBound derives the lower bound from a stored segment.
func (a *Archiver) setClockBound(s archive.Segment) {
	a.clockBound.Store(&clockBound{s.ClockLowerBound(), time.Now()}) //nolint:forbidigo // only its monotonic reading counts
}
