package lifecycle

import (
	"fmt"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/plan/safety"
	"github.com/cozystack/etcd-operator/internal/quorum"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

const (
	// HealthInterval is how long a member has to be connected before etcd counts it as healthy (etcdserver.HealthInterval).
	HealthInterval = 5 * time.Second
	// MaxLag is how many Raft entries a member may be behind the leader while another one restarts.
	MaxLag = 1000
	// pendingTimeout is how long a Pod may wait for Kubernetes. A StorageClass that does not exist looks like a slow one.
	pendingTimeout = 30 * time.Minute
	// RefusedRetry is how long to wait before settings that Kubernetes refused are retried, if no member had to stop for them.
	RefusedRetry = 5 * time.Minute
)

// IsSettling reports whether m has only just started, or is still far behind the leader.
func IsSettling(m model.Member) bool {
	return !m.Leaving() && (m.UpFor < HealthInterval || m.Lag >= MaxLag)
}

// AwaitSettled waits while any member has only just started or is far behind the leader. The message begins with prefix.
func AwaitSettled(c model.Cluster, prefix string) (model.Decision, bool) {
	settling := c.MembersThat(IsSettling)
	if len(settling) == 0 {
		return model.NoDecision()
	}
	return model.WaitFor(reasons.Settling,
		fmt.Sprintf("%s; waiting until these members have been running for %s and are less than %d entries "+
			"behind the leader: %s", prefix, HealthInterval, MaxLag, model.MemberNames(settling)), progress.RetryDelay)
}

// IsUnreadyTooLong reports whether m has been unready for too long to expect it to recover by itself.
func IsUnreadyTooLong(c model.Cluster, m model.Member) bool {
	class := safety.EvidenceFor(m.LossReason)
	switch {
	case m.PodOutdated, m.Stopping(), m.ShouldPause, m.RemovalConfirmed(), m.AccessDenied(), m.Healthy() && (m.Ready || m.Role != model.Voter),
		safety.IsNotTemplateFault(c, m):
		return false
	case class.Definite && !m.ProblemOfEarlierPod && m.UnreadyFor >= model.LastingFailureTimeout:
		return true
	}
	return c.IsTooLong(m.UnreadyFor)
}

// hasFailedToStart reports whether m is unready for too long, and not because Kubernetes is slow.
func hasFailedToStart(c model.Cluster, m model.Member) bool {
	return !isStillProvisioning(m) && IsUnreadyTooLong(c, m)
}

// isStillProvisioning reports whether m is still within the time that Kubernetes may need to provide its node, volume or image.
func isStillProvisioning(m model.Member) bool { return m.Pending && m.UnreadyFor < pendingTimeout }

// lacksQuorumToStart reports whether m cannot serve only because too many other members are down: etcd responds only once it has a leader.
// Then m's template is not at fault. Members that fail with the same new template do not count as down. Members that have only just started
// do, if m runs without a failure: it may have been waiting for them.
func lacksQuorumToStart(c model.Cluster, m model.Member) bool {
	others := c.Count(func(o model.Member) bool {
		isLate := o.UpFor < model.LastingFailureTimeout && m.UpFor > o.UpFor && m.LossReason == ""
		awaitsIt := m.Down && !o.Down && o.UpFor >= model.LastingFailureTimeout // after its own restart, o responds only once m is back
		isUp := (model.IsResponding(o) && !isLate) || awaitsIt
		failsAlike := hasUntestedTemplate(o) && hasFailedToStart(c, o)
		return o.Name != m.Name && o.Role != model.Learner && (isUp || failsAlike)
	})
	return m.Role == model.Voter && others+1 < quorum.Size(c.Voters())
}

func hasUntestedTemplate(m model.Member) bool { return m.HasNewTemplate || m.HasNewExceptStorage }

// failedWithNewTemplate finds a member that fails to start with a new template, or whose next Pod Kubernetes refuses.
func failedWithNewTemplate(c model.Cluster) (model.Member, bool) {
	return c.FirstMember(func(m model.Member) bool {
		if model.IsOutOfMemory(m) && !c.Rollout.MightExhaustMemory {
			return false
		}
		isRefused := m.PodRefusedFor >= model.LastingFailureTimeout
		failsAlone := hasFailedToStart(c, m) && !lacksQuorumToStart(c, m)
		isStuck := (isLearnerStuck(c, m) || isUnschedulableWithoutQuorum(c, m)) && !safety.IsNotTemplateFault(c, m)
		return hasUntestedTemplate(m) && (isRefused || failsAlone || isStuck)
	})
}

// isUnschedulableWithoutQuorum reports whether m is unschedulable while another voter's failure has cost the quorum. A shorter timeout
// applies then.
func isUnschedulableWithoutQuorum(c model.Cluster, m model.Member) bool {
	lacksNode := model.IsVoter(m) && m.LacksCapacity && !m.PodOutdated && m.UnreadyFor >= model.LastingFailureTimeout
	return lacksNode && c.Voters() >= 3 && c.Count(func(o model.Member) bool { return model.IsVoter(o) && !o.Down }) < quorum.Size(c.Voters())
}

// RollBack records that a member has failed with the new template, which makes the previous template the target. It comes before all rules
// that change members or wait for them, so that no other member gets the failed settings.
func RollBack(c model.Cluster) (model.Decision, bool) {
	m, ok := failedWithNewTemplate(c)
	if !ok || c.Versions.OutgrewLastCommon() {
		return model.NoDecision()
	}
	why := m.Name + " failed to start with the new configuration"
	if m.PodRefusedFor > 0 {
		why = "Kubernetes rejects Pod " + m.Name + " with the new configuration"
	}
	failure := model.RecordFailure{
		Name: m.Name, Reason: rolloutFailureReason(m), Retry: m.PodRefusedFor > 0 && (m.Healthy() || m.Role != model.Voter),
	}
	return model.TakeStep(failure, reasons.RollingBack,
		fmt.Sprintf("%s; rolling back to the previous configuration%s", why, model.MemberProblems([]model.Member{m})))
}

// TryTemplateAgain deletes the record of a failure if its cause may have passed, or if the previous settings fail as well.
func TryTemplateAgain(c model.Cluster) (model.Decision, bool) {
	if c.Rollout.FailureMessage == "" {
		return model.NoDecision()
	}
	if m, ok := c.FirstMember(isRefusedAfterRollback); ok {
		return model.TakeStep(model.ForgetFailure{}, reasons.TryingAgain,
			fmt.Sprintf("Kubernetes also rejects Pod %s with the previous configuration; "+
				"retrying the new configuration%s", m.Name, model.MemberProblems([]model.Member{m})))
	}
	switch {
	case !c.Rollout.RetryDue:
		return model.NoDecision()
	case c.Rollout.RetryAddsMember: // dry run first: adding a learner removes the spare, even if the learner never gets a Pod
		return model.TakeStep(model.CheckRefusal{}, reasons.TryingAgain,
			"checking with a dry run whether Kubernetes still rejects the new configuration")
	}
	return model.TakeStep(model.ForgetFailure{}, reasons.TryingAgain, "retrying the configuration that Kubernetes rejected")
}

// isRefusedAfterRollback reports whether Kubernetes still refuses the Pod of m after the rollback. A learner with failed immutable settings
// does not count: it keeps them until it is removed.
func isRefusedAfterRollback(m model.Member) bool {
	return m.PodRefusedFor >= model.LastingFailureTimeout && m.RestartChanges == "" && (model.IsVoter(m) || m.ReplacementChanges == "")
}

func rolloutFailureReason(m model.Member) string {
	switch {
	case m.LossReason != "":
		return m.LossReason
	case m.Role != model.Voter:
		return reasons.LearnerStuck
	}
	return reasons.NotReady
}

// ReportStuckRollout reports a failure that the operator cannot roll back, because etcd already writes its data in the new format.
func ReportStuckRollout(c model.Cluster) (model.Decision, bool) {
	m, ok := failedWithNewTemplate(c)
	if !ok {
		return model.NoDecision()
	}
	return model.Stall(reasons.RolloutFailed,
		fmt.Sprintf("%s failed to start with the new configuration, which cannot be rolled back because "+
			"the cluster version has already changed: fix the cause, or replace the member (kubectl annotate etcdmember %s "+
			"etcd-operator.cozystack.io/replace=true); a downgrade is possible when all members are healthy%s",
			m.Name, m.Name, model.MemberProblems([]model.Member{m})))
}

// RecordTemplate records the settings to roll back to, once all members have run with them for some seconds and caught up. If no settings
// are recorded yet, it does not wait for that.
func RecordTemplate(c model.Cluster) (model.Decision, bool) {
	if !c.Rollout.Unrecorded || c.Count(hasUntriedSettings) > 0 {
		return model.NoDecision()
	}
	if d, wait := AwaitSettled(c, "all members have the same configuration"); wait && c.Rollout.HasRecord {
		return d, wait
	}
	return model.TakeStep(model.RecordTemplate{}, reasons.RecordingTemplate,
		"all members are healthy with the same configuration; recording it as the rollback target")
}

// UpdateLive gives a member the settings that need no restart.
func UpdateLive(c model.Cluster) (model.Decision, bool) {
	m, ok := c.FirstMember(func(m model.Member) bool { return m.LiveChanges != "" && !m.Leaving() })
	if !ok {
		return model.NoDecision()
	}
	return model.TakeStep(model.UpdateLiveFields{Name: m.Name}, reasons.AdaptingMember,
		fmt.Sprintf("updating %s without a restart: %s", m.Name, m.LiveChanges))
}

// ReportRolloutFailure reports a rollback. It comes late among the rules, because a failed template stops no other step.
func ReportRolloutFailure(c model.Cluster) (model.Decision, bool) {
	if c.Rollout.FailureMessage == "" {
		return model.NoDecision()
	}
	outcome := "rolled back to the previous configuration"
	if held := c.MembersThat(model.AwaitsPodDeletion); len(held) > 0 {
		outcome = "to roll back to the previous configuration, delete these Pods: " + model.MemberNames(held)
	}
	how := "to retry, change the spec or run " + c.Command("restart")
	if c.Rollout.WillRetry {
		how = fmt.Sprintf("the operator retries the rollout every %s, and when the spec changes", RefusedRetry)
	}
	return model.Stall(reasons.RolloutFailed,
		fmt.Sprintf("rollout failed (%s); %s; %s", c.Rollout.FailureMessage, outcome, how))
}
