// Package etcdversion parses and compares etcd versions, and knows the supported versions and the upgrade paths between them.
package etcdversion

import (
	"fmt"
	"strconv"
	"strings"
)

// Version is a version of etcd. In a cluster version, Patch is 0.
type Version struct{ Major, Minor, Patch int }

// New returns the version with these numbers.
func New(major, minor, patch int) Version { return Version{major, minor, patch} }

// Parse reads MAJOR.MINOR.PATCH or MAJOR.MINOR.
func Parse(s string) (Version, bool) {
	parts := strings.Count(s, ".") + 1
	if parts != 2 && parts != 3 {
		return Version{}, false
	}
	var n [3]int
	for i := range n[:parts] {
		part, rest, _ := strings.Cut(s, ".")
		number, err := strconv.Atoi(part)
		if err != nil || number < 0 {
			return Version{}, false
		}
		n[i] = number
		s = rest
	}
	return Version{n[0], n[1], n[2]}, true
}

// ParseReported reads a version that etcd has reported or stored. A custom build may have a suffix, as in 3.6.0-rc.1 or 3.5.21+vendor.
func ParseReported(s string) (Version, bool) {
	if suffix := strings.IndexAny(s, "-+"); suffix >= 0 {
		s = s[:suffix]
	}
	return Parse(strings.TrimPrefix(s, "v"))
}

// IsOlder reports whether a and b are versions, and a is the older one.
func IsOlder(a, b string) bool {
	first, knowsFirst := Parse(a)
	second, knowsSecond := Parse(b)
	return knowsFirst && knowsSecond && first.Less(second)
}

func (v Version) String() string { return fmt.Sprintf("%d.%d.%d", v.Major, v.Minor, v.Patch) }

// MinorString returns the version without its patch, as MAJOR.MINOR.
func (v Version) MinorString() string { return fmt.Sprintf("%d.%d", v.Major, v.Minor) }

// Less reports whether v is older than other.
func (v Version) Less(other Version) bool {
	if v.WithoutPatch() != other.WithoutPatch() {
		return v.LessMinor(other)
	}
	return v.Patch < other.Patch
}

// WithoutPatch returns the first version of the minor version.
func (v Version) WithoutPatch() Version { return Version{Major: v.Major, Minor: v.Minor} }

// LessMinor reports whether v has an older minor version than other.
func (v Version) LessMinor(other Version) bool {
	return v.Major < other.Major || (v.Major == other.Major && v.Minor < other.Minor)
}

// IsOfMinor reports whether version has this minor version. It is false if version is empty or invalid.
func IsOfMinor(version string, minor Version) bool {
	v, ok := Parse(version)
	return ok && v.WithoutPatch() == minor.WithoutPatch()
}

// Minor describes a supported minor version of etcd.
type Minor struct {
	Of Version
	// NewestPatch is the newest patch that existed when this table was written. Newer ones are accepted, too.
	NewestPatch int
	// AdvisedPatch is the first patch with the fixes of all known security issues, data losses and failed upgrades. One bug remains in 3.5
	// and 3.6: a transaction that writes, and also reads at a compacted revision, fails on one member and is applied by the others.
	AdvisedPatch int
	// MinimumPatch is the oldest patch that members can change to, unless they run an even older patch of this minor version. It is also
	// the oldest patch from which they can be upgraded to the next minor version: members with an older one get NewestPatch first.
	MinimumPatch int
}

// Minors are the supported minor versions, from the oldest to the newest. etcd is upgraded and downgraded by one of them at a time.
var Minors = []Minor{
	{Of: Version{Major: 3, Minor: 5}, NewestPatch: 37, AdvisedPatch: 37, MinimumPatch: 32},
	{Of: Version{Major: 3, Minor: 6}, NewestPatch: 18, AdvisedPatch: 18, MinimumPatch: 11},
	{Of: Version{Major: 3, Minor: 7}, NewestPatch: 5, AdvisedPatch: 5, MinimumPatch: 2},
}

// CrashesOnLogOf reports whether v crashes on WAL entries that the minor version writer has written. Such entries remain until the cluster
// has written 10000 more. Clusters that never ran writer can still use v.
func (v Version) CrashesOnLogOf(writer string) bool {
	return IsOfMinor(writer, Version{3, 5, 0}) && v.WithoutPatch() == Version{3, 7, 0} && v.Patch < 4
}

// FindMinor returns the index in Minors of the minor version of v, if that is supported.
func FindMinor(v Version) (int, bool) {
	for i, r := range Minors {
		if r.Of == v.WithoutPatch() {
			return i, true
		}
	}
	return -1, false
}

// Newest returns the newest known patch of a minor version.
func (r Minor) Newest() Version { return Version{r.Of.Major, r.Of.Minor, r.NewestPatch} }

// Newest returns the newest known version.
func Newest() string { return Minors[len(Minors)-1].Newest().String() }

func supportedMinors() string {
	names := make([]string, len(Minors))
	for i, r := range Minors {
		names[i] = r.Of.MinorString()
	}
	return strings.Join(names[:len(names)-1], ", ") + " and " + names[len(names)-1]
}

// Change is the kind of a change of the version.
type Change int

// The kinds of changes.
const (
	// SameMinor: at most the patch changes.
	SameMinor Change = iota
	// Upgrade: to the next minor version.
	Upgrade
	// Downgrade: to the previous minor version.
	Downgrade
)

// Path says whether a cluster can change from one version to another.
type Path struct {
	Kind    Change
	Refusal string // why it cannot, with the next version that it can change to; empty if it can
	First   string // patch of the current minor version that members need first; empty if they need none
}

// CheckChange decides whether a cluster whose members all run one version can change to another one. If memory is true, members keep
// their data in memory.
func CheckChange(from, to Version, memory bool) Path {
	if from.WithoutPatch() == to.WithoutPatch() {
		if to.Less(from) {
			return Path{Refusal: patchObstacle(to)}
		}
		return Path{}
	}
	target, known := FindMinor(to)
	if !known {
		return Path{Refusal: fmt.Sprintf("etcd %s is not supported; the supported versions are %s%s", to, supportedMinors(),
			nextStepTowards(from, to))}
	}
	start, known := FindMinor(from)
	switch {
	case !known:
		return Path{Refusal: fmt.Sprintf(
			"members run the unsupported etcd %s, so there is no known path to %s", from, to)}
	case target > start:
		return upgradePath(start, target, from, to)
	}
	return downgradePath(start, target, from, to, memory)
}

// patchObstacle returns an explanation if the patch of v is too old for members to change to. It returns an empty string if the patch is
// new enough, or if the minor version is unknown.
func patchObstacle(v Version) string {
	i, known := FindMinor(v)
	if !known || v.Patch >= Minors[i].MinimumPatch {
		return ""
	}
	return fmt.Sprintf("the oldest patch release of etcd %s that members can change to is %s.%d: set version to %s",
		v.MinorString(), v.MinorString(), Minors[i].MinimumPatch, Minors[i].Newest())
}

// nextStepTowards names the next known version on the way to an unknown one, to be appended to a message.
func nextStepTowards(from, to Version) string {
	start, known := FindMinor(from)
	if !known || start+1 == len(Minors) || !from.LessMinor(to) {
		return ""
	}
	return fmt.Sprintf("; the next version after %s is %s", from.MinorString(), Minors[start+1].Newest())
}

func upgradePath(start, target int, from, to Version) Path {
	path := Path{Kind: Upgrade}
	switch here, next := Minors[start], Minors[start+1]; {
	case target > start+1:
		path.Refusal = fmt.Sprintf("etcd is upgraded one minor version at a time, and %s to %s takes %d steps: "+
			"set version to %s first", from.MinorString(), to.MinorString(), target-start, next.Newest())
	case patchObstacle(to) != "":
		path.Refusal = patchObstacle(to)
	case from.Patch < here.MinimumPatch:
		path.First = here.Newest().String()
	}
	return path
}

func downgradePath(start, target int, from, to Version, memory bool) Path {
	path := Path{Kind: Downgrade}
	switch before := Minors[start-1]; {
	case target < start-1:
		path.Refusal = fmt.Sprintf("etcd is downgraded one minor version at a time, and %s to %s takes %d steps: "+
			"set version to %s first", from.MinorString(), to.MinorString(), start-target, before.Newest())
	case patchObstacle(to) != "":
		path.Refusal = patchObstacle(to)
	case memory:
		path.Refusal = fmt.Sprintf("an in-memory cluster cannot be downgraded: its members would have to be replaced, "+
			"and no member can join during a downgrade; set version back to %s and storage.medium to \"\", then downgrade", from)
	}
	return path
}

// Advice returns a warning if v is older than the advised patch of its minor version, and otherwise an empty string.
func Advice(v Version) string {
	i, known := FindMinor(v)
	if !known || v.Patch >= Minors[i].AdvisedPatch {
		return ""
	}
	return fmt.Sprintf("etcd %s lacks important fixes: the first version with all of them is %s.%d",
		v, v.MinorString(), Minors[i].AdvisedPatch)
}

// MinorOf returns MAJOR.MINOR of a version.
func MinorOf(version string) string {
	v, ok := ParseReported(version)
	if !ok {
		return ""
	}
	return v.MinorString()
}

// IsOlder35 reports whether version is etcd 3.5.x with x below patch.
func IsOlder35(version string, patch int) bool {
	v, ok := ParseReported(version)
	return ok && v.Major == 3 && v.Minor == 5 && v.Patch < patch
}
