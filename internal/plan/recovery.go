package plan

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/quorum"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// RecoveryPhase is the progress of a recovery, with the same values as in package v1alpha2.
type RecoveryPhase string

// The phases, in their order.
const (
	RecoveryChecking  RecoveryPhase = "Checking"
	RecoveryStopping  RecoveryPhase = "Stopping"
	RecoveryReplacing RecoveryPhase = "Replacing"
	RecoveryForming   RecoveryPhase = "Forming"
	RecoveryGrowing   RecoveryPhase = "Growing"
	RecoveryComplete  RecoveryPhase = "Complete"
	RecoveryFailed    RecoveryPhase = "Failed" // also the final phase of a canceled or expired recovery
)

// Recovery is the state of a recovery, which rebuilds the cluster in place from one data source. For example, a user restores a snapshot
// into a cluster with the members a, b and c:
//
//	Checking    a, b and c serve. The Pod of d, the successor, restores the snapshot, checks that etcd can open it, and waits.
//	Stopping    a, b and c pause. Up to here, a failure, a timeout or a cancellation resumes them.
//	Replacing   a, b and c are retired (marked as removed), and their PVCs are set aside. There is no way back.
//	Forming     d becomes a member, and serves.
//	Growing     e and f join.
//
// If the source is the volume of a, then d gets its data in the phase Stopping, when a no longer writes to it. After a permanent
// loss of quorum, d need not wait for that, nor for the request: see recovery_preparation.go.
type Recovery struct {
	Phase     RecoveryPhase // of the last recovery, as recorded in status; empty if there was none
	Requested bool          // spec.recovery has a valid new request, which the status does not record yet
	IsInitial bool          // it gives a new cluster its first data: see restore_volumes.go
	Inactive  Condition     // why the request in the spec has failed or has no effect; empty otherwise
	Confirmation
	Preparation Preparation // as recorded in status

	HadQuorum      bool     // the cluster had a quorum when the recovery was requested or, later, when members began to stop
	Unpausable     []string // members and spares that lose their data when they stop
	StrayPods      []string // Pods of members whose EtcdMembers are gone
	SafetySnapshot SafetySnapshot

	Sources   []DataSource // candidates to recover from
	Prepared  []DataSource // the volumes of all successors since the last recovery, also if a request names other data
	Voters    int          // how many voters the cluster may have had
	Successor Successor
	Leftovers []Leftover // Pods and PVCs to delete

	Reuse             Reuse
	UnusedDirectories []UnusedData // data directories to delete
}

// Confirmation is what the user has confirmed for the recorded recovery.
type Confirmation struct {
	ConfirmedLoss   LossBound // the data source and possible loss that the user has accepted
	AfterQuorumLoss bool      // valid only while the quorum is lost
	Force           bool      // also valid if the quorum could return, or if not all data can be read
	HasDataSource   bool      // the request names the snapshot or the volumes to recover from
	NodesOff        []string  // nodes that the user has confirmed to be powered off
	Canceled        bool
	Expired         bool
}

// SafetySnapshot is the state of the snapshot that is taken before stopping members that would lose their data.
type SafetySnapshot struct {
	Begun, Complete bool
	Problem         string // why it has failed, or cannot be taken
}

// Leftover is a Pod or a volume that a recovery has created, and no longer needs.
type Leftover struct{ Kind, Name string }

// The kinds of leftovers.
const (
	LeftoverPod = "Pod"
	LeftoverPVC = "PersistentVolumeClaim"
)

const (
	// ConfirmationTimeout is how long a request is valid by default: enough for a slow volume attachment, and to restore 2 GiB.
	ConfirmationTimeout = 30 * time.Minute
	// StopTimeout is how long the members of a cluster that served stay paused for a recovery, unless its progress deadline is longer.
	StopTimeout = 10 * time.Minute
)

// NoEffectPrefix begins the message about a request that the operator refuses.
const NoEffectPrefix = "spec.recovery has no effect: "

// HasStopped reports whether a recovery has begun to stop the members, and the cluster does not serve again yet.
func (r Recovery) HasStopped() bool {
	return r.Phase == RecoveryStopping || r.Phase == RecoveryReplacing || r.Phase == RecoveryForming
}

func (r Recovery) isActive() bool { return r.Phase == RecoveryChecking || r.HasStopped() }

// ReachedPhase returns the phase that the status should record. Growing and Complete need no step: they follow from the cluster's state.
func ReachedPhase(c Cluster) RecoveryPhase {
	switch {
	case c.Recovery.Phase == RecoveryForming && c.isFormed():
		return RecoveryGrowing
	case c.Recovery.Phase == RecoveryGrowing && c.IsWhole():
		return RecoveryComplete
	}
	return c.Recovery.Phase
}

// canAbortRecovery reports whether the previous members can still be resumed. The phase Stopping alone does not prove that: a stored
// recovery may have gone back from Forming to Stopping, when the previous members were already retired.
func (c Cluster) canAbortRecovery() bool {
	isForming := !c.isFormed() && len(c.InitialMembers) > 0 && len(c.SetAside) > 0
	isEarly := c.Recovery.Phase == RecoveryChecking || (c.Recovery.Phase == RecoveryStopping && !isForming)
	return isEarly && !c.Recovery.IsInitial
}

// recoverCluster drives a recovery until the cluster can be re-bootstrapped. While the recovery is only waiting and no member has stopped,
// the later rules keep maintaining the cluster.
func recoverCluster(c Cluster) (Decision, bool) {
	if d, ok := cleanUpAfterRecovery(c); ok {
		return d, ok
	}
	d, ok := decideRecovery(c)
	return d, ok && (d.Advances() || c.Recovery.HasStopped() || c.Recovery.awaitsInitialData())
}

// awaitRecovery blocks restarts and moves while a recovery is prepared, because the recovery Pods may share the members' volumes.
func awaitRecovery(c Cluster) (Decision, bool) {
	if c.Recovery.Phase != RecoveryChecking {
		return noDecision()
	}
	return decideRecovery(c)
}

// Recovering reports what a recovery does or waits for, whichever rule has made the decision d.
func Recovering(c Cluster, d Decision) (Condition, RecoveryObstacle) {
	switch r := c.Recovery; {
	case r.HasStopped():
		return Condition{true, reasons.Recovering, d.Message}, d.RecoveryObstacle
	case r.Phase != RecoveryChecking && !r.Requested:
		return r.Inactive, ""
	case !c.Disabled && !c.LegacyAdoption.InProgress:
		d, _ = decideRecovery(c)
	}
	return Condition{true, reasons.RecoveryPending, d.Message}, d.RecoveryObstacle
}

// decideRecovery returns the next step of the recovery, or aborts it if the request is no longer valid. If Kubernetes refuses either step,
// it waits.
func decideRecovery(c Cluster) (Decision, bool) {
	d, ok := advanceRecovery(c)
	if why := c.refusalOf(d.Step); why != "" {
		d, ok = c.awaitInRecovery(why + c.successorQuotaAdvice())
	}
	if why := c.whyConfirmationEnded(d); why != "" && c.canAbortRecovery() {
		d, ok = c.failRecovery(why)
	}
	if why := c.refusalOf(d.Step); why != "" {
		return c.awaitInRecovery(why)
	}
	return d, ok
}

// whyConfirmationEnded returns why the confirmation is no longer valid, or an empty string. next is what the recovery would do otherwise.
func (c Cluster) whyConfirmationEnded(next Decision) string {
	switch r := c.Recovery; {
	case r.Canceled || r.Requested: // a new request supersedes the recorded one
		return "the request was withdrawn"
	case r.AfterQuorumLoss && c.HasMemberList:
		return "the quorum is back"
	case r.Expired:
		return "the recovery request timed out; last step: " + next.Message
	}
	return ""
}

func advanceRecovery(c Cluster) (Decision, bool) {
	switch r := c.Recovery; {
	case r.awaitsInitialData():
		return restoreVolumes(c)
	case r.Requested && !r.isActive():
		return takeStep(BeginRecovery{RecoveryChecking}, reasons.Recovering, "preparing the recovery requested in spec.recovery")
	case r.Requested && c.isRecoveryStuck():
		return takeStep(BeginRecovery{RecoveryReplacing}, reasons.Recovering, "continuing the recovery with the new data source in spec.recovery")
	case r.Phase == RecoveryChecking:
		return prepareRecovery(c)
	case r.Phase == RecoveryStopping:
		return stopForRecovery(c)
	case r.Phase == RecoveryReplacing:
		return replaceAllMembers(c)
	case r.Phase == RecoveryForming && !c.isFormed():
		return startOver(c)
	}
	return noDecision()
}

// isRecoveryStuck reports whether the previous members are retired, and no new one is about to serve. Only then may a new request take the
// place of the recorded one.
func (c Cluster) isRecoveryStuck() bool {
	if c.Recovery.Phase == RecoveryForming {
		return !c.isFormed() && c.ObservedID == 0 && c.count(func(m Member) bool { return m.LossReason != "" || m.AccessDenied() }) > 0
	}
	return !c.canAbortRecovery() && c.Recovery.Successor.State != SuccessorVerified
}

// prepareRecovery verifies as much as possible while the members are still running.
func prepareRecovery(c Cluster) (Decision, bool) {
	switch why := recoveryObstacle(c); {
	case why != "":
		return hasNoEffect.mark(c.awaitInRecovery(NoEffectPrefix + why))
	case stopObstacle(c) != "":
		return c.awaitInRecovery("not stopping any member yet: " + stopObstacle(c))
	}
	source, d, ok := prepareSuccessor(c)
	if ok && !c.needsCapacityOfMembers(d) {
		return d, ok
	}
	if d, ok := ensureSafetySnapshot(c); ok {
		return d, ok
	}
	if d, ok := keepVolumesAttached(c); ok {
		return d, ok
	}
	d, ok = takeStep(BeginStop{}, reasons.Recovering, "pausing all members to rebuild the cluster from "+source.describe())
	d.CausesOutage = true
	return d, ok
}

// keepVolumesAttached starts a Pod on each volume that is read again after its member has stopped. Attaching it again can take a minute.
func keepVolumesAttached(c Cluster) (Decision, bool) {
	for _, s := range c.Recovery.Sources {
		d, ok := startSender(c, s)
		if s.InUse && s.State == Read && s.Sender == NoSender && c.IsResponding(s.Member) && !c.wasRefused(d.Step) {
			return d, ok
		}
	}
	return noDecision()
}

// recoveryObstacle returns why the recorded request must not be carried out now, or an empty string. While a majority of the voters still
// has its data (IsQuorumGone is false), the quorum can come back with the newest data. A recovery from a loss of quorum then needs force.
func recoveryObstacle(c Cluster) string {
	switch r := c.Recovery; {
	case c.Want == 0:
		return "the cluster is paused: set replicas above 0 first"
	case r.Force || c.IsQuorumGone():
		return ""
	case r.AfterQuorumLoss:
		return "enough members still have their data, and the quorum returns once they start"
	case c.HasLostQuorum() && slices.ContainsFunc(r.Sources, func(s DataSource) bool { return s.InUse }):
		return "the request names member volumes, and not all of them can be read: repair the members first"
	}
	return ""
}

// needsCapacityOfMembers reports whether the members must pause before the successor is verified, because d waits for the node capacity or
// quota that their Pods use. If they are serving, that needs force.
func (c Cluster) needsCapacityOfMembers(d Decision) bool {
	_, isVolume := d.Step.(CreateSuccessorVolume)
	lacksNode := !d.Advances() && c.Recovery.Successor.Lacks == LacksNodeCapacity
	lacksQuota := !isVolume && slices.ContainsFunc(c.RefusedSteps, func(r RefusedStep) bool { return r.Step == d.Step && r.ByQuota })
	isDownAnyway := c.HasLostQuorum() && !c.isInterrupted()
	mayPause := !c.InMemory && (c.Recovery.Force || isDownAnyway)
	return (lacksNode || lacksQuota) && mayPause
}

// isInterrupted reports whether a cluster that was serving when the recovery was requested is temporarily unreachable, as during an
// election.
func (c Cluster) isInterrupted() bool {
	return c.Recovery.HadQuorum && !c.HasMemberList && !c.IsQuorumGone()
}

// ensureSafetySnapshot takes a safety snapshot of a serving cluster if too many members would lose their data when they stop, as in-memory
// members do.
func ensureSafetySnapshot(c Cluster) (Decision, bool) {
	switch r := c.Recovery; {
	case c.count(r.isUnpausable) <= quorum.Tolerance(c.Voters()), r.SafetySnapshot.Complete:
		return noDecision()
	case c.isInterrupted() && !r.Force:
		return c.awaitInRecovery("waiting for the cluster to respond before the safety snapshot; to skip it and lose the current data, " +
			"use " + c.command("recover", "--yes --force"))
	case !c.HasMemberList, r.SafetySnapshot.Problem != "" && r.Force:
		return noDecision()
	case r.SafetySnapshot.Problem != "":
		return c.failRecovery("the members lose their data when they stop, and the safety snapshot failed: " + r.SafetySnapshot.Problem +
			"; to discard the data, retry with --force")
	case !r.SafetySnapshot.Begun:
		return takeStep(SavePresentData{}, reasons.Recovering, "taking a safety snapshot, because the members lose their data when they stop")
	}
	return c.awaitInRecovery("waiting for the safety snapshot of the current data: kubectl get etcdsnapshots shows its progress")
}

// stopForRecovery pauses the members. Once the successor is verified, it passes the point of no return.
func stopForRecovery(c Cluster) (Decision, bool) {
	r := c.Recovery
	d, stopping := stopMembers(c.withMembersToPause())
	switch why := stopObstacle(c); {
	case r.HadQuorum && why != "": // the request fails here, so the user needs a new one
		return c.failRecovery(describeStopObstacle(c, "retry with"))
	case r.HadQuorum && r.Successor.State == SuccessorLost && c.canAbortRecovery():
		return c.failRecovery(r.Successor.Problem)
	case why != "" && (!stopping || !d.Advances()):
		return c.awaitInRecovery(why)
	case stopping:
		d.Reason = reasons.Recovering
		return d, true
	}
	source, d, ok := prepareSuccessor(c)
	switch {
	case ok:
		return d, ok
	case source.InUse: // the PVC was deleted meanwhile, so its member cannot pause
		return c.failRecovery(source.Name + " was deleted, and its data is lost when its member stops")
	}
	return takeStep(ChooseData{source.Name}, reasons.Recovering,
		fmt.Sprintf("%s has restored the data of %s; the previous members will not start again", r.Successor.Name, source.Name))
}

// stopObstacle says why a member cannot be stopped, and what to do about it. It returns an empty string if nothing is known.
func stopObstacle(c Cluster) string {
	return describeStopObstacle(c, "use "+c.command("recover", "--yes"))
}

func describeStopObstacle(c Cluster, howToAsk string) string {
	for _, m := range c.Members {
		isOff := m.NodeOff || slices.Contains(c.Recovery.NodesOff, m.Topology.Node)
		if !m.Stopped() && !m.RemovalConfirmed() && isOnUnreachableNode(m) && m.Topology.Node != "" && !isOff {
			return fmt.Sprintf("%[1]s may still run on the unreachable node %[2]s: delete the node, "+
				"taint it with node.kubernetes.io/out-of-service, or, if you know that it is powered off, %[3]s --node-off %[2]s",
				m.Name, m.Topology.Node, howToAsk)
		}
	}
	if pods := c.Recovery.StrayPods; len(pods) > 0 {
		return "Pod " + pods[0] + " has no EtcdMember, and may still serve clients"
	}
	return ""
}

func isOnUnreachableNode(m Member) bool { return IsOutOfReach(m.LossReason) }

// replaceAllMembers retires all previous members and sets their volumes aside, which keeps their data. Then it gives the cluster a new
// identity, so that the successor re-bootstraps it.
func replaceAllMembers(c Cluster) (Decision, bool) {
	for _, m := range c.withSpares().Members {
		if !m.RemovalConfirmed() {
			return takeStep(RetireMember{m.Name}, reasons.Recovering, "retiring the previous member "+m.Name)
		}
	}
	if len(c.Orphans) > 0 {
		return takeStep(SetAside{c.Orphans[0].Volume}, reasons.Recovering, "setting PVC "+c.Orphans[0].Volume+" aside (retained, but unused)")
	}
	c.Members = slices.Concat(c.Members, c.onlySpares().membersThat(Member.Stopped)) // the successor may share the volume of such a spare
	if d, ok := forgetRemoved(c); ok {
		return d, ok
	}
	r := c.Recovery
	left := c.membersThat(func(m Member) bool { return !m.Stopped() || !isStuckTerminating(m) })
	if len(left)+len(r.StrayPods) > 0 {
		names := strings.TrimSpace(memberNames(left) + " " + progress.JoinNames(r.StrayPods))
		return c.awaitInRecovery("waiting until the previous members are gone: " + names)
	}
	return finishSuccessor(c)
}

// finishSuccessor bootstraps the cluster from the successor, which is usually verified by now. If the successor was lost, or the
// stored recovery has none, a successor is prepared here, after the point of no return.
func finishSuccessor(c Cluster) (Decision, bool) {
	r := c.Recovery
	_, hasSource := c.PlannedData()
	if r.Successor.State != SuccessorVerified || r.ConfirmedLoss.Name == "" || (r.Successor.Outdated && hasSource) {
		source, d, ok := prepareSuccessor(c)
		if ok {
			return d, ok
		}
		return takeStep(ChooseData{source.Name}, reasons.Recovering, r.Successor.Name+" has restored the data of "+source.Name)
	}
	return takeStep(FormAgain{}, reasons.Recovering, "bootstrapping the recovered cluster from "+r.Successor.Name+"; the others join it later")
}

// startOver goes back to the phase Replacing if the first new member has lost its copy of the data before the cluster has formed. It also
// does so if that member exists without the record of a successor, and gets no volume or node. No write is lost:
// no client has had access yet.
func startOver(c Cluster) (Decision, bool) {
	isFirst := func(m Member) bool { return slices.Contains(c.InitialMembers, m.Name) }
	m, ok := c.firstMember(c.cannotForm)
	switch {
	case ok && c.ObservedID == 0:
		return takeStep(RecordRecovery{Phase: RecoveryReplacing}, reasons.Recovering,
			fmt.Sprintf("copying the data again, because %s cannot start (%s)", m.Name, m.Problem))
	case c.count(isFirst) == 0 && c.Recovery.Successor.State != SuccessorVerified:
		return takeStep(RecordRecovery{Phase: RecoveryReplacing}, reasons.Recovering, "copying the data again, because no new member has it")
	case c.ObservedID == 0 && c.count(isOnUnreachableNode) > 0 && stopObstacle(c) != "":
		return c.awaitInRecovery(stopObstacle(c))
	}
	return noDecision()
}

// cannotForm reports whether the first new member m will never start: its data is gone, or it was never verified and gets no volume or
// node.
func (c Cluster) cannotForm(m Member) bool {
	isUnproven := c.Recovery.Successor.State == NoSuccessor
	isStuck := m.LacksVolumeQuota || (m.LacksCapacity && m.UnreadyFor >= lastingFailureTimeout)
	return !m.RemovalConfirmed() && (c.RemainsOf(m) == Gone || (isUnproven && isStuck))
}

// failRecovery aborts a recovery: the rule "resume" then starts the paused members. After the point of no return, it stalls instead.
func (c Cluster) failRecovery(why string) (Decision, bool) {
	if c.Recovery.awaitsInitialData() {
		return stall(reasons.VolumesRetained, why+"; "+c.Origin.otherVolumesAdvice())
	}
	if !c.canAbortRecovery() {
		return noUsableData.mark(stall(reasons.NoUsableData, "the recovery cannot continue, and the previous members are already retired: "+why+
			"; fix this cause, or choose other data with "+c.command("restore", "--in-place --from SNAPSHOT")))
	}
	return takeStep(RecordRecovery{RecoveryFailed, why}, reasons.RecoveryFailed,
		"recovery aborted; the cluster keeps its members and its data: "+why)
}

func (c Cluster) awaitInRecovery(message string) (Decision, bool) {
	switch {
	case c.Recovery.IsInitial:
		return waitFor(reasons.Restoring, message, progress.RetryDelay)
	case c.Recovery.Phase == RecoveryChecking:
		return waitFor(reasons.RecoveryPending, message, progress.RetryDelay)
	}
	return waitFor(reasons.Recovering, message, progress.RetryDelay)
}
