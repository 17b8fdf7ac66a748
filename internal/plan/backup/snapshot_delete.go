package backup

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

const keepDataHint = "to keep the data and delete only the EtcdSnapshot, set deletionPolicy to Retain"

// interruptAttempts stops the running attempts of an EtcdSnapshot that is being deleted, and waits until none can store anything
// any more. The wait has a limit, because a schedule deletes one snapshot at a time.
func interruptAttempts(s Snapshot) (SnapshotDecision, bool) {
	if !s.Deleting {
		return SnapshotDecision{}, false
	}
	// An attempt may have stored something. Once its Job is gone, only the record shows that.
	if begun := s.countAttempts(); begun > s.Record.Attempts {
		message := fmt.Sprintf("recording that attempt %d had begun to save the snapshot, so that any data it stored is deleted too", begun)
		d := s.report(progress.Progressing, reasons.Deleting, message, progress.CacheDelay)
		d.Record.Attempts = begun
		return d, true
	}
	// A stuck Pod may still run on a partitioned node. A verification only reads, but a save could leave a file that nothing deletes.
	isAbandoned := func(t Attempt) bool { return s.isStuck(t) && s.Now.After(t.EndsBy) }
	saves := slices.DeleteFunc(slices.Concat(s.Inherited, s.Saves), isAbandoned)
	verifications := slices.DeleteFunc(slices.Clone(s.Verifications), s.isStuck)
	return s.stopFirstRunning(slices.Concat(saves, verifications), reasons.Deleting, "stopping the running attempt")
}

// isStuck reports whether the Job of an attempt does not terminate, as on a dead node.
func (s Snapshot) isStuck(t Attempt) bool {
	return t.JobDeleting && s.Now.Sub(t.JobDeletingSince) > hangTimeout
}

// stopDeletion stops a running deletion of the stored data after deletionPolicy has changed to Retain. It waits at most hangTimeout for the
// Job to terminate, because its node may never respond.
func (s Snapshot) stopDeletion() (SnapshotDecision, bool) {
	return s.stopFirstRunning(slices.DeleteFunc(slices.Clone(s.Deletes), s.isStuck), reasons.DeletionStopped,
		"deletionPolicy is Retain now: stopping the deletion of the stored data, some of which may be gone")
}

// stopFirstRunning stops the first running attempt, and returns false if there is none.
func (s Snapshot) stopFirstRunning(attempts []Attempt, reason, message string) (SnapshotDecision, bool) {
	i := slices.IndexFunc(attempts, func(t Attempt) bool { return t.State == AttemptRunning || t.PodRemains || t.JobDeleting })
	if i < 0 {
		return SnapshotDecision{}, false
	}
	d := s.report(progress.Progressing, reason, fmt.Sprintf("%s (Job %s)", message, attempts[i].Job), AgentRequeue)
	switch t := attempts[i]; {
	case !t.JobDeleting:
		d.Step = DeleteJob{t.Job}
	case s.isStuck(t):
		d.Message += "; the Job does not terminate: if its node is gone permanently, delete the Node or the Pod; " + keepDataHint
	}
	return d, true
}

// deleteStored deletes the data of an EtcdSnapshot before the EtcdSnapshot itself. Failed attempts count too, because they may
// have stored something. If the namespace is being deleted, the data stays, because no Job can run there.
func deleteStored(s Snapshot) (SnapshotDecision, bool) {
	if !s.Deleting {
		return SnapshotDecision{}, false
	}
	t := lastAttempt(s.Deletes)
	switch {
	case s.countAttempts() == 0 && !s.wasStartedByLegacyOperator(), s.NamespaceTerminating:
		return s.take(RemoveSnapshotFinalizer{}), true
	case s.NeededBy != "" && (t == nil || t.State != AttemptRunning):
		return s.report(progress.Waiting, reasons.InUse,
			fmt.Sprintf("EtcdCluster %s is being restored from the stored data, which is deleted afterwards", s.NeededBy),
			ObstacleRequeue), true
	case s.canGiveUpDeletion(t):
		return s.removeFinalizer(cmp.Or(t, &Attempt{State: AttemptFailed, Reason: s.Store.Reason, Message: s.Store.Message})), true
	case t == nil:
		return s.runDelete(1), true
	}
	return s.nextAfterDeleteAttempt(t), true
}

// canGiveUpDeletion reports whether the EtcdSnapshot may be deleted although its data could not be deleted. That requires that no attempt
// has reported that it stored anything, and that deleting has failed permanently or for long enough.
func (s Snapshot) canGiveUpDeletion(t *Attempt) bool {
	stored := func(save Attempt) bool { return save.State == AttemptSucceeded } // perhaps not recorded yet
	if s.Record.Phase == SnapshotComplete || slices.ContainsFunc(s.Saves, stored) {
		return false
	}
	timedOut := s.Now.Sub(s.DeletedAt) >= maxDeleteDelay
	if t == nil {
		return timedOut && s.Store.isBlocking()
	}
	// A name conflict is not a failure to give up on: nextAfterDeleteAttempt handles it.
	return t.State == AttemptFailed && !t.NameConflict && (timedOut || t.FailedPermanently)
}

// removeFinalizer lets Kubernetes delete the EtcdSnapshot. last is the attempt to delete the data that this decision is based on.
func (s Snapshot) removeFinalizer(last *Attempt) SnapshotDecision {
	d := s.take(RemoveSnapshotFinalizer{})
	d.DecidingAttempt = last
	return d
}

// nextAfterDeleteAttempt returns the decision that follows the attempt t to delete the data. Retries become less and less frequent, but
// never end, because users can correct any cause, such as wrong CAs for the store. The next reconcile still comes within a minute, because
// the namespace may be deleted in the meantime.
func (s Snapshot) nextAfterDeleteAttempt(t *Attempt) SnapshotDecision {
	switch old := slices.IndexFunc(s.Deletes, func(o Attempt) bool { return o.Job != t.Job && !o.JobDeleting }); {
	case t.State == AttemptRunning:
		return s.reportDeleting(t)
	case t.State == AttemptSucceeded, t.NameConflict: // in a conflict, the stored object is not this snapshot's, and must stay
		return s.removeFinalizer(t)
	case old >= 0: // only the last attempt is kept, for its container log
		return s.take(DeleteJob{s.Deletes[old].Job})
	}
	message := fmt.Sprintf("the stored data could not be deleted: %s; %s", t.Message, keepDataHint)
	pause := doubledDelay(t.Number, maxDeleteDelay)
	wait := s.waitAfter(t, pause)
	if wait <= 0 {
		return s.runDelete(t.Number + 1)
	}
	return s.report(progress.Waiting, t.Reason, fmt.Sprintf("%s; the next attempt begins %s later", message, pause), min(wait, maxRetryDelay))
}

func (s Snapshot) runDelete(number int) SnapshotDecision {
	if s.Store.isBlocking() {
		again := ObstacleRequeue
		if s.Now.Sub(s.DeletedAt) > deletionTimeout {
			again = maxRetryDelay
		}
		message := fmt.Sprintf("the stored data cannot be deleted: %s; %s", s.Store.Message, keepDataHint)
		return s.report(progress.Waiting, s.Store.Reason, message, again)
	}
	d := s.run(DeleteAgent, number, "")
	if number == 1 {
		d.Reason = reasons.Deleting
		d.Message = "deleting the stored data"
	}
	return d
}

// reportDeleting reports only the first attempt. During later ones the message of the previous failure stays, because it says why
// there is another attempt.
func (s Snapshot) reportDeleting(t *Attempt) SnapshotDecision {
	d := s.report(progress.Progressing, "", "", AgentRequeue)
	if t.Number == 1 {
		d.Reason = reasons.Deleting
		d.Message = fmt.Sprintf("deleting the stored data in Job %s", t.Job)
		if t.Message != "" {
			d.Message += ", which is pending: " + t.Message
		}
	}
	if t.Outdated && !t.JobDeleting {
		d.Step = DeleteJob{t.Job}
	}
	return d
}

// cancelDeletionMark undoes the first step of a deletion. A schedule sets deletionPolicy to Delete (the mark), and then deletes the
// EtcdSnapshot. If that has not followed within deletionMarkTimeout, for example because a user changed the retention, the data is kept.
func cancelDeletionMark(s Snapshot) (SnapshotDecision, bool) {
	timedOut := s.MarkedForDeletion.After(s.Now) || s.Now.Sub(s.MarkedForDeletion) >= deletionMarkTimeout
	return s.take(CancelDeletion{}), !s.MarkedForDeletion.IsZero() && timedOut && !s.Deleting
}

// waitAfter returns the time until the next attempt after t. If t ended in the future, the clock was ahead, and the next attempt
// begins at once.
func (s Snapshot) waitAfter(t *Attempt, pause time.Duration) time.Duration {
	if t.Ended.After(s.Now) {
		return 0
	}
	return t.Ended.Add(pause).Sub(s.Now)
}

// failedLogTime is how long a failed Job on a PVC is kept for its container log.
const failedLogTime = 5 * time.Minute

// releasePVC deletes the finished Jobs of a snapshot on a PVC, whose results are recorded by now. Kubernetes keeps a deleted PVC while
// any Pod refers to it, even a finished one.
func releasePVC(s Snapshot) (SnapshotDecision, bool) {
	d, hasEnded := reportEnd(s)
	if !s.OnPVC || !hasEnded {
		return SnapshotDecision{}, false
	}
	for _, t := range slices.Concat(s.Saves, s.Verifications) {
		if t.State == AttemptRunning || t.JobDeleting {
			continue
		}
		wait := s.waitAfter(&t, failedLogTime)
		if t.State == AttemptSucceeded || wait <= 0 {
			d.Step = DeleteJob{t.Job}
			d.RequeueAfter = AgentRequeue
			return d, true
		}
		d.RequeueAfter = max(d.RequeueAfter, wait)
	}
	return d, d.RequeueAfter > 0
}
