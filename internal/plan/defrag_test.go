package plan

import (
	"strings"
	"testing"

	"github.com/cozystack/etcd-operator/internal/plan/progress"
)

// Free space is size minus inUse. The rules standard, share and quota select a member with more than 200 MiB free. From 32 MiB of free
// space on, share also selects one with more than 45 % free, and quota one whose database is larger than 80 % of its quota.
func TestDefragRuleSelectsMembersWithFreeSpace(t *testing.T) {
	const mib = 1 << 20
	standard := DefragRule{FreeSpace: 200 * mib, MinReclaim: 32 * mib}
	with := func(change func(*DefragRule)) DefragRule { r := standard; change(&r); return r }
	share := with(func(r *DefragRule) { r.FreeShare = 45 })
	quota := with(func(r *DefragRule) { r.QuotaUsage = 80 })
	for claim, tc := range map[string]struct {
		rule        DefragRule
		size, inUse int64 // MiB, with a quota of 2048
		want        bool
	}{
		"much free space":                         {standard, 1000, 799, true},
		"little free space":                       {standard, 1000, 800, false},
		"All selects a member without free space": {DefragRule{All: true}, 10, 10, true},
		"a member that did not answer":            {standard, 0, 0, false},
		"a large free share":                      {share, 100, 50, true},
		"a small free share":                      {share, 100, 60, false},
		"a large share, but less than 32 MiB":     {share, 40, 10, false},
		"a nearly full database":                  {quota, 1700, 1600, true},
		"nearly full, with little free space":     {quota, 1700, 1690, false},
		"100 MiB free, but far from the quota":    {quota, 300, 200, false},
	} {
		if got := tc.rule.Selects(Member{DBSize: tc.size * mib, Quota: 2048 * mib}, tc.inUse*mib); got != tc.want {
			t.Errorf("%s: got %v", claim, got)
		}
	}
}

// Member a leads, so it comes last. b is defragmented, c has too little free space, and the volume of d has no room for the copy that a
// defragmentation writes. words has the member states of the scenario files, such as "well" for a healthy voter.
func TestWhichMembersAreDefragmentedAndInWhichOrder(t *testing.T) {
	c := Cluster{Want: 4, ClusterID: 1, HasMemberList: true, Space: Space{Volume: 4 << 30}}
	c.Members = []Member{{Name: "a"}, {Name: "b"}, {Name: "c"}, {Name: "d"}}
	for i := range c.Members {
		words["well"](&c.Members[i])
		words["database-fragmented"](&c.Members[i])
	}
	c.Members[0].Health = Leads
	c.Members[1].DBInUse = c.Members[1].DBSize // it has not counted the space of deleted keys yet, so the count of the others decides
	c.Members[2].DBSize = 110 << 20
	c.Members[3].DBSize = 3800 << 20
	targets, standing := SelectDefragTargets(c, DefragRule{FreeSpace: 200 << 20})
	want := []DefragTarget{
		{Member: c.Members[1]}, {Member: c.Members[2], Skip: "BelowThreshold"}, {Member: c.Members[3], Fail: "NoRoomForCopy"},
		{Member: c.Members[0]},
	}
	if standing.Reason != "" || len(targets) != len(want) {
		t.Fatalf("got %+v, %+v", targets, standing)
	}
	for i, got := range targets {
		if got.Name != want[i].Name || got.Skip != want[i].Skip || got.Fail != want[i].Fail {
			t.Errorf("%d: got %+v", i, got)
		}
	}
	c.Versions.Members = []MemberVersion{{Name: "b", Runs: "3.5.5"}, {Name: "a", Runs: "3.5.6"}}
	if targets, _ = SelectDefragTargets(c, DefragRule{All: true}); targets[0].Fail != "FaultyVersion" || targets[3].Fail != "" {
		t.Errorf("want only b to fail, because a defragmentation in etcd 3.5.5 may damage data: %+v", targets)
	}
	c.Members[1].Health = Responds
	if _, standing := SelectDefragTargets(c, DefragRule{All: true}); standing.Status != progress.Waiting {
		t.Errorf("an unhealthy member: %+v", standing)
	}
	c.Alarms = []Alarm{{ID: 1, Corrupt: true}}
	if _, standing := SelectDefragTargets(c, DefragRule{All: true}); standing.Status != progress.Stalled {
		t.Errorf("a damaged member: %+v", standing)
	}
}

// There was room when the EtcdDefrag selected its members, but the database of b grew while b waited for its turn.
func TestDefragmentationNeedsRoomWhenItBegins(t *testing.T) {
	c := Cluster{Want: 1, ClusterID: 1, HasMemberList: true, OrdinalsRecorded: true, Members: []Member{{Name: "b", ID: 1}}}
	c.Space.Volume, c.Activities.SnapshotRunning = 4<<30, No
	m := &c.Members[0]
	words["well"](m)
	m.Health, m.DBSize, m.DBInUse, m.Quota, m.Defragmentation.Requested = Leads, 3<<30, 2<<30, 8<<30, true
	if d := Next(c); d.Step == Step(DefragmentOnRequest{m.Ref()}) {
		t.Errorf("b is defragmented although its volume of 4 GiB has no room for a copy of 2 GiB beside 3 GiB: %+v", d)
	}
}

func TestAVolumeWithoutRoomForACopyIsToldASizeThatIsEnough(t *testing.T) {
	c := Cluster{Want: 1, ClusterID: 1, HasMemberList: true, Space: Space{Volume: 256 << 20}, Members: []Member{{Name: "a"}}}
	m := &c.Members[0]
	words["well"](m)
	m.Health, m.DBSize, m.DBInUse = Leads, 20<<10, 16<<10
	targets, _ := SelectDefragTargets(c, DefragRule{All: true})
	if len(targets) != 1 {
		t.Fatalf("got %+v", targets)
	}
	if got := targets[0].Message; strings.Contains(got, " 0 MiB") || !strings.HasSuffix(got, "at least 385Mi") {
		t.Errorf("got %q, want the size that is needed", got)
	}
	c.Space.Volume = 385 << 20
	if targets, _ = SelectDefragTargets(c, DefragRule{All: true}); targets[0].Fail != "" {
		t.Errorf("that size is not enough: %s", targets[0].Message)
	}
}

func TestOnlyNamedMembersAreDefragmented(t *testing.T) {
	c := Cluster{Want: 2, ClusterID: 1, HasMemberList: true, Members: []Member{{Name: "a"}, {Name: "b"}}}
	for i := range c.Members {
		words["well"](&c.Members[i])
	}
	targets, _ := SelectDefragTargets(c, DefragRule{All: true, Only: []string{"b"}})
	if len(targets) != 2 || targets[0].Skip != "NotNamed" || targets[1].Skip != "" {
		t.Errorf("got %+v", targets)
	}
}
