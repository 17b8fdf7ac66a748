package model

import (
	"time"

	"github.com/cozystack/etcd-operator/internal/quorum"
	"github.com/cozystack/etcd-operator/internal/reasons"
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

// Amounts are CPU in millicores and memory in bytes. 0 means none.
type Amounts [2]int64

// The indexes of Amounts.
const (
	CPU = iota
	Memory
)

// Autoscaler is what a VerticalPodAutoscaler recommends and allows for the etcd container.
type Autoscaler struct {
	Name         string
	Method       ResizeMethod // empty if it asks for no change
	Target       Amounts      // only the resources that it controls
	UpperBound   Amounts      // more than this is wasted; high while the autoscaler has little history
	Min, Max     Amounts
	ScalesLimits bool
	Requirements []ChangeRequirement // all must be met before a running Pod changes
	Age          time.Duration

	LeastAdmitted, MostAdmitted Amounts // the requests that LimitRanges allow
}

// ChangeRequirement is met if one of the resources changes in its direction.
type ChangeRequirement struct {
	Resources []int
	Higher    bool
}

// Autoscaling is the state of spec.verticalAutoscaling.
type Autoscaling struct {
	Autoscaler
	Requests   Amounts // the requests that members get now
	Taken      Amounts // those requests that come from recommendations
	Limits     Amounts // of the spec
	DataMemory int64   // size of the in-memory volume, if any

	SinceChange  time.Duration // since a recommendation was taken or withdrawn; the age of the autoscaler if none was
	NewPolicy    bool          // the autoscaler's spec has changed since the last recommendation was taken, or none was taken yet
	Untried      bool          // not all members have run with the last recommendation yet
	AfterFailure bool          // the rollout had already failed before the last recommendation was taken
	Failures     int           // consecutive withdrawn recommendations; 0 if the last one was kept
}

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

// MightLackMemory reports whether m was OOM-killed, or hangs although a majority runs. Near its limit, etcd often thrashes instead of being
// killed, because the kernel evicts its executable pages.
func (c Cluster) MightLackMemory(m Member) bool {
	if !c.IsTooLong(m.UnreadyFor) || IsOutOfMemory(m) {
		return IsOutOfMemory(m)
	}
	runs := func(o Member) bool { return IsVoter(o) && !o.Down }
	isUnexplained := !IsDefragmenting(m) && (m.LossReason == "" || m.LossReason == reasons.Crashing || m.LossReason == reasons.Unreachable)
	return runs(m) && !IsResponding(m) && isUnexplained && c.Count(runs) >= quorum.Size(c.Voters()) && !c.isOtherAwaitingMemory(m)
}

// isOtherAwaitingMemory reports whether another member got more memory, and is not scheduled yet. Partitioned voters look as if they hang.
// If their Pods were all recreated with more memory than any node has, there would be no quorum when the partition heals.
func (c Cluster) isOtherAwaitingMemory(m Member) bool {
	return c.Count(func(o Member) bool {
		lacksNode := IsRestartImminent(o) || (o.Down && o.Topology.Node == "")
		return o.Name != m.Name && o.Memory.Marked && IsStaying(o) && lacksNode && !IsOnUnreachableNode(o)
	}) > 0
}
