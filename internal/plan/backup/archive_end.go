package backup

import (
	"slices"

	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/quorum"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// This file seals the archive of a paused cluster with an end record, which tells a standby that the archive has every acknowledged write.
// A running etcd cannot prove that, because a client may write after its response. The volumes of the stopped members can.

// Volume is the volume of a paused member.
type Volume struct {
	Member        string
	Voter         bool   // the member certainly votes
	InspectionPod string // empty if there is none
	Inspected     bool   // the inspection Pod has finished
	Revision      int64  // the volume has no later revision; 0 if that is unknown
	Problem       string
}

// orderedEnd returns the end revision that an archiver was given for the current pause, or 0.
func (a Archive) orderedEnd() int64 {
	for _, p := range a.Archivers {
		if p.Timeline == a.ClusterID && p.Orders.Sync == a.Sync && p.Orders.EndAt != 0 {
			return p.Orders.EndAt
		}
	}
	return 0
}

// endRevision returns a revision after which the paused cluster has acknowledged no write, or 0 if none is proven.
func (a Archive) endRevision() int64 {
	if !a.Stopped {
		return 0
	}
	if ordered := a.orderedEnd(); ordered != 0 {
		return ordered
	}
	end := provenEnd(a.Volumes)
	if end > a.bestArchiver().Stored && slices.ContainsFunc(a.Volumes, func(v Volume) bool { return !v.Inspected }) {
		return 0 // another volume may show that the last entries were never acknowledged
	}
	return end
}

// provenEnd returns an upper bound of the last acknowledged revision, or 0 if too few volumes were read. An acknowledged write is on a
// quorum, so a minority of the volumes can be ignored: the unread ones, then the newest ones. For three voters:
//
//	revisions 7, 8, 9    8, because 9 never reached a quorum
//	revisions 7, 9, ?    9, because the third volume may have it too
func provenEnd(volumes []Volume) int64 {
	var known []int64
	voters := 0
	for _, v := range volumes {
		if v.Voter {
			voters++
		}
		if v.Revision != 0 {
			known = append(known, v.Revision)
		}
	}
	needed := len(volumes) - quorum.Tolerance(voters)
	if voters == 0 || len(known) < needed {
		return 0
	}
	slices.Sort(known)
	return known[needed-1]
}

func inspectVolumes(a Archive) ArchiveDecision {
	i := slices.IndexFunc(a.Volumes, func(v Volume) bool { return v.InspectionPod == "" })
	if i < 0 || len(a.activeArchivers()) == 0 || a.endRevision() != 0 {
		return ArchiveDecision{}
	}
	return ArchiveDecision{Step: ReadVolume{a.Volumes[i].Member}, Message: "reading the last revision of " + a.Volumes[i].Member}
}

// deleteInspectionPods frees the volumes. If the end is not proven, the Pods are kept as the record of the attempt until the cluster
// resumes.
func deleteInspectionPods(a Archive) ArchiveDecision {
	pods := slices.Clone(a.StaleInspectionPods)
	for _, v := range a.Volumes {
		if v.InspectionPod != "" && (a.orderedEnd() != 0 || !a.isEnabled()) {
			pods = append(pods, v.InspectionPod)
		}
	}
	switch stuck := a.StuckInspectionPods; {
	case len(pods) > 0:
		return ArchiveDecision{Step: DeletePod{pods[0]}, Message: "deleting " + pods[0] + ", whose result is not needed any more"}
	case len(stuck) > 0: // if it still runs, it only reads
		return ArchiveDecision{Step: ForceDeletePod{stuck[0]}, Message: "force-deleting " + stuck[0] + ", which is stuck terminating"}
	}
	return ArchiveDecision{}
}

// isSealed reports whether the archive has the end record of the current pause.
func (a Archive) isSealed() bool {
	return a.Stopped && a.orderedEnd() != 0 && a.bestArchiver().isSealed()
}

// pausedCondition describes the archive of a paused cluster.
func (a Archive) pausedCondition() progress.Condition {
	const unsealed = "the cluster is paused, and the archive has no end record"
	expected := []string{"", reasons.NoHealthyMember, reasons.Interrupted} // while no member runs
	switch obstacle := a.bestArchiver().Obstacle; {
	case a.isSealed():
		return progress.Ready.Because(reasons.Sealed, "the cluster is paused, and the archive has all its changes")
	case a.orderedEnd() != 0 && !slices.Contains(expected, obstacle.Reason):
		return progress.Waiting.Because(obstacle.Reason, unsealed+": "+obstacle.Message)
	}
	for _, v := range a.Volumes {
		if why := v.Problem + a.RefusedSteps[ReadVolume{v.Member}]; why != "" {
			return progress.Waiting.Because(reasons.EndUnknown, unsealed+": the volume of "+v.Member+" cannot be read: "+why)
		}
	}
	return progress.Progressing.Because(reasons.Sealing, unsealed+" yet")
}
