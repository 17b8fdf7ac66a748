package timetable

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// created is the creation time of the object with the schedule. Runs of @every count from it.
var created = time.Date(2026, 3, 1, 8, 0, 0, 0, time.UTC)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestTimesFollowTheTimeZone(t *testing.T) {
	for name, c := range map[string]struct{ spec, zone, after, want string }{
		"UTC is the default":                        {"30 2 * * *", "", "2026-01-10T02:30:00Z", "2026-01-11T02:30:00Z"},
		"a time zone applies":                       {"30 2 * * *", "Europe/Berlin", "2026-01-10T02:30:00Z", "2026-01-11T01:30:00Z"},
		"daylight saving time applies":              {"30 2 * * *", "Europe/Berlin", "2026-07-10T02:30:00Z", "2026-07-11T00:30:00Z"},
		"@daily is midnight":                        {"@daily", "", "2026-01-10T02:30:00Z", "2026-01-11T00:00:00Z"},
		"white space does no harm":                  {" 30  2 * * *\r\n", "Europe/Berlin\n", "2026-01-10T02:30:00Z", "2026-01-11T01:30:00Z"},
		"white space after @daily":                  {"@daily\n", "", "2026-01-10T02:30:00Z", "2026-01-11T00:00:00Z"},
		"white space in @every":                     {"@every  90s ", "", "2026-03-01T08:00:00Z", "2026-03-01T08:01:30Z"},
		"@every counts from the creation":           {"@every 90s", "", "2026-03-01T08:00:00Z", "2026-03-01T08:01:30Z"},
		"@every, between two runs":                  {"@every 90s", "", "2026-03-01T08:01:00Z", "2026-03-01T08:01:30Z"},
		"@every, years after the creation":          {"@every 90s", "", "2036-03-01T08:01:30Z", "2036-03-01T08:03:00Z"},
		"@every, before the creation":               {"@every 90s", "", "2016-03-01T08:00:01Z", "2016-03-01T08:01:30Z"},
		"@every, beyond the range of time.Duration": {"@every 1h", "", "2926-03-01T08:10:00Z", "2926-03-01T09:00:00Z"},
	} {
		t.Run(name, func(t *testing.T) {
			next, err := Parse(c.spec, c.zone, created)
			must(t, err)
			after, err := time.Parse(time.RFC3339, c.after)
			must(t, err)
			if got := next(after).UTC().Format(time.RFC3339); got != c.want {
				t.Errorf("the next run is %s, want %s", got, c.want)
			}
		})
	}
}

// TestRunsWhenClocksChange uses the nights of 2026 in which clocks change, in several places. In Berlin, 02:00 to 03:00
// is skipped on March 29 (at 01:00 UTC) and repeated on October 25 (00:00 to 02:00 UTC).
func TestRunsWhenClocksChange(t *testing.T) {
	const spring, autumn, window = "2026-03-28T12:00:00Z", "2026-10-24T12:00:00Z", 34 * time.Hour
	for name, c := range map[string]struct {
		spec, zone, from string
		want             string // the runs of the next 34 hours, in UTC: 29T01:00 is the 29th of the month at 01:00
	}{
		"a run in a skipped hour comes at the change":    {"30 2 * * *", "Europe/Berlin", spring, "29T01:00"},
		"several runs in a skipped hour become one":      {"*/15 2 * * *", "Europe/Berlin", spring, "29T01:00"},
		"a skipped run and one at the change become one": {"0 2,3 * * *", "Europe/Berlin", spring, "29T01:00"},
		"a run in a repeated hour comes once":            {"30 2 * * *", "Europe/Berlin", autumn, "25T00:30"},
		"each time of a repeated hour comes once":        {"0,30 2,3 * * *", "Europe/Berlin", autumn, "25T00:00 25T00:30 25T02:00 25T02:30"},
		"other hours do not change in spring":            {"0 1,3 * * *", "Europe/Berlin", spring, "29T00:00 29T01:00"},
		"other hours do not change in autumn":            {"0 1,3 * * *", "Europe/Berlin", autumn, "24T23:00 25T02:00"},
		"an hourly schedule has 23 runs in spring":       {"0 * 29 3 *", "Europe/Berlin", "2026-03-28T22:30:00Z", hours(28, 23, 29, 21)},
		"an hourly schedule has 25 runs in autumn":       {"0 * 25 10 *", "Europe/Berlin", "2026-10-24T21:30:00Z", hours(24, 22, 25, 22)},
		"*/8 follows the local clocks":                   {"0 */8 * * *", "Europe/Berlin", autumn, "24T14:00 24T22:00 25T07:00 25T15:00"},
		"a step loses no run to a skipped hour":          {"30 2/12 * * *", "Europe/Berlin", spring, "28T13:30 29T01:00 29T12:30"},
		"a list of all hours is hourly":                  {"0 0-23 25 10 *", "Europe/Berlin", "2026-10-24T21:30:00Z", hours(24, 22, 25, 22)},
		"midnight can be skipped":                        {"@daily", "Asia/Beirut", spring, "28T22:00 29T21:00"},
		"midnight can be repeated":                       {"@daily", "America/Havana", "2026-10-31T12:00:00Z", "01T04:00"},
		"clocks can change by half an hour":              {"15 2 * * *", "Australia/Lord_Howe", "2026-10-03T00:00:00Z", "03T15:30"},
	} {
		t.Run(name, func(t *testing.T) {
			next, err := Parse(c.spec, c.zone, created)
			must(t, err)
			at, err := time.Parse(time.RFC3339, c.from)
			must(t, err)
			var runs []string
			for end := at.Add(window); ; {
				if at = next(at); at.After(end) {
					break
				}
				runs = append(runs, at.UTC().Format("02T15:04"))
			}
			if got := strings.Join(runs, " "); got != c.want {
				t.Errorf("runs at %s, want %s", got, c.want)
			}
		})
	}
}

// hours lists all full hours from one to another on consecutive days.
func hours(day, hour, lastDay, lastHour int) string {
	var all []string
	for at, end := day*24+hour, lastDay*24+lastHour; at <= end; at++ {
		all = append(all, fmt.Sprintf("%02dT%02d:00", at/24, at%24))
	}
	return strings.Join(all, " ")
}

func TestInvalidSchedules(t *testing.T) {
	for name, c := range map[string]struct{ spec, zone, want string }{
		"too few fields":              {"* * *", "", "spec.schedule: expected exactly 5 fields, found 3"},
		"too many fields":             {"* * * * * *", "", "expected exactly 5 fields"},
		"an invalid minute":           {"60 * * * *", "", "above maximum (59)"},
		"an invalid step":             {"*/0 * * * *", "", "step of range should be a positive number"},
		"an unknown @ descriptor":     {"@noon", "", "unrecognized descriptor: @noon"},
		"an unknown zone":             {"@daily", "Europe/Nowhere", "spec.timeZone: unknown time zone Europe/Nowhere"},
		"the operator's zone":         {"@daily", "Local", "Local is the operator's own time zone"},
		"a path as the zone":          {"@daily", "../../etc/passwd", "spec.timeZone:"},
		"a time zone in the schedule": {"TZ=UTC", "", "set the time zone in spec.timeZone"},
		"too frequent":                {"@every 1s", "", "is less than 10s"},
		"a negative interval":         {"@every -1h", "", "is less than 10s"},
		"an invalid interval":         {"@every now", "", `@every: time: invalid duration "now"`},
		"empty":                       {" ", "", "spec.schedule:"},
	} {
		t.Run(name, func(t *testing.T) {
			if _, err := Parse(c.spec, c.zone, created); err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("got %v, want %s", err, c.want)
			}
		})
	}
}

func TestUsualSpellingsWork(t *testing.T) {
	for typed, same := range map[string]string{
		"7 7 7 7 7": "7 7 7 7 0", "0 2 * * 6,7": "0 2 * * 0,6", "0 2 * * 5-7": "0 2 * * 0,5,6", "0 2 * * 0-7": "0 2 * * *",
		"0 2 * * 1-7/2": "0 2 * * 0,1,3,5", "0 2 * * 2-7/2": "0 2 * * 2,4,6", "0 2 * * 7-2": "0 2 * * 0-2", "0 2 * * */7": "0 2 * * 0",
		"0 2 * * SAT-SUN": "0 2 * * 0,6", "0 2 * * sun-sun": "0 2 * * 0", "0 2 * March Sunday,Thurs": "0 2 * 3 0,4", "@Daily": "@daily",
		"@every 1d12h": "@every 36h", "@every 0.5w": "@every 84h",
	} {
		t.Run(typed, func(t *testing.T) {
			got, err := Parse(typed, "", created)
			must(t, err)
			want, err := Parse(same, "", created)
			must(t, err)
			for i, at := 0, created; i < 20; i, at = i+1, want(at) {
				if !got(at).Equal(want(at)) {
					t.Fatalf("runs at %s, want %s", got(at), want(at))
				}
			}
		})
	}
}
