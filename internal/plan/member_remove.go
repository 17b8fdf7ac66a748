package plan

import (
	"fmt"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// finishDeparture records that etcd no longer lists a leaving member. A member leaves in four steps: it is marked as leaving, it is removed
// from etcd, its Pod and volume go, and then forgetRemoved deletes its EtcdMember.
func finishDeparture(c Cluster) (Decision, bool) {
	m, ok := c.firstMember(func(m Member) bool {
		return m.Leaving() && !m.RemovalConfirmed() && c.HasMemberList && m.Role == Unlisted
	})
	if !ok {
		return noDecision()
	}
	if d, ok := updateMemberList(c); ok { // the next member may start as soon as the Pod of m is gone
		return d, ok
	}
	return takeStep(ConfirmRemoval{m.Name}, reasons.MemberRemoved, fmt.Sprintf("etcd no longer lists %s: deleting its Pod", m.Name))
}

func forgetRemoved(c Cluster) (Decision, bool) {
	m, ok := c.firstMember(func(m Member) bool {
		return m.RemovalConfirmed() && m.Gone() && c.OrdinalsRecorded && !c.wasRefused(DeleteMember{m.Name})
	})
	if !ok {
		return noDecision()
	}
	return takeStep(DeleteMember{m.Name}, reasons.MemberGone,
		fmt.Sprintf("deleting the EtcdMember of %s: its Pod is gone, and its volume was deleted or set aside", m.Name))
}

func isExpelled(m Member) bool { return m.Admitted && m.Role == Unlisted && !m.Leaving() }

// replaceExpelled marks a member as leaving that was removed from etcd without the operator. Other rules then clean up and add a new one.
func replaceExpelled(c Cluster) (Decision, bool) {
	m, ok := c.firstMember(isExpelled)
	if !ok {
		return noDecision()
	}
	return takeStep(MarkLeaving{m.Name, reasons.RemovedFromEtcd, m.RecordedVoter}, reasons.MemberExpelled,
		fmt.Sprintf("%s was removed from etcd, but not by the operator: deleting its Pod and its EtcdMember", m.Name))
}

// removeLeaving removes a member that is marked as leaving from etcd, as soon as MayRemove allows that.
func removeLeaving(c Cluster) (Decision, bool) {
	for _, m := range c.Members {
		if m.Leaving() && m.Role != Unlisted && MayRemove(c, m).Allowed() {
			return removeMember(c, m)
		}
	}
	return noDecision()
}

// removeMember removes m from etcd. If m is the leader, it transfers leadership first. The transfer waits up to settleTimeout if the next
// leader has only just started or lags behind, because all writes stall until it can take over.
func removeMember(c Cluster, m Member) (Decision, bool) {
	if to, ok := NextLeader(c, m); ok && m.Leader() {
		if isSettling(to) && c.SinceLastStep < settleTimeout {
			return waitFor(reasons.RemovingMember, fmt.Sprintf("removing %s as soon as %s can take over leadership", m.Name, to.Name), etcdDelay)
		}
		return askEtcd(MoveLeader{m.Ref(), to.Ref()}, reasons.MovingLeader,
			fmt.Sprintf("transferring leadership from %[1]s to %[2]s, because %[1]s is removed next", m.Name, to.Name))
	}
	return askEtcd(Remove{m.Ref()}, reasons.RemovingMember, fmt.Sprintf("removing %s from etcd", m.Name))
}

// settleTimeout is how long a removal waits until the next leader has run for some seconds and caught up (see isSettling).
const settleTimeout = 30 * time.Second

// NextLeader chooses the leader after m. It prefers a healthy voter that is not leaving, fast and settled, in that order of importance.
func NextLeader(c Cluster, m Member) (Member, bool) {
	isSettled := func(o Member) bool { return isStaying(o) && !isSettling(o) }
	return healthyVoterExcept(c, m, andFast(isSettled), andFast(isStaying), isSettled, isStaying, func(Member) bool { return true })
}

// healthyVoterExcept finds a healthy voter other than m. It tries the filters in kinds in order, and uses the first that any voter passes.
// Among those voters the choice rotates every few seconds, because all writes wait while the chosen one fails to take over leadership.
func healthyVoterExcept(c Cluster, m Member, kinds ...func(Member) bool) (Member, bool) {
	mayLead := func(o Member) bool { return isHealthyVoter(o) && o.Name != m.Name && !o.Data.IsWrong() } // learners copy the leader
	for _, is := range kinds {
		if fit := c.membersThat(func(o Member) bool { return mayLead(o) && is(o) }); len(fit) > 0 {
			return fit[int(c.SinceLastStep/progress.RepairDelay)%len(fit)], true
		}
	}
	return Member{}, false
}

// awaitRemoval waits until a leaving member may be removed. If only one voter is left, it does not wait, so that a later rule can create
// the replacement that has to join first.
func awaitRemoval(c Cluster) (Decision, bool) {
	m, ok := c.firstMember(isListedAsLeaving)
	if !ok || c.Voters() == 1 {
		return noDecision()
	}
	refusal := MayRemove(c, m)
	return waitForInvariant(reasons.RemovalRefused, fmt.Sprintf("cannot remove %s yet: %s", m.Name, refusal), refusal, progress.RetryDelay)
}

// shrinkCluster marks the least needed member as leaving if there are more members than desired. One extra member is allowed while it joins
// to replace a voter with old settings.
func shrinkCluster(c Cluster) (Decision, bool) {
	staying := c.membersThat(isStaying)
	pending := c.count(isReplacementPending)
	_, busy := c.firstMember(func(m Member) bool { return m.Leaving() && !m.RemovalConfirmed() })
	surplus := len(staying) - pending - c.Want
	if isReplacingForSettings(c) {
		surplus--
	}
	if surplus <= 0 || busy {
		return noDecision()
	}
	m := leastNeeded(staying)
	if refusal := MayRemove(c, m); m.Role != Unlisted && !refusal.Allowed() {
		return waitForInvariant(reasons.ShrinkRefused, fmt.Sprintf("cannot remove %s yet: %s", m.Name, refusal), refusal, progress.RetryDelay)
	}
	reason := reasons.ScaledDown
	if needsReplacement(m) {
		reason = reasons.Renewed
	}
	return takeStep(MarkLeaving{m.Name, reason, c.KeepRemovedVolumes && m.Role == Voter}, reasons.Shrinking,
		fmt.Sprintf("the cluster has %d members, the spec requests %d: removing %s", len(staying), c.Want, m.Name))
}

// terminationTimeout is how long other steps wait for the Pod of a removed member to stop, and then for its volume. Its node may never be
// able to stop the Pod, and another Pod may use the volume.
const terminationTimeout = 2 * time.Minute

func isStuckTerminating(m Member) bool {
	return m.RemovalConfirmed() && m.EndOverdueFor >= terminationTimeout
}

// awaitDeparture waits until the Pods and volumes of removed members are gone, at most terminationTimeout for each.
func awaitDeparture(c Cluster) (Decision, bool) {
	going := c.membersThat(func(m Member) bool {
		return m.RemovalConfirmed() && !isStuckTerminating(m) && !c.wasRefused(DeleteMember{m.Name})
	})
	if len(going) == 0 {
		return noDecision()
	}
	return waitFor(reasons.CleaningUp,
		fmt.Sprintf("waiting until the Pods and volumes of removed members are gone: %s", memberNames(going)), progress.RetryDelay)
}

// awaitStuckTermination reports removed members whose Pod or volume still exists after terminationTimeout. It comes late among the rules:
// etcd has removed these members, so their Pods and volumes do no harm.
func awaitStuckTermination(c Cluster) (Decision, bool) {
	pods := c.membersThat(func(m Member) bool { return isStuckTerminating(m) && !m.Stopped() })
	volumes := c.membersThat(func(m Member) bool { return isStuckTerminating(m) && m.Stopped() })
	switch {
	case len(pods) > 0:
		return waitFor(reasons.CleaningUp, fmt.Sprintf("the Pods of removed members are stuck Terminating: %s; check their nodes, "+
			"or force-delete the Pods with kubectl delete pod --force", memberNames(pods)), progress.RepairDelay)
	case len(volumes) > 0:
		return waitFor(reasons.CleaningUp, fmt.Sprintf("the PVCs of removed members are still Terminating: %s; "+
			"kubectl describe pvc shows which Pods still use them", memberNames(volumes)), progress.RepairDelay)
	}
	return reportRefusedCleanup(c)
}
