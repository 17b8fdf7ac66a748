package revision

import (
	"testing"
	"time"
)

func TestTheRevisionFloorOutrunsWritesAndFitsAFloat(t *testing.T) {
	start := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	for at, want := range map[time.Time]int64{
		{}: 0, start: 3_153_600_000_000, start.Add(time.Second): 3_153_600_100_000, start.AddDate(7000, 0, 0): 922_337_203_685_477,
	} {
		if got := Floor(at); got != want {
			t.Errorf("the floor at %s is %d, want %d", at, got, want)
		}
	}
}

// Each minute for a year, a snapshot of the last restored cluster is restored twice.
func TestAChainOfRestoresUsesNoRevisionTwiceAndFitsAFloat(t *testing.T) {
	taken, revision := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC), int64(7)
	for range 365 * 24 * 60 {
		bumped := revision + 1_000_000_000
		lead := Lead(bumped, taken)
		first, second := Floor(taken.Add(time.Second))+lead, Floor(taken.Add(2*time.Second))+lead
		if first < bumped || second < first+100_000 || second >= 1<<53 {
			t.Fatalf("a snapshot at revision %d starts clusters at %d and %d", revision, first, second)
		}
		taken, revision = taken.Add(time.Minute), second+1000
	}
}
