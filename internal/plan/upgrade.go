package plan

import (
	"fmt"
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// Versions are the observed versions of the members and of the cluster, as their sources report them. An unknown version is empty.
type Versions struct {
	Wanted         string          // version that the spec asks for
	LastCommon     string          // last version that all members had, as recorded in status
	Failed         bool            // a member failed to start with the settings in the spec
	Cluster        string          // cluster version of etcd, as last reported by a member; an older etcd does not start
	OldestCluster  string          // lowest cluster version so far, as recorded in status
	NeedsNewerEtcd bool            // with LastCommon, a member cannot read its own data any more
	Members        []MemberVersion // members that are not leaving

	Downgrade Downgrade // current downgrade, as recorded in status
	Enabled   Tristate  // whether a downgrade is enabled in etcd
	Withheld  WithheldDowngrade

	// The following fields are only set while the spec asks for another minor version.

	ListedPatch     string    // newest patch of the members' minor version in the list of images; empty if it has none
	ShortLived      string    // certificates that expire soon, for messages; empty if none do
	Compared        Condition // result of a recent comparison of the data of all voters
	FullestDB       int       // usage of the fullest database, in percent of its quota
	UpgradeSnapshot UpgradeSnapshot
}

// MemberVersion contains the versions of one member.
type MemberVersion struct {
	Name              string
	Given             string // version in its EtcdMember
	KeepsUntilDeleted string // version of its Pod, if it gets Given only when a user deletes that Pod; otherwise empty
	Runs              string // version that its etcd reports
	Storage           string // version of its data format; etcd 3.5 does not report it
}

// Tristate is a yes or no that may be unknown.
type Tristate int

// The values of Tristate.
const (
	Unknown Tristate = iota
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

// WithheldDowngrade is an older minor version in the spec that lacks consent. Versions.Wanted has the members' version meanwhile.
type WithheldDowngrade struct {
	Version string // empty if there is none
	Consent string // the annotation that would allow it, as NAME=VALUE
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
	// TargetSpec: the settings in the spec.
	TargetSpec VersionTarget = iota
	// TargetSpecWithoutVersion: the settings in the spec, except the version, which has to wait.
	TargetSpecWithoutVersion
	// TargetCurrent: members keep their settings. The version is expected to change soon, and the other settings change with it.
	TargetCurrent
	// TargetLastCommon: the last settings that all members had (a rollback).
	TargetLastCommon
)

// RolloutTarget says which settings members get now, and why they differ from the spec.
type RolloutTarget struct {
	Settings       VersionTarget
	CannotRollBack bool // a rollback to the last common settings is impossible; the settings of the newest member replace them
	Kind           etcdversion.Change
	Refusal        string // why the version is impossible, with the next possible one; empty if it is possible
	Pending        bool   // the version is possible, but the change has not begun
	First          string // patch that members get before the next minor version; empty if they keep theirs until then
}

// ChooseRolloutTarget decides which settings members get now. They never get a version that the cluster cannot change to, and they get
// another minor version only when all checks pass. Until then, existing and new members have the previous version.
func ChooseRolloutTarget(c Cluster) RolloutTarget {
	v := c.Versions
	low, high, known := v.givenRange()
	if !known || !c.isFormed() {
		return RolloutTarget{}
	}
	r := v.chooseTarget(c, low, high)
	base, recorded := etcdversion.Parse(v.LastCommon)
	r.CannotRollBack = !recorded || v.needsNewerEtcd() || (!v.Failed && base.LessMinor(low))
	return r
}

func (v Versions) chooseTarget(c Cluster, low, high etcdversion.Version) RolloutTarget {
	wanted, ok := etcdversion.Parse(v.Wanted)
	base := v.lastCommonVersion(low)
	oldest := v.OldestUsable()
	switch {
	case !ok:
		return RolloutTarget{Settings: TargetSpecWithoutVersion, Refusal: fmt.Sprintf("%q is not a version of etcd", v.Wanted)}
	case high.LessMinor(oldest):
		return targetForNewerData(wanted, oldest)
	case v.Failed && (!v.needsNewerEtcd() || !base.LessMinor(wanted)):
		return RolloutTarget{Settings: TargetLastCommon}
	case v.KnownCrash() != "":
		return RolloutTarget{Settings: TargetSpecWithoutVersion, Kind: etcdversion.CheckChange(low, wanted, false).Kind, Refusal: v.KnownCrash()}
	case low.WithoutPatch() != high.WithoutPatch():
		return v.targetWhileMixed(wanted, base, low, high, c.InMemory)
	case wanted.LessMinor(high) && base.LessMinor(high): // the last upgrade has to be recorded before a downgrade begins
		return RolloutTarget{Settings: TargetSpecWithoutVersion, Kind: etcdversion.Downgrade, Pending: true}
	}
	return v.targetBeforeChange(c, wanted, low)
}

// KnownCrash explains why members could crash with the desired version, or returns an empty string. It does not block a change in progress,
// and leaves changes that are impossible anyway to etcdversion.CheckChange.
func (v Versions) KnownCrash() string {
	wanted, _ := etcdversion.Parse(v.Wanted)
	low, high, known := v.givenRange()
	if !known || !wanted.CrashesOnLogOf(v.OldestCluster) {
		return ""
	}
	hasBegun := high.CrashesOnLogOf(v.OldestCluster) || low.CrashesOnLogOf(v.OldestCluster)
	if hasBegun || etcdversion.CheckChange(low, wanted, false).Refusal != "" {
		return ""
	}
	i, _ := etcdversion.FindMinor(wanted)
	return fmt.Sprintf("etcd %s crashes on WAL entries written by etcd %s, which this cluster has run: set version to %s",
		wanted, v.OldestCluster, etcdversion.Minors[i].Newest())
}

// OldestSoFar returns the next value of OldestCluster.
func (v Versions) OldestSoFar() string {
	oldest, recorded := etcdversion.Parse(v.OldestCluster)
	now, known := etcdversion.Parse(v.Cluster)
	isAgreed := known && !now.LessMinor(etcdversion.Minors[0].Of) // etcd reports 3.0 until the members have agreed on a version
	if isAgreed && (!recorded || now.LessMinor(oldest)) {
		return now.MinorString()
	}
	return v.OldestCluster
}

// targetForNewerData returns the rollout target if the data is newer than the version of every member, so that none can start. Only the
// minor version of the data works, so members get it without any checks.
func targetForNewerData(wanted, oldest etcdversion.Version) RolloutTarget {
	if wanted.WithoutPatch() == oldest {
		return RolloutTarget{Kind: etcdversion.Upgrade}
	}
	next := oldest.MinorString()
	if i, known := etcdversion.FindMinor(oldest); known {
		next = etcdversion.Minors[i].Newest().String()
	}
	refusal := fmt.Sprintf("the members' data has the storage format of etcd %s, which older versions cannot read: set version to %s first",
		oldest.MinorString(), next)
	return RolloutTarget{Settings: TargetSpecWithoutVersion, Kind: etcdversion.Upgrade, Refusal: refusal}
}

// targetBeforeChange returns the rollout target while no member has another minor version yet.
func (v Versions) targetBeforeChange(c Cluster, wanted, low etcdversion.Version) RolloutTarget {
	way := etcdversion.CheckChange(low, wanted, c.InMemory)
	switch first := v.patchBefore(wanted); {
	case way.Refusal != "":
		return RolloutTarget{Settings: TargetSpecWithoutVersion, Kind: way.Kind, Refusal: way.Refusal}
	case first != "":
		return RolloutTarget{Settings: TargetSpecWithoutVersion, Kind: way.Kind, Pending: true, First: first}
	case way.Kind == etcdversion.SameMinor,
		way.Kind == etcdversion.Upgrade && v.Downgrade.Target == "" && allOK(Preflight(c)),
		way.Kind == etcdversion.Downgrade && v.Downgrade == (Downgrade{wanted.MinorString(), Lowering}):
		return RolloutTarget{Kind: way.Kind}
	case v.Downgrade.Target == "" && (needsManualAction(Preflight(c)) || takesLong(c)):
		return RolloutTarget{Settings: TargetSpecWithoutVersion, Kind: way.Kind, Pending: true}
	}
	return RolloutTarget{Settings: TargetCurrent, Kind: way.Kind, Pending: true}
}

// patchBefore returns the patch that members need before they can be upgraded to the desired minor version, or an empty string. It keeps
// returning that patch until the status records it, because members would otherwise go back to the recorded, older patch.
func (v Versions) patchBefore(wanted etcdversion.Version) string {
	low, high, known := v.givenRange()
	if !known || low.WithoutPatch() != high.WithoutPatch() {
		return ""
	}
	from := low
	if base := v.lastCommonVersion(low); base.Less(low) && base.WithoutPatch() == low.WithoutPatch() {
		from = base
	}
	first := etcdversion.CheckChange(from, wanted, false).First
	if first != "" && etcdversion.CheckChange(high, wanted, false).First == "" {
		return high.String() // a member has a patch that is new enough
	}
	listed, _ := etcdversion.Parse(v.ListedPatch)
	if etcdversion.IsOfMinor(first, listed) && etcdversion.CheckChange(listed, wanted, false).First == "" {
		return v.ListedPatch
	}
	return first
}

// lastCommonVersion returns the recorded version that all members had last. Without a record, it returns the lowest version of a member.
func (v Versions) lastCommonVersion(low etcdversion.Version) etcdversion.Version {
	if base, recorded := etcdversion.Parse(v.LastCommon); recorded {
		return base
	}
	return low
}

// OldestUsable returns the oldest minor version of etcd that can start with the data of the members. It is zero if unknown.
func (v Versions) OldestUsable() etcdversion.Version {
	cluster, _ := etcdversion.Parse(v.Cluster)
	base, _ := etcdversion.Parse(v.LastCommon)
	if i, known := etcdversion.FindMinor(base); known && i+1 < len(etcdversion.Minors) && v.NeedsNewerEtcd && !base.LessMinor(cluster) {
		return etcdversion.Minors[i+1].Of
	}
	return cluster.WithoutPatch()
}

// needsNewerEtcd reports whether the version that all members had last (LastCommon) can no longer read their data.
func (v Versions) needsNewerEtcd() bool {
	base, recorded := etcdversion.Parse(v.LastCommon)
	return recorded && base.LessMinor(v.OldestUsable())
}

// targetWhileMixed returns the rollout target while members have two minor versions.
func (v Versions) targetWhileMixed(wanted, base, low, high etcdversion.Version, memory bool) RolloutTarget {
	kind := etcdversion.Upgrade
	if base.WithoutPatch() == high.WithoutPatch() {
		kind = etcdversion.Downgrade
	}
	toLow := wanted.WithoutPatch() == low.WithoutPatch()
	toHigh := wanted.WithoutPatch() == high.WithoutPatch()
	lowering := v.Downgrade == Downgrade{low.MinorString(), Lowering}
	revertsUpgrade := kind == etcdversion.Upgrade && v.Downgrade.Target == ""
	switch {
	case toLow && (lowering || revertsUpgrade), toHigh && v.Downgrade.Target == "":
		return RolloutTarget{Kind: kind}
	case toLow || v.Downgrade.Target != "":
		return RolloutTarget{Settings: TargetCurrent, Kind: kind, Pending: true}
	}
	return RolloutTarget{Settings: TargetSpecWithoutVersion, Kind: kind, Refusal: etcdversion.CheckChange(base, wanted, memory).Refusal}
}

// givenRange returns the lowest and the highest version that members have, or that their outdated Pods still run. It returns false if there
// are none.
func (v Versions) givenRange() (low, high etcdversion.Version, known bool) {
	for _, m := range v.Members {
		for _, text := range []string{m.Given, m.KeepsUntilDeleted} {
			version, ok := etcdversion.Parse(text)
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

// confirmClusterVersion waits for etcd after the last member has got another minor version. Within some seconds, etcd agrees on the new
// cluster version and converts the databases.
func confirmClusterVersion(c Cluster) (Decision, bool) {
	v := c.Versions
	low, high, known := v.givenRange()
	shareMinor := known && low.WithoutPatch() == high.WithoutPatch()
	isNewMinor := v.LastCommon != "" && !etcdversion.IsOfMinor(v.LastCommon, low)
	if !shareMinor || !isNewMinor || v.Downgrade.Target != "" {
		return noDecision()
	}
	if !etcdversion.IsOfMinor(v.Cluster, low) {
		return waitFor(reasons.AwaitingClusterVersion, fmt.Sprintf("all members run etcd %s; waiting until the cluster version is %s, too",
			low.MinorString(), low.MinorString()), progress.RetryDelay)
	}
	if behind := v.memberNotOnStorage(low); behind != "" {
		return waitFor(reasons.AwaitingClusterVersion, fmt.Sprintf("all members run etcd %s; waiting until the storage version of %s matches",
			low.MinorString(), behind), progress.RetryDelay)
	}
	return noDecision()
}

// runningOn returns the version that a member runs, or false if it is unknown.
func (v Versions) runningOn(member string) (etcdversion.Version, bool) {
	i := slices.IndexFunc(v.Members, func(m MemberVersion) bool { return m.Name == member })
	if i < 0 {
		return etcdversion.Version{}, false
	}
	return etcdversion.Parse(v.Members[i].Runs)
}

// needsAllVotersToAdd reports whether any member runs an etcd that adds a member only while all voters are up (etcd: mayAddMember before
// 3.5.30 and 3.6.11). Later versions need only a majority.
func (v Versions) needsAllVotersToAdd() bool {
	return slices.ContainsFunc(v.Members, func(m MemberVersion) bool {
		runs, known := etcdversion.Parse(m.Runs)
		isEarly35 := runs.Less(etcdversion.New(3, 5, 30))
		isEarly36 := !runs.LessMinor(etcdversion.New(3, 6, 0)) && runs.Less(etcdversion.New(3, 6, 11))
		return known && (isEarly35 || isEarly36)
	})
}

// memberNotOnStorage returns the name of a member whose data is not known to have the format of this minor version, or an empty string.
// etcd 3.5 does not report the format, so a member that runs 3.5 counts as having the format of 3.5.
func (v Versions) memberNotOnStorage(minor etcdversion.Version) string {
	for _, m := range v.Members {
		runs, ok := etcdversion.Parse(m.Runs)
		isOldest := runs.WithoutPatch() == etcdversion.Minors[0].Of && runs.WithoutPatch() == minor.WithoutPatch()
		hasFormat := etcdversion.IsOfMinor(m.Storage, minor) || (m.Storage == "" && isOldest)
		if !ok || !hasFormat {
			return m.Name
		}
	}
	return ""
}

// reportRefusedVersion reports a version that the cluster cannot change to. It comes late among the rules, because such a version stops no
// other step.
func reportRefusedVersion(c Cluster) (Decision, bool) {
	if r := ChooseRolloutTarget(c); r.Refusal != "" {
		return stall(reasons.VersionRefused, r.Refusal)
	}
	return noDecision()
}
