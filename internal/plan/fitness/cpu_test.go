package fitness

import (
	"testing"
	"time"
)

func (v *voter) overload() { v.cores, v.cpuWait, v.ReadTook = 0.6, 400*time.Millisecond, time.Second }

func (v *voter) throttle() {
	v.overload()
	v.cores, v.CPULimit = 0.1, 0.1
}

func TestALackOfCPUIsNeitherASlowDiskNorASlowNetworkNorStuck(t *testing.T) {
	for name, tc := range map[string]struct {
		inRound func(c *cluster, round int)
		want    Cause
	}{
		"at its limit":      {func(c *cluster, _ int) { c.b.throttle() }, CPULimit},
		"without a limit":   {func(c *cluster, _ int) { c.b.overload() }, Overloaded},
		"far below a limit": {func(c *cluster, _ int) { c.b.overload(); c.b.CPULimit = 8 }, Overloaded},
		"as the leader":     {func(c *cluster, _ int) { c.b.throttle(); c.a.Leads, c.b.Leads = false, true }, CPULimit},
		"without writes":    {func(c *cluster, _ int) { c.b.overload(); c.b.syncs = 0 }, Overloaded},
		"with few writes":   {func(c *cluster, i int) { c.b.throttle(); c.b.syncs = uint64(1 + i%15/14*3) }, CPULimit},
		"with fast figures": {func(c *cluster, _ int) { c.b.cores, c.b.CPULimit = 0.1, 0.1 }, CPULimit},
		"all peers of one":  {func(c *cluster, _ int) { c.a.throttle(); c.b.throttle(); c.c.ReadTook = time.Second }, CPULimit},
		"on all cores of all": {func(c *cluster, _ int) {
			for _, v := range c.voters() {
				v.overload()
				v.cores, v.counted.MaxProcs = 1.8, 2
			}
		}, Overloaded},
		"late samples":    {func(c *cluster, i int) { c.b.throttle(); c.b.cores = 0.15 - float64(i%2)/10 }, CPULimit},
		"missing samples": {func(c *cluster, i int) { c.b.throttle(); c.b.hasNoMetrics = i%3 > 0 }, CPULimit},
		"its reads fail":  {func(c *cluster, _ int) { c.b.overload(); c.b.Serves, c.b.isLate, c.b.syncs = false, true, 0 }, Overloaded},
		"its log stands":  {func(c *cluster, _ int) { c.b.throttle(); c.b.Serves, c.b.entries = false, 0 }, CPULimit},
		"rarely heard":    {func(c *cluster, i int) { c.b.throttle(); c.b.Serves, c.b.isUnheard = false, i%3 > 0 }, CPULimit},
		"short waits":     {func(c *cluster, _ int) { c.b.cores, c.b.cpuWait = 0.6, 30*time.Millisecond }, Overloaded},
		"busy but fast":   {func(c *cluster, _ int) { c.b.cores = 3 }, ""},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster()
			for round := range 100 {
				tc.inRound(c, round)
				c.play(Interval)
				for _, v := range c.voters() {
					if got := c.Of(v.Name); got != (Verdict{}) && got != (Verdict{Slow: tc.want}) {
						t.Fatalf("%s in round %d: %+v", v.Name, round, got)
					}
				}
			}
			if got := c.Of("b").Slow; got != tc.want {
				t.Errorf("got %q", got)
			}
		})
	}
}

func TestLoadDelaysNoVerdictOnASlowDiskOrACut(t *testing.T) {
	for _, load := range []func(*voter){(*voter).throttle, (*voter).overload} {
		slow, cut := newCluster(), newCluster()
		for _, c := range []*cluster{slow, cut} {
			load(c.b)
			c.play(time.Minute)
		}
		slow.b.syncTime, slow.b.syncs = 300*time.Millisecond, 7
		if slow.play(SlowAfter); slow.Of("b").Slow != SlowDisk || slow.Of("b").OutlierFor != SlowAfter {
			t.Errorf("got %+v", slow.Of("b"))
		}
		if slow.play(StaysSlow - SlowAfter); slow.Of("b").OutlierFor != StaysSlow || slow.Of("b").Delays.LogSync == 0 {
			t.Errorf("got %+v", slow.Of("b"))
		}
		cut.b.Serves, cut.b.isUnheard = false, true
		if cut.play(stuckAfter); !cut.Of("b").StuckNow {
			t.Errorf("got %+v", cut.Of("b"))
		}
	}
}

func TestABusyFollowerIsNotBlamedForASlowLeader(t *testing.T) {
	c := newCluster()
	c.a.syncTime, c.b.cores, c.b.ReadTook = time.Second, 1, time.Second
	if c.play(time.Minute); c.Of("b") != (Verdict{}) {
		t.Errorf("got %+v", c.Of("b"))
	}
}

func TestALackOfCPUEndsWithoutAWarningOfTheNetwork(t *testing.T) {
	c := newCluster()
	c.b.throttle()
	c.play(time.Minute)
	c.b.CPULimit, c.b.tripTime, c.b.cpuWait, c.b.ReadTook = 2, c.b.cpuWait, 0, time.Millisecond
	for range recoveredAfter / Interval {
		c.b.tripTime -= c.b.tripTime / 8 // etcd's moving average
		if c.play(Interval); c.Of("b").Delays != (Delays{}) {
			t.Fatalf("got %+v", c.Of("b"))
		}
	}
	if got := c.Of("b"); got != (Verdict{}) {
		t.Errorf("got %+v", got)
	}
}

func TestMetricsGetMoreTimeOnlyWhileTheLeaderHearsTheMember(t *testing.T) {
	c := newCluster()
	c.b.CPULimit, c.b.hasNoMetrics = 0.1, true
	for _, c.b.isUnheard = range []bool{false, true} {
		if c.play(Interval); c.MightRespondLate("b") == c.b.isUnheard || c.MightRespondLate("c") {
			t.Errorf("unheard: %t; more time: %t", c.b.isUnheard, c.MightRespondLate("b"))
		}
	}
}

func TestAMemberIsLikeAMajorityOnceThatIsAboutAsSlow(t *testing.T) {
	for others, want := range map[time.Duration]bool{100 * time.Millisecond: false, 200 * time.Millisecond: true, time.Second: true} {
		c := newCluster()
		c.a.syncTime, c.b.syncTime, c.c.syncTime = others, 300*time.Millisecond, others
		if c.play(StaysSlow - Interval); c.Of("b").LikeMajority {
			t.Errorf("beside %s: too early", others)
		}
		if c.play(Interval); c.Of("b").LikeMajority != want {
			t.Errorf("beside %s: %+v", others, c.Of("b"))
		}
	}
}
