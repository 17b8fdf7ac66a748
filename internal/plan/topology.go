package plan

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/cozystack/etcd-operator/internal/quorum"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// Topology is a node with its zone. Either is empty if it is unknown.
type Topology struct{ Node, Zone string }

// AvoidedDomains are the nodes and zones that a new member avoids, because members that stay are there. Strict without Nodes
// excludes each node that has a member at that time.
type AvoidedDomains struct {
	Nodes, Zones []string
	Strict       bool // the new member stays unscheduled rather than run there, because the move would then improve nothing

	CrowdedZones []string // zones that are avoided only by preference, even with Strict
}

func (a AvoidedDomains) has(p Topology) bool {
	return slices.Contains(a.Nodes, p.Node) || slices.Contains(a.Zones, p.Zone)
}

// DomainsToAvoid returns where the next new member should not run. The replacement of a stuck member must avoid suspect nodes. If that
// makes it unschedulable, endMove removes it, and the next one only prefers other nodes.
func DomainsToAvoid(c Cluster) AvoidedDomains {
	crowded := crowdedDomains(c)
	suspects, isFirstAttempt := suspectNodes(c)
	nodes := slices.Compact(slices.Sorted(slices.Values(slices.Concat(crowded.Nodes, suspects))))
	switch {
	case len(suspects) == 0, crowded.Strict && !isFirstAttempt:
		return crowded
	case !isFirstAttempt:
		return AvoidedDomains{Nodes: nodes, Zones: crowded.Zones}
	case !crowded.Strict: // a preference must not become a ban
		return AvoidedDomains{Nodes: suspects, Strict: true, CrowdedZones: crowded.Zones}
	}
	both := AvoidedDomains{Nodes: nodes, Zones: crowded.Zones, Strict: true}
	if slices.ContainsFunc(c.FreeNodes, func(p Topology) bool { return !both.has(p) }) {
		return both
	}
	return crowded // a move may try a suspect node, because the old member stays until the new one votes
}

// predecessor returns the member that the next new one replaces. In a rolling replacement, that is the one that shrinkCluster would choose.
func predecessor(c Cluster) (Member, bool) {
	if m, ok := c.firstMember(isReplacementPending); ok {
		return m, true
	}
	staying := c.membersThat(isStaying)
	if len(staying) >= c.Want && c.count(c.mayReplaceForSettings) > 0 {
		return leastNeeded(staying), true
	}
	return c.firstMember(Member.Leaving)
}

// crowdedDomains returns the nodes and zones that a replacement should avoid. While the old member still occupies its node, all nodes can
// look equally full to the scheduler. It could then choose the node of a member that stays.
func crowdedDomains(c Cluster) AvoidedDomains {
	old, ok := predecessor(c)
	if !ok {
		return AvoidedDomains{}
	}
	others := c
	others.Members = c.membersThat(func(m Member) bool { return m.Name != old.Name && isStaying(m) && !isReplacementPending(m) })
	if old.MoveReason == reasons.NodeCrowded && !old.Leaving() { // once it is leaving, its replacement has joined
		return noBetterDomains(others, old.Topology)
	}
	if old.MoveReason == reasons.NodeCordoned && c.Want > 2 && !old.Leaving() { // an eviction is better than a shared node
		occupied := domainsWithAtLeast(countByDomain(others, nodeOf), 1)
		return AvoidedDomains{Nodes: occupied, Strict: true, CrowdedZones: fullerDomains(others, old.Topology, zoneOf)}
	}
	return AvoidedDomains{Nodes: fullerDomains(others, old.Topology, nodeOf), Zones: fullerDomains(others, old.Topology, zoneOf)}
}

// noBetterDomains returns where a move from this node would improve nothing. Example: if one of two members on a node moves, a node with
// one member is no better, because it would then have two.
func noBetterDomains(others Cluster, from Topology) AvoidedDomains {
	nodes := countByDomain(others, nodeOf)
	zones := countByDomain(others, zoneOf)
	avoid := AvoidedDomains{Nodes: domainsWithAtLeast(nodes, nodes[from.Node]), Strict: true}
	if nodes[from.Node] == 0 { // a member that only has to leave a shared node may stay in its zone
		avoid.Zones = domainsWithAtLeast(zones, zones[from.Zone])
	}
	return avoid
}

// fullerDomains returns the nodes or zones that have more members than the emptiest known one.
func fullerDomains(others Cluster, vacated Topology, of func(Topology) string) []string {
	counts := countByDomain(others, of)
	fewest := counts[of(vacated)]
	for _, free := range others.FreeNodes {
		fewest = min(fewest, counts[of(free)])
	}
	return domainsWithAtLeast(counts, fewest+1)
}

func domainsWithAtLeast(counts map[string]int, members int) (places []string) {
	for place, n := range counts {
		if n >= members {
			places = append(places, place)
		}
	}
	slices.Sort(places)
	return places
}

func nodeOf(p Topology) string { return p.Node }
func zoneOf(p Topology) string { return p.Zone }

// countByDomain counts the members that stay by their node or zone. Members without a known one are left out.
func countByDomain(c Cluster, of func(Topology) string) map[string]int {
	counts := map[string]int{}
	for _, m := range c.Members {
		if place := of(m.Topology); place != "" && isStaying(m) {
			counts[place]++
		}
	}
	return counts
}

// fullestDomain returns the node or zone with the most members, and their number.
func fullestDomain(counts map[string]int) (place string, most int) {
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
	if node, n := fullestDomain(countByDomain(c, nodeOf)); n > tolerance {
		return fmt.Sprintf("%s runs %d of %d members", node, n, len(c.Members))
	}
	zones := countByDomain(c, zoneOf)
	if zone, n := fullestDomain(zones); n > tolerance && len(zones) > 1 {
		return fmt.Sprintf("the zone %s has %d of %d members", zone, n, len(c.Members))
	}
	return ""
}

// leastNeeded returns the member to remove first, by the criteria of compareNeed; on a tie, the youngest. Topology ranks above leadership,
// so a rolling replacement removes the member that the new one was placed to replace, even if the leader has changed since.
func leastNeeded(ms []Member) Member {
	nodes := countByDomain(Cluster{Members: ms}, nodeOf)
	zones := countByDomain(Cluster{Members: ms}, zoneOf)
	best := ms[0]
	for _, m := range ms[1:] { // ordered by ordinal: on a tie, the later one is younger and wins
		if compareNeed(m, best, nodes, zones) <= 0 {
			best = m
		}
	}
	return best
}

// compareNeed returns a positive number if the cluster needs a more than b, and a negative one if it needs b more.
func compareNeed(a, b Member, nodes, zones map[string]int) int {
	return cmp.Or(
		cmp.Compare(a.Role, b.Role),
		compareBools(a.Healthy(), b.Healthy()),
		compareBools(a.Stuck == "", b.Stuck == ""),
		compareBools(!needsReplacement(a), !needsReplacement(b)),
		cmp.Compare(nodes[b.Topology.Node], nodes[a.Topology.Node]),
		cmp.Compare(zones[b.Topology.Zone], zones[a.Topology.Zone]),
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
