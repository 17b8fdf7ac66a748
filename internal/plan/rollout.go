package plan

import (
	"fmt"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/quorum"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// Rollout is the state of applying new settings to the members. A template is a set of settings. The recorded template is the last known
// good one, which all members have run with. The target is the template that members get now: the spec's, or the recorded one if the spec's
// was refused or has failed.
type Rollout struct {
	HasRecord          bool   // status records a template
	IsUntested         bool   // the target is not the recorded template
	ChangesPlacement   bool   // the target changes on which nodes members can run
	MightExhaustMemory bool   // the target has less memory, or may need more
	Unrecorded         bool   // all members have the same template, and it is not recorded yet
	OnDelete           bool   // updateStrategy: members get new settings when a user deletes their Pods
	FailureMessage     string // the member that failed with the template of the spec, and how; empty if none has
	WillRetry          bool   // the operator retries that template by itself
	RetryDue           bool   // it is time to retry
	RetryAddsMember    bool   // only a new member can have that template
}

const (
	// healthInterval is how long a member has to be connected before etcd counts it as healthy (etcdserver.HealthInterval).
	healthInterval = 5 * time.Second
	// maxLag is how many Raft entries a member may be behind the leader while another one restarts.
	maxLag = 1000
	// pendingTimeout is how long a Pod may wait for Kubernetes. A StorageClass that does not exist looks like a slow one.
	pendingTimeout = 30 * time.Minute
	// RefusedRetry is how long to wait before settings that Kubernetes refused are retried, if no member had to stop for them.
	RefusedRetry = 5 * time.Minute
)

// startRate is how fast a starting member reads its database at least, in bytes per second: a third of the usual 20 MB/s.
const startRate = 20_000_000 / 3

const unreadyTimeout = 2 * time.Minute

// lastingFailureTimeout is how long a member may be unready with a new template if its failure is permanent. Otherwise
// unreadyTimeout applies, plus the time to read the database at startRate.
const lastingFailureTimeout = 30 * time.Second

// isSettling reports whether m has only just started, or is still far behind the leader.
func isSettling(m Member) bool { return !m.Leaving() && (m.UpFor < healthInterval || m.Lag >= maxLag) }

// awaitSettled waits while any member has only just started or is far behind the leader. The message begins with prefix.
func awaitSettled(c Cluster, prefix string) (Decision, bool) {
	settling := c.membersThat(isSettling)
	if len(settling) == 0 {
		return noDecision()
	}
	return waitFor(reasons.Settling, fmt.Sprintf("%s; waiting until these members have been running for %s and are less than %d entries "+
		"behind the leader: %s", prefix, healthInterval, maxLag, memberNames(settling)), progress.RetryDelay)
}

// isNotTemplateFault reports whether the failure of m comes from its environment or its data. Settings are not rolled back for that.
func isNotTemplateFault(c Cluster, m Member) bool {
	class := evidenceFor(m.LossReason)
	return class.External || class.Damage == DataLost || (class.ByPlacement && !c.Rollout.ChangesPlacement)
}

// isUnreadyTooLong reports whether m has been unready for too long to expect it to recover by itself.
func isUnreadyTooLong(c Cluster, m Member) bool {
	class := evidenceFor(m.LossReason)
	switch {
	case m.PodOutdated, m.Stopping(), m.ShouldPause, m.RemovalConfirmed(), m.AccessDenied(), m.Healthy() && (m.Ready || m.Role != Voter),
		isNotTemplateFault(c, m):
		return false
	case class.Definite && !m.ProblemOfEarlierPod && m.UnreadyFor >= lastingFailureTimeout:
		return true
	}
	return c.isTooLong(m.UnreadyFor)
}

// hasFailedToStart reports whether m is unready for too long, and not because Kubernetes is slow.
func hasFailedToStart(c Cluster, m Member) bool {
	return !isStillProvisioning(m) && isUnreadyTooLong(c, m)
}

// isStillProvisioning reports whether m is still within the time that Kubernetes may need to provide its node, volume or image.
func isStillProvisioning(m Member) bool { return m.Pending && m.UnreadyFor < pendingTimeout }

// isTooLong reports whether a member that is unready for this time will not become ready by itself.
func (c Cluster) isTooLong(unready time.Duration) bool {
	return unready >= unreadyTimeout+c.readTime()
}

// readTime is how long a starting member may need to read its database.
func (c Cluster) readTime() time.Duration { return timeToRead(c.DBSize) }

func timeToRead(bytes int64) time.Duration { return time.Duration(bytes/startRate) * time.Second }

// lacksQuorumToStart reports whether m cannot serve only because too many other members are down: etcd responds only once it has a leader.
// Then m's template is not at fault. Members that fail with the same new template do not count as down. Members that have only just started
// do, if m runs without a failure: it may have been waiting for them.
func lacksQuorumToStart(c Cluster, m Member) bool {
	others := c.count(func(o Member) bool {
		isLate := o.UpFor < lastingFailureTimeout && m.UpFor > o.UpFor && m.LossReason == ""
		awaitsIt := m.Down && !o.Down && o.UpFor >= lastingFailureTimeout // after its own restart, o responds only once m is back
		isUp := (isResponding(o) && !isLate) || awaitsIt
		failsAlike := hasUntestedTemplate(o) && hasFailedToStart(c, o)
		return o.Name != m.Name && o.Role != Learner && (isUp || failsAlike)
	})
	return m.Role == Voter && others+1 < quorum.Size(c.Voters())
}

func hasUntestedTemplate(m Member) bool { return m.HasNewTemplate || m.HasNewExceptStorage }

// failedWithNewTemplate finds a member that fails to start with a new template, or whose next Pod Kubernetes refuses.
func failedWithNewTemplate(c Cluster) (Member, bool) {
	return c.firstMember(func(m Member) bool {
		if isOutOfMemory(m) && !c.Rollout.MightExhaustMemory {
			return false
		}
		isRefused := m.PodRefusedFor >= lastingFailureTimeout
		failsAlone := hasFailedToStart(c, m) && !lacksQuorumToStart(c, m)
		isStuck := (isLearnerStuck(c, m) || isUnschedulableWithoutQuorum(c, m)) && !isNotTemplateFault(c, m)
		return hasUntestedTemplate(m) && (isRefused || failsAlone || isStuck)
	})
}

// isUnschedulableWithoutQuorum reports whether m is unschedulable while another voter's failure has cost the quorum. A shorter timeout
// applies then.
func isUnschedulableWithoutQuorum(c Cluster, m Member) bool {
	lacksNode := isVoter(m) && m.LacksCapacity && !m.PodOutdated && m.UnreadyFor >= lastingFailureTimeout
	return lacksNode && c.Voters() >= 3 && c.count(func(o Member) bool { return isVoter(o) && !o.Down }) < quorum.Size(c.Voters())
}

// rollBack records that a member has failed with the new template, which makes the previous template the target. It comes before all rules
// that change members or wait for them, so that no other member gets the failed settings.
func rollBack(c Cluster) (Decision, bool) {
	m, ok := failedWithNewTemplate(c)
	if !ok || c.Versions.needsNewerEtcd() {
		return noDecision()
	}
	why := m.Name + " failed to start with the new configuration"
	if m.PodRefusedFor > 0 {
		why = "Kubernetes rejects Pod " + m.Name + " with the new configuration"
	}
	failure := RecordFailure{Name: m.Name, Reason: rolloutFailureReason(m), Retry: m.PodRefusedFor > 0 && (m.Healthy() || m.Role != Voter)}
	return takeStep(failure, reasons.RollingBack,
		fmt.Sprintf("%s; rolling back to the previous configuration%s", why, memberProblems([]Member{m})))
}

// tryTemplateAgain deletes the record of a failure if its cause may have passed, or if the previous settings fail as well.
func tryTemplateAgain(c Cluster) (Decision, bool) {
	if c.Rollout.FailureMessage == "" {
		return noDecision()
	}
	if m, ok := c.firstMember(isRefusedAfterRollback); ok {
		return takeStep(ForgetFailure{}, reasons.TryingAgain, fmt.Sprintf("Kubernetes also rejects Pod %s with the previous configuration; "+
			"retrying the new configuration%s", m.Name, memberProblems([]Member{m})))
	}
	switch {
	case !c.Rollout.RetryDue:
		return noDecision()
	case c.Rollout.RetryAddsMember: // dry run first: adding a learner removes the spare, even if the learner never gets a Pod
		return takeStep(CheckRefusal{}, reasons.TryingAgain, "checking with a dry run whether Kubernetes still rejects the new configuration")
	}
	return takeStep(ForgetFailure{}, reasons.TryingAgain, "retrying the configuration that Kubernetes rejected")
}

// isRefusedAfterRollback reports whether Kubernetes still refuses the Pod of m after the rollback. A learner with failed immutable settings
// does not count: it keeps them until it is removed.
func isRefusedAfterRollback(m Member) bool {
	return m.PodRefusedFor >= lastingFailureTimeout && m.RestartChanges == "" && (isVoter(m) || m.ReplacementChanges == "")
}

func rolloutFailureReason(m Member) string {
	switch {
	case m.LossReason != "":
		return m.LossReason
	case m.Role != Voter:
		return reasons.LearnerStuck
	}
	return reasons.NotReady
}

// reportStuckRollout reports a failure that the operator cannot roll back, because etcd already writes its data in the new format.
func reportStuckRollout(c Cluster) (Decision, bool) {
	m, ok := failedWithNewTemplate(c)
	if !ok {
		return noDecision()
	}
	return stall(reasons.RolloutFailed, fmt.Sprintf("%s failed to start with the new configuration, which cannot be rolled back because "+
		"the cluster version has already changed: fix the cause, or replace the member (kubectl annotate etcdmember %s "+
		"etcd-operator.cozystack.io/replace=true); a downgrade is possible when all members are healthy%s",
		m.Name, m.Name, memberProblems([]Member{m})))
}

// recordTemplate records the settings to roll back to, once all members have run with them for some seconds and caught up. If no settings
// are recorded yet, it does not wait for that.
func recordTemplate(c Cluster) (Decision, bool) {
	if !c.Rollout.Unrecorded || c.count(hasUntriedSettings) > 0 {
		return noDecision()
	}
	if d, wait := awaitSettled(c, "all members have the same configuration"); wait && c.Rollout.HasRecord {
		return d, wait
	}
	return takeStep(RecordTemplate{}, reasons.RecordingTemplate,
		"all members are healthy with the same configuration; recording it as the rollback target")
}

// updateLive gives a member the settings that need no restart.
func updateLive(c Cluster) (Decision, bool) {
	m, ok := c.firstMember(func(m Member) bool { return m.LiveChanges != "" && !m.Leaving() })
	if !ok {
		return noDecision()
	}
	return takeStep(UpdateLiveFields{m.Name}, reasons.AdaptingMember,
		fmt.Sprintf("updating %s without a restart: %s", m.Name, m.LiveChanges))
}

// rollbackMessage returns why members have their previous settings, to be appended to a message.
func (r Rollout) rollbackMessage() string {
	if r.FailureMessage == "" {
		return ""
	}
	return "; rolled back to the previous configuration, because the rollout failed: " + r.FailureMessage
}

// reportRolloutFailure reports a rollback. It comes late among the rules, because a failed template stops no other step.
func reportRolloutFailure(c Cluster) (Decision, bool) {
	if c.Rollout.FailureMessage == "" {
		return noDecision()
	}
	outcome := "rolled back to the previous configuration"
	if held := c.membersThat(awaitsPodDeletion); len(held) > 0 {
		outcome = "to roll back to the previous configuration, delete these Pods: " + memberNames(held)
	}
	how := "to retry, change the spec or run " + c.command("restart")
	if c.Rollout.WillRetry {
		how = fmt.Sprintf("the operator retries the rollout every %s, and when the spec changes", RefusedRetry)
	}
	return stall(reasons.RolloutFailed,
		fmt.Sprintf("rollout failed (%s); %s; %s", c.Rollout.FailureMessage, outcome, how))
}
