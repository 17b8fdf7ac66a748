package recovery

import (
	"fmt"
	"strings"

	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/quorum"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// This file reports a cluster whose member list cannot be read, and says whether it needs a recovery.

// ReportNoMemberList reports why etcd's member list cannot be read. Without it, the operator changes nothing, because it does not know
// which members etcd needs.
func ReportNoMemberList(c model.Cluster) (model.Decision, bool) {
	switch {
	case c.HasMemberList:
		return model.NoDecision()
	case c.Voters() == 0 && c.JoinGivenUp: // nothing shows whether the external members are back
		return model.WaitFor(reasons.QuorumLost, "only a learner is left from the join, and spec.join was removed: "+
			"set it again if the external members are back. If their data is gone: "+AdviseRecovery(c), progress.RetryDelay)
	case c.Voters() == 0 && c.Count(func(m model.Member) bool { return m.Recorded }) > 0:
		return model.WaitFor(reasons.QuorumLost,
			"no known voter is left, and the remaining members cannot form a quorum; the operator takes no action"+
				model.MemberProblems(c.Members), progress.RetryDelay)
	case c.Voters() == 0:
		return model.Stall(reasons.NoMembers, "all voters and their volumes are gone: "+AdviseRecovery(c))
	}
	return reportUnreachableVoters(c)
}

// reportUnreachableVoters reports why none of the voters has returned the member list.
func reportUnreachableVoters(c model.Cluster) (model.Decision, bool) {
	need := quorum.Size(c.Voters())
	starting := c.Count(func(m model.Member) bool { return m.Role == model.Voter && (m.Responded() || m.Starting) })
	switch {
	case c.IsQuorumGone():
		return model.Stall(reasons.QuorumLost, voterSummary(c)+"; the cluster cannot recover by itself: "+AdviseRecovery(c))
	case c.IsQuorumGoing():
		return model.WaitFor(reasons.QuorumLost, "too many voters are stopping with a deleted PVC, so the cluster cannot recover by itself. "+
			"Once they have stopped: "+AdviseRecovery(c), model.EtcdDelay)
	case starting >= need && !c.IsOverdue():
		return model.WaitFor(reasons.Starting, "the cluster is starting and not available yet: "+voterSummary(c), model.EtcdDelay)
	case c.IsQuorumUnknown():
		return model.WaitFor(reasons.ClusterUnreachable, model.UnknownQuorumMessage(c)+RefusedRecovery(c), progress.RetryDelay)
	case c.HealthyVoters() >= need:
		return model.WaitFor(reasons.ClusterUnreachable, "the cluster is serving, but the member list request timed out", progress.RetryDelay)
	case c.Count(model.IsResponding) == 0:
		return model.WaitFor(reasons.ClusterUnreachable, voterSummary(c)+RefusedRecovery(c), progress.RetryDelay)
	}
	return model.WaitFor(reasons.QuorumLost,
		voterSummary(c)+"; the operator takes no action, and the cluster recovers by itself when enough voters start"+
			RefusedRecovery(c), progress.RetryDelay)
}

// AdviseRecovery says how users recover a cluster that has lost its quorum permanently.
func AdviseRecovery(c model.Cluster) string {
	if c.Recovery.Phase == model.RecoveryChecking {
		return "a recovery was requested" + RefusedRecovery(c)
	}
	return "run " + c.Command("recover") + " to see which data is left, and to recover the cluster from it" + RefusedRecovery(c)
}

// RefusedRecovery says what a recovery waits for before it stops any member, or why the request has no effect. Without a request, it
// returns an empty string.
func RefusedRecovery(c model.Cluster) string {
	if d, ok := Await(c); ok {
		return "; " + d.Message
	}
	if why := c.Recovery.Inactive.Message; why != "" {
		return "; " + why
	}
	return ""
}

// ReportsQuorumLoss reports whether the status shows a loss of quorum after d. was means that it does already. A new loss needs its reason
// in d, which has another one while the members are just starting, and while a step is taken.
func ReportsQuorumLoss(c model.Cluster, d model.Decision, was bool) bool {
	begins := (d.Reason == reasons.QuorumLost || d.Reason == reasons.ClusterUnreachable) && !c.IsQuorumUnknown()
	isReported := begins || (was && c.Want > 0)
	return !c.Recovery.HasStopped() && (c.IsQuorumGone() || (c.HasLostQuorum() && isReported))
}

// voterSummary lists the voters that respond, those that could start, and those that have lost their data.
func voterSummary(c model.Cluster) string {
	names := map[model.Remains][]string{}
	for _, m := range c.MembersThat(model.IsVoter) {
		name := m.Name
		remains := c.RemainsOf(m)
		if m.Problem != "" && remains != model.Running {
			name += " (" + m.Problem + ")"
		}
		names[remains] = append(names[remains], name)
	}
	text := fmt.Sprintf("%d of %d voters respond; a quorum needs %d", len(names[model.Running]), c.Voters(), quorum.Size(c.Voters()))
	var parts []string
	for remains, what := range []string{"responding", "down, but may recover", "data lost"} {
		if members := names[model.Remains(remains)]; len(members) > 0 {
			parts = append(parts, what+": "+progress.JoinNames(members))
		}
	}
	return text + "; " + strings.Join(parts, "; ") + c.Rollout.RollbackMessage()
}

// RestoredAccess returns how authentication in restored data has to change, so that the old passwords in it cannot lock the operator out.
// The values are those of package v1alpha2: Root gives root the password that the operator knows, Everyone turns authentication off, and an
// empty string changes nothing.
//
// wanted means that the spec enables authentication, enabled that it is on now, and knowsRoot that the operator has root's password.
func RestoredAccess(wanted, enabled, knowsRoot bool) string {
	switch {
	case wanted && knowsRoot:
		return "Root"
	case !wanted && !enabled:
		return "Everyone"
	}
	return ""
}
