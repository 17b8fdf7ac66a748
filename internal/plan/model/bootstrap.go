package model

import (
	"slices"

	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// StartWithAnnotation has the user's choice of initial data.
const StartWithAnnotation = "etcd-operator.cozystack.io/start-with"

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

	Choice      string // the user's choice in StartWithAnnotation, as InitialDataChoice formats it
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

// InitialDataChoice returns the value of StartWithAnnotation that lets the cluster with this UID start. The value says whether the user
// chose a snapshot or an empty start. So if a tool removes spec.bootstrap afterwards, the cluster does not start empty by accident.
func InitialDataChoice(uid string, fromSnapshot bool) string {
	if fromSnapshot {
		return "snapshot-" + uid
	}
	return "nothing-" + uid
}

// MissingDataChoice returns why a new cluster must not start yet, or empty strings. The user probably expects it to have the data of a
// previous one. It also waits while the chosen snapshot is unusable, because the choice cannot be changed later.
func (c Cluster) MissingDataChoice() (reason, evidence string) {
	// A paused cluster can wait until it is resumed. The exception is one with orphaned objects: it would adopt them, and lose that evidence.
	asksLater := c.Want == 0 && !c.Origin.HasOwnerlessObjects
	if c.IsFormed() || c.Recovery.HasStopped() || asksLater || len(c.InitialMembers)+len(c.Members)+len(c.Orphans)+len(c.SetAside) > 0 {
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
		evidence = "the annotation " + StartWithAnnotation + " is invalid: " + c.Origin.ChoiceError
	}
	return reason, evidence
}

// HasOneHistory reports whether it is clear which volumes have the newest data. Of two clusters, the later one may have started empty.
func (o PreviousClusterSigns) HasOneHistory() bool {
	return len(o.PreviousClusters) == 1 && o.PreviousClusters[0].OfLastMembers
}

// passesOverVolumes reports whether retained volumes may have newer data than the cluster would start with, or may still be in use.
func (o PreviousClusterSigns) passesOverVolumes() bool {
	startsWithNewest := o.HasOneHistory() && slices.Equal(o.ChosenVolumes, o.PreviousClusters[0].Volumes)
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
			RetainedVolumesNote(c)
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

// RetainedVolumesNote names the volumes of a previous cluster, to be appended to a message.
func RetainedVolumesNote(c Cluster) string {
	if len(c.Origin.RetainedVolumes) == 0 {
		return ""
	}
	if len(c.Origin.ChosenVolumes) > 0 {
		return "; the data was restored from a volume, and the previous cluster's PVCs remain: " + progress.JoinNames(c.Origin.RetainedVolumes)
	}
	return "; no member uses the data that a previous cluster with this name left on " + progress.JoinNames(c.Origin.RetainedVolumes)
}

// PreviousMember is an EtcdMember that a deleted cluster with the same name has orphaned. It may still serve.
type PreviousMember struct {
	Name, Volume string
	Voter        bool
}
