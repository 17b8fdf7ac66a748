package plan

import (
	"testing"
	"time"
)

// standbyStates are the values of the argument standby in scenario files.
var standbyStates = map[string]Standby{
	"loading":    {Wanted: true, Problem: "downloading a snapshot"},
	"following":  {Wanted: true, HasData: true},
	"large":      {Wanted: true, HasData: true, DBSize: 2000 << 20},
	"restarting": {Wanted: true, HasData: true, Lag: 20 * time.Second, Problem: "its Pod does not answer"},
	"behind":     {Wanted: true, HasData: true, Lag: time.Minute, Problem: "the store does not answer"},
	"promoted":   {Promoted: true},
}

func TestAnOldStandbyIsNeitherAvailableNorDegraded(t *testing.T) {
	c := Cluster{Want: 3, Standby: standbyStates["following"], ProgressDeadline: time.Minute, SinceLastStep: time.Hour}
	c.Spare.Wanted = true
	if available := Available(c); available.Holds || available.Reason != "Standby" || Degraded(c).Holds || SpareReady(c).Reason != "" {
		t.Errorf("got %+v, %+v and %+v", available, Degraded(c), SpareReady(c))
	}
}
