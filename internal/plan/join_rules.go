package plan

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

type (
	// BeginJoin records the ID of the running cluster and its members in status.
	BeginJoin struct{}
	// FinishJoin records in status that no outside member is left. From then on the cluster is an ordinary one.
	FinishJoin struct{}
)

func (BeginJoin) step()  {}
func (FinishJoin) step() {}

// ifSpecFits holds a rule back during a join while the settings of the spec may harm the running cluster.
func ifSpecFits(decide func(Cluster) (Decision, bool)) func(Cluster) (Decision, bool) {
	return func(c Cluster) (Decision, bool) {
		if c.Join != nil && (len(c.Join.Versions) == 0 || !checkFit(c).Allowed()) {
			return noDecision()
		}
		return decide(c)
	}
}

// enterCluster checks the running cluster before the first change, and records it.
func enterCluster(c Cluster) (Decision, bool) {
	switch {
	case c.isInStage(JoinLeave) && HasReachedStage(c):
		return waitFor(reasons.Left, "etcd lists none of the operator's members: delete this EtcdCluster", progress.IdleDelay)
	case c.isFormed():
		return noDecision()
	case !c.Listed:
		return reportNoContact(c)
	case len(c.Members)+len(c.Orphans) > 0:
		return takeStep(BeginJoin{}, reasons.Recording, "recording the joined cluster again: the status has lost it")
	}
	switch refusal := checkFit(c); {
	case !refusal.Allowed():
		return stallForFit(refusal)
	case c.Join.Mismatch != "":
		return stall(reasons.JoinUnsafe, "no member joins: "+c.Join.Mismatch)
	case c.countOutside(isLearner) > 0:
		return stall(reasons.JoinUnsafe, "no member joins: "+c.outside().blame("is a learner, and etcd accepts only one: remove it", isLearner))
	case c.countOutside(isNotHealthy) > 0:
		return awaitOutside(c)
	}
	return takeStep(BeginJoin{}, reasons.Joining, "recording the running cluster and its members: "+memberNames(c.Join.Outside))
}

func stallForFit(refusal Refusal) (Decision, bool) {
	d, ok := stall(reasons.JoinUnsafe, "no member joins: "+refusal.String())
	d.Refusal = refusal
	if refusal.Invariant == invariantAddresses {
		d.Reason = reasons.JoinNotAllowed
	}
	return d, ok
}

func reportNoContact(c Cluster) (Decision, bool) {
	contact := c.Join.Contact
	message := "cannot read the member list of the running cluster: " + cmp.Or(contact.Message, "no member has returned it in time")
	if contact.Holds {
		return stall(contact.Reason, message)
	}
	return waitFor(reasons.OutsideUnreachable, message, progress.RetryDelay)
}

func awaitOutside(c Cluster) (Decision, bool) {
	down := c.outside().membersThat(isNotHealthy)
	return waitFor(reasons.OutsideMemberDown, fmt.Sprintf("waiting until these outside members are healthy, or removed from etcd: %s%s",
		memberNames(down), memberProblems(down)), progress.RetryDelay)
}

// reachOutside holds the later rules back without a member list, and ends the join when that list has no outside member.
func reachOutside(c Cluster) (Decision, bool) {
	switch {
	case c.Listed && len(c.Join.Outside) == 0 && c.isInStage(JoinOwn):
		return takeStep(FinishJoin{}, reasons.Joined, "no outside member is left: the join is complete, and spec.join can be removed")
	case c.Listed:
		return noDecision()
	case mayServeUnseen(c):
		return reportNoContact(c)
	}
	return waitFor(reasons.QuorumLost, fmt.Sprintf("%d of %d voters are healthy: start the others again, with their data. If that is "+
		"gone, remove spec.join, and run kubectl etcd recover with --force%s",
		c.HealthyVoters(), c.Voters(), memberProblems(slices.Concat(c.Join.Outside, c.Members))), progress.RetryDelay)
}

// mayServeUnseen reports whether etcd may have a quorum that the operator does not reach. A voter is ready only with a quorum. A learner
// starts no election, so it never notices that the leader is gone: only its silent connections show that.
func mayServeUnseen(c Cluster) bool {
	if c.count(isVoter) == 0 {
		return !c.Join.CutOff
	}
	return c.count(func(m Member) bool { return isVoter(m) && m.Ready }) > 0
}

// reportLostPlace stalls if others have removed the operator's members. They would remove new ones too.
func reportLostPlace(c Cluster) (Decision, bool) {
	removed := c.membersThat(func(m Member) bool { return isExpelled(m) && !m.ReplacementRequested })
	if len(removed) == 0 || c.isInStage(JoinLeave) {
		return noDecision()
	}
	return stall(reasons.JoinExpelled, fmt.Sprintf("others have removed %s from etcd, as the pre-upgrade Job of the Bitnami chart does at each "+
		"helm upgrade: stop such upgrades and that Job, then annotate these EtcdMembers with "+
		"etcd-operator.cozystack.io/replace=true, or set spec.join.stage to Leave", memberNames(removed)))
}

// giveLeadBack moves leadership to an outside member if none of the operator's members can keep it.
func giveLeadBack(c Cluster) (Decision, bool) {
	m, leads := c.firstMember(isLeader)
	_, hasSuccessor := NextLeader(c, m)
	outside := c.outside()
	outside.SinceLastStep = c.SinceLastStep
	to, ok := NextLeader(outside, Member{})
	leadStaysInside := !c.isInStage(JoinLeave) && (isStaying(m) || hasSuccessor)
	if !leads || !ok || leadStaysInside {
		return noDecision()
	}
	return askEtcd(MoveLeader{m.Ref(), to.Ref()}, reasons.MovingLeader,
		fmt.Sprintf("moving leadership from %s back to the outside member %s", m.Name, to.Name))
}

// withdrawMembers marks one member after the other as leaving. In the stage Leave, it always decides.
func withdrawMembers(c Cluster) (Decision, bool) {
	if !c.isInStage(JoinLeave) {
		return noDecision()
	}
	if c.countOutside(isVoter) == 0 {
		return stallWithoutOutside()
	}
	left := c.membersThat(func(m Member) bool { return isStaying(m) || isListedAsLeaving(m) })
	if len(left) == 0 {
		return waitFor(reasons.CleaningUp, "waiting until the Pods and volumes of the removed members are gone", progress.RetryDelay)
	}
	m := leastNeeded(left)
	if refusal := MayRemove(c, m); m.Role != Unlisted && !refusal.Allowed() {
		return waitForInvariant(reasons.RemovalRefused, fmt.Sprintf("cannot remove %s yet: %s%s", m.Name, refusal, memberProblems(c.Join.Outside)),
			refusal, progress.RetryDelay)
	}
	return takeStep(MarkLeaving{m.Name, reasons.Left, isVoter(m)}, reasons.Leaving, "the stage is Leave: removing "+m.Name)
}

func stallWithoutOutside() (Decision, bool) {
	return stall(reasons.NoOutsideMember, "no outside voter is left, so only the operator's members have the data: set spec.join.stage to Own")
}

// retireOutside takes the lead, and removes the outside members that have stopped.
func retireOutside(c Cluster) (Decision, bool) {
	if m, ok := c.outside().firstMember(func(m Member) bool { return mayRetire(c, m).Allowed() }); ok {
		return askEtcd(Remove{m.Ref()}, reasons.RetiringMember, fmt.Sprintf("removing the outside member %s from etcd: it has stopped", m.Name))
	}
	from, leads := c.outside().firstMember(isLeader)
	to, ok := healthyVoterExcept(c, Member{}, func(m Member) bool { return isProvenVoter(m) && !isSettling(m) })
	if !leads || !ok || !checkInvariants(ownInvariants, c, from).Allowed() {
		return noDecision()
	}
	return askEtcd(MoveLeader{from.Ref(), to.Ref()}, reasons.MovingLeader,
		fmt.Sprintf("moving leadership from the outside member %s to %s", from.Name, to.Name))
}

// keepLearner keeps new members harmless, also while the spec or the running cluster changes.
func keepLearner(c Cluster) (Decision, bool) {
	refusal := checkFit(c)
	if d, ok := correctLearner(c, refusal.Allowed()); ok {
		return d, ok
	}
	switch {
	case c.isInStage(JoinLearn) && HasReachedStage(c):
		return waitFor(reasons.Learning, "a learner follows the running cluster: "+adviceAfterLearning(c), progress.RepairDelay)
	case refusal.Allowed() || (c.count(isJoiner) == 0 && c.count(isStaying) >= c.Want):
		return noDecision()
	case refusal.Invariant == invariantAddresses: // DNS may still have the address of a Pod that has just restarted
		return waitForInvariant(reasons.JoinNotAllowed, "no member joins: "+refusal.String(), refusal, progress.RetryDelay)
	}
	return stallForFit(refusal)
}

func adviceAfterLearning(c Cluster) string {
	if down := c.outside().membersThat(isNotHealthy); len(down) > 0 {
		return "before you go on, repair these outside members: " + memberNames(down)
	}
	return "to go on, run etcd-migrate join with --finish. If you wrote spec.join yourself, set its stage to Vote"
}

// correctLearner removes a learner before it can raise NOSPACE, and gives it the settings of the spec if those fit.
func correctLearner(c Cluster, fits bool) (Decision, bool) {
	m, ok := c.firstMember(func(m Member) bool { return isLearner(m) && isStaying(m) })
	switch {
	case !ok:
	case m.Quota > 0 && !FitsQuota(c.DBSize, m.Quota):
		return takeStep(MarkLeaving{Name: m.Name, Reason: reasons.QuotaBelowDatabase}, reasons.Leaving,
			fmt.Sprintf("removing the learner %s: the database nears its quota, at which all writes would stop", m.Name))
	case fits && needsReplacement(m):
		return takeStep(MarkLeaving{Name: m.Name, Reason: reasons.Renewed}, reasons.Leaving,
			fmt.Sprintf("removing the learner %s: only a new one can have the new %s", m.Name, m.NeedsReplacement))
	case fits && needsRestart(m):
		return takeStep(UpdateMember{Name: m.Name}, reasons.UpdatingMember,
			fmt.Sprintf("restarting the learner %s to update its %s", m.Name, m.NeedsRestart))
	}
	return noDecision()
}

// awaitStage says what the join waits for once all of the operator's members vote. It always decides.
func awaitStage(c Cluster) (Decision, bool) {
	switch {
	case len(c.Join.Outside) == 0:
		return stallWithoutOutside()
	case len(c.Alarms) > 0:
		return stall(reasons.JoinUnsafe, "no outside member may stop: "+noAlarm(c, Member{}))
	case c.Join.Compared && c.isInStage(JoinOwn):
		return awaitStops(c)
	case othersAreHealthy(c, Member{}) != "":
		return awaitOutside(c)
	case c.Join.Compared:
		return waitFor(reasons.Voting, fmt.Sprintf("%d members vote beside %d outside members: move the clients, and set spec.join.stage to Own",
			c.Want, len(c.Join.Outside)), progress.RepairDelay)
	case c.Join.Diverged != "":
		return stall(reasons.JoinUnsafe, "an outside member has other data than the majority: "+c.Join.Diverged+
			"; remove it from etcd, or set spec.join.stage to Leave")
	}
	return waitFor(reasons.AwaitingComparison, "waiting until a comparison finds the same data on both sides; see status.consistency", progress.RetryDelay)
}

func awaitStops(c Cluster) (Decision, bool) {
	if silent := c.outside().membersThat(isNotHealthy); len(silent) > 0 {
		return waitFor(reasons.RetiringMember, "these outside members are removed once the leader no longer hears from them: "+memberNames(silent)+
			memberProblems(silent), progress.RetryDelay)
	}
	if refusal := MayStop(c, c.Join.Outside[0]); !refusal.Allowed() {
		return waitForInvariant(reasons.Joining, "no outside member may stop yet: "+refusal.String(), refusal, progress.RetryDelay)
	}
	return waitFor(reasons.AwaitingStop, "stop one of these outside members, and keep its data: "+memberNames(c.Join.Outside), progress.RetryDelay)
}
