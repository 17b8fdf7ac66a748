package compaction

import "testing"

func TestARetentionIsReadAsEtcdReadsIt(t *testing.T) {
	for _, tc := range []struct{ mode, text, want string }{
		{"", "1000", "1000 hours (41 days)"},
		{"periodic", "1", "1 hour"},
		{"", "1.5h", "90 minutes"},
		{"", "90s", "1m30s"},
		{"", "10000000", "2562047 hours (106751 days)"}, // the longest Duration
		{"revision", "1000", "1000 revisions"},
		{"revision", "5m", "300000000000 revisions"},
		{"revision", "0", "none"},
		{"", "00", "none"},
		{"", "0s", "none"},
	} {
		if got, ok := ParseRetention(tc.mode, tc.text); !ok || got.String() != tc.want {
			t.Errorf("%q in mode %q: got %s, %t; want %s", tc.text, tc.mode, got, ok, tc.want)
		}
	}
	for _, text := range []string{"", "1d", "-1", "99999999999h"} {
		if got, ok := ParseRetention("", text); ok {
			t.Errorf("%q was read as %s", text, got)
		}
	}
}
