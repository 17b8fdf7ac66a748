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
	// ResizePod asks Kubernetes to give them to that Pod, and records the answer.
	ResizePod struct{ Name string }
	// FinishResize records that the Pod has them.
	FinishResize struct{ Name string }
)

func (BeginResize) step()  {}
func (ResizePod) step()    {}
func (FinishResize) step() {}

// ResizeMethod says how members may get new CPU and memory.
type ResizeMethod string

// The methods. Only the recommendation of an autoscaler has another one than the first.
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
	ResizeHeld                  // its next Pod gets them, whenever that comes
	ResizeWanted
	ResizeBegun
	ResizeAsked
	ResizeApplied
)

// Resize is the progress of a change of a member's CPU and memory.
type Resize struct {
	Phase ResizePhase
	Why   string // why its Pod does not get them in place
}

// IsActive reports whether the operator is about to resize the Pod, or is doing so.
func (r Resize) IsActive() bool { return r.Phase >= ResizeWanted }

// ResizeFacts describe a running member that lacks only CPU or memory.
type ResizeFacts struct {
	Method     ResizeMethod
	UnreadyFor time.Duration
	Begun      bool // its EtcdMember has them
	Asked      bool // Kubernetes was asked to resize the Pod
	AskedAgo   time.Duration
	Applied    bool   // the node reports them
	Refusal    string // why the Pod cannot get them
	Delay      string // why the node does not apply them for now
}

const (
	// delayedResizeTimeout is how long a node may lack room, or find more memory in use than the new limit allows.
	delayedResizeTimeout = time.Minute
	// resizeTimeout is how long a node may take that gives no reason.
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

// ChooseResize decides how the member gets its CPU and memory. One that has stopped serving may need them to come back.
func ChooseResize(f ResizeFacts) Resize {
	switch why := f.failure(); {
	case f.UnreadyFor >= lastingFailureTimeout, why != "" && f.Method == InPlaceOrRestart:
		return Resize{ResizeByRollout, why}
	case !f.Begun:
		return Resize{Phase: ResizeWanted}
	case f.Applied && (!f.Asked || f.AskedAgo >= healthInterval): // a limit that kills etcd at once must not reach the next member
		return Resize{Phase: ResizeApplied}
	case f.Method == WithNextPod:
		return Resize{Phase: ResizeHeld}
	case why != "":
		return Resize{ResizeHeld, why}
	case !f.Asked:
		return Resize{Phase: ResizeBegun}
	}
	return Resize{ResizeAsked, f.Delay}
}

// MemoryLimitTooSmall reports whether a limit can only be a mistake in the unit. No member gets it: a cluster of one would stop serving.
func MemoryLimitTooSmall(written string, bytes int64) Condition {
	if bytes == 0 || bytes >= 1<<20 {
		return Condition{}
	}
	return Condition{true, reasons.MemoryLimitTooSmall, "resources.limits.memory is " + written + ", which is less than 1 MiB: use the unit Mi or Gi"}
}

// resizePods changes CPU and memory of one running member at a time. If a member needs a new Pod instead, the others wait for that,
// because only its start shows whether the new values work.
func resizePods(c Cluster) (Decision, bool) {
	if m, ok := c.firstMember(func(m Member) bool { return m.Resize.Phase > ResizeWanted }); ok {
		return continueResize(m)
	}
	old := c.membersThat(awaitsResize)
	if len(old) == 0 || c.count(c.needsRoll)+c.count(c.mayRenew) > 0 {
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
		return takeStep(ResizePod{m.Name}, reasons.ResizingPod, "asking Kubernetes to resize the Pod of "+m.Name)
	case m.Resize.Phase == ResizeApplied:
		return takeStep(FinishResize{m.Name}, reasons.ResizingPod, m.Name+" runs with its new resources")
	case m.Resize.Why != "":
		return waitFor(reasons.ResizingPod, fmt.Sprintf("waiting up to %s for the node of %s: %s", delayedResizeTimeout, m.Name, m.Resize.Why),
			progress.RetryDelay)
	}
	return waitFor(reasons.ResizingPod, fmt.Sprintf("waiting until %s has run with its new resources", m.Name), progress.RetryDelay)
}

// hasUntriedSettings reports whether the EtcdMember of m has settings that its Pod lacks.
func hasUntriedSettings(m Member) bool {
	return m.PodOutdated || m.ResizeOpen
}
