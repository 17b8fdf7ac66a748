package fitness

import (
	"time"

	"github.com/cozystack/etcd-operator/internal/reasons"
)

// A member that waits for CPU reports high fsync and round-trip latencies, although its disk and network are fine. This file tells the
// cases apart.

// The causes of CPU starvation. The operator only reports them: if it moved the clients, the load would move with them.
const (
	CPULimit   Cause = reasons.CPULimit
	Overloaded Cause = reasons.Overloaded
)

// IsCPUStarvation reports whether the cause is a lack of CPU.
func (c Cause) IsCPUStarvation() bool { return c == CPULimit || c == Overloaded }

const (
	// NearLimit is the share of the CPU limit above which throttling explains a member's latencies, because its bursts reach the limit.
	NearLimit = 0.7
	// atLimit is the share above which a member counts as slow without any other symptom.
	atLimit = 0.9
	// A busy member uses at least busyCores, and farBusier times as much as another voter. On a saturated node, it gets less than a core.
	busyCores = 0.25
	farBusier = 3
	// enoughSyncs is how many consecutive slow fsyncs rule out chance.
	enoughSyncs = 20
)

// cpuShortage returns why v may have waited for CPU, or "". The previous round counts too: a starved member sends its metrics seconds late.
func (r round) cpuShortage(v reading) Cause {
	cores := max(v.cores, v.coresBefore)
	isNear := func(limit float64) bool { return limit > 0 && cores >= NearLimit*limit }
	isFarLessBusy := func(o reading) bool {
		return o.Serves && o.before != nil && farBusier*max(o.cores, o.coresBefore) <= cores
	}
	switch {
	case v.before == nil:
		return ""
	case isNear(v.CPULimit):
		return CPULimit
	case isNear(float64(v.Sample.MaxProcs)), cores >= busyCores && r.countOthers(v, isFarLessBusy) > 0:
		return Overloaded
	}
	return ""
}

// whyStarved returns the shortage of CPU that has slowed v, or "".
func (r round) whyStarved(v reading) Cause {
	shortage := r.cpuShortage(v)
	if shortage == "" {
		return ""
	}
	isThrottled := shortage == CPULimit && (v.cores >= atLimit*v.CPULimit || v.hasDelays())
	awaitsLeader := r.countOthers(v, func(o reading) bool { return o.Leads && o.before != nil && o.hasOnlySlowSyncs() }) > 0
	readsSlowly := v.readsSlowly() && !awaitsLeader
	if isThrottled || readsSlowly || v.hasSlowSyncs() || v.hasStalledSyncs() {
		return shortage
	}
	return ""
}

// hasStalledSyncs reports whether more than one fsync in ten was slow. A disk that is only a little above its limit has no such syncs.
func (v reading) hasStalledSyncs() bool {
	fast := v.Sample.FastSyncs - v.before.FastSyncs
	return v.syncs().significantMean() >= v.Recommended().LogSync && 10*fast < 9*v.syncs().count
}

// hasDelays reports whether a latency in this round is higher than recommended.
func (v reading) hasDelays() bool {
	limits := v.Recommended()
	return v.syncs().significantMean() >= limits.LogSync || v.commits().significantMean() >= limits.Commit || v.roundTrip() >= limits.RoundTrip
}

// mightWaitForCPU reports whether v is starved, or is still marked as starved. etcd's round-trip average stays high for about as long as
// that mark lasts.
func (r round) mightWaitForCPU(v reading) bool {
	return v.wasStarved || r.whyStarved(v) != ""
}

// hasReliableTrips reports whether v has round trips in which neither side has waited for CPU.
func (r round) hasReliableTrips(v reading) bool {
	return !r.mightWaitForCPU(v) && r.countOthers(v, r.mightWaitForCPU) < len(r.voters)-1
}

// hasOnlySlowSyncs tells a slow disk from a lack of CPU, which delays some fsyncs a lot, and others not at all.
func (v reading) hasOnlySlowSyncs() bool {
	return v.hasSlowSyncs() && v.Sample.FastSyncs == v.before.FastSyncs
}

// slowSyncs counts the WAL fsyncs since the last round that had a fast one.
type slowSyncs struct {
	count uint64
	span  time.Duration
}

func (s slowSyncs) next(r round, v reading) slowSyncs {
	switch {
	case !v.isTypical():
		return s
	case v.hasOnlySlowSyncs():
		return slowSyncs{s.count + v.syncs().count, s.span + r.averageWeight()}
	}
	return slowSyncs{}
}

// hasSlowDiskAnyway reports whether the member's fsyncs are too consistently slow for CPU starvation to explain.
func (t *memberHistory) hasSlowDiskAnyway() bool {
	if t.Slow == SlowDisk {
		return t.slowSyncs.count > 0
	}
	return t.slowSyncs.count >= enoughSyncs && t.slowSyncs.span >= SlowAfter
}

// mightRespondLate reports whether the next scrape of v's metrics deserves a longer timeout. A hung member gets none.
func (r round) mightRespondLate(v reading) bool {
	mightBeThrottled := v.before == nil && v.CPULimit > 0
	return !r.isUnheard(v) && (mightBeThrottled || r.mightWaitForCPU(v))
}
