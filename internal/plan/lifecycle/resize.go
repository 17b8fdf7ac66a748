package lifecycle

import (
	"cmp"
	"fmt"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// ResizeFacts describe a running member that lacks only CPU or memory.
type ResizeFacts struct {
	Method     model.ResizeMethod
	UnreadyFor time.Duration
	Begun      bool // its EtcdMember has the new resources
	Asked      bool // Kubernetes was asked to resize the Pod
	AskedAgo   time.Duration
	Applied    bool   // the kubelet reports the new resources
	Refusal    string // why the Pod cannot be resized
	Delay      string // why the kubelet defers the resize
}

const (
	// delayedResizeTimeout is how long the kubelet may defer a resize because the node is full, or memory usage exceeds the new limit.
	delayedResizeTimeout = time.Minute
	// resizeTimeout is how long a resize may take if the kubelet gives no reason.
	resizeTimeout = 5 * time.Minute
)

func (f ResizeFacts) failure() string {
	switch {
	case f.Refusal != "", f.Applied, !f.Asked:
		return f.Refusal
	case f.AskedAgo >= resizeTimeout:
		return cmp.Or(f.Delay, fmt.Sprintf("the node has not resized the Pod within %s", resizeTimeout))
	case f.AskedAgo >= delayedResizeTimeout:
		return f.Delay
	}
	return ""
}

// ChooseResize decides how the member gets its new resources. A member that has stopped serving is restarted, since it may need them to
// recover.
func ChooseResize(f ResizeFacts) model.Resize {
	switch why := f.failure(); {
	case f.UnreadyFor >= model.LastingFailureTimeout, why != "" && f.Method == model.InPlaceOrRestart:
		return model.Resize{Phase: model.ResizeByRollout, Why: why}
	case !f.Begun:
		return model.Resize{Phase: model.ResizeWanted}
	case f.Applied && (!f.Asked || f.AskedAgo >= HealthInterval): // a limit that kills etcd at once must not reach the next member
		return model.Resize{Phase: model.ResizeApplied}
	case f.Method == model.WithNextPod:
		return model.Resize{Phase: model.ResizeDeferred}
	case why != "":
		return model.Resize{Phase: model.ResizeDeferred, Why: why}
	case !f.Asked:
		return model.Resize{Phase: model.ResizeBegun}
	}
	return model.Resize{Phase: model.ResizeAsked, Why: f.Delay}
}

// MemoryLimitTooSmall reports whether a limit is so low that its unit must be wrong. It is never applied: a single-member cluster would go
// down.
func MemoryLimitTooSmall(written string, bytes int64) model.Condition {
	if bytes == 0 || bytes >= 1<<20 {
		return model.Condition{}
	}
	return model.Condition{Holds: true, Reason: reasons.MemoryLimitTooSmall,
		Message: "resources.limits.memory is " + written + ", which is less than 1 MiB: use the unit Mi or Gi"}
}

// ResizePods changes CPU and memory of one running member at a time. If a member needs a new Pod instead, the others wait for that,
// because only its start shows whether the new values work.
func ResizePods(c model.Cluster) (model.Decision, bool) {
	if m, ok := c.FirstMember(func(m model.Member) bool { return m.Resize.Phase > model.ResizeWanted }); ok {
		return continueResize(m)
	}
	old := c.MembersThat(awaitsResize)
	if len(old) == 0 || c.Count(c.NeedsRoll)+c.Count(c.MayReplaceForSettings) > 0 {
		return model.NoDecision()
	}
	done := fmt.Sprintf("%d of %d members are up to date", len(c.Members)-len(old), len(c.Members))
	if d, wait := AwaitSettled(c, done); wait {
		return d, wait
	}
	m := nextToRoll(old)
	return model.TakeStep(model.BeginResize{Name: m.Name}, reasons.ResizingPod,
		fmt.Sprintf("%s; updating the resources of %s without a restart", done, m.Name))
}

func awaitsResize(m model.Member) bool { return m.Resize.Phase == model.ResizeWanted }

func continueResize(m model.Member) (model.Decision, bool) {
	switch {
	case m.Resize.Phase == model.ResizeBegun:
		return model.TakeStep(model.ResizePod{Name: m.Name}, reasons.ResizingPod, "requesting an in-place resize of Pod "+m.Name)
	case m.Resize.Phase == model.ResizeApplied:
		return model.TakeStep(model.FinishResize{Name: m.Name}, reasons.ResizingPod, m.Name+" runs with its new resources")
	case m.Resize.Why != "":
		return model.WaitFor(reasons.ResizingPod,
			fmt.Sprintf("waiting up to %s for the kubelet to resize %s: %s", delayedResizeTimeout, m.Name, m.Resize.Why),
			progress.RetryDelay)
	}
	return model.WaitFor(reasons.ResizingPod, fmt.Sprintf("waiting until %s is running with its new resources", m.Name), progress.RetryDelay)
}

// hasUntriedSettings reports whether the EtcdMember of m has settings that its Pod lacks.
func hasUntriedSettings(m model.Member) bool {
	return m.PodOutdated || m.ResizeInProgress
}
