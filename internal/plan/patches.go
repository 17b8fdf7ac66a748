package plan

import (
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
)

// PatchObstacle returns why a scheduled patch cannot start on a cluster whose next decision is d, or an empty string.
func PatchObstacle(c model.Cluster, d model.Decision) string {
	if c.StartupCheck.OnlyForImage && d.Status == progress.Stalled { // the patch does not need the image that has failed
		c.StartupCheck.Required = false
		d = Next(c)
	}
	switch {
	case c.Want == 0:
		return "the cluster is paused"
	case c.Join != nil:
		return "the cluster is joining another etcd"
	case Degraded(c).Holds, !Available(c).Holds, len(c.Alarms) > 0:
		return "the cluster is not healthy"
	case d.Status != progress.Ready, d.Advances(), c.Versions.Wanted != c.Versions.LastCommon:
		return "another change is unfinished"
	}
	return ""
}
