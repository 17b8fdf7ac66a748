package bootstrap

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// A new EtcdCluster normally starts empty, or from spec.bootstrap. That is dangerous if it only looks new: for example, a GitOps tool or
// Velero has recreated the object, and clients would find an empty or old database. The rule in this file stalls such a cluster
// until the user chooses its initial data, with "kubectl etcd restore" or with an annotation.

// AwaitsInitialDataChoice reports whether this reason of the Ready condition means that the user has to choose the initial data.
func AwaitsInitialDataChoice(reason string) bool {
	return slices.Contains([]string{reasons.ClusterFromBackup, reasons.VolumesFromBackup, reasons.VolumesRetained}, reason)
}

// AwaitInitialDataChoice blocks a new cluster until the user has chosen its initial data.
func AwaitInitialDataChoice(c model.Cluster) (model.Decision, bool) {
	reason, evidence := c.MissingDataChoice()
	if reason == "" {
		return model.NoDecision()
	}
	return model.Stall(reason, evidence+"; "+strings.Join(initialDataOptions(c), "; "))
}

// initialDataOptions returns the commands that start a waiting cluster, the newest data first. None of them changes the spec.
func initialDataOptions(c model.Cluster) (offers []string) {
	o := c.Origin
	offer := func(purpose, command string) { offers = append(offers, "to "+purpose+", run: "+command) }
	if o.Bootstrap == model.BootstrapStandby {
		if len(o.RetainedVolumes) > 0 {
			offers = append(offers, "to start with the data of the previous cluster, recreate this EtcdCluster without spec.standby")
		}
		offer("follow the archive in spec.bootstrap", annotateCommand(o, true))
		return offers
	}
	if o.HasOneHistory() {
		offer("start with the data of the previous cluster", o.RestoreCommand("volumes"))
	} else {
		for _, previous := range o.PreviousClusters[:min(len(o.PreviousClusters), maxOffered)] {
			offer("start with "+describePrevious(previous), o.RestoreCommand("volume/"+strings.Join(previous.Volumes, ",")))
		}
	}
	for _, uri := range o.Archives {
		offer("start from the latest point of the continuous backup", o.RestoreCommand("'"+strings.ReplaceAll(uri, "'", `'\''`)+"'"))
	}
	if o.Bootstrap == model.BootstrapArchiveEnd {
		offer("start from the latest point of the archive in spec.bootstrap", annotateCommand(o, true))
	}
	offer("choose a snapshot", o.RestoreCommand("SNAPSHOT"))
	if len(c.CopiedVolumes) > 0 {
		offer("choose a volume from the backup", o.RestoreCommand("volume/PVC"))
	}
	if o.Bootstrap == model.BootstrapPointInTime {
		offer("start from the snapshot in spec.bootstrap, which may be old", annotateCommand(o, true))
	}
	offer("start empty", annotateCommand(o, false))
	return offers
}

// maxOffered is the most previous clusters that a message names.
const maxOffered = 3

func describePrevious(p model.PreviousCluster) string {
	if p.OfLastMembers {
		return "the data of the cluster from " + p.Created
	}
	return "the remaining data of the cluster from " + p.Created + ", which may lack later writes"
}

// annotateCommand names a field manager, because Flux undoes the edits of kubectl's own.
func annotateCommand(o model.PreviousClusterSigns, fromSnapshot bool) string {
	return fmt.Sprintf("kubectl -n %s annotate --overwrite --field-manager=etcd-plugin etcdcluster %s %s=%s",
		o.Namespace, o.Name, model.StartWithAnnotation, model.InitialDataChoice(o.UID, fromSnapshot))
}
