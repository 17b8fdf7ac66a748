package backup

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/cozystack/etcd-operator/internal/plan/copies"
)

// verifiedAt returns a snapshot that was completed and verified at the given minute (see at). Without an outcome it is only complete.
func verifiedAt(name string, minutes float64, outcome VerificationOutcome) ScheduledSnapshot {
	s := ScheduledSnapshot{Name: name, Complete: true, Created: at(minutes), EndedAt: at(minutes), ClusterID: "1", Revision: 1}
	if outcome != "" {
		s.Verification = Verification{StartedAt: at(minutes), Outcome: outcome, Message: "because"}
	}
	if outcome != VerificationInconclusive {
		s.Finding = outcome
	}
	return s
}

// parseSnapshots parses "name@minute,mark,…". The marks are: ! failed, V verified, F verification failed, ? last verification
// inconclusive, ~ verification in progress, * needed by a cluster, r<n> revision, c<id> cluster ID, w<minute> creation time by
// the API server, D<group> disputed.
// By default, a snapshot is complete, of cluster 1, and its revision is its position in the text.
func parseSnapshots(t *testing.T, text string) (snapshots []ScheduledSnapshot) {
	t.Helper()
	for i, field := range strings.Fields(text) {
		name, rest, _ := strings.Cut(field, "@")
		parts := strings.Split(rest, ",")
		minute := parseNumber(t, parts[0])
		s := ScheduledSnapshot{Name: name, Complete: true, Created: at(minute), EndedAt: at(minute), ClusterID: "1", Revision: int64(i + 1)}
		for _, mark := range parts[1:] {
			switch mark[0] {
			case '!':
				s.Complete, s.Failed = false, true
			case 'V':
				s.Verification, s.Finding = Verification{StartedAt: at(minute), Outcome: VerificationPassed}, VerificationPassed
			case 'F':
				s.Verification, s.Finding = Verification{StartedAt: at(minute), Outcome: VerificationFailed}, VerificationFailed
			case 'D':
				s.Mark = copies.Mark{Trust: copies.Disputed, Group: mark[1:]}
			case '?':
				s.Verification = Verification{StartedAt: at(minute), Outcome: VerificationInconclusive}
			case '~':
				s.Verification.Pending = true
			case '*':
				s.UsedByRestore = true
			case 'r':
				s.Revision = int64(parseNumber(t, mark[1:]))
			case 'c':
				s.ClusterID = mark[1:]
			case 'w':
				s.Created = at(parseNumber(t, mark[1:]))
			}
		}
		snapshots = append(snapshots, s)
	}
	return snapshots
}

func parseNumber(t *testing.T, text string) float64 {
	t.Helper()
	n, err := strconv.ParseFloat(text, 64)
	if err != nil {
		t.Fatal(err)
	}
	return n
}

// TestRetentionRules checks which complete snapshots expire. These stay under any rules: the newest one, the newest verified one,
// and for each cluster ID the newest intact one. "Intact" means that no verification has found it damaged.
func TestRetentionRules(t *testing.T) {
	for name, c := range map[string]struct {
		keep      Retention
		now       float64 // minute on the operator's clock
		snapshots string  // see parseSnapshots
		want      string  // expired ones, the oldest first
		suspended bool
	}{
		"without rules all are kept":              {Retention{}, 10, "a@1 b@2 c@3", "", false},
		"keepLast keeps the last ones":            {Retention{KeepLast: 2}, 10, "a@1 b@2 c@3 d@4", "a b", false},
		"names do not matter":                     {Retention{KeepLast: 2}, 10, "z@1 m@2 a@3", "z", false},
		"the order in the list does not matter":   {Retention{KeepLast: 1}, 10, "a@3,r3 b@1,r1 c@2,r2", "b c", false},
		"failed ones do not count for keepLast":   {Retention{KeepLast: 2}, 10, "a@1 b@2,! c@3 d@4,! e@5,!", "", false},
		"keepFor keeps young ones":                {Retention{KeepFor: 3 * time.Minute}, 10, "a@5 b@6.5 c@8 d@10", "a b", false},
		"keepLast keeps what keepFor would drop":  {Retention{KeepLast: 3, KeepFor: 3 * time.Minute}, 10, "a@1 b@2 c@6 d@10", "a", false},
		"the newest is always kept":               {Retention{KeepFor: time.Minute}, 100, "a@1 b@2", "a", true},
		"the newest verified one is kept":         {Retention{KeepLast: 1}, 10, "a@1,V b@2,V c@3 d@4", "a c", false},
		"the newest verified one never ages out":  {Retention{KeepFor: time.Minute}, 100, "a@1,V b@2 c@99", "b", false},
		"an inconclusive retry keeps it verified": {Retention{KeepLast: 1}, 10, "a@1,V,? b@2 c@3", "b", false},
		"damaged ones do not count for keepLast":  {Retention{KeepLast: 2}, 10, "a@1 b@2 c@3,F d@4", "a", false},
		"a damaged one expires like any other":    {Retention{KeepLast: 2}, 10, "a@1 b@2,F c@3 d@4", "a b", false},
		"an inconclusive retry keeps it damaged":  {Retention{KeepLast: 2}, 10, "a@1 b@2 c@3,F,? d@4", "a", false},
		"the newest intact one is always kept":    {Retention{KeepFor: time.Minute}, 100, "a@1 b@2 c@3,F", "a", true},
		"the newest is kept even if damaged":      {Retention{KeepFor: time.Minute}, 100, "a@1,F b@2,F", "a", true},
		"disputed ones make no other one expire":  {Retention{KeepLast: 2}, 10, "a@1 b@2 c@3,Dx d@4,Dx e@5,Dx", "c", false},
		"disputed ones do not age the others":     {Retention{KeepFor: time.Minute}, 100, "a@1 b@1.5 c@100,Dx", "", false},
		"keepLast applies to each group":          {Retention{KeepLast: 1}, 10, "a@1 b@2,Dx c@3,Dy d@4,Dy", "c", false},
		"one that is being verified is kept":      {Retention{KeepLast: 1}, 10, "a@1 b@2,~ c@3", "a", false},
		"one that a cluster needs is kept":        {Retention{KeepLast: 1}, 10, "a@1,* b@2 c@3", "b", false},
		"revisions order a cluster's snapshots":   {Retention{KeepLast: 2}, 10, "a@1 b@9000,r2 c@3 d@4", "a b", false},
		"revisions win over a clock far behind":   {Retention{KeepLast: 2}, 10, "a@1 b@2 c@-5000000 d@-4999999", "a b", false},
		"different clusters are ordered by time":  {Retention{KeepLast: 2}, 10, "a@1,c1,r900 b@2,c1,r901 c@3,c2,r5 d@4,c2,r6", "a", false},
		"a former cluster keeps an intact one":    {Retention{KeepLast: 1}, 10, "a@1,c1 b@2,c1 c@3,c1,F d@4,c2 e@5,c2,V", "a c d", false},
		"each former cluster keeps its newest":    {Retention{KeepLast: 2}, 10, "a@1,c1 b@2,c1 c@3,c2 d@4,c3 e@5,c3 f@6,c3", "a d", false},
		"equal revisions are ordered by time":     {Retention{KeepLast: 2}, 10, "a@3,r7 b@1,r7 c@2,r7", "b", false},
		// For keepFor, a snapshot mustStay be old by two clocks: the operator's, and the API server's at the creation of the newest snapshot.
		// A suspended schedule creates no snapshots, so only the operator's clock counts.
		"a clock that is ahead deletes nothing":   {Retention{KeepFor: 3 * time.Minute}, 500000, "a@1 b@2 c@500000,w3", "", false},
		"clock ahead and newest failed: all stay": {Retention{KeepFor: 3 * time.Minute}, 500000, "a@1 b@2 c@500000,w3,!", "", false},
		"old by both clocks: they expire":         {Retention{KeepFor: 3 * time.Minute}, 500000, "a@1 b@2 c@500000", "a b", false},
		"old ones expire while suspended":         {Retention{KeepFor: 3 * time.Minute}, 500000, "a@1 b@2", "a", true},
		"snapshots from the future are kept":      {Retention{KeepFor: 3 * time.Minute}, 2, "a@5000,w1 b@5001,w2", "", false},
	} {
		t.Run(name, func(t *testing.T) {
			s := Schedule{Now: at(c.now), Retention: c.keep, Snapshots: parseSnapshots(t, c.snapshots), Suspended: c.suspended}
			var names []string
			for _, expired := range s.Expired() {
				names = append(names, expired.Name)
			}
			if got := strings.Join(names, " "); got != c.want {
				t.Errorf("expired: %q, want %q", got, c.want)
			}
		})
	}
}

// TestSnapshotsOfThePresentClusterAreTheNewest has snapshots of cluster 1, taken while the clock was far ahead, and of cluster 2, which
// was restored from it later. If the present cluster is known to be 2, a expires. If it is unknown, the times decide, and c expires.
func TestSnapshotsOfThePresentClusterAreTheNewest(t *testing.T) {
	s := Schedule{
		Now: at(10), Retention: Retention{KeepLast: 2},
		Snapshots: parseSnapshots(t, "a@9000,c1,r900 b@9001,c1,r901 c@3,c2,r5 d@4,c2,r6"),
	}
	for cluster, want := range map[string]string{"2": "a", "": "c"} {
		s.ClusterID = cluster
		if expired := s.Expired(); len(expired) != 1 || expired[0].Name != want {
			t.Errorf("present cluster %q: expired %v, want only %s", cluster, expired, want)
		}
	}
}

func TestExpiredSnapshotsAreDeletedOneAtATime(t *testing.T) {
	s := scheduleAt(0, func(s *Schedule) {
		s.Snapshots, s.Retention, s.Now = parseSnapshots(t, "b@1 a@2 c@3"), Retention{KeepLast: 1}, at(0.5)
	})
	expect := func(want ScheduleStep, message string) {
		t.Helper()
		if d := NextSchedule(s); d.Step != want || !strings.Contains(d.Message, message) {
			t.Fatalf("got %#v: %s", d.Step, d.Message)
		}
	}
	expect(MarkForDeletion{"b"}, "b is about to be deleted: it has expired, because retention is keepLast 1")
	s.Snapshots[0].DeletesData = true
	expect(DeleteSnapshot{"b"}, "deleting b and its data: it has expired, because retention is keepLast 1")
	s.Snapshots[0].DeletingSince = s.Now
	expect(Nothing{}, "")
	s.Snapshots[0].DeletingSince = s.Now.Add(-100 * time.Hour) // the store refuses to delete b, so a in the same store has to wait
	expect(Nothing{}, "")
	s.Snapshots[1].Store = "another store"
	expect(MarkForDeletion{"a"}, "")
	s.Snapshots = s.Snapshots[1:]
	expect(MarkForDeletion{"a"}, "")
}

func TestOnlyTheLastThreeFailedSnapshotsAreKept(t *testing.T) {
	s := scheduleAt(0.5, func(s *Schedule) { s.Snapshots = parseSnapshots(t, "d@1,! c@2,! b@3,! a@4,! z@5") })
	if d := NextSchedule(s); d.Step != ScheduleStep(MarkForDeletion{"d"}) { // d may have stored data although it failed
		t.Errorf("got %#v: %s", d.Step, d.Message)
	}
	s.Snapshots[0].DeletesData = true
	if d := NextSchedule(s); d.Step != ScheduleStep(DeleteSnapshot{"d"}) {
		t.Errorf("then got %#v: %s", d.Step, d.Message)
	}
	s.Snapshots[0].DeletingSince, s.Retention.KeepLast = s.Now, 1
	s.Snapshots = append(s.Snapshots, parseSnapshots(t, "y@4,r1")...)
	if d := NextSchedule(s); d.Step != ScheduleStep(MarkForDeletion{"y"}) { // y does not wait for the deletion of the failed d
		t.Errorf("during the deletion got %#v: %s", d.Step, d.Message)
	}
	s.Snapshots = s.Snapshots[1 : len(s.Snapshots)-1]
	if d := NextSchedule(s); d.Step != ScheduleStep(Nothing{}) {
		t.Errorf("got %#v: %s", d.Step, d.Message)
	}
}

// TestNewestSnapshotIsVerifiedOncePerPeriod uses a period of 10 minutes unless a case changes it. An inconclusive verification is repeated
// after 10 minutes, or after the period if that is shorter. For the notation of the snapshots, see parseSnapshots.
func TestNewestSnapshotIsVerifiedOncePerPeriod(t *testing.T) {
	for name, c := range map[string]struct {
		now       float64
		snapshots string
		change    func(*Schedule)
		want      ScheduleStep
	}{
		"the first verification begins at once":           {5, "b@1 a@2", nil, RequestVerification{"a"}},
		"without a complete snapshot there is none":       {5, "a@1,!", nil, Nothing{}},
		"there is no second one within the period":        {5, "a@1,V b@2", nil, Nothing{}},
		"there is another one after the period":           {11.5, "a@1.5,V b@2", nil, RequestVerification{"b"}},
		"the same snapshot may be verified again":         {11, "a@1,V", nil, RequestVerification{"a"}},
		"no repeat while a newer snapshot is being taken": {11, "a@1,V", addActiveSnapshot, Nothing{}},
		"a newer one whose deletion hangs is ignored":     {11, "a@1,V", addHangingSnapshot, RequestVerification{"a"}},
		"a failed verification is repeated too":           {11, "a@1,F", nil, RequestVerification{"a"}},
		"only one at a time":                              {11, "a@1,~ b@2", nil, Nothing{}},
		"none without a period":                           {5, "a@1", func(s *Schedule) { s.VerificationPeriod = 0 }, Nothing{}},
		"verifications from the future do not count":      {5, "a@500,V b@2", nil, RequestVerification{"b"}},
		"a suspended schedule still verifies":             {5, "a@1", func(s *Schedule) { s.Suspended = true }, RequestVerification{"a"}},
		"inconclusive: repeated after 10 minutes":         {11.5, "a@1.5", lastWasInconclusive(time.Hour), RequestVerification{"a"}},
		"inconclusive: not repeated within 10 minutes":    {11, "a@1.5", lastWasInconclusive(time.Hour), Nothing{}},
		"inconclusive: no repeat within a short period":   {6, "a@1.5", lastWasInconclusive(5 * time.Minute), Nothing{}},
	} {
		t.Run(name, func(t *testing.T) {
			s := Schedule{Now: at(c.now), Snapshots: parseSnapshots(t, c.snapshots), VerificationPeriod: 10 * time.Minute, Overlap: OverlapForbid}
			if c.change != nil {
				c.change(&s)
			}
			d := NextSchedule(s)
			if d.Step != c.want {
				t.Errorf("got %#v: %s", d.Step, d.Message)
			}
			if d.Step == ScheduleStep(Nothing{}) && d.RequeueAfter < time.Second {
				t.Errorf("next pass after %s", d.RequeueAfter)
			}
		})
	}
}

func addActiveSnapshot(s *Schedule) { s.Snapshots = append(s.Snapshots, activeSnapshot("b")) }

// addHangingSnapshot adds snapshot b, which is incomplete, and whose deletion is overdue.
func addHangingSnapshot(s *Schedule) {
	addActiveSnapshot(s)
	s.Snapshots[len(s.Snapshots)-1].DeletingSince = s.Now.Add(-deletionTimeout)
}

// lastWasInconclusive gives the first snapshot an inconclusive verification at minute 1.5, and sets the period of verifications.
func lastWasInconclusive(period time.Duration) func(*Schedule) {
	return func(s *Schedule) {
		s.Snapshots[0].Verification = Verification{StartedAt: at(1.5), Outcome: VerificationInconclusive}
		s.VerificationPeriod = period
	}
}

// TestLastGoodSnapshotsNeverExpire checks that the newest complete snapshot, the newest verified one, and as many others as
// keepLast says are kept, whatever the recorded times are. The order is that of etcd's revisions.
func TestLastGoodSnapshotsNeverExpire(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := Schedule{Now: at(rapid.Float64Range(-1e6, 1e6).Draw(t, "now")), Suspended: rapid.Bool().Draw(t, "suspended")}
		s.Retention.KeepLast = rapid.IntRange(0, 4).Draw(t, "keepLast")
		s.Retention.KeepFor = time.Duration(rapid.IntRange(0, 1000).Draw(t, "keepFor")) * time.Minute
		outcomes := []VerificationOutcome{"", VerificationPassed, VerificationFailed, VerificationInconclusive}
		for i := range rapid.IntRange(0, 12).Draw(t, "snapshots") {
			s.Snapshots = append(s.Snapshots, ScheduledSnapshot{
				Name: rapid.StringMatching(`[a-z]{3}`).Draw(t, "name") + fmt.Sprint(i), Complete: rapid.IntRange(0, 4).Draw(t, "state") > 0,
				Failed: true, Created: at(rapid.Float64Range(-1e6, 1e6).Draw(t, "created")),
				EndedAt: at(rapid.Float64Range(-1e6, 1e6).Draw(t, "ended")), ClusterID: "1", Revision: int64(i),
				Verification: Verification{Outcome: rapid.SampledFrom(outcomes).Draw(t, "outcome")},
				Finding:      rapid.SampledFrom(outcomes[:3]).Draw(t, "finding"),
			})
			s.Snapshots[i].Failed = !s.Snapshots[i].Complete
		}
		gone := map[string]bool{}
		for _, expired := range s.Expired() {
			gone[expired.Name] = true
		}
		newest, intact, verified := true, 0, 0
		for _, o := range slices.Backward(s.Snapshots) {
			if !o.Complete {
				if gone[o.Name] {
					t.Fatalf("%s is incomplete, but expires", o.Name)
				}
				continue
			}
			mustStay := newest
			newest = false
			if o.Finding != VerificationFailed {
				mustStay = mustStay || intact == 0 || intact < s.Retention.KeepLast
				intact++
			}
			if o.Finding == VerificationPassed {
				mustStay = mustStay || verified == 0
				verified++
			}
			if mustStay && gone[o.Name] {
				t.Fatalf("%s expires, but has to be kept", o.Name)
			}
		}
	})
}

// TestPVCHasRoomForTheSnapshotsThatRetentionKeeps checks the size of the PersistentVolumeClaim of a schedule that runs every minute.
// The minimum holds the kept snapshots and one more, and a new PVC is twice as large.
func TestPVCHasRoomForTheSnapshotsThatRetentionKeeps(t *testing.T) {
	const database = 1 << 30
	for name, tc := range map[string]struct {
		keep      Retention
		snapshots string
		kept      int64 // how many snapshots retention keeps
	}{
		"the last five":                         {Retention{KeepLast: 5}, "", 5},
		"those of an hour, one each minute":     {Retention{KeepFor: time.Hour}, "", 60},
		"young ones count for keepLast as well": {Retention{KeepLast: 5, KeepFor: time.Hour}, "", 60},
		"without rules, a default number":       {Retention{}, "", DefaultKeepLast},
		"one more for each former cluster":      {Retention{KeepLast: 5}, "a@1,c1 b@2,c1 c@3,c2 d@4,c3", 7},
	} {
		s := Schedule{Now: at(0), Retention: tc.keep, Snapshots: parseSnapshots(t, tc.snapshots)}
		s.Next = func(after time.Time) time.Time { return after.Truncate(time.Minute).Add(time.Minute) }
		if size, minimum := s.PVCSize(database, 0); minimum != (tc.kept+1)*database || size != 2*minimum {
			t.Errorf("%s: got a size of %d GiB and a minimum of %d GiB", name, size>>30, minimum>>30)
		}
	}
}
