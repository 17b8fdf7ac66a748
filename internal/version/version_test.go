package version

import (
	"runtime/debug"
	"testing"
)

func TestVersionOfBuilds(t *testing.T) {
	revision := []debug.BuildSetting{{Key: "vcs.revision", Value: "0123456789abcdef"}, {Key: "vcs.time", Value: "2026-12-22T10:00:00Z"}}
	for _, tc := range []struct {
		claim, version string
		settings       []debug.BuildSetting
		want           string
	}{
		{"go install knows the version", "v1.2.3", nil, "1.2.3"},
		{"go build in a checkout knows the commit", "v0.0.0-20261222-0123456789ab", revision, "dev (commit 0123456, 2026-12-22T10:00:00Z)"},
		{"go build in a checkout with changes adds -dirty", "v0.0.0-20261222-0123456789ab+dirty",
			append(revision, debug.BuildSetting{Key: "vcs.modified", Value: "true"}), "dev (commit 0123456-dirty, 2026-12-22T10:00:00Z)"},
		{"a build without version and commit is dev", "", nil, "dev"},
	} {
		info := &debug.BuildInfo{Main: debug.Module{Version: tc.version}, Settings: tc.settings}
		if got := fromGo(info).String(); got != tc.want {
			t.Errorf("%s: got %q, want %q", tc.claim, got, tc.want)
		}
	}
}
