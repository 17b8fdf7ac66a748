package lifecycle

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/model"
)

// placeOf parses NODE or NODE/ZONE.
func placeOf(text string) model.Topology {
	node, zone, _ := strings.Cut(text, "/")
	return model.Topology{Node: node, Zone: zone}
}

// votersAt returns one healthy voter for each place.
func votersAt(places ...string) (ms []model.Member) {
	for i, place := range places {
		ms = append(ms, model.Member{
			Name: string(rune('a' + i)), Role: model.Voter, Health: model.Serves, Ready: true,
			Admitted: true, Recorded: true, RecordedVoter: true, VolumeMarked: true, UpFor: time.Hour,
			Topology: placeOf(place), Cordoned: model.No,
		})
	}
	return ms
}

// No move takes a spare off its node, so a PDB that counts it would block the drain forever.
func TestAReadySpareOnACordonedNodeCanBeEvicted(t *testing.T) {
	c := model.Cluster{Want: 3, MoveOnDrain: true, Members: votersAt("n1", "n2", "n3")}
	for i := range c.Members {
		c.Members[i].Cordoned = model.No
	}
	for isReady, want := range map[bool]bool{false: true, true: false} {
		c.Spare.Members = []model.Member{{Name: "spare", Cordoned: model.Yes, Ready: isReady}}
		if got := HoldsEvictions(c); got != want {
			t.Errorf("the spare is ready: %t; evictions are held: %t, want %t", isReady, got, want)
		}
	}
}

func TestNewMembersAvoidTheNodesOfThoseThatStay(t *testing.T) {
	for claim, tc := range map[string]struct {
		members      []model.Member
		change       func(*model.Member) // of the last member
		nodes, zones []string            // that the new member has to avoid
		strict       bool                // the places are forbidden; otherwise avoiding them is a preference
	}{
		"a cluster that only grows avoids no node": {members: votersAt("n1", "n2", "n3")},
		"the new member may use the node of the member that it replaces": {
			members: votersAt("n1/a", "n2/b", "n3/c"), nodes: []string{"n1", "n2"}, zones: []string{"a", "b"},
			change: func(m *model.Member) { m.ReplacementRequested, m.ReplacementRecorded = true, true },
		},
		"the node of a member that is already leaving may be used too": {
			members: votersAt("n1", "n2", "n3"), nodes: []string{"n1", "n2"}, change: func(m *model.Member) { m.Removal = model.RemovalWanted },
		},
		"a member must not move to a node that would be as crowded": {
			members: votersAt("n1", "n2", "n2"), nodes: []string{"n1", "n2"}, strict: true,
			change: func(m *model.Member) { m.MoveReason, m.ReplacementRecorded = "NodeCrowded", true },
		},
		"a member that leaves a node with three may move to a node with one": {
			members: votersAt("n1", "n3", "n2", "n2", "n2"), nodes: []string{"n2"}, strict: true,
			change: func(m *model.Member) { m.MoveReason, m.ReplacementRecorded = "NodeCrowded", true },
		},
		"once the moved member is leaving, fuller nodes are avoided but no longer forbidden": {
			members: votersAt("n1", "n2", "n2", "n3", "n1"), nodes: []string{"n2"},
			change: func(m *model.Member) { m.MoveReason, m.Removal = "NodeCrowded", model.RemovalWanted },
		},
	} {
		if tc.change != nil {
			tc.change(&tc.members[len(tc.members)-1])
		}
		got := DomainsToAvoid(model.Cluster{Want: len(tc.members), ClusterID: 1, Members: tc.members})
		if !slices.Equal(got.Nodes, tc.nodes) || !slices.Equal(got.Zones, tc.zones) || got.Strict != tc.strict {
			t.Errorf("%s: %+v", claim, got)
		}
	}
}

// TestMovesComeToAnEnd plays moves between nodes until none is left. Each new member gets the first place that it does not avoid.
// The clusters have 3, 5 or 7 members, and have to end evenly spread over four nodes.
func TestMovesComeToAnEnd(t *testing.T) {
	free := []model.Topology{{Node: "n1", Zone: "a"}, {Node: "n2", Zone: "b"}, {Node: "n3", Zone: "b"}, {Node: "n4", Zone: "b"}}
	// The digits of start in base 4 give each member its first node.
	for start := range 4 * 4 * 4 * 4 * 4 * 4 * 4 {
		size := 3 + 2*(start%3)
		places := make([]string, size)
		for i, cooldown := 0, start; i < size; i, cooldown = i+1, cooldown/4 {
			places[i] = free[cooldown%4].Node + "/" + free[cooldown%4].Zone
		}
		c := model.Cluster{
			Want: size, ClusterID: 1, HasMemberList: true, FreeNodes: free, OrdinalsRecorded: true, Members: votersAt(places...),
			MaxReplacementsPerHour: 5,
		}
		for moves := 0; ; moves++ {
			if moves > 2*size {
				t.Fatalf("%v: no end after %d moves", places, moves)
			}
			m, reason, ok := NextMove(c)
			if !ok {
				break
			}
			i := slices.IndexFunc(c.Members, func(o model.Member) bool { return o.Name == m.Name })
			c.Members[i].MoveReason, c.Members[i].ReplacementRecorded = reason, true
			avoid := DomainsToAvoid(c)
			to := slices.IndexFunc(free, func(p model.Topology) bool {
				return !slices.Contains(avoid.Nodes, p.Node) && !slices.Contains(avoid.Zones, p.Zone)
			})
			if to < 0 {
				t.Fatalf("%v: %s has to move, and avoids all places: %+v", places, m.Name, avoid)
			}
			c.Members[i].Topology, c.Members[i].MoveReason, c.Members[i].ReplacementRecorded = free[to], "", false
		}
		counts := slices.Collect(maps.Values(countByDomain(c, nodeOf)))
		if most, least := slices.Max(counts), slices.Min(counts); size >= 4 && most > least+1 || size < 4 && most > 1 {
			t.Fatalf("%v: the members end with %v on the nodes", places, counts)
		}
	}
}
