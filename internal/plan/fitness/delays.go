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

// Recommended has the limits. etcd's FAQ names those for the disk. A round trip should take less than half the time between heartbeats.
var Recommended = Delays{LogSync: 10 * time.Millisecond, Commit: 25 * time.Millisecond, RoundTrip: 50 * time.Millisecond, Elections: 5}

// The times in which the past loses about two thirds of its weight.
const delayMemory, electionMemory = time.Minute, 15 * time.Minute

// noteDelays adds a round to the averages.
func (t *track) noteDelays(r round, v reading) {
	if v.before != nil {
		t.elections = t.elections*fade(r.span, electionMemory) + float64(v.Sample.Elections-v.before.Elections)
		t.Delays.Elections = noticeable(t.Delays.Elections, int(math.Round(t.elections)), Recommended.Elections)
	}
	if !v.isTypical() {
		return
	}
	note := func(shown, average *time.Duration, latest, limit time.Duration) {
		*average = latest + time.Duration(float64(*average-latest)*fade(r.span, delayMemory))
		*shown = noticeable(*shown, average.Round(time.Millisecond), limit)
	}
	note(&t.Delays.LogSync, &t.average.LogSync, v.syncs().noticed(), Recommended.LogSync)
	note(&t.Delays.Commit, &t.average.Commit, v.commits().noticed(), Recommended.Commit)
	note(&t.Delays.RoundTrip, &t.average.RoundTrip, v.roundTrip(), Recommended.RoundTrip)
}

func fade(span, memory time.Duration) float64 { return math.Exp(-span.Seconds() / memory.Seconds()) }

// noticeable returns the figure to show. It appears at the limit, changes only by half or more, and goes below half the limit. So the
// status of a cluster is not rewritten for every measurement.
func noticeable[T int | time.Duration](shown, value, limit T) T {
	switch {
	case shown == 0 && value < limit, 2*value < limit:
		return 0
	case 2*value >= 3*shown, 3*value <= 2*shown && value >= limit:
		return value
	}
	return shown
}
