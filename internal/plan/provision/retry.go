package provision

import "time"

// After repeated crashes, the kubelet waits up to five minutes before it restarts a container. This file decides when to skip that
// back-off by recreating the Pod.

// MaxBackOff is how long the operator waits for the kubelet to restart a failed container, before it recreates the Pod.
const MaxBackOff = time.Minute

// Repair names an external fault that a user has to fix before a container can succeed. The fix does not change the Pod spec, so nothing
// else would restart the Pod.
type Repair int

// The repairs that a Pod may wait for.
const (
	NoRepair     Repair = iota
	VolumeRepair        // the volume is full, or refuses access
	StoreRepair         // the store does not deliver the snapshot
)

// BackOff describes a Pod with a container that has failed, and that the kubelet has not started again yet.
type BackOff struct {
	Awaits      Repair
	For         time.Duration // since the container exited
	VolumeGrown bool          // the volume has just reached a larger size
	Debugged    bool          // somebody may be working in the Pod with kubectl debug
}

// isRetryDue reports whether the Pod waits for this repair, and should be recreated now to test whether the fault is gone.
func (b BackOff) isRetryDue(repair Repair) bool {
	return b.Awaits == repair && !b.Debugged && (b.For >= MaxBackOff || (repair == VolumeRepair && b.VolumeGrown))
}

// retryReason returns why a failing Pod should be recreated, or an empty string.
func (p Objects) retryReason() string {
	switch {
	case p.Restoring && p.MissingSource == "" && p.BackOff.isRetryDue(StoreRepair):
		return "fetching the snapshot failed; recreating the Pod to retry without the kubelet's back-off"
	case !p.Recorded: // its next Pod might not be allowed to start on the empty volume
		return ""
	case p.NeedsAnotherRun, p.BackOff.isRetryDue(VolumeRepair):
		return "etcd has crashed, and its data may be unusable; recreating the Pod to retry now instead of waiting in CrashLoopBackOff"
	case p.Pod.StaleNodePreference:
		return "the Pod is unschedulable; its preferred affinity to its previous node can stop autoscalers from adding a node"
	}
	return ""
}

// retryPod recreates a failing Pod, unless the new Pod would apply a pending OnDelete update, or would lack a mount.
func retryPod(p Objects) Decision {
	if p.retryReason() == "" || p.AwaitsDeletion || p.MissingMounts != "" {
		return Decision{}
	}
	return Decision{Step: DeletePod, Message: p.retryReason(), IfReplaceable: true}
}

// LastNode describes the node on which a member has run before.
type LastNode struct {
	Schedulable bool // it is up, and not cordoned
	Shared      bool // another member of the cluster is there
	DiskMoves   bool // other nodes can attach the member's volume too
}

// IsPreferred reports whether the next Pod should go to this node. Moving a disk can take minutes, but spreading the members matters more.
func (n LastNode) IsPreferred() bool { return n.Schedulable && n.DiskMoves && !n.Shared }
