package plan

import (
	"fmt"

	"github.com/cozystack/etcd-operator/internal/plan/lifecycle"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/plan/recovery"
	"github.com/cozystack/etcd-operator/internal/plan/safety"
	"github.com/cozystack/etcd-operator/internal/quorum"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// These rules stop the operator, or all members. They are here because their reports speak for several layers.

// reportDisabled blocks all other rules while an annotation disables reconciliation.
func reportDisabled(c model.Cluster) (model.Decision, bool) {
	if !c.Disabled {
		return model.NoDecision()
	}
	return model.WaitFor(reasons.ReconcilingDisabled,
		"reconciliation is disabled by the annotation etcd-operator.cozystack.io/reconcile=disabled; remove it to continue", progress.IdleDelay)
}

// pauseMembers pauses one member after the other. The leader is paused last, once the Pods of all others are being deleted, so that no new
// leader is elected.
func pauseMembers(c model.Cluster) (model.Decision, bool) {
	if c.Want != 0 || len(c.Members) == 0 { // other rules report missing members
		return model.NoDecision()
	}
	if why := safety.PauseObstacle(c); why != "" {
		return model.Stall(reasons.CannotPause, why)
	}
	if d, ok := lifecycle.StopMembers(c); ok {
		return d, ok
	}
	return reportPaused(c)
}

// reportPaused reports that the cluster is paused. It also names members that have lost their data, because a pause must not hide that.
func reportPaused(c model.Cluster) (model.Decision, bool) {
	lost := c.MembersThat(func(m model.Member) bool { return m.Role == model.Voter && m.DataLost() && !m.RemovalConfirmed() })
	isPresent := func(m model.Member) bool { return !m.RemovalConfirmed() } // learners, too: one may have been promoted just before the pause
	if n := max(c.Voters(), c.Count(isPresent)); len(lost) > quorum.Tolerance(n) {
		return model.Stall(reasons.QuorumLost,
			fmt.Sprintf("%d of %d members of the paused cluster have lost their data, so it cannot resume: %s%s",
				len(lost), n, recovery.AdviseRecovery(c), model.MemberProblems(lost)))
	}
	if len(c.RefusedSteps) > 0 {
		return lifecycle.AwaitObjects(c)
	}
	paused := "1 member is paused and keeps its volume"
	if n := c.Count(model.IsStaying) - len(lost); n != 1 {
		paused = fmt.Sprintf("%d members are paused and keep their volumes", n)
	}
	d := model.Decision{
		Step: model.Nothing{}, Status: progress.Ready, Reason: reasons.Paused, Message: paused, RequeueAfter: progress.IdleDelay,
	}
	if len(lost) > 0 {
		d.Message += fmt.Sprintf(", and %d without data will be replaced%s", len(lost), model.MemberProblems(lost))
	}
	d.Message += "; to resume the cluster, run: " + c.ResumeCommand() + recovery.RefusedRecovery(c)
	return d, true
}

// awaitPause reports that a requested pause would lose data. Next sets CannotPause in that case, and the members keep running.
func awaitPause(c model.Cluster) (model.Decision, bool) {
	if !c.CannotPause {
		return model.NoDecision()
	}
	return model.Stall(reasons.CannotPause, safety.PauseObstacle(c))
}
