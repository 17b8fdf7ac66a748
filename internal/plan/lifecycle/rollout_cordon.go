package lifecycle

import (
	"fmt"

	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// MightFindNoNode reports whether a restart of m could cause a long outage: its node is cordoned, so its next Pod may find no node, and the
// cluster cannot or should not do without it. Such a member keeps its Pod until it has moved, or until its node is uncordoned.
func MightFindNoNode(c model.Cluster, m model.Member) bool {
	return mustMove(c, m) && model.IsHealthyVoter(m) && !m.OverridesOnDelete && !c.Rollout.OnDelete
}

// mightStayDown reports whether m would stay down after a restart, because it finds no node or because its certificate was deleted.
func mightStayDown(c model.Cluster, m model.Member) bool {
	return m.LacksCertificate || MightFindNoNode(c, m)
}

// AwaitNode reports a restart that waits because of a cordoned node. It comes after the rule that moves members: a move creates a new
// member with the current settings, which makes the restart unnecessary.
func AwaitNode(c model.Cluster) (model.Decision, bool) {
	m, ok := c.FirstMember(func(m model.Member) bool { return c.NeedsRoll(m) && MightFindNoNode(c, m) })
	if !ok {
		return model.NoDecision()
	}
	harm := "cause an outage"
	if c.Want > 2 {
		harm = "lower the fault tolerance"
	}
	return model.WaitFor(reasons.RestartRefused, fmt.Sprintf("cannot restart %s to update its %s: its new Pod might be unschedulable, "+
		"which would %s%s", m.Name, m.RestartChanges, harm, CordonNote(c)), progress.RepairDelay)
}
