package recovery

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/lifecycle"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/plan/safety"
	"github.com/cozystack/etcd-operator/internal/quorum"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

const (
	// ConfirmationTimeout is how long a request is valid by default: enough for a slow volume attachment, and to restore 2 GiB.
	ConfirmationTimeout = 30 * time.Minute
	// StopTimeout is how long the members of a cluster that served stay paused for a recovery, unless its progress deadline is longer.
	StopTimeout = 10 * time.Minute
)

// ReachedPhase returns the phase that the status should record. Growing and Complete need no step: they follow from the cluster's state.
func ReachedPhase(c model.Cluster) model.RecoveryPhase {
	switch {
	case c.Recovery.Phase == model.RecoveryForming && c.IsFormed():
		return model.RecoveryGrowing
	case c.Recovery.Phase == model.RecoveryGrowing && c.IsWhole():
		return model.RecoveryComplete
	}
	return c.Recovery.Phase
}

// canAbortRecovery reports whether the previous members can still be resumed. The phase Stopping alone does not prove that: a stored
// recovery may have gone back from Forming to Stopping, when the previous members were already retired.
func canAbortRecovery(c model.Cluster) bool {
	isForming := !c.IsFormed() && len(c.InitialMembers) > 0 && len(c.SetAside) > 0
	isEarly := c.Recovery.Phase == model.RecoveryChecking || (c.Recovery.Phase == model.RecoveryStopping && !isForming)
	return isEarly && !c.Recovery.IsInitial
}

// Recover drives a recovery until the cluster can be re-bootstrapped. While the recovery is only waiting and no member has stopped,
// the later rules keep maintaining the cluster.
func Recover(c model.Cluster) (model.Decision, bool) {
	if d, ok := cleanUpAfterRecovery(c); ok {
		return d, ok
	}
	d, ok := decideRecovery(c)
	return d, ok && (d.Advances() || c.Recovery.HasStopped() || c.Recovery.AwaitsInitialData())
}

// Await blocks restarts and moves while a recovery is prepared, because the recovery Pods may share the members' volumes.
func Await(c model.Cluster) (model.Decision, bool) {
	if c.Recovery.Phase != model.RecoveryChecking {
		return model.NoDecision()
	}
	return decideRecovery(c)
}

// Recovering reports what a recovery does or waits for, whichever rule has made the decision d.
func Recovering(c model.Cluster, d model.Decision) (model.Condition, model.RecoveryObstacle) {
	switch r := c.Recovery; {
	case r.HasStopped():
		return model.Condition{Holds: true, Reason: reasons.Recovering, Message: d.Message}, d.RecoveryObstacle
	case r.Phase != model.RecoveryChecking && !r.Requested:
		return r.Inactive, ""
	case !c.Disabled && !c.LegacyAdoption.InProgress:
		d, _ = decideRecovery(c)
	}
	return model.Condition{Holds: true, Reason: reasons.RecoveryPending, Message: d.Message}, d.RecoveryObstacle
}

// decideRecovery returns the next step of the recovery, or aborts it if the request is no longer valid. If Kubernetes refuses either step,
// it waits.
func decideRecovery(c model.Cluster) (model.Decision, bool) {
	d, ok := advanceRecovery(c)
	if why := c.RefusalOf(d.Step); why != "" {
		d, ok = awaitInRecovery(c, why+successorQuotaAdvice(c))
	}
	if why := whyConfirmationEnded(c, d); why != "" && canAbortRecovery(c) {
		d, ok = failRecovery(c, why)
	}
	if why := c.RefusalOf(d.Step); why != "" {
		return awaitInRecovery(c, why)
	}
	return d, ok
}

// whyConfirmationEnded returns why the confirmation is no longer valid, or an empty string. next is what the recovery would do otherwise.
func whyConfirmationEnded(c model.Cluster, next model.Decision) string {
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

func advanceRecovery(c model.Cluster) (model.Decision, bool) {
	switch r := c.Recovery; {
	case r.AwaitsInitialData():
		return restoreVolumes(c)
	case r.Requested && !r.IsActive():
		return model.TakeStep(model.BeginRecovery{Phase: model.RecoveryChecking}, reasons.Recovering,
			"preparing the recovery requested in spec.recovery")
	case r.Requested && isRecoveryStuck(c):
		return model.TakeStep(model.BeginRecovery{Phase: model.RecoveryReplacing}, reasons.Recovering,
			"continuing the recovery with the new data source in spec.recovery")
	case r.Phase == model.RecoveryChecking:
		return prepareRecovery(c)
	case r.Phase == model.RecoveryStopping:
		return stopForRecovery(c)
	case r.Phase == model.RecoveryReplacing:
		return replaceAllMembers(c)
	case r.Phase == model.RecoveryForming && !c.IsFormed():
		return startOver(c)
	}
	return model.NoDecision()
}

// isRecoveryStuck reports whether the previous members are retired, and no new one is about to serve. Only then may a new request take the
// place of the recorded one.
func isRecoveryStuck(c model.Cluster) bool {
	if c.Recovery.Phase == model.RecoveryForming {
		return !c.IsFormed() && c.ObservedID == 0 && c.Count(func(m model.Member) bool { return m.LossReason != "" || m.AccessDenied() }) > 0
	}
	return !canAbortRecovery(c) && c.Recovery.Successor.State != model.SuccessorVerified
}

// prepareRecovery verifies as much as possible while the members are still running.
func prepareRecovery(c model.Cluster) (model.Decision, bool) {
	switch why := safety.RecoveryObstacle(c); {
	case why != "":
		return model.RecoveryHasNoEffect.Mark(awaitInRecovery(c, model.NoEffectPrefix+why))
	case safety.StopObstacle(c) != "":
		return awaitInRecovery(c, "not stopping any member yet: "+safety.StopObstacle(c))
	}
	source, d, ok := prepareSuccessor(c)
	if ok && !needsCapacityOfMembers(c, d) {
		return d, ok
	}
	if d, ok := ensureSafetySnapshot(c); ok {
		return d, ok
	}
	if d, ok := keepVolumesAttached(c); ok {
		return d, ok
	}
	d, ok = model.TakeStep(model.BeginStop{}, reasons.Recovering, "pausing all members to rebuild the cluster from "+describeSource(source))
	d.CausesOutage = true
	return d, ok
}

// keepVolumesAttached starts a Pod on each volume that is read again after its member has stopped. Attaching it again can take a minute.
func keepVolumesAttached(c model.Cluster) (model.Decision, bool) {
	for _, s := range c.Recovery.Sources {
		d, ok := startSender(c, s)
		if s.InUse && s.State == model.Read && s.Sender == model.NoSender && c.IsResponding(s.Member) && !c.WasRefused(d.Step) {
			return d, ok
		}
	}
	return model.NoDecision()
}

// needsCapacityOfMembers reports whether the members must pause before the successor is verified, because d waits for the node capacity or
// quota that their Pods use. If they are serving, that needs force.
func needsCapacityOfMembers(c model.Cluster, d model.Decision) bool {
	_, isVolume := d.Step.(model.CreateSuccessorVolume)
	lacksNode := !d.Advances() && c.Recovery.Successor.Lacks == model.LacksNodeCapacity
	lacksQuota := !isVolume && slices.ContainsFunc(c.RefusedSteps, func(r model.RefusedStep) bool { return r.Step == d.Step && r.ByQuota })
	isDownAnyway := c.HasLostQuorum() && !isInterrupted(c)
	mayPause := !c.InMemory && (c.Recovery.Force || isDownAnyway)
	return (lacksNode || lacksQuota) && mayPause
}

// isInterrupted reports whether a cluster that was serving when the recovery was requested is temporarily unreachable, as during an
// election.
func isInterrupted(c model.Cluster) bool {
	return c.Recovery.HadQuorum && !c.HasMemberList && !c.IsQuorumGone()
}

// ensureSafetySnapshot takes a safety snapshot of a serving cluster if too many members would lose their data when they stop, as in-memory
// members do.
func ensureSafetySnapshot(c model.Cluster) (model.Decision, bool) {
	switch r := c.Recovery; {
	case c.Count(r.IsUnpausable) <= quorum.Tolerance(c.Voters()), r.SafetySnapshot.Complete:
		return model.NoDecision()
	case isInterrupted(c) && !r.Force:
		return awaitInRecovery(c, "waiting for the cluster to respond before the safety snapshot; to skip it and lose the current data, "+
			"use "+c.Command("recover", "--yes --force"))
	case !c.HasMemberList, r.SafetySnapshot.Problem != "" && r.Force:
		return model.NoDecision()
	case r.SafetySnapshot.Problem != "":
		return failRecovery(c, "the members lose their data when they stop, and the safety snapshot failed: "+r.SafetySnapshot.Problem+
			"; to discard the data, retry with --force")
	case !r.SafetySnapshot.Begun:
		return model.TakeStep(model.SavePresentData{}, reasons.Recovering,
			"taking a safety snapshot, because the members lose their data when they stop")
	}
	return awaitInRecovery(c, "waiting for the safety snapshot of the current data: kubectl get etcdsnapshots shows its progress")
}

// stopForRecovery pauses the members. Once the successor is verified, it passes the point of no return.
func stopForRecovery(c model.Cluster) (model.Decision, bool) {
	r := c.Recovery
	d, stopping := lifecycle.StopMembers(withMembersToPause(c))
	switch why := safety.StopObstacle(c); {
	case r.HadQuorum && why != "": // the request fails here, so the user needs a new one
		return failRecovery(c, safety.DescribeStopObstacle(c, "retry with"))
	case r.HadQuorum && r.Successor.State == model.SuccessorLost && canAbortRecovery(c):
		return failRecovery(c, r.Successor.Problem)
	case why != "" && (!stopping || !d.Advances()):
		return awaitInRecovery(c, why)
	case stopping:
		d.Reason = reasons.Recovering
		return d, true
	}
	source, d, ok := prepareSuccessor(c)
	switch {
	case ok:
		return d, ok
	case source.InUse: // the PVC was deleted meanwhile, so its member cannot pause
		return failRecovery(c, source.Name+" was deleted, and its data is lost when its member stops")
	}
	return model.TakeStep(model.ChooseData{Source: source.Name}, reasons.Recovering,
		fmt.Sprintf("%s has restored the data of %s; the previous members will not start again", r.Successor.Name, source.Name))
}

// replaceAllMembers retires all previous members and sets their volumes aside, which keeps their data. Then it gives the cluster a new
// identity, so that the successor re-bootstraps it.
func replaceAllMembers(c model.Cluster) (model.Decision, bool) {
	for _, m := range c.WithSpares().Members {
		if !m.RemovalConfirmed() {
			return model.TakeStep(model.RetireMember{Name: m.Name}, reasons.Recovering, "retiring the previous member "+m.Name)
		}
	}
	if len(c.Orphans) > 0 {
		return model.TakeStep(model.SetAside{Volume: c.Orphans[0].Volume}, reasons.Recovering,
			"setting PVC "+c.Orphans[0].Volume+" aside (retained, but unused)")
	}
	c.Members = slices.Concat(c.Members,
		c.OnlySpares().MembersThat(model.Member.Stopped)) // the successor may share the volume of such a spare
	if d, ok := lifecycle.ForgetRemoved(c); ok {
		return d, ok
	}
	r := c.Recovery
	left := c.MembersThat(func(m model.Member) bool { return !m.Stopped() || !model.IsStuckTerminating(m) })
	if len(left)+len(r.StrayPods) > 0 {
		names := strings.TrimSpace(model.MemberNames(left) + " " + progress.JoinNames(r.StrayPods))
		return awaitInRecovery(c, "waiting until the previous members are gone: "+names)
	}
	return finishSuccessor(c)
}

// finishSuccessor bootstraps the cluster from the successor, which is usually verified by now. If the successor was lost, or the
// stored recovery has none, a successor is prepared here, after the point of no return.
func finishSuccessor(c model.Cluster) (model.Decision, bool) {
	r := c.Recovery
	_, hasSource := safety.PlannedData(c)
	if r.Successor.State != model.SuccessorVerified || r.ConfirmedLoss.Name == "" || (r.Successor.Outdated && hasSource) {
		source, d, ok := prepareSuccessor(c)
		if ok {
			return d, ok
		}
		return model.TakeStep(model.ChooseData{Source: source.Name}, reasons.Recovering,
			r.Successor.Name+" has restored the data of "+source.Name)
	}
	return model.TakeStep(model.FormAgain{}, reasons.Recovering,
		"bootstrapping the recovered cluster from "+r.Successor.Name+"; the others join it later")
}

// startOver goes back to the phase Replacing if the first new member has lost its copy of the data before the cluster has formed. It also
// does so if that member exists without the record of a successor, and gets no volume or node. No write is lost:
// no client has had access yet.
func startOver(c model.Cluster) (model.Decision, bool) {
	isFirst := func(m model.Member) bool { return slices.Contains(c.InitialMembers, m.Name) }
	m, ok := c.FirstMember(func(m model.Member) bool { return cannotForm(c, m) })
	switch {
	case ok && c.ObservedID == 0:
		return model.TakeStep(model.RecordRecovery{Phase: model.RecoveryReplacing}, reasons.Recovering,
			fmt.Sprintf("copying the data again, because %s cannot start (%s)", m.Name, m.Problem))
	case c.Count(isFirst) == 0 && c.Recovery.Successor.State != model.SuccessorVerified:
		return model.TakeStep(model.RecordRecovery{Phase: model.RecoveryReplacing}, reasons.Recovering,
			"copying the data again, because no new member has it")
	case c.ObservedID == 0 && c.Count(model.IsOnUnreachableNode) > 0 && safety.StopObstacle(c) != "":
		return awaitInRecovery(c, safety.StopObstacle(c))
	}
	return model.NoDecision()
}

// cannotForm reports whether the first new member m will never start: its data is gone, or it was never verified and gets no volume or
// node.
func cannotForm(c model.Cluster, m model.Member) bool {
	isUnproven := c.Recovery.Successor.State == model.NoSuccessor
	isStuck := m.LacksVolumeQuota || (m.LacksCapacity && m.UnreadyFor >= model.LastingFailureTimeout)
	return !m.RemovalConfirmed() && (c.RemainsOf(m) == model.Gone || (isUnproven && isStuck))
}

// failRecovery aborts a recovery: the rule "resume" then starts the paused members. After the point of no return, it stalls instead.
func failRecovery(c model.Cluster, why string) (model.Decision, bool) {
	if c.Recovery.AwaitsInitialData() {
		return model.Stall(reasons.VolumesRetained, why+"; "+otherVolumesAdvice(c))
	}
	if !canAbortRecovery(c) {
		return model.NoUsableData.Mark(model.Stall(reasons.NoUsableData,
			"the recovery cannot continue, and the previous members are already retired: "+why+
				"; fix this cause, or choose other data with "+c.Command("restore", "--in-place --from SNAPSHOT")))
	}
	return model.TakeStep(model.RecordRecovery{Phase: model.RecoveryFailed, Why: why}, reasons.RecoveryFailed,
		"recovery aborted; the cluster keeps its members and its data: "+why)
}

func awaitInRecovery(c model.Cluster, message string) (model.Decision, bool) {
	switch {
	case c.Recovery.IsInitial:
		return model.WaitFor(reasons.Restoring, message, progress.RetryDelay)
	case c.Recovery.Phase == model.RecoveryChecking:
		return model.WaitFor(reasons.RecoveryPending, message, progress.RetryDelay)
	}
	return model.WaitFor(reasons.Recovering, message, progress.RetryDelay)
}
