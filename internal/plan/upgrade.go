package plan

import (
	"fmt"
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/pass"
)

// Versions are the observed versions of the members and of the cluster, as their sources report them. An unknown version is empty.
type Versions struct {
	Wanted         string          // version that the spec asks for
	LastCommon     string          // last version that all members had, as recorded in status
	Failed         bool            // a member failed to start with the settings of the spec
	Cluster        string          // cluster version of etcd, as last reported by a member; an older etcd does not start
	OldestCluster  string          // lowest cluster version so far, as recorded in status
	NeedsNewerEtcd bool            // with LastCommon, a member cannot read its own data any more
	Members        []MemberVersion // members that are not leaving

	Downgrade Downgrade // current downgrade, as recorded in status
	Enabled   Answer    // whether a downgrade is enabled in etcd

	// The following fields are only set while the spec asks for another minor version.

	ShortLived      string  // certificates that expire soon, for messages; empty if none do
	Compared        Verdict // result of a recent comparison of the data of all voters
	FullestDB       int     // usage of the fullest database, in percent of its quota
	UpgradeSnapshot UpgradeSnapshot
}

// MemberVersion contains the versions of one member.
type MemberVersion struct {
	Name              string
	Given             string // version in its EtcdMember
	KeepsUntilDeleted string // version of its Pod, if it gets Given only when a person deletes that Pod; otherwise empty
	Runs              string // version that its etcd reports
	Storage           string // version of its data format; etcd 3.5 does not report it
}

// Answer is a yes or no that may be unknown.
type Answer int

// The answers.
const (
	Unknown Answer = iota
	Yes
	No
)

// DowngradePhase is the phase of a downgrade.
type DowngradePhase string

// The phases of a downgrade, with the same values as in package v1alpha2.
const (
	// Enabling: the downgrade is enabled in etcd, and every member converts its data for the older version.
	Enabling DowngradePhase = "Enabling"
	// Lowering: members restart with the older version.
	Lowering DowngradePhase = "Lowering"
	// Cancelling: the downgrade is cancelled in etcd, and members return to the newer version.
	Cancelling DowngradePhase = "Cancelling"
)

// Downgrade is a downgrade that has begun.
type Downgrade struct {
	Target string // MAJOR.MINOR; empty if there is no downgrade
	Phase  DowngradePhase
}

// UpgradeSnapshot is the snapshot that is taken before the minor version changes.
type UpgradeSnapshot struct {
	Wanted    bool          // a destination is known
	Taken     string        // name of a complete and recent one
	Taking    string        // name of one in progress
	TakingFor time.Duration // time since that one was created
	Progress  string        // progress of that one, or its obstacle
	Failed    string        // why the last one failed; it is retried after a while
}

// VersionTarget says which settings members get now.
type VersionTarget int

// The targets.
const (
	// TargetSpec: the settings of the spec.
	TargetSpec VersionTarget = iota
	// TargetSpecWithoutVersion: the settings of the spec, except the version, which has to wait.
	TargetSpecWithoutVersion
	// TargetCurrent: members keep their settings. The version is expected to change soon, and the other settings change with it.
	TargetCurrent
	// TargetLastCommon: the last settings that all members had (a rollback).
	TargetLastCommon
)

// Route says which settings members get now, and why these are not yet those of the spec.
type Route struct {
	Target    VersionTarget
	NoWayBack bool // a rollback to the last common settings is impossible; the settings of the newest member replace them
	Kind      VersionChange
	Refusal   string // why the version is impossible, with the next possible one; empty if it is possible
	Pending   bool   // the version is possible, but the change has not begun
	First     string // patch that members get before the next minor version; empty if they keep theirs until then
}

// ChooseRoute decides which settings members get now. They never get a version that the cluster cannot change to, and they get another
// minor version only when all checks pass. Until then, existing and new members have the previous version.
func ChooseRoute(c Cluster) Route {
	v := c.Versions
	low, high, known := v.givenRange()
	if !known || !c.isFormed() {
		return Route{}
	}
	r := v.chooseRoute(c, low, high)
	base, recorded := ParseVersion(v.LastCommon)
	r.NoWayBack = !recorded || v.needsNewerEtcd() || !v.Failed && base.LessMinor(low)
	return r
}

func (v Versions) chooseRoute(c Cluster, low, high Version) Route {
	wanted, ok := ParseVersion(v.Wanted)
	base, oldest := v.lastCommonVersion(low), v.OldestUsable()
	switch {
	case !ok:
		return Route{Target: TargetSpecWithoutVersion, Refusal: fmt.Sprintf("%q is not a version of etcd", v.Wanted)}
	case high.LessMinor(oldest):
		return routeForNewerData(wanted, oldest)
	case v.Failed && (!v.needsNewerEtcd() || !base.LessMinor(wanted)):
		return Route{Target: TargetLastCommon}
	case v.KnownCrash() != "":
		return Route{Target: TargetSpecWithoutVersion, Kind: CheckVersionChange(low, wanted, false).Kind, Refusal: v.KnownCrash()}
	case low.withoutPatch() != high.withoutPatch():
		return v.routeWhileMixed(wanted, base, low, high, c.InMemory)
	case wanted.LessMinor(high) && base.LessMinor(high): // the last upgrade has to be recorded before a downgrade begins
		return Route{Target: TargetSpecWithoutVersion, Kind: DowngradeToMinor, Pending: true}
	}
	return v.routeToStart(c, wanted, low)
}

// KnownCrash explains why members could crash with the wanted version, or returns an empty string. It does not hold up a change that has
// begun, and leaves changes that are impossible anyway to CheckVersionChange.
func (v Versions) KnownCrash() string {
	wanted, _ := ParseVersion(v.Wanted)
	low, high, known := v.givenRange()
	if !known || !wanted.crashesOnLogOf(v.OldestCluster) || high.crashesOnLogOf(v.OldestCluster) || low.crashesOnLogOf(v.OldestCluster) ||
		CheckVersionChange(low, wanted, false).Refusal != "" {
		return ""
	}
	i, _ := minorOf(wanted)
	return fmt.Sprintf("etcd %s crashes on log entries of etcd %s, which this cluster has run: set version to %s",
		wanted, v.OldestCluster, Minors[i].Newest())
}

// OldestSoFar returns the next value of OldestCluster.
func (v Versions) OldestSoFar() string {
	oldest, recorded := ParseVersion(v.OldestCluster)
	if now, known := ParseVersion(v.Cluster); known && !now.LessMinor(Minors[0].Of) && (!recorded || now.LessMinor(oldest)) {
		return now.MinorString() // etcd reports 3.0 until the members have agreed on a version
	}
	return v.OldestCluster
}

// routeForNewerData returns the route if the data is newer than the version of every member, so that none can start. Only the minor
// version of the data works, so members get it without any checks.
func routeForNewerData(wanted, oldest Version) Route {
	if wanted.withoutPatch() == oldest {
		return Route{Kind: Upgrade}
	}
	next := oldest.MinorString()
	if i, known := minorOf(oldest); known {
		next = Minors[i].Newest().String()
	}
	return Route{Target: TargetSpecWithoutVersion, Kind: Upgrade, Refusal: fmt.Sprintf("the data of the members has the format of etcd %s, "+
		"which older versions cannot read: set version to %s first", oldest.MinorString(), next)}
}

// routeToStart returns the route while no member has another minor version yet.
func (v Versions) routeToStart(c Cluster, wanted, low Version) Route {
	way := CheckVersionChange(low, wanted, c.InMemory)
	switch first := v.patchBefore(wanted); {
	case way.Refusal != "":
		return Route{Target: TargetSpecWithoutVersion, Kind: way.Kind, Refusal: way.Refusal}
	case first != "":
		return Route{Target: TargetSpecWithoutVersion, Kind: way.Kind, Pending: true, First: first}
	case way.Kind == SameMinor,
		way.Kind == Upgrade && v.Downgrade.Target == "" && allOK(Preflight(c)),
		way.Kind == DowngradeToMinor && v.Downgrade == (Downgrade{wanted.MinorString(), Lowering}):
		return Route{Kind: way.Kind}
	case v.Downgrade.Target == "" && (needsPeople(Preflight(c)) || takesLong(c)):
		return Route{Target: TargetSpecWithoutVersion, Kind: way.Kind, Pending: true}
	}
	return Route{Target: TargetCurrent, Kind: way.Kind, Pending: true}
}

// patchBefore returns the patch that members need before they can be upgraded to the wanted minor version, or an empty string. It keeps
// returning that patch until the status records it, because members would otherwise go back to the recorded, older patch.
func (v Versions) patchBefore(wanted Version) string {
	low, high, known := v.givenRange()
	if !known || low.withoutPatch() != high.withoutPatch() {
		return ""
	}
	from := low
	if base := v.lastCommonVersion(low); base.Less(low) && base.withoutPatch() == low.withoutPatch() {
		from = base
	}
	first := CheckVersionChange(from, wanted, false).First
	if first != "" && CheckVersionChange(high, wanted, false).First == "" {
		return high.String() // a member has a patch that is new enough
	}
	return first
}

// lastCommonVersion returns the recorded version that all members had last. Without a record, it returns the lowest version of a member.
func (v Versions) lastCommonVersion(low Version) Version {
	if base, recorded := ParseVersion(v.LastCommon); recorded {
		return base
	}
	return low
}

// OldestUsable returns the oldest minor version of etcd that can start with the data of the members. It is zero if unknown.
func (v Versions) OldestUsable() Version {
	cluster, _ := ParseVersion(v.Cluster)
	base, _ := ParseVersion(v.LastCommon)
	if i, known := minorOf(base); known && i+1 < len(Minors) && v.NeedsNewerEtcd && !base.LessMinor(cluster) {
		return Minors[i+1].Of
	}
	return cluster.withoutPatch()
}

// needsNewerEtcd reports whether the version that all members had last (LastCommon) can no longer read their data.
func (v Versions) needsNewerEtcd() bool {
	base, recorded := ParseVersion(v.LastCommon)
	return recorded && base.LessMinor(v.OldestUsable())
}

// routeWhileMixed returns the route while members have two minor versions.
func (v Versions) routeWhileMixed(wanted, base, low, high Version, memory bool) Route {
	kind := Upgrade
	if base.withoutPatch() == high.withoutPatch() {
		kind = DowngradeToMinor
	}
	toLow, toHigh := wanted.withoutPatch() == low.withoutPatch(), wanted.withoutPatch() == high.withoutPatch()
	lowering := v.Downgrade == Downgrade{low.MinorString(), Lowering}
	switch {
	case toLow && (lowering || kind == Upgrade && v.Downgrade.Target == ""), toHigh && v.Downgrade.Target == "":
		return Route{Kind: kind}
	case toLow || v.Downgrade.Target != "":
		return Route{Target: TargetCurrent, Kind: kind, Pending: true}
	}
	return Route{Target: TargetSpecWithoutVersion, Kind: kind, Refusal: CheckVersionChange(base, wanted, memory).Refusal}
}

// givenRange returns the lowest and the highest version that members have, or that their outdated Pods still run. It returns false if there
// are none.
func (v Versions) givenRange() (low, high Version, known bool) {
	for _, m := range v.Members {
		for _, text := range []string{m.Given, m.KeepsUntilDeleted} {
			version, ok := ParseVersion(text)
			if !ok {
				continue
			}
			if !known || version.Less(low) {
				low = version
			}
			if !known || high.Less(version) {
				high = version
			}
			known = true
		}
	}
	return low, high, known
}

// isOfMinor reports whether version has this minor version. It is false if version is empty or invalid.
func isOfMinor(version string, minor Version) bool {
	v, ok := ParseVersion(version)
	return ok && v.withoutPatch() == minor.withoutPatch()
}

// awaitClusterVersion waits for etcd after the last member has got another minor version. Within some seconds, etcd agrees on the new
// cluster version and converts the databases.
func awaitClusterVersion(c Cluster) (Decision, bool) {
	v := c.Versions
	low, high, known := v.givenRange()
	if !known || low.withoutPatch() != high.withoutPatch() || v.LastCommon == "" || isOfMinor(v.LastCommon, low) || v.Downgrade.Target != "" {
		return noDecision()
	}
	if !isOfMinor(v.Cluster, low) {
		return waitFor("AwaitingClusterVersion", fmt.Sprintf("all members run etcd %s; waiting until the cluster version is %s, too",
			low.MinorString(), low.MinorString()), pass.RetryDelay)
	}
	if behind := v.memberNotOnStorage(low); behind != "" {
		return waitFor("AwaitingClusterVersion", fmt.Sprintf("all members run etcd %s; waiting until the data of %s has that version, too",
			low.MinorString(), behind), pass.RetryDelay)
	}
	return noDecision()
}

// runningOn returns the version that a member runs, or false if it is unknown.
func (v Versions) runningOn(member string) (Version, bool) {
	i := slices.IndexFunc(v.Members, func(m MemberVersion) bool { return m.Name == member })
	if i < 0 {
		return Version{}, false
	}
	return ParseVersion(v.Members[i].Runs)
}

// addsOnlyToWhole reports whether any member runs an etcd that adds a member only while all voters are up (etcd: mayAddMember before 3.5.30
// and 3.6.11). Later versions need only a majority.
func (v Versions) addsOnlyToWhole() bool {
	return slices.ContainsFunc(v.Members, func(m MemberVersion) bool {
		runs, known := ParseVersion(m.Runs)
		return known && (runs.Less(Version{3, 5, 30}) || !runs.LessMinor(Version{Major: 3, Minor: 6}) && runs.Less(Version{3, 6, 11}))
	})
}

// memberNotOnStorage returns the name of a member whose data is not known to have the format of this minor version, or an empty string.
// etcd 3.5 does not report the format, so a member that runs 3.5 counts as having the format of 3.5.
func (v Versions) memberNotOnStorage(minor Version) string {
	for _, m := range v.Members {
		runs, ok := ParseVersion(m.Runs)
		isOldest := runs.withoutPatch() == Minors[0].Of && runs.withoutPatch() == minor.withoutPatch()
		if !ok || !isOfMinor(m.Storage, minor) && (m.Storage != "" || !isOldest) {
			return m.Name
		}
	}
	return ""
}

// reportRefusedVersion reports a version that the cluster cannot change to. It comes late among the rules, because such a version stops no
// other step.
func reportRefusedVersion(c Cluster) (Decision, bool) {
	if r := ChooseRoute(c); r.Refusal != "" {
		return stall("VersionRefused", r.Refusal)
	}
	return noDecision()
}
