package space

import (
	"fmt"
	"slices"

	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// mayRestartForGrowth reports whether members restart to use automatically expanded volumes. With fewer than three voters, that would cause
// an outage.
func mayRestartForGrowth(c model.Cluster) bool { return min(c.Want, c.Count(model.IsVoter)) >= 3 }

// neededVolumeSize returns the space for a database 25 % larger than now, plus either the worst-case WAL, or a typical WAL and a
// defragmentation's copy. This is an estimate: only kubelets know the real usage, and a WAL can fill a volume faster than it can be
// expanded.
func neededVolumeSize(c model.Cluster) int64 {
	var log int64
	database := c.Standby.DBSize
	for _, m := range c.Members {
		database = max(database, m.DBSize)
		if m.LossReason == reasons.DiskFull { // it cannot report its size
			database = max(database, min(m.Quota, c.VolumeGrowth.Limit))
		}
	}
	for _, v := range c.VolumeGrowth.Volumes {
		log = max(log, v.MaxWALSize)
	}
	database += database / 4
	return database + max(log, database+model.WALSize)
}

// desiredVolumeSize returns the size for all volumes. It doubles, because some clouds allow only a few expansions a day. It is 0 while
// volumes are still expanding to spec.storage.size, which the user may revert.
func desiredVolumeSize(c model.Cluster) (size int64) {
	if slices.ContainsFunc(c.Members, func(m model.Member) bool { return m.Disk.TooSmall || m.Disk.NotRequested }) {
		return 0
	}
	limit := c.VolumeGrowth.Limit
	for _, v := range c.VolumeGrowth.Volumes {
		size = max(size, v.Requested)
	}
	for needed := min(neededVolumeSize(c), limit); size > 0 && size < needed; {
		size += min(size, limit-size)
	}
	return min(size, limit)
}

// nextRequest returns the size to request for v. A pending request is never raised, but is reduced if the limit was lowered.
func nextRequest(v model.GrowingVolume, wanted, limit int64) int64 {
	if v.Requested > v.Usable {
		wanted = min(v.Requested, limit)
	}
	if v.NotExpandable {
		wanted = min(wanted, v.Capacity)
	}
	return max(wanted, v.Usable)
}

// GrowVolumes expands volumes before they fill up. It never waits, so a volume that does not grow blocks nothing else.
func GrowVolumes(c model.Cluster) (model.Decision, bool) {
	if c.Want == 0 {
		return model.NoDecision()
	}
	wanted := desiredVolumeSize(c)
	for _, v := range c.VolumeGrowth.Volumes {
		if v.Usable < v.Requested && v.Requested <= v.Capacity {
			return model.TakeStep(model.GrowVolumeOf{Name: v.Member, Requested: v.Requested, Reached: v.Requested}, reasons.GrowingVolume,
				fmt.Sprintf("the volume of %s has grown to %s", v.Member, sizeText(v.Requested)))
		}
		if next := nextRequest(v, wanted, c.VolumeGrowth.Limit); next != v.Requested {
			return model.TakeStep(model.GrowVolumeOf{Name: v.Member, Requested: next, Reached: v.Usable}, reasons.GrowingVolume,
				fmt.Sprintf("requesting %s instead of %s for the volume of %s; database and WAL may need %s",
					sizeText(next), sizeText(v.Requested), v.Member, sizeText(neededVolumeSize(c))))
		}
	}
	return updateAttributesClass(c)
}

// updateAttributesClass does not wait for healthy members, as other live updates do: a slow disk may be why they are unhealthy.
func updateAttributesClass(c model.Cluster) (model.Decision, bool) {
	name := c.VolumeGrowth.OldClass
	if name == "" {
		return model.NoDecision()
	}
	return model.TakeStep(model.UpdateLiveFields{Name: name}, reasons.AdaptingMember, "updating the VolumeAttributesClass of "+name)
}

// VolumeGrowthBlocked reports whether automatic expansion, or a change of the VolumeAttributesClass, needs manual action.
func VolumeGrowthBlocked(c model.Cluster) model.Condition {
	blocked := expansionBlocked(c)
	if why := c.VolumeGrowth.NotModified; why != "" && !blocked.Holds {
		return model.Condition{Holds: true, Reason: reasons.VolumeNotModified, Message: why}
	}
	return blocked
}

func expansionBlocked(c model.Cluster) model.Condition {
	if c.VolumeGrowth.Limit == 0 {
		return model.Condition{}
	}
	for _, v := range c.VolumeGrowth.Volumes {
		if blocked := growthBlocked(v, c); blocked.Holds {
			return blocked
		}
	}
	return model.Condition{}
}

func growthBlocked(v model.GrowingVolume, c model.Cluster) model.Condition {
	switch limit := c.VolumeGrowth.Limit; {
	case v.NotExpandable && v.Capacity < limit:
		return model.Condition{Holds: true, Reason: reasons.VolumeCannotGrow,
			Message: fmt.Sprintf("the volume of %s has no StorageClass that allows expansion: "+
				"raise spec.storage.size when members need more space, and the operator replaces them", v.Member)}
	case v.Refusal != "":
		return model.Condition{Holds: true, Reason: reasons.VolumeCannotGrow,
			Message: fmt.Sprintf("the volume of %s cannot be expanded to %s: %s",
				v.Member, sizeText(v.Requested), v.Refusal)}
	case v.NeedsRestart && c.HasMemberList && !mayRestartForGrowth(c):
		return model.Condition{Holds: true, Reason: reasons.GrowthNeedsRestart,
			Message: fmt.Sprintf("%s needs a restart to use its larger volume, "+
				"which causes a short outage with one or two members: at a convenient time, run kubectl delete pod %[1]s", v.Member)}
	case v.Usable >= limit && neededVolumeSize(c) > v.Usable:
		return model.Condition{Holds: true, Reason: reasons.VolumeLimitReached,
			Message: fmt.Sprintf("database and WAL may need more than the %s that the volume of %s has: "+
				"raise spec.storage.maxSize", sizeText(v.Usable), v.Member)}
	}
	return model.Condition{}
}
