package bootstrap

import (
	"fmt"

	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// DeleteCopies deletes Pods and EtcdMembers that were created from a backup or an export. Otherwise their names and labels could pass for
// those of real members. If a voter has lost its EtcdMember, AdoptVolumes creates it again from the volume.
func DeleteCopies(c model.Cluster) (model.Decision, bool) {
	for _, o := range c.Copies {
		if !c.WasRefused(model.DeleteCopy(o)) {
			return model.TakeStep(model.DeleteCopy(o), reasons.DeletingCopies,
				fmt.Sprintf("deleting %s %s: it was created from a backup or an export, and the operator has never used it", o.Kind, o.Name))
		}
	}
	return model.NoDecision()
}

// AwaitPreviousCluster keeps a new cluster from forming while objects of a previous cluster with the same name still exist.
func AwaitPreviousCluster(c model.Cluster) (model.Decision, bool) {
	switch {
	case c.IsFormed(), c.Recovery.HasStopped():
	case len(c.OwnerlessObjects) > 0:
		return reportOwnerlessObjects(c)
	case len(c.PreviousObjects) > 0:
		return model.WaitFor(reasons.AwaitingNamesake, "waiting until Kubernetes has deleted the objects of a previous cluster with this name: "+
			progress.JoinNames(c.PreviousObjects), progress.RetryDelay)
	}
	return model.NoDecision()
}

// reportOwnerlessObjects stalls on ownerless objects of a previous cluster, and tells the user how to keep their data.
func reportOwnerlessObjects(c model.Cluster) (model.Decision, bool) {
	found := "objects of a previous cluster with this name have no owner, and may still serve clients: " +
		progress.JoinNames(c.OwnerlessObjects)
	if c.InMemory || c.HasPreviousPVC || len(c.Origin.RetainedVolumes) == 0 {
		return model.Stall(reasons.AwaitingNamesake, found+"; deleting them may delete their data, "+
			"so save a snapshot with etcdctl before you delete them by name, or create this cluster under another name")
	}
	return model.Stall(reasons.VolumesRetained, found+"; to stop them and start with their data, run: "+c.Origin.RestoreCommand("volumes")+
		"; to start with other data, delete them by name first: their PVCs are retained")
}

// CopiedVolumesNote names copied volumes, to be appended to the message of a cluster that matches its spec.
func CopiedVolumesNote(c model.Cluster) string {
	if len(c.CopiedVolumes) == 0 {
		return ""
	}
	return "; these PVCs were restored from a backup and are unused: " + progress.JoinNames(c.CopiedVolumes)
}
