package plan

import (
	"fmt"

	"github.com/cozystack/etcd-operator/internal/quorum"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// A member that ran out of memory gets more memory without a rollout, because a rollout would wait until it is healthy. For example, an
// upgrade waits for its snapshot while a, b and c are OOM-killed at 512 MiB:
//
//	autoscale        records the recommendation of 1 GiB. Or a user raises spec.resources.
//	add-memory       gives a, b and c that memory and nothing else, and marks them. No rollback lowers the memory of a marked member.
//	record-template  records their settings as the ones to roll back to.
//	unmark-memory    removes the marks.
type (
	// AddMemory gives an EtcdMember the memory that the cluster asks for, and marks it. It gets a new Pod unless its data is in memory.
	AddMemory struct{ Name string }
	// UnmarkMemory removes that mark.
	UnmarkMemory struct{ Name string }
)

// ExtraMemory compares a member's memory with the desired memory from the spec and the autoscaler, even if a rollout is deferred.
type ExtraMemory struct {
	Offered             bool // the desired memory is higher than the member's
	TooMuch             bool // a rollout has shown that no node has that much
	Lowered             bool // the desired memory is below the member's raised memory, and the recorded template has even less
	RestartedRepeatedly bool // its container has restarted more than once
	Marked              bool // its memory was raised after it ran out, and is protected from rollbacks
	Outdated            bool // the mark is obsolete: a rollback would not lower its memory, or less is desired on purpose
	ResizeNotRequested  bool // the in-place resize of its Pod was not requested yet
}

func isOutOfMemory(m Member) bool {
	return m.LossReason == reasons.OutOfMemory && !m.RemovalConfirmed()
}

// mightLackMemory reports whether m was OOM-killed, or hangs although a majority runs. Near its limit, etcd often thrashes instead of being
// killed, because the kernel evicts its executable pages.
func (c Cluster) mightLackMemory(m Member) bool {
	if !c.isTooLong(m.UnreadyFor) || isOutOfMemory(m) {
		return isOutOfMemory(m)
	}
	runs := func(o Member) bool { return isVoter(o) && !o.Down }
	isUnexplained := !isDefragmenting(m) && (m.LossReason == "" || m.LossReason == reasons.Crashing || m.LossReason == reasons.Unreachable)
	return runs(m) && !isResponding(m) && isUnexplained && c.count(runs) >= quorum.Size(c.Voters()) && !c.isOtherAwaitingMemory(m)
}

// isOtherAwaitingMemory reports whether another member got more memory, and is not scheduled yet. Partitioned voters look as if they hang.
// If their Pods were all recreated with more memory than any node has, there would be no quorum when the partition heals.
func (c Cluster) isOtherAwaitingMemory(m Member) bool {
	return c.count(func(o Member) bool {
		lacksNode := isRestartImminent(o) || (o.Down && o.Topology.Node == "")
		return o.Name != m.Name && o.Memory.Marked && isStaying(o) && lacksNode && !isOnUnreachableNode(o)
	}) > 0
}

// isMemoryDue reports whether m gets more memory now. After a single OOM kill the operator first waits, because the kubelet restarts the
// container faster than a new Pod starts.
func isMemoryDue(c Cluster, m Member) bool {
	mightHelp := m.Memory.Offered && (isOutOfMemory(m) || !m.Memory.TooMuch) // a member that only seems to hang may serve again by itself
	restartsAnyway := needsRestart(m) && !mightRecover(c, m)
	return mightHelp && (m.UnreadyFor >= lastingFailureTimeout || m.Memory.RestartedRepeatedly || restartsAnyway)
}

func addMemory(c Cluster) (Decision, bool) {
	awaitsCorrection := func(m Member) bool { return m.Memory.Lowered && m.Down && !m.CannotRestart }
	if m, ok := c.firstMember(awaitsCorrection); ok && mayRestartUnhealthy(c, m) {
		return takeStep(AddMemory{m.Name}, reasons.UpdatingMember,
			fmt.Sprintf("%s is not serving: applying the corrected memory settings", m.Name))
	}
	for _, m := range c.membersThat(c.mightLackMemory) {
		switch {
		case !mayRestartUnhealthy(c, m):
		case isMemoryDue(c, m):
			return takeStep(AddMemory{m.Name}, reasons.UpdatingMember, fmt.Sprintf("%s is not serving: increasing its memory", m.Name))
		case m.CannotRestart && m.Memory.ResizeNotRequested:
			return takeStep(ResizePod{m.Name}, reasons.ResizingPod, "requesting an in-place resize of Pod "+m.Name)
		}
	}
	return noDecision()
}

// unmarkMemory ends the rollback protection of raised memory once it is obsolete, or if no Pod can be created or scheduled with that much.
func unmarkMemory(c Cluster) (Decision, bool) {
	for _, m := range c.membersThat(func(m Member) bool { return m.Memory.Marked }) {
		lacksNode := m.LacksCapacity && m.UnreadyFor >= unschedulableTimeout && !isStillProvisioning(m)
		if m.Memory.Outdated || lacksNode || m.PodRefusedFor >= lastingFailureTimeout {
			return takeStep(UnmarkMemory{m.Name}, reasons.RecordingMember,
				fmt.Sprintf("%s gets the same memory as the other members from now on%s", m.Name, memberProblems([]Member{m})))
		}
	}
	return noDecision()
}
