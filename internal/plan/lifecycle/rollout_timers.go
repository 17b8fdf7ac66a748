package lifecycle

import (
	"fmt"
	"time"
)

// Timers are the heartbeat interval and the election timeout of a member. During a rollout, members with old and new timers run side by
// side, so the timers may change only in small steps.
type Timers struct {
	Of                  string        // name of the member
	Heartbeat, Election time.Duration // interval of a leader's heartbeats, and how long a follower waits for one before it starts an election
}

const (
	maxTimerFactor = 5 // by which factor the timers of two members may differ
	minHeartbeats  = 3 // how many heartbeats of one member have to fit into the election timeout of another one
)

// TimerConflict returns why members with the desired timers cannot run beside the existing ones, or an empty string if they can. A follower
// with a short election timeout starts elections against a leader with a long heartbeat interval.
func TimerConflict(wanted Timers, existing []Timers) string {
	for _, have := range existing {
		if why := wanted.conflictWith(have); why != "" {
			return fmt.Sprintf("heartbeat interval %s and election timeout %s are incompatible with %s (%s, %s): %s; "+
				"change these options in smaller steps", wanted.Heartbeat, wanted.Election, have.Of, have.Heartbeat, have.Election, why)
		}
	}
	return ""
}

func (t Timers) conflictWith(other Timers) string {
	far := func(a, b time.Duration) bool { return a > maxTimerFactor*b || b > maxTimerFactor*a }
	switch {
	case far(t.Heartbeat, other.Heartbeat) || far(t.Election, other.Election):
		return fmt.Sprintf("the heartbeat interval and the election timeout may change by at most a factor of %d at a time", maxTimerFactor)
	case t.Election < minHeartbeats*other.Heartbeat || other.Election < minHeartbeats*t.Heartbeat:
		return fmt.Sprintf("each election timeout has to be at least %d times the heartbeat interval of the other members", minHeartbeats)
	}
	return ""
}
