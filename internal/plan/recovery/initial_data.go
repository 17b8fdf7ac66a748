package recovery

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cozystack/etcd-operator/internal/plan/lifecycle"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/safety"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// A new cluster can start from the PVCs that a deleted cluster with the same name has retained ("kubectl etcd restore --from volumes").
// That is a recovery without members of its own. After a deletion with --cascade=orphan, the previous members may still serve. They cannot
// be resumed, so this recovery is never aborted: it waits, and the user may choose other data until the successor has restored some.

func startsFromVolumes(c model.Cluster) bool {
	undecided, _ := c.MissingDataChoice()
	return c.Restore.FromVolumes && c.Want > 0 && undecided == ""
}

// BeginRestoreOfVolumes begins the recovery that gives a new cluster the data of retained volumes.
func BeginRestoreOfVolumes(c model.Cluster) (model.Decision, bool) {
	mightHaveFormed := len(c.Orphans)+len(c.SetAside) > 0
	if !startsFromVolumes(c) || mightHaveFormed || c.Recovery.IsActive() {
		return model.NoDecision()
	}
	return model.TakeStep(model.BeginRecovery{Phase: model.RecoveryChecking}, reasons.Restoring,
		"preparing the restore from the chosen volumes")
}

// restoreVolumes takes a new cluster to the point of no return.
func restoreVolumes(c model.Cluster) (model.Decision, bool) {
	const withdrawn = "the cluster no longer starts from these volumes"
	if !startsFromVolumes(c) {
		return model.TakeStep(model.RecordRecovery{Phase: model.RecoveryFailed, Why: withdrawn}, reasons.Restoring, withdrawn)
	}
	for _, precondition := range []func(model.Cluster) (model.Decision, bool){
		reportOmittedVoter, lifecycle.AwaitTrustedCAs, lifecycle.AwaitProtection,
	} {
		if d, ok := precondition(c); ok {
			return d, ok
		}
	}
	source, d, isUnproven := prepareSuccessor(c)
	hasOrphans := len(c.Restore.PreviousMembers)+len(c.Restore.OwnerlessPods) > 0
	switch isStopping := c.Recovery.Phase == model.RecoveryStopping; {
	case isStopping && hasOrphans && safety.SuccessorObstacle(c, model.Member{}) == "": // no volume is read again in between: clients wait
		return stopPreviousMember(c)
	case isUnproven:
		return d, true
	case hasOrphans:
		d, _ = model.TakeStep(model.BeginStop{}, reasons.Restoring,
			"stopping the members of the previous cluster, to copy "+describeSource(source))
		d.CausesOutage = true
		return d, true
	}
	if i := slices.IndexFunc(c.Recovery.Sources, func(s model.DataSource) bool { return s.InUse }); i >= 0 {
		return awaitInRecovery(c, "waiting until the Pod that uses "+c.Recovery.Sources[i].Name+" is gone; "+
			"if its node is off, delete that Node; "+otherVolumesAdvice(c, c.Recovery.Sources[i].Name))
	}
	return model.TakeStep(model.ChooseData{Source: source.Name}, reasons.Restoring,
		c.Recovery.Successor.Name+" has restored the data of "+source.Name)
}

// reportOmittedVoter stalls while an orphaned voter may accept writes that no chosen volume gets.
func reportOmittedVoter(c model.Cluster) (model.Decision, bool) {
	for _, m := range c.Restore.PreviousMembers {
		if _, isChosen := model.FindSource(c.Recovery.Sources, m.Volume); m.Voter && !isChosen {
			return model.Stall(reasons.VolumesRetained,
				fmt.Sprintf("%[1]s of the previous cluster may still accept writes: add its volume %[2]s to "+
					"--from; to do without it, run: kubectl -n %[3]s annotate --overwrite etcdmember %[1]s "+
					"etcd-operator.cozystack.io/allow-deletion=true && kubectl -n %[3]s delete etcdmember %[1]s", m.Name, m.Volume, c.Origin.Namespace))
		}
	}
	return model.NoDecision()
}

func stopPreviousMember(c model.Cluster) (model.Decision, bool) {
	if pods := c.Restore.OwnerlessPods; len(pods) > 0 {
		return model.Stall(reasons.VolumesRetained, fmt.Sprintf("Pods of the previous cluster have no owner; to stop them and continue, run: "+
			"kubectl -n %s delete pod %s", c.Origin.Namespace, strings.Join(pods, " ")))
	}
	name := c.Restore.PreviousMembers[0].Name
	return model.TakeStep(model.StopPreviousMember{Name: name}, reasons.Restoring,
		"stopping "+name+" of the previous cluster; its PVC is retained")
}

// otherVolumesAdvice returns the command that restores from the chosen volumes, except the unreadable ones and those that are stuck.
func otherVolumesAdvice(c model.Cluster, stuck ...string) string {
	var kept, omitted []string
	for _, s := range c.Recovery.Sources {
		if s.State == model.Unreadable || slices.Contains(stuck, s.Name) {
			omitted = append(omitted, s.Name)
		} else {
			kept = append(kept, s.Name)
		}
	}
	if kept == nil || omitted == nil {
		return "to choose other volumes, run: " + c.Origin.RestoreCommand("volume/PVC,PVC")
	}
	without := strings.Join(omitted, " and ")
	voters := max(len(c.Recovery.Sources), c.Want) // the PVCs of some voters may be gone
	if !safety.IsDataComplete(voters, len(kept)) {
		without += ", which may lose acknowledged writes"
	}
	return "to go on without " + without + ", run: " + c.Origin.RestoreCommand("volume/"+strings.Join(kept, ","))
}

// successorQuotaAdvice says how to free a PVC if a quota refuses the first volume of a new cluster. All chosen volumes have been read by
// then, so only the one with the newest data is still needed.
func successorQuotaAdvice(c model.Cluster) string {
	r := c.Recovery
	exceedsQuota := func(s model.RefusedStep) bool { return s.Step == model.CreateSuccessorVolume{} && s.ByQuota }
	if !r.IsInitial || !slices.ContainsFunc(c.RefusedSteps, exceedsQuota) {
		return ""
	}
	newest, _ := safety.NewestData(r)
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
		newest.Name, c.Origin.RestoreCommand("volume/"+kept), c.Origin.Namespace, others[0])
}
