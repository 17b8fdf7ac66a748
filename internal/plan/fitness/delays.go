package fitness

import (
	"math"
	"time"
)

// Delays are the averages of the last minutes that exceed what is recommended. All others are 0.
type Delays struct {
	LogSync   time.Duration // of a write to the log
	Commit    time.Duration // of a write to the database
	RoundTrip time.Duration // to the nearest voter and back
	Elections int           // changes of the leader in about a quarter of an hour
}

// The times in which the past loses about two thirds of its weight.
const delayMemory, electionMemory = time.Minute, 15 * time.Minute

// average is what lies behind one figure of Delays.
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

// noteDelays adds a round to the averages. It drops those that include a wait for CPU.
func (t *memberHistory) noteDelays(r round, v reading) {
	limits := v.Recommended()
	if v.before != nil {
		a := &t.averages.elections
		a.value = a.value*decay(r.span, electionMemory) + float64(v.Sample.Elections-v.before.Elections)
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
	isOfDisk := !r.mayWaitForCPU(v) || t.hasSlowDiskAnyway()
	note(&t.Delays.LogSync, &t.averages.logSync, v.syncs().significantMean(), limits.LogSync, isOfDisk)
	note(&t.Delays.Commit, &t.averages.commit, v.commits().significantMean(), limits.Commit, isOfDisk)
	note(&t.Delays.RoundTrip, &t.averages.roundTrip, v.roundTrip(), limits.RoundTrip, r.hasReliableTrips(v))
}

func decay(span, memory time.Duration) float64 { return math.Exp(-span.Seconds() / memory.Seconds()) }

// reportedValue returns the figure to show. It appears at the limit, and changes only by half or more, so that the status is rarely
// rewritten. It goes after recoveredAfter below the limit, or at once below half of it.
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
