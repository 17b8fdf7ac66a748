package upgrade

import (
	"fmt"

	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// ChooseRolloutTarget decides which settings members get now. They never get a version that the cluster cannot change to, and they get
// another minor version only when all checks pass. Until then, existing and new members have the previous version.
func ChooseRolloutTarget(c model.Cluster) model.RolloutTarget {
	v := c.Versions
	low, high, known := v.GivenRange()
	if !known || !c.IsFormed() {
		return model.RolloutTarget{}
	}
	r := chooseTarget(v, c, low, high)
	base, recorded := etcdversion.Parse(v.LastCommon)
	r.CannotRollBack = !recorded || v.OutgrewLastCommon() || (!v.Failed && base.LessMinor(low))
	return r
}

func chooseTarget(v model.Versions, c model.Cluster, low, high etcdversion.Version) model.RolloutTarget {
	wanted, ok := etcdversion.Parse(v.Wanted)
	base := lastCommonVersion(v, low)
	oldest := v.OldestUsable()
	switch {
	case !ok:
		return model.RolloutTarget{Settings: model.TargetSpecWithoutVersion, Refusal: fmt.Sprintf("%q is not a version of etcd", v.Wanted)}
	case high.LessMinor(oldest):
		return targetForNewerData(wanted, oldest)
	case v.Failed && (!v.OutgrewLastCommon() || !base.LessMinor(wanted)):
		return model.RolloutTarget{Settings: model.TargetLastCommon}
	case KnownCrash(v) != "":
		return model.RolloutTarget{
			Settings: model.TargetSpecWithoutVersion, Kind: etcdversion.CheckChange(low, wanted, false).Kind, Refusal: KnownCrash(v),
		}
	case low.WithoutPatch() != high.WithoutPatch():
		return targetWhileMixed(v, wanted, base, low, high, c.InMemory)
	case wanted.LessMinor(high) && base.LessMinor(high): // the last upgrade has to be recorded before a downgrade begins
		return model.RolloutTarget{Settings: model.TargetSpecWithoutVersion, Kind: etcdversion.Downgrade, Pending: true}
	}
	return targetBeforeChange(v, c, wanted, low)
}

// KnownCrash explains why members could crash with the desired version, or returns an empty string. It does not block a change in progress,
// and leaves changes that are impossible anyway to etcdversion.CheckChange.
func KnownCrash(v model.Versions) string {
	wanted, _ := etcdversion.Parse(v.Wanted)
	low, high, known := v.GivenRange()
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
func OldestSoFar(v model.Versions) string {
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
func targetForNewerData(wanted, oldest etcdversion.Version) model.RolloutTarget {
	if wanted.WithoutPatch() == oldest {
		return model.RolloutTarget{Kind: etcdversion.Upgrade}
	}
	next := oldest.MinorString()
	if i, known := etcdversion.FindMinor(oldest); known {
		next = etcdversion.Minors[i].Newest().String()
	}
	refusal := fmt.Sprintf("the members' data has the storage format of etcd %s, which older versions cannot read: set version to %s first",
		oldest.MinorString(), next)
	return model.RolloutTarget{Settings: model.TargetSpecWithoutVersion, Kind: etcdversion.Upgrade, Refusal: refusal}
}

// targetBeforeChange returns the rollout target while no member has another minor version yet.
func targetBeforeChange(v model.Versions, c model.Cluster, wanted, low etcdversion.Version) model.RolloutTarget {
	way := etcdversion.CheckChange(low, wanted, c.InMemory)
	switch first := patchBefore(v, wanted); {
	case way.Refusal != "":
		return model.RolloutTarget{Settings: model.TargetSpecWithoutVersion, Kind: way.Kind, Refusal: way.Refusal}
	case first != "":
		return model.RolloutTarget{Settings: model.TargetSpecWithoutVersion, Kind: way.Kind, Pending: true, First: first}
	case way.Kind == etcdversion.SameMinor,
		way.Kind == etcdversion.Upgrade && v.Downgrade.Target == "" && allOK(Preflight(c)),
		way.Kind == etcdversion.Downgrade && v.Downgrade == (model.Downgrade{Target: wanted.MinorString(), Phase: model.Lowering}):
		return model.RolloutTarget{Kind: way.Kind}
	case v.Downgrade.Target == "" && (NeedsManualAction(Preflight(c)) || takesLong(c)):
		return model.RolloutTarget{Settings: model.TargetSpecWithoutVersion, Kind: way.Kind, Pending: true}
	}
	return model.RolloutTarget{Settings: model.TargetCurrent, Kind: way.Kind, Pending: true}
}

// patchBefore returns the patch that members need before they can be upgraded to the desired minor version, or an empty string. It keeps
// returning that patch until the status records it, because members would otherwise go back to the recorded, older patch.
func patchBefore(v model.Versions, wanted etcdversion.Version) string {
	low, high, known := v.GivenRange()
	if !known || low.WithoutPatch() != high.WithoutPatch() {
		return ""
	}
	from := low
	if base := lastCommonVersion(v, low); base.Less(low) && base.WithoutPatch() == low.WithoutPatch() {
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
func lastCommonVersion(v model.Versions, low etcdversion.Version) etcdversion.Version {
	if base, recorded := etcdversion.Parse(v.LastCommon); recorded {
		return base
	}
	return low
}

// targetWhileMixed returns the rollout target while members have two minor versions.
func targetWhileMixed(v model.Versions, wanted, base, low, high etcdversion.Version, memory bool) model.RolloutTarget {
	kind := etcdversion.Upgrade
	if base.WithoutPatch() == high.WithoutPatch() {
		kind = etcdversion.Downgrade
	}
	toLow := wanted.WithoutPatch() == low.WithoutPatch()
	toHigh := wanted.WithoutPatch() == high.WithoutPatch()
	lowering := v.Downgrade == model.Downgrade{Target: low.MinorString(), Phase: model.Lowering}
	revertsUpgrade := kind == etcdversion.Upgrade && v.Downgrade.Target == ""
	switch {
	case toLow && (lowering || revertsUpgrade), toHigh && v.Downgrade.Target == "":
		return model.RolloutTarget{Kind: kind}
	case toLow || v.Downgrade.Target != "":
		return model.RolloutTarget{Settings: model.TargetCurrent, Kind: kind, Pending: true}
	}
	return model.RolloutTarget{
		Settings: model.TargetSpecWithoutVersion, Kind: kind, Refusal: etcdversion.CheckChange(base, wanted, memory).Refusal,
	}
}

// ConfirmClusterVersion waits for etcd after the last member has got another minor version. Within some seconds, etcd agrees on the new
// cluster version and converts the databases.
func ConfirmClusterVersion(c model.Cluster) (model.Decision, bool) {
	v := c.Versions
	low, high, known := v.GivenRange()
	shareMinor := known && low.WithoutPatch() == high.WithoutPatch()
	isNewMinor := v.LastCommon != "" && !etcdversion.IsOfMinor(v.LastCommon, low)
	if !shareMinor || !isNewMinor || v.Downgrade.Target != "" {
		return model.NoDecision()
	}
	if !etcdversion.IsOfMinor(v.Cluster, low) {
		return model.WaitFor(reasons.AwaitingClusterVersion, fmt.Sprintf("all members run etcd %s; waiting until the cluster version is %s, too",
			low.MinorString(), low.MinorString()), progress.RetryDelay)
	}
	if behind := memberNotOnStorage(v, low); behind != "" {
		return model.WaitFor(reasons.AwaitingClusterVersion,
			fmt.Sprintf("all members run etcd %s; waiting until the storage version of %s matches",
				low.MinorString(), behind), progress.RetryDelay)
	}
	return model.NoDecision()
}

// memberNotOnStorage returns the name of a member whose data is not known to have the format of this minor version, or an empty string.
// etcd 3.5 does not report the format, so a member that runs 3.5 counts as having the format of 3.5.
func memberNotOnStorage(v model.Versions, minor etcdversion.Version) string {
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

// ReportRefusedVersion reports a version that the cluster cannot change to. It comes late among the rules, because such a version stops no
// other step.
func ReportRefusedVersion(c model.Cluster) (model.Decision, bool) {
	if r := ChooseRolloutTarget(c); r.Refusal != "" {
		return model.Stall(reasons.VersionRefused, r.Refusal)
	}
	return model.NoDecision()
}
