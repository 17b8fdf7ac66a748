package plan

import (
	"math"
	"slices"

	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/plan/lifecycle"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/plan/upgrade"
	"github.com/cozystack/etcd-operator/internal/quorum"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// isSlotNeeded reports whether d, the decision of a rule that declares this slot, starts work that needs it. An upgrade takes its slot as
// early as "preflight", because the pre-upgrade snapshot could otherwise expire while the cluster is queued.
func isSlotNeeded(t model.Slot, c model.Cluster, d model.Decision) bool {
	switch t {
	case model.ReplacementSlot:
		step, begins := d.Step.(model.RecordReplacement)
		m, _ := c.FindMember(step.Name)
		_, prepares := d.Step.(model.NameSuccessor)
		return prepares || (begins && lifecycle.NeedsSlot(c, m))
	case model.RolloutSlot:
		if isRollout(d) {
			return canRolloutWait(c)
		}
		return leadsToOptionalRestart(d.Step)
	default:
		return t == model.MoveSlot
	}
}

func isRollout(d model.Decision) bool {
	r := ruleNamed(d.Rule)
	return r.slot == model.RolloutSlot && r.does == rollouts
}

// leadsToOptionalRestart reports whether step prepares an optional restart. Removing a slow member from the Service does not count: it
// helps even without a restart.
func leadsToOptionalRestart(step model.Step) bool {
	withhold, _ := step.(model.WithholdClients)
	_, plans := step.(model.BeginRestart)
	return plans || withhold.Reason == model.ForDefragmentation
}

// awaitSlot returns the wait that replaces d, and the work that it blocks. Only queued rollouts are reported here; later rules report the
// rest.
func awaitSlot(d model.Decision, why string) (model.Decision, work) {
	if !isRollout(d) {
		return model.Decision{}, 0
	}
	refusal := model.Refusal{Invariant: lifecycle.FleetLimit, Why: why}
	wait, _ := model.WaitForInvariant(reasons.AwaitingTurn, "rollout is queued: "+refusal.String(), refusal, progress.IdleDelay)
	wait.Rule = d.Rule
	return wait, rollouts
}

func canRolloutWait(c model.Cluster) bool {
	return hasLimitedRollout(c) && !hasRolloutBegun(c) && !isRolloutUrgent(c)
}

// hasLimitedRollout reports whether the operator has a new template or minor version of the spec to roll out. Restarts for certificates
// and volumes change no template, so they have no limit.
func hasLimitedRollout(c model.Cluster) bool {
	if c.Rollout.OnDelete || c.Rollout.FailureMessage != "" || (c.Autoscaling != nil && c.Autoscaling.Untried) {
		return false
	}
	return c.Rollout.IsUntested || c.Versions.Downgrade.Target != "" || isChangingMinor(c)
}

func isChangingMinor(c model.Cluster) bool {
	r := upgrade.ChooseRolloutTarget(c)
	return r.Kind != etcdversion.SameMinor && r.Refusal == "" && !upgrade.NeedsManualAction(upgrade.Preflight(c))
}

func hasRolloutBegun(c model.Cluster) bool {
	return c.Versions.Downgrade.Target != "" || c.Count(func(m model.Member) bool { return model.IsStaying(m) && !m.HasLastGoodTemplate }) > 0
}

// isRolloutUrgent reports whether a repair needs the rollout's restarts, or is blocked behind them, as a move off a cordoned node is.
func isRolloutUrgent(c model.Cluster) bool {
	grows := slices.ContainsFunc(c.VolumeGrowth.Volumes, func(v model.GrowingVolume) bool { return v.NeedsRestart })
	return len(c.Alarms) > 0 || grows || blocksDrain(c) || c.Count(needsRepair) > 0
}

func needsRepair(m model.Member) bool {
	needsPeerURL := m.ConfiguredPeerURL != m.WantedPeerURL
	return model.IsStaying(m) && (m.OverridesOnDelete || needsPeerURL || m.LossReason != "" || m.Disk.TooSmall || model.IsFull(m))
}

// rollingOut holds while the cluster counts towards the limit of rollouts after d.
func rollingOut(c model.Cluster, d model.Decision) model.Condition {
	isActive := d.Status != progress.Ready && d.Status != progress.Stalled && hasLimitedRollout(c)
	getsSlot := isRollout(d) && d.Reason != reasons.AwaitingTurn
	if isActive && (c.HasRolloutSlot || hasRolloutBegun(c) || getsSlot) {
		return model.Condition{Holds: true, Reason: reasons.RolloutBegun, Message: "a new configuration is being rolled out"}
	}
	return model.Condition{}
}

// LeavesQueue reports whether a queued rollout gets its slot with d. That restarts the progress deadline.
func LeavesQueue(c model.Cluster, d model.Decision) bool {
	return c.WasQueued && !c.HasRolloutSlot && rollingOut(c, d).Holds
}

// RankInQueue orders the queued clusters, lowest first. 0 is for a cluster that waiting puts at risk.
func RankInQueue(t model.Slot, c model.Cluster) int {
	switch {
	case t == model.ReplacementSlot && c.IsQuorumGone(): // a preparation repairs nothing
		return math.MaxInt
	case t == model.ReplacementSlot:
		return c.HealthyVoters() - quorum.Size(c.Voters())
	case t == model.RolloutSlot && needsUpkeepSoon(c), t == model.MoveSlot && blocksDrain(c):
		return 0
	}
	return 1
}

// needsUpkeepSoon reports whether the cluster needs an EtcdDefrag, which a rollout may block.
func needsUpkeepSoon(c model.Cluster) bool {
	return c.Count(func(m model.Member) bool { return m.DBSize > m.Quota/2 }) > 0
}

func blocksDrain(c model.Cluster) bool {
	_, why, moves := lifecycle.NextMove(c)
	return moves && why == reasons.NodeCordoned
}
