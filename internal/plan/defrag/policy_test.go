package defrag

import (
	"testing"
	"time"
)

// Next is the schedule of the policy; nil means that it has none. Unfinished names an EtcdDefrag that has not ended.
func TestWhyADefragPolicyCreatesNoEtcdDefrag(t *testing.T) {
	now := time.Date(2026, 1, 10, 12, 0, 0, 0, time.UTC)
	daily := func(after time.Time) time.Time { return after.Add(24 * time.Hour) }
	for claim, tc := range map[string]struct {
		policy Policy
		due    time.Time // the result of OpenWindow: zero if no EtcdDefrag is due
		want   string    // the reason; empty if an EtcdDefrag may be created
	}{
		"nothing is in the way":            {Policy{Next: daily}, now, ""},
		"it is suspended":                  {Policy{Next: daily, Suspended: true}, now, "Suspended"},
		"the window is closed":             {Policy{Next: daily}, time.Time{}, "OutsideWindow"},
		"the last one has not ended":       {Policy{Next: daily, Unfinished: "tidy"}, now, "Defragmenting"},
		"overlaps are allowed":             {Policy{Next: daily, Unfinished: "tidy", MayOverlap: true}, now, ""},
		"overlaps are only for schedules":  {Policy{Unfinished: "tidy", MayOverlap: true}, now, "Defragmenting"},
		"no schedule, last one too recent": {Policy{}, time.Time{}, "OutsideWindow"},
	} {
		if standing, wait := tc.policy.WhyNotNow(tc.due); standing.Reason != tc.want || wait != (tc.want != "") {
			t.Errorf("%s: got %+v, %t", claim, standing, wait)
		}
	}
}

// The schedule is daily at noon, and its window stays open for an hour. Without a schedule, a policy may run once an hour, or a day after
// a failure. want is the time for which an EtcdDefrag may be created now, or zero if there is none.
func TestDefragPolicyRunsOnceInEachWindow(t *testing.T) {
	noon := time.Date(2026, 1, 10, 12, 0, 0, 0, time.UTC)
	daily := func(after time.Time) time.Time { // at noon
		due := after.Truncate(24 * time.Hour).Add(12 * time.Hour)
		if !due.After(after) {
			due = due.Add(24 * time.Hour)
		}
		return due
	}
	old, yesterday := noon.Add(-240*time.Hour), noon.Add(-24*time.Hour)
	for claim, tc := range map[string]struct {
		policy Policy
		want   time.Time
	}{
		"in the window":             {Policy{Now: noon.Add(30 * time.Minute), Next: daily, LastRun: yesterday}, noon},
		"once in each window":       {Policy{Now: noon.Add(30 * time.Minute), Next: daily, LastRun: noon}, time.Time{}},
		"not after the window":      {Policy{Now: noon.Add(90 * time.Minute), Next: daily, LastRun: yesterday}, time.Time{}},
		"not before the window":     {Policy{Now: noon.Add(-time.Minute), Next: daily}, time.Time{}},
		"last run in the future":    {Policy{Now: noon.Add(time.Minute), Next: daily, LastRun: noon.Add(999 * time.Hour)}, noon},
		"no schedule: at any time":  {Policy{Now: noon}, noon},
		"no schedule: hourly limit": {Policy{Now: noon, LastRun: noon.Add(-59 * time.Minute)}, time.Time{}},
		"no schedule: after 1 h":    {Policy{Now: noon, LastRun: noon.Add(-time.Hour)}, noon},
		"not soon after a failure":  {Policy{Now: noon, LastRun: noon.Add(-23 * time.Hour), LastFailed: true}, time.Time{}},
		"not before it was created": {Policy{Now: noon.Add(time.Minute), Next: daily, Created: noon.Add(time.Second)}, time.Time{}},
	} {
		tc.policy.Window = time.Hour
		if tc.policy.Created.IsZero() {
			tc.policy.Created = old
		}
		if got := tc.policy.OpenWindow(); !got.Equal(tc.want) {
			t.Errorf("%s: got %s, want %s", claim, got, tc.want)
		}
	}
}
