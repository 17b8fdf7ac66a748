package lifecycle

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/plan/safety"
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
	// UnschedulableTimeout is how long a new member may be unschedulable before a healthy one is removed to free capacity.
	UnschedulableTimeout = 3 * time.Minute
)

// ReplaceLost continues the replacements that the status records, and then records the next one. A member that must not be removed yet
// does not block others. For example, one of three members is healthy but has to be replaced on request, and another one has lost its
// data. Then the member without data is replaced first.
func ReplaceLost(c model.Cluster) (model.Decision, bool) {
	for _, m := range c.MembersThat(model.IsReplacementPending) {
		if d, ok := startRemoval(c, m); ok {
			return d, ok
		}
	}
	m, reason, ok := nextLost(c)
	if !ok || !mayStartReplacement(c, m).Allowed() {
		return model.NoDecision()
	}
	return model.TakeStep(model.RecordReplacement{Name: m.Name, Reason: reason}, reasons.ReplacingMember,
		fmt.Sprintf("%s has to be replaced: %s", m.Name, replacementReason(c, m)))
}

// startRemoval marks a member with a recorded replacement as leaving, unless the new member has to join first.
func startRemoval(c model.Cluster, m model.Member) (model.Decision, bool) {
	if (m.Role != model.Unlisted && !safety.MayRemove(c, m).Allowed()) || replacementFirst(c, m) {
		return model.NoDecision()
	}
	reason := cmp.Or(lossReason(c, m), reasons.LearnerStuck)
	return model.TakeStep(model.MarkLeaving{Name: m.Name, Reason: reason, Keep: m.RecordedVoter && !model.IsMoving(m)},
		reasons.ReplacingMember,
		fmt.Sprintf("removing %s to replace it: %s", m.Name, replacementReason(c, m)))
}

// replacementFirst reports whether m stays for now, so that a new member joins first.
func replacementFirst(c model.Cluster, m model.Member) bool {
	return keepsTolerance(c, m) || awaitsNewMember(c, m)
}

// keepsTolerance reports whether the voter m stays until its replacement votes. With three replicas, adding first gives four voters, which
// tolerate a failure. Removing first gives two, which do not. This applies only while all voters serve: with one of them down, a fourth
// voter would only raise the quorum.
func keepsTolerance(c model.Cluster, m model.Member) bool {
	serving := c.Count(func(o model.Member) bool { return model.IsHealthyVoter(o) && model.IsUseful(o) && model.IsStaying(o) })
	joiner, joining := c.FirstMember(isJoiningReplacement)
	allServe := serving == c.Voters()
	blocksSuccessor := joining && mustMakeRoom(c, joiner, m)
	return model.IsVoter(m) && allServe && serving <= c.Want && !blocksSuccessor
}

// awaitsNewMember reports whether the voter m stays until a new member is ready for its promotion.
//
//   - A healthy voter stays, for example if a user requested its replacement.
//   - A broken voter stays only in a cluster of five or more, and only with an etcd that adds a member while one is down. Otherwise the
//     broken one is removed first.
//   - While another member is leaving, m does not stay, because no member can join until the leaving one is gone. The exception is
//     a member that moves to another node: it stays and waits.
func awaitsNewMember(c model.Cluster, m model.Member) bool {
	_, leaving := c.FirstMember(model.IsListedAsLeaving)
	switch {
	case model.IsMoving(m) && (leaving || (!model.IsUseful(m) && !enoughVotersRemain(c))):
		return true
	case model.HasDiverged(m) && m.Leader(): // the new member would copy its data
		return false
	case m.Role != model.Voter || (!mayAddDespiteBrokenVoter(c) && !model.IsUseful(m)) || leaving:
		return false
	}
	joiner, ok := c.FirstMember(isJoiningReplacement)
	if !ok {
		return c.Count(model.IsStaying)-c.Count(model.IsReplacementPending) < c.Want && safety.MayAdd(c, model.Member{}).Allowed()
	}
	return shouldAwaitNewMember(c, joiner, m)
}

// mayAddDespiteBrokenVoter reports whether a new member may join while a broken voter is still listed. A ready spare has joined already.
func mayAddDespiteBrokenVoter(c model.Cluster) bool {
	return c.Voters() >= addFirstFrom && !c.Spare.IsReady() && safety.PromotionQuorumObstacle(c, model.Member{}) == ""
}

// isJoiningReplacement reports whether m is joining, and is not itself being replaced.
func isJoiningReplacement(m model.Member) bool {
	return model.IsNewMember(m) && !model.IsReplacementPending(m)
}

// enoughVotersRemain reports whether enough voters remain without those that are being replaced.
func enoughVotersRemain(c model.Cluster) bool {
	return c.Count(func(m model.Member) bool {
		return model.IsVoter(m) && model.IsStaying(m) && !model.IsReplacementPending(m)
	}) >= c.Want
}

// shouldAwaitNewMember reports whether m still has to stay although joiner has begun to join. If m still serves, it stays until joiner can
// vote. If m is broken, it leaves as soon as something keeps joiner from becoming a voter, because m itself may be the obstacle.
func shouldAwaitNewMember(c model.Cluster, joiner, m model.Member) bool {
	switch {
	case joiner.Lost, isLearnerStuck(c, joiner):
		return model.IsUseful(m) // the joiner itself is replaced first
	case joiner.Role == model.Learner && model.IsUseful(m):
		return c.Voters() <= 2 || (!safety.MayPromote(c, joiner).Allowed() && !mustMakeRoom(c, joiner, m))
	case joiner.Role == model.Learner:
		return !safety.MayPromote(c, joiner).Allowed() && joiner.LossReason == "" && !lacksPodForLong(c, joiner)
	}
	return safety.MayAdd(c, joiner).Allowed()
}

// mustMakeRoom reports whether the healthy voter m must leave first, because no node or Pod quota has capacity for joiner. That needs three
// or more voters, so that the others keep a majority. It does not help if m's node is cordoned, or if a quota rejects the new PVC: m's PVC
// is retained and still counts.
//
// An unscheduled Pod counts only after UnschedulableTimeout, and not while a node or its volume is being provisioned.
func mustMakeRoom(c model.Cluster, joiner, m model.Member) bool {
	lasts := (joiner.UnreadyFor >= UnschedulableTimeout && !joiner.Pending) || joiner.PodRefusedFor > 0
	freesRoom := !joiner.LacksVolumeQuota && !model.IsMoving(m) && m.Cordoned != model.Yes
	return joiner.LacksCapacity && lasts && freesRoom && c.Voters() >= 3
}

// nextLost finds the member to replace next, and the reason. It prefers a member whose replacement may start now. While another member is
// joining, it chooses no voter, unless the promotion has to wait for that. It skips leaving members: RemoveLeaving removes them.
func nextLost(c model.Cluster) (model.Member, string, bool) {
	isAwaited := c.Count(func(m model.Member) bool { return model.IsReplacementPending(m) && replacementFirst(c, m) }) > 0
	joining := (isJoinProgressing(c) || isAwaited) && safety.PromotionQuorumObstacle(c, model.Member{}) == ""
	lost := c.MembersThat(func(m model.Member) bool {
		if m.Leaving() || model.IsReplacementPending(m) {
			return false
		}
		awaitsNewMember := m.Role == model.Voter && joining
		return isLearnerStuck(c, m) || (model.IsLost(m) && !awaitsNewMember)
	})
	for _, m := range lost {
		if mayStartReplacement(c, m).Allowed() {
			return m, lossReason(c, m), true
		}
	}
	if len(lost) == 0 {
		return model.Member{}, "", false
	}
	if i := slices.IndexFunc(lost, model.HasDiverged); i >= 0 { // it blocks requested replacements, so report it first
		return lost[i], lossReason(c, lost[i]), true
	}
	return lost[0], lossReason(c, lost[0]), true
}

// lossReason returns why m is replaced. A request is the reason only if there is no other one.
func lossReason(c model.Cluster, m model.Member) string {
	switch {
	case isLearnerStuck(c, m):
		return reasons.LearnerStuck
	case m.ReplacementRequested && !m.Lost:
		return reasons.Requested
	case model.IsMoving(m):
		return m.MoveReason
	}
	return m.LossReason
}

// isJoinProgressing reports whether a member is joining without an obstacle. A joining member that has an obstacle must not delay
// replacements: for example, it may need the node of a lost member.
func isJoinProgressing(c model.Cluster) bool {
	m, ok := c.FirstMember(func(m model.Member) bool { return model.IsNewMember(m) && m.LossReason == "" })
	switch {
	case !ok:
		return false
	case m.Role == model.Unlisted:
		return safety.MayAdd(c, m).Allowed()
	case lacksPodForLong(c, m):
		return false
	}
	return !m.CaughtUp || safety.MayPromote(c, m).Allowed()
}

// lacksPodForLong reports whether the learner m has had no running Pod for so long that others no longer wait for it.
func lacksPodForLong(c model.Cluster, m model.Member) bool {
	return m.Role == model.Learner && (m.Stopped() || m.Pending) && c.SinceLastStep >= model.StartTimeout
}

// isLearnerStuck reports whether a learner has failed to start or to catch up for longer than the size of the database explains. The time
// before it could start does not count.
func isLearnerStuck(c model.Cluster, m model.Member) bool {
	isReadyToVote := m.Healthy() && m.CaughtUp && m.EndOverdueFor < model.TerminationTimeout
	if m.Role != model.Learner || m.Leaving() || !m.Admitted || isWorthWaitingFor(m) || isReadyToVote {
		return false
	}
	timeout := learnerTimeout + time.Duration(c.DBSize/learnerRate)*time.Second
	if m.LossReason == "" && m.UpFor < timeout {
		timeout += model.StartTimeout
	}
	return min(c.SinceLastStep, max(m.UpFor, m.UnreadyFor)) >= timeout
}

// isWorthWaitingFor reports whether replacing the learner m is pointless, because the next one would have the same problem. A node that is
// down is no such problem: the next learner is scheduled elsewhere.
func isWorthWaitingFor(m model.Member) bool {
	return (m.RecoversItself && !model.IsOnUnreachableNode(m)) || isStillProvisioning(m) || m.AccessDenied()
}

// mayStartReplacement decides whether the replacement of m may be recorded now.
func mayStartReplacement(c model.Cluster, m model.Member) model.Refusal {
	lastOne := c.Voters() == 1 && model.IsUseful(m) // the new member joins first
	if refusal := safety.MayRemove(c, m); m.Role != model.Unlisted && !lastOne && !refusal.Allowed() {
		return refusal
	}
	return cmp.Or(safety.MayStartReplacement(c, m), checkReplacementSlot(c, m))
}

// AwaitReplacement reports why a lost member is not replaced yet. It comes after all steps that are possible anyway.
func AwaitReplacement(c model.Cluster) (model.Decision, bool) {
	if m, ok := c.FirstMember(func(m model.Member) bool { return model.IsReplacementPending(m) && !model.IsMoving(m) }); ok {
		refusal := cmp.Or(safety.MayRemove(c, m), safety.MayAdd(c, model.Member{}))
		return model.WaitForInvariant(reasons.ReplacementRefused,
			fmt.Sprintf("%s has to be replaced (%s), but cannot be removed yet: %s", m.Name, replacementReason(c, m), refusal), refusal,
			progress.RetryDelay)
	}
	m, _, ok := nextLost(c)
	if !ok {
		return model.NoDecision()
	}
	refusal := mayStartReplacement(c, m)
	message := fmt.Sprintf("%s has to be replaced (%s), but the replacement is blocked: %s", m.Name, replacementReason(c, m), refusal)
	switch refusal.Invariant {
	case "PeopleDecide":
		d, ok := model.Stall(reasons.ReplacementManual, message)
		d.Refusal = refusal
		return d, ok
	case safety.DataCompared:
		return model.WaitForInvariant(reasons.AwaitingComparison, message, refusal, progress.RetryDelay)
	case FleetLimit:
		return model.WaitForInvariant(reasons.AwaitingTurn, message, refusal, progress.IdleDelay)
	case "ReplacementBudget":
		return model.WaitForInvariant(reasons.ReplacementBudgetSpent, message, refusal, progress.RepairDelay)
	}
	return model.WaitForInvariant(reasons.ReplacementRefused, message, refusal, progress.RetryDelay)
}

// ProblemRequested is the Problem of a member that has not failed, but whose replacement was requested.
const ProblemRequested = reasons.Requested + ": a user has asked for its replacement"

// replacementReason returns why m is replaced, for messages.
func replacementReason(c model.Cluster, m model.Member) string {
	switch {
	case m.Problem != "" && !m.OnlyRequested:
		return m.Problem
	case isLearnerStuck(c, m), model.IsLearner(m) && m.ReplacementRecorded && m.LossReason == "" && !m.ReplacementRequested:
		return "the learner has not caught up in time"
	case m.ReplacementRequested:
		return "its EtcdMember has the annotation etcd-operator.cozystack.io/replace"
	case model.IsMoving(m):
		return moveReason(c, m, m.MoveReason)
	}
	return m.LossReason
}

// FleetLimit names the refusal of work for which the cluster has no concurrency slot.
const FleetLimit = "FleetLimit"

// NeedsSlot reports whether replacing m needs a slot. A learner is part of a change in progress, and a ready spare already has the data.
// Urgent cases cannot wait: an alarm blocks writes, a lost member that responds may serve wrong data, and in-memory data is lost at the
// next restart.
func NeedsSlot(c model.Cluster, m model.Member) bool {
	isUrgent := len(c.Alarms) > 0 || (m.Lost && m.Responded()) || c.InMemory
	return model.IsVoter(m) && !model.IsMoving(m) && !c.Spare.IsReady() && !isUrgent
}

func checkReplacementSlot(c model.Cluster, m model.Member) model.Refusal {
	if c.NoSlot[model.ReplacementSlot] == "" || !NeedsSlot(c, m) {
		return model.Refusal{}
	}
	return model.Refusal{Invariant: FleetLimit, Why: c.NoSlot[model.ReplacementSlot]}
}
