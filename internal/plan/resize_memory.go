package plan

import (
	"fmt"

	"github.com/cozystack/etcd-operator/internal/quorum"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// A member that ran out of memory gets more outside any rollout, because rollouts wait for its health. For example, an upgrade waits for
// its snapshot while a, b and c are killed at 512 MiB:
//
//	autoscale        records the recommendation of 1 GiB. Or a person raises spec.resources.
//	add-memory       gives a, b and c that memory and nothing else, and marks them. No rollback lowers the memory of a marked member.
//	record-template  records their settings as the ones to roll back to.
//	unmark-memory    removes the marks.
type (
	// AddMemory gives an EtcdMember the memory that the cluster asks for, and marks it. It gets a new Pod unless its data is in memory.
	AddMemory struct{ Name string }
	// UnmarkMemory removes that mark.
	UnmarkMemory struct{ Name string }
)

func (AddMemory) step()    {}
func (UnmarkMemory) step() {}

// ExtraMemory compares the memory of a member with what the spec and the autoscaler ask for, even if other settings are held back.
type ExtraMemory struct {
	Offered  bool // they ask for more than it has
	TooMuch  bool // a rollout has shown that no node has that much
	Lowered  bool // they ask for less than it keeps, and the recorded template has even less
	Relapsed bool // its container has restarted more than once
	Marked   bool // it got more after it had run out
	Outdated bool // a rollback would not lower its memory, or they ask for less on purpose
	Unasked  bool // Kubernetes was not asked yet to resize its Pod
}

func isOutOfMemory(m Member) bool {
	return m.LossReason == reasons.OutOfMemory && !m.RemovalConfirmed()
}

// mayLackMemory also covers a voter that hangs although a majority runs. Near its limit, etcd is often not killed: the kernel drops the
// pages of its program instead, and it stands still.
func (c Cluster) mayLackMemory(m Member) bool {
	if !c.isTooLong(m.UnreadyFor) || isOutOfMemory(m) {
		return isOutOfMemory(m)
	}
	runs := func(o Member) bool { return isVoter(o) && !o.Down }
	isUnexplained := !isDefragmenting(m) && (m.LossReason == "" || m.LossReason == reasons.Crashing || m.LossReason == reasons.Unreachable)
	return runs(m) && !isAnswering(m) && isUnexplained && c.count(runs) >= quorum.Size(c.Voters()) && !c.isOtherAwaitingMemory(m)
}

// isOtherAwaitingMemory reports whether another member was given more memory, and has no node with it yet. Voters that are only cut off
// look as if they hang. If no node has that memory, a majority must still have its Pods when the network is back.
func (c Cluster) isOtherAwaitingMemory(m Member) bool {
	return c.count(func(o Member) bool {
		lacksNode := isRestarting(o) || (o.Down && o.Place.Node == "")
		return o.Name != m.Name && o.Memory.Marked && isStaying(o) && lacksNode && !isOnSilentNode(o)
	}) > 0
}

// isMemoryDue leaves a member that was killed once to its kubelet, which restarts it faster than a new Pod would start.
func isMemoryDue(c Cluster, m Member) bool {
	mayHelp := m.Memory.Offered && (isOutOfMemory(m) || !m.Memory.TooMuch) // a member that only seems to hang may serve again by itself
	restartsAnyway := needsRestart(m) && !mayComeBack(c, m)
	return mayHelp && (m.UnreadyFor >= lastingFailureTimeout || m.Memory.Relapsed || restartsAnyway)
}

func addMemory(c Cluster) (Decision, bool) {
	awaitsCorrection := func(m Member) bool { return m.Memory.Lowered && m.Down && !m.CannotRestart }
	if m, ok := c.firstMember(awaitsCorrection); ok && mayRestartUnhealthy(c, m) {
		return takeStep(AddMemory{m.Name}, reasons.UpdatingMember, fmt.Sprintf("%s does not serve: giving it the corrected memory", m.Name))
	}
	for _, m := range c.membersThat(c.mayLackMemory) {
		switch {
		case !mayRestartUnhealthy(c, m):
		case isMemoryDue(c, m):
			return takeStep(AddMemory{m.Name}, reasons.UpdatingMember, fmt.Sprintf("%s does not serve: giving it more memory", m.Name))
		case m.CannotRestart && m.Memory.Unasked:
			return takeStep(ResizePod{m.Name}, reasons.ResizingPod, "asking Kubernetes to resize the Pod of "+m.Name)
		}
	}
	return noDecision()
}

// unmarkMemory also lets a member return to less memory if it gets no Pod with more.
func unmarkMemory(c Cluster) (Decision, bool) {
	for _, m := range c.membersThat(func(m Member) bool { return m.Memory.Marked }) {
		lacksNode := m.LacksRoom && m.UnreadyFor >= roomTimeout && !isMerelySlow(m)
		if m.Memory.Outdated || lacksNode || m.PodRefusedFor >= lastingFailureTimeout {
			return takeStep(UnmarkMemory{m.Name}, reasons.RecordingMember,
				fmt.Sprintf("%s gets the same memory as the other members from now on%s", m.Name, memberProblems([]Member{m})))
		}
	}
	return noDecision()
}
