package backup

import (
	"fmt"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// This file has the rules of NextSnapshot for saving a snapshot. Each attempt is one Job, and failed attempts are retried until the
// snapshot's deadline.

// deleteOldSaves deletes the Jobs of failed attempts except the last, which is kept for its container log.
func deleteOldSaves(s Snapshot) (SnapshotDecision, bool) {
	var failed []Attempt
	for _, t := range s.Saves {
		if t.State == AttemptFailed && !t.JobDeleting {
			failed = append(failed, t)
		}
	}
	if len(failed) < 2 {
		return SnapshotDecision{}, false
	}
	return s.take(DeleteJob{failed[0].Job}), true
}

// reportEnd keeps the later rules from running once the snapshot is complete or has failed permanently.
func reportEnd(s Snapshot) (SnapshotDecision, bool) {
	status := progress.Ready
	if s.Record.Phase == SnapshotFailed {
		status = progress.Stalled
	}
	return s.report(status, "", "", 0), s.Record.IsFinished()
}

// currentSave returns the last attempt to save, nil if there is none or its Job is gone. An attempt that hangs counts as failed,
// because its node may never respond.
func (s Snapshot) currentSave() *Attempt {
	last := lastAttempt(s.Saves)
	switch {
	case last == nil || last.Number < s.Record.Attempts:
		return nil
	case last.State == AttemptRunning && s.isHanging(last):
		failed := *last
		failed.State = AttemptFailed
		failed.Reason = reasons.Interrupted
		failed.Message = "Job " + last.Job + " does not terminate"
		failed.Ended = s.Now
		return &failed
	}
	return last
}

// isHanging reports whether an attempt should have ended long ago. A clock may be ahead, so the deadline must have passed by two clocks:
// the operator's, which recorded Created, and the control plane's, which started the Job. An agent that still runs does not hang:
// Kubernetes would have stopped it if the deadline had really passed.
func (s Snapshot) isHanging(t *Attempt) bool {
	return !t.AgentRunning && s.Now.Sub(s.deadline()) > hangTimeout && s.Now.Sub(t.EndsBy) > hangTimeout
}

// activity says what the attempts do, for messages.
func (s Snapshot) activity() string {
	if s.ReusesStored {
		return "adopting the stored snapshot"
	}
	return "saving the snapshot"
}

func reportRunningSave(s Snapshot) (SnapshotDecision, bool) {
	t := s.currentSave()
	if t == nil || t.State != AttemptRunning {
		return SnapshotDecision{}, false
	}
	d := s.report(progress.Progressing, reasons.Saving, fmt.Sprintf("%s: attempt %d runs in Job %s", s.activity(), t.Number, t.Job),
		AgentRequeue)
	d.Record = SnapshotRecord{Phase: SnapshotStarted, Attempts: t.Number, LastVerification: s.Record.LastVerification}
	if t.Message != "" {
		d.Message = fmt.Sprintf("%s: attempt %d is pending in Job %s: %s", s.activity(), t.Number, t.Job, t.Message)
	}
	if t.Outdated && !t.JobDeleting {
		d.Step = DeleteJob{t.Job}
	}
	return d, true
}

func recordSaveSuccess(s Snapshot) (SnapshotDecision, bool) {
	t := s.currentSave()
	if t == nil || t.State != AttemptSucceeded {
		return SnapshotDecision{}, false
	}
	d := s.report(progress.Ready, reasons.Complete, t.Message, 0)
	d.Record = SnapshotRecord{Phase: SnapshotComplete, Attempts: t.Number, LastVerification: s.Record.LastVerification}
	d.DecidingAttempt = t
	return d, true
}

// recordSaveFailure records that an attempt has failed. An attempt without a Job has failed too.
func recordSaveFailure(s Snapshot) (SnapshotDecision, bool) {
	if s.countAttempts() == 0 || (!s.Record.Ended.IsZero() && s.Record.Attempts == s.countAttempts()) {
		return SnapshotDecision{}, false
	}
	t := s.currentSave()
	if t == nil {
		t = &Attempt{Number: s.countAttempts(), State: AttemptFailed, Reason: reasons.Interrupted, Message: "its Job was deleted", Ended: s.Now}
	}
	d := s.report(progress.Waiting, t.Reason, "", AgentRequeue)
	d.Record = SnapshotRecord{Phase: SnapshotStarted, Attempts: t.Number, Ended: t.Ended, LastVerification: s.Record.LastVerification}
	if t.Ended.IsZero() || t.Ended.After(s.Now) {
		d.Record.Ended = s.Now
	}
	d.Failed = t
	d.Message = fmt.Sprintf("attempt %d failed: %s; the next one begins %s later", t.Number, t.Message, retryDelayAfter(t.Number))
	switch {
	case t.FailedPermanently, s.ReusesStored && t.StoredDataBad:
		d.Status = progress.Stalled
		d.Record.Phase = SnapshotFailed
		d.RequeueAfter = 0
		d.Message = fmt.Sprintf("attempt %d failed, and another one would fail too: %s", t.Number, t.Message)
	case !d.Record.Ended.Add(retryDelayAfter(t.Number)).Before(s.deadline()):
		failed := s.giveUp(fmt.Sprintf("attempt %d failed: %s", t.Number, t.failure()))
		d.Status = failed.Status
		d.Record.Phase = failed.Record.Phase
		d.RequeueAfter = 0
		d.Reason = failed.Reason
		d.Message = failed.Message
	}
	return d, true
}

// deadline returns the deadline of all attempts.
func (s Snapshot) deadline() time.Time { return s.Created.Add(s.Deadline) }

// giveUp returns the decision at the deadline.
func (s Snapshot) giveUp(why string) SnapshotDecision {
	d := s.report(progress.Stalled, reasons.DeadlineExceeded, fmt.Sprintf("the snapshot was not complete within %s: %s", s.Deadline, why), 0)
	d.Record.Phase = SnapshotFailed
	return d
}

// nextAttemptAt returns when the next attempt may begin.
func (s Snapshot) nextAttemptAt() time.Time {
	if s.Record.Ended.IsZero() {
		return s.Now
	}
	return s.Record.Ended.Add(retryDelayAfter(s.countAttempts()))
}

// failIfClusterReplaced gives up if the cluster to save is gone. The cluster that now has its name holds other data.
func failIfClusterReplaced(s Snapshot) (SnapshotDecision, bool) {
	d := s.report(progress.Stalled, s.Cluster.Reason, s.Cluster.Message, 0)
	d.Record.Phase = SnapshotFailed
	return d, s.Replaced
}

// failAtDeadline gives up once there is no time left for another attempt.
func failAtDeadline(s Snapshot) (SnapshotDecision, bool) {
	if s.nextAttemptAt().Before(s.deadline()) {
		return SnapshotDecision{}, false
	}
	why := "no attempt began"
	switch t := s.currentSave(); {
	case t != nil:
		why = fmt.Sprintf("attempt %d failed: %s", t.Number, t.failure())
	case s.Problem.Message != "":
		why = fmt.Sprintf("Job %s failed: %s", s.Problem.Job, s.Problem.Message)
	case s.countAttempts() > 0:
		why = fmt.Sprintf("%d attempts failed", s.countAttempts())
	case s.hasInheritedAgent():
		why = "Job " + s.Inherited[0].Job + " of version 0.5 of the operator did not finish"
	case s.Cluster.isBlocking():
		why = s.Cluster.Message
	case s.Store.isBlocking():
		why = s.Store.Message
	case s.Refusal != "":
		why = s.Refusal
	}
	return s.giveUp(why), true
}

// awaitRetry waits out the delay between a failed attempt and the next one.
func awaitRetry(s Snapshot) (SnapshotDecision, bool) {
	wait := s.nextAttemptAt().Sub(s.Now)
	return s.report(progress.Waiting, "", "", wait), wait > 0
}

// awaitClusterAndStore waits while the cluster cannot be read or the store cannot be used. If waiting does not help, the snapshot fails.
func awaitClusterAndStore(s Snapshot) (SnapshotDecision, bool) {
	missing := s.Cluster
	if !missing.isBlocking() {
		missing = s.Store
	}
	if missing.Permanent {
		d := s.report(progress.Stalled, missing.Reason, missing.Message, 0)
		d.Record.Phase = SnapshotFailed
		return d, true
	}
	left := s.deadline().Sub(s.Now)
	return s.report(progress.Waiting, missing.Reason, missing.Message, min(ObstacleRequeue, left)), missing.isBlocking()
}
