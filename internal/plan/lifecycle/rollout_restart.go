package lifecycle

import (
	"fmt"
	"slices"

	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/plan/safety"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// This file has the rules for rolling restarts. A template is the set of settings that a member was given; see model.Rollout.

// CorrectTemplates gives new settings at once to members that a restart does not interrupt: members that have not restarted with the
// previous change yet, and members that do not serve clients anyway. All others wait for RollMembers, which restarts one at a time.
func CorrectTemplates(c model.Cluster) (model.Decision, bool) {
	for _, m := range c.MembersThat(func(m model.Member) bool {
		return m.RestartChanges != "" && !m.RemovalConfirmed() && !model.IsDefragmenting(m)
	}) {
		if safety.HasWrongTemplate(c, m) {
			return model.TakeStep(model.UpdateMember{Name: m.Name}, reasons.UpdatingMember,
				fmt.Sprintf("correcting the %s of %s, which has not restarted yet", m.RestartChanges, m.Name))
		}
		if m.LossReason == reasons.SidecarFailing && m.Healthy() && safety.MayInterrupt(c, m, model.Restart).Allowed() {
			return correctSidecar(c, m)
		}
		if !m.Healthy() && !m.AccessDenied() && !mightRecover(c, m) && mayRestartUnhealthy(c, m) {
			return model.TakeStep(model.UpdateMember{Name: m.Name}, reasons.UpdatingMember,
				fmt.Sprintf("%s is not serving; restarting it to update its %s", m.Name, m.RestartChanges))
		}
	}
	return model.NoDecision()
}

// mayRestartUnhealthy reports whether the restart of a member that does not serve interrupts nothing.
func mayRestartUnhealthy(c model.Cluster, m model.Member) bool {
	return safety.IsFreeToRestart(c, m) || safety.MayInterrupt(c, m, model.Restart).Allowed()
}

// correctSidecar restarts a healthy member whose Pod is not ready because a container fails that the operator did not add. The new settings
// may correct that, and the client Service sends no traffic to this Pod anyway.
func correctSidecar(c model.Cluster, m model.Member) (model.Decision, bool) {
	if to, ok := NextLeader(c, m); ok && m.Leader() {
		return model.AskEtcd(model.MoveLeader{From: m.Ref(), To: to.Ref()}, reasons.MovingLeader,
			fmt.Sprintf("transferring leadership from %[1]s to %[2]s, because %[1]s restarts next", m.Name, to.Name))
	}
	d, ok := model.TakeStep(model.UpdateMember{Name: m.Name}, reasons.UpdatingMember,
		fmt.Sprintf("Pod %s is not ready; restarting it to update its %s", m.Name, m.RestartChanges))
	d.CausesOutage = c.Voters() <= 2
	return d, ok
}

// ReconnectMembers restarts members that reject the new certificates of others, one at a time. Only that connects all members again, so it
// does not wait until they are healthy.
func ReconnectMembers(c model.Cluster) (model.Decision, bool) {
	old := c.MembersThat(func(m model.Member) bool { return m.OverridesOnDelete && model.NeedsRestart(m) && !m.LacksCertificate })
	switch {
	case !c.LacksMutualTrust:
		return model.NoDecision()
	case len(old) == 0:
		return reconnectLearner(c)
	}
	m := nextToRoll(old)
	if o, ok := c.FirstMember(func(o model.Member) bool { return o.Name != m.Name && mightStillStart(o) }); ok {
		return model.WaitFor(reasons.RestartingMember,
			fmt.Sprintf("%s rejects the new certificates of other members and has to restart: waiting until %s "+
				"has started", m.Name, o.Name), model.EtcdDelay)
	}
	d, ok := model.TakeStep(model.UpdateMember{Name: m.Name}, reasons.UpdatingMember,
		fmt.Sprintf("restarting %s, which rejects the new certificates of other members, to update its %s", m.Name, m.RestartChanges))
	d.CausesOutage = true
	return d, ok
}

// reconnectLearner transfers leadership away from a member that cannot restart to trust the new CA. A learner gets its data only from the
// leader.
func reconnectLearner(c model.Cluster) (model.Decision, bool) {
	trustsNewCA := func(m model.Member) bool { return !m.OverridesOnDelete && !m.PodOutdated && model.IsStaying(m) }
	leader, hasLeader := c.FirstMember(model.IsLeader)
	learner, waits := c.FirstMember(func(m model.Member) bool { return model.IsLearner(m) && !m.Down && !m.CaughtUp })
	to, ok := HealthyVoterExcept(c, leader, andFast(trustsNewCA), trustsNewCA)
	if !hasLeader || !waits || !ok || trustsNewCA(leader) {
		return model.NoDecision()
	}
	return model.AskEtcd(model.MoveLeader{From: leader.Ref(), To: to.Ref()}, reasons.MovingLeader,
		fmt.Sprintf("transferring leadership from %[1]s to %[2]s, because %[1]s rejects the certificate of %[3]s", leader.Name, to.Name,
			learner.Name))
}

// mightStillStart reports whether m is restarting, or has been running for too short a time to say that it cannot serve. A known failure is
// not waited for. Nor is a member that has yet to join: it may need the restarts for that.
func mightStillStart(m model.Member) bool {
	hasJoined := model.IsVoter(m) || m.Recorded
	isInRestart := m.Stopping() || m.Down || model.IsRestartImminent(m)
	hasJustStarted := !model.IsResponding(m) && m.UpFor < model.LastingFailureTimeout
	return hasJoined && model.IsStaying(m) && m.LossReason == "" && (isInRestart || hasJustStarted)
}

// mightRecover reports whether the unhealthy member m may still recover with its current settings, which have worked before. If so, m does
// not get the new settings yet: these are untested, and go to a healthy member first. Settings that override OnDelete, such as
// certificates, wait only while another member is trying them.
func mightRecover(c model.Cluster, m model.Member) bool {
	canWait := !m.OverridesOnDelete || c.Count(func(o model.Member) bool {
		return hasUntestedTemplate(o) && (!o.Healthy() || o.PodOutdated)
	}) > 0
	return c.Rollout.IsUntested && m.HasLastGoodTemplate && !c.Versions.OutgrewLastCommon() && canWait && !IsUnreadyTooLong(c, m)
}

// RollMembers restarts the members with old settings, one at a time, the leader last. This rule is reached only while every member is
// healthy and ready.
func RollMembers(c model.Cluster) (model.Decision, bool) {
	old := c.MembersThat(c.NeedsRoll)
	done := fmt.Sprintf("%d of %d members are up to date", len(c.Members)-len(old)-c.Count(awaitsResize), len(c.Members))
	old = slices.DeleteFunc(old, func(m model.Member) bool { return mightStayDown(c, m) })
	if len(old) == 0 {
		return model.NoDecision()
	}
	m := nextToRoll(old)
	if c.Rollout.OnDelete && !m.OverridesOnDelete && model.NeedsRestart(m) {
		return model.TakeStep(model.UpdateMember{Name: m.Name, ByHand: true}, reasons.UpdatingMember,
			fmt.Sprintf("%s; updating %s, which gets its new %s when you delete its Pod", done, m.Name, m.RestartChanges))
	}
	if d, wait := AwaitSettled(c, done); wait {
		return d, wait
	}
	if refusal := safety.MayInterrupt(c, m, model.Restart); !refusal.Allowed() {
		return model.WaitForInvariant(reasons.RestartRefused,
			fmt.Sprintf("cannot restart %s yet: %s", m.Name, refusal), refusal, progress.RetryDelay)
	}
	if to, ok := leaderDuringRoll(c, m); ok && m.Leader() {
		return model.AskEtcd(model.MoveLeader{From: m.Ref(), To: to.Ref()}, reasons.MovingLeader,
			fmt.Sprintf("transferring leadership from %[1]s to %[2]s, because %[1]s restarts next", m.Name, to.Name))
	}
	// The member list changes before the restart, while all members can agree. If the restart fails, the member still reaches the others.
	if model.HasListedPeerURL(m) && m.ListedPeerURL != m.WantedPeerURL {
		return model.AskEtcd(model.UpdatePeerURL{Member: m.Ref(), URL: m.WantedPeerURL}, reasons.ChangingPeerURL,
			fmt.Sprintf("%s; changing the peer URL of %s in etcd to %s", done, m.Name, m.WantedPeerURL))
	}
	d, ok := model.TakeStep(model.UpdateMember{Name: m.Name}, reasons.UpdatingMember,
		fmt.Sprintf("%s; restarting %s to update its %s", done, m.Name, m.RestartChanges))
	d.CausesOutage = c.Voters() <= 2
	if d.CausesOutage { // one or two voters cannot avoid it
		d.Message += "; the cluster is unavailable until it is ready again"
	}
	return d, ok
}

// leaderDuringRoll finds the member that leads while m restarts: preferably one that does not need a restart itself.
func leaderDuringRoll(c model.Cluster, m model.Member) (model.Member, bool) {
	if to, ok := HealthyVoterExcept(c, m, func(o model.Member) bool { return model.IsStaying(o) && model.IsFast(o) && !c.NeedsRoll(o) }); ok {
		return to, true
	}
	return NextLeader(c, m)
}

// nextToRoll chooses the member to restart next: one whose peer URL is being changed comes first, the leader last.
func nextToRoll(old []model.Member) model.Member {
	m := old[0]
	for _, other := range old {
		if isPeerURLChanging(other) {
			return other
		}
		if m.Leader() {
			m = other
		}
	}
	return m
}

// AwaitRestart waits until the Pods of restarting members are replaced. It comes before the rules that look at the health of members,
// because the health of a Pod that is about to stop means nothing.
func AwaitRestart(c model.Cluster) (model.Decision, bool) {
	restarting := c.MembersThat(model.IsRestartImminent)
	if len(restarting) == 0 {
		return model.NoDecision()
	}
	m := restarting[0]
	if !model.IsPodRecreationDue(m) {
		return model.WaitFor(restartReason(m), "waiting until the container of "+m.Name+" restarts, or the restart request expires",
			progress.RetryDelay)
	}
	if m.LossReason == reasons.PodRefused && m.Healthy() {
		return model.WaitFor(reasons.RestartingMember, fmt.Sprintf("%s keeps its current Pod, because Kubernetes rejects the new one%s", m.Name,
			model.MemberProblems(restarting)), model.EtcdDelay)
	}
	// Another voter may have stopped since the restart was decided, for example in a drain. The member controller then keeps the Pod.
	down := c.MembersThat(func(o model.Member) bool { return model.IsVoter(o) && !o.Healthy() })
	if refusal := safety.MayStillRestart(c, m.Name); m.Healthy() && len(down) > 0 && !refusal.Allowed() {
		return model.WaitFor(reasons.RestartingMember,
			fmt.Sprintf("cannot restart %s yet: %s; waiting for %s%s", m.Name, refusal, model.MemberNames(down),
				model.MemberProblems(down)), model.EtcdDelay)
	}
	return model.WaitFor(reasons.RestartingMember,
		fmt.Sprintf("waiting until the Pod of %s is replaced%s", model.MemberNames(restarting), model.MemberProblems(restarting)),
		model.EtcdDelay)
}
