package space

import (
	"fmt"

	"github.com/cozystack/etcd-operator/internal/plan/lifecycle"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// maxVolumeShare is the largest quota without a warning, in percent of the volume. The rest is for the WAL and etcd's own snapshots.
const maxVolumeShare = 80

// QuotaNearVolumeSize reports whether a volume may become full before the quota stops writes.
func QuotaNearVolumeSize(s model.Space) model.Condition {
	if s.Quota == 0 || s.Volume == 0 || s.Quota <= s.Volume/100*maxVolumeShare {
		return model.Condition{}
	}
	return model.Condition{Holds: true, Reason: reasons.QuotaLeavesNoRoom,
		Message: fmt.Sprintf("the quota of the database is %d %% of the smallest volume (%d of %d bytes), "+
			"but the WAL needs space too, and etcd stops when a volume is full: set options.quotaBackendBytes to at most %d, or "+
			"enlarge the volumes", s.Quota*100/s.Volume, s.Quota, s.Volume, s.Volume/100*maxVolumeShare)}
}

// SmallVolume reports whether a volume is too small for a full database plus a typical WAL, although the quota is within maxVolumeShare.
func SmallVolume(s model.Space) model.Condition {
	if s.Quota == 0 || s.Volume == 0 || s.Volume >= s.Quota+model.WALSize || QuotaNearVolumeSize(s).Holds {
		return model.Condition{}
	}
	needed := max(s.Quota, model.WALSize) + model.WALSize // the default quota grows with the volume, to half of it
	return model.Condition{Holds: true, Reason: reasons.NoRoomForLog,
		Message: fmt.Sprintf("a volume of %d MiB is too small for a database of up to %d MiB and a WAL of "+
			"%d MiB; defragmentation may run out of space, and heavy writes may stop all members: raise spec.storage.size to at least %s",
			s.Volume>>20, s.Quota>>20, model.WALSize>>20, sizeText(needed))}
}

// sizeText returns a size as users write it in a spec, rounded up.
func sizeText(bytes int64) string { return fmt.Sprintf("%dMi", (bytes+1<<20-1)>>20) }

// QuotaBelowDatabase reports whether a quota is too small for the database. No member gets such a quota, because etcd refuses all writes as
// soon as a single member has reached its quota.
func QuotaBelowDatabase(quota, database int64) model.Condition {
	if model.FitsQuota(database, quota) {
		return model.Condition{}
	}
	return model.Condition{Holds: true, Reason: reasons.QuotaBelowDatabase,
		Message: fmt.Sprintf("the new quota would be %d MiB, but the database has %d MiB, so etcd would soon "+
			"refuse all writes: set options.quotaBackendBytes to at least %d, or compact and defragment first",
			quota>>20, database>>20, model.LeastQuotaFor(database))}
}

// AlarmNote is appended to the message of a cluster that matches its spec, and so is ready even with a full database.
func AlarmNote(c model.Cluster) string {
	if len(c.Alarms) == 0 {
		return ""
	}
	return "; etcd refuses writes: see the Available condition"
}

// FullMembers names one member whose database is full, and the fix, to be appended to the NOSPACE message.
func FullMembers(c model.Cluster) string {
	m, ok := c.FirstMember(func(m model.Member) bool {
		return model.IsFull(m) && !model.CanDefragment(c, m)
	}) // while it is full, no member is defragmented
	if !ok {
		m, ok = c.FirstMember(model.IsFull)
	}
	if !ok {
		return "; the operator disarms the alarm when every member responds and is below its quota" + lifecycle.SpaceWaitsFor(c)
	}
	return fmt.Sprintf(": the database of %s uses %d MiB of its quota of %d MiB", m.Name, m.DBSize>>20, m.Quota>>20) +
		adviseOnFull(c, afterRestart(m)) + lifecycle.SpaceWaitsFor(c)
}

// adviseOnFull says how to free space in the full database of m.
func adviseOnFull(c model.Cluster, m model.Member) string {
	most := m.Quota / 100 * model.MaxUsedShare
	if c.Space.Volume > 0 {
		most = min(most, model.SpaceForDefrag(c, m))
	}
	d := DatabaseOf(c, m.Name)
	goal := ""
	if most >= 1<<20 {
		goal = fmt.Sprintf("; the operator frees the space once at most %d MiB are in use", most>>20)
	}
	free := fmt.Sprintf(", of which %d MiB are free", (m.DBSize-model.UsedSpace(c, m))>>20)
	switch {
	case c.LastAttempt(model.DefragRemediation).HasFailed():
		return free + lifecycle.FailureNote(c, model.DefragRemediation)
	case model.CanDefragment(c, m):
		return free + "; the operator defragments it as soon as all members are healthy"
	case c.Space.Volume > 0 && model.SpaceForDefrag(c, m) < 1<<20:
		return "; its volume has no space for a defragmentation, so removing data is not enough: raise spec.storage.size, " +
			"and options.quotaBackendBytes if it is set"
	case !model.DefragmentationWouldHelp(c, m):
		return "; " + d.Advice() + goal
	}
	return free + "; its volume has no space for the copy that a defragmentation makes: raise spec.storage.size, or " + d.shrink() + goal
}
