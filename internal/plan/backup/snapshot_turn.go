package backup

import (
	"slices"

	"github.com/cozystack/etcd-operator/internal/plan/progress"
)

// IsBlocked reports whether an attempt to save or verify only waits for Kubernetes. It then has no place among the running snapshots.
func (s Snapshot) IsBlocked() bool {
	return slices.ContainsFunc(slices.Concat(s.Saves, s.Verifications), func(t Attempt) bool {
		return t.UnstartedFor >= progress.SlowStartGrace || (t.LacksCapacity && t.UnstartedFor >= progress.ObstacleGrace)
	})
}
