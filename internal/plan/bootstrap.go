package plan

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/quorum"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// This file has the first rules of rules.go: they create the Services of a cluster and bootstrap it from its initial members.

// reportDisabled blocks all other rules while an annotation disables reconciliation.
func reportDisabled(c Cluster) (Decision, bool) {
	if !c.Disabled {
		return noDecision()
	}
	return waitFor(reasons.ReconcilingDisabled,
		"reconciliation is disabled by the annotation etcd-operator.cozystack.io/reconcile=disabled; remove it to continue", progress.IdleDelay)
}

// reportNamesTaken keeps a new cluster from forming while a foreign object has a name that the cluster needs. For a cluster that has
// formed or is being recovered, the later rule awaitObjects reports the conflict instead, so that members are still repaired.
func reportNamesTaken(c Cluster) (Decision, bool) {
	if len(c.NameConflicts) == 0 || c.isFormed() || c.Recovery.HasStopped() {
		return noDecision()
	}
	return stallForNames(c)
}

func stallForNames(c Cluster) (Decision, bool) {
	return stall(reasons.NameTaken, fmt.Sprintf("%s already exists and is not part of this cluster: check what uses it, then "+
		"delete it, or give the cluster another name", strings.Join(c.NameConflicts, ", ")))
}

// Lacks reports whether an object of the cluster does not exist yet.
func (c Cluster) Lacks(kind ObjectKind) bool { return slices.Contains(c.Objects, Object{Kind: kind}) }

// applyObjects creates or corrects a Service or the PodDisruptionBudget. The client Service is created only once MayServeClients allows it.
// Until then, a client Service that a previous cluster has orphaned is not adopted either: awaitInitialDataChoice needs it as evidence that
// the previous cluster existed.
func applyObjects(c Cluster) (Decision, bool) {
	for _, o := range c.Objects {
		isTooEarly := o.Kind == ClientService && (!o.Exists || c.Origin.HasOwnerlessObjects) && !MayServeClients(c)
		if o.Current || c.wasRefused(Apply{o.Kind}) || isTooEarly {
			continue
		}
		return takeStep(Apply{o.Kind}, reasons.ApplyingObjects, o.describeApply())
	}
	return noDecision()
}

func (o Object) describeApply() string {
	switch {
	case !o.Exists:
		return fmt.Sprintf("creating the %s", o.Kind)
	case o.Differs == "":
		return fmt.Sprintf("updating the %s", o.Kind)
	case o.Kind == ClientService:
		return fmt.Sprintf("updating the %s: setting %s as the EtcdCluster asks; to change the Service, use its spec.clientService",
			o.Kind, o.Differs)
	}
	return fmt.Sprintf("updating the %s: setting %s as the EtcdCluster asks", o.Kind, o.Differs)
}

// awaitObjects reports a name conflict, a step that Kubernetes refused, or that the client Service cannot be created yet.
func awaitObjects(c Cluster) (Decision, bool) {
	switch {
	case len(c.NameConflicts) > 0:
		return stallForNames(c)
	case c.firstRefusal(false) != "":
		return waitFor(reasons.ObjectRefused, "Kubernetes rejected a request: "+c.firstRefusal(false), progress.RepairDelay)
	case c.Lacks(ClientService):
		return waitFor(reasons.RecordingMember,
			"waiting to create the client Service until the operator has recorded the member IDs and volumes of a quorum", etcdDelay)
	}
	return noDecision()
}

// createInitialMembers records the names of the members that will form a new cluster; formCluster then creates them. If members or
// volumes exist that the status does not record, the cluster may have formed before, so no second one is started.
func createInitialMembers(c Cluster) (Decision, bool) {
	switch {
	case c.isFormed() || len(c.InitialMembers) > 0:
		return noDecision()
	case len(c.Members) > 0 && c.ObservedID != 0:
		return takeStep(RecordCluster{c.ObservedID}, reasons.Recording,
			fmt.Sprintf("recording cluster ID %x again: it is missing from the status", c.ObservedID))
	case c.Standby.Wanted && c.Standby.Unstarted:
		return takeStep(RecordStandbyMember{c.Members[0].Name}, reasons.Recording,
			"recording the standby member again: it is missing from the status")
	case c.count(isPaused) > 0: // the cluster has formed before, and its members have their data
		return resumeUnrecorded(c)
	case len(c.Members) > 0:
		return stall(reasons.StatusLost, fmt.Sprintf("status.initialMembers is empty, but %d members exist and none responds: "+
			"refusing to bootstrap a second cluster; repair one member, and the operator restores the status", len(c.Members)))
	case len(c.Orphans)+len(c.SetAside) > 0: // volumes that were set aside may be the only data that is left after a recovery
		return stall(reasons.VolumesWithoutMembers, fmt.Sprintf("the cluster has PVCs but no members (%s): refusing to bootstrap a second "+
			"cluster; restore the status of this EtcdCluster, or back up one PVC and start a new cluster from it (see "+
			"docs/operations/storage.md). Deleting this EtcdCluster may delete the PVCs", c.volumesWithoutMembers()))
	case c.Want == 0:
		return Decision{Step: Nothing{}, Status: progress.Ready, Reason: reasons.Paused, RequeueAfter: progress.IdleDelay,
			Message: "paused before the first start; set replicas above 0 to start the cluster"}, true
	}
	if c.Restore.Wanted {
		return takeStep(NameInitialMembers{1}, reasons.Restoring,
			"choosing the name of the first member, which restores the snapshot; the others join later")
	}
	return takeStep(NameInitialMembers{c.Want}, reasons.Bootstrapping, fmt.Sprintf("choosing the names of %d initial members", c.Want))
}

func isPaused(m Member) bool { return m.ShouldPause && m.Recorded && !m.Leaving() }

// resumeUnrecorded resumes a paused cluster whose status was lost. When its members respond, the status is recorded again.
func resumeUnrecorded(c Cluster) (Decision, bool) {
	if c.Want == 0 {
		return Decision{Step: Nothing{}, Status: progress.Ready, Reason: reasons.Paused, RequeueAfter: progress.IdleDelay,
			Message: fmt.Sprintf("%d members are paused; set replicas above 0 to resume them", c.count(isPaused))}, true
	}
	return resumeMembers(c)
}

// awaitProtection keeps the first members from being created until the root credentials are recorded, or their NetworkPolicy exists.
func awaitProtection(c Cluster) (Decision, bool) {
	switch {
	case c.RootUnprepared:
		return waitFor(reasons.AuthPending, "members cannot start until authentication is set up: "+c.AuthPendingReason, progress.RepairDelay)
	case c.PolicyRefusal != "":
		return waitFor(reasons.ObjectRefused, "members cannot start without a NetworkPolicy, because clients need neither a certificate nor "+
			"a password: "+c.PolicyRefusal+"; to start without one, set spec.exposeWithoutAuthentication", progress.RepairDelay)
	case c.PolicyPending:
		return waitFor(reasons.ApplyingObjects, "waiting for the NetworkPolicy, before the first member starts", progress.RetryDelay)
	}
	return noDecision()
}

// formCluster creates the initial members, lets them start, and records the cluster ID once they have formed the cluster.
func formCluster(c Cluster) (Decision, bool) {
	if c.isFormed() {
		return noDecision()
	}
	if d, ok := ensureInitialMembers(c); ok {
		return d, ok
	}
	if c.ObservedID != 0 {
		return takeStep(RecordCluster{c.ObservedID}, reasons.Bootstrapping,
			fmt.Sprintf("the cluster has formed; recording its ID %x", c.ObservedID))
	}
	if m, ok := c.firstMember(func(m Member) bool { return m.Down && needsExpansion(m) }); ok {
		return takeStep(ExpandVolumeOf{m.Name}, reasons.Bootstrapping, "expanding the volume of "+m.Name+" to spec.storage.size")
	}
	if m, ok := c.firstMember(c.cannotStart); ok {
		return takeStep(UpdateMember{Name: m.Name}, reasons.Bootstrapping,
			fmt.Sprintf("%s cannot start: updating its %s to match the spec", m.Name, m.RestartChanges))
	}
	if m, ok := c.firstMember(c.restartsForOperator); ok {
		return takeStep(UpdateMember{Name: m.Name}, reasons.Bootstrapping,
			fmt.Sprintf("restarting %s, which rejects the operator's credentials, to update its %s", m.Name, m.RestartChanges))
	}
	if c.Restore.Wanted {
		return awaitRestore(c)
	}
	need := quorum.Size(len(c.InitialMembers))
	message := fmt.Sprintf("waiting until %d of %d initial members have formed the cluster%s%s", need, len(c.InitialMembers),
		memberProblems(c.Members)+c.retainedQuotaAdvice(), c.immutableSettingsNote())
	if c.isOverdue() {
		return waitFor(reasons.BootstrapFailed, message, progress.RetryDelay)
	}
	return waitFor(reasons.Bootstrapping, message, etcdDelay)
}

// ensureInitialMembers creates the missing initial members, and allows each of them to start on an empty volume.
func ensureInitialMembers(c Cluster) (Decision, bool) {
	if d, ok := dropReplacedStandby(c); ok {
		return d, ok
	}
	for _, name := range c.InitialMembers {
		if !slices.ContainsFunc(c.Members, func(m Member) bool { return m.Name == name }) {
			return takeStep(CreateInitialMember{name}, reasons.Bootstrapping,
				fmt.Sprintf("creating %s, one of %d initial members", name, len(c.InitialMembers)))
		}
	}
	// Every member gets its permission to start empty before the cluster ID is recorded. Otherwise a late starter would count as lost.
	if m, ok := c.firstMember(func(m Member) bool { return !m.StartGranted && !m.Recorded }); ok {
		return takeStep(GrantEmptyStart{m.Ref()}, reasons.Bootstrapping, fmt.Sprintf("allowing %s to start once on an empty volume", m.Name))
	}
	return noDecision()
}

// cannotStart reports whether the initial member m cannot start and may get the current settings in the spec. A restart does no harm: m
// does not serve, and its volume keeps its data. A member that keeps its data in memory qualifies only while it has no Pod.
func (c Cluster) cannotStart(m Member) bool {
	if c.Recovery.HasStopped() && !m.HasNewTemplate && !failsToStart(c, m) {
		return false // the successor has already started with its settings, and new ones could not be rolled back
	}
	isFailing := m.Down && m.Problem != ""
	isOutdated := m.RestartChanges != "" && !m.OverridesOnDelete
	losesNoData := !c.InMemory || m.Stopped()
	return m.InitialMember && isFailing && isOutdated && losesNoData
}

// restartsForOperator reports whether m must restart now to accept the operator's credentials. Until then, the operator cannot see the
// cluster form. Ready members restart one at a time: if the status was lost, they have clients.
func (c Cluster) restartsForOperator(m Member) bool {
	isSafeNow := !m.Ready || c.count(mightBeUnavailableVoter) == 0
	isLockedOut := m.DistrustsOperator() || c.Restore.Wanted // restored data may have users that the spec did not expect
	return isLockedOut && mayRestartForAccess(m) && isSafeNow
}

// immutableSettingsNote returns a note for a message if the spec has changed settings that only a new member can get. No member can be
// replaced before the cluster has formed. Without such a change, it returns an empty string.
func (c Cluster) immutableSettingsNote() string {
	if c.Standby.Promoted {
		return laterSettings(c)
	}
	m, ok := c.firstMember(needsReplacement)
	if !ok || c.Recovery.HasStopped() {
		return ""
	}
	return fmt.Sprintf("; %s cannot be changed before the cluster has formed: delete this EtcdCluster, and create it again",
		m.ReplacementChanges)
}

// recordMembers writes the member ID and the volume of a member that responds into its EtcdMember's status, and later also that it votes.
func recordMembers(c Cluster) (Decision, bool) {
	m, ok := c.firstMember(func(m Member) bool {
		isConfirmed := c.HasMemberList && m.Responded() && m.Role != Unlisted
		isNewVoter := m.Role == Voter && !m.RecordedVoter
		return isConfirmed && !m.Leaving() && (!m.Recorded || isNewVoter)
	})
	if !ok {
		return noDecision()
	}
	return takeStep(RecordMember{m.Ref(), m.Role == Voter}, reasons.RecordingMember,
		fmt.Sprintf("recording the volume of %s and its member ID %x", m.Name, m.ID))
}

func (c Cluster) volumesWithoutMembers() string {
	var names []string
	for _, o := range c.Orphans {
		names = append(names, o.Volume)
	}
	for _, a := range c.SetAside {
		names = append(names, a.Volume)
	}
	return progress.JoinNames(names)
}
