package plan

import (
	"fmt"

	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// joinNewMember takes the next step for a new member. It is added to etcd as a learner, gets the permission to start on an empty volume,
// gets the member list, starts, and is promoted once it has caught up. etcd accepts only one learner, so an existing learner comes first.
func joinNewMember(c Cluster) (Decision, bool) {
	if m, ok := c.firstMember(func(m Member) bool { return isJoiner(m) && m.Role == Learner }); ok {
		return bringUpMember(c, m)
	}
	m, ok := c.firstMember(isJoiner)
	if !ok {
		return noDecision()
	}
	if refusal := MayAdd(c, m); !refusal.Allowed() {
		return waitForInvariant(reasons.JoinRefused, fmt.Sprintf("cannot add %s yet: %s", m.Name, refusal), refusal, progress.RetryDelay)
	}
	return askEtcd(AddLearner{m.Name}, reasons.AddingLearner, fmt.Sprintf("adding %s to etcd as a learner", m.Name))
}

// bringUpMember takes the next step for the learner m, from the permission to start up to its promotion.
func bringUpMember(c Cluster, m Member) (Decision, bool) {
	if !m.StartGranted && !m.Recorded {
		return takeStep(GrantEmptyStart{m.Ref()}, reasons.AdmittingMember,
			fmt.Sprintf("etcd lists %s as a learner with ID %x: allowing it to start once on an empty volume", m.Name, m.ID))
	}
	if !m.Admitted {
		return takeStep(AdmitMember{m.Ref()}, reasons.AdmittingMember,
			fmt.Sprintf("etcd lists %s as a learner with ID %x: letting it start", m.Name, m.ID))
	}
	if d, ok := updateMemberList(c); ok {
		return d, ok
	}
	if !m.Responded() {
		return awaitStart(c, m)
	}
	if refusal := MayPromote(c, m); !refusal.Allowed() {
		reason := reasons.LearnerCatchingUp
		if m.CaughtUp {
			reason = reasons.PromotionRefused
		}
		message := fmt.Sprintf("cannot promote %s yet: %s", m.Name, refusal)
		down := c.membersThat(func(o Member) bool { return isVoter(o) && !isHealthyVoter(o) })
		if refusal.Invariant == "QuorumWithoutLearner" && len(down) > 0 { // this wait can be long, and hides the rules that name the voter
			return waitForInvariant(reason, fmt.Sprintf("%s; repair %s, or have it replaced with the annotation "+
				"etcd-operator.cozystack.io/replace%s", message, memberNames(down), memberProblems(down)), refusal, progress.RetryDelay)
		}
		return waitForInvariant(reason, message, refusal, etcdDelay)
	}
	return askEtcd(Promote{m.Ref()}, reasons.PromotingLearner, fmt.Sprintf("promoting %s, which has caught up", m.Name))
}

// updateMemberList gives a learner that has not started the current member list. With the old one, etcd would not let it join.
func updateMemberList(c Cluster) (Decision, bool) {
	m, ok := c.firstMember(func(m Member) bool { return isLearner(m) && isStaying(m) && m.Admitted && m.ListOutdated })
	if !ok {
		return noDecision()
	}
	return takeStep(AdmitMember{m.Ref()}, reasons.AdmittingMember,
		fmt.Sprintf("%s has not started yet: updating its initial member list", m.Name))
}

// awaitStart waits for a learner to start. If its process runs without responding, the operator writes one more Raft entry (Nudge). A
// learner that has received more than 5000 entries in a snapshot counts them as applied, and serves, only after it sees another entry
// (etcd: maxGapBetweenApplyAndCommitIndex).
func awaitStart(c Cluster, m Member) (Decision, bool) {
	message := fmt.Sprintf("waiting until the learner %s has started%s%s", m.Name, memberProblems([]Member{m}), c.quotaAdvice(m))
	if m.SilentFor < progress.RepairDelay {
		return waitFor(reasons.LearnerStarting, message, etcdDelay)
	}
	d, ok := askEtcd(Nudge{m.Ref()}, reasons.LearnerStarting, message)
	d.RequeueAfter = progress.RetryDelay
	return d, ok
}

// growCluster creates an EtcdMember if the cluster has fewer members than desired, not counting those that leave or are being replaced.
func growCluster(c Cluster) (Decision, bool) {
	pending := c.count(isReplacementPending)
	have := c.count(isStaying) - pending
	refusal := MayAdd(c, Member{})
	awaitsRemoval := pending > 0 && !refusal.Allowed()
	awaitsRestart := pending == 0 && isOnlyVoterRestarting(c)
	if have >= c.Want || awaitsRemoval || awaitsRestart {
		return noDecision()
	}
	if !refusal.Allowed() {
		return waitForInvariant(reasons.GrowRefused,
			fmt.Sprintf("the cluster has %d of %d members, but cannot add one yet: %s", have, c.Want, refusal), refusal, progress.RetryDelay)
	}
	if m, ok := c.firstMember(isReplacementPending); ok {
		return takeStep(c.newMember(), reasons.ReplacingMember, fmt.Sprintf("creating a member to replace %s", m.Name))
	}
	return takeStep(c.newMember(), reasons.Growing, fmt.Sprintf("the cluster has %d of %d members: creating one", have, c.Want))
}

// isOnlyVoterRestarting reports whether the only voter is about to restart. No member is added until then: a learner could not reach the
// voter under a new peer URL, and the voter must not stop while a learner joins.
func isOnlyVoterRestarting(c Cluster) bool {
	return c.Voters() == 1 && c.count(func(m Member) bool { return isPeerURLChanging(m) || (isRestartImminent(m) && m.Healthy()) }) > 0
}

// IsCaughtUp reports whether a learner that has applied the Raft log up to an index is close enough to the leader's last index to be
// promoted. It is stricter than etcd, which requires 90 % of the leader's index (isLearnerReady).
func IsCaughtUp(applied, leader uint64) bool {
	return applied+maxLag >= leader && applied*10 >= leader*9
}
