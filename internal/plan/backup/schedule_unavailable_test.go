package backup

import (
	"slices"
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/internal/reasons"
)

// withUnavailable returns a schedule at a minute, whose snapshots with these names have been unavailable since minute 0.
func withUnavailable(t *testing.T, minute float64, text, reason string, names ...string) Schedule {
	s := Schedule{Now: at(minute), ClusterID: "1", Snapshots: parseSnapshots(t, text), InBucket: true, Suspended: true}
	for i := range s.Snapshots {
		s.Snapshots[i].InStore = true
		if slices.Contains(names, s.Snapshots[i].Name) {
			s.Snapshots[i].Unavailable = Unavailable{Reason: reason, Since: at(0)}
		}
	}
	return s
}

func TestOnlyAnAvailableSnapshotIsASuccess(t *testing.T) {
	for _, reason := range []string{reasons.SnapshotMissing, reasons.SnapshotCold, reasons.StoreAccessDenied} {
		s := withUnavailable(t, 9, "a@1 b@2,V", reason, "b")
		s.Retention.KeepLast = 1
		record := s.Record(ScheduleRecord{Success: Milestone{"b", at(2)}, Verified: Milestone{"b", at(2)}})
		if record.Success.Snapshot != "a" || record.Verified.Snapshot != "" || s.Condition(record).Reason != reason || len(s.Expired()) > 0 {
			t.Errorf("%s: got %+v and %+v, and %v expire", reason, record, s.Condition(record), s.Expired())
		}
	}
}

func TestColdSnapshotsStillExpire(t *testing.T) {
	s := withUnavailable(t, 9, "a@1 b@2 c@3", reasons.SnapshotCold, "a", "b")
	s.Retention.KeepLast = 2
	if expired := s.Expired(); len(expired) != 1 || expired[0].Name != "a" {
		t.Errorf("%v expire", expired)
	}
}

func TestMissingSnapshotsAreForgottenAndIdleBucketsAreChecked(t *testing.T) {
	day := (24 * time.Hour).Minutes()
	for _, tc := range []struct {
		s    Schedule
		want ScheduleStep
	}{
		{withUnavailable(t, day-1, "a@1 b@2", reasons.SnapshotMissing, "a"), Nothing{}},
		{withUnavailable(t, day, "a@1 b@2", reasons.SnapshotMissing, "a"), DeleteSnapshot{"a"}},
		{withUnavailable(t, day, "a@1,* b@2", reasons.SnapshotMissing, "a", "b"), Nothing{}},
		{withUnavailable(t, day, "a@1 b@2", reasons.SnapshotCold, "a"), Nothing{}},
		{withUnavailable(t, 7*day, "a@1 b@2", ""), Nothing{}},
		{withUnavailable(t, 8*day, "a@1 b@2", ""), RequestVerification{"b"}},
		{withUnavailable(t, 8*day, "a@1 b@2,~", ""), Nothing{}},
	} {
		if got := NextSchedule(tc.s); got.Step != tc.want {
			t.Errorf("at %s with %+v: got %+v", tc.s.Now, tc.s.Snapshots, got)
		}
	}
}

func TestAnArchiveWithColdBasesIsStillPruned(t *testing.T) {
	a := archiveWithBases(60, 80, 100)
	a.Retention = Retention{KeepLast: 3}
	a.Snapshots[0].Unavailable.Reason = reasons.SnapshotCold
	if step, _ := pruneArchive(a).Step.(StartPruner); !step.KeepSince.Equal(at(60).Add(time.Second)) {
		t.Errorf("got %+v", step)
	}
}

func TestAListingAloneDeletesNoDataThatIsAlwaysKept(t *testing.T) {
	for name, change := range map[string]func(*Archive){
		"the last of a former cluster": func(a *Archive) { a.Snapshots[0].ClusterID = "c0" },
		"the only verified one":        func(a *Archive) { a.Snapshots[0].Finding = VerificationPassed },
		"the start of the window":      func(a *Archive) { a.Snapshots = a.Snapshots[1:] },
	} {
		a := archiveWithBases(20, 60, 80, 100)
		change(&a)
		a.Snapshots[0].Unavailable = Unavailable{Reason: reasons.SnapshotMissing, Since: a.Now}
		if d, deletes := deleteExpiredSnapshot(a.Schedule); deletes {
			t.Errorf("%s: got %+v", name, d)
		}
		a.Snapshots[0].Unavailable.Since = a.Now.Add(-keepMissing)
		if d, _ := forgetMissingSnapshot(a.Schedule); d.Step != (DeleteSnapshot{a.Snapshots[0].Name}) {
			t.Errorf("%s, after a day: got %+v", name, d)
		}
	}
}

func TestAColdSnapshotIsVerifiedOnlyOnceInAPeriod(t *testing.T) {
	s := withUnavailable(t, 60, "a@1", reasons.SnapshotCold, "a")
	s.VerificationPeriod = 24 * time.Hour
	s.Snapshots[0].Verification = Verification{StartedAt: at(2), Outcome: VerificationInconclusive}
	if next := s.nextVerification(); !next.Equal(at(2).Add(24 * time.Hour)) {
		t.Errorf("the next verification is at %s", next)
	}
}
