package lifecycle

import (
	"fmt"
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/plan/safety"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// FinishDeparture records that etcd no longer lists a leaving member. A member leaves in four steps: it is marked as leaving, it is removed
// from etcd, its Pod and volume go, and then ForgetRemoved deletes its EtcdMember.
func FinishDeparture(c model.Cluster) (model.Decision, bool) {
	m, ok := c.FirstMember(func(m model.Member) bool {
		return m.Leaving() && !m.RemovalConfirmed() && c.HasMemberList && m.Role == model.Unlisted
	})
	if !ok {
		return model.NoDecision()
	}
	if d, ok := updateMemberList(c); ok { // the next member may start as soon as the Pod of m is gone
		return d, ok
	}
	return model.TakeStep(model.ConfirmRemoval{Name: m.Name}, reasons.MemberRemoved,
		fmt.Sprintf("etcd no longer lists %s: deleting its Pod", m.Name))
}

// ForgetRemoved deletes the EtcdMember of a removed member, once its Pod and volume are gone.
func ForgetRemoved(c model.Cluster) (model.Decision, bool) {
	m, ok := c.FirstMember(func(m model.Member) bool {
		return m.RemovalConfirmed() && m.Gone() && c.OrdinalsRecorded && !c.WasRefused(model.DeleteMember{Name: m.Name})
	})
	if !ok {
		return model.NoDecision()
	}
	return model.TakeStep(model.DeleteMember{Name: m.Name}, reasons.MemberGone,
		fmt.Sprintf("deleting the EtcdMember of %s: its Pod is gone, and its volume was deleted or set aside", m.Name))
}

// IsExpelled reports whether m was removed from etcd without the operator.
func IsExpelled(m model.Member) bool { return m.Admitted && m.Role == model.Unlisted && !m.Leaving() }

// ReplaceExpelled marks a member as leaving that was removed from etcd without the operator. Other rules then clean up and add a new one.
func ReplaceExpelled(c model.Cluster) (model.Decision, bool) {
	m, ok := c.FirstMember(IsExpelled)
	if !ok {
		return model.NoDecision()
	}
	return model.TakeStep(model.MarkLeaving{Name: m.Name, Reason: reasons.RemovedFromEtcd, Keep: m.RecordedVoter}, reasons.MemberExpelled,
		fmt.Sprintf("%s was removed from etcd, but not by the operator: deleting its Pod and its EtcdMember", m.Name))
}

// RemoveLeaving removes a member that is marked as leaving from etcd, as soon as MayRemove allows that.
func RemoveLeaving(c model.Cluster) (model.Decision, bool) {
	for _, m := range c.Members {
		if m.Leaving() && m.Role != model.Unlisted && safety.MayRemove(c, m).Allowed() {
			return RemoveMember(c, m)
		}
	}
	return model.NoDecision()
}

// RemoveMember removes m from etcd. If m is the leader, it transfers leadership first. The transfer waits up to settleTimeout if the next
// leader has only just started or lags behind, because all writes stall until it can take over.
func RemoveMember(c model.Cluster, m model.Member) (model.Decision, bool) {
	if to, ok := NextLeader(c, m); ok && m.Leader() {
		if IsSettling(to) && c.SinceLastStep < settleTimeout {
			return model.WaitFor(reasons.RemovingMember,
				fmt.Sprintf("removing %s as soon as %s can take over leadership", m.Name, to.Name), model.EtcdDelay)
		}
		return model.AskEtcd(model.MoveLeader{From: m.Ref(), To: to.Ref()}, reasons.MovingLeader,
			fmt.Sprintf("transferring leadership from %[1]s to %[2]s, because %[1]s is removed next", m.Name, to.Name))
	}
	return model.AskEtcd(model.Remove{Member: m.Ref()}, reasons.RemovingMember, fmt.Sprintf("removing %s from etcd", m.Name))
}

// settleTimeout is how long a removal waits until the next leader has run for some seconds and caught up (see IsSettling).
const settleTimeout = 30 * time.Second

// NextLeader chooses the leader after m. It prefers a healthy voter that is not leaving, fast and settled, in that order of importance.
func NextLeader(c model.Cluster, m model.Member) (model.Member, bool) {
	isSettled := func(o model.Member) bool { return model.IsStaying(o) && !IsSettling(o) }
	return HealthyVoterExcept(c, m, andFast(isSettled), andFast(model.IsStaying), isSettled, model.IsStaying, func(model.Member) bool {
		return true
	})
}

// HealthyVoterExcept finds a healthy voter other than m. It tries the filters in kinds in order, and uses the first that any voter passes.
// Among those voters the choice rotates every few seconds, because all writes wait while the chosen one fails to take over leadership.
func HealthyVoterExcept(c model.Cluster, m model.Member, kinds ...func(model.Member) bool) (model.Member, bool) {
	mayLead := func(o model.Member) bool {
		return model.IsHealthyVoter(o) && o.Name != m.Name && !o.Data.IsWrong()
	} // learners copy the leader
	for _, is := range kinds {
		if fit := c.MembersThat(func(o model.Member) bool { return mayLead(o) && is(o) }); len(fit) > 0 {
			return fit[int(c.SinceLastStep/progress.RepairDelay)%len(fit)], true
		}
	}
	return model.Member{}, false
}

// AwaitRemoval waits until a leaving member may be removed. If only one voter is left, it does not wait, so that a later rule can create
// the replacement that has to join first.
func AwaitRemoval(c model.Cluster) (model.Decision, bool) {
	m, ok := c.FirstMember(model.IsListedAsLeaving)
	if !ok || c.Voters() == 1 {
		return model.NoDecision()
	}
	refusal := safety.MayRemove(c, m)
	return model.WaitForInvariant(reasons.RemovalRefused,
		fmt.Sprintf("cannot remove %s yet: %s", m.Name, refusal), refusal, progress.RetryDelay)
}

// ShrinkCluster marks the least needed member as leaving if there are more members than desired. One extra member is allowed while it joins
// to replace a voter with old settings.
func ShrinkCluster(c model.Cluster) (model.Decision, bool) {
	staying := c.MembersThat(model.IsStaying)
	pending := c.Count(model.IsReplacementPending)
	_, busy := c.FirstMember(func(m model.Member) bool { return m.Leaving() && !m.RemovalConfirmed() })
	surplus := len(staying) - pending - c.Want
	if isReplacingForSettings(c) {
		surplus--
	}
	if surplus <= 0 || busy {
		return model.NoDecision()
	}
	m := LeastNeeded(staying)
	if refusal := safety.MayRemove(c, m); m.Role != model.Unlisted && !refusal.Allowed() {
		return model.WaitForInvariant(reasons.ShrinkRefused,
			fmt.Sprintf("cannot remove %s yet: %s", m.Name, refusal), refusal, progress.RetryDelay)
	}
	reason := reasons.ScaledDown
	if model.NeedsReplacement(m) {
		reason = reasons.Renewed
	}
	return model.TakeStep(model.MarkLeaving{Name: m.Name, Reason: reason, Keep: c.KeepRemovedVolumes && m.Role == model.Voter},
		reasons.Shrinking,
		fmt.Sprintf("the cluster has %d members, the spec requests %d: removing %s", len(staying), c.Want, m.Name))
}

// AwaitDeparture waits until the Pods and volumes of removed members are gone, at most TerminationTimeout for each.
func AwaitDeparture(c model.Cluster) (model.Decision, bool) {
	going := c.MembersThat(func(m model.Member) bool {
		return m.RemovalConfirmed() && !model.IsStuckTerminating(m) && !c.WasRefused(model.DeleteMember{Name: m.Name})
	})
	if len(going) == 0 {
		return model.NoDecision()
	}
	return model.WaitFor(reasons.CleaningUp,
		fmt.Sprintf("waiting until the Pods and volumes of removed members are gone: %s", model.MemberNames(going)), progress.RetryDelay)
}

// AwaitStuckTermination reports removed members whose Pod or volume still exists after TerminationTimeout. It comes late among the rules:
// etcd has removed these members, so their Pods and volumes do no harm.
func AwaitStuckTermination(c model.Cluster) (model.Decision, bool) {
	pods := c.MembersThat(func(m model.Member) bool { return model.IsStuckTerminating(m) && !m.Stopped() })
	volumes := c.MembersThat(func(m model.Member) bool { return model.IsStuckTerminating(m) && m.Stopped() })
	switch {
	case len(pods) > 0:
		return model.WaitFor(reasons.CleaningUp, fmt.Sprintf("the Pods of removed members are stuck Terminating: %s; check their nodes, "+
			"or force-delete the Pods with kubectl delete pod --force", model.MemberNames(pods)), progress.RepairDelay)
	case len(volumes) > 0:
		return model.WaitFor(reasons.CleaningUp, fmt.Sprintf("the PVCs of removed members are still Terminating: %s; "+
			"kubectl describe pvc shows which Pods still use them", model.MemberNames(volumes)), progress.RepairDelay)
	}
	return reportRefusedCleanup(c)
}

// reportRefusedCleanup reports a cleanup Pod that Kubernetes has rejected.
func reportRefusedCleanup(c model.Cluster) (model.Decision, bool) {
	for _, refused := range c.RefusedSteps {
		if _, isCleanup := refused.Step.(model.SweepData); isCleanup {
			return model.WaitFor(reasons.ObjectRefused, "Kubernetes rejected a request: "+refused.Why, progress.RepairDelay)
		}
	}
	return model.NoDecision()
}

// RemoveUnknownMember handles an entry of etcd's member list that has no EtcdMember. It removes the entry only if the operator once added
// that member, and its volume is gone.
func RemoveUnknownMember(c model.Cluster) (model.Decision, bool) {
	if len(c.UnknownMembers) == 0 {
		return model.NoDecision()
	}
	s := c.UnknownMembers[0]
	id := fmt.Sprintf("%x (%s)", s.ID, s.PeerURL)
	switch {
	case s.External:
		return model.Stall(reasons.UnknownMember,
			fmt.Sprintf("etcd still lists the external member %s, but spec.join was removed: set it again, or "+
				"run etcd-migrate join with --finish or --undo", id))
	case s.Member == "":
		return model.Stall(reasons.UnknownMember,
			fmt.Sprintf("etcd lists member %s, which has no EtcdMember and was not created by this operator: "+
				"the membership is not changed until you remove it from etcd (etcdctl member remove)", id))
	case awaitsRemains(c, s):
		return model.WaitFor(reasons.UnknownMember,
			fmt.Sprintf("etcd lists member %s, which has no EtcdMember: waiting until its Pod and volume are gone", id), progress.RetryDelay)
	case s.Name != "" && !s.Learner && c.ManualReplacement:
		return model.Stall(reasons.UnknownMember, fmt.Sprintf("etcd lists member %s, whose EtcdMember and volume are gone: "+
			"remove it from etcd, or set spec.memberReplacement.mode to Automatic", id))
	}
	if refusal := safety.MayRemove(c, s.AsMember()); !refusal.Allowed() {
		return model.WaitForInvariant(reasons.RemovalRefused,
			fmt.Sprintf("cannot remove member %s, whose EtcdMember and volume are gone: %s", id, refusal), refusal, progress.RetryDelay)
	}
	return model.AskEtcd(model.RemoveUnknownMember{ID: s.ID}, reasons.RemovingStranger,
		fmt.Sprintf("removing member %s from etcd: its EtcdMember and volume are gone", id))
}

// awaitsRemains reports whether the removal of s from etcd must wait until its Pod or volume is gone. A learner's Pod is ignored: on a dead
// node, it would block all repairs.
func awaitsRemains(c model.Cluster, s model.UnknownMember) bool {
	return s.Remains && (!s.Learner || slices.ContainsFunc(c.Orphans, func(o model.Orphan) bool { return o.Member == s.Member }))
}
