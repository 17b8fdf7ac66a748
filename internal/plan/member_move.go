package plan

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cozystack/etcd-operator/internal/reasons"
)

// A move replaces a healthy member with one on another node, to unblock a drain or to spread the members over nodes and zones.

const (
	// MaxMoves is how many clusters move a member at the same time.
	MaxMoves = 5
	// moveTimeout is how long a new member may wait for a node. An autoscaler may add one meanwhile, or for the next attempt.
	moveTimeout = 2 * time.Minute
	// cordonRetry is the time between two attempts to move a member from a cordoned node.
	cordonRetry = 5 * time.Minute
	// crowdedPace is the time between two moves that spread the members of a cluster.
	crowdedPace = time.Hour
	// crowdedRetry applies instead if the last move was abandoned.
	crowdedRetry = 24 * time.Hour
	// minUptimeForSpread is how long all members have to be running before the operator spreads them: nodes may be restarting one after the
	// other.
	minUptimeForSpread = 5 * time.Minute
)

// IsMove reports whether a replacement with this reason moves a healthy member to another node, instead of replacing a failed one.
func IsMove(reason string) bool {
	return reason == reasons.NodeCordoned || reason == reasons.NodeCrowded
}

// IsRecent reports whether r still limits new replacements: for an hour, or for crowdedRetry if it is an abandoned move off a crowded node.
func (r RecentReplacement) IsRecent() bool {
	return r.Ago <= time.Hour || (r.Reason == reasons.NodeCrowded && r.GiveUpReason != "" && r.Ago <= crowdedRetry)
}

// isFailure reports whether r replaces a failed member.
func (r RecentReplacement) isFailure() bool {
	return r.Reason != reasons.Requested && !IsMove(r.Reason)
}

// isMoving reports whether m only has to be replaced because of its node.
func isMoving(m Member) bool { return m.MoveReason != "" && !m.Lost && !m.ReplacementRequested }

// moveMembers begins to move a member. This rule is reached only while every member is healthy and ready.
func moveMembers(c Cluster) (Decision, bool) {
	m, reason, ok := nextMove(c)
	if !ok || forbidsMoves(c) || !c.IsWhole() || !MayAdd(c, Member{}).Allowed() {
		return noDecision()
	}
	message := fmt.Sprintf("moving %s to another node: %s", m.Name, moveReason(c, m, reason))
	if d, ok := awaitComparison(c, message); ok {
		return d, ok
	}
	return takeStep(RecordReplacement{m.Name, reason}, reasons.MovingMember, message)
}

// forbidsMoves reports whether the spec lets only a user replace or restart members: replacement mode Manual, or strategy OnDelete.
func forbidsMoves(c Cluster) bool { return c.ManualReplacement || c.Rollout.OnDelete }

// nextMove finds a member that should move now.
func nextMove(c Cluster) (Member, string, bool) {
	if len(c.FreeNodes) == 0 {
		return Member{}, "", false
	}
	if m, ok := cordonedMember(c); ok && (c.Want > 2 || !triedWithin(c, 0, cordonRetry, reasons.NodeCordoned)) {
		return m, reasons.NodeCordoned, true
	}
	m, ok := crowdedMember(c)
	calm := c.count(func(m Member) bool { return m.UpFor < minUptimeForSpread }) == 0
	return m, reasons.NodeCrowded, ok && calm && !triedWithin(c, crowdedPace, crowdedRetry, reasons.NodeCrowded)
}

// triedWithin reports whether a move for this reason began less than pace ago, or began less than retry ago and has failed. A move that
// was abandoned because its node was uncordoned has not failed.
func triedWithin(c Cluster, pace, retry time.Duration, reason string) bool {
	for _, r := range c.RecentReplacements {
		failed := r.GiveUpReason != "" && r.GiveUpReason != uncordoned
		if r.Reason == reason && (r.Ago < pace || (failed && r.Ago < retry)) {
			return true
		}
	}
	return false
}

// cordonedMember finds a member whose node cannot be drained until it has moved.
func cordonedMember(c Cluster) (Member, bool) {
	return c.firstMember(func(m Member) bool { return mustMove(c, m) })
}

// mustMove reports whether m is on a cordoned node, and may not be evicted: a cluster of one or two members needs all of them. In larger
// ones, a drain stops one member at a time, unless the spec asks for a move.
func mustMove(c Cluster, m Member) bool {
	return m.Cordoned == Yes && isStaying(m) && (c.Want <= 2 || HoldsEvictions(c))
}

// HoldsEvictions reports whether the PDB of three or more members allows no eviction, so that a drain waits for a move. That must hold
// before any node is cordoned, because a drain evicts at once. It ends while a member on a cordoned node cannot move.
func HoldsEvictions(c Cluster) bool {
	seesNodes := c.count(func(m Member) bool { return m.Cordoned != Unknown }) > 0
	mayMove := c.MoveOnDrain && c.Want > 2 && seesNodes && !forbidsMoves(c) && c.Versions.Downgrade.Target == ""
	isDrainedSpare := func(m Member) bool { return m.Cordoned == Yes && m.Ready } // before etcd 3.5.19, the PDB counts a learner
	return mayMove && !slices.ContainsFunc(c.Spare.Members, isDrainedSpare) &&
		c.count(func(m Member) bool { return m.Cordoned == Yes && isVoter(m) && isStaying(m) && cannotMove(c, m) }) == 0
}

// cannotMove reports whether an eviction is better for m than to wait. On the node of another member, one failure would stop both.
func cannotMove(c Cluster, m Member) bool {
	if isMoving(m) {
		return false // endMove decides
	}
	onNode := countByDomain(c, nodeOf)
	hasEmptyNode := slices.ContainsFunc(c.FreeNodes, func(free Topology) bool { return onNode[free.Node] == 0 })
	hasFailed := slices.ContainsFunc(c.RecentReplacements, func(r RecentReplacement) bool {
		return r.Member == m.Name && r.Reason == reasons.NodeCordoned && r.GiveUpReason != "" && r.GiveUpReason != uncordoned
	})
	// The PDB cannot tell m from a member that is moving, whose replacement may have taken the last empty node.
	awaitsOther := c.count(func(o Member) bool { return isMoving(o) && isStaying(o) }) > 0
	return !m.Healthy() || (!awaitsOther && (!hasEmptyNode || hasFailed))
}

// crowdedMember finds a member that shares its node or its zone with too many others. The target must have at least two members fewer, so
// that moves come to an end. Example: with three members on node a and none on b, one moves to b. With two on a and one on b, none moves,
// because that would only swap the counts. A zone counts as crowded only if it has a majority of the members.
func crowdedMember(c Cluster) (Member, bool) {
	nodes := countByDomain(c, nodeOf)
	zones := countByDomain(c, zoneOf)
	node, onNode := fullestDomain(nodes)
	zone, inZone := fullestDomain(zones)
	for _, free := range c.FreeNodes {
		if onNode >= nodes[free.Node]+2 {
			return leastNeededAt(c, func(p Topology) bool { return p.Node == node })
		}
	}
	for _, free := range c.FreeNodes {
		if nodes[free.Node] == 0 && free.Zone != "" && inZone >= zones[free.Zone]+2 && inZone > len(c.Members)/2 {
			return leastNeededAt(c, func(p Topology) bool { return p.Zone == zone })
		}
	}
	return Member{}, false
}

func leastNeededAt(c Cluster, is func(Topology) bool) (Member, bool) {
	return leastNeeded(c.membersThat(func(m Member) bool { return is(m.Topology) })), true
}

// moveReason returns why m moves, for messages.
func moveReason(c Cluster, m Member, reason string) string {
	if reason == reasons.NodeCordoned {
		return "its node " + m.Topology.Node + " is cordoned"
	}
	onNode := countByDomain(c, nodeOf)[m.Topology.Node]
	return cmp.Or(concentration(c), fmt.Sprintf("%s runs %d of %d members", m.Topology.Node, onNode, len(c.Members)))
}

// endMove abandons a move that is no longer needed, or that cannot succeed now. The new member is then surplus, and is removed. So a move
// never blocks other changes for long.
func endMove(c Cluster) (Decision, bool) {
	for _, m := range c.membersThat(func(m Member) bool { return isMoving(m) && isReplacementPending(m) }) {
		if why := moveObstacle(c, m); why != "" {
			return takeStep(GiveUpMove{m.Name, why}, reasons.MoveGivenUp, fmt.Sprintf("%s stays on %s: %s", m.Name, m.Topology.Node, why))
		}
	}
	// If the cluster was scaled up meanwhile, the new member is not surplus. Remove it anyway: the next one has no node restrictions.
	isStranded := func(m Member) bool { return isJoiner(m) && m.Confined && m.LacksCapacity }
	if m, ok := c.firstMember(isStranded); ok && c.count(isMoving) == 0 {
		return takeStep(MarkLeaving{m.Name, reasons.ScaledDown, false}, reasons.MoveGivenUp,
			"removing "+m.Name+": it was created for a move, but cannot be scheduled")
	}
	return noDecision()
}

// uncordoned is stored in status.replacements and compared later, so its text must not change.
const uncordoned = "its node is not cordoned any more"

// moveObstacle returns why m should not move any more, or an empty string.
func moveObstacle(c Cluster, m Member) string {
	successor, joining := c.firstMember(isJoiningReplacement)
	other, lost := c.firstMember(func(o Member) bool { return isVoter(o) && isStaying(o) && isLost(o) && !isMoving(o) })
	switch {
	case lost:
		return other.Name + " has to be replaced first"
	case m.MoveReason == reasons.NodeCordoned && m.Cordoned == No && !enoughVotersRemain(c):
		return uncordoned
	case !isUseful(m) && c.SinceLastStep >= moveTimeout:
		return "it does not respond"
	case joining:
		return newMemberProblem(c, successor)
	}
	return ""
}

// newMemberProblem returns why a joining member cannot take the place of the one that moves, or an empty string if it still may.
func newMemberProblem(c Cluster, m Member) string {
	switch {
	case m.Pending && c.SinceLastStep < startTimeout:
	case m.Pending, m.LossReason != "" && c.SinceLastStep >= moveTimeout, m.PodRefusedFor >= lastingFailureTimeout:
		return fmt.Sprintf("its replacement %s cannot start: %s", m.Name, m.Problem)
	case isLearnerStuck(c, m):
		return "its replacement " + m.Name + " has not caught up in time"
	}
	return ""
}

// cordonNote says why a member stays on a cordoned node, to be appended to a message. Meanwhile its node cannot be drained.
func cordonNote(c Cluster) string {
	m, ok := cordonedMember(c)
	if !ok {
		return ""
	}
	why := "the move is queued behind those of other clusters"
	for _, r := range c.RecentReplacements {
		if r.Member == m.Name && r.GiveUpReason != "" && r.GiveUpReason != uncordoned {
			why = fmt.Sprintf("the operator retries the move every %s; last attempt: %s", cordonRetry, r.GiveUpReason)
		}
	}
	switch {
	case forbidsMoves(c):
		why = "annotate its EtcdMember with etcd-operator.cozystack.io/replace=true to move it"
	case len(c.FreeNodes) == 0:
		why = "no other node is available for it"
	}
	return fmt.Sprintf("; the node %s is cordoned, and cannot be drained while %s is there: %s", m.Topology.Node, m.Name, why)
}

// heldDrainNote says that a drain has to wait too, if the decision to wait keeps a move for moveOnDrain from starting.
func heldDrainNote(c Cluster, wait Decision) string {
	m, ok := cordonedMember(c)
	if !ok || c.Want <= 2 || c.count(isMoving) > 0 || strings.Contains(wait.Message, " is cordoned") {
		return ""
	}
	return fmt.Sprintf("; until then, %s cannot move, and its cordoned node %s cannot be drained", m.Name, m.Topology.Node)
}
