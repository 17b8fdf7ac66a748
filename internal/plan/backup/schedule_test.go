package backup

import (
	"strings"
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/progress"
)

var eight = time.Date(2026, 3, 1, 8, 0, 0, 0, time.UTC)

// minutely is a schedule with a run at every full minute.
func minutely(after time.Time) time.Time { return after.Truncate(time.Minute).Add(time.Minute) }

// at returns the time that is the given minutes after eight o'clock.
func at(minutes float64) time.Time { return eight.Add(time.Duration(minutes * float64(time.Minute))) }

// scheduleAt returns a schedule that was created at eight o'clock and runs every minute, as observed the given minutes later.
func scheduleAt(minutes float64, change func(*Schedule)) Schedule {
	s := Schedule{Now: at(minutes), Created: eight, Next: minutely, Overlap: OverlapForbid}
	if change != nil {
		change(&s)
	}
	return s
}

func activeSnapshot(name string) ScheduledSnapshot {
	return ScheduledSnapshot{Name: name, Created: eight, InStore: true}
}

func TestRunIsTakenOrSkipped(t *testing.T) {
	for name, c := range map[string]struct {
		now     float64 // minutes since the creation of the schedule, which runs every minute
		change  func(*Schedule)
		want    ScheduleStep
		missed  int64 // runs that get no snapshot
		message string
	}{
		"nothing is due before the first run": {0.9, nil, Nothing{}, 0, ""},
		"a run is taken when it is due":       {1, nil, TakeSnapshot{at(1)}, 0, "the snapshot that is due at 2026-03-01T08:01:00Z"},
		"a run is taken only once":            {1.5, func(s *Schedule) { s.LastRecorded = at(1) }, Nothing{}, 0, ""},
		"an existing snapshot shows that its run was taken": {1.5, func(s *Schedule) {
			s.Snapshots = []ScheduledSnapshot{{Name: "a", Due: at(1), Complete: true}}
		}, Nothing{}, 0, ""},
		"only the latest of several missed runs is taken": {5.5, func(s *Schedule) { s.LastRecorded = at(1) }, TakeSnapshot{at(5)}, 3,
			"earlier runs that were missed: 3"},
		"a run past its deadline is skipped": {5.5, func(s *Schedule) { s.Deadline = 29 * time.Second }, SkipRun{at(5)}, 5,
			"it is 30s late, more than startingDeadlineSeconds (29)"},
		"a run at its deadline is taken": {5.5, func(s *Schedule) { s.Deadline = 30 * time.Second }, TakeSnapshot{at(5)}, 4, ""},
		"runs from before the creation of the schedule are ignored": {0.5, func(s *Schedule) {
			s.Snapshots = []ScheduledSnapshot{{Name: "a", Due: at(-60), Complete: true}}
		}, Nothing{}, 0, ""},
		"a suspended schedule takes no snapshot": {5, func(s *Schedule) { s.Suspended = true }, Nothing{}, 0, ""},
		"an invalid schedule takes no snapshot":  {5, func(s *Schedule) { s.Next, s.Problem = nil, "no" }, Nothing{}, 0, ""},
		"a run without its cluster is skipped":   {1, func(s *Schedule) { s.ClusterMissing = true }, SkipRun{at(1)}, 1, "does not exist"},
		"a run of a paused cluster is skipped":   {1, func(s *Schedule) { s.ClusterPaused = true }, SkipRun{at(1)}, 1, "paused"},
		// Forbid, Allow and Replace are the values of concurrencyPolicy. Forbid applies unless a case sets another one.
		"Forbid skips a run while another snapshot is in progress": {1, func(s *Schedule) {
			s.Snapshots = []ScheduledSnapshot{activeSnapshot("a")}
		}, SkipRun{at(1)}, 1, "a is not complete, and concurrencyPolicy is Forbid"},
		"Allow takes a run while another snapshot is in progress": {1, func(s *Schedule) {
			s.Overlap, s.Snapshots = OverlapAllow, []ScheduledSnapshot{activeSnapshot("a")}
		}, TakeSnapshot{at(1)}, 0, ""},
		"Forbid ignores a snapshot in progress at a former destination": {1, func(s *Schedule) {
			s.Snapshots = []ScheduledSnapshot{{Name: "a", Created: eight, InStore: false}}
		}, TakeSnapshot{at(1)}, 0, ""},
		"Replace also replaces a snapshot in progress at a former destination": {1, func(s *Schedule) {
			s.Overlap, s.Snapshots = OverlapReplace, []ScheduledSnapshot{{Name: "a", Created: eight, InStore: false}}
		}, MarkForDeletion{"a"}, 0, "concurrencyPolicy is Replace"},
		"Forbid does not wait forever for a snapshot that is being deleted": {1, func(s *Schedule) {
			a := activeSnapshot("a")
			a.DeletingSince = at(1).Add(-deletionTimeout)
			s.Snapshots = []ScheduledSnapshot{a}
		}, TakeSnapshot{at(1)}, 0, ""},
		"Replace deletes the snapshot in progress once it is marked": {1, func(s *Schedule) {
			a := activeSnapshot("a")
			a.DeletesData = true
			s.Overlap, s.Snapshots = OverlapReplace, []ScheduledSnapshot{a}
		}, DeleteSnapshot{"a"}, 0, "concurrencyPolicy is Replace"},
		"Replace first marks the snapshot in progress, so that its data is deleted too": {1, func(s *Schedule) {
			s.Overlap, s.Snapshots = OverlapReplace, []ScheduledSnapshot{activeSnapshot("a")}
		}, MarkForDeletion{"a"}, 0, "concurrencyPolicy is Replace"},
		"Replace takes the run once the snapshot in progress is being deleted": {1, func(s *Schedule) {
			a := activeSnapshot("a")
			a.DeletingSince = at(1)
			s.Overlap, s.Snapshots = OverlapReplace, []ScheduledSnapshot{a}
		}, TakeSnapshot{at(1)}, 0, ""},
		"a failed snapshot is no longer in progress": {1, func(s *Schedule) {
			a := activeSnapshot("a")
			a.Failed = true
			s.Snapshots = []ScheduledSnapshot{a}
		}, TakeSnapshot{at(1)}, 0, ""},
		"a schedule that never runs takes no snapshot": {1, func(s *Schedule) {
			s.Next = func(time.Time) time.Time { return time.Time{} }
		}, Nothing{}, 0, ""},
	} {
		t.Run(name, func(t *testing.T) {
			d := NextSchedule(scheduleAt(c.now, c.change))
			if d.Step != c.want || d.Missed != c.missed || !strings.Contains(d.Message, c.message) {
				t.Errorf("got %#v (missed %d): %s", d.Step, d.Missed, d.Message)
			}
			if d.Step != ScheduleStep(Nothing{}) {
				return
			}
			if d.RequeueAfter < progress.CacheDelay || d.RequeueAfter > scheduleRequeue {
				t.Errorf("next pass after %s", d.RequeueAfter)
			}
		})
	}
}

func TestNextPassIsWhenTheNextRunIsDue(t *testing.T) {
	if d := NextSchedule(scheduleAt(0.75, nil)); d.RequeueAfter != 15*time.Second {
		t.Errorf("next pass after %s", d.RequeueAfter)
	}
	s := scheduleAt(0.75, func(s *Schedule) { s.Suspended = true })
	if d := NextSchedule(s); d.RequeueAfter != scheduleRequeue || !s.NextRun().IsZero() {
		t.Errorf("suspended: next pass after %s, next run %s", d.RequeueAfter, s.NextRun())
	}
}

// TestScheduleKeepsItsRateAfterAClockJump changes the clock of a schedule and counts its snapshots.
func TestScheduleKeepsItsRateAfterAClockJump(t *testing.T) {
	const year = 365 * 24 * time.Hour
	for name, c := range map[string]struct {
		jump time.Duration
		want int // snapshots in the 30 minutes after the change
	}{
		"forward by an hour":  {time.Hour, 31},
		"forward by 300 days": {300 * 24 * time.Hour, 31},
		"forward by 80 years": {80 * year, 31},
		"back by a second":    {-time.Second, 30},
		"back by an hour":     {-time.Hour, 30},
		"back by 10 years":    {-10 * year, 30},
	} {
		t.Run(name, func(t *testing.T) {
			nextCalls := 0
			s := scheduleAt(0, nil)
			s.Next = func(after time.Time) time.Time { nextCalls++; return minutely(after) }
			taken := map[time.Time]bool{}
			run := func(minutes int) (n int) {
				end := s.Now.Add(time.Duration(minutes) * time.Minute)
				for passes := 0; !s.Now.After(end); passes++ {
					if passes > 1000 {
						t.Fatal("still working after 1000 passes")
					}
					d := NextSchedule(s)
					switch step := d.Step.(type) {
					case TakeSnapshot:
						if taken[step.Due] {
							t.Fatalf("two snapshots for the run of %s", step.Due)
						}
						taken[step.Due] = true
						s.LastRecorded = step.Due
						n++
					case ResetRuns:
						s.LastRecorded = s.Now
					default:
						s.Now = s.Now.Add(d.RequeueAfter)
					}
				}
				return n
			}
			if n := run(30); n != 30 {
				t.Fatalf("%d snapshots in 30 minutes", n)
			}
			s.Now = s.Now.Add(c.jump)
			if c.jump < 0 { // the same times come again; in reality, the names of their snapshots exist, so the API server refuses duplicates
				clear(taken)
			}
			if n := run(30); n < c.want-1 || n > c.want+1 {
				t.Errorf("%d snapshots, want %d", n, c.want)
			}
			if nextCalls > 3*progress.MaxCountedRuns {
				t.Errorf("%d calls of Next", nextCalls)
			}
		})
	}
}

func TestCountOfMissedRunsIsLimited(t *testing.T) {
	now := eight.AddDate(60, 0, 0).Add(30 * time.Second)
	due, missed, found := progress.LastRun(minutely, eight, now)
	if !found || !due.Equal(now.Truncate(time.Minute)) || missed != progress.MaxCountedRuns {
		t.Errorf("the last run is %s, after %d missed ones", due, missed)
	}
	half := func(after time.Time) time.Time { // runs every minute, but only in the first half of a year
		next := minutely(after)
		if next.Month() > time.June {
			return time.Date(next.Year()+1, 1, 1, 0, 0, 0, 0, time.UTC)
		}
		return next
	}
	if due, _, _ = progress.LastRun(half, eight, time.Date(2030, 12, 24, 0, 0, 0, 0, time.UTC)); due != time.Date(2030, 6, 30, 23, 59, 0, 0,
		time.UTC) {
		t.Errorf("the last run is %s", due)
	}
}

// TestDeletionPolicyOfASchedule uses a schedule with the complete snapshot a. Cascades means deletionPolicy Delete, otherwise it is Retain.
// A snapshot is marked before it is deleted, so that its data is deleted with it.
func TestDeletionPolicyOfASchedule(t *testing.T) {
	markedForDeletion := func(deleting time.Time) ScheduledSnapshot {
		return ScheduledSnapshot{Name: "a", Complete: true, DeletesData: true, DeletingSince: deleting}
	}
	for name, c := range map[string]struct {
		change func(*Schedule)
		want   ScheduleStep
	}{
		"with Delete the finalizer is added":   {func(s *Schedule) { s.Cascades = true }, AddFinalizer{}},
		"with Retain the finalizer is removed": {func(s *Schedule) { s.HasFinalizer = true }, RemoveFinalizer{}},
		"with Delete the snapshots are marked first": {func(s *Schedule) {
			s.Deleting, s.HasFinalizer, s.Cascades = true, true, true
		}, MarkForDeletion{"a"}},
		"with Retain the snapshots stay":        {func(s *Schedule) { s.Deleting, s.HasFinalizer = true, true }, RemoveFinalizer{}},
		"without the finalizer nothing happens": {func(s *Schedule) { s.Deleting, s.Cascades = true, true }, Nothing{}},
		"a snapshot that is being deleted already is not marked, so it keeps its data": {func(s *Schedule) {
			s.Deleting, s.HasFinalizer, s.Cascades, s.Snapshots[0].DeletingSince = true, true, true, at(1)
		}, Nothing{}},
		"marked snapshots are deleted": {func(s *Schedule) {
			s.Deleting, s.HasFinalizer, s.Cascades, s.Snapshots[0] = true, true, true, markedForDeletion(time.Time{})
		}, DeleteSnapshot{"a"}},
		"snapshots that are being deleted are waited for": {func(s *Schedule) {
			s.Deleting, s.HasFinalizer, s.Cascades, s.Snapshots[0] = true, true, true, markedForDeletion(at(1))
		}, Nothing{}},
		"the finalizer is removed when no snapshot is left": {func(s *Schedule) {
			s.Deleting, s.HasFinalizer, s.Cascades, s.Snapshots = true, true, true, nil
		}, RemoveFinalizer{}},
	} {
		t.Run(name, func(t *testing.T) {
			s := scheduleAt(5, func(s *Schedule) { s.Snapshots = []ScheduledSnapshot{{Name: "a", Complete: true}} })
			c.change(&s)
			if d := NextSchedule(s); d.Step != c.want {
				t.Errorf("got %#v: %s", d.Step, d.Message)
			}
		})
	}
}

func TestStatusThatAScheduleReports(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*Schedule)
		record ScheduleRecord
		want   progress.Condition
	}{
		"no snapshot yet": {nil, ScheduleRecord{}, progress.Ready.Because("NoSnapshotYet", "no snapshot is complete yet")},
		"complete": {nil, ScheduleRecord{Success: Milestone{Snapshot: "a"}},
			progress.Ready.Because("SnapshotComplete", "the last snapshot is complete: a")},
		"invalid schedule": {func(s *Schedule) { s.Next, s.Problem = nil, "why" }, ScheduleRecord{},
			progress.Stalled.Because("InvalidSchedule", "why")},
		"never due": {func(s *Schedule) { s.Next = func(time.Time) time.Time { return time.Time{} } }, ScheduleRecord{},
			progress.Stalled.Because("NeverDue", "spec.schedule names a date that never comes")},
		"a missing cluster is reported before failed snapshots": {func(s *Schedule) { s.ClusterMissing = true }, ScheduleRecord{Failures: 1},
			progress.Waiting.Because("ClusterMissing", "no snapshots are taken: the EtcdCluster does not exist or is being deleted")},
		"failed snapshots are reported even while suspended": {func(s *Schedule) { s.Suspended = true },
			ScheduleRecord{Failures: 4, Failure: "a: full"},
			progress.Waiting.Because("SnapshotFailed", "failed snapshots since the last success: 4; the last one: a: full")},
		"a failed verification is reported despite a later inconclusive one": {func(s *Schedule) {
			s.Snapshots = []ScheduledSnapshot{
				verifiedAt("a", 1, VerificationPassed), verifiedAt("b", 3, VerificationFailed), verifiedAt("c", 4, VerificationInconclusive),
			}
		}, ScheduleRecord{Success: Milestone{Snapshot: "c"}}, progress.Waiting.Because("VerificationFailed",
			"the verification of b has failed: see its condition Verified; this ends when a newer snapshot of this schedule is verified")},
		"inconclusive verification": {func(s *Schedule) {
			s.VerificationPeriod = time.Hour
			s.Snapshots = []ScheduledSnapshot{verifiedAt("a", 0.5, VerificationPassed), verifiedAt("b", 1, VerificationInconclusive)}
		}, ScheduleRecord{Success: Milestone{Snapshot: "b"}}, progress.Waiting.Because("VerificationInconclusive",
			"the last verification, of b, was inconclusive: because")},
		"inconclusive verification that the schedule did not request": {func(s *Schedule) {
			s.Snapshots = []ScheduledSnapshot{verifiedAt("b", 1, VerificationInconclusive)}
		}, ScheduleRecord{Success: Milestone{Snapshot: "b"}}, progress.Ready.Because("SnapshotComplete", "the last snapshot is complete: b")},
		"Kubernetes refuses a new EtcdSnapshot": {func(s *Schedule) { s.CreateRefusal = "exceeded quota" },
			ScheduleRecord{Success: Milestone{Snapshot: "a"}},
			progress.Waiting.Because("SnapshotRefused", "exceeded quota")},
		"missing Secret": {func(s *Schedule) {
			s.Obstacle = Obstacle{Reason: "SecretMissing", Message: "Secret s is not there"}
		}, ScheduleRecord{}, progress.Waiting.Because("SecretMissing", "Secret s is not there: no snapshot can be stored")},
		"refused deletion": {addUndeletableSnapshot, ScheduleRecord{Success: Milestone{Snapshot: "b"}}, progress.Waiting.Because(
			"SnapshotNotDeleted",
			"a cannot be deleted: the store says 403; to keep the data and delete only the EtcdSnapshot, set deletionPolicy to Retain")},
		"refused deletion, while the schedule is deleted": {func(s *Schedule) {
			addUndeletableSnapshot(s)
			s.Deleting = true
		}, ScheduleRecord{}, progress.Waiting.Because("SnapshotNotDeleted",
			"a cannot be deleted: the store says 403; to keep the data and delete only the EtcdSnapshot, set deletionPolicy to Retain")},
		"a recent deletion is not reported": {func(s *Schedule) { addUndeletableSnapshot(s); s.Snapshots[0].DeletingSince = s.Now },
			ScheduleRecord{}, progress.Ready.Because("NoSnapshotYet", "no snapshot is complete yet")},
		"an overdue deletion of a failed snapshot is not reported": {func(s *Schedule) {
			addUndeletableSnapshot(s)
			s.Snapshots[0].Complete, s.Snapshots[0].Failed = false, true
		}, ScheduleRecord{}, progress.Ready.Because("NoSnapshotYet", "no snapshot is complete yet")},
		"passed verification after a failed one": {func(s *Schedule) {
			s.Snapshots = []ScheduledSnapshot{verifiedAt("a", 1, VerificationFailed), verifiedAt("b", 3, VerificationPassed)}
		}, ScheduleRecord{Success: Milestone{Snapshot: "b"}}, progress.Ready.Because("SnapshotComplete", "the last snapshot is complete: b")},
		"suspended": {func(s *Schedule) { s.Suspended = true }, ScheduleRecord{},
			progress.Ready.Because("Suspended", "no snapshots are taken: spec.suspend is true")},
		"paused cluster": {func(s *Schedule) { s.ClusterPaused = true }, ScheduleRecord{},
			progress.Ready.Because("ClusterPaused", "no snapshots are taken while the cluster is paused")},
		"a deleted schedule reports no problem of its spec": {func(s *Schedule) { s.Deleting, s.Problem = true, "why" }, ScheduleRecord{},
			progress.Progressing.Because("Deleting", "the schedule is being deleted; snapshots to delete first: 0")},
	} {
		t.Run(name, func(t *testing.T) {
			if got := scheduleAt(1, c.change).Condition(c.record); got != c.want {
				t.Errorf("got %v", got)
			}
		})
	}
}

// addUndeletableSnapshot adds snapshot a, whose data cannot be deleted.
func addUndeletableSnapshot(s *Schedule) {
	s.Snapshots = []ScheduledSnapshot{{
		Name: "a", Complete: true, DeletesData: true, DeletingSince: s.Now.Add(-deletionTimeout), Message: "the store says 403",
	}}
}

// TestDueTimesFollowTheSchedule checks when a newer snapshot is due, according to spec.schedule and the period of
// verifications. Nothing is due while the schedule is suspended or the cluster is paused, and that time does not count
// afterwards.
func TestDueTimesFollowTheSchedule(t *testing.T) {
	hourly := func(after time.Time) time.Time { return after.Truncate(time.Hour).Add(time.Hour) }
	s := scheduleAt(10, func(s *Schedule) { s.Next, s.VerificationPeriod = hourly, 2*time.Hour })
	var record ScheduleRecord
	// complete and verified are the minutes by which a newer complete and a newer verified snapshot are due; -1 means that none is due.
	// A verified one is due one period after the first run that follows the last verified one.
	expect := func(name string, complete, verified float64) {
		t.Helper()
		record = s.Record(record)
		completeDue, verifiedDue := s.Due(record)
		for _, due := range []struct {
			got  time.Time
			want float64
		}{{completeDue, complete}, {verifiedDue, verified}} {
			if due.want < 0 && due.got.IsZero() || due.want >= 0 && due.got.Equal(at(due.want)) {
				continue
			}
			t.Errorf("%s: %s, want minute %v", name, due.got, due.want)
		}
	}
	expect("the first snapshot is due at the first run", 60, 180)
	s.Now = at(300)
	expect("the due time stays while no snapshot is taken", 60, 180)
	s.Snapshots = []ScheduledSnapshot{verifiedAt("a", 241, VerificationPassed), verifiedAt("b", 301, "")}
	expect("the next one is due at the run after the last one", 360, 420)
	s.Snapshots = append(s.Snapshots, verifiedAt("c", 90000, ""))
	expect("a snapshot from the future does not count", 360, 420)
	s.Snapshots, s.VerificationPeriod = s.Snapshots[:2], 0
	expect("without a period no verification is due", 360, -1)
	s.ClusterPaused = true
	expect("nothing is due while the cluster is paused", -1, -1)
	s.Now, s.ClusterPaused, s.Suspended = at(5000), false, true
	expect("nothing is due while the schedule is suspended", -1, -1)
	s.Suspended = false
	expect("the time while the schedule was suspended does not count", 5040, -1)
	s.VerificationPeriod = 2 * time.Hour
	s.Next = func(time.Time) time.Time { return time.Time{} }
	expect("a schedule that never runs is overdue", 5000, 5120)
	s.Next = nil
	expect("an invalid schedule is overdue", 5000, 5120)
	s.Deleting = true
	expect("nothing is due while the schedule is deleted", -1, -1)
}

func TestFailuresOfDeletedSnapshotsStillCount(t *testing.T) {
	failed := func(name string, minutes float64) ScheduledSnapshot {
		return ScheduledSnapshot{Name: name, Created: at(minutes), EndedAt: at(minutes), Failed: true, Message: "full"}
	}
	var record ScheduleRecord
	// step records a reconcile that sees these snapshots. It expects the number of failures since the last success, and the last failure.
	step := func(want int, failure string, snapshots ...ScheduledSnapshot) {
		t.Helper()
		s := scheduleAt(10, func(s *Schedule) { s.Snapshots = snapshots })
		record = s.Record(record)
		if record.Failures != want || record.Failure != failure {
			t.Fatalf("got %d failures (%s), want %d (%s)", record.Failures, record.Failure, want, failure)
		}
	}
	complete := func(name string, minutes float64) ScheduledSnapshot {
		return ScheduledSnapshot{Name: name, Created: at(minutes), EndedAt: at(minutes), Complete: true, Revision: int64(minutes)}
	}
	step(0, "", complete("a", 1), activeSnapshot("b"))
	b := failed("b", 2)
	step(1, "b: full", complete("a", 1), b)
	step(1, "b: full", complete("a", 1), b, activeSnapshot("c"))
	step(2, "c: full", complete("a", 1), failed("c", 3)) // b was deleted
	step(2, "c: full", complete("a", 1))                 // c was deleted too
	step(2, "c: full", complete("a", 1), activeSnapshot("d"))
	step(0, "", complete("a", 1), complete("d", 4))
	step(1, "e: full", complete("a", 1), complete("d", 4), failed("e", 5))
	step(1, "e: full", complete("d", 4), failed("e", 5), activeSnapshot("f"))
	step(2, "f: it was deleted before it was complete", complete("d", 4), activeSnapshot("g")) // f was deleted while in progress
}

func TestLastSuccessStaysRecordedAfterItsSnapshotIsDeleted(t *testing.T) {
	verified := verifiedAt("b", 5, VerificationPassed)
	verified.Revision = 2
	s := scheduleAt(10, func(s *Schedule) {
		s.Snapshots = []ScheduledSnapshot{verifiedAt("a", 1, ""), verified}
	})
	record := s.Record(ScheduleRecord{})
	if record.Success != (Milestone{"b", at(5)}) || record.Verified != record.Success {
		t.Errorf("recorded %v", record)
	}
	s.Snapshots[1].Finding = VerificationFailed
	if again := s.Record(record); again.Verified != (Milestone{}) {
		t.Errorf("a snapshot whose later verification failed is recorded as verified: %v", again.Verified)
	}
	s.Snapshots = s.Snapshots[:1]
	if again := s.Record(record); again.Success != record.Success || again.Verified != record.Verified {
		t.Errorf("not recorded any more: %v", again)
	}
	s.Now = at(1) // the clock was set back: minute five is in the future
	if again := s.Record(ScheduleRecord{Success: Milestone{"b", at(5)}}); again.Success.Snapshot != "a" {
		t.Errorf("recorded %v from the future", again.Success)
	}
}
