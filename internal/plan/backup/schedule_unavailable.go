package backup

import (
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// Each save and each verification lists its prefix. That shows which snapshots the store has expired, or moved to cold storage.

// Unavailable is why the store does not give a snapshot back. Reason is empty if nothing is known against it.
type Unavailable struct {
	Reason, Message string
	Since           time.Time
}

const (
	// keepMissing is how long the EtcdSnapshot of a missing object stays, so that users notice it, or put the object back.
	keepMissing = 24 * time.Hour
	// maxUnlisted is how long a bucket may go without a listing, as while the schedule is suspended.
	maxUnlisted = 7 * 24 * time.Hour
)

func (s ScheduledSnapshot) isAvailable() bool { return s.Unavailable.Reason == "" }
func (s ScheduledSnapshot) isMissing() bool   { return s.Unavailable.Reason == reasons.SnapshotMissing }

// ignoring returns s as available if it is unavailable for this reason.
func (s ScheduledSnapshot) ignoring(reason string) ScheduledSnapshot {
	if s.Unavailable.Reason == reason {
		s.Unavailable = Unavailable{}
	}
	return s
}

// available returns the complete snapshots that count as a backup, the oldest first.
func (s Schedule) available() []ScheduledSnapshot {
	return slices.DeleteFunc(s.Completed(), func(o ScheduledSnapshot) bool { return !o.isAvailable() })
}

// keptIfPresent returns the names of the snapshots that retention would always keep if no listing had missed them. Retention deletes
// data, and a listing may be wrong, so they are left to forgetMissingSnapshot.
func (s Schedule) keptIfPresent(complete []ScheduledSnapshot) []string {
	present := make([]ScheduledSnapshot, len(complete))
	for i, o := range complete {
		present[i] = o.ignoring(reasons.SnapshotMissing)
	}
	names := []string{s.windowBase(present, ScheduledSnapshot.isIntactBase)}
	for name, isKept := range alwaysKept(present) {
		if isKept {
			names = append(names, name)
		}
	}
	return names
}

// forgetMissingSnapshot deletes an EtcdSnapshot whose object is gone. It deletes no data, in case the listing was wrong. The newest one
// stays, because the schedule's condition reports it.
func forgetMissingSnapshot(s Schedule) (ScheduleDecision, bool) {
	complete := s.Completed()
	if s.Disabled || s.PrefixConflict != "" || len(complete) == 0 {
		return ScheduleDecision{}, false
	}
	for _, o := range complete[:len(complete)-1] {
		isInUse := o.UsedByRestore || o.Verification.Pending
		if o.isMissing() && s.Now.Sub(o.Unavailable.Since) >= keepMissing && !isInUse && !o.DeletesData {
			return ScheduleDecision{Step: DeleteSnapshot{o.Name}, Reason: reasons.SnapshotMissing,
				Message: "deleting EtcdSnapshot " + o.Name + ": its data has not been in the store for a day"}, true
		}
	}
	return ScheduleDecision{}, false
}

// verifyIdleBucket verifies the newest snapshot if no Pod of the schedule has listed the bucket for a long time.
func verifyIdleBucket(s Schedule) (ScheduleDecision, bool) {
	stored := slices.DeleteFunc(s.Completed(), func(o ScheduledSnapshot) bool { return !o.InStore || o.isMissing() })
	isRecent := func(o ScheduledSnapshot) bool {
		return o.isActive() || o.Verification.Pending || s.Now.Sub(o.EndedAt) < maxUnlisted || s.Now.Sub(o.Verification.StartedAt) < maxUnlisted
	}
	if !s.InBucket || s.Obstacle.isBlocking() || len(stored) == 0 || slices.ContainsFunc(s.Snapshots, isRecent) {
		return ScheduleDecision{}, false
	}
	newest := stored[len(stored)-1]
	return ScheduleDecision{Step: RequestVerification{newest.Name}, Reason: reasons.DrillRequested,
		Message: "requesting the verification of " + newest.Name + ": the bucket has not been checked for a week"}, true
}

// unavailableCondition reports that the store does not give the newest snapshot back.
func (s Schedule) unavailableCondition() (progress.Condition, bool) {
	var newest ScheduledSnapshot
	if complete := s.Completed(); len(complete) > 0 {
		newest = complete[len(complete)-1]
	}
	why := newest.Unavailable
	return progress.Waiting.Because(why.Reason, "the newest snapshot cannot be restored: "+why.Message), !newest.isAvailable()
}
