package plan

import (
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// IsBlocked reports whether the cluster only waits for a node, a disk, a quota or manual action after d. Only active work occupies a
// concurrency slot, so a blocked cluster releases its slots. Once unblocked, it continues without queueing again.
func IsBlocked(c Cluster, d Decision) bool {
	switch {
	case d.Status == progress.Ready, d.Advances(), c.SinceLastStep < progress.ObstacleGrace, c.count(isCopying) > 0:
		return false
	case isPreparationWorking(c):
		return false
	case d.Status == progress.Stalled, d.StepFailed, c.Disabled, c.count(meetsObstacle) > 0:
		return true
	}
	return c.SinceLastStep >= progress.SlowStartGrace && c.count(isBeingPrepared) > 0
}

func isPreparationWorking(c Cluster) bool {
	n := c.Recovery.Successor
	isStarting := n.State == SuccessorStarting && n.Lacks == LacksNothing && c.SinceLastStep < progress.SlowStartGrace
	return c.Recovery.Preparation.State == PreparationRunning && (isStarting || n.State == SuccessorFetching || n.State == SuccessorRestoring)
}

func isCopying(m Member) bool { return isLearner(m) && isStaying(m) && !m.Down && m.LossReason == "" }

// meetsObstacle reports whether m lacks a node, a Pod or disk space. A lost member does not count: nothing waits for it to start.
func meetsObstacle(m Member) bool {
	isRefused := m.LacksCapacity || m.LossReason == reasons.PodRefused || m.Disk.Refused
	return isStaying(m) && !m.Lost && (isRefused || isOnUnreachableNode(m))
}

func isBeingPrepared(m Member) bool { return isStaying(m) && (m.Pending || m.Disk.TooSmall) }
