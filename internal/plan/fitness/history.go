// Package fitness detects gray failures: a voter that is slow, or stuck (running, but not serving). Package plan decides what to do.
//
// A round has one Probe of each voter. History.Next compares it with the round before:
//
//	round       1      2      3      4      5
//	b reads     ok     fails  fails  fails  fails
//	b's leader  a      none   none   none   none
//	verdict     -      -      -      -      stuck: NoLeader
//
// A verdict needs several rounds. It also needs confirmation, from the member's own metrics or from both its kubelet and the leader.
package fitness

import (
	"maps"
	"slices"
	"time"
)

const (
	// Interval is the time between two rounds while a verdict is pending.
	Interval = 5 * time.Second
	// shortestInterval leaves the members time to do some work between two rounds.
	shortestInterval = 4 * time.Second
	// idleInterval is the time between two rounds while nothing is suspect. A round costs more than all the rest of a reconcile.
	idleInterval = 5 * time.Minute
	// slowRead is the duration of a linearizable read that triggers a round.
	slowRead = 100 * time.Millisecond
)

// Sample has a member's metrics, counted since its start. etcd.Sample has the same fields, and explains them.
type Sample struct {
	Started   time.Time
	HasLeader bool
	Occupied  bool
	Scanning  bool

	Logged, Applied uint64
	Elections       uint64
	LateReads       uint64

	Syncs, Commits       uint64
	SyncTime, CommitTime time.Duration
	FastSyncs            uint64

	CPUTime  time.Duration
	MaxProcs uint64

	Received  map[uint64]uint64
	Trips     map[uint64]uint64
	TripTime  map[uint64]time.Duration
	Snapshots map[uint64]int64
}

// restrictedTo returns s with only the per-peer counters of these voters. etcd keeps counters for every peer that it ever had.
func (s *Sample) restrictedTo(voters []Probe) *Sample {
	if s == nil {
		return nil
	}
	kept := *s
	kept.Snapshots = nil
	kept.Received = map[uint64]uint64{}
	kept.Trips = map[uint64]uint64{}
	kept.TripTime = map[uint64]time.Duration{}
	for _, v := range voters {
		kept.Received[v.ID] = s.Received[v.ID]
		kept.Trips[v.ID] = s.Trips[v.ID]
		kept.TripTime[v.ID] = s.TripTime[v.ID]
	}
	return &kept
}

// continues reports whether both samples exist, and are of the same process.
func (s *Sample) continues(before *Sample) bool {
	return s != nil && before != nil && s.Started.Equal(before.Started) && s.Syncs >= before.Syncs && s.Elections >= before.Elections
}

// Probe is the result of probing one voter in a round.
type Probe struct {
	Name string
	ID   uint64
	Settings

	Serves, Leads bool
	ReadTook      time.Duration // if it serves
	Responds      bool          // etcd has responded, if only with an authentication error
	Unready       bool          // its kubelet reports that etcd runs, and is not ready
	WasReady      bool          // this process has been ready before

	Sample *Sample // nil if its metrics were not read
}

// isSuspect reports whether p fails although it may have clients. A process that has never served has none.
func (p Probe) isSuspect() bool { return !p.Serves && (p.Responds || (p.Unready && p.WasReady)) }

// Cause says why a member is stuck or slow. Its values appear in the status.
type Cause string

// Verdict is the assessment of a member after the recent rounds.
type Verdict struct {
	Stuck    Cause // why it runs without serving; it stays across a restart, until the member has served for a while
	StuckNow bool  // the last round confirms that

	Slow Cause // why it is slow; it stays until the member has been fast for a while

	// These concern only its disk and network, and are zero unless the last round confirms them.
	OutlierFor   time.Duration // for how long it has been far slower than a majority, up to StaysSlow
	LikeMajority bool          // a majority has been about as slow, or slower, for StaysSlow

	Delays Delays
}

// memberHistory is the accumulated evidence about one member.
type memberHistory struct {
	Verdict
	last   *Sample // the last sample that was read
	lastAt time.Time
	cores  float64 // its CPU usage in that round

	respondsLate                           bool
	slowSyncs                              slowSyncs
	likeMajorityFor                        time.Duration
	leads                                  bool
	stuckFor, slowFor, outlierFor, fastFor time.Duration
	trips                                  map[uint64]time.Duration // the last round trip to each voter
	averages                               averages
}

// History is the accumulated evidence about the voters of a cluster. Its methods leave it unchanged.
type History struct {
	at        time.Time // of the last round
	members   map[string]memberHistory
	needsMore bool // the last round followed a slow read, and the previous one is too old to compare with
}

// Resume returns a History that continues from recorded verdicts, by member name. They cause no step until new rounds confirm them.
func Resume(verdicts map[string]Verdict) History {
	h := History{members: map[string]memberHistory{}}
	for name, v := range verdicts {
		h.members[name] = memberHistory{Verdict: v, averages: averagesFrom(v.Delays)}
	}
	return h
}

// Of returns the verdict on a member.
func (h History) Of(name string) Verdict { return h.members[name].Verdict }

// MightRespondLate reports whether a member may lack the CPU to send its metrics in the usual time.
func (h History) MightRespondLate(name string) bool { return h.members[name].respondsLate }

// Urgency says whether a round is due.
type Urgency uint8

// The degrees of urgency.
const (
	NotDue  Urgency = iota
	Routine         // it may wait if many clusters are due at once
	Urgent
)

// Due says whether a round should follow now. The probes have no samples yet.
func (h History) Due(now time.Time, probes []Probe) Urgency {
	since := now.Sub(h.at).Abs()
	switch {
	case since < shortestInterval:
		return NotDue
	case h.needsMore, h.has(memberHistory.isTroubled), slices.ContainsFunc(probes, Probe.isSuspect):
		return Urgent
	case since >= idleInterval, hasSlowRead(probes):
		return Routine
	}
	return NotDue
}

// NeedsRoundSoon reports whether the next round should follow within Interval, because a step may depend on it.
func (h History) NeedsRoundSoon() bool {
	return h.needsMore || h.has(func(t memberHistory) bool { return t.stuckFor > 0 || (t.outlierFor > 0 && t.outlierFor < StaysSlow) })
}

// SuspectsSlowness reports whether a member is slow, or was in the last round.
func (h History) SuspectsSlowness() bool {
	return h.has(func(t memberHistory) bool { return t.Slow != "" || t.slowFor > 0 })
}

func (h History) has(is func(memberHistory) bool) bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(h.members)), is)
}

func (t memberHistory) isTroubled() bool {
	return t.Stuck != "" || t.Slow != "" || t.stuckFor > 0 || t.slowFor > 0
}

func hasSlowRead(probes []Probe) bool {
	return slices.ContainsFunc(probes, func(p Probe) bool { return p.Serves && p.ReadTook >= slowRead })
}

// WithoutQuorum returns h for a cluster without a serving quorum. No single member is at fault then, so all evidence that could cause a
// step is reset. The evidence of slowness is kept: if all members are slow, the operator's reads fail now and then.
func (h History) WithoutQuorum() History {
	next := History{members: map[string]memberHistory{}}
	for name, t := range h.members {
		kept := Verdict{Slow: t.Slow, Delays: t.Delays}
		next.members[name] = memberHistory{
			Verdict: kept, slowFor: t.slowFor, slowSyncs: t.slowSyncs, likeMajorityFor: t.likeMajorityFor, averages: t.averages,
		}
	}
	return next
}

// Next returns h after a round in which a quorum has served.
func (h History) Next(now time.Time, probes []Probe) History {
	r := round{span: now.Sub(h.at).Abs()}
	for _, p := range probes {
		r.voters = append(r.voters, newReading(now, p, h.members[p.Name], probes))
	}
	next := History{at: now, members: map[string]memberHistory{}, needsMore: hasSlowRead(probes) && r.span > 4*Interval}
	for _, v := range r.voters {
		t := h.members[v.Name]
		t.judgeService(r, v)
		t.judgeSpeed(r, v)
		t.noteDelays(r, v)
		t.respondsLate = r.mightRespondLate(v)
		if v.Sample != nil {
			t.last = v.Sample.restrictedTo(probes)
			t.lastAt = now
			t.cores = v.cores
			t.trips = v.trips
		}
		next.members[v.Name] = t
	}
	return next
}

// round has the readings of all voters. span is the time since the previous round.
type round struct {
	span   time.Duration
	voters []reading
}

// weight is how much time one read counts for as evidence. It is capped, however long ago the previous round was.
func (r round) weight() time.Duration { return min(r.span, Interval) }

// averageWeight is like weight, for an average over the whole span. A slow leader doubles the span, because the operator's reads wait too.
func (r round) averageWeight() time.Duration { return min(r.span, 2*Interval) }

// countOthers counts the voters other than v that pass a test.
func (r round) countOthers(v reading, is func(reading) bool) (n int) {
	for _, other := range r.voters {
		if other.Name != v.Name && is(other) {
			n++
		}
	}
	return n
}

// reading is a probe, with the sample of the round before.
type reading struct {
	Probe
	before *Sample // nil unless both samples are of the same process
	trips  map[uint64]time.Duration

	cores, coresBefore float64 // the CPU that it has used in this round, and in the one before
	wasStarved         bool    // its verdict so far is a lack of CPU
}

func newReading(now time.Time, p Probe, t memberHistory, all []Probe) reading {
	v := reading{Probe: p, wasStarved: t.Slow.IsCPUStarvation()}
	if !p.Sample.continues(t.last) {
		return v
	}
	v.before = t.last
	v.cores = (p.Sample.CPUTime - v.before.CPUTime).Seconds() / max(now.Sub(t.lastAt).Abs(), shortestInterval).Seconds()
	v.coresBefore = t.cores
	v.trips = map[uint64]time.Duration{}
	for _, to := range all {
		if to.Name == p.Name {
			continue
		}
		v.trips[to.ID] = t.trips[to.ID]
		trips := operations{p.Sample.Trips[to.ID] - v.before.Trips[to.ID], p.Sample.TripTime[to.ID] - v.before.TripTime[to.ID]}
		if trips.count > 0 {
			v.trips[to.ID] = p.RoundTrip(trips.mean())
		}
	}
	return v
}
