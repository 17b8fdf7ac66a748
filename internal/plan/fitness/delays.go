package fitness

import (
	"math"
	"time"
)

// Delays are a member's moving averages over the last minutes. A field is 0 unless it is higher than recommended.
type Delays struct {
	LogSync   time.Duration // WAL fsync latency
	Commit    time.Duration // backend commit latency
	RoundTrip time.Duration // to the nearest voter and back
	Elections int           // leader changes in about 15 minutes that no restart explains
}

// Time constants of the exponential moving averages.
const (
	delayMemory    = time.Minute
	electionMemory = 15 * time.Minute
)

// average is the moving average behind one field of Delays.
type average struct {
	value    float64
	belowFor time.Duration // for how long it has been below its limit
}

type averages struct{ logSync, commit, roundTrip, elections average }

func averagesFrom(d Delays) averages {
	return averages{
		logSync: average{value: float64(d.LogSync)}, commit: average{value: float64(d.Commit)},
		roundTrip: average{value: float64(d.RoundTrip)}, elections: average{value: float64(d.Elections)},
	}
}

// noteDelays adds a round to the averages. It resets the averages that CPU starvation distorts.
func (t *memberHistory) noteDelays(r round, v reading) {
	limits := v.Recommended()
	if v.before != nil {
		// Rollouts and drains transfer leadership on purpose, so each restart of a voter explains one change.
		unexplained := float64(v.Sample.Elections-v.before.Elections) - float64(r.countOthers(v, reading.isNewProcess))
		a := &t.averages.elections
		a.value = max(a.value*decay(r.span, electionMemory)+unexplained, 0)
		t.Delays.Elections = reportedValue(a, r.span, t.Delays.Elections, int(math.Round(a.value)), limits.Elections)
	}
	if !v.isTypical() {
		return
	}
	note := func(shown *time.Duration, a *average, latest, limit time.Duration, isReliable bool) {
		a.value = float64(latest) + (a.value-float64(latest))*decay(r.span, delayMemory)
		if !isReliable {
			a.value = 0
		}
		*shown = reportedValue(a, r.span, *shown, time.Duration(a.value).Round(time.Millisecond), limit)
	}
	isOfDisk := !r.mightWaitForCPU(v) || t.hasSlowDiskAnyway()
	note(&t.Delays.LogSync, &t.averages.logSync, v.syncs().significantMean(), limits.LogSync, isOfDisk)
	note(&t.Delays.Commit, &t.averages.commit, v.commits().significantMean(), limits.Commit, isOfDisk)
	note(&t.Delays.RoundTrip, &t.averages.roundTrip, v.roundTrip(), limits.RoundTrip, r.hasReliableTrips(v))
}

func (v reading) isNewProcess() bool { return v.Sample != nil && v.before == nil }

func decay(span, memory time.Duration) float64 { return math.Exp(-span.Seconds() / memory.Seconds()) }

// reportedValue applies hysteresis, so that the status is rarely rewritten. A value appears when it reaches the limit, and changes only
// by a factor of 1.5 or more. It disappears after recoveredAfter below the limit, or immediately below half of the limit.
func reportedValue[T int | time.Duration](a *average, span time.Duration, shown, value, limit T) T {
	a.belowFor += span
	if value >= limit {
		a.belowFor = 0
	}
	switch {
	case shown == 0 && value < limit, 2*value < limit, a.belowFor >= recoveredAfter:
		return 0
	case 2*value >= 3*shown, 3*value <= 2*shown && value >= limit:
		return value
	}
	return shown
}
