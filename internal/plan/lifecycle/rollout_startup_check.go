package lifecycle

import (
	"fmt"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

const (
	// PullTimeout is how long the Pod may be unable to start, for example without its image, before the result is StartupPrevented.
	PullTimeout = 20 * time.Second
	// schedulingTimeout is how long the Pod may wait for a node if the anti-affinity of the members may be the cause. Then the check is
	// skipped, and the first member that restarts shows whether etcd starts.
	schedulingTimeout = 20 * time.Second
	// PreventedRetry is how long to wait before a check is repeated that was impossible.
	PreventedRetry = 5 * time.Minute
	// PodEndTimeout is how long a deleted Pod may take to stop before it is force-deleted.
	PodEndTimeout = time.Minute
	// StartupCheckHold is how long restarts for other settings wait for a startup check, so that no member restarts twice in a row.
	StartupCheckHold = 30 * time.Second
)

// isCheckSettled reports whether no check is needed now.
func isCheckSettled(r model.StartupCheck) bool {
	return !r.Required || r.Result == model.StartupPassed || r.Result == model.StartupRefused ||
		(r.Result == model.StartupPrevented && r.Ago < PreventedRetry)
}

// checkOutcome returns the result of the check as far as the Pod shows it.
func checkOutcome(p model.StartupCheckPod) (model.StartupResult, string) {
	if p.Result == model.StartupUnknown && p.Obstacle != "" && p.Age >= PullTimeout {
		return model.StartupPrevented, p.Obstacle
	}
	if p.Result == model.StartupUnknown && p.SchedulerMessage != "" && p.Repelled && p.Age >= schedulingTimeout {
		return model.StartupPassed, "the startup check was skipped, because its Pod is unschedulable: " + p.SchedulerMessage
	}
	return p.Result, p.Message
}

// RunStartupCheck takes the steps of a startup check. Only restarts wait for it.
func RunStartupCheck(c model.Cluster) (model.Decision, bool) {
	r := c.StartupCheck
	subject := fmt.Sprintf("etcd %s with the new configuration", r.Version)
	result, why := checkOutcome(r.Pod)
	switch {
	case r.Pod.EndOverdueFor >= PodEndTimeout:
		return model.TakeStep(model.EndStartupCheck{Forced: true}, reasons.Rehearsing,
			"force-deleting the startup check Pod, because its node is unreachable")
	case r.Pod.Deleting, isCheckSettled(r) && !r.Pod.Exists:
		return model.NoDecision()
	case isCheckSettled(r), r.Pod.Exists && (!r.Pod.Current || r.Pod.EndedByNode):
		return model.TakeStep(model.EndStartupCheck{}, reasons.Rehearsing, "deleting the startup check Pod")
	case !r.Pod.Exists:
		return model.TakeStep(model.StartStartupCheck{}, reasons.Rehearsing,
			"startup check: running "+subject+" in a separate Pod before the rollout")
	}
	switch result {
	case model.StartupUnknown:
		return model.NoDecision()
	case model.StartupPassed:
		return model.TakeStep(model.RecordStartupCheck{Result: result, Message: why}, reasons.RehearsalPassed, PassedMessage(subject, why))
	default:
		return model.TakeStep(model.RecordStartupCheck{Result: result, Message: why}, reasons.Rehearsing, "startup check of "+subject+": "+why)
	}
}

// PassedMessage returns the message for a passed check of subject. A skipped check counts as passed, and then whySkipped is not empty.
func PassedMessage(subject, whySkipped string) string {
	if whySkipped != "" {
		return subject + ": " + whySkipped
	}
	return subject + " passed the startup check"
}

// StartupCheckTakesLong reports whether the startup check has failed, has an obstacle, or has lasted for StartupCheckHold. The settings
// that it does not concern are then rolled out without waiting for it.
func StartupCheckTakesLong(c model.Cluster) bool {
	r := c.StartupCheck
	age := r.Pod.Age
	if !r.Pod.Exists || r.Pod.Deleting || !r.Pod.Current { // the next Pod comes at once, unless Kubernetes refuses it
		age = c.SinceLastStep
	}
	return r.Obstacle.Holds || r.Result == model.StartupRefused || r.Result == model.StartupPrevented || age >= StartupCheckHold
}

// AwaitStartupCheck delays restarts while a startup check runs, so that no member restarts twice in a row.
func AwaitStartupCheck(c model.Cluster) (model.Decision, bool) {
	if isCheckSettled(c.StartupCheck) || StartupCheckTakesLong(c) {
		return model.NoDecision()
	}
	return ReportStartupCheck(c)
}

// ReportStartupCheck reports a startup check that has failed or is still running. It comes late among the rules, because a failed startup
// check stops no other step.
func ReportStartupCheck(c model.Cluster) (model.Decision, bool) {
	r := c.StartupCheck
	failure := fmt.Sprintf("rollout is blocked: the startup check with etcd %s failed: %s", r.Version, r.Message)
	if r.OnlyForImage {
		failure = fmt.Sprintf("members keep their image: the entry for %s in the operator's etcdImages failed the startup check: %s",
			r.Version, r.Message)
	}
	switch {
	case r.Obstacle.Holds:
		return model.Stall(r.Obstacle.Reason, r.Obstacle.Message)
	case !r.Required, r.Result == model.StartupPassed:
		return model.NoDecision()
	case r.Result == model.StartupRefused:
		return model.Stall(reasons.RehearsalFailed, failure)
	case r.Result == model.StartupPrevented:
		return model.Stall(reasons.RehearsalFailed, fmt.Sprintf("%s; it is retried every %s", failure, PreventedRetry))
	}
	message := fmt.Sprintf("waiting for the startup check of etcd %s with the new configuration", r.Version)
	switch {
	case r.Pod.SchedulerMessage != "":
		message += ": its Pod is unschedulable: " + r.Pod.SchedulerMessage
	case r.Pod.Obstacle != "":
		message += ": " + r.Pod.Obstacle
	}
	return model.WaitFor(reasons.Rehearsing, message, progress.RetryDelay)
}

// ReportIgnoredSettings reports custom settings that are not allowed. That state may be permanent, so this rule comes last: it must not
// hide the messages of other rules.
func ReportIgnoredSettings(c model.Cluster) (model.Decision, bool) {
	if ignored := c.StartupCheck.Ignored; ignored.Holds {
		return model.Stall(ignored.Reason, ignored.Message)
	}
	return model.NoDecision()
}
