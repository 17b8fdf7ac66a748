package lifecycle

import (
	"fmt"
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/safety"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// A stuck member is running, but fails requests while a quorum serves. The operator restarts its Pod once, and replaces the member if that
// does not help.

const (
	// stuckRestartTimeout is how long a restarted member has to start serving, and how long its old process has to exit after it was killed.
	stuckRestartTimeout = time.Minute
	// relapseTime is the time after a restart in which getting stuck again means that the restart has failed.
	relapseTime = 2 * time.Minute
)

// isStuck reports whether the status records that m does not serve, and no other failure explains why. Unreachable is no explanation: a
// process that hangs or is partitioned right from its start has that reason too.
func isStuck(m model.Member) bool {
	isUnexplained := slices.Contains([]string{"", reasons.NotServing, reasons.Unreachable}, m.LossReason)
	return model.IsVoter(m) && model.IsStaying(m) && m.StuckFor > 0 && (isUnexplained || isUnschedulableAfterRestart(m))
}

// wasRestarted reports whether m was restarted since it got stuck, or shortly before.
func wasRestarted(m model.Member) bool {
	return m.StuckRestarts > 0 && m.SinceDisconnect <= m.StuckFor+relapseTime
}

// isUnschedulableAfterRestart reports whether m is unschedulable after its restart. Its volume may be on a node that was cordoned for the
// same fault.
func isUnschedulableAfterRestart(m model.Member) bool {
	return wasRestarted(m) && m.LossReason == reasons.Unschedulable && !m.Pending && m.UnreadyFor >= UnschedulableTimeout
}

// hasRestartAhead reports whether the stuck member m gets a restart before its replacement.
func hasRestartAhead(c model.Cluster, m model.Member) bool {
	return !wasRestarted(m) && !neverStarts(c, m) && mayRestartStuck(c, m)
}

// mayRestartStuck reports whether the stuck member m may get a new Pod. That must neither lose data nor apply a pending OnDelete update.
func mayRestartStuck(c model.Cluster, m model.Member) bool {
	isWithinBudget := timesInARow(m.ClientTraffic) < c.MaxReplacementsPerHour
	return isWithinBudget && !c.ManualReplacement && !m.CannotRestart && !m.LacksCertificate && !model.AwaitsPodDeletion(m)
}

// hasRecoveredInItsPod reports whether m serves again before its restart. Kubernetes may have refused its next Pod.
func hasRecoveredInItsPod(m model.Member) bool {
	return m.IsLastRestart && model.NeedsPodRecreation(m) && m.Stuck == "" && model.IsServing(m)
}

// RestartStuck gives a stuck member a new Pod. That may repair its network or its mount. In any case, its clients connect to the others.
func RestartStuck(c model.Cluster) (model.Decision, bool) {
	if m, ok := c.FirstMember(hasRecoveredInItsPod); ok {
		return model.TakeStep(model.KeepPod{Name: m.Name}, reasons.FreeingClients, "cancelling the restart of "+m.Name+": it has recovered")
	}
	m, ok := c.FirstMember(func(m model.Member) bool {
		isRunning := m.Presence == model.PodPresent && !m.Down && !model.IsRestartImminent(m)
		isStillStuck := isStuck(m) && m.StuckNow && !m.Healthy()
		return isStillStuck && isRunning && hasRestartAhead(c, m) && safety.MayInterrupt(c, m, model.Restart).Allowed()
	})
	if !ok {
		return model.NoDecision()
	}
	return model.TakeStep(model.FreeClients{Name: m.Name, Times: timesInARow(m.ClientTraffic) + 1}, reasons.FreeingClients,
		"restarting "+m.Name+", so that its clients connect to other members: "+m.Stuck.Explain())
}

// WithStuckJudged returns the members, with stuck ones marked as lost once their grace period has expired.
func WithStuckJudged(c model.Cluster) []model.Member {
	if c.Count(isStuck) == 0 {
		return c.Members
	}
	members := slices.Clone(c.Members)
	for i := range members {
		m := &members[i]
		if !isStuck(*m) {
			continue
		}
		m.StuckNow = m.StuckNow || m.Lost // it has been Unreachable for long, perhaps without any metrics
		grace := stuckGrace(c, *m)
		isLost := false
		m.OnlyRequested = false
		m.Problem = reasons.NotServing + ": " + m.Stuck.Explain()
		switch {
		case m.Healthy() && !m.ReplacementRecorded:
			m.Problem = reasons.NotServing + ": it is serving again"
			m.ReplacementCondition = "will be marked healthy after 30s without errors"
		case hasRestartAhead(c, *m):
			m.ReplacementCondition = "will be restarted, and replaced if that does not help"
		case m.StuckFor < grace || !hasFailedToRecover(c, *m):
			m.ReplacementCondition = fmt.Sprintf("will be replaced if this lasts %s", max(grace, recoveryTimeout(c)))
		default:
			m.ReplacementCondition = ""
			isLost = true
		}
		m.Lost = isLost
		m.LossReason = reasons.NotServing
		m.MayBeInfraFault = true
	}
	return members
}

// stuckGrace returns how long m may be stuck. The period is short if a spare is ready, or if only a replacement can disconnect the clients.
func stuckGrace(c model.Cluster, m model.Member) time.Duration {
	if (c.Spare.IsReady() && maySpareReplace(c, m)) || m.CannotRestart {
		return min(c.NodeLossGrace, stuckRestartTimeout)
	}
	return c.NodeLossGrace
}

// hasFailedToRecover reports whether the process of m has kept failing for long enough, does not exit, or does not start again. One
// successful read does not cancel a recorded replacement.
func hasFailedToRecover(c model.Cluster, m model.Member) bool {
	stillFails := (m.StuckNow && !m.Healthy()) || m.ReplacementRecorded
	restartsSoon := model.IsRestartImminent(m) &&
		(m.Stopping() || c.SinceLastStep < stuckRestartTimeout) // Kubernetes may refuse to delete its Pod
	failsAgain := stillFails && m.UpFor >= recoveryTimeout(c) && !restartsSoon
	neverEnds := m.EndOverdueFor >= stuckRestartTimeout
	return failsAgain || neverEnds || neverStarts(c, m) || isUnschedulableAfterRestart(m)
}

// neverStarts reports whether the new Pod of the stuck member m has failed to start etcd in time. Its volume may hang.
func neverStarts(c model.Cluster, m model.Member) bool {
	return m.Down && !model.IsRestartImminent(m) && m.UnreadyFor >= max(stuckGrace(c, m), recoveryTimeout(c))
}

// recoveryTimeout returns how long a restarted member has to start serving. A large database gets longer, because loading it looks like a
// hang.
func recoveryTimeout(c model.Cluster) time.Duration {
	return max(stuckRestartTimeout, min(c.ReadTime(), c.NodeLossGrace))
}

// suspectNodes returns the nodes on which a voter, or more than one learner, was stuck. The replacement of a stuck member avoids them.
// Otherwise the scheduler would choose such a node again, because it has no member. isNextDue is true until a replacement is created.
func suspectNodes(c model.Cluster) (suspects []string, isNextDue bool) {
	var failedOn []string
	for _, r := range c.RecentReplacements {
		if r.Node == "" || (r.Reason != reasons.NotServing && r.Reason != reasons.LearnerStuck) {
			continue
		}
		if r.Reason == reasons.NotServing || slices.Contains(failedOn, r.Node) {
			suspects = append(suspects, r.Node)
		}
		failedOn = append(failedOn, r.Node)
		isNextDue = !r.HasSuccessor
	}
	slices.Sort(suspects)
	return slices.Compact(suspects), isNextDue
}
