package plan

import (
	"testing"

	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/safety"
)

// Each case changes a cluster of three healthy voters, and asks whether b may be interrupted. The words describe c, as in scenarios.
func TestWhatHoldsBackWhichInterruption(t *testing.T) {
	const optional = model.RequestedDefrag | model.ManualDefrag
	noSpace := func(c *model.Cluster) { c.Alarms = []model.Alarm{{}} }
	for name, tc := range map[string]struct {
		words   string
		change  func(*model.Cluster)
		refused model.Interruption
	}{
		"nothing":        {"well", nil, 0},
		"a silent voter": {"voter", nil, model.Restart | model.AnyDefrag},
		"an eviction": {"well", func(c *model.Cluster) {
			c.Members[2].Presence = model.PodEvicted
		}, model.Restart | model.AnyDefrag | model.Comparison},
		"no member list":    {"well", func(c *model.Cluster) { c.HasMemberList = false }, model.AnyDefrag | model.Comparison},
		"CORRUPT":           {"well", func(c *model.Cluster) { c.Alarms = []model.Alarm{{Corrupt: true}} }, model.AnyDefrag},
		"a learner":         {"learner", nil, optional},
		"a leaving voter":   {"well leaving", nil, optional},
		"a removed member":  {"removed-pod-stays", nil, 0},
		"a snapshot":        {"well", func(c *model.Cluster) { c.Activities.SnapshotRunning = model.Yes }, optional},
		"unread snapshots":  {"well", func(c *model.Cluster) { c.Activities = model.Activities{} }, optional},
		"a rollout":         {"well needs-restart", nil, model.ManualDefrag},
		"a planned restart": {"well pod-outdated", nil, model.AnyDefrag},
		"a stuck restart":   {"well pod-outdated", func(c *model.Cluster) { c.SinceLastStep = safety.RestartWait }, model.ManualDefrag},
		"an EtcdDefrag":     {"well defrag-requested", nil, model.ManualDefrag},
		"a defragmentation": {"voter running-1h defragmenting", nil, model.Restart | model.AnyDefrag | model.Comparison},
		"a full database":   {"well database-fragmented", noSpace, model.ManualDefrag},
		"a large database":  {"well", func(c *model.Cluster) { c.DBSize = 1 << 30 }, 0},
		"a small join":      {"well", func(c *model.Cluster) { c.Join, c.DBSize = &model.Join{}, 64<<20 }, model.AnyDefrag},
		"a large join":      {"well", func(c *model.Cluster) { c.Join, c.DBSize = &model.Join{}, 65<<20 }, model.AnyDefrag},

		"an evicted learner":                           {"learner evicted", nil, optional},
		"an old Pod of a removed member":               {"removed-pod-stays pod-outdated", nil, 0},
		"a database that is too full for the operator": {"well database-full", noSpace, 0},
		"a full database without the operator":         {"well database-fragmented", func(c *model.Cluster) { noSpace(c); c.Disabled = true }, 0},
		"a defragmentation that does not end": {
			"voter running-1h defragmenting", func(c *model.Cluster) {
				c.Members[2].Defragmentation.Since = safety.DefragmentationWait
			}, model.Restart | model.AnyDefrag,
		},
	} {
		c := model.Cluster{Want: 3, ClusterID: 1, HasMemberList: true, Activities: model.Activities{SnapshotRunning: model.No}}
		for i, line := range []string{"a well leader", "b well", "c " + tc.words} {
			c.Members = append(c.Members, parseMember(t, nil, i, line))
		}
		if tc.change != nil {
			tc.change(&c)
		}
		for by := model.Restart; by <= model.Comparison; by <<= 1 {
			if got := safety.MayInterrupt(c, c.Members[1], by); got.Allowed() != (tc.refused&by == 0) {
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
		if got := safety.MayStillRestart(c, "b"); got.Allowed() != tc.want {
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
