package plan

import (
	"fmt"
	"strings"
	"time"
)

// Standing is a status with its reason and message, for the conditions of a snapshot schedule, an EtcdDefrag or an EtcdDefragPolicy.
type Standing struct {
	Status  Status
	Reason  string
	Message string
}

// SnapshotRefused is the reason if Kubernetes refuses a new EtcdSnapshot, the claim for it, or a change.
const SnapshotRefused = "SnapshotRefused"

// Standing returns whether snapshots are taken as declared, and otherwise the most important problem.
func (s Schedule) Standing(record ScheduleRecord) Standing {
	switch trouble, found := s.worstProblem(record); {
	case found:
		return trouble
	case s.Suspended:
		return Standing{StatusReady, "Suspended", "no snapshots are taken: spec.suspend is true"}
	case s.ClusterPaused:
		return Standing{StatusReady, "ClusterPaused", "no snapshots are taken while the cluster is paused"}
	case record.Success.Snapshot == "":
		return Standing{StatusReady, "NoSnapshotYet", "no snapshot is complete yet"}
	}
	return Standing{StatusReady, "SnapshotComplete", "the last snapshot is complete: " + record.Success.Snapshot}
}

// worstProblem returns the problem that people should know first.
func (s Schedule) worstProblem(record ScheduleRecord) (Standing, bool) {
	failing := func() (Standing, bool) {
		return Standing{StatusWaiting, "SnapshotFailed", fmt.Sprintf("failed snapshots since the last success: %d; the last one: %s",
			record.Failures, record.Failure)}, record.Failures > 0
	}
	overdue := func() (Standing, bool) {
		due, _ := s.Due(record)
		return Standing{StatusWaiting, "SnapshotOverdue", fmt.Sprintf("a snapshot was due at %s, and none has been completed since",
			due.UTC().Format(time.RFC3339))}, !due.IsZero() && s.Now.Sub(due) > s.SnapshotTimeout+hangTimeout
	}
	for _, check := range []func() (Standing, bool){
		s.deletionStanding, s.obstacleStanding, failing, overdue, s.damageStanding, s.refusalStanding, s.undeletedStanding, s.unverifiedStanding,
	} {
		if standing, found := check(); found {
			return standing, true
		}
	}
	return Standing{}, false
}

// deletionStanding reports that the schedule is being deleted, or what keeps its deletion from finishing.
func (s Schedule) deletionStanding() (Standing, bool) {
	for _, check := range []func() (Standing, bool){s.refusalStanding, s.undeletedStanding} {
		if standing, found := check(); found && s.Deleting {
			return standing, true
		}
	}
	return Standing{StatusProgressing, "Deleting", fmt.Sprintf("the schedule is being deleted; snapshots to delete first: %d",
		len(s.Snapshots))}, s.Deleting
}

// obstacleStanding returns why no snapshot can be taken at all.
func (s Schedule) obstacleStanding() (Standing, bool) {
	switch {
	case s.Problem != "":
		return Standing{StatusStalled, "InvalidSchedule", s.Problem}, true
	case !s.Suspended && s.NextRun().IsZero():
		return Standing{StatusStalled, "NeverDue", "spec.schedule names a date that never comes"}, true
	case s.ClusterMissing:
		return Standing{StatusWaiting, "ClusterMissing", "no snapshots are taken: the EtcdCluster does not exist or is being deleted"}, true
	case s.Refused != "":
		return Standing{StatusWaiting, SnapshotRefused, s.Refused}, true
	case !s.Suspended && s.Obstacle.Reason != "":
		return Standing{StatusWaiting, s.Obstacle.Reason, s.Obstacle.Message + ": no snapshot can be stored"}, true
	}
	return Standing{}, false
}

// damageStanding reports that the newest snapshot with a conclusive verification has failed that verification.
func (s Schedule) damageStanding() (Standing, bool) {
	var latest ScheduledSnapshot
	for _, snapshot := range s.Completed() {
		if snapshot.Finding != "" {
			latest = snapshot
		}
	}
	return Standing{StatusWaiting, "VerificationFailed", "the verification of " + latest.Name +
		" found that its data is wrong: see its condition Verified"}, latest.Finding == VerificationFailed
}

// refusalStanding reports that Kubernetes rejects the step that is due, for example because a policy denies deletions.
func (s Schedule) refusalStanding() (Standing, bool) {
	return Standing{StatusWaiting, SnapshotRefused, s.ChangeRefused}, s.ChangeRefused != ""
}

// undeletedStanding reports the first snapshot whose deletion is overdue. Incomplete snapshots do not count: their deletion ends
// by itself, because they may not have stored anything.
func (s Schedule) undeletedStanding() (Standing, bool) {
	for _, snapshot := range s.Snapshots {
		if !snapshot.Complete || !snapshot.DeletesData || !s.isDeletionOverdue(snapshot) {
			continue
		}
		message := snapshot.Name + " cannot be deleted: " + snapshot.Message
		if !strings.Contains(message, keepDataHint) {
			message += "; " + keepDataHint
		}
		return Standing{StatusWaiting, "SnapshotNotDeleted", message}, true
	}
	return Standing{}, false
}

// unverifiedStanding reports that the last verification was inconclusive.
func (s Schedule) unverifiedStanding() (Standing, bool) {
	var last ScheduledSnapshot
	for _, snapshot := range s.Completed() {
		if at := snapshot.Verification.StartedAt; at.After(last.Verification.StartedAt) && !s.isFuture(at) {
			last = snapshot
		}
	}
	return Standing{StatusWaiting, "VerificationInconclusive", fmt.Sprintf("the last verification, of %s, was inconclusive: %s",
		last.Name, last.Verification.Message)}, s.VerificationPeriod > 0 && last.Verification.Outcome == VerificationInconclusive
}
