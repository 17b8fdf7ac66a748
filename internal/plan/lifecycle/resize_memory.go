package lifecycle

import (
	"fmt"

	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// A member that ran out of memory gets more memory without a rollout, because a rollout would wait until it is healthy. For example, an
// upgrade waits for its snapshot while a, b and c are OOM-killed at 512 MiB:
//
//	autoscale        records the recommendation of 1 GiB. Or a user raises spec.resources.
//	add-memory       gives a, b and c that memory and nothing else, and marks them. No rollback lowers the memory of a marked member.
//	record-template  records their settings as the ones to roll back to.
//	unmark-memory    removes the marks.

// isMemoryDue reports whether m gets more memory now. After a single OOM kill the operator first waits, because the kubelet restarts the
// container faster than a new Pod starts.
func isMemoryDue(c model.Cluster, m model.Member) bool {
	mightHelp := m.Memory.Offered &&
		(model.IsOutOfMemory(m) || !m.Memory.TooMuch) // a member that only seems to hang may serve again by itself
	restartsAnyway := model.NeedsRestart(m) && !mightRecover(c, m)
	return mightHelp && (m.UnreadyFor >= model.LastingFailureTimeout || m.Memory.RestartedRepeatedly || restartsAnyway)
}

// AddMemory gives more memory to a member that was OOM-killed or hangs, ahead of any rollout.
func AddMemory(c model.Cluster) (model.Decision, bool) {
	awaitsCorrection := func(m model.Member) bool { return m.Memory.Lowered && m.Down && !m.CannotRestart }
	if m, ok := c.FirstMember(awaitsCorrection); ok && mayRestartUnhealthy(c, m) {
		return model.TakeStep(model.AddMemory{Name: m.Name}, reasons.UpdatingMember,
			fmt.Sprintf("%s is not serving: applying the corrected memory settings", m.Name))
	}
	for _, m := range c.MembersThat(c.MightLackMemory) {
		switch {
		case !mayRestartUnhealthy(c, m):
		case isMemoryDue(c, m):
			return model.TakeStep(model.AddMemory{Name: m.Name}, reasons.UpdatingMember,
				fmt.Sprintf("%s is not serving: increasing its memory", m.Name))
		case m.CannotRestart && m.Memory.ResizeNotRequested:
			return model.TakeStep(model.ResizePod{Name: m.Name}, reasons.ResizingPod, "requesting an in-place resize of Pod "+m.Name)
		}
	}
	return model.NoDecision()
}

// UnmarkMemory ends the rollback protection of raised memory once it is obsolete, or if no Pod can be created or scheduled with that much.
func UnmarkMemory(c model.Cluster) (model.Decision, bool) {
	for _, m := range c.MembersThat(func(m model.Member) bool { return m.Memory.Marked }) {
		lacksNode := m.LacksCapacity && m.UnreadyFor >= UnschedulableTimeout && !isStillProvisioning(m)
		if m.Memory.Outdated || lacksNode || m.PodRefusedFor >= model.LastingFailureTimeout {
			return model.TakeStep(model.UnmarkMemory{Name: m.Name}, reasons.RecordingMember,
				fmt.Sprintf("%s gets the same memory as the other members from now on%s", m.Name, model.MemberProblems([]model.Member{m})))
		}
	}
	return model.NoDecision()
}
