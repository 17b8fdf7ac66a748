package lifecycle

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/safety"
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

// IsRecentReplacement reports whether r still limits new replacements: for an hour, or for crowdedRetry if it is an abandoned move off a
// crowded node.
func IsRecentReplacement(r model.RecentReplacement) bool {
	return r.Ago <= time.Hour || (r.Reason == reasons.NodeCrowded && r.GiveUpReason != "" && r.Ago <= crowdedRetry)
}

// MoveMembers begins to move a member. This rule is reached only while every member is healthy and ready.
func MoveMembers(c model.Cluster) (model.Decision, bool) {
	m, reason, ok := NextMove(c)
	if !ok || ForbidsMoves(c) || !c.IsWhole() || !safety.MayAdd(c, model.Member{}).Allowed() {
		return model.NoDecision()
	}
	message := fmt.Sprintf("moving %s to another node: %s", m.Name, moveReason(c, m, reason))
	if d, ok := awaitComparison(c, message); ok {
		return d, ok
	}
	return model.TakeStep(model.RecordReplacement{Name: m.Name, Reason: reason}, reasons.MovingMember, message)
}

// ForbidsMoves reports whether the spec lets only a user replace or restart members: replacement mode Manual, or strategy OnDelete.
func ForbidsMoves(c model.Cluster) bool { return c.ManualReplacement || c.Rollout.OnDelete }

// NextMove finds a member that should move now.
func NextMove(c model.Cluster) (model.Member, string, bool) {
	if len(c.FreeNodes) == 0 {
		return model.Member{}, "", false
	}
	if m, ok := cordonedMember(c); ok && (c.Want > 2 || !triedWithin(c, 0, cordonRetry, reasons.NodeCordoned)) {
		return m, reasons.NodeCordoned, true
	}
	m, ok := crowdedMember(c)
	calm := c.Count(func(m model.Member) bool { return m.UpFor < minUptimeForSpread }) == 0
	return m, reasons.NodeCrowded, ok && calm && !triedWithin(c, crowdedPace, crowdedRetry, reasons.NodeCrowded)
}

// triedWithin reports whether a move for this reason began less than pace ago, or began less than retry ago and has failed. A move that
// was abandoned because its node was uncordoned has not failed.
func triedWithin(c model.Cluster, pace, retry time.Duration, reason string) bool {
	for _, r := range c.RecentReplacements {
		failed := r.GiveUpReason != "" && r.GiveUpReason != uncordoned
		if r.Reason == reason && (r.Ago < pace || (failed && r.Ago < retry)) {
			return true
		}
	}
	return false
}

// cordonedMember finds a member whose node cannot be drained until it has moved.
func cordonedMember(c model.Cluster) (model.Member, bool) {
	return c.FirstMember(func(m model.Member) bool { return mustMove(c, m) })
}

// mustMove reports whether m is on a cordoned node, and may not be evicted: a cluster of one or two members needs all of them. In larger
// ones, a drain stops one member at a time, unless the spec asks for a move.
func mustMove(c model.Cluster, m model.Member) bool {
	return m.Cordoned == model.Yes && model.IsStaying(m) && (c.Want <= 2 || HoldsEvictions(c))
}

// HoldsEvictions reports whether the PDB of three or more members allows no eviction, so that a drain waits for a move. That must hold
// before any node is cordoned, because a drain evicts at once. It ends while a member on a cordoned node cannot move.
func HoldsEvictions(c model.Cluster) bool {
	seesNodes := c.Count(func(m model.Member) bool { return m.Cordoned != model.Unknown }) > 0
	mayMove := c.MoveOnDrain && c.Want > 2 && seesNodes && !ForbidsMoves(c) && c.Versions.Downgrade.Target == ""
	isDrainedSpare := func(m model.Member) bool { return m.Cordoned == model.Yes && m.Ready } // before etcd 3.5.19, the PDB counts a learner
	return mayMove && !slices.ContainsFunc(c.Spare.Members, isDrainedSpare) &&
		c.Count(func(m model.Member) bool {
			return m.Cordoned == model.Yes && model.IsVoter(m) && model.IsStaying(m) && cannotMove(c, m)
		}) == 0
}

// cannotMove reports whether an eviction is better for m than to wait. On the node of another member, one failure would stop both.
func cannotMove(c model.Cluster, m model.Member) bool {
	if model.IsMoving(m) {
		return false // EndMove decides
	}
	onNode := countByDomain(c, nodeOf)
	hasEmptyNode := slices.ContainsFunc(c.FreeNodes, func(free model.Topology) bool { return onNode[free.Node] == 0 })
	hasFailed := slices.ContainsFunc(c.RecentReplacements, func(r model.RecentReplacement) bool {
		return r.Member == m.Name && r.Reason == reasons.NodeCordoned && r.GiveUpReason != "" && r.GiveUpReason != uncordoned
	})
	// The PDB cannot tell m from a member that is moving, whose replacement may have taken the last empty node.
	awaitsOther := c.Count(func(o model.Member) bool { return model.IsMoving(o) && model.IsStaying(o) }) > 0
	return !m.Healthy() || (!awaitsOther && (!hasEmptyNode || hasFailed))
}

// crowdedMember finds a member that shares its node or its zone with too many others. The target must have at least two members fewer, so
// that moves come to an end. Example: with three members on node a and none on b, one moves to b. With two on a and one on b, none moves,
// because that would only swap the counts. A zone counts as crowded only if it has a majority of the members.
func crowdedMember(c model.Cluster) (model.Member, bool) {
	nodes := countByDomain(c, nodeOf)
	zones := countByDomain(c, zoneOf)
	node, onNode := fullestDomain(nodes)
	zone, inZone := fullestDomain(zones)
	for _, free := range c.FreeNodes {
		if onNode >= nodes[free.Node]+2 {
			return leastNeededAt(c, func(p model.Topology) bool { return p.Node == node })
		}
	}
	for _, free := range c.FreeNodes {
		if nodes[free.Node] == 0 && free.Zone != "" && inZone >= zones[free.Zone]+2 && inZone > len(c.Members)/2 {
			return leastNeededAt(c, func(p model.Topology) bool { return p.Zone == zone })
		}
	}
	return model.Member{}, false
}

func leastNeededAt(c model.Cluster, is func(model.Topology) bool) (model.Member, bool) {
	return LeastNeeded(c.MembersThat(func(m model.Member) bool { return is(m.Topology) })), true
}

// moveReason returns why m moves, for messages.
func moveReason(c model.Cluster, m model.Member, reason string) string {
	if reason == reasons.NodeCordoned {
		return "its node " + m.Topology.Node + " is cordoned"
	}
	onNode := countByDomain(c, nodeOf)[m.Topology.Node]
	return cmp.Or(concentration(c), fmt.Sprintf("%s runs %d of %d members", m.Topology.Node, onNode, len(c.Members)))
}

// EndMove abandons a move that is no longer needed, or that cannot succeed now. The new member is then surplus, and is removed. So a move
// never blocks other changes for long.
func EndMove(c model.Cluster) (model.Decision, bool) {
	for _, m := range c.MembersThat(func(m model.Member) bool { return model.IsMoving(m) && model.IsReplacementPending(m) }) {
		if why := moveObstacle(c, m); why != "" {
			return model.TakeStep(model.GiveUpMove{Name: m.Name, Why: why}, reasons.MoveGivenUp,
				fmt.Sprintf("%s stays on %s: %s", m.Name, m.Topology.Node, why))
		}
	}
	// If the cluster was scaled up meanwhile, the new member is not surplus. Remove it anyway: the next one has no node restrictions.
	isStranded := func(m model.Member) bool { return model.IsNewMember(m) && m.Confined && m.LacksCapacity }
	if m, ok := c.FirstMember(isStranded); ok && c.Count(model.IsMoving) == 0 {
		return model.TakeStep(model.MarkLeaving{Name: m.Name, Reason: reasons.ScaledDown, Keep: false}, reasons.MoveGivenUp,
			"removing "+m.Name+": it was created for a move, but cannot be scheduled")
	}
	return model.NoDecision()
}

// uncordoned is stored in status.replacements and compared later, so its text must not change.
const uncordoned = "its node is not cordoned any more"

// moveObstacle returns why m should not move any more, or an empty string.
func moveObstacle(c model.Cluster, m model.Member) string {
	successor, joining := c.FirstMember(isJoiningReplacement)
	other, lost := c.FirstMember(func(o model.Member) bool {
		return model.IsVoter(o) && model.IsStaying(o) && model.IsLost(o) && !model.IsMoving(o)
	})
	switch {
	case lost:
		return other.Name + " has to be replaced first"
	case m.MoveReason == reasons.NodeCordoned && m.Cordoned == model.No && !enoughVotersRemain(c):
		return uncordoned
	case !model.IsUseful(m) && c.SinceLastStep >= moveTimeout:
		return "it does not respond"
	case joining:
		return newMemberProblem(c, successor)
	}
	return ""
}

// newMemberProblem returns why a joining member cannot take the place of the one that moves, or an empty string if it still may.
func newMemberProblem(c model.Cluster, m model.Member) string {
	switch {
	case m.Pending && c.SinceLastStep < model.StartTimeout:
	case m.Pending, m.LossReason != "" && c.SinceLastStep >= moveTimeout, m.PodRefusedFor >= model.LastingFailureTimeout:
		return fmt.Sprintf("its replacement %s cannot start: %s", m.Name, m.Problem)
	case isLearnerStuck(c, m):
		return "its replacement " + m.Name + " has not caught up in time"
	}
	return ""
}

// CordonNote says why a member stays on a cordoned node, to be appended to a message. Meanwhile its node cannot be drained.
func CordonNote(c model.Cluster) string {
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
	case ForbidsMoves(c):
		why = "annotate its EtcdMember with etcd-operator.cozystack.io/replace=true to move it"
	case len(c.FreeNodes) == 0:
		why = "no other node is available for it"
	}
	return fmt.Sprintf("; the node %s is cordoned, and cannot be drained while %s is there: %s", m.Topology.Node, m.Name, why)
}

// HeldDrainNote says that a drain has to wait too, if the decision to wait keeps a move for moveOnDrain from starting.
func HeldDrainNote(c model.Cluster, wait model.Decision) string {
	m, ok := cordonedMember(c)
	if !ok || c.Want <= 2 || c.Count(model.IsMoving) > 0 || strings.Contains(wait.Message, " is cordoned") {
		return ""
	}
	return fmt.Sprintf("; until then, %s cannot move, and its cordoned node %s cannot be drained", m.Name, m.Topology.Node)
}
