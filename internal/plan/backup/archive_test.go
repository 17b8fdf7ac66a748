package backup

import (
	"fmt"
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/copies"
)

// The volumes have the revision 1 or 2, or are unreadable. Revision 2 may have been acknowledged if a majority of the voters may have it.
func TestProvenEndIsNeverBeforeAnAcknowledgedWrite(t *testing.T) {
	var try func(volumes []Volume)
	try = func(volumes []Volume) {
		for _, promoted := range []bool{false, true} { // whether members that are not recorded as voters do vote
			voters, mayHave := 0, 0
			for _, v := range volumes {
				if v.Voter || promoted {
					voters++
					if v.Revision != 1 {
						mayHave++
					}
				}
			}
			if provenEnd(volumes) == 1 && 2*mayHave > voters {
				t.Fatalf("the end is 1 with %+v", volumes)
			}
		}
		for i := 0; i < 6 && len(volumes) < 5; i++ {
			try(append(volumes, Volume{Voter: i < 3, Revision: int64(i % 3)}))
		}
	}
	try(nil)
	if got := provenEnd([]Volume{{Voter: true, Revision: 7}, {Voter: true}, {Voter: true, Revision: 6}}); got != 7 {
		t.Errorf("two of three volumes prove %d", got)
	}
}

// archiveWithBases returns an archive at minute 100 with a window of 30 minutes, and bases from these minutes.
func archiveWithBases(minutes ...float64) Archive {
	a := Archive{Schedule: scheduleAt(100, nil), HasQuorum: true}
	a.Continuous, a.HasArchive, a.ClusterID, a.Retention.KeepFor = true, true, "c1", 30*time.Minute
	for _, m := range minutes {
		a.Snapshots = append(a.Snapshots, ScheduledSnapshot{
			Name: fmt.Sprint(m), Complete: true, Base: true, ClusterID: "c1", Revision: int64(m), Created: at(m), EndedAt: at(m),
		})
	}
	return a
}

func TestRetentionKeepsTheNewestGoodSnapshotBeforeTheWindow(t *testing.T) {
	a := archiveWithBases(20, 40, 60, 80, 100)
	expect := func(want string) {
		t.Helper()
		var names []string
		for _, o := range a.Expired() {
			names = append(names, o.Name)
		}
		if got := fmt.Sprint(names); got != want {
			t.Errorf("expired are %s, want %s", got, want)
		}
	}
	expect("[20 40]")
	a.Snapshots[2].Finding = VerificationFailed
	expect("[20 60]")
	a.Continuous = false
	expect("[20 40 60]")
}

func TestBaseWithWrongDataIsFollowedByAnother(t *testing.T) {
	a := archiveWithBases(60, 80)
	a.Archivers = []Archiver{{Name: "a", Timeline: "c1", Reported: true, CaughtUp: true}}
	if d := takeBase(a); d.Step != nil {
		t.Fatalf("with good bases: %+v", d)
	}
	a.Snapshots[1].Mark.Trust = copies.Outvoted
	if takeBase(a).Step == nil {
		t.Error("the newest base stays one with wrong data")
	}
	a.InDispute = true
	if d := takeBase(a); d.Step != nil {
		t.Errorf("in a dispute: %+v", d)
	}
}

func TestPruningKeepsWhatCanStillBeRestored(t *testing.T) {
	for name, tc := range map[string]struct {
		change func(*Archive)
		want   time.Time // zero if nothing is pruned
	}{
		"all since the oldest base":         {func(*Archive) {}, at(60).Add(time.Second)},
		"the window in an earlier timeline": {func(a *Archive) { a.Snapshots[0].ClusterID = "c0" }, at(70)},
		"keepLast in an earlier timeline": {func(a *Archive) {
			a.Snapshots[0].ClusterID, a.Retention = "c0", Retention{KeepLast: 3}
		}, at(60).Add(time.Second)},
		"all without retention":                      {func(a *Archive) { a.Retention = Retention{} }, time.Time{}},
		"all while the operator is disabled":         {func(a *Archive) { a.Disabled = true }, time.Time{}},
		"all during a restore":                       {func(a *Archive) { a.Snapshots[1].UsedByRestore = true }, time.Time{}},
		"all while a snapshot is being deleted":      {func(a *Archive) { a.Snapshots[0].DeletingSince = a.Now }, time.Time{}},
		"all when a schedule with Retain is deleted": {func(a *Archive) { a.Snapshots, a.Deleting = nil, true }, time.Time{}},
	} {
		a := archiveWithBases(60, 80, 100)
		tc.change(&a)
		if step, prunes := pruneArchive(a).Step.(StartPruner); prunes == tc.want.IsZero() || !step.KeepSince.Equal(tc.want) {
			t.Errorf("%s: got %+v", name, step)
		}
	}
}

func TestFailedProofOutlastsItsSnapshotUntilAnotherOnePasses(t *testing.T) {
	a := archiveWithBases(60, 80, 100)
	a.Archivers = []Archiver{{Name: "a", Timeline: "c1", Reported: true, CaughtUp: true}}
	for _, tc := range []struct {
		outcome VerificationOutcome
		want    string
	}{{VerificationFailed, "ProofFailed"}, {VerificationInconclusive, "ProofFailed"}, {VerificationPassed, "Following"}} {
		a.Snapshots[0].Proof = Proof{Outcome: tc.outcome, At: a.Snapshots[0].EndedAt}
		a.Recorded = a.NextRecord()
		if got := a.Archiving(a.Recorded); got.Reason != tc.want {
			t.Errorf("after %s: %+v", tc.outcome, got)
		}
		a.Snapshots = a.Snapshots[1:]
	}
}

func TestScheduleOfAStandbyWaitsQuietly(t *testing.T) {
	s := scheduleAt(500, func(s *Schedule) { s.ClusterStandby = true })
	record := s.Record(ScheduleRecord{})
	if due, _ := s.Due(record); NextSchedule(s).Step != (Nothing{}) || !due.IsZero() || s.Condition(record).Reason != "ClusterStandby" {
		t.Errorf("%+v, due at %v, %+v", NextSchedule(s), due, s.Condition(record))
	}
}

// The accident is at minute 70. Two restores in place have chosen points that were too late.
func TestExtraBasesDoNotShortenTheWindow(t *testing.T) {
	a := archiveWithBases(30, 60, 90, 95, 100)
	a.Retention, a.ClusterID = Retention{KeepLast: 3}, "c3"
	a.Snapshots[3].ClusterID, a.Snapshots[4].ClusterID = "c2", "c3"
	a.Snapshots[3].Unscheduled, a.Snapshots[4].Unscheduled = true, true
	if expired, since := a.Expired(), a.retentionPruning().KeepSince; len(expired) > 0 || since.After(at(31)) {
		t.Errorf("%v expire, and the window begins at %s", expired, since)
	}
}

func TestUnreadableSnapshotsDisplaceNoReadableOne(t *testing.T) {
	a := archiveWithBases(40, 60, 80, 100)
	a.Retention = Retention{KeepLast: 2}
	a.Snapshots[2].Unreadable, a.Snapshots[3].Unreadable = true, true
	if expired := a.Expired(); len(expired) > 0 {
		t.Errorf("%v expire", expired)
	}
}

// The operator was upgraded while the store was down. The new archiver has recorded a gap, and the old one has its changes.
func TestAnArchiverWithTheOnlyCopyOfAGapStays(t *testing.T) {
	a := archiveWithBases(60)
	old := Archiver{Name: "old", Timeline: "c1", Outdated: true, Reported: true, Stored: 70, Spooling: true}
	answer := ArchiverReport{Stored: 900, CaughtUp: true, Gaps: []Gap{{After: Point{Revision: 70}, ResumedAt: 900}}}
	a.Archivers = []Archiver{old, {Name: "new", Timeline: "c1", Reported: true, ArchiverReport: answer}}
	if d := stopArchiver(a); d.Step != nil {
		t.Error(d.Message)
	}
	if a.Archivers[0].Spooling = false; stopArchiver(a).Step == nil {
		t.Error("the old archiver stays after it has stored all")
	}
}

func TestNoBaseIsTakenThatADowngradeWouldMakeUnreadable(t *testing.T) {
	a := archiveWithBases(60)
	a.Archivers = []Archiver{{Name: "a", Timeline: "c1", Reported: true, CaughtUp: true}}
	a.Snapshots[0].Unreadable, a.Downgrading = true, true
	if got := a.Archiving(a.NextRecord()); got.Reason != "SnapshotNeeded" || takeBase(a).Step != nil {
		t.Errorf("during the downgrade: %+v and %+v", got, takeBase(a))
	}
	if a.Downgrading = false; takeBase(a).Step == nil {
		t.Error("no base is taken after the downgrade")
	}
}

func TestASecretThatIsWrongForAMomentCostsNothing(t *testing.T) {
	a := archiveWithBases(60, 95, 100)
	a.Suspended, a.Recorded = true, ArchiveRecord{Timeline: "c1", Since: at(60), End: Point{Revision: 900}}
	for _, isWrong := range []bool{true, false} {
		for i := range a.Snapshots {
			a.Snapshots[i].Unreadable = isWrong
		}
		a.Recorded = a.NextRecord()
		if expired := a.Expired(); len(expired) > 0 || a.Recorded.Since.IsZero() != isWrong || a.Recorded.End.Revision != 900 {
			t.Errorf("the Secret is wrong: %t; %v expire, and the status is %+v", isWrong, expired, a.Recorded)
		}
	}
}

func TestRecurringGapsDoNotFillTheStore(t *testing.T) {
	var minutes []float64
	for m := range 100 {
		minutes = append(minutes, float64(m))
	}
	a := archiveWithBases(minutes...)
	a.Retention = Retention{KeepLast: 3}
	for i := 3; i < len(a.Snapshots); i++ {
		a.Snapshots[i].Unscheduled = true
	}
	if expired := a.Expired(); len(expired) != 100-3-maxGaps || expired[0].Name != "3" {
		t.Errorf("%d expire, from %s on", len(expired), expired[0].Name)
	}
}

func TestStuckPrunerIsForceDeletedUnlessItErases(t *testing.T) {
	for purpose, want := range map[string]ArchiveStep{"first+0": ForceDeletePod{"pruner"}, erased: nil} {
		a := archiveWithBases(60, 80, 100)
		a.Pruner = &Pruner{Name: "pruner", For: purpose, Deleting: true, Stuck: true}
		if got := pruneArchive(a).Step; got != want {
			t.Errorf("%s: got %+v, want %+v", purpose, got, want)
		}
	}
}
