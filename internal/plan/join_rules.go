package plan

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

type (
	// BeginJoin records the ID of the external cluster and its members in status.
	BeginJoin struct{}
	// FinishJoin records in status that no external member is left. From then on the cluster is an ordinary one.
	FinishJoin struct{}
)

// ifSpecCompatible skips a rule during a join while the spec is incompatible with the external cluster.
func ifSpecCompatible(decide func(Cluster) (Decision, bool)) func(Cluster) (Decision, bool) {
	return func(c Cluster) (Decision, bool) {
		if c.Join != nil && (len(c.Join.Versions) == 0 || !checkCompatibility(c).Allowed()) {
			return noDecision()
		}
		return decide(c)
	}
}

// enterCluster validates the external cluster before the first change, and records it in the status.
func enterCluster(c Cluster) (Decision, bool) {
	switch {
	case c.isInStage(JoinLeave) && hasReachedStage(c):
		return waitFor(reasons.Left, "all managed members have left the external cluster: delete this EtcdCluster", progress.IdleDelay)
	case c.isFormed():
		return noDecision()
	case !c.HasMemberList:
		return reportNoContact(c)
	case len(c.Members)+len(c.Orphans) > 0:
		return takeStep(BeginJoin{}, reasons.Recording, "recording the external cluster again: it is missing from the status")
	}
	switch refusal := checkCompatibility(c); {
	case !refusal.Allowed():
		return stallIncompatible(refusal)
	case c.Join.Mismatch != "":
		return stall(reasons.JoinUnsafe, "cannot join: "+c.Join.Mismatch)
	case c.countExternal(isLearner) > 0:
		why := c.external().describeFirst("is a learner, and etcd accepts only one: remove it", isLearner)
		return stall(reasons.JoinUnsafe, "cannot join: "+why)
	case c.countExternal(isNotHealthy) > 0:
		return awaitExternal(c)
	}
	return takeStep(BeginJoin{}, reasons.Joining, "recording the external cluster and its members: "+memberNames(c.Join.External))
}

func stallIncompatible(refusal Refusal) (Decision, bool) {
	d, ok := stall(reasons.JoinUnsafe, "cannot join: "+refusal.String())
	d.Refusal = refusal
	if refusal.Invariant == invariantAddresses {
		d.Reason = reasons.JoinNotAllowed
	}
	return d, ok
}

func reportNoContact(c Cluster) (Decision, bool) {
	contact := c.Join.Contact
	message := "cannot read the member list of the external cluster: " + cmp.Or(contact.Message, "no member has returned it in time")
	if contact.Holds {
		return stall(contact.Reason, message)
	}
	return waitFor(reasons.OutsideUnreachable, message, progress.RetryDelay)
}

func awaitExternal(c Cluster) (Decision, bool) {
	down := c.external().membersThat(isNotHealthy)
	return waitFor(reasons.OutsideMemberDown, fmt.Sprintf("waiting until these external members are healthy, or removed from etcd: %s%s",
		memberNames(down), memberProblems(down)), progress.RetryDelay)
}

// reachExternal blocks later rules until the member list can be read. It finishes the join once no external member is listed.
func reachExternal(c Cluster) (Decision, bool) {
	switch {
	case c.HasMemberList && len(c.Join.External) == 0 && c.isInStage(JoinOwn):
		return takeStep(FinishJoin{}, reasons.Joined, "no external member is left: the join is complete, and spec.join can be removed")
	case c.HasMemberList:
		return noDecision()
	case mightServeUnseen(c):
		return reportNoContact(c)
	}
	return waitFor(reasons.QuorumLost, fmt.Sprintf("%d of %d voters are healthy: restart the others with their data. "+
		"If their data is lost, remove spec.join, and run %s%s", c.HealthyVoters(), c.Voters(), c.command("recover", "--force"),
		memberProblems(slices.Concat(c.Join.External, c.Members))), progress.RetryDelay)
}

// mightServeUnseen reports whether etcd may have a quorum that the operator cannot reach. A ready voter proves a quorum. A learner starts
// no election, so it never notices that the leader is gone: only its idle peer connections show that.
func mightServeUnseen(c Cluster) bool {
	if c.count(isVoter) == 0 {
		return !c.Join.CutOff
	}
	return c.count(func(m Member) bool { return isVoter(m) && m.Ready }) > 0
}

// reportLostMembership stalls if another tool has removed managed members from etcd. It would remove their replacements too.
func reportLostMembership(c Cluster) (Decision, bool) {
	removed := c.membersThat(func(m Member) bool { return isExpelled(m) && !m.ReplacementRequested })
	if len(removed) == 0 || c.isInStage(JoinLeave) {
		return noDecision()
	}
	return stall(reasons.JoinExpelled, fmt.Sprintf("another tool removed %s from etcd (the pre-upgrade Job of the Bitnami chart does this "+
		"on every helm upgrade): stop such upgrades and that Job, then annotate these EtcdMembers with "+
		"etcd-operator.cozystack.io/replace=true, or set spec.join.stage to Leave", memberNames(removed)))
}

// giveLeadershipBack transfers leadership to an external member if no managed member can keep it.
func giveLeadershipBack(c Cluster) (Decision, bool) {
	m, leads := c.firstMember(isLeader)
	_, hasSuccessor := NextLeader(c, m)
	external := c.external()
	external.SinceLastStep = c.SinceLastStep
	to, ok := NextLeader(external, Member{})
	leadStaysInside := !c.isInStage(JoinLeave) && (isStaying(m) || hasSuccessor)
	if !leads || !ok || leadStaysInside {
		return noDecision()
	}
	return askEtcd(MoveLeader{m.Ref(), to.Ref()}, reasons.MovingLeader,
		fmt.Sprintf("transferring leadership from %s back to the external member %s", m.Name, to.Name))
}

// withdrawMembers marks the managed members as leaving, one at a time. In stage Leave, it always returns a decision.
func withdrawMembers(c Cluster) (Decision, bool) {
	if !c.isInStage(JoinLeave) {
		return noDecision()
	}
	if c.countExternal(isVoter) == 0 {
		return stallWithoutExternal()
	}
	left := c.membersThat(func(m Member) bool { return isStaying(m) || isListedAsLeaving(m) })
	if len(left) == 0 {
		return waitFor(reasons.CleaningUp, "waiting until the Pods and volumes of the removed members are gone", progress.RetryDelay)
	}
	m := leastNeeded(left)
	if refusal := MayRemove(c, m); m.Role != Unlisted && !refusal.Allowed() {
		return waitForInvariant(reasons.RemovalRefused,
			fmt.Sprintf("cannot remove %s yet: %s%s", m.Name, refusal, memberProblems(c.Join.External)),
			refusal, progress.RetryDelay)
	}
	return takeStep(MarkLeaving{m.Name, reasons.Left, isVoter(m)}, reasons.Leaving, "spec.join.stage is Leave: removing "+m.Name)
}

func stallWithoutExternal() (Decision, bool) {
	return stall(reasons.NoOutsideMember, "no external voter is left, so only the managed members have the data: set spec.join.stage to Own")
}

// retireExternal removes stopped external members from etcd, and transfers leadership to a managed member.
func retireExternal(c Cluster) (Decision, bool) {
	if m, ok := c.external().firstMember(func(m Member) bool { return mayRetire(c, m).Allowed() }); ok {
		return askEtcd(Remove{m.Ref()}, reasons.RetiringMember, fmt.Sprintf("removing the external member %s from etcd: it has stopped", m.Name))
	}
	from, leads := c.external().firstMember(isLeader)
	to, ok := healthyVoterExcept(c, Member{}, func(m Member) bool { return isDurableVoter(m) && !isSettling(m) })
	if !leads || !ok || !checkInvariants(stageOwnInvariants, c, from).Allowed() {
		return noDecision()
	}
	return askEtcd(MoveLeader{from.Ref(), to.Ref()}, reasons.MovingLeader,
		fmt.Sprintf("transferring leadership from the external member %s to %s", from.Name, to.Name))
}

// followAsLearner keeps new members compatible with the external cluster, even if either side changes during the join.
func followAsLearner(c Cluster) (Decision, bool) {
	refusal := checkCompatibility(c)
	if d, ok := correctLearner(c, refusal.Allowed()); ok {
		return d, ok
	}
	switch {
	case c.isInStage(JoinLearn) && hasReachedStage(c):
		return waitFor(reasons.Learning, "a learner is replicating from the external cluster: "+adviceAfterLearning(c), progress.RepairDelay)
	case refusal.Allowed() || (c.count(isJoiner) == 0 && c.count(isStaying) >= c.Want):
		return noDecision()
	case refusal.Invariant == invariantAddresses: // DNS may still have the address of a Pod that has just restarted
		return waitForInvariant(reasons.JoinNotAllowed, "cannot join: "+refusal.String(), refusal, progress.RetryDelay)
	}
	return stallIncompatible(refusal)
}

func adviceAfterLearning(c Cluster) string {
	if down := c.external().membersThat(isNotHealthy); len(down) > 0 {
		return "before you continue, repair these external members: " + memberNames(down)
	}
	return "to continue, run etcd-migrate join with --finish. If you wrote spec.join yourself, set its stage to Vote"
}

// correctLearner removes a learner before it can raise NOSPACE, and updates it to the spec if the spec is compatible.
func correctLearner(c Cluster, isCompatible bool) (Decision, bool) {
	m, ok := c.firstMember(func(m Member) bool { return isLearner(m) && isStaying(m) })
	switch {
	case !ok:
	case m.Quota > 0 && !FitsQuota(c.DBSize, m.Quota):
		return takeStep(MarkLeaving{Name: m.Name, Reason: reasons.QuotaBelowDatabase}, reasons.Leaving,
			fmt.Sprintf("removing the learner %s: the database is close to its quota, and NOSPACE would block all writes", m.Name))
	case isCompatible && needsReplacement(m):
		return takeStep(MarkLeaving{Name: m.Name, Reason: reasons.Renewed}, reasons.Leaving,
			fmt.Sprintf("removing the learner %s: changing %s requires a new member", m.Name, m.ReplacementChanges))
	case isCompatible && needsRestart(m):
		return takeStep(UpdateMember{Name: m.Name}, reasons.UpdatingMember,
			fmt.Sprintf("restarting the learner %s to update its %s", m.Name, m.RestartChanges))
	}
	return noDecision()
}

// awaitStage reports what the join waits for once all managed members vote. It always returns a decision.
func awaitStage(c Cluster) (Decision, bool) {
	switch {
	case len(c.Join.External) == 0:
		return stallWithoutExternal()
	case len(c.Alarms) > 0:
		return stall(reasons.JoinUnsafe, "do not stop any external member: "+noAlarm(c, Member{}))
	case c.Join.Compared && c.isInStage(JoinOwn):
		return awaitStops(c)
	case othersAreHealthy(c, Member{}) != "":
		return awaitExternal(c)
	case c.Join.Compared:
		return waitFor(reasons.Voting,
			fmt.Sprintf("%d managed and %d external members are voting: move the clients to the new Service, then set spec.join.stage to Own",
				c.Want, len(c.Join.External)), progress.RepairDelay)
	case c.Join.Divergence != "":
		return stall(reasons.JoinUnsafe, "an external member has diverged from the majority: "+c.Join.Divergence+
			"; remove it from etcd, or set spec.join.stage to Leave")
	}
	return waitFor(reasons.AwaitingComparison, "waiting for a comparison to confirm that managed and external members have the same data; "+
		"see status.consistency", progress.RetryDelay)
}

func awaitStops(c Cluster) (Decision, bool) {
	if unhealthy := c.external().membersThat(isNotHealthy); len(unhealthy) > 0 {
		return waitFor(reasons.RetiringMember,
			"these external members will be removed once the leader cannot reach them either: "+memberNames(unhealthy)+
				memberProblems(unhealthy), progress.RetryDelay)
	}
	if refusal := MayStop(c, c.Join.External[0]); !refusal.Allowed() {
		return waitForInvariant(reasons.Joining, "do not stop any external member yet: "+refusal.String(), refusal, progress.RetryDelay)
	}
	return waitFor(reasons.AwaitingStop, "stop one of these external members, and keep its data: "+memberNames(c.Join.External),
		progress.RetryDelay)
}
