package plan

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cozystack/etcd-operator/internal/reasons"
)

// A new cluster can start from the PVCs that a deleted cluster with the same name has retained ("kubectl etcd restore --from volumes").
// That is a recovery without members of its own. After a deletion with --cascade=orphan, the previous members may still serve. They cannot
// be resumed, so this recovery is never aborted: it waits, and the user may choose other data until the successor has restored some.

// PreviousMember is an EtcdMember that a deleted cluster with the same name has orphaned. It may still serve.
type PreviousMember struct {
	Name, Volume string
	Voter        bool
}

// awaitsInitialData reports whether a new cluster restores from volumes, and has not passed the point of no return.
func (r Recovery) awaitsInitialData() bool {
	return r.IsInitial && (r.Phase == RecoveryChecking || r.Phase == RecoveryStopping)
}

func (c Cluster) startsFromVolumes() bool {
	undecided, _ := c.missingDataChoice()
	return c.Restore.FromVolumes && c.Want > 0 && undecided == ""
}

func beginRestoreOfVolumes(c Cluster) (Decision, bool) {
	mightHaveFormed := len(c.Orphans)+len(c.SetAside) > 0
	if !c.startsFromVolumes() || mightHaveFormed || c.Recovery.isActive() {
		return noDecision()
	}
	return takeStep(BeginRecovery{RecoveryChecking}, reasons.Restoring, "preparing the restore from the chosen volumes")
}

// restoreVolumes takes a new cluster to the point of no return.
func restoreVolumes(c Cluster) (Decision, bool) {
	const withdrawn = "the cluster no longer starts from these volumes"
	if !c.startsFromVolumes() {
		return takeStep(RecordRecovery{RecoveryFailed, withdrawn}, reasons.Restoring, withdrawn)
	}
	for _, precondition := range []func(Cluster) (Decision, bool){reportOmittedVoter, awaitTrustedCAs, awaitProtection} {
		if d, ok := precondition(c); ok {
			return d, ok
		}
	}
	source, d, isUnproven := prepareSuccessor(c)
	hasOrphans := len(c.Restore.PreviousMembers)+len(c.Restore.OwnerlessPods) > 0
	switch isStopping := c.Recovery.Phase == RecoveryStopping; {
	case isStopping && hasOrphans && successorProven(c, Member{}) == "": // no volume is read again in between: clients wait
		return stopPreviousMember(c)
	case isUnproven:
		return d, true
	case hasOrphans:
		d, _ = takeStep(BeginStop{}, reasons.Restoring, "stopping the members of the previous cluster, to copy "+source.describe())
		d.CausesOutage = true
		return d, true
	}
	if i := slices.IndexFunc(c.Recovery.Sources, func(s DataSource) bool { return s.InUse }); i >= 0 {
		return c.awaitInRecovery("waiting until the Pod that uses " + c.Recovery.Sources[i].Name + " is gone; " +
			"if its node is off, delete that Node; " + c.Origin.otherVolumesAdvice())
	}
	return takeStep(ChooseData{source.Name}, reasons.Restoring, c.Recovery.Successor.Name+" has restored the data of "+source.Name)
}

// reportOmittedVoter stalls while an orphaned voter may accept writes that no chosen volume gets.
func reportOmittedVoter(c Cluster) (Decision, bool) {
	for _, m := range c.Restore.PreviousMembers {
		if _, isChosen := findCopy(c.Recovery.Sources, m.Volume); m.Voter && !isChosen {
			return stall(reasons.VolumesRetained, fmt.Sprintf("%[1]s of the previous cluster may still accept writes: add its volume %[2]s to "+
				"--from; to do without it, run: kubectl -n %[3]s annotate --overwrite etcdmember %[1]s "+
				"etcd-operator.cozystack.io/allow-deletion=true && kubectl -n %[3]s delete etcdmember %[1]s", m.Name, m.Volume, c.Origin.Namespace))
		}
	}
	return noDecision()
}

func stopPreviousMember(c Cluster) (Decision, bool) {
	if pods := c.Restore.OwnerlessPods; len(pods) > 0 {
		return stall(reasons.VolumesRetained, fmt.Sprintf("Pods of the previous cluster have no owner; to stop them and continue, run: "+
			"kubectl -n %s delete pod %s", c.Origin.Namespace, strings.Join(pods, " ")))
	}
	name := c.Restore.PreviousMembers[0].Name
	return takeStep(StopPreviousMember{name}, reasons.Restoring, "stopping "+name+" of the previous cluster; its PVC is retained")
}

func successorProven(c Cluster, _ Member) string {
	n := c.Recovery.Successor
	hasUnusableSource := slices.ContainsFunc(c.Recovery.Sources, func(s DataSource) bool {
		return c.Recovery.mustRead(s) && (s.State == Unreadable || (s.InUse && s.State != Read))
	})
	if n.State < SuccessorFetching || n.State > SuccessorVerified || n.Outdated || hasUnusableSource {
		return "the first new member is not ready to copy the data"
	}
	return ""
}

func (o PreviousClusterSigns) otherVolumesAdvice() string {
	return "to choose other volumes, run: " + o.restoreCommand("volume/PVC,PVC")
}

// successorQuotaAdvice says how to free a PVC if a quota refuses the first volume of a new cluster. All chosen volumes have been read by
// then, so only the one with the newest data is still needed.
func (c Cluster) successorQuotaAdvice() string {
	r := c.Recovery
	exceedsQuota := func(s RefusedStep) bool { return s.Step == CreateSuccessorVolume{} && s.ByQuota }
	if !r.IsInitial || !slices.ContainsFunc(c.RefusedSteps, exceedsQuota) {
		return ""
	}
	newest, _ := r.NewestData()
	var others []string
	for _, s := range r.Sources {
		if s.Name != newest.Name {
			others = append(others, s.Name)
		}
	}
	if len(others) == 0 || newest.InUse {
		return "; raise the quota by one PVC"
	}
	kept := strings.Join(append(others[1:], newest.Name), ",")
	return fmt.Sprintf("; %[1]s has the newest data; raise the quota by one PVC, or run: %[2]s && kubectl -n %[3]s annotate --overwrite "+
		"pvc %[4]s etcd-operator.cozystack.io/allow-deletion=true && kubectl -n %[3]s delete pvc %[4]s",
		newest.Name, c.Origin.restoreCommand("volume/"+kept), c.Origin.Namespace, others[0])
}
