package plan

import (
	"maps"
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/internal/quorum"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// This file checks places before a spare is created, enlisted or dropped. A spare must not keep a voter from its place, and must not cost
// the tolerance for the loss of a zone for longer than a move takes. For example, the voters are in the zones a, b and c, and the spare is
// in a. It takes the place of the voter in c only in a repair, and only if a move then leads back to c, or if c has no node any more.

// scheduleTimeout is how long a voter waits for a node before a spare leaves that is known to be in its way.
const scheduleTimeout = 10 * time.Second

// PlacesToAvoidForSpare returns where a new spare must not run. One that waits could take the place of a restarting voter. And the node
// that a stuck voter has left is the emptiest, so the scheduler would prefer it.
func PlacesToAvoidForSpare(c Cluster) CrowdedPlaces {
	nodes := countPlaces(c, nodeOf)
	for _, r := range c.RecentReplacements {
		if r.Reason == reasons.NotServing && r.Node != "" {
			nodes[r.Node]++
		}
	}
	avoid := CrowdedPlaces{Nodes: slices.Sorted(maps.Keys(nodes)), Strict: true}
	if c.Spare.NeedsOwnZone {
		avoid.Zones = slices.Sorted(maps.Keys(countPlaces(c, zoneOf)))
	}
	return avoid
}

// keepsZones reports whether the spare may vote beside the members that stay, although a voter could be at one of the other places
// instead. mayDetour lets it crowd a zone until a move mends that.
func keepsZones(c Cluster, stay []Member, others []Place, mayDetour bool) bool {
	spare, _ := c.Spare.Current()
	c.Members = stay
	zones := countPlaces(c, zoneOf)
	crowds := func(p Place) bool { return zones[p.Zone] >= quorum.Tolerance(c.Want) }
	if !crowds(spare.Place) || !slices.ContainsFunc(others, func(p Place) bool { return p.Zone != "" && !crowds(p) }) {
		return true
	}
	c.Members = append(slices.Clip(stay), spare)
	c.FreePlaces = others
	_, wouldMove := crowdedMember(c)
	return mayDetour && wouldMove && !forbidsMoves(c) && !triedWithin(c, crowdedPace, crowdedRetry, reasons.NodeCrowded)
}

// maySpareOust reports whether the spare may take the place of the voter m, which could still come back. If the volume of m is tied to
// its node, there may be no way back: that volume is kept, and may hold the only disk of the zone.
func maySpareOust(c Cluster, m Member) bool {
	stay := c.membersThat(func(o Member) bool { return isStaying(o) && o.Name != m.Name })
	return keepsZones(c, stay, []Place{m.Place}, m.Portable)
}

// isWellPlaced reports whether the spare is at a good place for the member that is missing.
func isWellPlaced(c Cluster, spare Member) bool {
	if c.count(isMoving) > 0 {
		return spare.Cordoned == No && !PlacesToAvoid(c).has(spare.Place)
	}
	stay := c.membersThat(func(m Member) bool { return isStaying(m) && !isReplacementPending(m) })
	return keepsZones(c, stay, c.FreePlaces, c.HealthyVoters() < c.Want)
}

// mayNeedRoomOfSpare reports whether m does not run, and might if the spare left. A quota counts the spare wherever it is.
func mayNeedRoomOfSpare(m Member) bool {
	return m.LacksRoom && !m.Healthy() && (m.LossReason == reasons.PodRefused || m.HinderedBySpare != No)
}

// claimsRoomOfSpare reports whether m has also waited long enough. New settings may fit on no node at all, and are then rolled back.
func claimsRoomOfSpare(m Member) bool {
	patience := roomTimeout
	if m.HinderedBySpare == Yes && !m.HasNewTemplate {
		patience = scheduleTimeout
	}
	return mayNeedRoomOfSpare(m) && (m.UnreadyFor >= patience || m.PodRefusedFor > 0)
}

func (s Spare) wantedPlace() string {
	if s.NeedsOwnZone {
		return "in a zone"
	}
	return "on a node"
}
