package etcdversion

import (
	"strings"
	"testing"
)

func version(t *testing.T, s string) Version {
	t.Helper()
	v, ok := Parse(s)
	if !ok {
		t.Fatalf("%q is not a version", s)
	}
	return v
}

// TestWhichVersionChangesArePossible relies on the table Minors. A patch is "too old" below 3.5.32, 3.6.11 and 3.7.2. Members may change to
// such a patch only from an even older one of the same minor version. For unsupported versions, kind is the zero value, SameMinor.
func TestWhichVersionChangesArePossible(t *testing.T) {
	for _, c := range []struct {
		name, from, to string
		memory         bool // members keep their data in memory
		kind           Change
		refused        string // part of the refusal; empty if the change is possible
	}{
		{"nothing changes", "3.6.16", "3.6.16", false, SameMinor, ""},
		{"a newer patch", "3.5.21", "3.5.35", false, SameMinor, ""},
		{"a patch that is newer than the table Minors", "3.6.16", "3.6.99", false, SameMinor, ""},
		{"an older patch", "3.6.16", "3.6.11", false, SameMinor, ""},
		{"a patch too old", "3.6.16", "3.6.0", false, SameMinor, "can change to is 3.6.11: set version to 3.6.18"},
		{"a newer patch that is still too old", "3.6.0", "3.6.4", false, SameMinor, ""},
		{"a patch of an unknown minor version", "3.8.1", "3.8.0", false, SameMinor, ""},
		{"the next minor", "3.5.35", "3.6.16", false, Upgrade, ""},
		{"the next minor, in memory", "3.5.35", "3.6.16", true, Upgrade, ""},
		{"the next minor from the oldest possible patch", "3.5.32", "3.6.16", false, Upgrade, ""},
		{"too old a patch of the next minor", "3.5.35", "3.6.0", false, Upgrade, "set version to 3.6.18"},
		{"3.6 to 3.7", "3.6.11", "3.7.3", false, Upgrade, ""},
		{"3.6 to too old a patch of 3.7", "3.6.16", "3.7.1", false, Upgrade, "set version to 3.7.5"},
		{"two minors up", "3.5.35", "3.7.3", false, Upgrade, "set version to 3.6.18 first"},
		{"two minors up from a patch too old", "3.5.10", "3.7.3", false, Upgrade, "set version to 3.6.18 first"},
		{"another major", "3.7.3", "4.0.0", false, SameMinor, "are 3.5, 3.6 and 3.7"},
		{"an unknown minor version", "3.7.3", "3.8.0", false, SameMinor,
			"etcd 3.8.0 is not supported; the supported versions are 3.5, 3.6 and 3.7"},
		{"an unknown minor version, two steps away", "3.6.16", "3.8.0", false, SameMinor, "and 3.7; the next version after 3.6 is 3.7.5"},
		{"a minor version that is no longer supported", "3.5.35", "3.4.37", false, SameMinor, "etcd 3.4.37 is not supported"},
		{"from an unknown minor version", "3.4.37", "3.5.35", false, SameMinor, "no known path"},
		{"one minor down", "3.6.16", "3.5.35", false, Downgrade, ""},
		{"one minor down to the oldest possible patch", "3.7.3", "3.6.11", false, Downgrade, ""},
		{"one minor down to too old a patch", "3.6.16", "3.5.31", false, Downgrade, "set version to 3.5.37"},
		{"two minors down", "3.7.3", "3.5.35", false, Downgrade, "set version to 3.6.18 first"},
		{"one minor down in memory", "3.7.3", "3.6.16", true, Downgrade, "storage.medium"},
	} {
		t.Run(c.name, func(t *testing.T) {
			path := CheckChange(version(t, c.from), version(t, c.to), c.memory)
			if path.Kind != c.kind || (path.Refusal == "") != (c.refused == "") || !strings.Contains(path.Refusal, c.refused) {
				t.Errorf("%s to %s: %+v, want %v and %q", c.from, c.to, path, c.kind, c.refused)
			}
		})
	}
}

// TestOldPatchesAreUpdatedBeforeAnUpgrade expects that members below 3.5.32 or 3.6.11 first get the newest patch of their minor version.
// That is needed only before an upgrade to the next minor version, not before another patch or a downgrade.
func TestOldPatchesAreUpdatedBeforeAnUpgrade(t *testing.T) {
	for _, c := range []struct{ from, to, first string }{
		{"3.5.10", "3.6.16", "3.5.37"}, {"3.5.31", "3.6.16", "3.5.37"}, {"3.5.32", "3.6.16", ""},
		{"3.6.10", "3.7.3", "3.6.18"}, {"3.6.11", "3.7.3", ""}, {"3.5.10", "3.5.20", ""}, {"3.6.4", "3.5.37", ""},
	} {
		if path := CheckChange(version(t, c.from), version(t, c.to), false); path.First != c.first || path.Refusal != "" {
			t.Errorf("%s to %s: %+v, want %q first", c.from, c.to, path, c.first)
		}
	}
}

// TestSuggestedVersionsLeadToTheGoal follows the suggestions in refusals until the wanted version is reached.
func TestSuggestedVersionsLeadToTheGoal(t *testing.T) {
	for _, from := range []string{"3.5.10", "3.5.35", "3.6.2", "3.6.16", "3.7.3"} {
		for _, r := range Minors {
			here, to := version(t, from), r.Newest()
			for steps := 0; ; steps++ {
				path := CheckChange(here, to, false)
				if path.Refusal == "" {
					break
				}
				_, next, _ := strings.Cut(path.Refusal, "set version to ")
				next, _, _ = strings.Cut(next, " ")
				v, ok := Parse(next)
				if !ok || CheckChange(here, v, false).Refusal != "" || steps > 4 {
					t.Fatalf("%s to %s: the suggestion in %q is not possible", here, to, path.Refusal)
				}
				here = v
			}
		}
	}
}

func TestVersionsAreReadStrictly(t *testing.T) {
	for s, want := range map[string]Version{"3.6.16": {3, 6, 16}, "3.5": {3, 5, 0}, "3.5.0": {3, 5, 0}} {
		if got, ok := Parse(s); !ok || got != want {
			t.Errorf("%s: %v %v", s, got, ok)
		}
	}
	for _, s := range []string{"", "3", "v3.6.1", "3.6.1.2", "3.-6.1", "3.6.x", "not_decided"} {
		if got, ok := Parse(s); ok {
			t.Errorf("%q was read as %v", s, got)
		}
	}
	if !version(t, "3.6.9").Less(version(t, "3.6.10")) || version(t, "3.7.0").Less(version(t, "3.6.16")) {
		t.Error("versions are not ordered by their numbers")
	}
}

func TestOldPatchesAreAdvisedAgainst(t *testing.T) {
	for s, old := range map[string]bool{
		"3.5.36": true, "3.5.37": false, "3.6.17": true, "3.6.18": false, "3.7.4": true, "3.7.5": false, "3.9.0": false,
	} {
		if got := Advice(version(t, s)); (got != "") != old {
			t.Errorf("%s: %q", s, got)
		}
	}
}

func TestAReportedVersionMayHaveASuffix(t *testing.T) {
	for text, want := range map[string]Version{
		"3.6.0-rc.1": {3, 6, 0}, "v3.5.21+vendor": {3, 5, 21}, "3.7": {3, 7, 0}, "not_decided": {}, "": {}, "-3.5": {},
	} {
		if got, ok := ParseReported(text); got != want || ok != (want != Version{}) {
			t.Errorf("%q: got %v, %t", text, got, ok)
		}
	}
}
