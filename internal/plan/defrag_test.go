package plan

import (
	"strings"
	"testing"

	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/plan/space"
)

// Member a leads, so it comes last. b is defragmented, c has too little free space, and the volume of d has no room for the copy that a
// defragmentation writes. words has the member states of the scenario files, such as "well" for a healthy voter.
func TestWhichMembersAreDefragmentedAndInWhichOrder(t *testing.T) {
	c := model.Cluster{Want: 4, ClusterID: 1, HasMemberList: true, Space: model.Space{Volume: 4 << 30}}
	c.Members = []model.Member{{Name: "a"}, {Name: "b"}, {Name: "c"}, {Name: "d"}}
	for i := range c.Members {
		words["well"](&c.Members[i])
		words["database-fragmented"](&c.Members[i])
	}
	c.Members[0].Health = model.Leads
	c.Members[1].DBInUse = c.Members[1].DBSize // it has not counted the space of deleted keys yet, so the count of the others decides
	c.Members[2].DBSize = 110 << 20
	c.Members[3].DBSize = 3800 << 20
	targets, standing := space.SelectDefragTargets(c, space.DefragRule{FreeSpace: 200 << 20})
	want := []space.DefragTarget{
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
	c.Versions.Members = []model.MemberVersion{{Name: "b", Runs: "3.5.5"}, {Name: "a", Runs: "3.5.6"}}
	if targets, _ = space.SelectDefragTargets(c, space.DefragRule{All: true}); targets[0].Fail != "FaultyVersion" || targets[3].Fail != "" {
		t.Errorf("want only b to fail, because a defragmentation in etcd 3.5.5 may damage data: %+v", targets)
	}
	c.Members[1].Health = model.Responds
	if _, standing := space.SelectDefragTargets(c, space.DefragRule{All: true}); standing.Status != progress.Waiting {
		t.Errorf("an unhealthy member: %+v", standing)
	}
	c.Alarms = []model.Alarm{{ID: 1, Corrupt: true}}
	if _, standing := space.SelectDefragTargets(c, space.DefragRule{All: true}); standing.Status != progress.Stalled {
		t.Errorf("a damaged member: %+v", standing)
	}
}

// There was room when the EtcdDefrag selected its members, but the database of b grew while b waited for its turn.
func TestDefragmentationNeedsRoomWhenItBegins(t *testing.T) {
	c := model.Cluster{Want: 1, ClusterID: 1, HasMemberList: true, OrdinalsRecorded: true, Members: []model.Member{{Name: "b", ID: 1}}}
	c.Space.Volume, c.Activities.SnapshotRunning = 4<<30, model.No
	m := &c.Members[0]
	words["well"](m)
	m.Health, m.DBSize, m.DBInUse, m.Quota, m.Defragmentation.Requested = model.Leads, 3<<30, 2<<30, 8<<30, true
	if d := Next(c); d.Step == model.Step(model.DefragmentOnRequest{Member: m.Ref()}) {
		t.Errorf("b is defragmented although its volume of 4 GiB has no room for a copy of 2 GiB beside 3 GiB: %+v", d)
	}
}

func TestAVolumeWithoutRoomForACopyIsToldASizeThatIsEnough(t *testing.T) {
	c := model.Cluster{Want: 1, ClusterID: 1, HasMemberList: true, Space: model.Space{Volume: 256 << 20}, Members: []model.Member{{Name: "a"}}}
	m := &c.Members[0]
	words["well"](m)
	m.Health, m.DBSize, m.DBInUse = model.Leads, 20<<10, 16<<10
	targets, _ := space.SelectDefragTargets(c, space.DefragRule{All: true})
	if len(targets) != 1 {
		t.Fatalf("got %+v", targets)
	}
	if got := targets[0].Message; strings.Contains(got, " 0 MiB") || !strings.HasSuffix(got, "at least 385Mi") {
		t.Errorf("got %q, want the size that is needed", got)
	}
	c.Space.Volume = 385 << 20
	if targets, _ = space.SelectDefragTargets(c, space.DefragRule{All: true}); targets[0].Fail != "" {
		t.Errorf("that size is not enough: %s", targets[0].Message)
	}
}

func TestOnlyNamedMembersAreDefragmented(t *testing.T) {
	c := model.Cluster{Want: 2, ClusterID: 1, HasMemberList: true, Members: []model.Member{{Name: "a"}, {Name: "b"}}}
	for i := range c.Members {
		words["well"](&c.Members[i])
	}
	targets, _ := space.SelectDefragTargets(c, space.DefragRule{All: true, Only: []string{"b"}})
	if len(targets) != 2 || targets[0].Skip != "NotNamed" || targets[1].Skip != "" {
		t.Errorf("got %+v", targets)
	}
}
