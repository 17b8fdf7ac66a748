package backup

import (
	"cmp"
	"slices"
	"time"
)

// Milestone names a snapshot that the status of an EtcdSnapshotSchedule remembers: the newest complete one, or the newest verified one.
type Milestone struct {
	Snapshot string
	At       time.Time // when the snapshot was complete
}

// ScheduleRecord is what status remembers of snapshots, even after they are deleted.
type ScheduleRecord struct {
	Active   []string  // names of the snapshots in progress
	Since    time.Time // since when snapshots are expected, zero while none are
	Success  Milestone // the newest complete snapshot
	Verified Milestone // the newest verified snapshot
	Failures int       // failed snapshots since the last success
	Failure  string    // name and message of the last failed snapshot
}

// Record returns the record that follows from the previous one and the snapshots that exist now.
func (s Schedule) Record(before ScheduleRecord) ScheduleRecord {
	after := ScheduleRecord{Since: s.expectedSince(before.Since)}
	for _, snapshot := range s.Snapshots {
		if snapshot.isActive() {
			after.Active = append(after.Active, snapshot.Name)
		}
	}
	slices.Sort(after.Active)
	var success, verified Milestone
	var since time.Time // by the clock of the API server
	for _, snapshot := range s.Completed() {
		since = snapshot.Created
		if !snapshot.isAvailable() {
			continue
		}
		success = Milestone{snapshot.Name, snapshot.EndedAt}
		if snapshot.Finding == VerificationPassed {
			verified = success
		}
	}
	after.Success = s.laterMilestone(before.Success, success)
	after.Verified = s.laterMilestone(before.Verified, verified)
	s.countFailures(before, &after, since)
	return after
}

// expectedSince returns since when snapshots are expected: since the first reconcile, or since the schedule or the cluster was
// resumed.
func (s Schedule) expectedSince(before time.Time) time.Time {
	switch {
	case s.Suspended, s.ClusterPaused, s.ClusterStandby:
		return time.Time{}
	case before.IsZero(), s.isFuture(before):
		return s.Now
	}
	return before
}

// Due returns when a newer complete snapshot has to exist, and when a newer verified one has to, according to spec.schedule and
// the period of verifications. The times are zero while none is expected.
func (s Schedule) Due(r ScheduleRecord) (complete, verified time.Time) {
	if r.Since.IsZero() || s.Deleting {
		return complete, verified
	}
	lastSuccess := s.laterUnlessFuture(r.Since, r.Success.At)
	lastVerified := s.laterUnlessFuture(r.Since, r.Verified.At)
	for _, snapshot := range s.available() {
		lastSuccess = s.laterUnlessFuture(lastSuccess, snapshot.EndedAt)
		if snapshot.Finding == VerificationPassed {
			lastVerified = s.laterUnlessFuture(lastVerified, snapshot.EndedAt)
		}
	}
	if s.VerificationPeriod > 0 {
		verified = s.runAfter(lastVerified).Add(s.VerificationPeriod)
	}
	return s.nextSuccessDue(lastSuccess), verified
}

// runAfter returns the first run after t, or t itself if there will never be one, so that the missing snapshot counts as overdue.
func (s Schedule) runAfter(t time.Time) time.Time {
	if s.Next != nil {
		if next := s.Next(t); !next.IsZero() {
			return next
		}
	}
	return t
}

// laterUnlessFuture returns the later time, but ignores t if it is in the future.
func (s Schedule) laterUnlessFuture(known, t time.Time) time.Time {
	if t.After(known) && !s.isFuture(t) {
		return t
	}
	return known
}

// laterMilestone chooses between the recorded milestone (before) and the newest existing one (now). The recorded one wins only
// if its snapshot was deleted, is newer, and has no future timestamp.
func (s Schedule) laterMilestone(before, now Milestone) Milestone {
	present := slices.ContainsFunc(s.Snapshots, func(o ScheduledSnapshot) bool { return o.Name == before.Snapshot && !o.isDeleting() })
	if !present && before.At.After(now.At) && !s.isFuture(before.At) {
		return before
	}
	return now
}

// countFailures sets the number of failures since the last success, and describes the last failure. Retention deletes failed snapshots, so
// counting the existing ones is not enough. The recorded number therefore grows by the snapshots that were active in the last reconcile and
// have failed or disappeared since, and it never falls until the next success.
//
// since is the creation time of the newest complete snapshot.
func (s Schedule) countFailures(before ScheduleRecord, after *ScheduleRecord, since time.Time) {
	var last ScheduledSnapshot
	existing := 0
	deleted := s.deletedNames(before.Active)
	fresh := len(deleted)
	if fresh > 0 {
		after.Failure = deleted[fresh-1] + ": it was deleted before it was complete"
	}
	for _, snapshot := range s.Snapshots {
		if !snapshot.Failed || snapshot.Created.Before(since) || s.predatesSuccess(snapshot, after.Success, since) {
			continue
		}
		existing++
		if slices.Contains(before.Active, snapshot.Name) {
			fresh++
		}
		if last.Name == "" || cmp.Or(snapshot.Created.Compare(last.Created), snapshot.EndedAt.Compare(last.EndedAt)) > 0 {
			last = snapshot
		}
	}
	after.Failures = existing
	if after.Success == before.Success {
		after.Failures = max(existing, before.Failures+fresh)
		after.Failure = cmp.Or(after.Failure, before.Failure)
	}
	switch {
	case last.Name != "":
		after.Failure = last.Name + ": " + last.Message
	case after.Failures == 0:
		after.Failure = ""
	}
}

// deletedNames returns the given snapshot names that no longer exist.
func (s Schedule) deletedNames(names []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		return slices.ContainsFunc(s.Snapshots, func(o ScheduledSnapshot) bool { return o.Name == name })
	})
}

// predatesSuccess reports whether the failed snapshot o only seems newer than the last successful one. That happens if a clock was ahead
// when o was created, or if a backup tool has recreated o. by is the successful snapshot, and since is its creation time.
func (s Schedule) predatesSuccess(o ScheduledSnapshot, by Milestone, since time.Time) bool {
	if o.Copied {
		return slices.ContainsFunc(s.Completed(), func(complete ScheduledSnapshot) bool { return complete.Due.After(o.Due) })
	}
	return s.isFuture(o.Created) && !since.IsZero() && !s.isFuture(since) && (s.isFuture(o.EndedAt) || o.EndedAt.Before(by.At))
}
