package plan

import (
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/lifecycle"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

// standbyStates are the values of the argument standby in scenario files.
var standbyStates = map[string]model.Standby{
	"loading":    {Wanted: true, Loading: true, Problem: "downloading a snapshot"},
	"following":  {Wanted: true, HasData: true, ReachesStore: true},
	"too-new":    {Wanted: true, HasData: true, ReachesStore: true, Lag: time.Hour, Problem: "give it the version of its primary"},
	"lacking":    {Wanted: true, HasData: true, PendingSettings: "auth"},
	"old-ca":     {Wanted: true, HasData: true, Distrusts: true},
	"expired":    {Wanted: true, HasData: true, ReachesStore: true, Distrusts: true},
	"paused":     {Wanted: true, HasData: true, Paused: true},
	"unsecured":  {Wanted: true, HasData: true, TLSPending: true},
	"unfit":      {Wanted: true, HasData: true, Compared: true, Obstacle: "set spec.tls.client"},
	"open":       {Wanted: true, HasData: true, Compared: true, AuthOff: true, Obstacle: "set spec.auth.enabled to false"},
	"compared":   {Wanted: true, HasData: true, Compared: true},
	"ended":      {Wanted: true, HasData: true, Compared: true, Ended: true},
	"overtaken":  {Wanted: true, HasData: true, Compared: true, Ended: true, NewerTimeline: "b2"},
	"old":        {Wanted: true, HasData: true, ReachesStore: true, OldPod: true},
	"large":      {Wanted: true, HasData: true, DBSize: 2000 << 20},
	"restarting": {Wanted: true, HasData: true, Lag: 20 * time.Second, Problem: "its Pod does not answer"},
	"behind":     {Wanted: true, HasData: true, Lag: time.Minute, Problem: "the store does not answer"},
	"promoted":   {Promoted: true},
	"refused":    {Unstarted: true, PendingSettings: "auth"},
}

func TestAnOldStandbyIsNeitherAvailableNorDegraded(t *testing.T) {
	c := model.Cluster{Want: 3, Standby: standbyStates["following"], ProgressDeadline: time.Minute, SinceLastStep: time.Hour}
	c.Spare.Wanted = true
	if available := Available(c); available.Holds || available.Reason != "Standby" || Degraded(c).Holds ||
		lifecycle.SpareReady(c).Reason != "" {
		t.Errorf("got %+v, %+v and %+v", available, Degraded(c), lifecycle.SpareReady(c))
	}
}
