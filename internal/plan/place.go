package plan

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/cozystack/etcd-operator/internal/quorum"
)

// Place is a node with its zone. Either is empty if it is unknown.
type Place struct{ Node, Zone string }

// CrowdedPlaces are the nodes and zones that a new member avoids, because members that stay are there.
type CrowdedPlaces struct {
	Nodes, Zones []string
	Strict       bool // the new member stays unscheduled rather than run there, because the move would then improve nothing
}

func (a CrowdedPlaces) has(p Place) bool {
	return slices.Contains(a.Nodes, p.Node) || slices.Contains(a.Zones, p.Zone)
}

// PlacesToAvoid returns where the next new member should not run. The successor of a stuck member must avoid suspect nodes. If no other
// node takes it, endMove removes it, and the next one may run anywhere.
func PlacesToAvoid(c Cluster) CrowdedPlaces {
	crowded := crowdedPlaces(c)
	suspects := suspectNodes(c)
	switch {
	case len(suspects) == 0:
		return crowded
	case !crowded.Strict: // a preference must not become a ban
		return CrowdedPlaces{Nodes: suspects, Strict: true}
	}
	nodes := slices.Concat(crowded.Nodes, suspects)
	slices.Sort(nodes)
	both := CrowdedPlaces{Nodes: slices.Compact(nodes), Zones: crowded.Zones, Strict: true}
	if slices.ContainsFunc(c.FreePlaces, func(p Place) bool { return !both.has(p) }) {
		return both
	}
	return crowded // a move may try a suspect node, because the old member stays until the new one votes
}

// crowdedPlaces returns where a successor would be no better off. While the old member still occupies its node, all nodes can look equally
// full to the scheduler. It could then choose the node of a member that stays.
func crowdedPlaces(c Cluster) (avoid CrowdedPlaces) {
	leaving, ok := c.firstMember(func(m Member) bool { return m.Leaving() || isReplacementPending(m) })
	if !ok {
		return avoid
	}
	others := c
	others.Members = c.membersThat(func(m Member) bool { return isStaying(m) && !isReplacementPending(m) })
	onNode := countPlaces(c, nodeOf)[leaving.Place.Node]
	// Only the member that joins for a move must avoid these places. If the old member is leaving already, that one has joined.
	avoid.Strict = leaving.Moving == reasonNodeCrowded && !leaving.Leaving()
	avoid.Nodes = noBetterPlaces(countPlaces(others, nodeOf), onNode)
	if !avoid.Strict || onNode <= 1 { // a member that only has to leave a shared node may stay in its zone
		avoid.Zones = noBetterPlaces(countPlaces(others, zoneOf), countPlaces(c, zoneOf)[leaving.Place.Zone])
	}
	return avoid
}

// noBetterPlaces returns the nodes or zones in counts where a new member would be no better off than the member that it replaces.
// atOldPlace is the number of members at the old place, including the one that leaves. Example: if one of two members on a node moves, a
// node with one member is no better, because it would then have two.
func noBetterPlaces(counts map[string]int, atOldPlace int) (places []string) {
	for place, n := range counts {
		if n >= max(atOldPlace-1, 1) {
			places = append(places, place)
		}
	}
	slices.Sort(places)
	return places
}

func nodeOf(p Place) string { return p.Node }
func zoneOf(p Place) string { return p.Zone }

// countPlaces counts the members that stay by their node or zone. Members without a known one are left out.
func countPlaces(c Cluster, of func(Place) string) map[string]int {
	counts := map[string]int{}
	for _, m := range c.Members {
		if place := of(m.Place); place != "" && isStaying(m) {
			counts[place]++
		}
	}
	return counts
}

// fullestPlace returns the place with the most members, and their number.
func fullestPlace(counts map[string]int) (place string, most int) {
	for p, n := range counts {
		if n > most || (n == most && p < place) {
			place = p
			most = n
		}
	}
	return place, most
}

// concentration names a node or zone with so many members that its loss would cost the quorum, or returns an empty string. It ignores
// clusters that tolerate no failure anyway. It also ignores a zone that has all members, because there may be no other zone.
func concentration(c Cluster) string {
	tolerance := quorum.Tolerance(len(c.Members))
	if tolerance == 0 {
		return ""
	}
	if node, n := fullestPlace(countPlaces(c, nodeOf)); n > tolerance {
		return fmt.Sprintf("%s runs %d of %d members", node, n, len(c.Members))
	}
	zones := countPlaces(c, zoneOf)
	if zone, n := fullestPlace(zones); n > tolerance && len(zones) > 1 {
		return fmt.Sprintf("the zone %s has %d of %d members", zone, n, len(c.Members))
	}
	return ""
}

// leastNeeded returns the member that the cluster needs least: one that does not vote, then an unhealthy or stuck one, then one that has
// to be replaced anyway, then one that shares its node with the most others, then a slow one, then a follower, then the youngest.
func leastNeeded(ms []Member) Member {
	nodes := countPlaces(Cluster{Members: ms}, nodeOf)
	best := ms[0]
	for _, m := range ms[1:] { // ordered by ordinal: on a tie, the later one is younger and wins
		if compareNeed(m, best, nodes) <= 0 {
			best = m
		}
	}
	return best
}

// compareNeed returns a positive number if the cluster needs a more than b, and a negative one if it needs b more.
func compareNeed(a, b Member, nodes map[string]int) int {
	return cmp.Or(
		cmp.Compare(a.Role, b.Role),
		compareBools(a.Healthy(), b.Healthy()),
		compareBools(a.Stuck == "", b.Stuck == ""),
		compareBools(!needsReplacement(a), !needsReplacement(b)),
		cmp.Compare(nodes[b.Place.Node], nodes[a.Place.Node]),
		compareBools(isFast(a), isFast(b)),
		compareBools(a.Leader(), b.Leader()),
	)
}

func compareBools(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return 1
	}
	return -1
}
