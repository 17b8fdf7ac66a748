package plan

import (
	"fmt"
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/internal/reasons"
)

const (
	// restartTrial is how long the new process of a stuck member gets to serve, and the old one to end after it was killed.
	restartTrial = time.Minute
	// relapseTime is how long after its restart a member may get stuck again for the restart to count as failed.
	relapseTime = 2 * time.Minute
)

// isStuck reports whether the status records that m does not serve, and no other failure explains that. A process that hangs or is cut
// off from its start is also Unreachable.
func isStuck(m Member) bool {
	isUnexplained := slices.Contains([]string{"", reasons.NotServing, reasons.Unreachable}, m.LossReason)
	return isVoter(m) && isStaying(m) && m.StuckFor > 0 && (isUnexplained || hasLostItsNode(m))
}

// hasHadItsRestart reports whether m was restarted since it got stuck, or shortly before.
func hasHadItsRestart(m Member) bool { return m.Freed > 0 && m.FreedAgo <= m.StuckFor+relapseTime }

// hasLostItsNode reports whether no node takes m after that restart. Its volume may be on a node that was cordoned for the same fault.
func hasLostItsNode(m Member) bool {
	return hasHadItsRestart(m) && m.LossReason == reasons.Unschedulable && !m.Pending && m.UnreadyFor >= roomTimeout
}

// hasRestartAhead reports whether the stuck member m gets a restart before its replacement.
func hasRestartAhead(c Cluster, m Member) bool {
	return !hasHadItsRestart(m) && !neverStarts(c, m) && mayFreeClients(c, m)
}

// mayFreeClients reports whether the stuck member m may get a new Pod. That must neither lose data, nor apply settings that wait for a
// person.
func mayFreeClients(c Cluster, m Member) bool {
	isWithinBudget := m.timesInARow() < c.MaxReplacementsPerHour
	return isWithinBudget && !c.ManualReplacement && !m.CannotRestart && !m.LacksCertificate && !awaitsPodDeletion(m)
}

// hasRecoveredInItsPod reports whether m serves again before its restart. Kubernetes may have refused its next Pod.
func hasRecoveredInItsPod(m Member) bool {
	return m.IsLastRestart && needsNewPod(m) && m.Stuck == "" && isServing(m)
}

// restartStuck gives a stuck member a new Pod. That may repair its network or its mount. In any case, its clients connect to the others.
func restartStuck(c Cluster) (Decision, bool) {
	if m, ok := c.firstMember(hasRecoveredInItsPod); ok {
		return takeStep(KeepPod{m.Name}, reasons.FreeingClients, "withdrawing the restart of "+m.Name+": it serves again")
	}
	m, ok := c.firstMember(func(m Member) bool {
		isRunning := m.Presence == PodPresent && !m.Down && !isRestarting(m)
		isStillStuck := isStuck(m) && m.StuckNow && !m.Healthy()
		return isStillStuck && isRunning && hasRestartAhead(c, m) && MayInterrupt(c, m, Restart).Allowed()
	})
	if !ok {
		return noDecision()
	}
	return takeStep(FreeClients{m.Name, m.timesInARow() + 1}, reasons.FreeingClients,
		"restarting "+m.Name+", so that its clients connect to other members: "+m.Stuck.Explain())
}

// withStuckJudged returns the members, with the stuck ones as lost if their time is up.
func withStuckJudged(c Cluster) []Member {
	if c.count(isStuck) == 0 {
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
		m.Problem = reasons.NotServing + ": " + m.Stuck.Explain()
		switch {
		case m.Healthy() && !m.ReplacementRecorded:
			m.Problem = reasons.NotServing + ": it serves again"
			m.AwaitsFirst = "counts as healthy if this lasts half a minute"
		case hasRestartAhead(c, *m):
			m.AwaitsFirst = "is restarted, and replaced if that does not help"
		case m.StuckFor < grace || !hasHadItsTrial(c, *m):
			m.AwaitsFirst = fmt.Sprintf("is replaced if this lasts %s", max(grace, trialTime(c)))
		default:
			m.AwaitsFirst = ""
			isLost = true
		}
		m.Lost = isLost
		m.LossReason = reasons.NotServing
		m.MaybeEnvironment = true
	}
	return members
}

// stuckGrace returns how long m may be stuck. That is short if a spare is ready, or if only the replacement can free the clients.
func stuckGrace(c Cluster, m Member) time.Duration {
	if (c.Spare.IsReady() && maySpareOust(c, m)) || m.CannotRestart {
		return min(c.NodeLossGrace, restartTrial)
	}
	return c.NodeLossGrace
}

// hasHadItsTrial reports whether the process of m has failed for long enough, does not end, or does not start again. A lucky read stops
// no replacement that has begun.
func hasHadItsTrial(c Cluster, m Member) bool {
	stillFails := (m.StuckNow && !m.Healthy()) || m.ReplacementRecorded
	restartsSoon := isRestarting(m) && (m.Stopping() || c.SinceLastStep < restartTrial) // Kubernetes may refuse to delete its Pod
	failsAgain := stillFails && m.UpFor >= trialTime(c) && !restartsSoon
	neverEnds := m.EndOverdueFor >= restartTrial
	return failsAgain || neverEnds || neverStarts(c, m) || hasLostItsNode(m)
}

// neverStarts reports whether the next Pod of the stuck member m has had its time to start etcd. Its volume may hang.
func neverStarts(c Cluster, m Member) bool {
	return m.Down && !isRestarting(m) && m.UnreadyFor >= max(stuckGrace(c, m), trialTime(c))
}

// trialTime is longer for a large database: a process that reads it looks like one that hangs.
func trialTime(c Cluster) time.Duration { return max(restartTrial, min(c.readTime(), c.NodeLossGrace)) }

// oneStuckAnHour stops after one replacement: a wrong NetworkPolicy or a failing storage system would hit every member in turn.
func oneStuckAnHour(c Cluster, m Member) string {
	if m.LossReason != reasons.NotServing || m.ReplacementRequested {
		return ""
	}
	for _, r := range c.RecentReplacements {
		if r.Reason == reasons.NotServing && r.Member != m.Name {
			return r.Member + " was replaced for the same failure within the last hour, so the cause may be in the network or the storage"
		}
	}
	return ""
}

// suspectNodes returns the nodes on which a voter was stuck, or more than one learner. The next new member avoids them if it replaces a
// stuck one. The scheduler would choose such a node again, because it has no member.
func suspectNodes(c Cluster) (suspects []string) {
	var failedOn []string
	isNextDue := false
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
	if !isNextDue {
		return nil
	}
	slices.Sort(suspects)
	return slices.Compact(suspects)
}
