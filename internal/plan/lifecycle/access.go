package lifecycle

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/plan/safety"
	"github.com/cozystack/etcd-operator/internal/quorum"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// This file has the rules for members that reject the operator's credentials or certificate.

// ReportAccessDenied reports that the operator reaches no quorum because members reject its credentials.
func ReportAccessDenied(c model.Cluster) (model.Decision, bool) {
	if c.HasMemberList || !c.IsAccessDenied() {
		return model.NoDecision()
	}
	reason, message := c.AccessProblem()
	if advice := adviseOutage(c); advice != "" {
		return model.Stall(reason, message+advice)
	}
	return model.WaitFor(reason, message, progress.RetryDelay)
}

// adviseOutage explains how to break a deadlock: the operator needs a restart to get access, but a lost voter blocks the restart, and
// replacing that voter needs access.
func adviseOutage(c model.Cluster) string {
	lost := c.MembersThat(func(m model.Member) bool {
		isGone := m.Lost || model.IsOnUnreachableNode(m) // without access, no leader can confirm the loss of a node
		return model.IsVoter(m) && isGone && !model.IsServing(m)
	})
	isHeld := func(m model.Member) bool {
		return m.DistrustsOperator() && model.NeedsRestart(m) && safety.RestartQuorumObstacle(c, m) != ""
	}
	if len(lost) == 0 || c.Count(isHeld) == 0 {
		return ""
	}
	advice := advisePause(c)
	if i := slices.IndexFunc(lost, awaitsItsNode); i >= 0 {
		advice = "bring back the node of " + lost[i].Name + ", or delete that Node if it is off"
	}
	return fmt.Sprintf("; with %s down, restarting a member with the new CA would lose the quorum: %s%s",
		model.MemberNames(lost), advice, model.MemberProblems(lost))
}

// awaitsItsNode reports whether m can move to another node, or has a Pod on a dead one. A pause would wait for that Pod without end.
func awaitsItsNode(m model.Member) bool {
	return m.LossReason == reasons.NodeDown || (m.LossReason == reasons.NodeLost && !m.Down)
}

// advisePause says how to restart all members at once. A Pod with a terminating PVC blocks a pause, because its data is deleted when it
// stops.
func advisePause(c model.Cluster) string {
	holders := c.MembersThat(model.HoldsDeletedVolume)
	others := c.Count(func(m model.Member) bool { return model.IsServing(m) && !model.HoldsDeletedVolume(m) })
	if len(holders) > 0 && others < quorum.Size(c.Voters()) {
		return "do not delete Pod " + model.MemberNames(holders) + ": its PVC is terminating, and the quorum may need its data"
	}
	var commands []string
	for _, m := range holders {
		commands = append(commands, "kubectl -n "+c.Origin.Namespace+" delete pod "+m.Name)
	}
	commands = append(commands, c.ScaleCommand(0))
	return "to accept a short outage, run: " + strings.Join(commands, " && ") + "; resume the cluster once it is paused"
}

// RestartDeniedMembers restarts members that reject the operator's credentials, if new certificates or TLS would change that. The operator
// cannot check their health, so it restarts one at a time and relies on the readiness of their Pods.
func RestartDeniedMembers(c model.Cluster) (model.Decision, bool) {
	denied := c.MembersThat(MayRestartForAccess)
	if len(denied) == 0 || c.LacksMutualTrust {
		return model.NoDecision()
	}
	next := nextToRoll(denied)
	if i := slices.IndexFunc(denied, func(m model.Member) bool { return !m.Ready }); i >= 0 {
		next = denied[i]
	}
	if !safety.MayInterrupt(c, next, model.Restart).Allowed() {
		return model.NoDecision()
	}
	// The restart of a member that is not ready interrupts nothing, so it waits for no other one.
	if m, ok := c.FirstMember(MightBeUnavailableVoter); ok && next.Ready {
		return model.WaitFor(reasons.RestartingMember,
			fmt.Sprintf("%d members reject the operator's credentials and have to restart to update their %s: "+
				"waiting until %s is ready", len(denied), denied[0].RestartChanges, m.Name), model.EtcdDelay)
	}
	return model.TakeStep(model.UpdateMember{Name: next.Name}, reasons.UpdatingMember,
		fmt.Sprintf("restarting %s, which rejects the operator's credentials, to update its %s", next.Name, next.RestartChanges))
}

// MayRestartForAccess reports whether m rejects the operator, and a restart with its pending certificates can change that.
func MayRestartForAccess(m model.Member) bool {
	canRestart := !m.LacksCertificate && !model.HoldsDeletedVolume(m)
	return m.AccessDenied() && m.OverridesOnDelete && model.NeedsRestart(m) && canRestart
}

// MightBeUnavailableVoter reports whether m may be a voter, and is unready or about to restart. An unrecorded member is ignored: it has not
// been promoted, and cannot progress while the voters reject the operator.
func MightBeUnavailableVoter(m model.Member) bool {
	mightVote := (model.IsVoter(m) || m.Recorded) && !m.RemovalConfirmed()
	stopsSoon := model.IsRestartImminent(m) && !model.HoldsDeletedVolume(m)
	return mightVote && (!m.Ready || stopsSoon)
}
