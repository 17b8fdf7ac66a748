package bootstrap

import (
	"fmt"
	"slices"

	"github.com/cozystack/etcd-operator/internal/plan/lifecycle"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/quorum"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// CreateInitialMembers records the names of the members that will form a new cluster; FormCluster then creates them. If members or
// volumes exist that the status does not record, the cluster may have formed before, so no second one is started.
func CreateInitialMembers(c model.Cluster) (model.Decision, bool) {
	switch {
	case c.IsFormed() || len(c.InitialMembers) > 0:
		return model.NoDecision()
	case len(c.Members) > 0 && c.ObservedID != 0:
		return model.TakeStep(model.RecordCluster{ClusterID: c.ObservedID}, reasons.Recording,
			fmt.Sprintf("recording cluster ID %x again: it is missing from the status", c.ObservedID))
	case c.Standby.Wanted && c.Standby.Unstarted:
		return model.TakeStep(model.RecordStandbyMember{Name: c.Members[0].Name}, reasons.Recording,
			"recording the standby member again: it is missing from the status")
	case c.Count(isPaused) > 0: // the cluster has formed before, and its members have their data
		return resumeUnrecorded(c)
	case len(c.Members) > 0:
		return model.Stall(reasons.StatusLost, fmt.Sprintf("status.initialMembers is empty, but %d members exist and none responds: "+
			"refusing to bootstrap a second cluster; repair one member, and the operator restores the status", len(c.Members)))
	case len(c.Orphans)+len(c.SetAside) > 0: // volumes that were set aside may be the only data that is left after a recovery
		return model.Stall(reasons.VolumesWithoutMembers, fmt.Sprintf("the cluster has PVCs but no members (%s): refusing to bootstrap a second "+
			"cluster; restore the status of this EtcdCluster, or back up one PVC and start a new cluster from it (see "+
			"docs/operations/storage.md). Deleting this EtcdCluster may delete the PVCs", volumesWithoutMembers(c)))
	case c.Want == 0:
		return model.Decision{Step: model.Nothing{}, Status: progress.Ready, Reason: reasons.Paused, RequeueAfter: progress.IdleDelay,
			Message: "paused before the first start; set replicas above 0 to start the cluster"}, true
	}
	if c.Restore.Wanted {
		return model.TakeStep(model.NameInitialMembers{Count: 1}, reasons.Restoring,
			"choosing the name of the first member, which restores the snapshot; the others join later")
	}
	return model.TakeStep(model.NameInitialMembers{Count: c.Want}, reasons.Bootstrapping,
		fmt.Sprintf("choosing the names of %d initial members", c.Want))
}

func isPaused(m model.Member) bool { return m.ShouldPause && m.Recorded && !m.Leaving() }

// resumeUnrecorded resumes a paused cluster whose status was lost. When its members respond, the status is recorded again.
func resumeUnrecorded(c model.Cluster) (model.Decision, bool) {
	if c.Want == 0 {
		return model.Decision{Step: model.Nothing{}, Status: progress.Ready, Reason: reasons.Paused, RequeueAfter: progress.IdleDelay,
			Message: fmt.Sprintf("%d members are paused; to resume the cluster, run: %s", c.Count(isPaused), c.ResumeCommand())}, true
	}
	return lifecycle.ResumeMembers(c)
}

// FormCluster creates the initial members, lets them start, and records the cluster ID once they have formed the cluster.
func FormCluster(c model.Cluster) (model.Decision, bool) {
	if c.IsFormed() {
		return model.NoDecision()
	}
	if d, ok := ensureInitialMembers(c); ok {
		return d, ok
	}
	if c.ObservedID != 0 {
		return model.TakeStep(model.RecordCluster{ClusterID: c.ObservedID}, reasons.Bootstrapping,
			fmt.Sprintf("the cluster has formed; recording its ID %x", c.ObservedID))
	}
	if m, ok := c.FirstMember(func(m model.Member) bool { return m.Down && model.NeedsExpansion(m) }); ok {
		return model.TakeStep(model.ExpandVolumeOf{Name: m.Name}, reasons.Bootstrapping,
			"expanding the volume of "+m.Name+" to spec.storage.size")
	}
	if m, ok := c.FirstMember(func(m model.Member) bool { return cannotStart(c, m) }); ok {
		return model.TakeStep(model.UpdateMember{Name: m.Name}, reasons.Bootstrapping,
			fmt.Sprintf("%s cannot start: updating its %s to match the spec", m.Name, m.RestartChanges))
	}
	if m, ok := c.FirstMember(func(m model.Member) bool { return restartsForOperator(c, m) }); ok {
		return model.TakeStep(model.UpdateMember{Name: m.Name}, reasons.Bootstrapping,
			fmt.Sprintf("restarting %s, which rejects the operator's credentials, to update its %s", m.Name, m.RestartChanges))
	}
	if c.Restore.Wanted {
		return awaitRestore(c)
	}
	need := quorum.Size(len(c.InitialMembers))
	message := fmt.Sprintf("waiting until %d of %d initial members have formed the cluster%s%s", need, len(c.InitialMembers),
		model.MemberProblems(c.Members)+lifecycle.RetainedQuotaAdvice(c), immutableSettingsNote(c))
	if c.IsOverdue() {
		return model.WaitFor(reasons.BootstrapFailed, message, progress.RetryDelay)
	}
	return model.WaitFor(reasons.Bootstrapping, message, model.EtcdDelay)
}

// ensureInitialMembers creates the missing initial members, and allows each of them to start on an empty volume.
func ensureInitialMembers(c model.Cluster) (model.Decision, bool) {
	if d, ok := dropReplacedStandby(c); ok {
		return d, ok
	}
	for _, name := range c.InitialMembers {
		if !slices.ContainsFunc(c.Members, func(m model.Member) bool { return m.Name == name }) {
			return model.TakeStep(model.CreateInitialMember{Name: name}, reasons.Bootstrapping,
				fmt.Sprintf("creating %s, one of %d initial members", name, len(c.InitialMembers)))
		}
	}
	// Every member gets its permission to start empty before the cluster ID is recorded. Otherwise a late starter would count as lost.
	if m, ok := c.FirstMember(func(m model.Member) bool { return !m.StartGranted && !m.Recorded }); ok {
		return model.TakeStep(model.GrantEmptyStart{Member: m.Ref()}, reasons.Bootstrapping,
			fmt.Sprintf("allowing the first start of %s", m.Name))
	}
	return model.NoDecision()
}

// cannotStart reports whether the initial member m cannot start and may get the current settings in the spec. A restart does no harm: m
// does not serve, and its volume keeps its data. A member that keeps its data in memory qualifies only while it has no Pod.
func cannotStart(c model.Cluster, m model.Member) bool {
	if c.Recovery.HasStopped() && !m.HasNewTemplate && !lifecycle.FailsToStart(c, m) {
		return false // the successor has already started with its settings, and new ones could not be rolled back
	}
	isFailing := m.Down && m.Problem != ""
	isOutdated := m.RestartChanges != "" && !m.OverridesOnDelete
	losesNoData := !c.InMemory || m.Stopped()
	return m.InitialMember && isFailing && isOutdated && losesNoData
}

// restartsForOperator reports whether m must restart now to accept the operator's credentials. Until then, the operator cannot see the
// cluster form. Ready members restart one at a time: if the status was lost, they have clients.
func restartsForOperator(c model.Cluster, m model.Member) bool {
	isSafeNow := !m.Ready || c.Count(lifecycle.MightBeUnavailableVoter) == 0
	isLockedOut := m.DistrustsOperator() || c.Restore.Wanted // restored data may have users that the spec did not expect
	return isLockedOut && lifecycle.MayRestartForAccess(m) && isSafeNow
}

// immutableSettingsNote returns a note for a message if the spec has changed settings that only a new member can get. No member can be
// replaced before the cluster has formed. Without such a change, it returns an empty string.
func immutableSettingsNote(c model.Cluster) string {
	if c.Standby.Promoted {
		return laterSettings(c)
	}
	m, ok := c.FirstMember(model.NeedsReplacement)
	if !ok || c.Recovery.HasStopped() {
		return ""
	}
	return fmt.Sprintf("; %s cannot be changed before the cluster has formed: delete this EtcdCluster, and create it again",
		m.ReplacementChanges)
}

func volumesWithoutMembers(c model.Cluster) string {
	var names []string
	for _, o := range c.Orphans {
		names = append(names, o.Volume)
	}
	for _, a := range c.SetAside {
		names = append(names, a.Volume)
	}
	return progress.JoinNames(names)
}
