package fitness

import (
	"time"

	"github.com/cozystack/etcd-operator/internal/reasons"
)

// Why a member waits for CPU. etcd counts that wait into its syncs and round trips. No step follows: the load would move with the clients.
const (
	CPULimit   Cause = reasons.CPULimit
	Overloaded Cause = reasons.Overloaded
)

// IsCPUStarvation reports whether the cause is a lack of CPU.
func (c Cause) IsCPUStarvation() bool { return c == CPULimit || c == Overloaded }

const (
	// NearLimit is the share of its CPU limit from which throttling explains the delays of a member: its bursts reach the limit.
	NearLimit = 0.7
	// atLimit is the share from which a member counts as slow without another sign.
	atLimit = 0.9
	// A busy member uses at least busyCores, and farBusier times as much as another voter. On a full node, it gets less than one core.
	busyCores, farBusier = 0.25, 3
	// enoughSyncs is how many syncs in a row are not slow by chance.
	enoughSyncs = 20
)

// cpuShortage returns why v may have waited for CPU, or "". The round before counts too: such a member sends its metrics seconds late.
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

// hasStalledSyncs reports whether more than one sync in ten was slow. A disk that is only a little above its limit has no such syncs.
func (v reading) hasStalledSyncs() bool {
	fast := v.Sample.FastSyncs - v.before.FastSyncs
	return v.syncs().significantMean() >= v.Recommended().LogSync && 10*fast < 9*v.syncs().count
}

// hasDelays reports whether a figure of this round is above what is recommended.
func (v reading) hasDelays() bool {
	limits := v.Recommended()
	return v.syncs().significantMean() >= limits.LogSync || v.commits().significantMean() >= limits.Commit || v.roundTrip() >= limits.RoundTrip
}

// mayWaitForCPU also holds while the verdict lasts, because etcd's average of the round trips needs as long to fall.
func (r round) mayWaitForCPU(v reading) bool {
	return v.wasStarved || r.whyStarved(v) != ""
}

// hasReliableTrips reports whether v has round trips in which neither side has waited for CPU.
func (r round) hasReliableTrips(v reading) bool {
	return !r.mayWaitForCPU(v) && r.countOthers(v, r.mayWaitForCPU) < len(r.voters)-1
}

// hasOnlySlowSyncs tells a slow disk from a lack of CPU, which delays some syncs for long and others not at all.
func (v reading) hasOnlySlowSyncs() bool {
	return v.hasSlowSyncs() && v.Sample.FastSyncs == v.before.FastSyncs
}

// slowSyncs are those since the last round with a fast one.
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

// hasSlowDiskAnyway reports whether no lack of CPU explains the syncs of the member.
func (t *memberHistory) hasSlowDiskAnyway() bool {
	if t.Slow == SlowDisk {
		return t.slowSyncs.count > 0
	}
	return t.slowSyncs.count >= enoughSyncs && t.slowSyncs.span >= SlowAfter
}

// mayRespondLate reports whether the next metrics of v are worth a longer wait. Those of a member that hangs are not.
func (r round) mayRespondLate(v reading) bool {
	mayBeThrottled := v.before == nil && v.CPULimit > 0
	return !r.isUnheard(v) && (mayBeThrottled || r.mayWaitForCPU(v))
}
