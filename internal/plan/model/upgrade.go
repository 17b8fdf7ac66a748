package model

import (
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/internal/etcdversion"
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

// OldestUsable returns the oldest minor version of etcd that can start with the data of the members. It is zero if unknown.
func (v Versions) OldestUsable() etcdversion.Version {
	cluster, _ := etcdversion.Parse(v.Cluster)
	base, _ := etcdversion.Parse(v.LastCommon)
	if i, known := etcdversion.FindMinor(base); known && i+1 < len(etcdversion.Minors) && v.NeedsNewerEtcd && !base.LessMinor(cluster) {
		return etcdversion.Minors[i+1].Of
	}
	return cluster.WithoutPatch()
}

// OutgrewLastCommon reports whether the version that all members had last (LastCommon) can no longer read their data.
func (v Versions) OutgrewLastCommon() bool {
	base, recorded := etcdversion.Parse(v.LastCommon)
	return recorded && base.LessMinor(v.OldestUsable())
}

// GivenRange returns the lowest and the highest version that members have, or that their outdated Pods still run. It returns false if there
// are none.
func (v Versions) GivenRange() (low, high etcdversion.Version, known bool) {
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

// RunningOn returns the version that a member runs, or false if it is unknown.
func (v Versions) RunningOn(member string) (etcdversion.Version, bool) {
	i := slices.IndexFunc(v.Members, func(m MemberVersion) bool { return m.Name == member })
	if i < 0 {
		return etcdversion.Version{}, false
	}
	return etcdversion.Parse(v.Members[i].Runs)
}

// NeedsAllVotersToAdd reports whether any member runs an etcd that adds a member only while all voters are up (etcd: mayAddMember before
// 3.5.30 and 3.6.11). Later versions need only a majority.
func (v Versions) NeedsAllVotersToAdd() bool {
	return slices.ContainsFunc(v.Members, func(m MemberVersion) bool {
		runs, known := etcdversion.Parse(m.Runs)
		isEarly35 := runs.Less(etcdversion.New(3, 5, 30))
		isEarly36 := !runs.LessMinor(etcdversion.New(3, 6, 0)) && runs.Less(etcdversion.New(3, 6, 11))
		return known && (isEarly35 || isEarly36)
	})
}

// IsNewerMinor reports whether the etcd that wrote some data has a newer minor version than the etcd that has to read it. The older etcd
// cannot read such data.
func IsNewerMinor(writer, reader string) bool {
	w, writerKnown := etcdversion.Parse(writer)
	r, readerKnown := etcdversion.Parse(reader)
	return writerKnown && readerKnown && r.LessMinor(w)
}
