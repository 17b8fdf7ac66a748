package ui

import (
	"strings"
	"testing"
	"time"
)

func TestProgressBar(t *testing.T) {
	const mib = 1 << 20
	for want, got := range map[string]string{
		"[######------------------]  25%  100 MiB of 400 MiB  50 MiB/s  6s left": Bar(100*mib, 400*mib, 2*time.Second),
		"[########################] 100%  400 MiB of 400 MiB  100 MiB/s":         Bar(400*mib, 400*mib, 4*time.Second),
		"[------------------------]   0%  0 B of 400 MiB  -":                     Bar(0, 400*mib, 0),
		"3 MiB  3 MiB/s": Bar(3*mib, 0, time.Second),
	} {
		if got != want {
			t.Errorf("shows %q, want %q", got, want)
		}
	}
}

func TestOnlyALongCountIsPrintedAndRarely(t *testing.T) {
	var out strings.Builder
	now := time.Now()
	count := NewProgress(&out).Count("Reading keys", func() time.Time { return now })
	for second := range int64(15) {
		count(second*1000, 20_000)
		now = now.Add(time.Second)
	}
	if want := "Reading keys: " + Number(2000) + " of " + Number(20_000) + "\n"; !strings.HasPrefix(out.String(), want) ||
		strings.Count(out.String(), "\n") != 2 {
		t.Errorf("got %q", out.String())
	}
}
