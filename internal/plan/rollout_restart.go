package plan

import (
	"fmt"
	"slices"

	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// This file has the rules for rolling restarts. A template is the set of settings that a member was given; see Rollout.
//
// New settings reach a member in three stages:
//  1. needsRestart: its EtcdMember lacks them. The step UpdateMember writes them there.
//  2. needsPodRecreation: its EtcdMember has them, but its Pod does not. It stays here with OnDelete, or while a certificate is missing.
//  3. isPodRecreationDue: the member controller is about to recreate the Pod.

// needsRestart reports whether m must restart to get its desired settings.
func needsRestart(m Member) bool { return m.RestartChanges != "" && !m.Leaving() }

// isRestartImminent reports whether the operator is about to restart the Pod or the container of m.
func isRestartImminent(m Member) bool { return isPodRecreationDue(m) || m.Container.endsSoon() }

// isPodRecreationDue reports whether the operator is about to restart m with new settings. A running member whose certificate was deleted
// does not count, because it keeps its Pod until it has a new certificate. That may take until the other members have restarted to trust
// the CA of that certificate.
func isPodRecreationDue(m Member) bool {
	return needsPodRecreation(m) && !m.OnDelete && (!m.LacksCertificate || m.Stopping())
}

// needsPodRecreation reports whether the Pod of m is older than the settings in its EtcdMember, and a new Pod would apply them.
func needsPodRecreation(m Member) bool {
	return m.PodOutdated && !m.CannotRestart && !m.Leaving() && !m.Stopped()
}

// awaitsPodDeletion reports whether m gets its new settings when a user deletes its Pod.
func awaitsPodDeletion(m Member) bool { return needsPodRecreation(m) && m.OnDelete }

// awaitTrustedCAs keeps the later rules from creating or changing members until the CAs that they have to trust are known.
func awaitTrustedCAs(c Cluster) (Decision, bool) {
	// The successor of a recovery already has a CA bundle. Later changes of spec.tls roll out normally.
	hasSuccessor := c.Recovery.Phase == RecoveryForming
	if !c.TrustUnknown || hasSuccessor {
		return noDecision()
	}
	cause := "; see the TLSReady condition"
	if c.TLSProblem != "" {
		cause = ": " + c.TLSProblem
	}
	return waitFor(reasons.AwaitingCertificates, "waiting for the members' certificates"+cause, progress.RepairDelay)
}

// hasWrongTemplate reports whether m has settings that Kubernetes refuses, or that were rolled back before it restarted with them.
func hasWrongTemplate(c Cluster, m Member) bool {
	return (m.PodRefusedFor > 0 || (isPodRecreationDue(m) && !c.Rollout.IsUntested)) && versionObstacle(c, m) == ""
}

// correctTemplates gives new settings at once to members that a restart does not interrupt: members that have not restarted with the
// previous change yet, and members that do not serve clients anyway. All others wait for rollMembers, which restarts one at a time.
func correctTemplates(c Cluster) (Decision, bool) {
	for _, m := range c.membersThat(func(m Member) bool { return m.RestartChanges != "" && !m.RemovalConfirmed() && !isDefragmenting(m) }) {
		if hasWrongTemplate(c, m) {
			return takeStep(UpdateMember{Name: m.Name}, reasons.UpdatingMember,
				fmt.Sprintf("correcting the %s of %s, which has not restarted yet", m.RestartChanges, m.Name))
		}
		if m.LossReason == reasons.SidecarFailing && m.Healthy() && MayInterrupt(c, m, Restart).Allowed() {
			return correctSidecar(c, m)
		}
		if !m.Healthy() && !m.AccessDenied() && !mightRecover(c, m) && mayRestartUnhealthy(c, m) {
			return takeStep(UpdateMember{Name: m.Name}, reasons.UpdatingMember,
				fmt.Sprintf("%s is not serving; restarting it to update its %s", m.Name, m.RestartChanges))
		}
	}
	return noDecision()
}

// mayRestartUnhealthy reports whether the restart of a member that does not serve interrupts nothing.
func mayRestartUnhealthy(c Cluster, m Member) bool {
	return isFreeToRestart(c, m) || MayInterrupt(c, m, Restart).Allowed()
}

// correctSidecar restarts a healthy member whose Pod is not ready because a container fails that the operator did not add. The new settings
// may correct that, and the client Service sends no traffic to this Pod anyway.
func correctSidecar(c Cluster, m Member) (Decision, bool) {
	if to, ok := NextLeader(c, m); ok && m.Leader() {
		return askEtcd(MoveLeader{m.Ref(), to.Ref()}, reasons.MovingLeader,
			fmt.Sprintf("transferring leadership from %[1]s to %[2]s, because %[1]s restarts next", m.Name, to.Name))
	}
	d, ok := takeStep(UpdateMember{Name: m.Name}, reasons.UpdatingMember,
		fmt.Sprintf("Pod %s is not ready; restarting it to update its %s", m.Name, m.RestartChanges))
	d.CausesOutage = c.Voters() <= 2
	return d, ok
}

// reconnectMembers restarts members that reject the new certificates of others, one at a time. Only that connects all members again, so it
// does not wait until they are healthy.
func reconnectMembers(c Cluster) (Decision, bool) {
	old := c.membersThat(func(m Member) bool { return m.OverridesOnDelete && needsRestart(m) && !m.LacksCertificate })
	switch {
	case !c.LacksMutualTrust:
		return noDecision()
	case len(old) == 0:
		return reconnectLearner(c)
	}
	m := nextToRoll(old)
	if o, ok := c.firstMember(func(o Member) bool { return o.Name != m.Name && mightStillStart(o) }); ok {
		return waitFor(reasons.RestartingMember,
			fmt.Sprintf("%s rejects the new certificates of other members and has to restart: waiting until %s "+
				"has started", m.Name, o.Name), etcdDelay)
	}
	d, ok := takeStep(UpdateMember{Name: m.Name}, reasons.UpdatingMember,
		fmt.Sprintf("restarting %s, which rejects the new certificates of other members, to update its %s", m.Name, m.RestartChanges))
	d.CausesOutage = true
	return d, ok
}

// reconnectLearner transfers leadership away from a member that cannot restart to trust the new CA. A learner gets its data only from the
// leader.
func reconnectLearner(c Cluster) (Decision, bool) {
	trustsNewCA := func(m Member) bool { return !m.OverridesOnDelete && !m.PodOutdated && isStaying(m) }
	leader, hasLeader := c.firstMember(isLeader)
	learner, waits := c.firstMember(func(m Member) bool { return isLearner(m) && !m.Down && !m.CaughtUp })
	to, ok := healthyVoterExcept(c, leader, andFast(trustsNewCA), trustsNewCA)
	if !hasLeader || !waits || !ok || trustsNewCA(leader) {
		return noDecision()
	}
	return askEtcd(MoveLeader{leader.Ref(), to.Ref()}, reasons.MovingLeader,
		fmt.Sprintf("transferring leadership from %[1]s to %[2]s, because %[1]s rejects the certificate of %[3]s", leader.Name, to.Name,
			learner.Name))
}

// mightStillStart reports whether m is restarting, or has been running for too short a time to say that it cannot serve. A known failure is
// not waited for.
func mightStillStart(m Member) bool {
	isInRestart := m.Stopping() || m.Down || isRestartImminent(m)
	hasJustStarted := !isResponding(m) && m.UpFor < lastingFailureTimeout
	return isStaying(m) && m.LossReason == "" && (isInRestart || hasJustStarted)
}

// mightRecover reports whether the unhealthy member m may still recover with its current settings, which have worked before. If so, m does
// not get the new settings yet: these are untested, and go to a healthy member first. Settings that override OnDelete, such as
// certificates, wait only while another member is trying them.
func mightRecover(c Cluster, m Member) bool {
	canWait := !m.OverridesOnDelete || c.count(func(o Member) bool { return hasUntestedTemplate(o) && (!o.Healthy() || o.PodOutdated) }) > 0
	return c.Rollout.IsUntested && m.HasLastGoodTemplate && !c.Versions.needsNewerEtcd() && canWait && !isUnreadyTooLong(c, m)
}

// hasListedPeerURL reports whether m is a voter with a known peer URL in etcd's member list.
func hasListedPeerURL(m Member) bool { return m.Role == Voter && m.ListedPeerURL != "" && !m.Leaving() }

// hasUnexpectedPeerURL reports whether etcd lists m under a peer URL that is neither its configured nor its desired one. This happens if a
// user changed the list, or if the spec was changed back.
func hasUnexpectedPeerURL(m Member) bool {
	return hasListedPeerURL(m) && m.ListedPeerURL != m.ConfiguredPeerURL && m.ListedPeerURL != m.WantedPeerURL
}

// isPeerURLChanging reports whether etcd already lists m under its desired peer URL, but m has not restarted with it.
func isPeerURLChanging(m Member) bool {
	return hasListedPeerURL(m) && m.ListedPeerURL == m.WantedPeerURL && m.ConfiguredPeerURL != m.WantedPeerURL
}

// isHiddenFromJoiner reports whether a new member cannot reach the only voter m, because etcd lists m under a URL where it does not listen
// yet. The restart for that URL would wait for the new member, so the change of the URL has to begin again later.
func isHiddenFromJoiner(c Cluster, m Member) bool {
	return c.Voters() == 1 && isVoter(m) && m.ListedPeerURL != "" && m.ListedPeerURL != m.ConfiguredPeerURL && c.count(isJoiner) > 0
}

// needsRoll reports whether m needs a restart, or another peer URL, and will not be replaced anyway.
func (c Cluster) needsRoll(m Member) bool {
	return !c.mayReplaceForSettings(m) && (needsRestart(m) || (hasListedPeerURL(m) && m.ConfiguredPeerURL != m.WantedPeerURL))
}

// updatePeerURLs corrects a wrong peer URL in etcd's member list. It comes before all rules that wait for a member, because the other
// members may be unable to reach that member until then.
func updatePeerURLs(c Cluster) (Decision, bool) {
	m, ok := c.firstMember(func(m Member) bool { return hasUnexpectedPeerURL(m) || isHiddenFromJoiner(c, m) })
	if !ok {
		return noDecision()
	}
	return askEtcd(UpdatePeerURL{m.Ref(), m.ConfiguredPeerURL}, reasons.ChangingPeerURL,
		fmt.Sprintf("correcting the peer URL of %s in etcd from %s to %s", m.Name, m.ListedPeerURL, m.ConfiguredPeerURL))
}

// rollMembers restarts the members with old settings, one at a time, the leader last. This rule is reached only while every member is
// healthy and ready.
func rollMembers(c Cluster) (Decision, bool) {
	old := c.membersThat(c.needsRoll)
	done := fmt.Sprintf("%d of %d members are up to date", len(c.Members)-len(old)-c.count(awaitsResize), len(c.Members))
	old = slices.DeleteFunc(old, func(m Member) bool { return mightStayDown(c, m) })
	if len(old) == 0 {
		return noDecision()
	}
	m := nextToRoll(old)
	if c.Rollout.OnDelete && !m.OverridesOnDelete && needsRestart(m) {
		return takeStep(UpdateMember{m.Name, true}, reasons.UpdatingMember,
			fmt.Sprintf("%s; updating %s, which gets its new %s when you delete its Pod", done, m.Name, m.RestartChanges))
	}
	if d, wait := awaitSettled(c, done); wait {
		return d, wait
	}
	if refusal := MayInterrupt(c, m, Restart); !refusal.Allowed() {
		return waitForInvariant(reasons.RestartRefused, fmt.Sprintf("cannot restart %s yet: %s", m.Name, refusal), refusal, progress.RetryDelay)
	}
	if to, ok := leaderDuringRoll(c, m); ok && m.Leader() {
		return askEtcd(MoveLeader{m.Ref(), to.Ref()}, reasons.MovingLeader,
			fmt.Sprintf("transferring leadership from %[1]s to %[2]s, because %[1]s restarts next", m.Name, to.Name))
	}
	// The member list changes before the restart, while all members can agree. If the restart fails, the member still reaches the others.
	if hasListedPeerURL(m) && m.ListedPeerURL != m.WantedPeerURL {
		return askEtcd(UpdatePeerURL{m.Ref(), m.WantedPeerURL}, reasons.ChangingPeerURL,
			fmt.Sprintf("%s; changing the peer URL of %s in etcd to %s", done, m.Name, m.WantedPeerURL))
	}
	d, ok := takeStep(UpdateMember{Name: m.Name}, reasons.UpdatingMember,
		fmt.Sprintf("%s; restarting %s to update its %s", done, m.Name, m.RestartChanges))
	d.CausesOutage = c.Voters() <= 2
	if d.CausesOutage { // one or two voters cannot avoid it
		d.Message += "; the cluster is unavailable until it is ready again"
	}
	return d, ok
}

// leaderDuringRoll finds the member that leads while m restarts: preferably one that does not need a restart itself.
func leaderDuringRoll(c Cluster, m Member) (Member, bool) {
	if to, ok := healthyVoterExcept(c, m, func(o Member) bool { return isStaying(o) && isFast(o) && !c.needsRoll(o) }); ok {
		return to, true
	}
	return NextLeader(c, m)
}

// nextToRoll chooses the member to restart next: one whose peer URL is being changed comes first, the leader last.
func nextToRoll(old []Member) Member {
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

// awaitRestart waits until the Pods of restarting members are replaced. It comes before the rules that look at the health of members,
// because the health of a Pod that is about to stop means nothing.
func awaitRestart(c Cluster) (Decision, bool) {
	restarting := c.membersThat(isRestartImminent)
	if len(restarting) == 0 {
		return noDecision()
	}
	m := restarting[0]
	if !isPodRecreationDue(m) {
		return waitFor(restartReason(m), "waiting until the container of "+m.Name+" restarts, or the restart request expires",
			progress.RetryDelay)
	}
	if m.LossReason == reasons.PodRefused && m.Healthy() {
		return waitFor(reasons.RestartingMember, fmt.Sprintf("%s keeps its current Pod, because Kubernetes rejects the new one%s", m.Name,
			memberProblems(restarting)), etcdDelay)
	}
	// Another voter may have stopped since the restart was decided, for example in a drain. The member controller then keeps the Pod.
	down := c.membersThat(func(o Member) bool { return isVoter(o) && !o.Healthy() })
	if refusal := MayStillRestart(c, m.Name); m.Healthy() && len(down) > 0 && !refusal.Allowed() {
		return waitFor(reasons.RestartingMember, fmt.Sprintf("cannot restart %s yet: %s; waiting for %s%s", m.Name, refusal, memberNames(down),
			memberProblems(down)), etcdDelay)
	}
	return waitFor(reasons.RestartingMember,
		fmt.Sprintf("waiting until the Pod of %s is replaced%s", memberNames(restarting), memberProblems(restarting)), etcdDelay)
}
