package plan

import (
	"fmt"

	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// deleteCopies deletes Pods and EtcdMembers that were created from a backup or an export. Otherwise their names and labels could pass for
// those of real members. If a voter has lost its EtcdMember, adoptVolumes creates it again from the volume.
func deleteCopies(c Cluster) (Decision, bool) {
	for _, o := range c.Copies {
		if !c.wasRefused(DeleteCopy(o)) {
			return takeStep(DeleteCopy(o), reasons.DeletingCopies,
				fmt.Sprintf("deleting %s %s: it was created from a backup or an export, and the operator has never used it", o.Kind, o.Name))
		}
	}
	return noDecision()
}

// awaitPreviousCluster keeps a new cluster from forming while objects of a previous cluster with the same name still exist.
func awaitPreviousCluster(c Cluster) (Decision, bool) {
	switch {
	case c.isFormed(), c.Recovery.HasStopped():
	case len(c.OwnerlessObjects) > 0:
		return reportOwnerlessObjects(c)
	case len(c.PreviousObjects) > 0:
		return waitFor(reasons.AwaitingNamesake, "waiting until Kubernetes has deleted the objects of a previous cluster with this name: "+
			progress.JoinNames(c.PreviousObjects), progress.RetryDelay)
	}
	return noDecision()
}

// reportOwnerlessObjects stalls on ownerless objects of a previous cluster, and tells the user how to keep their data.
func reportOwnerlessObjects(c Cluster) (Decision, bool) {
	found := "objects of a previous cluster with this name have no owner, and may still serve clients: " +
		progress.JoinNames(c.OwnerlessObjects)
	if c.InMemory || c.HasPreviousPVC || len(c.Origin.RetainedVolumes) == 0 {
		return stall(reasons.AwaitingNamesake, found+"; deleting them may delete their data, "+
			"so save a snapshot with etcdctl before you delete them by name, or create this cluster under another name")
	}
	return stall(reasons.VolumesRetained, found+"; to stop them and start with their data, run: "+c.Origin.restoreCommand("volumes")+
		"; to start with other data, delete them by name first: their PVCs are retained")
}

// copiedVolumesNote names copied volumes, to be appended to the message of a cluster that matches its spec.
func copiedVolumesNote(c Cluster) string {
	if len(c.CopiedVolumes) == 0 {
		return ""
	}
	return "; these PVCs were restored from a backup and are unused: " + progress.JoinNames(c.CopiedVolumes)
}
