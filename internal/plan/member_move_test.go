package plan

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
)

// parseMoves parses the arguments of a scenario file that concern moves, and returns false for other arguments. A move replaces a member
// to get it off a cordoned or crowded node. A place is written as node/zone.
func (c *Cluster) parseMoves(a datadriven.CmdArg) bool {
	switch a.Key {
	case "free":
		for _, v := range a.Vals {
			c.FreeNodes = append(c.FreeNodes, parsePlace(v))
		}
	case "volumes-at": // the places of the reusable volumes, in their order
		c.Recovery.Reuse.Topologies = map[string]Topology{}
		for i, v := range a.Vals {
			c.Recovery.Reuse.Topologies[c.Recovery.Reuse.Volumes[i]] = parsePlace(v)
		}
	case "move-on-drain":
		c.MoveOnDrain = true
	case "busy-elsewhere":
		c.NoSlot = map[Slot]string{MoveSlot: "others come first"}
	case "given-up", "spread", "spread-given-up":
		r := RecentReplacement{Member: "a", Reason: "NodeCordoned"}
		if a.Key != "given-up" {
			r.Reason = "NodeCrowded"
		}
		if a.Key != "spread" {
			r.GiveUpReason = "b found no node"
		}
		r.Ago, _ = time.ParseDuration(a.Vals[0])
		c.RecentReplacements = append(c.RecentReplacements, r)
	default:
		return false
	}
	return true
}

func parsePlace(text string) Topology {
	node, zone, _ := strings.Cut(text, "/")
	return Topology{node, zone}
}

// votersAt returns one healthy voter for each place.
func votersAt(places ...string) (ms []Member) {
	for i, place := range places {
		ms = append(ms, Member{
			Name: memberLetters[i : i+1], Role: Voter, Health: Serves, Ready: true,
			Admitted: true, Recorded: true, RecordedVoter: true, VolumeMarked: true, UpFor: time.Hour,
			Topology: parsePlace(place), Cordoned: No,
		})
	}
	return ms
}

// No move takes a spare off its node, so a PDB that counts it would block the drain forever.
func TestAReadySpareOnACordonedNodeCanBeEvicted(t *testing.T) {
	c := Cluster{Want: 3, MoveOnDrain: true, Members: votersAt("n1", "n2", "n3")}
	for i := range c.Members {
		c.Members[i].Cordoned = No
	}
	for isReady, want := range map[bool]bool{false: true, true: false} {
		c.Spare.Members = []Member{{Name: "spare", Cordoned: Yes, Ready: isReady}}
		if got := HoldsEvictions(c); got != want {
			t.Errorf("the spare is ready: %t; evictions are held: %t, want %t", isReady, got, want)
		}
	}
}

func TestNewMembersAvoidTheNodesOfThoseThatStay(t *testing.T) {
	for claim, tc := range map[string]struct {
		members      []Member
		change       func(*Member) // of the last member
		nodes, zones []string      // that the new member has to avoid
		strict       bool          // the places are forbidden; otherwise avoiding them is a preference
	}{
		"a cluster that only grows avoids no node": {members: votersAt("n1", "n2", "n3")},
		"the new member may use the node of the member that it replaces": {
			members: votersAt("n1/a", "n2/b", "n3/c"), nodes: []string{"n1", "n2"}, zones: []string{"a", "b"},
			change: func(m *Member) { m.ReplacementRequested, m.ReplacementRecorded = true, true },
		},
		"the node of a member that is already leaving may be used too": {
			members: votersAt("n1", "n2", "n3"), nodes: []string{"n1", "n2"}, change: func(m *Member) { m.Removal = RemovalWanted },
		},
		"a member must not move to a node that would be as crowded": {
			members: votersAt("n1", "n2", "n2"), nodes: []string{"n1", "n2"}, strict: true,
			change: func(m *Member) { m.MoveReason, m.ReplacementRecorded = "NodeCrowded", true },
		},
		"a member that leaves a node with three may move to a node with one": {
			members: votersAt("n1", "n3", "n2", "n2", "n2"), nodes: []string{"n2"}, strict: true,
			change: func(m *Member) { m.MoveReason, m.ReplacementRecorded = "NodeCrowded", true },
		},
		"once the moved member is leaving, fuller nodes are avoided but no longer forbidden": {
			members: votersAt("n1", "n2", "n2", "n3", "n1"), nodes: []string{"n2"},
			change: func(m *Member) { m.MoveReason, m.Removal = "NodeCrowded", RemovalWanted },
		},
	} {
		if tc.change != nil {
			tc.change(&tc.members[len(tc.members)-1])
		}
		got := DomainsToAvoid(Cluster{Want: len(tc.members), ClusterID: 1, Members: tc.members})
		if !slices.Equal(got.Nodes, tc.nodes) || !slices.Equal(got.Zones, tc.zones) || got.Strict != tc.strict {
			t.Errorf("%s: %+v", claim, got)
		}
	}
}

// TestMovesComeToAnEnd plays moves between nodes until none is left. Each new member gets the first place that it does not avoid.
// The clusters have 3, 5 or 7 members, and have to end evenly spread over four nodes.
func TestMovesComeToAnEnd(t *testing.T) {
	free := []Topology{{"n1", "a"}, {"n2", "b"}, {"n3", "b"}, {"n4", "b"}}
	// The digits of start in base 4 give each member its first node.
	for start := range 4 * 4 * 4 * 4 * 4 * 4 * 4 {
		size := 3 + 2*(start%3)
		places := make([]string, size)
		for i, cooldown := 0, start; i < size; i, cooldown = i+1, cooldown/4 {
			places[i] = free[cooldown%4].Node + "/" + free[cooldown%4].Zone
		}
		c := Cluster{
			Want: size, ClusterID: 1, HasMemberList: true, FreeNodes: free, OrdinalsRecorded: true, Members: votersAt(places...),
			MaxReplacementsPerHour: 5,
		}
		for moves := 0; ; moves++ {
			if moves > 2*size {
				t.Fatalf("%v: no end after %d moves", places, moves)
			}
			m, reason, ok := nextMove(c)
			if !ok {
				break
			}
			i := slices.IndexFunc(c.Members, func(o Member) bool { return o.Name == m.Name })
			c.Members[i].MoveReason, c.Members[i].ReplacementRecorded = reason, true
			avoid := DomainsToAvoid(c)
			to := slices.IndexFunc(free, func(p Topology) bool {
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
