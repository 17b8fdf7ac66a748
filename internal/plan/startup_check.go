package plan

import (
	"fmt"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// StartupResult is the result of a startup check: etcd starts once with the settings in the spec, alone and without data.
type StartupResult int

// The results.
const (
	// StartupUnknown: there is no result yet.
	StartupUnknown StartupResult = iota
	// StartupPassed: etcd started and served.
	StartupPassed
	// StartupRefused: etcd does not start with these settings. Another check would have the same result.
	StartupRefused
	// StartupPrevented: the check could not run, for a reason that may be transient.
	StartupPrevented
)

// StartupCheck is the state of the startup check for the template of the spec: the settings that the spec gives members.
type StartupCheck struct {
	Required bool   // members get the template only after a check, and there is no other obstacle
	Version  string // version of etcd in the template

	OnlyForImage bool // the members have the template, but the list of images has a new reference for it

	Result  StartupResult // recorded result for this template
	Message string        // details of the result
	Ago     time.Duration // time since the result was recorded

	Pod StartupCheckPod

	Obstacle Condition // why no member gets the template, whatever the result of a check
	Ignored  Condition // why the template lacks the custom image, flags or variables of the spec
}

// StartupCheckPod is the startup check Pod.
type StartupCheckPod struct {
	Exists           bool
	Deleting         bool          // it is being deleted
	EndOverdueFor    time.Duration // time since it should have stopped; 0 once it has been force-deleted
	Current          bool          // it was created for the current template
	EndedByNode      bool          // it was stopped from outside, for example by an eviction
	Result           StartupResult
	Message          string
	Obstacle         string // why it does not start, as the kubelet reports it
	SchedulerMessage string // why it is unschedulable, as the scheduler reports it
	Repelled         bool   // the required anti-affinity of the members may keep it off their nodes
	Age              time.Duration
}

const (
	// pullTimeout is how long the Pod may be unable to start, for example without its image, before the result is StartupPrevented.
	pullTimeout = 20 * time.Second
	// schedulingTimeout is how long the Pod may wait for a node if the anti-affinity of the members may be the cause. Then the check is
	// skipped, and the first member that restarts shows whether etcd starts.
	schedulingTimeout = 20 * time.Second
	// preventedRetry is how long to wait before a check is repeated that was impossible.
	preventedRetry = 5 * time.Minute
	// podEndTimeout is how long a deleted Pod may take to stop before it is force-deleted.
	podEndTimeout = time.Minute
	// startupCheckHold is how long restarts for other settings wait for a startup check, so that no member restarts twice in a row.
	startupCheckHold = 30 * time.Second
)

// isSettled reports whether no check is needed now.
func (r StartupCheck) isSettled() bool {
	return !r.Required || r.Result == StartupPassed || r.Result == StartupRefused || (r.Result == StartupPrevented && r.Ago < preventedRetry)
}

// outcome returns the result of the check as far as the Pod shows it.
func (p StartupCheckPod) outcome() (StartupResult, string) {
	if p.Result == StartupUnknown && p.Obstacle != "" && p.Age >= pullTimeout {
		return StartupPrevented, p.Obstacle
	}
	if p.Result == StartupUnknown && p.SchedulerMessage != "" && p.Repelled && p.Age >= schedulingTimeout {
		return StartupPassed, "the startup check was skipped, because its Pod is unschedulable: " + p.SchedulerMessage
	}
	return p.Result, p.Message
}

// runStartupCheck takes the steps of a startup check. Only restarts wait for it.
func runStartupCheck(c Cluster) (Decision, bool) {
	r := c.StartupCheck
	subject := fmt.Sprintf("etcd %s with the new configuration", r.Version)
	result, why := r.Pod.outcome()
	switch {
	case r.Pod.EndOverdueFor >= podEndTimeout:
		return takeStep(EndStartupCheck{Forced: true}, reasons.Rehearsing,
			"force-deleting the startup check Pod, because its node is unreachable")
	case r.Pod.Deleting, r.isSettled() && !r.Pod.Exists:
		return noDecision()
	case r.isSettled(), r.Pod.Exists && (!r.Pod.Current || r.Pod.EndedByNode):
		return takeStep(EndStartupCheck{}, reasons.Rehearsing, "deleting the startup check Pod")
	case !r.Pod.Exists:
		return takeStep(StartStartupCheck{}, reasons.Rehearsing,
			"startup check: running "+subject+" in a separate Pod before the rollout")
	}
	switch result {
	case StartupUnknown:
		return noDecision()
	case StartupPassed:
		return takeStep(RecordStartupCheck{Result: result, Message: why}, reasons.RehearsalPassed, passedMessage(subject, why))
	default:
		return takeStep(RecordStartupCheck{Result: result, Message: why}, reasons.Rehearsing, "startup check of "+subject+": "+why)
	}
}

// passedMessage returns the message for a passed check of subject. A skipped check counts as passed, and then whySkipped is not empty.
func passedMessage(subject, whySkipped string) string {
	if whySkipped != "" {
		return subject + ": " + whySkipped
	}
	return subject + " passed the startup check"
}

// StartupCheckTakesLong reports whether the startup check has failed, has an obstacle, or has lasted for startupCheckHold. The settings
// that it does not concern are then rolled out without waiting for it.
func StartupCheckTakesLong(c Cluster) bool {
	r := c.StartupCheck
	age := r.Pod.Age
	if !r.Pod.Exists || r.Pod.Deleting || !r.Pod.Current { // the next Pod comes at once, unless Kubernetes refuses it
		age = c.SinceLastStep
	}
	return r.Obstacle.Holds || r.Result == StartupRefused || r.Result == StartupPrevented || age >= startupCheckHold
}

// awaitStartupCheck delays restarts while a startup check runs, so that no member restarts twice in a row.
func awaitStartupCheck(c Cluster) (Decision, bool) {
	if c.StartupCheck.isSettled() || StartupCheckTakesLong(c) {
		return noDecision()
	}
	return reportStartupCheck(c)
}

// reportStartupCheck reports a startup check that has failed or is still running. It comes late among the rules, because a failed startup
// check stops no other step.
func reportStartupCheck(c Cluster) (Decision, bool) {
	r := c.StartupCheck
	failure := fmt.Sprintf("rollout is blocked: the startup check with etcd %s failed: %s", r.Version, r.Message)
	if r.OnlyForImage {
		failure = fmt.Sprintf("members keep their image: the entry for %s in the operator's etcdImages failed the startup check: %s",
			r.Version, r.Message)
	}
	switch {
	case r.Obstacle.Holds:
		return stall(r.Obstacle.Reason, r.Obstacle.Message)
	case !r.Required, r.Result == StartupPassed:
		return noDecision()
	case r.Result == StartupRefused:
		return stall(reasons.RehearsalFailed, failure)
	case r.Result == StartupPrevented:
		return stall(reasons.RehearsalFailed, fmt.Sprintf("%s; it is retried every %s", failure, preventedRetry))
	}
	message := fmt.Sprintf("waiting for the startup check of etcd %s with the new configuration", r.Version)
	switch {
	case r.Pod.SchedulerMessage != "":
		message += ": its Pod is unschedulable: " + r.Pod.SchedulerMessage
	case r.Pod.Obstacle != "":
		message += ": " + r.Pod.Obstacle
	}
	return waitFor(reasons.Rehearsing, message, progress.RetryDelay)
}

// reportIgnoredSettings reports custom settings that are not allowed. That state may be permanent, so this rule comes last: it must not
// hide the messages of other rules.
func reportIgnoredSettings(c Cluster) (Decision, bool) {
	if ignored := c.StartupCheck.Ignored; ignored.Holds {
		return stall(ignored.Reason, ignored.Message)
	}
	return noDecision()
}
