package plan

import (
	"fmt"
	"strings"

	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/quorum"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// awaitHealth waits until all members are healthy and ready. Like all rules in this file, it takes no step and only reports what the
// cluster waits for.
func awaitHealth(c Cluster) (Decision, bool) {
	if failing := c.membersThat(func(m Member) bool { return m.ReplacementCondition != "" }); len(failing) > 0 {
		return waitFor(reasons.MemberFailing, fmt.Sprintf("%d of %d members have failed%s; %s", len(failing), len(c.Members),
			memberProblems(failing), nextActionFor(c, failing[0])), progress.RetryDelay)
	}
	if broken := c.membersThat(func(m Member) bool { return m.DataUnusable() && !m.Lost }); len(broken) > 0 {
		return stall(reasons.MemberBroken, fmt.Sprintf("%d of %d members are lost or cannot use their data%s", len(broken), len(c.Members),
			memberProblems(broken)))
	}
	unready := c.membersThat(func(m Member) bool { return !m.RemovalConfirmed() && (!m.Healthy() || !m.Ready) })
	if len(unready) == 0 {
		return noDecision()
	}
	every := progress.RepairDelay
	if _, starting := c.firstMember(func(m Member) bool { return m.Starting || (m.Healthy() && !m.Ready) }); starting {
		every = etcdDelay
	}
	return waitFor(reasons.MemberNotReady, fmt.Sprintf("%d of %d members are not ready: %s%s%s", len(unready), len(c.Members),
		memberNames(unready), memberProblems(unready), c.Rollout.rollbackMessage())+spaceWaitsFor(c), every)
}

// manualModeNote ends a message about a member that the operator would repair in Automatic mode.
const manualModeNote = "the operator takes no action, because spec.memberReplacement.mode is Manual"

// nextActionFor says what will happen to a failing member.
func nextActionFor(c Cluster, m Member) string {
	if c.ManualReplacement && isVoter(m) && !m.Healthy() {
		return manualModeNote
	}
	return m.Name + " " + m.ReplacementCondition
}

// awaitDeletion names the members that get new settings only when a user deletes their Pods or has them replaced (update strategy
// OnDelete).
func awaitDeletion(c Cluster) (Decision, bool) {
	if held := c.membersThat(awaitsPodDeletion); len(held) > 0 {
		return waitFor(reasons.AwaitingPodDeletion,
			fmt.Sprintf("%d of %d members have a pending OnDelete update; to apply it, delete their Pods: %s",
				len(held), len(c.Members), memberNames(held)), progress.IdleDelay)
	}
	old := c.membersThat(needsReplacement)
	if len(old) == 0 {
		return noDecision()
	}
	return waitFor(reasons.AwaitingReplacement, fmt.Sprintf("%d of %d members have to be replaced to get the new %s: %s; annotate their "+
		"EtcdMembers with etcd-operator.cozystack.io/replace=true, one after the other, or set spec.updateStrategy.type to RollingUpdate",
		len(old), len(c.Members), old[0].ReplacementChanges, memberNames(old)), progress.IdleDelay)
}

func awaitCertificates(c Cluster) (Decision, bool) {
	if c.TLSProblem != "" {
		return waitFor(reasons.AwaitingCertificates, "members keep their current certificates: "+c.TLSProblem, progress.RepairDelay)
	}
	waiting := c.membersThat(func(m Member) bool { return m.LacksCertificate && (m.PodOutdated || c.needsRoll(m)) })
	if len(waiting) == 0 {
		return noDecision()
	}
	return waitFor(reasons.AwaitingCertificates, "restart deferred until the deleted certificates of these members are reissued: "+
		memberNames(waiting), progress.RetryDelay)
}

func awaitAuthentication(c Cluster) (Decision, bool) {
	if c.AuthPendingReason == "" {
		return noDecision()
	}
	return waitFor(reasons.AuthPending, c.AuthPendingReason, progress.RepairDelay)
}

// desiredMessage returns the message for a cluster that matches its spec.
func desiredMessage(c Cluster) string {
	if len(c.Members) == 1 {
		return "the only member is healthy; the cluster tolerates no failure" + cordonNote(c)
	}
	message := fmt.Sprintf("%d members are healthy; %d may fail", len(c.Members), quorum.Tolerance(len(c.Members)))
	if where := concentration(c); where != "" {
		message += ", but " + where
	}
	return message + cordonNote(c)
}

func memberNames(ms []Member) string {
	s := make([]string, len(ms))
	for i, m := range ms {
		s[i] = m.Name
	}
	return progress.JoinNames(s)
}

// memberProblems returns the problems of members, to be appended to a message.
func memberProblems(ms []Member) string {
	var s []string
	for _, m := range ms {
		if m.Problem != "" {
			s = append(s, m.Name+": "+m.Problem)
		}
	}
	if len(s) == 0 {
		return ""
	}
	return "; " + progress.JoinNames(s)
}

// command returns a command of the plugin for this cluster, as users can paste it.
func (c Cluster) command(name string, flags ...string) string {
	return strings.Join(append([]string{"kubectl etcd -n", c.Origin.Namespace, name, c.Origin.Name}, flags...), " ")
}
