package lifecycle

import (
	"testing"
	"time"
)

// TestTimerConflict compares wanted timers with those of an existing member. Each is a heartbeat interval and an election timeout, in ms.
// They conflict if a timer changes by more than a factor of 5, or if an election timeout is shorter than 3 heartbeats of the other side.
func TestTimerConflict(t *testing.T) {
	of := func(heartbeat, election int) Timers {
		return Timers{"a", time.Duration(heartbeat) * time.Millisecond, time.Duration(election) * time.Millisecond}
	}
	for _, tc := range []struct {
		name         string
		wanted, have Timers
		conflict     bool
	}{
		{"the same", of(100, 1000), of(100, 1000), false},
		{"three times as long", of(300, 3000), of(100, 1000), false},
		{"a third as long", of(100, 1000), of(300, 3000), false},
		{"heartbeats too rare for the current timeout", of(400, 4000), of(100, 1000), true},
		{"heartbeats too rare for the new timeout", of(100, 1000), of(400, 4000), true},
		{"five times the timeout", of(100, 5000), of(100, 1000), false},
		{"more than five times the timeout", of(100, 5001), of(100, 1000), true},
		{"a sixth of the heartbeat interval", of(50, 1000), of(300, 3000), true},
	} {
		t.Run(tc.name, func(t *testing.T) {
			if why := TimerConflict(tc.wanted, []Timers{tc.wanted, tc.have}); (why != "") != tc.conflict {
				t.Errorf("got %q", why)
			}
		})
	}
}
