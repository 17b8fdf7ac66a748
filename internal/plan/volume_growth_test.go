package plan

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/cockroachdb/datadriven"

	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/space"
)

// parseGrowth parses the arguments about volumes that grow by themselves. Sizes are in MiB. A volume is written as
// volume=(member, usable, requested, capacity, flags...).
func parseGrowth(c *model.Cluster, a datadriven.CmdArg) bool {
	size := func(i int) int64 {
		n, _ := strconv.ParseInt(a.Vals[i], 10, 64)
		return n << 20
	}
	switch a.Key {
	case "max-size":
		c.VolumeGrowth.Limit = size(0)
	case "size-refused":
		c.RefusedSteps = append(c.RefusedSteps,
			model.RefusedStep{Step: model.ExpandVolumeOf{Name: a.Vals[0]}, Why: "a webhook denies the new size"})
	case "old-class":
		c.VolumeGrowth.OldClass = a.Vals[0]
	case "smallest-volume":
		c.Space.Volume = size(0)
	case "volume":
		v := model.GrowingVolume{Member: a.Vals[0], Usable: size(1), Requested: size(2), Capacity: size(3)}
		v.NotExpandable, v.NeedsRestart = slices.Contains(a.Vals, "fixed"), slices.Contains(a.Vals, "restart")
		if slices.Contains(a.Vals, "refused") {
			v.Refusal = "Refused: exceeded quota"
		}
		if slices.Contains(a.Vals, "log-3000") {
			v.MaxWALSize = 3000 << 20
		}
		c.VolumeGrowth.Volumes = append(c.VolumeGrowth.Volumes, v)
	default:
		return false
	}
	return true
}

func describeGrowth(c model.Cluster) string {
	if v := space.VolumeGrowthBlocked(c); v.Holds {
		return fmt.Sprintf("%s: %s\n", v.Reason, v.Message)
	}
	return ""
}
