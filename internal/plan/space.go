package plan

import (
	"fmt"

	"github.com/cozystack/etcd-operator/internal/reasons"
)

// Space is the quota of the database and the size of the smallest volume, in bytes. 0 means unknown.
type Space struct{ Quota, Volume int64 }

// maxVolumeShare is the largest quota without a warning, in percent of the volume. The rest is for the WAL and etcd's own snapshots.
const maxVolumeShare = 80

// maxQuotaShare is how large a database may be, in percent of its quota, so that etcd can accept writes for some time.
const maxQuotaShare = 90

// QuotaNearVolumeSize reports whether a volume may become full before the quota stops writes.
func QuotaNearVolumeSize(s Space) Condition {
	if s.Quota == 0 || s.Volume == 0 || s.Quota <= s.Volume/100*maxVolumeShare {
		return Condition{}
	}
	return Condition{true, reasons.QuotaLeavesNoRoom,
		fmt.Sprintf("the quota of the database is %d %% of the smallest volume (%d of %d bytes), "+
			"but the WAL needs space too, and etcd stops when a volume is full: set options.quotaBackendBytes to at most %d, or "+
			"enlarge the volumes", s.Quota*100/s.Volume, s.Quota, s.Volume, s.Volume/100*maxVolumeShare)}
}

// SmallVolume reports whether a volume is too small for a full database plus a typical WAL, although the quota is within maxVolumeShare.
func SmallVolume(s Space) Condition {
	if s.Quota == 0 || s.Volume == 0 || s.Volume >= s.Quota+walSize || QuotaNearVolumeSize(s).Holds {
		return Condition{}
	}
	needed := max(s.Quota, walSize) + walSize // the default quota grows with the volume, to half of it
	return Condition{true, reasons.NoRoomForLog, fmt.Sprintf("a volume of %d MiB is too small for a database of up to %d MiB and a WAL of "+
		"%d MiB; defragmentation may run out of space, and heavy writes may stop all members: raise spec.storage.size to at least %s",
		s.Volume>>20, s.Quota>>20, walSize>>20, sizeText(needed))}
}

// sizeText returns a size as users write it in a spec, rounded up.
func sizeText(bytes int64) string { return fmt.Sprintf("%dMi", (bytes+1<<20-1)>>20) }

// FitsQuota reports whether a database leaves enough headroom below a quota.
func FitsQuota(database, quota int64) bool { return database <= quota/100*maxQuotaShare }

// leastQuotaFor returns the smallest quota for which FitsQuota is true.
func leastQuotaFor(database int64) int64 { return (database/maxQuotaShare + 1) * 100 }

// QuotaBelowDatabase reports whether a quota is too small for the database. No member gets such a quota, because etcd refuses all writes as
// soon as a single member has reached its quota.
func QuotaBelowDatabase(quota, database int64) Condition {
	if FitsQuota(database, quota) {
		return Condition{}
	}
	return Condition{true, reasons.QuotaBelowDatabase,
		fmt.Sprintf("the new quota would be %d MiB, but the database has %d MiB, so etcd would soon "+
			"refuse all writes: set options.quotaBackendBytes to at least %d, or compact and defragment first",
			quota>>20, database>>20, leastQuotaFor(database))}
}

// isFull reports whether m would soon raise NOSPACE again.
func isFull(m Member) bool { return !FitsQuota(m.DBSize, m.Quota) }

// isBelowQuota reports whether all listed members have responded and are below their quota. Any one can raise NOSPACE, which blocks all
// writes.
func isBelowQuota(c Cluster) bool {
	return c.count(func(m Member) bool { return m.Role != Unlisted && (!m.Responded() || isFull(m)) }) == 0
}

// alarmNote is appended to the message of a cluster that matches its spec, and so is ready even with a full database.
func alarmNote(c Cluster) string {
	if len(c.Alarms) == 0 {
		return ""
	}
	return "; etcd refuses writes: see the Available condition"
}

// fullMembers names one member whose database is full, and the fix, to be appended to the NOSPACE message.
func fullMembers(c Cluster) string {
	m, ok := c.firstMember(func(m Member) bool { return isFull(m) && !canDefragment(c, m) }) // while it is full, no member is defragmented
	if !ok {
		m, ok = c.firstMember(isFull)
	}
	if !ok {
		return "; the operator disarms the alarm when every member responds and is below its quota" + spaceWaitsFor(c)
	}
	return fmt.Sprintf(": the database of %s uses %d MiB of its quota of %d MiB", m.Name, m.DBSize>>20, m.Quota>>20) +
		spaceAdvice(c, afterRestart(m)) + spaceWaitsFor(c)
}

// spaceAdvice says how to free space in the full database of m.
func spaceAdvice(c Cluster, m Member) string {
	most := m.Quota / 100 * maxUsedShare
	if c.Space.Volume > 0 {
		most = min(most, spaceForDefrag(c, m))
	}
	d := c.DatabaseOf(m.Name)
	goal := ""
	if most >= 1<<20 {
		goal = fmt.Sprintf("; the operator frees the space once at most %d MiB are in use", most>>20)
	}
	free := fmt.Sprintf(", of which %d MiB are free", (m.DBSize-usedSpace(c, m))>>20)
	switch {
	case c.lastAttempt(defragRemediation).HasFailed():
		return free + c.failureNote(defragRemediation)
	case canDefragment(c, m):
		return free + "; the operator defragments it as soon as all members are healthy"
	case c.Space.Volume > 0 && spaceForDefrag(c, m) < 1<<20:
		return "; its volume has no space for a defragmentation, so removing data is not enough: raise spec.storage.size, " +
			"and options.quotaBackendBytes if it is set"
	case !hasFreeSpace(c, m):
		return "; " + d.Advice() + goal
	}
	return free + "; its volume has no space for the copy that a defragmentation makes: raise spec.storage.size, or " + d.shrink() + goal
}

// spaceWaitsFor names the unhealthy voters that prevent clearing NOSPACE, to be appended to a message.
func spaceWaitsFor(c Cluster) string {
	down := c.membersThat(func(m Member) bool { return isVoter(m) && !m.Healthy() })
	if len(c.Alarms) == 0 || IsCorrupt(c) || len(down) == 0 {
		return ""
	}
	return fmt.Sprintf("; cannot clear NOSPACE until %s recovers or is replaced: until then, "+
		"the operator neither defragments the other members nor restarts them with a larger quota", memberNames(down))
}
