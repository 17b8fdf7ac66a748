package archiver

import (
	"time"

	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
)

// passedTime is a time that had certainly passed at a reading of the monotonic clock.
type passedTime struct{ time, seenAt time.Time }

// Now returns the time of the node, unless that is known to be behind. Changes would then seem older than they are, and a restore to a
// time before an accident would contain the accident.
func (a *Archiver) Now() time.Time {
	now, passed := a.Clock(), a.passed.Load()
	if passed == nil {
		return now
	}
	if least := passed.time.Add(time.Since(passed.seenAt)); least.Sub(now) > archive.ClockSlack {
		return least
	}
	return now
}

// notePassed takes the time of a stored segment.
func (a *Archiver) notePassed(s archive.Segment) {
	a.passed.Store(&passedTime{s.PassedTime(), time.Now()}) //nolint:forbidigo // only its monotonic reading counts
}
