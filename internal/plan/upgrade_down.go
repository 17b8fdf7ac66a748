package plan

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// cancelDowngrade cancels a downgrade of etcd's minor version if a member has to join, if a member failed with the older version, or if
// the spec asks for another one. No member can join while a downgrade is enabled in etcd, so this rule comes before replacements.
func cancelDowngrade(c Cluster) (Decision, bool) {
	v := c.Versions
	d := v.Downgrade
	switch {
	case d.Target == "" && v.Enabled == Yes && c.hasToAddMembers():
		return askEtcd(CancelDowngrade{}, reasons.CancellingDowngrade, "cancelling a downgrade that was enabled outside the operator: no member "+
			"can join while it is enabled")
	case d.Target == "":
		return noDecision()
	}
	if why := c.downgradeObstacle(); d.Phase != Cancelling && why != "" {
		return takeStep(RecordDowngrade{Downgrade{d.Target, Cancelling}}, reasons.CancellingDowngrade,
			fmt.Sprintf("cancelling the downgrade to etcd %s: %s", d.Target, why))
	}
	if d.Phase == Cancelling && v.Enabled != No {
		return askEtcd(CancelDowngrade{}, reasons.CancellingDowngrade, fmt.Sprintf("cancelling the downgrade to %s in etcd", d.Target))
	}
	return noDecision()
}

// hasToAddMembers reports whether a member has to join, now or once all others are healthy. It is also true for a restored cluster that has
// only one voter so far, because a snapshot may contain an enabled downgrade.
func (c Cluster) hasToAddMembers() bool {
	isJustRestored := c.Restore.Wanted && c.Voters() == 1
	return isJustRestored || c.joinReason() != "" || c.moveAfterDowngrade() != "" || c.count(c.mayReplaceForSettings) > 0
}

// downgradeObstacle returns why the current downgrade has to be cancelled, or an empty string if it can continue.
func (c Cluster) downgradeObstacle() string {
	v := c.Versions
	target, _ := etcdversion.Parse(v.Downgrade.Target)
	switch {
	case v.Failed:
		return "a member failed to start with the older version"
	case !etcdversion.IsOfMinor(v.Wanted, target):
		return fmt.Sprintf("the spec requests etcd %s", v.Wanted)
	}
	return cmp.Or(c.joinReason(), c.moveAfterDowngrade())
}

// joinReason returns why a member has to join now, or an empty string.
func (c Cluster) joinReason() string {
	lost, ok := c.firstMember(func(m Member) bool { return isLost(m) && isStaying(m) })
	switch {
	case ok:
		return fmt.Sprintf("%s has to be replaced, and no member can join during a downgrade", lost.Name)
	case c.Want > c.count(isStaying):
		return fmt.Sprintf("the spec requests %d members, the cluster has %d, and no member can join during a downgrade",
			c.Want, c.count(isStaying))
	case c.count(isJoiner) > 0:
		return "a member is joining, which is impossible during a downgrade"
	}
	return ""
}

// runDowngrade takes the steps before and after the restarts of a downgrade. It is reached only while every member is healthy and ready.
func runDowngrade(c Cluster) (Decision, bool) {
	switch d := c.Versions.Downgrade; {
	case d.Target == "":
		return noDecision()
	case d.Phase == Enabling:
		return enableDowngrade(c)
	case d.Phase == Lowering:
		return lowerMembers(c)
	}
	return raiseMembers(c)
}

// enableDowngrade handles the phase Enabling: it enables the downgrade in etcd, and waits until all data has the older format.
func enableDowngrade(c Cluster) (Decision, bool) {
	v := c.Versions
	target, _ := etcdversion.Parse(v.Downgrade.Target)
	switch behind := v.memberNotOnStorage(target); {
	case v.Enabled == No:
		return askEtcd(EnableDowngrade{v.Downgrade.Target}, reasons.EnablingDowngrade,
			fmt.Sprintf("enabling the downgrade to %s in etcd", v.Downgrade.Target))
	case v.Enabled == Unknown:
		return waitFor(reasons.EnablingDowngrade, "waiting until a member reports whether the downgrade is enabled", progress.RetryDelay)
	case !etcdversion.IsOfMinor(v.Cluster, target):
		return waitFor(reasons.EnablingDowngrade, fmt.Sprintf("waiting until the cluster version is %s", v.Downgrade.Target), progress.RetryDelay)
	case behind != "":
		return waitFor(reasons.EnablingDowngrade,
			fmt.Sprintf("waiting until etcd has converted the data of %s to version %s", behind, v.Downgrade.Target), progress.RetryDelay)
	}
	return takeStep(RecordDowngrade{Downgrade{v.Downgrade.Target, Lowering}}, reasons.Downgrading,
		fmt.Sprintf("the data of all members is ready for etcd %s; the members restart with it next", v.Downgrade.Target))
}

// lowerMembers handles the phase Lowering, in which rollMembers restarts the members with the older version. The downgrade is finished when
// all members have that version and etcd has ended the downgrade.
func lowerMembers(c Cluster) (Decision, bool) {
	v := c.Versions
	target, _ := etcdversion.Parse(v.Downgrade.Target)
	_, high, known := v.givenRange()
	isLowered := func(m MemberVersion) bool { return etcdversion.IsOfMinor(cmp.Or(m.KeepsUntilDeleted, m.Given), target) }
	switch {
	case !known:
		return noDecision()
	case high.WithoutPatch() == target.WithoutPatch() && v.Enabled == No:
		return finishDowngrade(v)
	case high.WithoutPatch() == target.WithoutPatch():
		return waitFor(reasons.AwaitingDowngrade, "all members run the older version; waiting until etcd completes the downgrade",
			progress.RetryDelay)
	case v.Enabled == No && !slices.ContainsFunc(v.Members, isLowered):
		return takeStep(RecordDowngrade{Downgrade{v.Downgrade.Target, Enabling}}, reasons.EnablingDowngrade,
			"starting the downgrade again: it was cancelled in etcd before any member had the older version")
	}
	return noDecision()
}

func finishDowngrade(v Versions) (Decision, bool) {
	return takeStep(RecordDowngrade{}, reasons.Downgraded,
		fmt.Sprintf("the downgrade is finished: all members run etcd %s", v.Downgrade.Target))
}

// raiseMembers handles the phase Cancelling, in which rollMembers restarts the members with the newer version. The cancellation is complete
// when all of them have it. If all had the older version already, and keep it, the downgrade counts as finished instead.
func raiseMembers(c Cluster) (Decision, bool) {
	v := c.Versions
	target, _ := etcdversion.Parse(v.Downgrade.Target)
	low, high, known := v.givenRange()
	stays := etcdversion.IsOfMinor(v.LastCommon, target) || (etcdversion.IsOfMinor(v.Wanted, target) && !v.Failed)
	switch {
	case !known:
		return noDecision()
	case high.WithoutPatch() == target.WithoutPatch() && stays:
		return finishDowngrade(v)
	case low.WithoutPatch() == target.WithoutPatch():
		return noDecision()
	case !etcdversion.IsOfMinor(v.Cluster, low) || v.memberNotOnStorage(low) != "":
		return waitFor(reasons.CancellingDowngrade,
			fmt.Sprintf("waiting until the cluster version is %s again", low.MinorString()), progress.RetryDelay)
	}
	return takeStep(RecordDowngrade{}, reasons.DowngradeCancelled,
		fmt.Sprintf("the downgrade is cancelled: all members run etcd %s", low.MinorString()))
}

// explainWithheld says how to make the spec and the members agree again.
func explainWithheld(c Cluster) string {
	v := c.Versions
	text := fmt.Sprintf("spec.version is %s, but members keep etcd %s: set spec.version to %[2]s", v.Withheld.Version, v.Wanted)
	from, _ := etcdversion.Parse(v.Wanted)
	to, _ := etcdversion.Parse(v.Withheld.Version)
	if refusal := etcdversion.CheckChange(from, to, c.InMemory).Refusal; refusal != "" {
		return text + ". That downgrade is impossible: " + refusal
	}
	return fmt.Sprintf("%s. To downgrade instead, add the annotation %s, or run: %s",
		text, v.Withheld.Consent, c.command("upgrade", "--to", v.Withheld.Version))
}
