package plan

import (
	"fmt"
	"slices"

	"github.com/cozystack/etcd-operator/internal/reasons"
)

// VolumeGrowth describes how volumes grow by themselves. All sizes are in bytes.
type VolumeGrowth struct {
	Limit   int64 // spec.storage.maxSize; 0 turns growth off
	Volumes []GrowingVolume
}

// GrowingVolume is the bound volume of a member that stays.
type GrowingVolume struct {
	Member       string
	Usable       int64  // the size that the defaults of etcd follow
	Requested    int64  // more than Usable while the volume grows
	Capacity     int64  // may be more than was requested
	LongestLog   int64  // the size of the write-ahead log with the largest writes
	Fixed        bool   // its StorageClass does not expand volumes
	Refusal      string // why the API server or the storage does not grant Requested
	NeedsRestart bool   // only a restart gives the member the room that it needs
}

// GrowVolumeOf writes into an EtcdMember which size its volume should get, and which one it has got, in bytes.
type GrowVolumeOf struct {
	Name               string
	Requested, Reached int64
}

func (GrowVolumeOf) step() {}

// mayRestartForGrowth reports whether members restart to use volumes that have grown by themselves. A smaller cluster would stop serving.
func mayRestartForGrowth(c Cluster) bool { return min(c.Want, c.count(isVoter)) >= 3 }

// neededVolumeSize returns the room for a database that is a quarter larger than now, with either the longest log, or the usual log and
// the copy of a defragmentation. Only kubelets know the real use of a volume, and a log fills it faster than it could be expanded.
func neededVolumeSize(c Cluster) int64 {
	var log int64
	database := c.Standby.DBSize
	for _, m := range c.Members {
		database = max(database, m.DBSize)
		if m.LossReason == reasons.DiskFull { // it cannot report its size
			database = max(database, min(m.Quota, c.VolumeGrowth.Limit))
		}
	}
	for _, v := range c.VolumeGrowth.Volumes {
		log = max(log, v.LongestLog)
	}
	database += database / 4
	return database + max(log, database+logSize)
}

// wantedVolumeSize returns the size for all volumes. It doubles, because some clouds allow only a few expansions a day. It is 0 while
// volumes are on their way to spec.storage.size, which a user may still take back.
func wantedVolumeSize(c Cluster) (size int64) {
	if slices.ContainsFunc(c.Members, func(m Member) bool { return m.Disk.TooSmall || m.Disk.NotRequested }) {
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

// nextRequest returns the size to request for v. An open request is never raised, and a lower limit takes it back.
func (v GrowingVolume) nextRequest(wanted, limit int64) int64 {
	if v.Requested > v.Usable {
		wanted = min(v.Requested, limit)
	}
	if v.Fixed {
		wanted = min(wanted, v.Capacity)
	}
	return max(wanted, v.Usable)
}

// growVolumes never waits, so a volume that does not grow holds up nothing else.
func growVolumes(c Cluster) (Decision, bool) {
	if c.Want == 0 {
		return noDecision()
	}
	wanted := wantedVolumeSize(c)
	for _, v := range c.VolumeGrowth.Volumes {
		if v.Usable < v.Requested && v.Requested <= v.Capacity {
			return takeStep(GrowVolumeOf{v.Member, v.Requested, v.Requested}, reasons.GrowingVolume,
				fmt.Sprintf("the volume of %s has grown to %s", v.Member, sizeText(v.Requested)))
		}
		if next := v.nextRequest(wanted, c.VolumeGrowth.Limit); next != v.Requested {
			return takeStep(GrowVolumeOf{v.Member, next, v.Usable}, reasons.GrowingVolume,
				fmt.Sprintf("requesting %s instead of %s for the volume of %s; database and log may need %s",
					sizeText(next), sizeText(v.Requested), v.Member, sizeText(neededVolumeSize(c))))
		}
	}
	return noDecision()
}

// VolumeGrowthBlocked reports whether members get no more room unless a person acts.
func VolumeGrowthBlocked(c Cluster) Condition {
	if c.VolumeGrowth.Limit == 0 {
		return Condition{}
	}
	for _, v := range c.VolumeGrowth.Volumes {
		if blocked := v.blocked(c); blocked.Holds {
			return blocked
		}
	}
	return Condition{}
}

func (v GrowingVolume) blocked(c Cluster) Condition {
	switch limit := c.VolumeGrowth.Limit; {
	case v.Fixed && v.Capacity < limit:
		return Condition{true, reasons.VolumeCannotGrow, fmt.Sprintf("the volume of %s has no StorageClass that allows expansion: "+
			"raise spec.storage.size when members need more room, and the operator replaces them", v.Member)}
	case v.Refusal != "":
		return Condition{true, reasons.VolumeCannotGrow, fmt.Sprintf("the volume of %s does not grow to %s: %s",
			v.Member, sizeText(v.Requested), v.Refusal)}
	case v.NeedsRestart && c.Listed && !mayRestartForGrowth(c):
		return Condition{true, reasons.GrowthNeedsRestart, fmt.Sprintf("%s needs a restart to use its larger volume, which interrupts a cluster of "+
			"one or two: when that suits you, run kubectl delete pod %[1]s", v.Member)}
	case v.Usable >= limit && neededVolumeSize(c) > v.Usable:
		return Condition{true, reasons.VolumeLimitReached, fmt.Sprintf("database and log may need more than the %s that the volume of %s has: "+
			"raise spec.storage.maxSize", sizeText(v.Usable), v.Member)}
	}
	return Condition{}
}
