package plan

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/quorum"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// This file has the rules for a cluster whose quorum the operator cannot reach, because the quorum is lost or access is denied.

// reportAccessDenied reports that the operator reaches no quorum because members reject its credentials.
func reportAccessDenied(c Cluster) (Decision, bool) {
	if c.HasMemberList || !c.IsAccessDenied() {
		return noDecision()
	}
	reason, message := c.accessProblem()
	return waitFor(reason, message+adviseOutage(c), progress.RetryDelay)
}

// adviseOutage explains how to break a deadlock: the operator needs a restart to get access, but a lost voter blocks the restart, and
// replacing that voter needs access.
func adviseOutage(c Cluster) string {
	lost := c.membersThat(func(m Member) bool { return isVoter(m) && m.Lost && !isServing(m) })
	isHeld := func(m Member) bool { return m.DistrustsOperator() && needsRestart(m) && quorumWithout(c, m) != "" }
	if len(lost) == 0 || c.count(isHeld) == 0 {
		return ""
	}
	return fmt.Sprintf("; with %s down, restarting a member with the new CA would lose the quorum: %s%s",
		memberNames(lost), advisePause(c), memberProblems(lost))
}

// advisePause says how to restart all members at once. A Pod with a terminating PVC blocks a pause, because its data is deleted when it
// stops.
func advisePause(c Cluster) string {
	holders := c.membersThat(holdsDeletedVolume)
	others := c.count(func(m Member) bool { return isServing(m) && !holdsDeletedVolume(m) })
	if len(holders) > 0 && others < quorum.Size(c.Voters()) {
		return "do not delete Pod " + memberNames(holders) + ": its PVC is terminating, and the quorum may need its data"
	}
	steps := []string{"to accept a short outage"}
	for _, m := range holders {
		steps = append(steps, "delete Pod "+m.Name)
	}
	return strings.Join(steps, ", ") + ", set replicas to 0, and scale back up once the cluster is paused"
}

// restartDeniedMembers restarts members that reject the operator's credentials, if new certificates or TLS would change that. The operator
// cannot check their health, so it restarts one at a time and relies on the readiness of their Pods.
func restartDeniedMembers(c Cluster) (Decision, bool) {
	denied := c.membersThat(mayRestartForAccess)
	if len(denied) == 0 || c.LacksMutualTrust {
		return noDecision()
	}
	next := nextToRoll(denied)
	if i := slices.IndexFunc(denied, func(m Member) bool { return !m.Ready }); i >= 0 {
		next = denied[i]
	}
	if !MayInterrupt(c, next, Restart).Allowed() {
		return noDecision()
	}
	// The restart of a member that is not ready interrupts nothing, so it waits for no other one.
	if m, ok := c.firstMember(mightBeUnavailableVoter); ok && next.Ready {
		return waitFor(reasons.RestartingMember,
			fmt.Sprintf("%d members reject the operator's credentials and have to restart to update their %s: "+
				"waiting until %s is ready", len(denied), denied[0].RestartChanges, m.Name), etcdDelay)
	}
	return takeStep(UpdateMember{Name: next.Name}, reasons.UpdatingMember,
		fmt.Sprintf("restarting %s, which rejects the operator's credentials, to update its %s", next.Name, next.RestartChanges))
}

func mayRestartForAccess(m Member) bool {
	canRestart := !m.LacksCertificate && !holdsDeletedVolume(m)
	return m.AccessDenied() && m.OverridesOnDelete && needsRestart(m) && canRestart
}

// mightBeUnavailableVoter reports whether m may be a voter, and is unready or about to restart. An unrecorded member is ignored: it has not
// been promoted, and cannot progress while the voters reject the operator.
func mightBeUnavailableVoter(m Member) bool {
	mightVote := (isVoter(m) || m.Recorded) && !m.RemovalConfirmed()
	stopsSoon := isRestartImminent(m) && !holdsDeletedVolume(m)
	return mightVote && (!m.Ready || stopsSoon)
}

// reportNoMemberList reports why etcd's member list cannot be read. Without it, the operator changes nothing, because it does not know
// which members etcd needs.
func reportNoMemberList(c Cluster) (Decision, bool) {
	switch {
	case c.HasMemberList:
		return noDecision()
	case c.Voters() == 0 && c.JoinGivenUp: // nothing shows whether the external members are back
		return waitFor(reasons.QuorumLost, "only a learner is left from the join, and spec.join was removed: "+
			"set it again if the external members are back. If their data is gone: "+adviseRecovery(c), progress.RetryDelay)
	case c.Voters() == 0 && c.count(func(m Member) bool { return m.Recorded }) > 0:
		return waitFor(reasons.QuorumLost, "no known voter is left, and the remaining members cannot form a quorum; the operator takes no action"+
			memberProblems(c.Members), progress.RetryDelay)
	case c.Voters() == 0:
		return stall(reasons.NoMembers, "all voters and their volumes are gone: "+adviseRecovery(c))
	}
	return reportUnreachableVoters(c)
}

// reportUnreachableVoters reports why none of the voters has returned the member list.
func reportUnreachableVoters(c Cluster) (Decision, bool) {
	need := quorum.Size(c.Voters())
	starting := c.count(func(m Member) bool { return m.Role == Voter && (m.Responded() || m.Starting) })
	switch {
	case c.IsQuorumGone():
		return stall(reasons.QuorumLost, voterSummary(c)+"; the cluster cannot recover by itself: "+adviseRecovery(c))
	case starting >= need && !c.isOverdue():
		return waitFor(reasons.Starting, "the cluster is starting and not available yet: "+voterSummary(c), etcdDelay)
	case c.IsQuorumUnknown():
		return waitFor(reasons.ClusterUnreachable, unknownQuorumMessage(c)+refusedRecovery(c), progress.RetryDelay)
	case c.HealthyVoters() >= need:
		return waitFor(reasons.ClusterUnreachable, "the cluster is serving, but the member list request timed out", progress.RetryDelay)
	case c.count(isResponding) == 0:
		return waitFor(reasons.ClusterUnreachable, voterSummary(c)+refusedRecovery(c), progress.RetryDelay)
	}
	return waitFor(reasons.QuorumLost,
		voterSummary(c)+"; the operator takes no action, and the cluster recovers by itself when enough voters start"+
			refusedRecovery(c), progress.RetryDelay)
}

// adviseRecovery says how users recover a cluster that has lost its quorum permanently.
func adviseRecovery(c Cluster) string {
	if c.Recovery.Phase == RecoveryChecking {
		return "a recovery was requested" + refusedRecovery(c)
	}
	return "run " + c.command("recover") + " to see which data is left, and to recover the cluster from it" + refusedRecovery(c)
}

// refusedRecovery says what a recovery waits for before it stops any member, or why the request has no effect. Without a request, it
// returns an empty string.
func refusedRecovery(c Cluster) string {
	if d, ok := awaitRecovery(c); ok {
		return "; " + d.Message
	}
	if why := c.Recovery.Inactive.Message; why != "" {
		return "; " + why
	}
	return ""
}
