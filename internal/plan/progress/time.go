package progress

import "time"

// How long to wait before the next reconcile, even if no watch reports a change.
const (
	Immediately = time.Duration(0)
	CacheDelay  = 10 * time.Millisecond // the cache has to show a write, or a conflicting write of another client has to end
	RetryDelay  = time.Second           // etcd or another controller has to make progress first
	RepairDelay = 5 * time.Second       // something has to be repaired outside the operator
	IdleDelay   = 30 * time.Second      // no change is expected
)

// How long work keeps its concurrency slot while its Pod does not start. The short delays of a normal start must not free the slot.
const (
	ObstacleGrace  = 20 * time.Second // Kubernetes names an obstacle, such as a quota or the lack of a node
	SlowStartGrace = time.Minute      // Kubernetes is still preparing a volume, an image or a node
)

const (
	// ClockSkew is how far in the future a recorded time may be before it counts as the time of a wrong clock.
	ClockSkew = time.Minute
	// MaxCountedRuns limits how many missed runs of a schedule are counted one by one.
	MaxCountedRuns = 10000
)

// LastRun returns the latest run that lies after from and is due by now, and how many runs it skips. It counts at most MaxCountedRuns one
// by one. Beyond that, a binary search finds the run, and missed is only a lower bound.
func LastRun(next func(time.Time) time.Time, from, now time.Time) (due time.Time, missed int64, found bool) {
	isDue := func(t time.Time) bool { return !t.IsZero() && !t.After(now) }
	due = next(from)
	if !isDue(due) {
		return time.Time{}, 0, false
	}
	for missed < MaxCountedRuns {
		later := next(due)
		if !isDue(later) {
			return due.UTC(), missed, true
		}
		due = later
		missed++
	}
	// Binary search: a run is due after early, and none after late.
	early := due
	late := now
	for late.Sub(early) > time.Second {
		middle := early.Add(late.Sub(early) / 2)
		if isDue(next(middle)) {
			early = middle
		} else {
			late = middle
		}
	}
	return next(early).UTC(), missed, true
}
