// Package version says what a program was built from.
package version

import (
	"fmt"
	"runtime/debug"
	"strings"
)

// A release sets these with the linker (hack/release.sh).
var version, commit, date string

// dirty is the suffix of Commit if the checkout had uncommitted changes.
const dirty = "-dirty"

// Build is what the program was built from. Commit and Date are empty if Go does not know them.
type Build struct {
	// Version is that of the release, for example 1.0.0, or "dev".
	Version string
	// Commit is the Git commit, and Date its time in UTC, as 2026-12-22T10:00:00Z. If files had changed since, Commit ends with "-dirty".
	Commit, Date string
}

// Get returns what this program was built from. If it is not a release build, Get uses what Go has recorded: the
// version after "go install", or the commit after "go build" in a checkout.
func Get() Build {
	if version != "" {
		return Build{Version: version, Commit: commit, Date: date}
	}
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return Build{Version: "dev"}
	}
	return fromGo(info)
}

func fromGo(info *debug.BuildInfo) Build {
	b := Build{Version: strings.TrimPrefix(info.Main.Version, "v")}
	modified := false
	for _, setting := range info.Settings {
		switch setting.Key {
		case "vcs.revision":
			b.Commit = setting.Value
		case "vcs.time":
			b.Date = setting.Value
		case "vcs.modified":
			modified = setting.Value == "true"
		}
	}
	if modified {
		b.Commit += dirty
	}
	if b.Version == "" || b.Version == "(devel)" || b.Commit != "" { // in a checkout, Go makes up a version from the commit
		b.Version = "dev"
	}
	return b
}

// String returns for example "1.0.0 (commit 0a1b2c3, 2026-12-22T10:00:00Z)".
func (b Build) String() string {
	if b.Commit == "" {
		return b.Version
	}
	commit, changed := strings.CutSuffix(b.Commit, dirty)
	commit = fmt.Sprintf("%.7s", commit)
	if changed {
		commit += dirty
	}
	return fmt.Sprintf("%s (commit %s, %s)", b.Version, commit, b.Date)
}
