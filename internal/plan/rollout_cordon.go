package plan

import (
	"fmt"

	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// mightFindNoNode reports whether a restart of m could cause a long outage: its node is cordoned, so its next Pod may find no node, and the
// cluster cannot or should not do without it. Such a member keeps its Pod until it has moved, or until its node is uncordoned.
func mightFindNoNode(c Cluster, m Member) bool {
	return mustMove(c, m) && isHealthyVoter(m) && !m.OverridesOnDelete && !c.Rollout.OnDelete
}

// mightStayDown reports whether m would stay down after a restart, because it finds no node or because its certificate was deleted.
func mightStayDown(c Cluster, m Member) bool { return m.LacksCertificate || mightFindNoNode(c, m) }

// awaitNode reports a restart that waits because of a cordoned node. It comes after the rule that moves members: a move creates a new
// member with the current settings, which makes the restart unnecessary.
func awaitNode(c Cluster) (Decision, bool) {
	m, ok := c.firstMember(func(m Member) bool { return c.needsRoll(m) && mightFindNoNode(c, m) })
	if !ok {
		return noDecision()
	}
	harm := "cause an outage"
	if c.Want > 2 {
		harm = "lower the fault tolerance"
	}
	return waitFor(reasons.RestartRefused, fmt.Sprintf("cannot restart %s to update its %s: its new Pod might be unschedulable, "+
		"which would %s%s", m.Name, m.RestartChanges, harm, cordonNote(c)), progress.RepairDelay)
}

// moveAfterDowngrade returns a reason to cancel a downgrade if a member cannot restart on its cordoned node, but could move to another
// node. A move adds a member, which is impossible during a downgrade. Otherwise it returns an empty string.
func (c Cluster) moveAfterDowngrade() string {
	m, ok := c.firstMember(func(m Member) bool { return mightFindNoNode(c, m) })
	if !ok || forbidsMoves(c) || len(c.FreeNodes) == 0 {
		return ""
	}
	return fmt.Sprintf("%s has to move from its cordoned node, and no member can join during a downgrade", m.Name)
}
