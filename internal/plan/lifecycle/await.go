package lifecycle

import (
	"fmt"

	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/quorum"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// AwaitHealth waits until all members are healthy and ready. Like all rules in this file, it takes no step and only reports what the
// cluster waits for.
func AwaitHealth(c model.Cluster) (model.Decision, bool) {
	if failing := c.MembersThat(func(m model.Member) bool { return m.ReplacementCondition != "" }); len(failing) > 0 {
		return model.WaitFor(reasons.MemberFailing, fmt.Sprintf("%d of %d members have failed%s; %s", len(failing), len(c.Members),
			model.MemberProblems(failing), nextActionFor(c, failing[0])), progress.RetryDelay)
	}
	if broken := c.MembersThat(func(m model.Member) bool { return m.DataUnusable() && !m.Lost }); len(broken) > 0 {
		return model.Stall(reasons.MemberBroken, fmt.Sprintf("%d of %d members are lost or cannot use their data%s", len(broken), len(c.Members),
			model.MemberProblems(broken)))
	}
	unready := c.MembersThat(func(m model.Member) bool { return !m.RemovalConfirmed() && (!m.Healthy() || !m.Ready) })
	if len(unready) == 0 {
		return model.NoDecision()
	}
	every := progress.RepairDelay
	if _, starting := c.FirstMember(func(m model.Member) bool { return m.Starting || (m.Healthy() && !m.Ready) }); starting {
		every = model.EtcdDelay
	}
	return model.WaitFor(reasons.MemberNotReady, fmt.Sprintf("%d of %d members are not ready: %s%s%s", len(unready), len(c.Members),
		model.MemberNames(unready), model.MemberProblems(unready), c.Rollout.RollbackMessage())+SpaceWaitsFor(c), every)
}

// manualModeNote ends a message about a member that the operator would repair in Automatic mode.
const manualModeNote = "the operator takes no action, because spec.memberReplacement.mode is Manual"

// nextActionFor says what will happen to a failing member.
func nextActionFor(c model.Cluster, m model.Member) string {
	if c.ManualReplacement && model.IsVoter(m) && !m.Healthy() {
		return manualModeNote
	}
	return m.Name + " " + m.ReplacementCondition
}

// AwaitDeletion names the members that get new settings only when a user deletes their Pods or has them replaced (update strategy
// OnDelete).
func AwaitDeletion(c model.Cluster) (model.Decision, bool) {
	if held := c.MembersThat(model.AwaitsPodDeletion); len(held) > 0 {
		return model.WaitFor(reasons.AwaitingPodDeletion,
			fmt.Sprintf("%d of %d members have a pending OnDelete update; to apply it, delete their Pods: %s",
				len(held), len(c.Members), model.MemberNames(held)), progress.IdleDelay)
	}
	old := c.MembersThat(model.NeedsReplacement)
	if len(old) == 0 {
		return model.NoDecision()
	}
	return model.WaitFor(reasons.AwaitingReplacement,
		fmt.Sprintf("%d of %d members have to be replaced to get the new %s: %s; annotate their "+
			"EtcdMembers with etcd-operator.cozystack.io/replace=true, one after the other, or set spec.updateStrategy.type to RollingUpdate",
			len(old), len(c.Members), old[0].ReplacementChanges, model.MemberNames(old)), progress.IdleDelay)
}

// AwaitCertificates reports certificates that have to be repaired by hand, or that a restart waits for.
func AwaitCertificates(c model.Cluster) (model.Decision, bool) {
	if c.TLSProblem != "" {
		return model.WaitFor(reasons.AwaitingCertificates, "members keep their current certificates: "+c.TLSProblem, progress.RepairDelay)
	}
	waiting := c.MembersThat(func(m model.Member) bool { return m.LacksCertificate && (m.PodOutdated || c.NeedsRoll(m)) })
	if len(waiting) == 0 {
		return model.NoDecision()
	}
	return model.WaitFor(reasons.AwaitingCertificates, "restart deferred until the deleted certificates of these members are reissued: "+
		model.MemberNames(waiting), progress.RetryDelay)
}

// AwaitAuthentication reports why authentication, users and roles do not match the spec yet.
func AwaitAuthentication(c model.Cluster) (model.Decision, bool) {
	if c.AuthPendingReason == "" {
		return model.NoDecision()
	}
	return model.WaitFor(reasons.AuthPending, c.AuthPendingReason, progress.RepairDelay)
}

// DesiredMessage returns the message for a cluster that matches its spec.
func DesiredMessage(c model.Cluster) string {
	if len(c.Members) == 1 {
		return "the only member is healthy; the cluster tolerates no failure" + CordonNote(c)
	}
	message := fmt.Sprintf("%d members are healthy; %d may fail", len(c.Members), quorum.Tolerance(len(c.Members)))
	if where := concentration(c); where != "" {
		message += ", but " + where
	}
	return message + CordonNote(c)
}

// AwaitProtection keeps the first members from starting until the root credentials are recorded, or their NetworkPolicy exists.
func AwaitProtection(c model.Cluster) (model.Decision, bool) {
	switch {
	case c.RootUnprepared:
		return model.WaitFor(reasons.AuthPending, "members cannot start until authentication is set up: "+c.AuthPendingReason,
			progress.RepairDelay)
	case c.PolicyRefusal != "":
		return model.WaitFor(reasons.ObjectRefused,
			"members cannot start without a NetworkPolicy, because clients need neither a certificate nor "+
				"a password: "+c.PolicyRefusal+"; to start without one, set spec.exposeWithoutAuthentication", progress.RepairDelay)
	case c.PolicyPending:
		return model.WaitFor(reasons.ApplyingObjects, "waiting for the NetworkPolicy, before the first member starts", progress.RetryDelay)
	}
	return model.NoDecision()
}

// AwaitTrustedCAs keeps the later rules from creating or changing members until the CAs that they have to trust are known.
func AwaitTrustedCAs(c model.Cluster) (model.Decision, bool) {
	// The successor of a recovery already has a CA bundle. Later changes of spec.tls roll out normally.
	hasSuccessor := c.Recovery.Phase == model.RecoveryForming
	if !c.TrustUnknown || hasSuccessor {
		return model.NoDecision()
	}
	cause := "; see the TLSReady condition"
	if c.TLSProblem != "" {
		cause = ": " + c.TLSProblem
	}
	return model.WaitFor(reasons.AwaitingCertificates, "waiting for the members' certificates"+cause, progress.RepairDelay)
}
