package plan

import "testing"

// Each case changes a cluster of three healthy voters, and asks whether b may be interrupted. The words describe c, as in scenarios.
func TestWhatHoldsBackWhichInterruption(t *testing.T) {
	const optional = RequestedDefrag | ManualDefrag
	noSpace := func(c *Cluster) { c.Alarms = []Alarm{{}} }
	for name, tc := range map[string]struct {
		words   string
		change  func(*Cluster)
		refused Interruption
	}{
		"nothing":           {"well", nil, 0},
		"a silent voter":    {"voter", nil, Restart | anyDefrag},
		"an eviction":       {"well", func(c *Cluster) { c.Members[2].Presence = PodEvicted }, Restart | anyDefrag | Comparison},
		"no member list":    {"well", func(c *Cluster) { c.HasMemberList = false }, anyDefrag | Comparison},
		"CORRUPT":           {"well", func(c *Cluster) { c.Alarms = []Alarm{{Corrupt: true}} }, anyDefrag},
		"a learner":         {"learner", nil, optional},
		"a leaving voter":   {"well leaving", nil, optional},
		"a removed member":  {"removed-pod-stays", nil, 0},
		"a snapshot":        {"well", func(c *Cluster) { c.Activities.SnapshotRunning = Yes }, optional},
		"unread snapshots":  {"well", func(c *Cluster) { c.Activities = Activities{} }, optional},
		"a rollout":         {"well needs-restart", nil, ManualDefrag},
		"a planned restart": {"well pod-outdated", nil, anyDefrag},
		"a stuck restart":   {"well pod-outdated", func(c *Cluster) { c.SinceLastStep = restartWait }, ManualDefrag},
		"an EtcdDefrag":     {"well defrag-requested", nil, ManualDefrag},
		"a defragmentation": {"voter running-1h defragmenting", nil, Restart | anyDefrag | Comparison},
		"a full database":   {"well database-fragmented", noSpace, ManualDefrag},
		"a large database":  {"well", func(c *Cluster) { c.DBSize = 1 << 30 }, 0},
		"a small join":      {"well", func(c *Cluster) { c.Join, c.DBSize = &Join{}, 64<<20 }, anyDefrag},
		"a large join":      {"well", func(c *Cluster) { c.Join, c.DBSize = &Join{}, 65<<20 }, anyDefrag},

		"an evicted learner":                           {"learner evicted", nil, optional},
		"an old Pod of a removed member":               {"removed-pod-stays pod-outdated", nil, 0},
		"a database that is too full for the operator": {"well database-full", noSpace, 0},
		"a full database without the operator":         {"well database-fragmented", func(c *Cluster) { noSpace(c); c.Disabled = true }, 0},
		"a defragmentation that does not end": {
			"voter running-1h defragmenting", func(c *Cluster) { c.Members[2].Defragmentation.Since = defragmentationWait }, Restart | anyDefrag,
		},
	} {
		c := Cluster{Want: 3, ClusterID: 1, HasMemberList: true, Activities: Activities{SnapshotRunning: No}}
		for i, line := range []string{"a well leader", "b well", "c " + tc.words} {
			c.Members = append(c.Members, parseMember(t, nil, i, line))
		}
		if tc.change != nil {
			tc.change(&c)
		}
		for by := Restart; by <= Comparison; by <<= 1 {
			if got := MayInterrupt(c, c.Members[1], by); got.Allowed() != (tc.refused&by == 0) {
				t.Errorf("%s: the refusal of interruption %05b is %q", name, by, got)
			}
		}
	}
}

// Each case asks about b, in a cluster that wants three members.
func TestWhenAPlannedRestartMayStillHappen(t *testing.T) {
	for name, tc := range map[string]struct {
		members  []string
		unformed bool
		want     bool
	}{
		"another voter is down":      {members: []string{"a well", "b well", "c voter down"}},
		"the cluster has not formed": {members: []string{"a voter", "b voter", "c voter"}, unformed: true, want: true},
		"it is a learner":            {members: []string{"a well", "b up-to-date", "c well"}, want: true},
		"a third voter is coming":    {members: []string{"a well", "b well", "c learner"}},
	} {
		c := clusterOf(t, tc.members...)
		c.Members[1].ListensOnOldURL = true
		if tc.unformed {
			c.ClusterID = 0
		}
		if got := MayStillRestart(c, "b"); got.Allowed() != tc.want {
			t.Errorf("%s: the refusal is %q", name, got)
		}
	}
}

// TestNoActivitiesWaitForEachOther plays every busy cluster until it rests. Each step on the way has to be safe.
func TestNoActivitiesWaitForEachOther(t *testing.T) {
	sim := newSimulator(t)
	eachBusyCluster(func(w *world) {
		sim.checkEnd(*w)
		end := sim.play(*w).end
		isOpen := end.any(func(m realMember) bool { return m.defragRecorded || m.defragRequested && !end.snapshot })
		if !end.any(isUnhealthy) && (end.noSpace || isOpen) {
			t.Fatalf("all members are healthy, but a defragmentation is left:\n%sfrom\n%s", describeWorld(&end), describeWorld(w))
		}
	})
}
