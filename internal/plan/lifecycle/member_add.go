package lifecycle

import (
	"fmt"
	"slices"

	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/plan/safety"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// BringUpNewMember takes the next step for a new member. It is added to etcd as a learner, gets the permission to start on an empty volume,
// gets the member list, starts, and is promoted once it has caught up. etcd accepts only one learner, so an existing learner comes first.
func BringUpNewMember(c model.Cluster) (model.Decision, bool) {
	if m, ok := c.FirstMember(func(m model.Member) bool { return model.IsNewMember(m) && m.Role == model.Learner }); ok {
		return bringUpMember(c, m)
	}
	m, ok := c.FirstMember(model.IsNewMember)
	if !ok {
		return model.NoDecision()
	}
	if refusal := safety.MayAdd(c, m); !refusal.Allowed() {
		return model.WaitForInvariant(reasons.JoinRefused, fmt.Sprintf("cannot add %s yet: %s", m.Name, refusal), refusal, progress.RetryDelay)
	}
	return model.AskEtcd(model.AddLearner{Name: m.Name}, reasons.AddingLearner, fmt.Sprintf("adding %s to etcd as a learner", m.Name))
}

// bringUpMember takes the next step for the learner m, from the permission to start up to its promotion.
func bringUpMember(c model.Cluster, m model.Member) (model.Decision, bool) {
	if !m.StartGranted && !m.Recorded {
		return model.TakeStep(model.GrantEmptyStart{Member: m.Ref()}, reasons.AdmittingMember,
			fmt.Sprintf("etcd lists %s as a learner with ID %x: allowing it to start once on an empty volume", m.Name, m.ID))
	}
	if !m.Admitted {
		return model.TakeStep(model.AdmitMember{Member: m.Ref()}, reasons.AdmittingMember,
			fmt.Sprintf("etcd lists %s as a learner with ID %x: letting it start", m.Name, m.ID))
	}
	if d, ok := updateMemberList(c); ok {
		return d, ok
	}
	if !m.Responded() {
		return awaitStart(c, m)
	}
	if refusal := safety.MayPromote(c, m); !refusal.Allowed() {
		reason := reasons.LearnerCatchingUp
		if m.CaughtUp {
			reason = reasons.PromotionRefused
		}
		message := fmt.Sprintf("cannot promote %s yet: %s", m.Name, refusal)
		down := c.MembersThat(func(o model.Member) bool { return model.IsVoter(o) && !model.IsHealthyVoter(o) })
		if refusal.Invariant == "QuorumWithoutLearner" && len(down) > 0 { // this wait can be long, and hides the rules that name the voter
			return model.WaitForInvariant(reason, fmt.Sprintf("%s; repair %s, or have it replaced with the annotation "+
				"etcd-operator.cozystack.io/replace%s", message, model.MemberNames(down), model.MemberProblems(down)), refusal, progress.RetryDelay)
		}
		return model.WaitForInvariant(reason, message, refusal, model.EtcdDelay)
	}
	return model.AskEtcd(model.Promote{Member: m.Ref()}, reasons.PromotingLearner, fmt.Sprintf("promoting %s, which has caught up", m.Name))
}

// updateMemberList gives a learner that has not started the current member list. With the old one, etcd would not let it join.
func updateMemberList(c model.Cluster) (model.Decision, bool) {
	m, ok := c.FirstMember(func(m model.Member) bool {
		return model.IsLearner(m) && model.IsStaying(m) && m.Admitted && m.ListOutdated
	})
	if !ok {
		return model.NoDecision()
	}
	return model.TakeStep(model.AdmitMember{Member: m.Ref()}, reasons.AdmittingMember,
		fmt.Sprintf("%s has not started yet: updating its initial member list", m.Name))
}

// awaitStart waits for a learner to start. If its process runs without responding, the operator writes one more Raft entry (Nudge). A
// learner that has received more than 5000 entries in a snapshot counts them as applied, and serves, only after it sees another entry
// (etcd: maxGapBetweenApplyAndCommitIndex).
func awaitStart(c model.Cluster, m model.Member) (model.Decision, bool) {
	message := fmt.Sprintf("waiting until the learner %s has started%s%s", m.Name, model.MemberProblems([]model.Member{m}), quotaAdvice(c, m))
	if m.SilentFor < progress.RepairDelay {
		return model.WaitFor(reasons.LearnerStarting, message, model.EtcdDelay)
	}
	d, ok := model.AskEtcd(model.Nudge{Member: m.Ref()}, reasons.LearnerStarting, message)
	d.RequeueAfter = progress.RetryDelay
	return d, ok
}

// GrowCluster creates an EtcdMember if the cluster has fewer members than desired, not counting those that leave or are being replaced.
func GrowCluster(c model.Cluster) (model.Decision, bool) {
	pending := c.Count(model.IsReplacementPending)
	have := c.Count(model.IsStaying) - pending
	refusal := safety.MayAdd(c, model.Member{})
	awaitsRemoval := pending > 0 && !refusal.Allowed()
	awaitsRestart := pending == 0 && isOnlyVoterRestarting(c)
	if have >= c.Want || awaitsRemoval || awaitsRestart {
		return model.NoDecision()
	}
	if !refusal.Allowed() {
		return model.WaitForInvariant(reasons.GrowRefused,
			fmt.Sprintf("the cluster has %d of %d members, but cannot add one yet: %s", have, c.Want, refusal), refusal, progress.RetryDelay)
	}
	if m, ok := c.FirstMember(model.IsReplacementPending); ok {
		return model.TakeStep(newMemberStep(c), reasons.ReplacingMember, fmt.Sprintf("creating a member to replace %s", m.Name))
	}
	return model.TakeStep(newMemberStep(c), reasons.Growing, fmt.Sprintf("the cluster has %d of %d members: creating one", have, c.Want))
}

// isOnlyVoterRestarting reports whether the only voter is about to restart. No member is added until then: a learner could not reach the
// voter under a new peer URL, and the voter must not stop while a learner joins.
func isOnlyVoterRestarting(c model.Cluster) bool {
	return c.Voters() == 1 && c.Count(func(m model.Member) bool {
		return isPeerURLChanging(m) || (model.IsRestartImminent(m) && m.Healthy())
	}) > 0
}

// IsCaughtUp reports whether a learner that has applied the Raft log up to an index is close enough to the leader's last index to be
// promoted. It is stricter than etcd, which requires 90 % of the leader's index (isLearnerReady).
func IsCaughtUp(applied, leader uint64) bool {
	return applied+MaxLag >= leader && applied*10 >= leader*9
}

// newMemberStep returns the step that creates one more member. It reuses no volume during a recovery, which may need that volume as a
// source.
func newMemberStep(c model.Cluster) model.Step {
	if volumes := ReusableVolumes(c); c.Recovery.Reuse.Recorded && len(volumes) > 0 && !c.Recovery.IsActive() {
		return model.CreateHeir{Volume: volumes[0]}
	}
	return model.CreateMember{}
}

// ReusableVolumes returns the volumes for the next member. Volumes in a node or zone to avoid come last, or are omitted if avoiding it is
// required.
func ReusableVolumes(c model.Cluster) []string {
	r := c.Recovery.Reuse
	avoid := DomainsToAvoid(c)
	isAvoided := func(volume string) bool { return avoid.Has(r.Topologies[volume]) }
	if avoid.Strict {
		return slices.DeleteFunc(slices.Clone(r.Volumes), isAvoided)
	}
	return slices.SortedStableFunc(slices.Values(r.Volumes), func(a, b string) int { return compareBools(isAvoided(a), isAvoided(b)) })
}

// quotaAdvice names a volume that was set aside and that a user may delete, if a quota refuses the volume of m.
func quotaAdvice(c model.Cluster, m model.Member) string {
	if !m.LacksVolumeQuota || len(c.SetAside) == 0 {
		return RetainedQuotaAdvice(c)
	}
	if c.HealthyVoters() < c.Voters() {
		return "; the quota also counts the retained PVCs of removed members: keep them until all voters are healthy"
	}
	return fmt.Sprintf("; the quota also counts the retained PVCs of removed members: unless you need its data, "+
		"delete one (kubectl delete pvc %s)",
		c.SetAside[0].Volume)
}

// RetainedQuotaAdvice names the retained PVCs of a previous cluster if a quota refuses the volume of a member.
func RetainedQuotaAdvice(c model.Cluster) string {
	o := c.Origin
	if len(o.RetainedVolumes) == 0 || c.Count(func(m model.Member) bool { return m.LacksVolumeQuota }) == 0 {
		return ""
	}
	return "; the quota also counts the retained PVCs of a previous cluster: raise it, or see " +
		"kubectl etcd -n " + o.Namespace + " doctor " + o.Name
}
