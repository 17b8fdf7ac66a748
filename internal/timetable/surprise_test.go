package timetable

import (
	"strings"
	"testing"
	"time"
)

func TestASurpriseDescribesTheRealRuns(t *testing.T) {
	start := time.Date(2026, time.January, 31, 23, 59, 59, 0, time.UTC)
	for _, tc := range []struct {
		spec string
		runs int // in February
		want string
	}{
		{"* 2 * * *", 28 * 60, `"0 2 * * *"`},
		{"* */6 * * *", 28 * 4 * 60, `"0 */6 * * *"`},
		{"*/90 * * * *", 28 * 24, `"@every 90m"`},
		{"0 */48 * * *", 28, `"@every 48h"`},
		{"0 3 1-7 * sun", 10, "either the day or the weekday"},
		{"0 3 */1 * sun", 4, ""},
		{"0 */24 * * *", 28, ""},
		{"* 9-10 * * *", 28 * 120, ""},
		{"0 2 * * *", 28, ""},
		{"@every 48h", 14, ""},
	} {
		next, err := Parse(tc.spec, "", start)
		if err != nil {
			t.Fatal(err)
		}
		runs := 0
		for at := next(start); at.UTC().Month() == time.February; at = next(at) {
			runs++
		}
		if got := Surprise(tc.spec); runs != tc.runs || !strings.Contains(got, tc.want) || (got == "") != (tc.want == "") {
			t.Errorf("%s: got %d runs and %q, want %d and %q", tc.spec, runs, got, tc.runs, tc.want)
		}
	}
}
