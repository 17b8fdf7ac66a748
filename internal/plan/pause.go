package plan

import (
	"fmt"

	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/quorum"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

func isNotPaused(m Member) bool { return !m.ShouldPause && !m.RemovalConfirmed() }

// holdsDeletedVolume reports whether the volume of m was deleted and only exists until its Pod stops (finalizer pvc-protection).
func holdsDeletedVolume(m Member) bool {
	return isNotPaused(m) && m.LossReason == reasons.VolumeTerminating
}

// pauseObstacle returns a message if stopping all members would lose data, and otherwise an empty string.
func pauseObstacle(c Cluster) string {
	if len(c.Members) == 0 {
		return ""
	}
	if c.InMemory {
		return "cannot pause: the members keep their data in memory and would lose it; set replicas above 0"
	}
	if m, ok := c.firstMember(holdsDeletedVolume); ok {
		return fmt.Sprintf("cannot pause before %s is replaced: stopping it would delete its data (%s)", m.Name, m.Problem)
	}
	return ""
}

// awaitPause reports that a requested pause would lose data. Next sets cannotPause in that case, and the members keep running.
func awaitPause(c Cluster) (Decision, bool) {
	if !c.cannotPause {
		return noDecision()
	}
	return stall(reasons.CannotPause, pauseObstacle(c))
}

// pauseMembers pauses one member after the other. The leader is paused last, once the Pods of all others are being deleted, so that no new
// leader is elected.
func pauseMembers(c Cluster) (Decision, bool) {
	if c.Want != 0 || len(c.Members) == 0 { // other rules report missing members
		return noDecision()
	}
	if why := pauseObstacle(c); why != "" {
		return stall(reasons.CannotPause, why)
	}
	if d, ok := stopMembers(c); ok {
		return d, ok
	}
	return reportPaused(c)
}

// stopMembers pauses the next member, or waits for the Pods of paused ones. It has no decision once no member runs any more.
func stopMembers(c Cluster) (Decision, bool) {
	if d, ok := awaitSync(c); ok {
		return d, ok
	}
	if m, ok := c.firstMember(func(m Member) bool { return isNotPaused(m) && !m.Leader() }); ok {
		return takeStep(PauseMember{m.Name}, reasons.Pausing, fmt.Sprintf("pausing %s", m.Name))
	}
	active := c.membersThat(isNotPaused)
	running := c.membersThat(func(m Member) bool { return m.ShouldPause && !m.Stopping() })
	stopping := c.membersThat(func(m Member) bool { return m.ShouldPause && !m.Stopped() })
	switch {
	case len(active) > 0 && len(running) > 0:
		return waitFor(reasons.Pausing, fmt.Sprintf("waiting until the Pods of paused members are terminating: %s", memberNames(running)),
			etcdDelay)
	case len(active) > 0:
		return takeStep(PauseMember{active[0].Name}, reasons.Pausing, fmt.Sprintf("pausing %s last, because it is the leader", active[0].Name))
	case len(stopping) > 0:
		return waitFor(reasons.Pausing, fmt.Sprintf("waiting until the Pods of paused members have stopped: %s", memberNames(stopping)),
			progress.RetryDelay)
	}
	return noDecision()
}

// reportPaused reports that the cluster is paused. It also names members that have lost their data, because a pause must not hide that.
func reportPaused(c Cluster) (Decision, bool) {
	lost := c.membersThat(func(m Member) bool { return m.Role == Voter && m.DataLost() && !m.RemovalConfirmed() })
	isPresent := func(m Member) bool { return !m.RemovalConfirmed() } // learners, too: one may have been promoted just before the pause
	if n := max(c.Voters(), c.count(isPresent)); len(lost) > quorum.Tolerance(n) {
		return stall(reasons.QuorumLost, fmt.Sprintf("%d of %d members of the paused cluster have lost their data, so it cannot resume: %s%s",
			len(lost), n, adviseRecovery(c), memberProblems(lost)))
	}
	if len(c.RefusedSteps) > 0 {
		return awaitObjects(c)
	}
	paused := "1 member is paused and keeps its volume; set replicas above 0 to resume it"
	if n := c.count(isStaying) - len(lost); n != 1 {
		paused = fmt.Sprintf("%d members are paused and keep their volumes; set replicas above 0 to resume them", n)
	}
	d := Decision{Step: Nothing{}, Status: progress.Ready, Reason: reasons.Paused, Message: paused, RequeueAfter: progress.IdleDelay}
	if len(lost) > 0 {
		d.Message += fmt.Sprintf(", and to replace %d without data%s", len(lost), memberProblems(lost))
	}
	d.Message += refusedRecovery(c)
	return d, true
}

func resumeMembers(c Cluster) (Decision, bool) {
	m, ok := c.firstMember(func(m Member) bool { return m.ShouldPause && !m.RemovalConfirmed() })
	if !ok {
		return noDecision()
	}
	if d, ok := awaitUnsealing(c); ok {
		return d, ok
	}
	return takeStep(ResumeMember{m.Name}, reasons.Resuming, fmt.Sprintf("resuming %s", m.Name))
}
