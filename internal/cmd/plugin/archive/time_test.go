package archive

import (
	"fmt"
	"strings"
	"testing"
	"time"
	_ "time/tzdata"
)

func TestTimesAreReadAsPeopleTypeThem(t *testing.T) {
	berlin, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	now := time.Date(2026, 12, 27, 16, 0, 0, 0, berlin)
	for want, texts := range map[string][]string{
		"2026-12-27T15:00:00Z": {"now", " Now\n"},
		"2026-12-27T14:00:00Z": {"an hour ago", "3pm", "1 hr ago"},
		"2026-12-27T13:30:00Z": {
			"90m ago", "90m", "-1h30m", "now-90m", "1.5 hours ago", "1 hour and 30 minutes ago", "5400 seconds ago", "14:30", "2:30 PM",
			"today at 14:30", "13:30 utc", "2026-12-27 14:30", "2026/12/27 14:30:00", "2026-12-27t13:30:00z", "2026-12-27 13:30:00 UTC",
			"2026-12-27T08:30-05:00", "2026-12-27 15:30:00 +0200 EET", "Sun, 27 Dec 2026 14:30:00 +0100", "Sun Dec 27 14:30:00 CET 2026",
			"Sun, 27 Dec 2026 13:30:00 GMT", "@1798378200",
		},
		"2026-12-27T13:30:00.25Z": {"2026-12-27T13:30:00.250Z", "14:30:00,25"},
		"2026-12-26T15:00:00Z":    {"1d ago", "a day ago", "yesterday 16:00"},
		"2026-07-01T22:00:00Z":    {"2026-07-02", "2026-7-2 0:00"},
		"is not a time": {
			"", "ago", "10", "0", "48211", "+10m", "in 10m", "1 month ago", "1 30m ago", "25:00", "2026-02-30", "12/11/2026", "soon",
			"0001-01-01T00:00:00Z", "2026-12-114:30",
		},
		"unknown zone PST":       {"14:30 PST", "Sun Dec 27 14:30:00 PST 2026"},
		"daylight saving change": {"2026-10-25 02:30", "2026-03-29 02:30"},
	} {
		for _, text := range texts {
			if at, err := ParseTime(text, now); !strings.Contains(fmt.Sprint(at.Format(time.RFC3339Nano), err), want) {
				t.Errorf("%q: got %s, %v; want: %s", text, at, err, want)
			}
		}
	}
}
