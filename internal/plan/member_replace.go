package plan

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

const (
	// addFirstFrom is the number of voters from which a new member joins before the broken voter is removed. With fewer, etcd refuses to
	// add a member while one is down (mayAddMember).
	addFirstFrom = 5
	// learnerTimeout and learnerRate limit how long a learner may take to catch up: one minute, plus the time to transfer the database at
	// learnerRate bytes per second. Over a slow network, another learner would not be faster.
	learnerTimeout = time.Minute
	learnerRate    = 1_000_000
	// unschedulableTimeout is how long a new member may be unschedulable before a healthy one is removed to free capacity.
	unschedulableTimeout = 3 * time.Minute
)

// startTimeout is how much longer it may take if its process started late, for example because its image was pulled slowly.
const startTimeout = 10 * time.Minute

// replacementPace is the minimum time between the starts of two replacements if the cause may be in the environment.
const replacementPace = time.Minute

// replaceLost continues the replacements that the status records, and then records the next one. A member that must not be removed yet
// does not block others. For example, one of three members is healthy but has to be replaced on request, and another one has lost its
// data. Then the member without data is replaced first.
func replaceLost(c Cluster) (Decision, bool) {
	for _, m := range c.membersThat(isReplacementPending) {
		if d, ok := startRemoval(c, m); ok {
			return d, ok
		}
	}
	m, reason, ok := nextLost(c)
	if !ok || !mayStartReplacement(c, m).Allowed() {
		return noDecision()
	}
	return takeStep(RecordReplacement{m.Name, reason}, reasons.ReplacingMember,
		fmt.Sprintf("%s has to be replaced: %s", m.Name, replacementReason(c, m)))
}

// startRemoval marks a member with a recorded replacement as leaving, unless the new member has to join first.
func startRemoval(c Cluster, m Member) (Decision, bool) {
	if (m.Role != Unlisted && !MayRemove(c, m).Allowed()) || replacementFirst(c, m) {
		return noDecision()
	}
	reason := cmp.Or(lossReason(c, m), reasons.LearnerStuck)
	return takeStep(MarkLeaving{m.Name, reason, m.RecordedVoter && !isMoving(m)}, reasons.ReplacingMember,
		fmt.Sprintf("removing %s to replace it: %s", m.Name, replacementReason(c, m)))
}

// replacementFirst reports whether m stays for now, so that a new member joins first.
func replacementFirst(c Cluster, m Member) bool { return keepsTolerance(c, m) || awaitsNewMember(c, m) }

// keepsTolerance reports whether the voter m stays until its replacement votes. With three replicas, adding first gives four voters, which
// tolerate a failure. Removing first gives two, which do not. This applies only while all voters serve: with one of them down, a fourth
// voter would only raise the quorum.
func keepsTolerance(c Cluster, m Member) bool {
	serving := c.count(func(o Member) bool { return isHealthyVoter(o) && isUseful(o) && isStaying(o) })
	joiner, joining := c.firstMember(isJoiningReplacement)
	allServe := serving == c.Voters()
	blocksSuccessor := joining && mustMakeRoom(c, joiner, m)
	return isVoter(m) && allServe && serving <= c.Want && !blocksSuccessor
}

// awaitsNewMember reports whether the voter m stays until a new member is ready for its promotion.
//
//   - A healthy voter stays, for example if a user requested its replacement.
//   - A broken voter stays only in a cluster of five or more, and only with an etcd that adds a member while one is down. Otherwise the
//     broken one is removed first.
//   - While another member is leaving, m does not stay, because no member can join until the leaving one is gone. The exception is
//     a member that moves to another node: it stays and waits.
func awaitsNewMember(c Cluster, m Member) bool {
	_, leaving := c.firstMember(isListedAsLeaving)
	switch {
	case isMoving(m) && (leaving || (!isUseful(m) && !enoughVotersRemain(c))):
		return true
	case hasDiverged(m) && m.Leader(): // the new member would copy its data
		return false
	case m.Role != Voter || (!c.mayAddDespiteBrokenVoter() && !isUseful(m)) || leaving:
		return false
	}
	joiner, ok := c.firstMember(isJoiningReplacement)
	if !ok {
		return c.count(isStaying)-c.count(isReplacementPending) < c.Want && MayAdd(c, Member{}).Allowed()
	}
	return shouldAwaitJoiner(c, joiner, m)
}

// mayAddDespiteBrokenVoter reports whether a new member may join while a broken voter is still listed. A ready spare has joined already.
func (c Cluster) mayAddDespiteBrokenVoter() bool {
	return c.Voters() >= addFirstFrom && !c.Spare.IsReady() && quorumWithoutLearner(c, Member{}) == ""
}

// isListedAsLeaving reports whether m has to leave, and etcd still lists it.
func isListedAsLeaving(m Member) bool { return m.Leaving() && m.Role != Unlisted }

// isJoiningReplacement reports whether m is joining, and is not itself being replaced.
func isJoiningReplacement(m Member) bool { return isJoiner(m) && !isReplacementPending(m) }

// enoughVotersRemain reports whether enough voters remain without those that are being replaced.
func enoughVotersRemain(c Cluster) bool {
	return c.count(func(m Member) bool { return isVoter(m) && isStaying(m) && !isReplacementPending(m) }) >= c.Want
}

// shouldAwaitJoiner reports whether m still has to stay although joiner has begun to join. If m still serves, it stays until joiner can
// vote. If m is broken, it leaves as soon as something keeps joiner from becoming a voter, because m itself may be the obstacle.
func shouldAwaitJoiner(c Cluster, joiner, m Member) bool {
	switch {
	case joiner.Lost, isLearnerStuck(c, joiner):
		return isUseful(m) // the joiner itself is replaced first
	case joiner.Role == Learner && isUseful(m):
		return c.Voters() <= 2 || (!MayPromote(c, joiner).Allowed() && !mustMakeRoom(c, joiner, m))
	case joiner.Role == Learner:
		return !MayPromote(c, joiner).Allowed() && joiner.LossReason == "" && !lacksPodForLong(c, joiner)
	}
	return MayAdd(c, joiner).Allowed()
}

// mustMakeRoom reports whether the healthy voter m must leave first, because no node or Pod quota has capacity for joiner. That needs three
// or more voters, so that the others keep a majority. It does not help if m's node is cordoned, or if a quota rejects the new PVC: m's PVC
// is retained and still counts.
//
// An unscheduled Pod counts only after unschedulableTimeout, and not while a node or its volume is being provisioned.
func mustMakeRoom(c Cluster, joiner, m Member) bool {
	lasts := (joiner.UnreadyFor >= unschedulableTimeout && !joiner.Pending) || joiner.PodRefusedFor > 0
	freesRoom := !joiner.LacksVolumeQuota && !isMoving(m) && m.Cordoned != Yes
	return joiner.LacksCapacity && lasts && freesRoom && c.Voters() >= 3
}

// isUseful reports whether m is healthy and has its data, so that it can serve the cluster until it is replaced.
func isUseful(m Member) bool { return m.Healthy() && !m.DataLost() }

// nextLost finds the member to replace next, and the reason. It prefers a member whose replacement may start now. While another member is
// joining, it chooses no voter, unless the promotion has to wait for that. It skips leaving members: removeLeaving removes them.
func nextLost(c Cluster) (Member, string, bool) {
	isAwaited := c.count(func(m Member) bool { return isReplacementPending(m) && replacementFirst(c, m) }) > 0
	joining := (isJoinProgressing(c) || isAwaited) && quorumWithoutLearner(c, Member{}) == ""
	lost := c.membersThat(func(m Member) bool {
		if m.Leaving() || isReplacementPending(m) {
			return false
		}
		awaitsJoiner := m.Role == Voter && joining
		return isLearnerStuck(c, m) || (isLost(m) && !awaitsJoiner)
	})
	for _, m := range lost {
		if mayStartReplacement(c, m).Allowed() {
			return m, lossReason(c, m), true
		}
	}
	if len(lost) == 0 {
		return Member{}, "", false
	}
	if i := slices.IndexFunc(lost, hasDiverged); i >= 0 { // it blocks requested replacements, so report it first
		return lost[i], lossReason(c, lost[i]), true
	}
	return lost[0], lossReason(c, lost[0]), true
}

// lossReason returns why m is replaced. A request is the reason only if there is no other one.
func lossReason(c Cluster, m Member) string {
	switch {
	case isLearnerStuck(c, m):
		return reasons.LearnerStuck
	case m.ReplacementRequested && !m.Lost:
		return reasons.Requested
	case isMoving(m):
		return m.MoveReason
	}
	return m.LossReason
}

// isJoinProgressing reports whether a member is joining without an obstacle. A joining member that has an obstacle must not delay
// replacements: for example, it may need the node of a lost member.
func isJoinProgressing(c Cluster) bool {
	m, ok := c.firstMember(func(m Member) bool { return isJoiner(m) && m.LossReason == "" })
	switch {
	case !ok:
		return false
	case m.Role == Unlisted:
		return MayAdd(c, m).Allowed()
	case lacksPodForLong(c, m):
		return false
	}
	return !m.CaughtUp || MayPromote(c, m).Allowed()
}

// lacksPodForLong reports whether the learner m has had no running Pod for so long that others no longer wait for it.
func lacksPodForLong(c Cluster, m Member) bool {
	return m.Role == Learner && (m.Stopped() || m.Pending) && c.SinceLastStep >= startTimeout
}

// isLearnerStuck reports whether a learner has failed to start or to catch up for longer than the size of the database explains. The time
// before it could start does not count.
func isLearnerStuck(c Cluster, m Member) bool {
	isReadyToVote := m.Healthy() && m.CaughtUp && m.EndOverdueFor < terminationTimeout
	if m.Role != Learner || m.Leaving() || !m.Admitted || isWorthWaitingFor(m) || isReadyToVote {
		return false
	}
	timeout := learnerTimeout + time.Duration(c.DBSize/learnerRate)*time.Second
	if m.LossReason == "" && m.UpFor < timeout {
		timeout += startTimeout
	}
	return min(c.SinceLastStep, max(m.UpFor, m.UnreadyFor)) >= timeout
}

// isWorthWaitingFor reports whether replacing the learner m is pointless, because the next one would have the same problem. A node that is
// down is no such problem: the next learner is scheduled elsewhere.
func isWorthWaitingFor(m Member) bool {
	return (m.RecoversItself && !isOnUnreachableNode(m)) || isStillProvisioning(m) || m.AccessDenied()
}

// mayStartReplacement decides whether the replacement of m may be recorded now.
func mayStartReplacement(c Cluster, m Member) Refusal {
	lastOne := c.Voters() == 1 && isUseful(m) // the new member joins first
	if refusal := MayRemove(c, m); m.Role != Unlisted && !lastOne && !refusal.Allowed() {
		return refusal
	}
	return cmp.Or(mayStartAnother(c, m), checkReplacementSlot(c, m))
}

// awaitReplacement reports why a lost member is not replaced yet. It comes after all steps that are possible anyway.
func awaitReplacement(c Cluster) (Decision, bool) {
	if m, ok := c.firstMember(func(m Member) bool { return isReplacementPending(m) && !isMoving(m) }); ok {
		refusal := cmp.Or(MayRemove(c, m), MayAdd(c, Member{}))
		return waitForInvariant(reasons.ReplacementRefused,
			fmt.Sprintf("%s has to be replaced (%s), but cannot be removed yet: %s", m.Name, replacementReason(c, m), refusal), refusal,
			progress.RetryDelay)
	}
	m, _, ok := nextLost(c)
	if !ok {
		return noDecision()
	}
	refusal := mayStartReplacement(c, m)
	message := fmt.Sprintf("%s has to be replaced (%s), but the replacement is blocked: %s", m.Name, replacementReason(c, m), refusal)
	switch refusal.Invariant {
	case "PeopleDecide":
		d, ok := stall(reasons.ReplacementManual, message)
		d.Refusal = refusal
		return d, ok
	case dataCompared:
		return waitForInvariant(reasons.AwaitingComparison, message, refusal, progress.RetryDelay)
	case fleetLimit:
		return waitForInvariant(reasons.AwaitingTurn, message, refusal, progress.IdleDelay)
	case "ReplacementBudget":
		return waitForInvariant(reasons.ReplacementBudgetSpent, message, refusal, progress.RepairDelay)
	}
	return waitForInvariant(reasons.ReplacementRefused, message, refusal, progress.RetryDelay)
}

// problemRequested is the Problem of a member that has not failed, but whose replacement was requested.
const problemRequested = reasons.Requested + ": a user has asked for its replacement"

// replacementReason returns why m is replaced, for messages.
func replacementReason(c Cluster, m Member) string {
	switch {
	case m.Problem != "" && !m.OnlyRequested:
		return m.Problem
	case isLearnerStuck(c, m), isLearner(m) && m.ReplacementRecorded && m.LossReason == "" && !m.ReplacementRequested:
		return "the learner has not caught up in time"
	case m.ReplacementRequested:
		return "its EtcdMember has the annotation etcd-operator.cozystack.io/replace"
	case isMoving(m):
		return moveReason(c, m, m.MoveReason)
	}
	return m.LossReason
}
