package fitness

import (
	"testing"
	"time"
)

// Network disks often need 5 to 9 ms for a sync.
func TestWarningsEndJustBelowTheirLimits(t *testing.T) {
	for _, restartsOperator := range []bool{false, true} {
		c := newCluster()
		c.b.syncTime, c.b.tripTime = 40*time.Millisecond, 100*time.Millisecond
		c.play(5 * time.Minute)
		c.b.counted.Elections += 5
		c.play(Interval)
		if d := c.Of("b").Delays; d.LogSync == 0 || d.RoundTrip == 0 || d.Elections == 0 {
			t.Fatalf("got %+v", d)
		}
		if restartsOperator {
			c.History = Resume(map[string]Verdict{"b": c.Of("b")})
		}
		c.b.syncTime, c.b.tripTime = 6*time.Millisecond, 30*time.Millisecond
		if c.play(5 * time.Minute); c.Of("b").Delays != (Delays{}) {
			t.Errorf("still %+v", c.Of("b").Delays)
		}
	}
}

func TestOnlyLeaderChangesWithoutARestartAreReported(t *testing.T) {
	for name, tc := range map[string]struct {
		after      func(c *cluster, oldLeader *voter)
		isReported bool
	}{
		"the old leader runs on": {func(*cluster, *voter) {}, true},
		"a voter has no metrics": {func(c *cluster, _ *voter) { c.a.hasNoMetrics = true }, true},
		"it restarts":            {func(c *cluster, v *voter) { v.counted.Started = c.now }, false},
		"a voter is replaced":    {func(c *cluster, _ *voter) { c.a.Name += "2" }, false},
	} {
		c := newCluster()
		isReported := false
		for change := range 9 { // three drains of all nodes, each of which hits the leader
			for _, v := range c.voters() {
				v.counted.Elections++
			}
			c.play(2 * Interval)
			isReported = isReported || c.has(func(m memberHistory) bool { return m.Delays.Elections > 0 })
			tc.after(c, c.voters()[change%3])
			c.play(4 * Interval)
		}
		if isReported != tc.isReported {
			t.Errorf("%s: reported is %t", name, isReported)
		}
	}
}

func TestRealRoundTripsAreComparedWithTheHeartbeatInterval(t *testing.T) {
	const ms = time.Millisecond
	for _, tc := range []struct {
		trip, heartbeat, shown time.Duration
		want                   Cause
	}{
		{40 * ms, 100 * ms, 0, ""},
		{200 * ms, 100 * ms, 200 * ms, ""},
		{300 * ms, 100 * ms, 300 * ms, SlowNetwork},
		{300 * ms, 300 * ms, 300 * ms, ""},
		{300 * ms, 900 * ms, 0, ""},
	} {
		for _, peerTLS := range []bool{false, true} {
			c := newCluster()
			c.b.tripTime, c.b.ReadTook, c.b.Heartbeat, c.b.PeerTLS = tc.trip, 2*tc.trip, tc.heartbeat, peerTLS
			c.now = c.now.Add(time.Hour)
			if c.play(time.Minute); c.Of("b").Slow != tc.want || c.Of("b").Delays.RoundTrip != tc.shown {
				t.Errorf("%s with heartbeats every %s, TLS %t: %+v", tc.trip, tc.heartbeat, peerTLS, c.Of("b"))
			}
		}
	}
}
