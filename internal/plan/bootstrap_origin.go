package plan

import (
	"fmt"
	"slices"

	"github.com/cozystack/etcd-operator/internal/plan/pass"
)

// Reasons of a new cluster that waits for a decision about its data. The validation of spec.bootstrap names them too.
const (
	reasonClusterFromBackup = "ClusterFromBackup"
	reasonVolumesFromBackup = "VolumesFromBackup"
	reasonVolumesRetained   = "VolumesRetained"
)

const startWithAnnotation = "etcd-operator.cozystack.io/start-with"

// Origin has the signs that a new cluster takes the place of one that had data, and what a person has decided about that.
type Origin struct {
	Namespace, Name, UID string // of the EtcdCluster

	Copied          bool     // the EtcdCluster was created from a backup or an export
	Protected       bool     // spec.deletionProtection
	RetainedVolumes []string // volumes that a previous cluster with this name has retained
	StartWith       string   // value of startWithAnnotation
}

// AwaitsStartDecision reports whether a cluster with this reason in its condition Ready waits for a decision about its first data.
func AwaitsStartDecision(reason string) bool {
	return slices.Contains([]string{reasonClusterFromBackup, reasonVolumesFromBackup, reasonVolumesRetained}, reason)
}

// StartDecision returns the value of the annotation that lets the cluster with this UID start. It names the kind of start, so that a tool
// that removes spec.bootstrap does not turn the decision for a snapshot into an empty cluster.
func StartDecision(uid string, fromSnapshot bool) string {
	if fromSnapshot {
		return "snapshot-" + uid
	}
	return "nothing-" + uid
}

// askAboutFirstData holds a new cluster back if people probably expect the data of a previous one in it. It also waits while the chosen
// snapshot is unusable, because spec.bootstrap can be changed only during this wait.
func askAboutFirstData(c Cluster) (Decision, bool) {
	if c.isFormed() || c.Recovery.HasStopped() || c.Want == 0 || len(c.InitialMembers)+len(c.Members)+len(c.Orphans)+len(c.SetAside) > 0 {
		return noDecision()
	}
	reason, sign := c.signOfEarlierData()
	decided := c.Origin.StartWith == StartDecision(c.Origin.UID, c.Restore.Wanted)
	switch {
	case reason == "", decided && c.Restore.Obstacle == "":
		return noDecision()
	case decided:
		sign = c.Restore.Obstacle
	case c.Restore.Wanted:
		sign += "; to start from the snapshot in spec.bootstrap, which may be old, run: " + c.Origin.annotateCommand(true)
	}
	return stall(reason, fmt.Sprintf("%s; to choose a snapshot, run: kubectl etcd -n %s restore %s --from SNAPSHOT --apply; "+
		"to start empty, run: %s", sign, c.Origin.Namespace, c.Origin.Name, c.startEmptyCommand()))
}

// signOfEarlierData returns why a new cluster needs a decision, empty if it needs none. No member starts on a volume from a backup, because
// a voter with old data has forgotten its later votes.
func (c Cluster) signOfEarlierData() (reason, message string) {
	const rescue = "; docs/operations/storage.md explains how to save a snapshot of one of them"
	switch {
	case len(c.CopiedVolumes) > 0 && !c.Restore.Wanted:
		return reasonVolumesFromBackup, "volumes of a previous cluster with this name were restored from a backup, and no member starts on " +
			"them, because their data may be old: " + pass.JoinNames(c.CopiedVolumes) + rescue
	case c.Origin.Protected && len(c.Origin.RetainedVolumes) > 0:
		return reasonVolumesRetained, "a previous cluster with this name was deleted, and no member starts on the volumes with its data: " +
			pass.JoinNames(c.Origin.RetainedVolumes) + rescue
	case c.Origin.Copied:
		return reasonClusterFromBackup, "this EtcdCluster was created from a backup or an export, which does not contain the data of etcd" +
			retainedVolumesNote(c)
	}
	return "", ""
}

// ExpectsEarlierData reports whether a new cluster must not start empty unless a person decides so. Then an empty prefix does not prove a
// first day: the store may have been lost too.
func (c Cluster) ExpectsEarlierData() bool {
	c.Restore.Wanted = false
	reason, _ := c.signOfEarlierData()
	return reason != ""
}

func (o Origin) annotateCommand(fromSnapshot bool) string {
	return fmt.Sprintf("kubectl -n %s annotate --overwrite etcdcluster %s %s=%s",
		o.Namespace, o.Name, startWithAnnotation, StartDecision(o.UID, fromSnapshot))
}

func (c Cluster) startEmptyCommand() string {
	if !c.Restore.Wanted {
		return c.Origin.annotateCommand(false)
	}
	return fmt.Sprintf(`kubectl -n %s patch etcdcluster %s --type=merge -p '{"metadata":{"annotations":{%q:%q}},"spec":{"bootstrap":null}}'`,
		c.Origin.Namespace, c.Origin.Name, startWithAnnotation, StartDecision(c.Origin.UID, false))
}

// retainedVolumesNote names the volumes of a previous cluster, to be appended to a message.
func retainedVolumesNote(c Cluster) string {
	if len(c.Origin.RetainedVolumes) == 0 {
		return ""
	}
	return "; no member uses the data that a previous cluster with this name left on " + pass.JoinNames(c.Origin.RetainedVolumes)
}
