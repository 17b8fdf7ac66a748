package ui

import (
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
