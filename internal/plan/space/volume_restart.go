package space

import (
	"slices"

	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// WithRestartsForSpace sets RestartChanges on each member that needs a new Pod to gain disk space. It is applied to every observation, and
// not only in Next, because other controllers also wait for restarts.
func WithRestartsForSpace(c model.Cluster) model.Cluster {
	for i, m := range c.Members {
		if why := restartForSpace(c, m); why != "" {
			c.Members = slices.Clone(c.Members)
			c.Members[i].RestartChanges = why
		}
	}
	return c
}

// restartForSpace returns what a restart would change for m, or an empty string if it needs none for that.
func restartForSpace(c model.Cluster, m model.Member) string {
	hasGrown := slices.ContainsFunc(c.VolumeGrowth.Volumes, func(v model.GrowingVolume) bool { return v.Member == m.Name && v.NeedsRestart })
	isIdle := c.Standby.Wanted || (m.LossReason == reasons.DiskFull && m.Down) // a new Pod interrupts nothing
	switch {
	case m.RestartChanges != "", m.PodOutdated: // it restarts anyway
	case needsShorterWAL(c, m):
		return "WAL (too large for a defragmentation)"
	case needsLongerProbe(c, m):
		return "liveness probe (too short for a defragmentation)"
	case hasGrown && (mayRestartForGrowth(c) || isIdle):
		return "volume (has grown)"
	}
	return ""
}
