package lifecycle

import (
	"maps"
	"slices"
	"testing"

	"github.com/cozystack/etcd-operator/internal/plan/model"
)

func spreadOf(c model.Cluster, of func(model.Topology) string) []int {
	return slices.Sorted(maps.Values(countByDomain(c, of)))
}

// preferredPlaces returns the places among which the affinity of the next member lets the scheduler choose.
func preferredPlaces(c model.Cluster) []model.Topology {
	avoid := DomainsToAvoid(c)
	if left := slices.DeleteFunc(slices.Clone(c.FreeNodes), avoid.Has); len(left) > 0 {
		return left
	}
	return c.FreeNodes
}

// renewAll tries each choice of the scheduler. While a member joins, leadership moves to the youngest one that is not renewed yet.
func renewAll(t *testing.T, c model.Cluster) {
	t.Helper()
	old := c.Count(model.NeedsReplacement)
	if old == 0 {
		return
	}
	for _, place := range preferredPlaces(c) {
		next := c
		next.Members = slices.Concat(c.Members, votersAt(place.Node+"/"+place.Zone))
		next.Members[c.Want].Name = c.Members[c.Want-1].Name + "+"
		next.Members[old-1].Health = model.Leads
		d, _ := ShrinkCluster(next)
		next.Members[old-1].Health = model.Serves
		leaving, ok := d.Step.(model.MarkLeaving)
		next.Members = next.MembersThat(func(m model.Member) bool { return m.Name != leaving.Name })
		for _, of := range []func(model.Topology) string{nodeOf, zoneOf} {
			if !ok || !slices.Equal(spreadOf(next, of), spreadOf(c, of)) {
				t.Fatalf("%v becomes %v: %s", countByDomain(c, of), countByDomain(next, of), d.Message)
			}
		}
		renewAll(t, next)
	}
}

func TestMembersStaySpreadThroughoutARenewal(t *testing.T) {
	for name, tc := range map[string]struct{ used, empty []string }{
		"three nodes":          {used: []string{"n1", "n2", "n3"}},
		"three zones":          {[]string{"n1/a", "n2/b", "n3/c"}, []string{"n4/a", "n5/b", "n6/c"}},
		"five on three nodes":  {used: []string{"n1", "n2", "n3", "n1", "n2"}},
		"five in three zones":  {[]string{"n1/a", "n2/b", "n3/c", "n4/a", "n5/b"}, []string{"n6/c", "n7/a", "n8/b"}},
		"seven on three nodes": {used: []string{"n1", "n2", "n3", "n1", "n2", "n3", "n1"}},
	} {
		t.Run(name, func(t *testing.T) {
			c := model.Cluster{Want: len(tc.used), ClusterID: 1, HasMemberList: true, Members: votersAt(tc.used...)}
			for _, place := range slices.Compact(slices.Sorted(slices.Values(slices.Concat(tc.used, tc.empty)))) {
				c.FreeNodes = append(c.FreeNodes, placeOf(place))
			}
			for i := range c.Members {
				c.Members[i].ReplacementChanges = "storage.medium"
			}
			renewAll(t, c)
		})
	}
}

func requestReplacement(m *model.Member) { m.ReplacementRequested, m.ReplacementRecorded = true, true }

func TestAReplacementAmongFiveAvoidsOnlyTheFullZone(t *testing.T) {
	c := model.Cluster{Want: 5, Members: votersAt("n1/a", "n2/b", "n3/c", "n4/a", "n5/b")}
	requestReplacement(&c.Members[0])
	if got := DomainsToAvoid(c); !slices.Equal(got.Zones, []string{"b"}) {
		t.Errorf("got %+v", got)
	}
}

func TestARemovedMemberWhosePodRemainsDoesNotHideWhoLeavesNext(t *testing.T) {
	c := model.Cluster{Want: 3, Members: votersAt("n4", "n1", "n2", "n2")}
	c.Members[0].Removal = model.RemovalConfirmed
	c.Members[1].ReplacementChanges = "storage.medium"
	if got := DomainsToAvoid(c); !slices.Equal(got.Nodes, []string{"n2"}) {
		t.Errorf("in a renewal: %+v", got)
	}
	c.Members[3].MoveReason, c.Members[3].ReplacementRecorded = "NodeCrowded", true
	if got := DomainsToAvoid(c); !got.Strict {
		t.Errorf("in a move: %+v", got)
	}
}

func TestAnHeirPrefersAVolumeAwayFromTheMembersThatStay(t *testing.T) {
	c := model.Cluster{Want: 3, Members: votersAt("n1", "n2", "n3")}
	requestReplacement(&c.Members[2])
	reuse := &c.Recovery.Reuse
	reuse.Recorded, reuse.Volumes, reuse.Topologies = true, []string{"v1", "v3"}, map[string]model.Topology{
		"v1": {Node: "n1"}, "v3": {Node: "n3"},
	}
	if got := newMemberStep(c); got != model.Step(model.CreateHeir{Volume: "v3"}) {
		t.Errorf("got %+v", got)
	}
}

func TestAClusterThatShrinksKeepsItsZones(t *testing.T) {
	if got := LeastNeeded(votersAt("n1/a", "n2/a", "n3/b", "n4/c")); got.Topology.Zone != "a" {
		t.Errorf("the member on %v leaves", got.Topology)
	}
}

// The Pod on a disk that hangs does not end, so the scheduler sees a member in each zone.
func TestTheSuccessorOfAStuckMemberPrefersItsZone(t *testing.T) {
	c := model.Cluster{Want: 3, Members: votersAt("n1/a", "n2/b", "n3/c")}
	c.Members[2].Removal = model.RemovalConfirmed
	c.RecentReplacements = []model.RecentReplacement{{Member: "c", Reason: "NotServing", Node: "n3"}}
	if got := DomainsToAvoid(c); !slices.Equal(got.Nodes, []string{"n3"}) || !slices.Equal(got.CrowdedZones, []string{"a", "b"}) {
		t.Errorf("got %+v", got)
	}
}

func TestTheSecondSuccessorOfAStuckMemberPrefersAnotherNode(t *testing.T) {
	c := model.Cluster{Want: 3, Members: votersAt("n1/a", "n2/b")}
	c.RecentReplacements = []model.RecentReplacement{{Member: "c", Reason: "NotServing", Node: "n3", HasSuccessor: true}}
	if got := DomainsToAvoid(c); got.Strict || !slices.Contains(got.Nodes, "n3") {
		t.Errorf("got %+v", got)
	}
}

func TestASpareOnKarpenterNamesNodesOnlyAfterAVoterWasStuck(t *testing.T) {
	c := model.Cluster{Want: 3, Members: votersAt("n1/a", "n2/b", "n3/c"), Spare: model.Spare{OnKarpenter: true, NeedsOwnZone: true}}
	if got := DomainsToAvoidForSpare(c); !got.Strict || len(got.Nodes) > 0 || len(got.Zones) != 3 {
		t.Errorf("got %+v", got)
	}
	c.RecentReplacements = []model.RecentReplacement{{Member: "d", Reason: "NotServing", Node: "n4"}}
	if got := DomainsToAvoidForSpare(c); !slices.Equal(got.Nodes, []string{"n1", "n2", "n3", "n4"}) {
		t.Errorf("got %+v", got)
	}
}

func TestAPendingSpareOnKarpenterLeavesWhileAVoterHasNoNode(t *testing.T) {
	c := model.Cluster{Want: 3, Members: votersAt("n1/a", "n2/b", "n3/c"), Spare: model.Spare{Wanted: true, OnKarpenter: true}}
	pending := model.Member{Name: "s"}
	if why := spareInTheWay(c, pending); why != "" {
		t.Errorf("it leaves too early: %s", why)
	}
	c.Members[2].Topology = model.Topology{}
	if spareInTheWay(c, pending) == "" {
		t.Error("it stays")
	}
	if why := spareInTheWay(c, votersAt("n4/a")[0]); why != "" {
		t.Errorf("a scheduled spare leaves: %s", why)
	}
}
