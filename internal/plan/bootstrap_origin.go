package plan

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// A new EtcdCluster normally starts empty, or from spec.bootstrap. That is dangerous if it only looks new: for example, a GitOps tool or
// Velero has recreated the object, and clients would find an empty or old database. The rule in this file stalls such a cluster
// until the user chooses its initial data, with "kubectl etcd restore" or with startWithAnnotation.

const startWithAnnotation = "etcd-operator.cozystack.io/start-with"

// PreviousClusterSigns holds the evidence that a new cluster replaces one that had data, and the user's choice of initial data.
type PreviousClusterSigns struct {
	Namespace, Name, UID string // of the EtcdCluster

	Copied              bool     // the EtcdCluster was created from a backup or an export
	HasOwnerlessObjects bool     // Services or the PodDisruptionBudget of a previous cluster are left, as after --cascade=orphan
	Archives            []string // URIs of the continuous backups of a cluster with this name
	Bootstrap           BootstrapKind

	RetainedVolumes  []string          // volumes that previous clusters with this name have retained
	PreviousClusters []PreviousCluster // these clusters, the newest first; known only until the bootstrap starts
	ChosenVolumes    []string          // the retained volumes that are the initial data
	RestoredVolumes  []string          // the chosen volumes, once a member has their data

	Choice      string // the user's choice in startWithAnnotation, as InitialDataChoice formats it
	ChoiceError string // why that annotation is invalid
}

// PreviousCluster is a deleted cluster that has retained volumes.
type PreviousCluster struct {
	Created       string
	Volumes       []string // those with its newest data
	OfLastMembers bool     // they were in use until the end
}

// BootstrapKind is the kind of data source in spec.bootstrap.
type BootstrapKind string

// The values of BootstrapKind.
const (
	BootstrapNothing     BootstrapKind = ""
	BootstrapPointInTime BootstrapKind = "fixed-point" // a snapshot, or a given time or revision in an archive
	BootstrapArchiveEnd  BootstrapKind = "archive-end" // the latest point in an archive
	BootstrapStandby     BootstrapKind = "standby"
)

// AwaitsInitialDataChoice reports whether this reason of the Ready condition means that the user has to choose the initial data.
func AwaitsInitialDataChoice(reason string) bool {
	return slices.Contains([]string{reasons.ClusterFromBackup, reasons.VolumesFromBackup, reasons.VolumesRetained}, reason)
}

// InitialDataChoice returns the value of startWithAnnotation that lets the cluster with this UID start. The value says whether the user
// chose a snapshot or an empty start. So if a tool removes spec.bootstrap afterwards, the cluster does not start empty by accident.
func InitialDataChoice(uid string, fromSnapshot bool) string {
	if fromSnapshot {
		return "snapshot-" + uid
	}
	return "nothing-" + uid
}

// awaitInitialDataChoice blocks a new cluster until the user has chosen its initial data.
func awaitInitialDataChoice(c Cluster) (Decision, bool) {
	reason, evidence := c.missingDataChoice()
	if reason == "" {
		return noDecision()
	}
	return stall(reason, evidence+"; "+strings.Join(c.initialDataOptions(), "; "))
}

// missingDataChoice returns why a new cluster must not start yet, or empty strings. The user probably expects it to have the data of a
// previous one. It also waits while the chosen snapshot is unusable, because the choice cannot be changed later.
func (c Cluster) missingDataChoice() (reason, evidence string) {
	// A paused cluster can wait until it is resumed. The exception is one with orphaned objects: it would adopt them, and lose that evidence.
	asksLater := c.Want == 0 && !c.Origin.HasOwnerlessObjects
	if c.isFormed() || c.Recovery.HasStopped() || asksLater || len(c.InitialMembers)+len(c.Members)+len(c.Orphans)+len(c.SetAside) > 0 {
		return "", ""
	}
	reason, evidence = c.evidenceOfEarlierData()
	decided := c.Origin.Choice == InitialDataChoice(c.Origin.UID, c.Restore.Wanted)
	switch {
	case reason == "", decided && c.Restore.Obstacle == "":
		return "", ""
	case decided:
		evidence = c.Restore.Obstacle
	case c.Origin.ChoiceError != "":
		evidence = "the annotation " + startWithAnnotation + " is invalid: " + c.Origin.ChoiceError
	}
	return reason, evidence
}

// initialDataOptions returns the commands that start a waiting cluster, the newest data first. None of them changes the spec.
func (c Cluster) initialDataOptions() (offers []string) {
	o := c.Origin
	offer := func(purpose, command string) { offers = append(offers, "to "+purpose+", run: "+command) }
	if o.Bootstrap == BootstrapStandby {
		if len(o.RetainedVolumes) > 0 {
			offers = append(offers, "to start with the data of the previous cluster, recreate this EtcdCluster without spec.standby")
		}
		offer("follow the archive in spec.bootstrap", o.annotateCommand(true))
		return offers
	}
	if o.hasOneHistory() {
		offer("start with the data of the previous cluster", o.restoreCommand("volumes"))
	} else {
		for _, previous := range o.PreviousClusters[:min(len(o.PreviousClusters), maxOffered)] {
			offer("start with "+previous.describe(), o.restoreCommand("volume/"+strings.Join(previous.Volumes, ",")))
		}
	}
	for _, uri := range o.Archives {
		offer("start from the latest point of the continuous backup", o.restoreCommand("'"+strings.ReplaceAll(uri, "'", `'\''`)+"'"))
	}
	if o.Bootstrap == BootstrapArchiveEnd {
		offer("start from the latest point of the archive in spec.bootstrap", o.annotateCommand(true))
	}
	offer("choose a snapshot", o.restoreCommand("SNAPSHOT"))
	if len(c.CopiedVolumes) > 0 {
		offer("choose a volume from the backup", o.restoreCommand("volume/PVC"))
	}
	if o.Bootstrap == BootstrapPointInTime {
		offer("start from the snapshot in spec.bootstrap, which may be old", o.annotateCommand(true))
	}
	offer("start empty", o.annotateCommand(false))
	return offers
}

// maxOffered is the most previous clusters that a message names.
const maxOffered = 3

func (p PreviousCluster) describe() string {
	if p.OfLastMembers {
		return "the data of the cluster from " + p.Created
	}
	return "the remaining data of the cluster from " + p.Created + ", whose last PVCs are gone"
}

// hasOneHistory reports whether it is clear which volumes have the newest data. Of two clusters, the later one may have started empty.
func (o PreviousClusterSigns) hasOneHistory() bool {
	return len(o.PreviousClusters) == 1 && o.PreviousClusters[0].OfLastMembers
}

// passesOverVolumes reports whether retained volumes may have newer data than the cluster would start with, or may still be in use.
func (o PreviousClusterSigns) passesOverVolumes() bool {
	startsWithNewest := o.hasOneHistory() && slices.Equal(o.ChosenVolumes, o.PreviousClusters[0].Volumes)
	return len(o.RetainedVolumes) > 0 && (o.HasOwnerlessObjects || !startsWithNewest)
}

// evidenceOfEarlierData returns why the user has to choose the initial data, or empty strings. A member never starts directly on a volume
// from a backup: its Raft state is stale, so it could vote twice in one term.
func (c Cluster) evidenceOfEarlierData() (reason, message string) {
	switch {
	case len(c.CopiedVolumes) > 0 && c.Origin.Bootstrap == BootstrapNothing:
		return reasons.VolumesFromBackup, "PVCs of a previous cluster with this name were restored from a backup, " +
			"and are not used automatically because their data may be stale: " + progress.JoinNames(c.CopiedVolumes)
	case c.Origin.passesOverVolumes():
		return reasons.VolumesRetained, "a deleted cluster with this name left PVCs with data, which are not used automatically: " +
			progress.JoinNames(c.Origin.RetainedVolumes)
	case c.Origin.Copied:
		return reasons.ClusterFromBackup, "this EtcdCluster was created from a backup or an export, which does not contain the etcd data" +
			retainedVolumesNote(c)
	}
	return "", ""
}

// ExpectsEarlierData reports whether a new cluster may start empty only with the user's confirmation. If so, an empty backup prefix does
// not prove that this is the first deployment: the bucket may have been lost too.
func (c Cluster) ExpectsEarlierData() bool {
	c.Origin.Bootstrap = BootstrapNothing
	reason, _ := c.evidenceOfEarlierData()
	return reason != "" || c.Origin.Choice == InitialDataChoice(c.Origin.UID, true)
}

// annotateCommand names a field manager, because Flux undoes the edits of kubectl's own.
func (o PreviousClusterSigns) annotateCommand(fromSnapshot bool) string {
	return fmt.Sprintf("kubectl -n %s annotate --overwrite --field-manager=etcd-plugin etcdcluster %s %s=%s",
		o.Namespace, o.Name, startWithAnnotation, InitialDataChoice(o.UID, fromSnapshot))
}

func (o PreviousClusterSigns) restoreCommand(from string) string {
	return fmt.Sprintf("kubectl etcd -n %s restore %s --from %s --apply", o.Namespace, o.Name, from)
}

// retainedVolumesNote names the volumes of a previous cluster, to be appended to a message.
func retainedVolumesNote(c Cluster) string {
	if len(c.Origin.RetainedVolumes) == 0 {
		return ""
	}
	if len(c.Origin.ChosenVolumes) > 0 {
		return "; the data was restored from a volume, and the previous cluster's PVCs remain: " + progress.JoinNames(c.Origin.RetainedVolumes)
	}
	return "; no member uses the data that a previous cluster with this name left on " + progress.JoinNames(c.Origin.RetainedVolumes)
}
