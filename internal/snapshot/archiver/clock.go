package archiver

import (
	"time"

	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
)

// passedTime is a lower bound for the real time, and the monotonic clock reading at which it was learned.
type passedTime struct{ time, seenAt time.Time }

// Now returns the node's time, corrected if a stored segment proves that the clock is behind. A slow clock would backdate changes, and a
// restore to just before an accident would then include the accident.
func (a *Archiver) Now() time.Time {
	now, passed := a.Clock(), a.passed.Load()
	if passed == nil {
		return now
	}
	if least := passed.time.Add(time.Since(passed.seenAt)); least.Sub(now) > archive.MaxClockSkew {
		return least
	}
	return now
}

// notePassed derives the lower bound from a stored segment.
func (a *Archiver) notePassed(s archive.Segment) {
	a.passed.Store(&passedTime{s.ClockLowerBound(), time.Now()}) //nolint:forbidigo // only its monotonic reading counts
}
