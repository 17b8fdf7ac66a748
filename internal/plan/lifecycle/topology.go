package lifecycle

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/quorum"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// DomainsToAvoid returns where the next new member should not run. The replacement of a stuck member must avoid suspect nodes. If that
// makes it unschedulable, EndMove removes it, and the next one only prefers other nodes.
func DomainsToAvoid(c model.Cluster) model.AvoidedDomains {
	crowded := crowdedDomains(c)
	suspects, isFirstAttempt := suspectNodes(c)
	nodes := slices.Compact(slices.Sorted(slices.Values(slices.Concat(crowded.Nodes, suspects))))
	switch {
	case len(suspects) == 0, crowded.Strict && !isFirstAttempt:
		return crowded
	case !isFirstAttempt:
		return model.AvoidedDomains{Nodes: nodes, Zones: crowded.Zones}
	case !crowded.Strict: // a preference must not become a ban
		return model.AvoidedDomains{Nodes: suspects, Strict: true, CrowdedZones: crowded.Zones}
	}
	both := model.AvoidedDomains{Nodes: nodes, Zones: crowded.Zones, Strict: true}
	if slices.ContainsFunc(c.FreeNodes, func(p model.Topology) bool { return !both.Has(p) }) {
		return both
	}
	return crowded // a move may try a suspect node, because the old member stays until the new one votes
}

// predecessor returns the member that the next new one replaces. In a rolling replacement, that is the one that ShrinkCluster would choose.
func predecessor(c model.Cluster) (model.Member, bool) {
	if m, ok := c.FirstMember(model.IsReplacementPending); ok {
		return m, true
	}
	staying := c.MembersThat(model.IsStaying)
	if len(staying) >= c.Want && c.Count(c.MayReplaceForSettings) > 0 {
		return LeastNeeded(staying), true
	}
	return c.FirstMember(model.Member.Leaving)
}

// crowdedDomains returns the nodes and zones that a replacement should avoid. While the old member still occupies its node, all nodes can
// look equally full to the scheduler. It could then choose the node of a member that stays.
func crowdedDomains(c model.Cluster) model.AvoidedDomains {
	old, ok := predecessor(c)
	if !ok {
		return model.AvoidedDomains{}
	}
	others := c
	others.Members = c.MembersThat(func(m model.Member) bool {
		return m.Name != old.Name && model.IsStaying(m) && !model.IsReplacementPending(m)
	})
	if old.MoveReason == reasons.NodeCrowded && !old.Leaving() { // once it is leaving, its replacement has joined
		return noBetterDomains(others, old.Topology)
	}
	if old.MoveReason == reasons.NodeCordoned && c.Want > 2 && !old.Leaving() { // an eviction is better than a shared node
		occupied := domainsWithAtLeast(countByDomain(others, nodeOf), 1)
		return model.AvoidedDomains{Nodes: occupied, Strict: true, CrowdedZones: fullerDomains(others, old.Topology, zoneOf)}
	}
	return model.AvoidedDomains{Nodes: fullerDomains(others, old.Topology, nodeOf), Zones: fullerDomains(others, old.Topology, zoneOf)}
}

// noBetterDomains returns where a move from this node would improve nothing. Example: if one of two members on a node moves, a node with
// one member is no better, because it would then have two.
func noBetterDomains(others model.Cluster, from model.Topology) model.AvoidedDomains {
	nodes := countByDomain(others, nodeOf)
	zones := countByDomain(others, zoneOf)
	avoid := model.AvoidedDomains{Nodes: domainsWithAtLeast(nodes, nodes[from.Node]), Strict: true}
	if nodes[from.Node] == 0 { // a member that only has to leave a shared node may stay in its zone
		avoid.Zones = domainsWithAtLeast(zones, zones[from.Zone])
	}
	return avoid
}

// fullerDomains returns the nodes or zones that have more members than the emptiest known one.
func fullerDomains(others model.Cluster, vacated model.Topology, of func(model.Topology) string) []string {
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

func nodeOf(p model.Topology) string { return p.Node }
func zoneOf(p model.Topology) string { return p.Zone }

// countByDomain counts the members that stay by their node or zone. Members without a known one are left out.
func countByDomain(c model.Cluster, of func(model.Topology) string) map[string]int {
	counts := map[string]int{}
	for _, m := range c.Members {
		if place := of(m.Topology); place != "" && model.IsStaying(m) {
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
func concentration(c model.Cluster) string {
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

// LeastNeeded returns the member to remove first, by the criteria of compareNeed; on a tie, the youngest. Topology ranks above leadership,
// so a rolling replacement removes the member that the new one was placed to replace, even if the leader has changed since.
func LeastNeeded(ms []model.Member) model.Member {
	nodes := countByDomain(model.Cluster{Members: ms}, nodeOf)
	zones := countByDomain(model.Cluster{Members: ms}, zoneOf)
	best := ms[0]
	for _, m := range ms[1:] { // ordered by ordinal: on a tie, the later one is younger and wins
		if compareNeed(m, best, nodes, zones) <= 0 {
			best = m
		}
	}
	return best
}

// compareNeed returns a positive number if the cluster needs a more than b, and a negative one if it needs b more.
func compareNeed(a, b model.Member, nodes, zones map[string]int) int {
	return cmp.Or(
		cmp.Compare(a.Role, b.Role),
		compareBools(a.Healthy(), b.Healthy()),
		compareBools(a.Stuck == "", b.Stuck == ""),
		compareBools(!model.NeedsReplacement(a), !model.NeedsReplacement(b)),
		cmp.Compare(nodes[b.Topology.Node], nodes[a.Topology.Node]),
		cmp.Compare(zones[b.Topology.Zone], zones[a.Topology.Zone]),
		compareBools(model.IsFast(a), model.IsFast(b)),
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
