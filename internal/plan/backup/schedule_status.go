package backup

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// Condition returns whether snapshots are taken as declared, and otherwise the most important problem.
func (s Schedule) Condition(record ScheduleRecord) progress.Condition {
	switch problem, found := s.worstProblem(record); {
	case found:
		return problem
	case s.Suspended:
		return progress.Ready.Because(reasons.Suspended, "no snapshots are taken: spec.suspend is true")
	case s.ClusterPaused:
		return progress.Ready.Because(reasons.ClusterPaused, "no snapshots are taken while the cluster is paused")
	case s.ClusterStandby:
		return progress.Ready.Because(reasons.ClusterStandby, "no snapshots are taken until the standby is promoted")
	case record.Success.Snapshot == "":
		return progress.Ready.Because(reasons.NoSnapshotYet, "no snapshot is complete yet")
	}
	return progress.Ready.Because(reasons.SnapshotComplete, "the last snapshot is complete: "+record.Success.Snapshot)
}

// worstProblem returns the most important problem.
func (s Schedule) worstProblem(record ScheduleRecord) (progress.Condition, bool) {
	failing := func() (progress.Condition, bool) {
		return progress.Waiting.Because(reasons.SnapshotFailed, fmt.Sprintf("failed snapshots since the last success: %d; the last one: %s",
			record.Failures, record.Failure)), record.Failures > 0
	}
	overdue := func() (progress.Condition, bool) {
		due, _ := s.Due(record)
		return progress.Waiting.Because(reasons.SnapshotOverdue, fmt.Sprintf("a snapshot was due at %s, and none has been completed since",
			due.UTC().Format(time.RFC3339))), !due.IsZero() && s.Now.Sub(due) > s.SnapshotTimeout+hangTimeout
	}
	for _, check := range []func() (progress.Condition, bool){
		s.deletionCondition, s.obstacleCondition, s.missingKeyCondition, failing, s.unavailableCondition, overdue, s.damageCondition,
		s.refusalCondition, s.stuckDeletionCondition, s.unverifiedCondition,
	} {
		if condition, found := check(); found {
			return condition, true
		}
	}
	return progress.Condition{}, false
}

// deletionCondition reports that the schedule is being deleted, or what keeps its deletion from finishing.
func (s Schedule) deletionCondition() (progress.Condition, bool) {
	for _, check := range []func() (progress.Condition, bool){s.refusalCondition, s.stuckDeletionCondition} {
		if condition, found := check(); found && s.Deleting {
			return condition, true
		}
	}
	if len(s.Snapshots) == 0 && s.HasArchive {
		return progress.Progressing.Because(reasons.Deleting, "the archive is being deleted: see the condition Archiving; "+
			"to keep the archive, set deletionPolicy to Retain"), s.Deleting
	}
	return progress.Progressing.Because(reasons.Deleting, fmt.Sprintf("the schedule is being deleted; snapshots to delete first: %d",
		len(s.Snapshots))), s.Deleting
}

// obstacleCondition returns why no snapshot can be taken at all.
func (s Schedule) obstacleCondition() (progress.Condition, bool) {
	switch {
	case s.Problem != "":
		return progress.Stalled.Because(reasons.InvalidSchedule, s.Problem), true
	case s.takesRuns() && s.NextRun().IsZero():
		return progress.Stalled.Because(reasons.NeverDue, "spec.schedule names a date that never comes"), true
	case s.PrefixConflict != "" && !s.Suspended:
		return progress.Stalled.Because(reasons.PrefixOfOriginal, s.PrefixConflict), true
	case s.ClusterMissing:
		return progress.Waiting.Because(reasons.ClusterMissing,
			"no snapshots are taken: the EtcdCluster does not exist or is being deleted"), true
	case s.CreateRefusal != "":
		return progress.Waiting.Because(reasons.SnapshotRefused, s.CreateRefusal), true
	case !s.Suspended && s.Obstacle.isBlocking():
		return progress.Waiting.Because(s.Obstacle.Reason, s.Obstacle.Message+": no snapshot can be stored"), true
	}
	return progress.Condition{}, false
}

// WithoutKey returns the kept snapshots whose private key is missing from the encryption Secret.
func (s Schedule) WithoutKey() []ScheduledSnapshot {
	return slices.DeleteFunc(s.Completed(), func(o ScheduledSnapshot) bool { return o.LostKey == "" })
}

// missingKeyCondition reports the first snapshot of WithoutKey. It is reported early, while somebody may still have the key.
func (s Schedule) missingKeyCondition() (progress.Condition, bool) {
	all := s.WithoutKey()
	if len(all) == 0 {
		return progress.Condition{}, false
	}
	return progress.Waiting.Because(reasons.KeyMissing,
		fmt.Sprintf("%s cannot be restored: the Secret in encryptionSecretRef lacks the private key "+
			"of %s; add it to keys.txt, or delete the snapshots that need it", all[0].Name, all[0].LostKey)), true
}

// damageCondition reports that the newest snapshot with a conclusive verification has failed that verification.
func (s Schedule) damageCondition() (progress.Condition, bool) {
	var latest ScheduledSnapshot
	for _, snapshot := range s.Completed() {
		if snapshot.Finding != "" {
			latest = snapshot
		}
	}
	return progress.Waiting.Because(reasons.VerificationFailed, "the verification of "+latest.Name+
			" has failed: see its condition Verified; this ends when a newer snapshot of this schedule is verified"),
		latest.Finding == VerificationFailed
}

// refusalCondition reports that Kubernetes rejects the step that is due, for example because a policy denies deletions.
func (s Schedule) refusalCondition() (progress.Condition, bool) {
	return progress.Waiting.Because(reasons.SnapshotRefused, s.ChangeRefusal), s.ChangeRefusal != ""
}

// stuckDeletionCondition reports the first snapshot whose deletion is overdue. Incomplete snapshots do not count: their deletion ends
// by itself, because they may not have stored anything.
func (s Schedule) stuckDeletionCondition() (progress.Condition, bool) {
	for _, snapshot := range s.Snapshots {
		if !snapshot.Complete || !snapshot.DeletesData || !s.isDeletionOverdue(snapshot) {
			continue
		}
		message := snapshot.Name + " cannot be deleted: " + snapshot.Message
		if !strings.Contains(message, keepDataHint) {
			message += "; " + keepDataHint
		}
		return progress.Waiting.Because(reasons.SnapshotNotDeleted, message), true
	}
	return progress.Condition{}, false
}

// unverifiedCondition reports that the last verification was inconclusive.
func (s Schedule) unverifiedCondition() (progress.Condition, bool) {
	var last ScheduledSnapshot
	for _, snapshot := range s.Completed() {
		if at := snapshot.Verification.StartedAt; at.After(last.Verification.StartedAt) && !s.isFuture(at) {
			last = snapshot
		}
	}
	return progress.Waiting.Because(reasons.VerificationInconclusive, fmt.Sprintf("the last verification, of %s, was inconclusive: %s",
		last.Name, last.Verification.Message)), s.VerificationPeriod > 0 && last.Verification.Outcome == VerificationInconclusive
}
