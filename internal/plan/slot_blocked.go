package plan

import (
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// IsBlocked reports whether the cluster only waits for a node, a disk, a quota or manual action after d. Only active work occupies a
// concurrency slot, so a blocked cluster releases its slots. Once unblocked, it continues without queueing again.
func IsBlocked(c model.Cluster, d model.Decision) bool {
	switch {
	case d.Status == progress.Ready, d.Advances(), c.SinceLastStep < progress.ObstacleGrace, c.Count(isCopying) > 0:
		return false
	case isPreparationWorking(c):
		return false
	case d.Status == progress.Stalled, d.StepFailed, c.Disabled, c.Count(meetsObstacle) > 0:
		return true
	}
	return c.SinceLastStep >= progress.SlowStartGrace && c.Count(isBeingPrepared) > 0
}

func isPreparationWorking(c model.Cluster) bool {
	n := c.Recovery.Successor
	isStarting := n.State == model.SuccessorStarting && n.Lacks == model.LacksNothing && c.SinceLastStep < progress.SlowStartGrace
	return c.Recovery.Preparation.State == model.PreparationRunning &&
		(isStarting || n.State == model.SuccessorFetching || n.State == model.SuccessorRestoring)
}

func isCopying(m model.Member) bool {
	return model.IsLearner(m) && model.IsStaying(m) && !m.Down && m.LossReason == ""
}

// meetsObstacle reports whether m lacks a node, a Pod or disk space. A lost member does not count: nothing waits for it to start.
func meetsObstacle(m model.Member) bool {
	isRefused := m.LacksCapacity || m.LossReason == reasons.PodRefused || m.Disk.Refused
	return model.IsStaying(m) && !m.Lost && (isRefused || model.IsOnUnreachableNode(m))
}

func isBeingPrepared(m model.Member) bool {
	return model.IsStaying(m) && (m.Pending || m.Disk.TooSmall)
}
