package fitness

import (
	"maps"
	"math"
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/internal/quorum"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// Why a member is slow.
const (
	SlowDisk    Cause = reasons.SlowDisk
	SlowNetwork Cause = reasons.SlowNetwork
)

const (
	// SlowAfter is how long a member has to be slow for that verdict.
	SlowAfter = 20 * time.Second
	// StaysSlow is how long a member has to be far slower than the others before that counts as lasting.
	StaysSlow = time.Minute
	// recoveredAfter is how long a member has to be fast again before the verdict is cleared.
	recoveredAfter = 2 * time.Minute

	// slowSync is five times etcd's recommended limit for the WAL fsync latency.
	slowSync = 50 * time.Millisecond
	// farSlower is the factor between an outlier and a majority of the voters.
	farSlower = 5
	// aboutAsSlow is the factor within which members count as alike. The gap to farSlower keeps clients from flapping.
	aboutAsSlow = 2
)

// operations is a number of operations, with their total time.
type operations struct {
	count uint64
	took  time.Duration
}

func (w operations) mean() time.Duration {
	if w.count == 0 || w.count > math.MaxInt32 { // the counter was reset, and the difference underflowed
		return 0
	}
	return w.took / time.Duration(w.count)
}

// significantMean is the mean, or 0 if there were too few operations.
func (w operations) significantMean() time.Duration {
	const few = 10
	if w.count < few && w.took < time.Second {
		return 0
	}
	return w.mean()
}

// hasSlowSyncs is satisfied by a single fsync, because a verdict takes several such rounds in a row.
func (v reading) hasSlowSyncs() bool { return v.syncs().mean() >= slowSync }

func (v reading) syncs() operations {
	return operations{v.Sample.Syncs - v.before.Syncs, v.Sample.SyncTime - v.before.SyncTime}
}

func (v reading) commits() operations {
	return operations{v.Sample.Commits - v.before.Commits, v.Sample.CommitTime - v.before.CommitTime}
}

// roundTrip is the round-trip time to the nearest voter. The minimum is high only if the member's own network is slow.
func (v reading) roundTrip() time.Duration {
	if len(v.trips) == 0 {
		return 0
	}
	return slices.Min(slices.Collect(maps.Values(v.trips)))
}

// hasSlowTrips also needs a slow read, which takes one round trip. etcd's average stays high for minutes after a partition has healed.
func (v reading) hasSlowTrips() bool {
	return v.roundTrip() >= v.slowTrip() && v.readsSlowly()
}

func (v reading) readsSlowly() bool { return !v.Serves || v.ReadTook >= v.slowTrip() }

// isTypical reports whether v was measured, and had no maintenance that slows a healthy disk.
func (v reading) isTypical() bool {
	return v.before != nil && !v.Sample.Occupied && !v.Sample.Scanning && !v.before.Occupied && !v.before.Scanning
}

// judgeSpeed counts for how long v has been slow, or fast again.
func (t *memberHistory) judgeSpeed(r round, v reading) {
	t.noteLeadership(v)
	t.slowSyncs = t.slowSyncs.next(r, v)
	cause := t.whySlow(r, v)
	switch {
	case cause != "":
		t.slowFor += r.averageWeight()
		t.fastFor = 0
	case v.isTypical():
		t.slowFor = 0
		t.outlierFor = 0
		t.fastFor += r.span
	}
	t.compare(r, v, cause)
	switch {
	case cause != "" && t.slowFor >= SlowAfter:
		t.Slow = cause
	case t.fastFor >= recoveredAfter:
		t.Slow = ""
	}
}

// compare counts for how long the disk or network of v has been far slower than those of a majority, or like them.
func (t *memberHistory) compare(r round, v reading, cause Cause) {
	isOutlier, isLikeMajority := r.rank(v, cause)
	t.OutlierFor = 0
	switch {
	case cause.IsCPUStarvation(): // keep this time, in case the disk proves slow too
		t.outlierFor = min(t.slowSyncs.span, SlowAfter)
	case isOutlier:
		t.outlierFor = min(t.outlierFor+r.averageWeight(), StaysSlow)
		t.OutlierFor = t.provenOutlierFor()
	default: // a round that misses a sample must not reset the evidence
		t.outlierFor = max(t.outlierFor-r.averageWeight(), 0)
	}
	if isLikeMajority {
		t.likeMajorityFor += r.averageWeight()
	} else if v.isTypical() {
		t.likeMajorityFor = 0
	}
	t.LikeMajority = isLikeMajority && t.likeMajorityFor >= StaysSlow
}

// provenOutlierFor counts at most SlowAfter for a leader: leadership itself may make it slow.
func (t *memberHistory) provenOutlierFor() time.Duration {
	if t.leads {
		return min(t.outlierFor, SlowAfter)
	}
	return t.outlierFor
}

// noteLeadership keeps the cap of provenOutlierFor on the time that a former leader has accumulated.
func (t *memberHistory) noteLeadership(v reading) {
	if !v.Leads {
		t.outlierFor = t.provenOutlierFor()
	}
	t.leads = v.Leads
}

// whySlow returns why v was slow in this round, or "".
func (t *memberHistory) whySlow(r round, v reading) Cause {
	starved := r.whyStarved(v)
	switch {
	case !v.isTypical():
		return ""
	case t.hasSlowDiskAnyway():
		return SlowDisk
	case starved != "":
		return starved
	case v.hasSlowSyncs():
		return SlowDisk
	case v.hasSlowTrips() && r.hasReliableTrips(v):
		return SlowNetwork
	}
	return ""
}

// rank reports whether the disks or networks of a majority were far faster than that of v, or at least about as slow.
func (r round) rank(v reading, cause Cause) (isOutlier, isLikeMajority bool) {
	delay := map[Cause]func(reading) time.Duration{
		SlowDisk:    func(o reading) time.Duration { return o.syncs().mean() },
		SlowNetwork: reading.roundTrip,
	}[cause]
	if delay == nil {
		return false, false
	}
	faster := r.countOthers(v, func(o reading) bool {
		return o.Serves && o.before != nil && delay(o) > 0 && farSlower*delay(o) <= delay(v)
	})
	alike := r.countOthers(v, func(o reading) bool { return o.isTypical() && aboutAsSlow*delay(o) >= delay(v) })
	majority := quorum.Size(len(r.voters))
	return faster >= majority, 1+alike >= majority
}
