package fitness

import (
	"maps"
	"testing"
	"time"
)

// voter is a member whose counters follow from how it behaves.
type voter struct {
	Probe
	counted Sample

	syncTime, tripTime time.Duration
	syncs, entries     uint64 // in each round
	isUnheard, isLate  bool
	hasNoMetrics       bool
	cores              float64
	cpuWait            time.Duration // the mean in its syncs and round trips; one sync in four does not wait
}

// cluster plays rounds. Its voter a leads.
type cluster struct {
	History
	now     time.Time
	a, b, c *voter
}

func newCluster() *cluster {
	c := &cluster{now: time.Unix(1_800_000_000, 0)}
	for i, v := range []**voter{&c.a, &c.b, &c.c} {
		*v = &voter{
			Name: string(rune('a' + i)), ID: uint64(i + 1), Serves: true, Responds: true, ReadTook: time.Millisecond,
			counted: Sample{
				HasLeader: true, Received: map[uint64]uint64{}, Trips: map[uint64]uint64{}, TripTime: map[uint64]time.Duration{},
			},
			syncTime: 2 * time.Millisecond, tripTime: time.Millisecond, syncs: 100, entries: 100, cores: 0.03,
		}
		(*v).Heartbeat = 100 * time.Millisecond
	}
	c.a.Leads = true
	c.play(2 * Interval)
	return c
}

func (c *cluster) voters() []*voter { return []*voter{c.a, c.b, c.c} }

// play lets time pass, with a round in each Interval.
func (c *cluster) play(span time.Duration) {
	for range span / Interval {
		c.now = c.now.Add(Interval)
		c.History = c.Next(c.now, c.probes())
	}
}

func (c *cluster) probes() (probes []Probe) {
	for _, v := range c.voters() {
		p := v.Probe
		if sample := v.work(c.voters()); !v.hasNoMetrics {
			p.Sample = &sample
		}
		probes = append(probes, p)
	}
	return probes
}

func (v *voter) work(peers []*voter) Sample {
	s := &v.counted
	s.Received, s.Trips, s.TripTime = maps.Clone(s.Received), maps.Clone(s.Trips), maps.Clone(s.TripTime)
	s.Logged += v.entries
	s.Applied += v.entries
	s.Syncs += v.syncs
	s.SyncTime += time.Duration(v.syncs) * (v.syncTime + v.cpuWait)
	s.CPUTime += time.Duration(v.cores * float64(Interval))
	switch {
	case v.syncTime > 32*time.Millisecond:
	case v.cpuWait > 0:
		s.FastSyncs += v.syncs / 4
	default:
		s.FastSyncs += v.syncs
	}
	if v.isLate {
		s.LateReads++
	}
	for _, peer := range peers {
		trip := max(v.tripTime, peer.tripTime) + v.cpuWait + peer.cpuWait
		s.Trips[peer.ID] += 2
		s.TripTime[peer.ID] += 3 * trip // one of the two probes connects first
		if v.PeerTLS {
			s.TripTime[peer.ID] += trip
		}
		if !peer.isUnheard {
			s.Received[peer.ID]++
		}
	}
	return *s
}

func TestOnlyEvidenceFromRaftMakesAFailingMemberStuck(t *testing.T) {
	for name, tc := range map[string]struct {
		fault func(*cluster)
		want  Cause
	}{
		"cut off":             {func(c *cluster) { c.b.counted.HasLeader = false }, NoLeader},
		"its messages vanish": {func(c *cluster) { c.b.isUnheard = true }, Unheard},
		"its log stands":      {func(c *cluster) { c.b.entries = 0 }, LogStands},
		"it loses packets":    {func(c *cluster) { c.b.isLate = true }, LosesPackets},
		"it hangs": {func(c *cluster) {
			c.b.Responds, c.b.hasNoMetrics, c.b.isUnheard, c.b.Unready, c.b.WasReady = false, true, true, true, true
		}, Hangs},

		"its database is blocked":      {func(*cluster) {}, ""},
		"only the operator is cut off": {func(c *cluster) { c.b.Responds, c.b.hasNoMetrics = false, true }, ""},
		"its node is off":              {func(c *cluster) { c.b.Responds, c.b.hasNoMetrics, c.b.isUnheard = false, true, true }, ""},
		"it has never served":          {func(c *cluster) { c.b.Responds, c.b.Unready, c.b.counted.HasLeader = false, true, false }, ""},
		"it is maintained":             {func(c *cluster) { c.b.counted.Occupied, c.b.entries, c.b.isLate = true, 0, true }, ""},
		"it catches up": {func(c *cluster) {
			c.a.counted.Logged += 1e6
			c.b.entries, c.b.isLate = 1000, true
		}, ""},
		"it applies a backlog": {func(c *cluster) {
			c.a.counted.Applied += 1e6
			c.b.entries, c.b.isLate = 1000, true
		}, ""},
		"its disk is slow":    {func(c *cluster) { c.b.isLate, c.b.syncTime = true, 300*time.Millisecond }, ""},
		"the cluster is busy": {func(c *cluster) { c.b.isLate, c.b.entries, c.c.ReadTook = true, 0, time.Second }, ""},
	} {
		c := newCluster()
		c.b.Serves = false
		tc.fault(c)
		if c.play(stuckAfter - Interval); c.Of("b").Stuck != "" {
			t.Errorf("%s: the verdict comes too early", name)
		}
		c.play(10 * time.Minute)
		if got := c.Of("b"); got.Stuck != tc.want || got.StuckNow != (tc.want != "") || c.Of("a").Stuck+c.Of("c").Stuck != "" {
			t.Errorf("%s: got %+v, want %q", name, got, tc.want)
		}
	}
}

func stuckCluster(t *testing.T) *cluster {
	t.Helper()
	c := newCluster()
	c.b.Serves, c.b.counted.HasLeader = false, false
	if c.play(time.Minute); !c.Of("b").StuckNow {
		t.Fatalf("got %+v", c.Of("b"))
	}
	return c
}

func TestLuckyReadsDoNotHideAMemberThatLosesPackets(t *testing.T) {
	c := newCluster()
	c.b.isLate = true
	for round := range 40 {
		c.b.Serves = round%4 == 0
		if c.play(Interval); round > 12 && c.Of("b").Stuck != LosesPackets {
			t.Fatalf("in round %d: %+v", round, c.Of("b"))
		}
	}
}

func TestAMemberStaysStuckAcrossARestartUntilItServes(t *testing.T) {
	c := stuckCluster(t)
	c.b.Responds, c.b.hasNoMetrics = false, true
	if c.play(10 * time.Minute); c.Of("b").Stuck != NoLeader || c.Of("b").StuckNow {
		t.Errorf("without a process: %+v", c.Of("b"))
	}
	c.b.hasNoMetrics, c.b.Unready, c.b.counted.Started = false, true, c.now
	if c.play(Interval); !c.Of("b").StuckNow {
		t.Errorf("with a process that has no leader either: %+v", c.Of("b"))
	}
	c.b.Serves, c.b.counted.HasLeader = true, true
	if c.play(maxStuckFor); c.Of("b") != (Verdict{}) || c.NeedsRoundSoon() {
		t.Errorf("after it has served: %+v", c.Of("b"))
	}
}

func TestNoStepFollowsFromOldEvidence(t *testing.T) {
	c := stuckCluster(t)
	if got := c.WithoutQuorum().Of("b"); got != (Verdict{}) {
		t.Errorf("without a quorum: %+v", got)
	}
	c.History = Resume(map[string]Verdict{"b": {Stuck: NoLeader}})
	if c.play(stuckAfter - Interval); c.Of("b") != (Verdict{Stuck: NoLeader}) {
		t.Errorf("after a start of the operator: %+v", c.Of("b"))
	}
}

func TestOnlyAMemberThatIsFarSlowerThanAMajorityIsAnOutlier(t *testing.T) {
	const slow = 300 * time.Millisecond
	for name, tc := range map[string]struct {
		fault     func(*cluster)
		want      Cause
		isOutlier bool
	}{
		"its disk":              {func(c *cluster) { c.a.syncTime = slow }, SlowDisk, true},
		"its network":           {func(c *cluster) { c.a.tripTime, c.a.ReadTook = slow, slow }, SlowNetwork, true},
		"a cut has ended":       {func(c *cluster) { c.a.tripTime = slow }, "", false},
		"one more disk":         {func(c *cluster) { c.a.syncTime, c.b.syncTime = slow, slow }, SlowDisk, false},
		"the others are close":  {func(c *cluster) { c.a.syncTime, c.b.syncTime = 60*time.Millisecond, 20*time.Millisecond }, SlowDisk, false},
		"another member fails":  {func(c *cluster) { c.a.syncTime, c.b.Serves = slow, false }, SlowDisk, false},
		"another one's network": {func(c *cluster) { c.b.tripTime, c.b.ReadTook = slow, slow }, "", false},
		"it is far away":        {func(c *cluster) { c.a.tripTime = 150 * time.Millisecond }, "", false},
		"it has few writes":     {func(c *cluster) { c.a.syncTime, c.a.syncs = slow, 1 }, SlowDisk, true},
		"it is idle":            {func(c *cluster) { c.a.syncTime, c.a.syncs = slow, 0 }, "", false},
		"it sends a snapshot":   {func(c *cluster) { c.a.syncTime, c.a.counted.Scanning = slow, true }, "", false},
		"it is defragmented":    {func(c *cluster) { c.a.syncTime, c.a.counted.Occupied = slow, true }, "", false},
	} {
		c := newCluster()
		tc.fault(c)
		if c.play(SlowAfter - Interval); c.Of("a").Slow != "" || c.NeedsRoundSoon() != (tc.isOutlier || c.Of("b").OutlierFor > 0) {
			t.Errorf("%s: too early, %+v; open: %t", name, c.Of("a"), c.NeedsRoundSoon())
		}
		c.play(StaysSlow)
		if got := c.Of("a"); got.Slow != tc.want || (got.OutlierFor >= SlowAfter) != tc.isOutlier || c.NeedsRoundSoon() {
			t.Errorf("%s: got %+v; open: %t", name, got, c.NeedsRoundSoon())
		}
	}
}

func TestRareSlowSyncsOfAnIdleMemberLeadToNoVerdict(t *testing.T) {
	c := newCluster()
	c.a.syncTime = 300 * time.Millisecond
	for round := range uint64(100) {
		c.a.syncs = round % 2
		if c.play(Interval); c.Of("a").Slow != "" || c.Of("a").OutlierFor > Interval {
			t.Fatalf("in round %d: %+v", round, c.Of("a"))
		}
	}
}

func TestSlowMembersAreReportedAlthoughReadsFailInBetween(t *testing.T) {
	c := newCluster()
	c.a.syncTime = time.Second
	for range 3 {
		c.History = c.WithoutQuorum()
		c.play(3 * Interval)
	}
	if got := c.Of("a"); got.Slow != SlowDisk || got.OutlierFor >= SlowAfter {
		t.Errorf("got %+v", got)
	}
}

func TestSlowPassesDoNotDelayTheVerdictOnASlowLeader(t *testing.T) {
	c := newCluster()
	c.a.syncTime = time.Second
	for range SlowAfter / (2 * Interval) {
		c.now = c.now.Add(Interval)
		c.play(Interval)
	}
	if got := c.Of("a"); got.OutlierFor != SlowAfter {
		t.Errorf("got %+v", got)
	}
}

func TestAFormerLeaderIsMeasuredAsAFollowerBeforeItStaysSlow(t *testing.T) {
	c := newCluster()
	c.a.syncTime = time.Second
	if c.play(15 * time.Minute); c.Of("a").OutlierFor != SlowAfter {
		t.Errorf("until the first round after a handover: %+v", c.Of("a"))
	}
	c.a.Leads, c.b.Leads = false, true
	if c.play(StaysSlow - SlowAfter - Interval); c.Of("a").OutlierFor >= StaysSlow || !c.NeedsRoundSoon() {
		t.Errorf("too early, %+v; open: %t", c.Of("a"), c.NeedsRoundSoon())
	}
	if c.play(Interval); c.Of("a").OutlierFor != StaysSlow {
		t.Errorf("got %+v", c.Of("a"))
	}
}

func TestMissingSamplesDoNotHideASlowMember(t *testing.T) {
	c := newCluster()
	c.b.syncTime = time.Second
	for round := range 40 {
		c.b.hasNoMetrics, c.c.hasNoMetrics = round%8 == 1, round%8 == 3
		c.play(Interval)
	}
	if got := c.Of("b"); got.OutlierFor < StaysSlow {
		t.Errorf("got %+v", got)
	}
	c.a.syncTime = time.Second
	if c.play(Interval); c.Of("b").OutlierFor != 0 {
		t.Errorf("beside another slow member: %+v", c.Of("b"))
	}
}

func TestASlowMemberRecoversOnlyAfterItWasMeasuredAsFast(t *testing.T) {
	c := newCluster()
	c.b.syncTime = time.Second
	c.play(StaysSlow)
	c.b.syncTime, c.b.hasNoMetrics = time.Millisecond, true
	c.play(2 * recoveredAfter)
	c.b.hasNoMetrics = false
	c.b.counted.Started = c.now
	if c.play(recoveredAfter); c.Of("b").Slow != SlowDisk || c.Of("b").OutlierFor != 0 {
		t.Errorf("got %+v", c.Of("b"))
	}
	if c.play(Interval); c.Of("b").Slow != "" {
		t.Errorf("got %+v", c.Of("b"))
	}
}

func TestDelaysShowTheLastMinutesAndRarelyChange(t *testing.T) {
	c := newCluster()
	c.play(24 * time.Hour)
	c.b.syncTime = 30 * time.Millisecond
	c.b.counted.Elections += 6
	c.play(5 * time.Minute)
	shown := c.Of("b").Delays
	if shown.LogSync < 20*time.Millisecond || shown.Elections != 6 || c.Of("a").Delays != (Delays{}) {
		t.Errorf("got %+v, and %+v for a fast member", shown, c.Of("a").Delays)
	}
	for round := range 100 {
		c.b.syncTime = time.Duration(15+round%2*20) * time.Millisecond
		if c.play(Interval); c.Of("b").Delays.LogSync != shown.LogSync {
			t.Fatalf("%s becomes %s", shown.LogSync, c.Of("b").Delays.LogSync)
		}
	}
	c.b.syncTime = time.Millisecond
	if c.play(20 * time.Minute); c.Of("b").Delays != (Delays{}) {
		t.Errorf("still %+v", c.Of("b").Delays)
	}
}

func TestAClusterAtRestIsRarelyMeasured(t *testing.T) {
	const pass = 30 * time.Second
	for name, tc := range map[string]struct {
		after time.Duration
		probe Probe
		want  Urgency
	}{
		"at rest":                   {pass, Probe{Serves: true}, NotDue},
		"after a long time":         {idleInterval, Probe{Serves: true}, Routine},
		"a slow read":               {pass, Probe{Serves: true, ReadTook: slowRead}, Routine},
		"a member starts":           {pass, Probe{Unready: true}, NotDue},
		"a member fails":            {pass, Probe{Responds: true}, Urgent},
		"the round has just passed": {time.Second, Probe{Responds: true}, NotDue},
	} {
		c := newCluster()
		if got := c.Due(c.now.Add(tc.after), []Probe{tc.probe}); got != tc.want {
			t.Errorf("%s: got %d, want %d", name, got, tc.want)
		}
	}
}

func TestASlowReadGetsOneMoreRound(t *testing.T) {
	c := newCluster()
	c.now = c.now.Add(time.Minute)
	c.a.ReadTook = time.Second
	for _, want := range []bool{true, false} {
		if c.play(Interval); c.NeedsRoundSoon() != want {
			t.Errorf("another round follows: %t", !want)
		}
	}
}
