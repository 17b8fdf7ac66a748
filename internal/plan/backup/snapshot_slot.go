package backup

import (
	"slices"

	"github.com/cozystack/etcd-operator/internal/plan/progress"
)

// IsBlocked reports whether an attempt to save or verify is stuck before its Pod starts. The snapshot then releases its concurrency slot.
func (s Snapshot) IsBlocked() bool {
	return slices.ContainsFunc(slices.Concat(s.Saves, s.Verifications), func(t Attempt) bool {
		return t.UnstartedFor >= progress.SlowStartGrace || (t.LacksCapacity && t.UnstartedFor >= progress.ObstacleGrace)
	})
}
