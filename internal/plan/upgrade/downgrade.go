package upgrade

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/plan/lifecycle"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// CancelDowngrade cancels a downgrade of etcd's minor version if a member has to join, if a member failed with the older version, or if
// the spec asks for another one. No member can join while a downgrade is enabled in etcd, so this rule comes before replacements.
func CancelDowngrade(c model.Cluster) (model.Decision, bool) {
	v := c.Versions
	d := v.Downgrade
	switch {
	case d.Target == "" && v.Enabled == model.Yes && hasToAddMembers(c):
		return model.AskEtcd(model.CancelDowngrade{}, reasons.CancellingDowngrade,
			"cancelling a downgrade that was enabled outside the operator: no member "+
				"can join while it is enabled")
	case d.Target == "":
		return model.NoDecision()
	}
	if why := downgradeObstacle(c); d.Phase != model.Cancelling && why != "" {
		return model.TakeStep(model.RecordDowngrade{Downgrade: model.Downgrade{Target: d.Target, Phase: model.Cancelling}},
			reasons.CancellingDowngrade,
			fmt.Sprintf("cancelling the downgrade to etcd %s: %s", d.Target, why))
	}
	if d.Phase == model.Cancelling && v.Enabled != model.No {
		return model.AskEtcd(model.CancelDowngrade{}, reasons.CancellingDowngrade,
			fmt.Sprintf("cancelling the downgrade to %s in etcd", d.Target))
	}
	return model.NoDecision()
}

// hasToAddMembers reports whether a member has to join, now or once all others are healthy. It is also true for a restored cluster that has
// only one voter so far, because a snapshot may contain an enabled downgrade.
func hasToAddMembers(c model.Cluster) bool {
	isJustRestored := c.Restore.Wanted && c.Voters() == 1
	return isJustRestored || joinReason(c) != "" || moveAfterDowngrade(c) != "" || c.Count(c.MayReplaceForSettings) > 0
}

// downgradeObstacle returns why the current downgrade has to be cancelled, or an empty string if it can continue.
func downgradeObstacle(c model.Cluster) string {
	v := c.Versions
	target, _ := etcdversion.Parse(v.Downgrade.Target)
	switch {
	case v.Failed:
		return "a member failed to start with the older version"
	case !etcdversion.IsOfMinor(v.Wanted, target):
		return fmt.Sprintf("the spec requests etcd %s", v.Wanted)
	}
	return cmp.Or(joinReason(c), moveAfterDowngrade(c))
}

// joinReason returns why a member has to join now, or an empty string.
func joinReason(c model.Cluster) string {
	lost, ok := c.FirstMember(func(m model.Member) bool { return model.IsLost(m) && model.IsStaying(m) })
	switch {
	case ok:
		return fmt.Sprintf("%s has to be replaced, and no member can join during a downgrade", lost.Name)
	case c.Want > c.Count(model.IsStaying):
		return fmt.Sprintf("the spec requests %d members, the cluster has %d, and no member can join during a downgrade",
			c.Want, c.Count(model.IsStaying))
	case c.Count(model.IsNewMember) > 0:
		return "a member is joining, which is impossible during a downgrade"
	}
	return ""
}

// RunDowngrade takes the steps before and after the restarts of a downgrade. It is reached only while every member is healthy and ready.
func RunDowngrade(c model.Cluster) (model.Decision, bool) {
	switch d := c.Versions.Downgrade; {
	case d.Target == "":
		return model.NoDecision()
	case d.Phase == model.Enabling:
		return enableDowngrade(c)
	case d.Phase == model.Lowering:
		return lowerMembers(c)
	}
	return raiseMembers(c)
}

// enableDowngrade handles the phase Enabling: it enables the downgrade in etcd, and waits until all data has the older format.
func enableDowngrade(c model.Cluster) (model.Decision, bool) {
	v := c.Versions
	target, _ := etcdversion.Parse(v.Downgrade.Target)
	switch behind := memberNotOnStorage(v, target); {
	case v.Enabled == model.No:
		return model.AskEtcd(model.EnableDowngrade{Target: v.Downgrade.Target}, reasons.EnablingDowngrade,
			fmt.Sprintf("enabling the downgrade to %s in etcd", v.Downgrade.Target))
	case v.Enabled == model.Unknown:
		return model.WaitFor(reasons.EnablingDowngrade, "waiting until a member reports whether the downgrade is enabled", progress.RetryDelay)
	case !etcdversion.IsOfMinor(v.Cluster, target):
		return model.WaitFor(reasons.EnablingDowngrade,
			fmt.Sprintf("waiting until the cluster version is %s", v.Downgrade.Target), progress.RetryDelay)
	case behind != "":
		return model.WaitFor(reasons.EnablingDowngrade,
			fmt.Sprintf("waiting until etcd has converted the data of %s to version %s", behind, v.Downgrade.Target), progress.RetryDelay)
	}
	return model.TakeStep(model.RecordDowngrade{Downgrade: model.Downgrade{Target: v.Downgrade.Target, Phase: model.Lowering}},
		reasons.Downgrading,
		fmt.Sprintf("the data of all members is ready for etcd %s; the members restart with it next", v.Downgrade.Target))
}

// lowerMembers handles the phase Lowering, in which RollMembers restarts the members with the older version. The downgrade is finished when
// all members have that version and etcd has ended the downgrade.
func lowerMembers(c model.Cluster) (model.Decision, bool) {
	v := c.Versions
	target, _ := etcdversion.Parse(v.Downgrade.Target)
	_, high, known := v.GivenRange()
	isLowered := func(m model.MemberVersion) bool {
		return etcdversion.IsOfMinor(cmp.Or(m.KeepsUntilDeleted, m.Given), target)
	}
	switch {
	case !known:
		return model.NoDecision()
	case high.WithoutPatch() == target.WithoutPatch() && v.Enabled == model.No:
		return finishDowngrade(v)
	case high.WithoutPatch() == target.WithoutPatch():
		return model.WaitFor(reasons.AwaitingDowngrade, "all members run the older version; waiting until etcd completes the downgrade",
			progress.RetryDelay)
	case v.Enabled == model.No && !slices.ContainsFunc(v.Members, isLowered):
		return model.TakeStep(model.RecordDowngrade{Downgrade: model.Downgrade{Target: v.Downgrade.Target, Phase: model.Enabling}},
			reasons.EnablingDowngrade,
			"starting the downgrade again: it was cancelled in etcd before any member had the older version")
	}
	return model.NoDecision()
}

func finishDowngrade(v model.Versions) (model.Decision, bool) {
	return model.TakeStep(model.RecordDowngrade{}, reasons.Downgraded,
		fmt.Sprintf("the downgrade is finished: all members run etcd %s", v.Downgrade.Target))
}

// raiseMembers handles the phase Cancelling, in which RollMembers restarts the members with the newer version. The cancellation is complete
// when all of them have it. If all had the older version already, and keep it, the downgrade counts as finished instead.
func raiseMembers(c model.Cluster) (model.Decision, bool) {
	v := c.Versions
	target, _ := etcdversion.Parse(v.Downgrade.Target)
	low, high, known := v.GivenRange()
	stays := etcdversion.IsOfMinor(v.LastCommon, target) || (etcdversion.IsOfMinor(v.Wanted, target) && !v.Failed)
	switch {
	case !known:
		return model.NoDecision()
	case high.WithoutPatch() == target.WithoutPatch() && stays:
		return finishDowngrade(v)
	case low.WithoutPatch() == target.WithoutPatch():
		return model.NoDecision()
	case !etcdversion.IsOfMinor(v.Cluster, low) || memberNotOnStorage(v, low) != "":
		return model.WaitFor(reasons.CancellingDowngrade,
			fmt.Sprintf("waiting until the cluster version is %s again", low.MinorString()), progress.RetryDelay)
	}
	return model.TakeStep(model.RecordDowngrade{}, reasons.DowngradeCancelled,
		fmt.Sprintf("the downgrade is cancelled: all members run etcd %s", low.MinorString()))
}

// explainWithheld says how to make the spec and the members agree again.
func explainWithheld(c model.Cluster) string {
	v := c.Versions
	text := fmt.Sprintf("spec.version is %s, but members keep etcd %s: set spec.version to %[2]s", v.Withheld.Version, v.Wanted)
	from, _ := etcdversion.Parse(v.Wanted)
	to, _ := etcdversion.Parse(v.Withheld.Version)
	if refusal := etcdversion.CheckChange(from, to, c.InMemory).Refusal; refusal != "" {
		return text + ". That downgrade is impossible: " + refusal
	}
	return fmt.Sprintf("%s. To downgrade instead, add the annotation %s, or run: %s",
		text, v.Withheld.Consent, c.Command("upgrade", "--to", v.Withheld.Version))
}

// moveAfterDowngrade returns a reason to cancel a downgrade if a member cannot restart on its cordoned node, but could move to another
// node. A move adds a member, which is impossible during a downgrade. Otherwise it returns an empty string.
func moveAfterDowngrade(c model.Cluster) string {
	m, ok := c.FirstMember(func(m model.Member) bool { return lifecycle.MightFindNoNode(c, m) })
	if !ok || lifecycle.ForbidsMoves(c) || len(c.FreeNodes) == 0 {
		return ""
	}
	return fmt.Sprintf("%s has to move from its cordoned node, and no member can join during a downgrade", m.Name)
}
