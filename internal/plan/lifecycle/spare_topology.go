package lifecycle

import (
	"maps"
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/quorum"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// This file has the topology checks for a spare. A spare must not make a voter unschedulable, and may reduce zone fault tolerance only for
// as long as a move takes. For example, the voters are in zones a, b and c, and the spare is in a. It replaces the voter in c only after a
// failure, and only if a member can then move back to c, or c has no nodes left.

// scheduleTimeout is how long a voter may be unschedulable before a spare that is known to block it is removed.
const scheduleTimeout = 10 * time.Second

// DomainsToAvoidForSpare returns where a new spare must not run. A pending spare could take the node of a restarting voter. The node that a
// stuck voter has left is excluded too: it is the emptiest, so the scheduler would prefer it.
func DomainsToAvoidForSpare(c model.Cluster) model.AvoidedDomains {
	nodes := countByDomain(c, nodeOf)
	needsNames := !c.Spare.OnKarpenter // Karpenter adds no node for a Pod that excludes nodes by name
	for _, r := range c.RecentReplacements {
		if r.Reason == reasons.NotServing && r.Node != "" {
			nodes[r.Node]++
			needsNames = true
		}
	}
	avoid := model.AvoidedDomains{Strict: true}
	if needsNames {
		avoid.Nodes = slices.Sorted(maps.Keys(nodes))
	}
	if c.Spare.NeedsOwnZone {
		avoid.Zones = slices.Sorted(maps.Keys(countByDomain(c, zoneOf)))
	}
	return avoid
}

// mightTakeNodeOfVoter reports whether the pending spare m could be scheduled between two Pods of a voter. Without names of nodes, it only
// avoids the Pods that exist.
func mightTakeNodeOfVoter(c model.Cluster, m model.Member) bool {
	return c.Spare.OnKarpenter && len(c.Spare.Avoids) == 0 && hasNeverRun(m) && isAnyBetweenPods(c)
}

func isAnyBetweenPods(c model.Cluster) bool {
	return c.Count(func(m model.Member) bool { return model.IsStaying(m) && (m.Stopping() || m.Topology.Node == "") }) > 0
}

// keepsZones reports whether promoting the spare keeps the voters spread over zones. The argument stay lists the remaining members, and
// others lists the nodes where a voter could run instead. mayDetour accepts a crowded zone if a later move will fix it.
func keepsZones(c model.Cluster, stay []model.Member, others []model.Topology, mayDetour bool) bool {
	spare, _ := c.Spare.Current()
	c.Members = stay
	zones := countByDomain(c, zoneOf)
	crowds := func(p model.Topology) bool { return zones[p.Zone] >= quorum.Tolerance(c.Want) }
	if !crowds(spare.Topology) || !slices.ContainsFunc(others, func(p model.Topology) bool { return p.Zone != "" && !crowds(p) }) {
		return true
	}
	c.Members = append(slices.Clip(stay), spare)
	c.FreeNodes = others
	_, wouldMove := crowdedMember(c)
	return mayDetour && wouldMove && !ForbidsMoves(c) && !triedWithin(c, crowdedPace, crowdedRetry, reasons.NodeCrowded)
}

// maySpareReplace reports whether the spare may replace the voter m, which could still recover. If m has a local volume, no member may be
// able to return to its zone: the volume is retained, and may occupy the zone's only disk.
func maySpareReplace(c model.Cluster, m model.Member) bool {
	stay := c.MembersThat(func(o model.Member) bool { return model.IsStaying(o) && o.Name != m.Name })
	return keepsZones(c, stay, []model.Topology{m.Topology}, m.Portable)
}

// isWellPlaced reports whether the spare's node and zone are suitable for the missing member.
func isWellPlaced(c model.Cluster, spare model.Member) bool {
	if c.Count(model.IsMoving) > 0 {
		return spare.Cordoned == model.No && !DomainsToAvoid(c).Has(spare.Topology)
	}
	stay := c.MembersThat(func(m model.Member) bool { return model.IsStaying(m) && !model.IsReplacementPending(m) })
	return keepsZones(c, stay, c.FreeNodes, c.HealthyVoters() < c.Want)
}

// mightNeedCapacityOfSpare reports whether m does not run, and might if the spare left. A quota counts the spare wherever it is.
func mightNeedCapacityOfSpare(m model.Member) bool {
	return m.LacksCapacity && !m.Healthy() && (m.LossReason == reasons.PodRefused || m.HinderedBySpare != model.No)
}

// shouldPreemptSpare reports whether m has waited long enough for capacity that the spare may be using. With new settings it waits longer:
// they may fit on no node, and are then rolled back.
func shouldPreemptSpare(m model.Member) bool {
	timeout := UnschedulableTimeout
	if m.HinderedBySpare == model.Yes && !m.HasNewTemplate {
		timeout = scheduleTimeout
	}
	return mightNeedCapacityOfSpare(m) && (m.UnreadyFor >= timeout || m.PodRefusedFor > 0)
}

func requiredDomain(s model.Spare) string {
	if s.NeedsOwnZone {
		return "in a zone"
	}
	return "on a node"
}
