package join

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/cozystack/etcd-operator/internal/plan/lifecycle"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/plan/safety"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

func isNotHealthy(m model.Member) bool { return !m.Healthy() }

// ReportsMayStop reports whether the status tells users after d that they may stop the external member with this peer URL.
func ReportsMayStop(c model.Cluster, d model.Decision, peerURL string) bool {
	return !d.Advances() && !c.Disabled && slices.ContainsFunc(c.Join.External, func(m model.Member) bool {
		return m.ListedPeerURL == peerURL && safety.MayStopExternal(c, m).Allowed()
	})
}

// SidesAgree reports whether the managed and the external members were found to have the same data.
func SidesAgree(c model.Cluster) bool {
	if !c.HasMemberList {
		return c.Join.Compared
	}
	if c.Join.Compared && c.Count(model.IsVoter) > 0 {
		return true
	}
	return safety.ManagedMembersObstacle(c, model.Member{}) == "" && c.DataAgrees
}

// ReportsStageReached reports whether the status shows the stage as reached after d. A stalled join can only reach the stage Leave.
func ReportsStageReached(c model.Cluster, d model.Decision) bool {
	return HasReachedStage(c) && (d.Status != progress.Stalled || c.Join.Stage == model.JoinLeave)
}

// HasReachedStage reports whether all work of the stage is done. The stage Own ends with the step FinishJoin instead.
func HasReachedStage(c model.Cluster) bool {
	switch c.Join.Stage {
	case model.JoinLearn:
		return c.HasMemberList && safety.CheckCompatibility(c).Allowed() && c.Count(isFollowing) > 0
	case model.JoinVote:
		return c.HasMemberList && c.Join.Compared && safety.ManagedMembersObstacle(c, model.Member{}) == "" &&
			safety.ExternalMembersObstacle(c, model.Member{}) == ""
	case model.JoinLeave:
		return c.CountPresent()+len(c.Orphans)+len(c.UnknownMembers) == 0
	default:
		return false
	}
}

// isFollowing reports whether m keeps up with the leader. A user may have promoted it.
func isFollowing(m model.Member) bool {
	keepsUp := m.Healthy() && (m.CaughtUp || model.IsVoter(m))
	runsOn := model.IsStaying(m) && !model.NeedsRestart(m) && !model.IsRestartImminent(m)
	return m.Recorded && keepsUp && runsOn
}

// IfSpecCompatible skips a rule during a join while the spec is incompatible with the external cluster.
func IfSpecCompatible(decide func(model.Cluster) (model.Decision, bool)) func(model.Cluster) (model.Decision, bool) {
	return func(c model.Cluster) (model.Decision, bool) {
		if c.Join != nil && (len(c.Join.Versions) == 0 || !safety.CheckCompatibility(c).Allowed()) {
			return model.NoDecision()
		}
		return decide(c)
	}
}

// EnterCluster validates the external cluster before the first change, and records it in the status.
func EnterCluster(c model.Cluster) (model.Decision, bool) {
	switch {
	case c.IsInStage(model.JoinLeave) && HasReachedStage(c):
		return model.WaitFor(reasons.Left, "all managed members have left the external cluster: delete this EtcdCluster", progress.IdleDelay)
	case c.IsFormed():
		return model.NoDecision()
	case !c.HasMemberList:
		return reportNoContact(c)
	case len(c.Members)+len(c.Orphans) > 0:
		return model.TakeStep(model.BeginJoin{}, reasons.Recording, "recording the external cluster again: it is missing from the status")
	}
	switch refusal := safety.CheckCompatibility(c); {
	case !refusal.Allowed():
		return stallIncompatible(refusal)
	case c.Join.Mismatch != "":
		return model.Stall(reasons.JoinUnsafe, "cannot join: "+c.Join.Mismatch)
	case c.CountExternal(model.IsLearner) > 0:
		why := c.External().DescribeFirst("is a learner, and etcd accepts only one: remove it", model.IsLearner)
		return model.Stall(reasons.JoinUnsafe, "cannot join: "+why)
	case c.CountExternal(isNotHealthy) > 0:
		return awaitExternal(c)
	case c.PolicyRefusal != "":
		return model.Stall(reasons.JoinUnsafe, "cannot join: only spec.networkPolicy would protect the new members: "+c.PolicyRefusal+
			"; to join without it, set spec.exposeWithoutAuthentication")
	case c.PolicyPending:
		return model.WaitFor(reasons.ApplyingObjects, "waiting for the NetworkPolicies, before the first member joins", progress.RetryDelay)
	}
	return model.TakeStep(model.BeginJoin{}, reasons.Joining,
		"recording the external cluster and its members: "+model.MemberNames(c.Join.External))
}

func stallIncompatible(refusal model.Refusal) (model.Decision, bool) {
	d, ok := model.Stall(reasons.JoinUnsafe, "cannot join: "+refusal.String())
	d.Refusal = refusal
	if refusal.Invariant == safety.InvariantAddresses {
		d.Reason = reasons.JoinNotAllowed
	}
	return d, ok
}

func reportNoContact(c model.Cluster) (model.Decision, bool) {
	contact := c.Join.Contact
	message := "cannot read the member list of the external cluster: " + cmp.Or(contact.Message, "no member has returned it in time")
	if contact.Holds {
		return model.Stall(contact.Reason, message)
	}
	return model.WaitFor(reasons.OutsideUnreachable, message, progress.RetryDelay)
}

func awaitExternal(c model.Cluster) (model.Decision, bool) {
	down := c.External().MembersThat(isNotHealthy)
	return model.WaitFor(reasons.OutsideMemberDown, fmt.Sprintf("waiting until these external members are healthy, or removed from etcd: %s%s",
		model.MemberNames(down), model.MemberProblems(down)), progress.RetryDelay)
}

// ReachExternal blocks later rules until the member list can be read. It finishes the join once no external member is listed.
func ReachExternal(c model.Cluster) (model.Decision, bool) {
	switch {
	case c.HasMemberList && len(c.Join.External) == 0 && c.IsInStage(model.JoinOwn):
		return model.TakeStep(model.FinishJoin{}, reasons.Joined,
			"no external member is left: the join is complete, and spec.join can be removed")
	case c.HasMemberList:
		return model.NoDecision()
	case mightServeUnseen(c):
		return reportNoContact(c)
	}
	return model.WaitFor(reasons.QuorumLost, fmt.Sprintf("%d of %d voters are healthy: restart the others with their data. "+
		"If their data is lost, remove spec.join, and run %s%s", c.HealthyVoters(), c.Voters(), c.Command("recover", "--force"),
		model.MemberProblems(slices.Concat(c.Join.External, c.Members))), progress.RetryDelay)
}

// mightServeUnseen reports whether etcd may have a quorum that the operator cannot reach. A ready voter proves a quorum. A learner starts
// no election, so it never notices that the leader is gone: only its idle peer connections show that.
func mightServeUnseen(c model.Cluster) bool {
	if c.Count(model.IsVoter) == 0 {
		return !c.Join.CutOff
	}
	return c.Count(func(m model.Member) bool { return model.IsVoter(m) && m.Ready }) > 0
}

// ReportLostMembership stalls if another tool has removed managed members from etcd. It would remove their replacements too.
func ReportLostMembership(c model.Cluster) (model.Decision, bool) {
	removed := c.MembersThat(func(m model.Member) bool { return lifecycle.IsExpelled(m) && !m.ReplacementRequested })
	if len(removed) == 0 || c.IsInStage(model.JoinLeave) {
		return model.NoDecision()
	}
	return model.Stall(reasons.JoinExpelled,
		fmt.Sprintf("another tool removed %s from etcd (the pre-upgrade Job of the Bitnami chart does this "+
			"on every helm upgrade): stop such upgrades and that Job, then annotate these EtcdMembers with "+
			"etcd-operator.cozystack.io/replace=true, or set spec.join.stage to Leave", model.MemberNames(removed)))
}

// GiveLeadershipBack transfers leadership to an external member if no managed member can keep it.
func GiveLeadershipBack(c model.Cluster) (model.Decision, bool) {
	m, leads := c.FirstMember(model.IsLeader)
	_, hasSuccessor := lifecycle.NextLeader(c, m)
	external := c.External()
	external.SinceLastStep = c.SinceLastStep
	to, ok := lifecycle.NextLeader(external, model.Member{})
	leadStaysInside := !c.IsInStage(model.JoinLeave) && (model.IsStaying(m) || hasSuccessor)
	if !leads || !ok || leadStaysInside {
		return model.NoDecision()
	}
	return model.AskEtcd(model.MoveLeader{From: m.Ref(), To: to.Ref()}, reasons.MovingLeader,
		fmt.Sprintf("transferring leadership from %s back to the external member %s", m.Name, to.Name))
}

// WithdrawMembers marks the managed members as leaving, one at a time. In stage Leave, it always returns a decision.
func WithdrawMembers(c model.Cluster) (model.Decision, bool) {
	if !c.IsInStage(model.JoinLeave) {
		return model.NoDecision()
	}
	if c.CountExternal(model.IsVoter) == 0 {
		return stallWithoutExternal()
	}
	left := c.MembersThat(func(m model.Member) bool { return model.IsStaying(m) || model.IsListedAsLeaving(m) })
	if len(left) == 0 {
		return model.WaitFor(reasons.CleaningUp, "waiting until the Pods and volumes of the removed members are gone", progress.RetryDelay)
	}
	m := lifecycle.LeastNeeded(left)
	if refusal := safety.MayRemove(c, m); m.Role != model.Unlisted && !refusal.Allowed() {
		return model.WaitForInvariant(reasons.RemovalRefused,
			fmt.Sprintf("cannot remove %s yet: %s%s", m.Name, refusal, model.MemberProblems(c.Join.External)),
			refusal, progress.RetryDelay)
	}
	return model.TakeStep(model.MarkLeaving{Name: m.Name, Reason: reasons.Left, Keep: model.IsVoter(m)}, reasons.Leaving,
		"spec.join.stage is Leave: removing "+m.Name)
}

func stallWithoutExternal() (model.Decision, bool) {
	return model.Stall(reasons.NoOutsideMember,
		"no external voter is left, so only the managed members have the data: set spec.join.stage to Own")
}

// RetireExternal removes stopped external members from etcd, and transfers leadership to a managed member.
func RetireExternal(c model.Cluster) (model.Decision, bool) {
	if m, ok := c.External().FirstMember(func(m model.Member) bool { return safety.MayRemoveExternal(c, m).Allowed() }); ok {
		return model.AskEtcd(model.Remove{Member: m.Ref()}, reasons.RetiringMember,
			fmt.Sprintf("removing the external member %s from etcd: it has stopped", m.Name))
	}
	from, leads := c.External().FirstMember(model.IsLeader)
	to, ok := lifecycle.HealthyVoterExcept(c, model.Member{}, func(m model.Member) bool {
		return safety.IsDurableVoter(m) && !lifecycle.IsSettling(m)
	})
	if !leads || !ok || !safety.MayTakeLeadership(c).Allowed() {
		return model.NoDecision()
	}
	return model.AskEtcd(model.MoveLeader{From: from.Ref(), To: to.Ref()}, reasons.MovingLeader,
		fmt.Sprintf("transferring leadership from the external member %s to %s", from.Name, to.Name))
}

// FollowAsLearner keeps new members compatible with the external cluster, even if either side changes during the join.
func FollowAsLearner(c model.Cluster) (model.Decision, bool) {
	refusal := safety.CheckCompatibility(c)
	if d, ok := correctLearner(c, refusal.Allowed()); ok {
		return d, ok
	}
	switch {
	case c.IsInStage(model.JoinLearn) && HasReachedStage(c):
		return model.WaitFor(reasons.Learning, "a learner is replicating from the external cluster: "+adviceAfterLearning(c),
			progress.RepairDelay)
	case refusal.Allowed() || (c.Count(model.IsNewMember) == 0 && c.Count(model.IsStaying) >= c.Want):
		return model.NoDecision()
	case refusal.Invariant == safety.InvariantAddresses: // DNS may still have the address of a Pod that has just restarted
		return model.WaitForInvariant(reasons.JoinNotAllowed, "cannot join: "+refusal.String(), refusal, progress.RetryDelay)
	}
	return stallIncompatible(refusal)
}

func adviceAfterLearning(c model.Cluster) string {
	if down := c.External().MembersThat(isNotHealthy); len(down) > 0 {
		return "before you continue, repair these external members: " + model.MemberNames(down)
	}
	return "to continue, run etcd-migrate join with --finish. If you wrote spec.join yourself, set its stage to Vote"
}

// correctLearner removes a learner before it can raise NOSPACE, and updates it to the spec if the spec is compatible.
func correctLearner(c model.Cluster, isCompatible bool) (model.Decision, bool) {
	m, ok := c.FirstMember(func(m model.Member) bool { return model.IsLearner(m) && model.IsStaying(m) })
	switch {
	case !ok:
	case m.Quota > 0 && !model.FitsQuota(c.DBSize, m.Quota):
		return model.TakeStep(model.MarkLeaving{Name: m.Name, Reason: reasons.QuotaBelowDatabase}, reasons.Leaving,
			fmt.Sprintf("removing the learner %s: the database is close to its quota, and NOSPACE would block all writes", m.Name))
	case isCompatible && model.NeedsReplacement(m):
		return model.TakeStep(model.MarkLeaving{Name: m.Name, Reason: reasons.Renewed}, reasons.Leaving,
			fmt.Sprintf("removing the learner %s: changing %s requires a new member", m.Name, m.ReplacementChanges))
	case isCompatible && model.NeedsRestart(m):
		return model.TakeStep(model.UpdateMember{Name: m.Name}, reasons.UpdatingMember,
			fmt.Sprintf("restarting the learner %s to update its %s", m.Name, m.RestartChanges))
	}
	return model.NoDecision()
}

// AwaitStage reports what the join waits for once all managed members vote. It always returns a decision.
func AwaitStage(c model.Cluster) (model.Decision, bool) {
	switch {
	case len(c.Join.External) == 0:
		return stallWithoutExternal()
	case len(c.Alarms) > 0:
		return model.Stall(reasons.JoinUnsafe, "do not stop any external member: "+safety.AlarmObstacle(c, model.Member{}))
	case c.Join.Compared && c.IsInStage(model.JoinOwn):
		return awaitStops(c)
	case safety.ExternalMembersObstacle(c, model.Member{}) != "":
		return awaitExternal(c)
	case c.Join.Compared:
		return model.WaitFor(reasons.Voting,
			fmt.Sprintf("%d managed and %d external members are voting: move the clients to the new Service, then set spec.join.stage to Own",
				c.Want, len(c.Join.External)), progress.RepairDelay)
	case c.Join.Divergence != "":
		return model.Stall(reasons.JoinUnsafe, "an external member has diverged from the majority: "+c.Join.Divergence+
			"; remove it from etcd, or set spec.join.stage to Leave")
	}
	return model.WaitFor(reasons.AwaitingComparison,
		"waiting for a comparison to confirm that managed and external members have the same data; "+
			"see status.consistency", progress.RetryDelay)
}

func awaitStops(c model.Cluster) (model.Decision, bool) {
	if unhealthy := c.External().MembersThat(isNotHealthy); len(unhealthy) > 0 {
		return model.WaitFor(reasons.RetiringMember,
			"these external members will be removed once the leader cannot reach them either: "+model.MemberNames(unhealthy)+
				model.MemberProblems(unhealthy), progress.RetryDelay)
	}
	if refusal := safety.MayStopExternal(c, c.Join.External[0]); !refusal.Allowed() {
		return model.WaitForInvariant(reasons.Joining, "do not stop any external member yet: "+refusal.String(), refusal, progress.RetryDelay)
	}
	return model.WaitFor(reasons.AwaitingStop, "stop one of these external members, and keep its data: "+model.MemberNames(c.Join.External),
		progress.RetryDelay)
}
