package provision

import (
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// Step is one change for one member.
type Step string

// The steps for one member.
const (
	Nothing          Step = ""
	CreateVolume     Step = "CreateVolume"
	CreatePod        Step = "CreatePod"        // create a Pod that starts etcd only if the data exists
	CreateGrantedPod Step = "CreateGrantedPod" // create a Pod with a scheduling gate: it may start empty after UseGrant
	UseGrant         Step = "UseGrant"         // record that the Pod may have started on the empty volume
	ReopenGrant      Step = "ReopenGrant"      // record that another Pod may start on the empty volume
	ReleasePod       Step = "ReleasePod"       // remove the scheduling gate
	AdoptPod         Step = "AdoptPod"         // become the owner of a Pod that an earlier EtcdMember left running
	LabelPod         Step = "LabelPod"
	SetImage         Step = "SetImage" // in place: a new Pod would lose the grant, and data in memory
	LabelVolume      Step = "LabelVolume"
	TakeOverVolume   Step = "TakeOverVolume" // mark the volume of an earlier member as this one's
	DeletePod        Step = "DeletePod"
	RestartPod       Step = "RestartPod"     // delete a working Pod, if the others can do without it and Kubernetes accepts the next one
	AbandonPod       Step = "AbandonPod"     // delete the Pod without waiting for its dead node, unless etcd still responds
	ForceDeletePod   Step = "ForceDeletePod" // delete the Pod without waiting for its node
	SetVolumeAside   Step = "SetVolumeAside"
	DeleteVolume     Step = "DeleteVolume"
	ExpandVolume     Step = "ExpandVolume" // request the desired size in the PVC
	ModifyVolume     Step = "ModifyVolume" // request the desired VolumeAttributesClass in the PVC
)

// Decision is the next step for one member.
type Decision struct {
	Step    Step
	Failure string // why the member cannot run; empty if it can
	Message string // why the step is taken, what is waited for, or what is wrong; Events quote it after "Created Pod demo-1: "
	// RequeueAfter is how long to wait before the next reconcile even if nothing changes. Zero means to wait for a change.
	RequeueAfter time.Duration
	// StopWithin replaces the grace period of the Pod for DeletePod, unless it is zero.
	StopWithin time.Duration
	// IfReplaceable means that DeletePod is only taken if Kubernetes accepts the next Pod.
	IfReplaceable bool
}

// shortGrace is the grace period when all members stop, and for a member that etcd has removed. etcd would wait seven seconds or more for
// requests that can get no quorum, and for a new leader. Killing it loses nothing: every acknowledged write is in the WALs.
const shortGrace = 2 * time.Second

// Next decides the next step to create, maintain or delete the objects of one member. It does not decide about the membership.
//
// A member may start on an empty volume only once. This permission is called its grant. A Pod with a grant is created with a scheduling
// gate. Then the status records that this Pod uses the grant, and only then the gate is removed. So wherever a crash interrupts this, a
// grant that is not recorded as used was never used. A used grant is opened again only if no other member can have relied on the Raft state
// from the first start.
func Next(p Objects) Decision {
	r := chooseMemberStep(p)
	if r.IfReplaceable && p.NextPodRefused {
		r = Decision{}
	}
	r = modifyPVC(p, r) // first, because a refused expansion is repeated in every reconcile
	r = expandPVC(p, r)
	if r.Step == Nothing && p.Restoring && p.Wanted && !p.Disabled { // no watch reports changes of the Secrets that a snapshot needs
		r.RequeueAfter = progress.RepairDelay
	}
	if r.Step == DeletePod && (p.StopsForRecovery || p.ShouldPause || p.RemovalConfirmed) {
		r.StopWithin = shortGrace
	}
	return r
}

func chooseMemberStep(p Objects) Decision {
	switch {
	case !p.Wanted, p.Disabled:
		return Decision{}
	case p.Pod.isOwn() && p.Pod.NodeDead:
		return Decision{Step: AbandonPod, Message: "the node of the Pod is gone or shut down", RequeueAfter: progress.RepairDelay}
	case p.Pod.Orphaned:
		return Decision{Step: AdoptPod, Message: "the Pod of the member is older than its EtcdMember", RequeueAfter: progress.CacheDelay}
	case p.RemovalConfirmed:
		return removeObjects(p)
	}
	return maintainMember(p)
}

// maintainMember decides about a member that stays.
func maintainMember(p Objects) Decision {
	switch {
	case p.Pod.OfPreviousMember:
		return Decision{Message: "waiting until the Pod of an earlier EtcdMember with this name is gone"}
	case p.nameConflict() != "":
		return Decision{Failure: reasons.NameTaken, Message: p.nameConflict()}
	case p.Volume.Reusable:
		return Decision{Step: TakeOverVolume, Message: "the member reuses the PVC of an earlier member"}
	case p.Volume.needsLabels():
		return Decision{Step: LabelVolume, Message: "the labels or annotations of the PersistentVolumeClaim are out of date"}
	case p.ShouldPause:
		return pauseMember(p)
	case p.Pod.Exists:
		return maintainPod(p)
	default:
		return createMissing(p)
	}
}

// nameConflict describes a foreign Pod or volume that has the name that the member needs, or returns an empty string. The message does not
// suggest deleting a volume, because that may be the member's own volume that has lost its label.
func (p Objects) nameConflict() string {
	switch {
	case p.Pod.Exists && !p.Pod.Ours:
		return "the Pod " + p.Pod.Name + " already exists and is not part of this cluster: check what uses it, then delete it"
	case p.Volume.Exists && !p.Volume.Ours:
		return "the PersistentVolumeClaim " + p.Volume.Name + " already exists, and neither an owner nor its label " +
			"etcd-operator.cozystack.io/cluster-uid says that it is part of this cluster: find out what it holds; if it has the data of this " +
			"member, restore the label"
	default:
		return ""
	}
}

// removeObjects deletes the Pod first, because the volume must not be deleted while etcd writes to it. On a node that does not respond, the
// Pod may continue to run after a forced deletion. That does no harm: etcd has removed the member, and no other one uses its name or its
// volume.
func removeObjects(p Objects) Decision {
	switch {
	case p.Pod.isOwn() && p.Pod.NodeDown:
		return Decision{Step: ForceDeletePod, Message: "etcd has removed the member, and its node is down"}
	case p.Pod.OfPreviousMember, p.Pod.isOwn() && p.Pod.Deleting:
		return Decision{Message: "waiting for the Pod to stop"}
	case p.Pod.isOwn():
		return Decision{Step: DeletePod, Message: "etcd has removed the member"}
	case !p.Volume.Exists, !p.Volume.Ours, p.Volume.Deleting, p.Volume.SetAside:
		return Decision{}
	case p.KeepVolume, p.QuorumLost && p.Recorded:
		return Decision{Step: SetVolumeAside, Message: "etcd has removed the member, and its volume is kept for a while"}
	default:
		return Decision{Step: DeleteVolume, Message: "etcd has removed the member"}
	}
}

// pauseMember stops the Pod of a paused member, unless the data would be lost with it.
func pauseMember(p Objects) Decision {
	switch {
	case !p.Pod.Exists && p.isVolumeLost():
		return p.reportMissingVolume()
	case !p.Pod.Exists || p.Memory:
		return Decision{}
	case p.Pod.Deleting:
		return Decision{Message: "waiting for the Pod to stop"}
	case p.Volume.Deleting:
		return p.keepPodOfDeletedPVC()
	default:
		return Decision{Step: DeletePod, Message: "the member is paused"}
	}
}

// maintainPod decides about a member that has a Pod.
func maintainPod(p Objects) Decision {
	switch {
	case p.Pod.Deleting:
		return Decision{Message: "waiting for the Pod to stop"}
	case p.isVolumeLost():
		return p.reportMissingVolume()
	case p.Pod.Terminated:
		return replaceTerminatedPod(p)
	case p.Pod.Gated:
		return handleGatedPod(p)
	case p.Pod.HasGrant && !p.Pod.UsedGrant:
		return handleUngatedPod(p)
	case p.cannotJoin():
		return Decision{Step: DeletePod, Message: "the membership changed before the Pod could start, and etcd needs the current list"}
	case p.ShouldRefetch:
		return Decision{Step: DeletePod, Message: "fetching the snapshot failed, and the objects that it needs have changed", IfReplaceable: true}
	case !p.Pod.Labelled:
		return Decision{Step: LabelPod, Message: "updating the labels and annotations of the Pod"}
	default:
		return restartOutdatedPod(p)
	}
}

// cannotJoin reports whether etcd would refuse the first start of a joining member, because the list of members has changed.
func (p Objects) cannotJoin() bool {
	return p.Pod.HasOldList && p.Pod.HasGrant && !p.InitialMember && !p.Memory && !p.Recorded
}

// restartOutdatedPod decides about a Pod that needs no other step. It never stops a Pod if the data would be lost with it.
func restartOutdatedPod(p Objects) Decision {
	switch {
	case p.Pod.NeedsImage:
		return Decision{Step: SetImage, Message: "etcd fails to start, and the list of images has changed"}
	case p.Memory:
		return Decision{}
	case p.Volume.Deleting && (p.PodOutdated || p.retryReason() != ""):
		return p.keepPodOfDeletedPVC()
	case p.PodOutdated && p.MissingMounts != "":
		return Decision{Message: "not restarting the Pod: waiting until " + p.awaitedObjects(), RequeueAfter: progress.RetryDelay}
	case p.PodOutdated:
		return Decision{
			Step: RestartPod, Message: "the member has to restart", RequeueAfter: progress.RetryDelay,
		}
	default:
		return retryPod(p)
	}
}

// keepPodOfDeletedPVC keeps the Pod that uses a deleted PersistentVolumeClaim. Kubernetes deletes the data as soon as that Pod stops
// (finalizer pvc-protection).
func (p Objects) keepPodOfDeletedPVC() Decision {
	return Decision{Message: "not stopping the Pod: the PersistentVolumeClaim " + p.Volume.Name +
		" was deleted, and its data is lost as soon as the Pod stops"}
}

func replaceTerminatedPod(p Objects) Decision {
	if p.Memory && (p.GrantUsed || p.Recorded) && !p.NeverStarted {
		return reportMemoryLost()
	}
	return Decision{Step: DeletePod, Message: "the Pod has terminated and will not run again"}
}

// handleUngatedPod decides about a Pod with a grant whose scheduling gate was not removed by the operator.
func handleUngatedPod(p Objects) Decision {
	if p.GrantUsed {
		return Decision{Step: DeletePod, Message: "the Pod could start etcd on an empty volume, which an earlier Pod may have done already"}
	}
	return Decision{Step: UseGrant, Message: "the operator did not remove the scheduling gate of the Pod: " +
		"recording that etcd may have started on the empty volume"}
}

// handleGatedPod decides about a Pod that has never been scheduled: deleting it costs nothing.
func handleGatedPod(p Objects) Decision {
	switch {
	case p.Pod.UsedGrant, !p.Pod.HasGrant:
		return Decision{Step: ReleasePod, Message: "the Pod may start"}
	case p.PodOutdated: // later it would need a restart, which is impossible for an in-memory member
		return Decision{Step: DeletePod, Message: "the member has new settings, and the Pod has not started yet"}
	case p.Pod.OnVolume && p.mayStartEmpty():
		return Decision{Step: UseGrant, Message: "the Pod is about to start on the empty volume"}
	case !p.Pod.OnVolume:
		return Decision{Step: DeletePod, Message: "the Pod was created for an earlier volume"}
	default:
		return Decision{Step: DeletePod, Message: "the Pod was created to start on an empty volume, which is not allowed any more"}
	}
}

// createMissing creates the missing objects of a member without a Pod.
func createMissing(p Objects) Decision {
	switch {
	case p.mayReopen():
		return Decision{Step: ReopenGrant, Message: "the member has never voted: it may start on an empty volume again"}
	case p.Memory && (p.GrantUsed || p.Recorded):
		return reportMemoryLost()
	case p.isVolumeLost():
		return p.reportMissingVolume()
	case !p.Memory && !p.Volume.Exists:
		return Decision{Step: CreateVolume, Message: "the member needs a volume"}
	case p.awaitedObjects() != "":
		return Decision{Message: "waiting until " + p.awaitedObjects()}
	case p.MissingSource != "":
		return Decision{Failure: reasons.RestoreFailed, Message: "fetching the snapshot needs a missing object: " + p.MissingSource}
	case p.mayStartEmpty():
		return Decision{Step: CreateGrantedPod, Message: "the member starts for the first time"}
	default:
		return Decision{Step: CreatePod, Message: "the member starts with its existing data"}
	}
}

// awaitedObjects returns what has to happen before the Pod is created, or an empty string.
func (p Objects) awaitedObjects() string {
	switch {
	case p.Volume.Deleting:
		return "the PersistentVolumeClaim " + p.Volume.Name + " is deleted"
	case !p.Admitted:
		return "etcd lists the member"
	case !p.GrantOpen && !p.GrantUsed && !p.Recorded && !p.Adopted:
		return "the operator permits the member to start on an empty volume"
	case p.MissingMounts != "":
		return "the certificates and keys of the member exist: " + p.MissingMounts
	default:
		return ""
	}
}

// mayStartEmpty reports whether the member may start without data. The volume of an earlier EtcdMember with this name is never assumed to
// be empty.
func (p Objects) mayStartEmpty() bool {
	hasOwnVolume := p.Volume.Exists && p.Volume.MadeForMember
	return p.GrantOpen && !p.hadData() && (p.Memory || hasOwnVolume)
}

// hadData reports whether the member may have stored anything.
func (p Objects) hadData() bool {
	return p.GrantUsed || p.Recorded || p.Adopted
}

// mayReopen reports whether a used grant may be opened again after its Pod is gone. The other members count on the vote of an initial
// member from its first start on, so that member must never have started. They do not count on a learner until it is recorded. But a
// learner that has started must still have the same volume, because etcd does not accept it again without its data.
func (p Objects) mayReopen() bool {
	hasSameVolume := p.Volume.Exists && p.Volume.Known && !p.Volume.Deleting && !p.Volume.isUnusable()
	isFreshLearner := !p.InitialMember && !p.Memory && hasSameVolume
	return p.GrantUsed && !p.Recorded && (p.NeverStarted || isFreshLearner)
}

func (p Pod) isOwn() bool { return p.Exists && p.Ours }

// needsLabels reports whether the labels of v have to be corrected. A volume that was set aside is left unchanged.
func (v Volume) needsLabels() bool { return v.Exists && !v.SetAside && !v.Labelled }

// isUnusable reports whether v exists, but no member can start on it.
func (v Volume) isUnusable() bool { return v.Exists && (v.SetAside || v.Lost) }

// isVolumeReplaced reports whether the current volume is another one than the member has started on.
func (p Objects) isVolumeReplaced() bool {
	return p.Volume.Exists && !p.Volume.Known && (p.GrantUsed || p.Recorded)
}

// isVolumeLost reports whether the volume with the member's data is gone, or will certainly be.
func (p Objects) isVolumeLost() bool {
	gone := !p.Volume.Exists || (p.Volume.Deleting && !p.Pod.Exists)
	isDataGone := p.hadData() && gone
	return !p.Memory && (p.Volume.isUnusable() || p.isVolumeReplaced() || isDataGone)
}

func (p Objects) reportMissingVolume() Decision {
	pvc := "the PersistentVolumeClaim " + p.Volume.Name
	switch {
	case p.Volume.SetAside:
		return Decision{Failure: reasons.VolumeMissing, Message: pvc + " was set aside"}
	case p.isVolumeReplaced() && !p.Volume.Deleting:
		return Decision{Failure: reasons.VolumeMissing, Message: pvc + " was replaced by another one"}
	case p.Volume.Lost:
		return Decision{Failure: reasons.VolumeLost, Message: "the PersistentVolume behind " + pvc + " is gone"}
	case p.Volume.Deleting:
		return Decision{Failure: reasons.VolumeMissing, Message: pvc + " is being deleted"}
	default:
		return Decision{Failure: reasons.VolumeMissing, Message: pvc + " is gone"}
	}
}

func reportMemoryLost() Decision {
	return Decision{Failure: reasons.MemoryLost, Message: "the Pod is gone, and it kept the data in memory"}
}
