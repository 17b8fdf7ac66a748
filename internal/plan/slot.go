package plan

import (
	"math"
	"slices"

	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/quorum"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

const fleetLimit = "FleetLimit"

// Slot is a kind of concurrency slot. Slots limit how many clusters do the same kind of work at once. The zero value means none.
type Slot uint8

// The kinds of slots.
const (
	ReplacementSlot Slot = iota + 1
	RolloutSlot
	MoveSlot
)

// isNeeded reports whether d, the decision of a rule that declares this slot, starts work that needs it. An upgrade takes its slot as early
// as "preflight", because the pre-upgrade snapshot could otherwise expire while the cluster is queued.
func (t Slot) isNeeded(c Cluster, d Decision) bool {
	switch t {
	case ReplacementSlot:
		step, begins := d.Step.(RecordReplacement)
		m, _ := c.findMember(step.Name)
		_, prepares := d.Step.(NameSuccessor)
		return prepares || (begins && needsSlot(c, m))
	case RolloutSlot:
		if isRollout(d) {
			return canRolloutWait(c)
		}
		return leadsToOptionalRestart(d.Step)
	default:
		return t == MoveSlot
	}
}

func isRollout(d Decision) bool {
	r := ruleNamed(d.Rule)
	return r.slot == RolloutSlot && r.does == rollouts
}

// leadsToOptionalRestart reports whether step prepares an optional restart. Removing a slow member from the Service does not count: it
// helps even without a restart.
func leadsToOptionalRestart(step Step) bool {
	withhold, _ := step.(WithholdClients)
	_, plans := step.(BeginRestart)
	return plans || withhold.Reason == forDefragmentation
}

// awaitSlot returns the wait that replaces d, and the work that it blocks. Only queued rollouts are reported here; later rules report the
// rest.
func awaitSlot(d Decision, why string) (Decision, work) {
	if !isRollout(d) {
		return Decision{}, 0
	}
	refusal := Refusal{fleetLimit, why}
	wait, _ := waitForInvariant(reasons.AwaitingTurn, "rollout is queued: "+refusal.String(), refusal, progress.IdleDelay)
	wait.Rule = d.Rule
	return wait, rollouts
}

// needsSlot reports whether replacing m needs a slot. A learner is part of a change in progress, and a ready spare already has the data.
// Urgent cases cannot wait: an alarm blocks writes, a lost member that responds may serve wrong data, and in-memory data is lost at the
// next restart.
func needsSlot(c Cluster, m Member) bool {
	isUrgent := len(c.Alarms) > 0 || (m.Lost && m.Responded()) || c.InMemory
	return isVoter(m) && !isMoving(m) && !c.Spare.IsReady() && !isUrgent
}

func checkReplacementSlot(c Cluster, m Member) Refusal {
	if c.NoSlot[ReplacementSlot] == "" || !needsSlot(c, m) {
		return Refusal{}
	}
	return Refusal{fleetLimit, c.NoSlot[ReplacementSlot]}
}

func canRolloutWait(c Cluster) bool {
	return hasLimitedRollout(c) && !hasRolloutBegun(c) && !isRolloutUrgent(c)
}

// hasLimitedRollout reports whether the operator has a new template or minor version of the spec to roll out. Restarts for certificates
// and volumes change no template, so they have no limit.
func hasLimitedRollout(c Cluster) bool {
	if c.Rollout.OnDelete || c.Rollout.FailureMessage != "" || (c.Autoscaling != nil && c.Autoscaling.Untried) {
		return false
	}
	return c.Rollout.IsUntested || c.Versions.Downgrade.Target != "" || isChangingMinor(c)
}

func isChangingMinor(c Cluster) bool {
	r := ChooseRolloutTarget(c)
	return r.Kind != etcdversion.SameMinor && r.Refusal == "" && !needsManualAction(Preflight(c))
}

func hasRolloutBegun(c Cluster) bool {
	return c.Versions.Downgrade.Target != "" || c.count(func(m Member) bool { return isStaying(m) && !m.HasLastGoodTemplate }) > 0
}

// isRolloutUrgent reports whether a repair needs the rollout's restarts, or is blocked behind them, as a move off a cordoned node is.
func isRolloutUrgent(c Cluster) bool {
	grows := slices.ContainsFunc(c.VolumeGrowth.Volumes, func(v GrowingVolume) bool { return v.NeedsRestart })
	return len(c.Alarms) > 0 || grows || blocksDrain(c) || c.count(needsRepair) > 0
}

func needsRepair(m Member) bool {
	needsPeerURL := m.ConfiguredPeerURL != m.WantedPeerURL
	return isStaying(m) && (m.OverridesOnDelete || needsPeerURL || m.LossReason != "" || m.Disk.TooSmall || isFull(m))
}

// rollingOut holds while the cluster counts towards the limit of rollouts after d.
func rollingOut(c Cluster, d Decision) Condition {
	isActive := d.Status != progress.Ready && d.Status != progress.Stalled && hasLimitedRollout(c)
	getsSlot := isRollout(d) && d.Reason != reasons.AwaitingTurn
	if isActive && (c.HasRolloutSlot || hasRolloutBegun(c) || getsSlot) {
		return Condition{true, reasons.RolloutBegun, "a new configuration is being rolled out"}
	}
	return Condition{}
}

// LeavesQueue reports whether a queued rollout gets its slot with d. That restarts the progress deadline.
func LeavesQueue(c Cluster, d Decision) bool {
	return c.WasQueued && !c.HasRolloutSlot && rollingOut(c, d).Holds
}

// Rank orders the queued clusters, lowest first. 0 is for a cluster that waiting puts at risk.
func (t Slot) Rank(c Cluster) int {
	switch {
	case t == ReplacementSlot && c.IsQuorumGone(): // a preparation repairs nothing
		return math.MaxInt
	case t == ReplacementSlot:
		return c.HealthyVoters() - quorum.Size(c.Voters())
	case t == RolloutSlot && needsUpkeepSoon(c), t == MoveSlot && blocksDrain(c):
		return 0
	}
	return 1
}

// needsUpkeepSoon reports whether the cluster needs an EtcdDefrag, which a rollout may block.
func needsUpkeepSoon(c Cluster) bool {
	return c.count(func(m Member) bool { return m.DBSize > m.Quota/2 }) > 0
}

func blocksDrain(c Cluster) bool {
	_, why, moves := nextMove(c)
	return moves && why == reasons.NodeCordoned
}
