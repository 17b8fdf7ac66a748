package plan

import (
	"cmp"
	"fmt"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

type (
	// BeginResize writes new CPU and memory into an EtcdMember, and records there that its running Pod lacks them.
	BeginResize struct{ Name string }
	// ResizePod requests an in-place resize of the member's Pod, and records the response.
	ResizePod struct{ Name string }
	// FinishResize records that the Pod runs with the new resources.
	FinishResize struct{ Name string }
)

// ResizeMethod says how members may get new CPU and memory.
type ResizeMethod string

// The methods. Spec changes always use InPlaceOrRestart; the others apply only to autoscaler recommendations.
const (
	InPlaceOrRestart ResizeMethod = "InPlaceOrRestart"
	InPlaceOnly      ResizeMethod = "InPlace"
	WithNextPod      ResizeMethod = "NextPod"
)

// ResizePhase says what a member that lacks only CPU or memory needs next.
type ResizePhase uint8

// The phases.
const (
	NoResize        ResizePhase = iota
	ResizeByRollout             // it restarts or is replaced, as for other settings
	ResizeDeferred              // deferred until its Pod is next recreated
	ResizeWanted                // its EtcdMember does not have the new resources yet
	ResizeBegun                 // its EtcdMember has the new resources
	ResizeAsked                 // the in-place resize was requested
	ResizeApplied               // the kubelet has applied it
)

// Resize is the progress of a change of a member's CPU and memory.
type Resize struct {
	Phase ResizePhase
	Why   string // why its Pod is not resized in place
}

// IsActive reports whether the operator is about to resize the Pod, or is doing so.
func (r Resize) IsActive() bool { return r.Phase >= ResizeWanted }

// ResizeFacts describe a running member that lacks only CPU or memory.
type ResizeFacts struct {
	Method     ResizeMethod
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
func ChooseResize(f ResizeFacts) Resize {
	switch why := f.failure(); {
	case f.UnreadyFor >= lastingFailureTimeout, why != "" && f.Method == InPlaceOrRestart:
		return Resize{ResizeByRollout, why}
	case !f.Begun:
		return Resize{Phase: ResizeWanted}
	case f.Applied && (!f.Asked || f.AskedAgo >= healthInterval): // a limit that kills etcd at once must not reach the next member
		return Resize{Phase: ResizeApplied}
	case f.Method == WithNextPod:
		return Resize{Phase: ResizeDeferred}
	case why != "":
		return Resize{ResizeDeferred, why}
	case !f.Asked:
		return Resize{Phase: ResizeBegun}
	}
	return Resize{ResizeAsked, f.Delay}
}

// MemoryLimitTooSmall reports whether a limit is so low that its unit must be wrong. It is never applied: a single-member cluster would go
// down.
func MemoryLimitTooSmall(written string, bytes int64) Condition {
	if bytes == 0 || bytes >= 1<<20 {
		return Condition{}
	}
	return Condition{true, reasons.MemoryLimitTooSmall,
		"resources.limits.memory is " + written + ", which is less than 1 MiB: use the unit Mi or Gi"}
}

// resizePods changes CPU and memory of one running member at a time. If a member needs a new Pod instead, the others wait for that,
// because only its start shows whether the new values work.
func resizePods(c Cluster) (Decision, bool) {
	if m, ok := c.firstMember(func(m Member) bool { return m.Resize.Phase > ResizeWanted }); ok {
		return continueResize(m)
	}
	old := c.membersThat(awaitsResize)
	if len(old) == 0 || c.count(c.needsRoll)+c.count(c.mayReplaceForSettings) > 0 {
		return noDecision()
	}
	done := fmt.Sprintf("%d of %d members are up to date", len(c.Members)-len(old), len(c.Members))
	if d, wait := awaitSettled(c, done); wait {
		return d, wait
	}
	m := nextToRoll(old)
	return takeStep(BeginResize{m.Name}, reasons.ResizingPod, fmt.Sprintf("%s; updating the resources of %s without a restart", done, m.Name))
}

func awaitsResize(m Member) bool { return m.Resize.Phase == ResizeWanted }

func continueResize(m Member) (Decision, bool) {
	switch {
	case m.Resize.Phase == ResizeBegun:
		return takeStep(ResizePod{m.Name}, reasons.ResizingPod, "requesting an in-place resize of Pod "+m.Name)
	case m.Resize.Phase == ResizeApplied:
		return takeStep(FinishResize{m.Name}, reasons.ResizingPod, m.Name+" runs with its new resources")
	case m.Resize.Why != "":
		return waitFor(reasons.ResizingPod,
			fmt.Sprintf("waiting up to %s for the kubelet to resize %s: %s", delayedResizeTimeout, m.Name, m.Resize.Why),
			progress.RetryDelay)
	}
	return waitFor(reasons.ResizingPod, fmt.Sprintf("waiting until %s is running with its new resources", m.Name), progress.RetryDelay)
}

// hasUntriedSettings reports whether the EtcdMember of m has settings that its Pod lacks.
func hasUntriedSettings(m Member) bool {
	return m.PodOutdated || m.ResizeInProgress
}
