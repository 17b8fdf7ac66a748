package model

import (
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/plan/compaction"
)

// Space is the quota of the database and the size of the smallest volume, in bytes. 0 means unknown.
type Space struct{ Quota, Volume int64 }

// maxQuotaShare is how large a database may be, in percent of its quota, so that etcd can accept writes for some time.
const maxQuotaShare = 90

// FitsQuota reports whether a database leaves enough headroom below a quota.
func FitsQuota(database, quota int64) bool { return database <= quota/100*maxQuotaShare }

// LeastQuotaFor returns the smallest quota for which FitsQuota is true.
func LeastQuotaFor(database int64) int64 { return (database/maxQuotaShare + 1) * 100 }

// IsFull reports whether m would soon raise NOSPACE again.
func IsFull(m Member) bool { return !FitsQuota(m.DBSize, m.Quota) }

// KeyHistory describes the old revisions of keys, which use space in the database until they are compacted.
type KeyHistory struct {
	Revision int64 // the newest revision

	// PlannedRevision is the revision up to which the operator compacts once Since has reached keptHistory; 0 if nothing is planned.
	PlannedRevision int64
	Compacted       bool          // the operator has compacted up to PlannedRevision
	Since           time.Duration // time since the compaction was planned or, once it is done, since it was done

	// These concern compactions before the database is full: see space/compact_early.go.
	UsedAtMark   int64 // bytes in use when the compaction was planned
	HasRetention bool  // the spec sets a compaction retention
	LargestQuota int64 // the quota on volumes of spec.storage.maxSize

	Retention compaction.Retention // from the spec, for messages

	KeepsAll   bool  // the spec turns compaction off
	BatchLimit int64 // rows per compaction batch; writes are blocked during a batch
	compaction.Findings
}

// DatabaseUse is how many bytes the fullest database uses, and the lowest quota.
type DatabaseUse struct{ Used, Quota int64 }

// Share returns a percentage of the quota, in bytes.
func (u DatabaseUse) Share(percent int64) int64 { return u.Quota / 100 * percent }

// DatabaseUse returns how full the databases are. It ignores members that report no sizes.
func (c Cluster) DatabaseUse() (u DatabaseUse) {
	for _, m := range c.Members {
		if m.DBInUse > 0 && m.Quota > 0 {
			u.Used = max(u.Used, m.DBInUse)
			if u.Quota == 0 || m.Quota < u.Quota {
				u.Quota = m.Quota
			}
		}
	}
	return u
}

// MostInUse returns how many bytes the fullest database uses.
func (c Cluster) MostInUse() int64 { return c.DatabaseUse().Used }

// Limits for the defragmentation that the operator begins by itself, when a full database has raised the NOSPACE alarm.
const (
	// MaxUsedShare is how much of its quota the data may use for a defragmentation to be worthwhile, in percent. It is lower than
	// maxQuotaShare, above which a database counts as full, so that a database is not defragmented again and again.
	MaxUsedShare = 80
	// WALSize is the usual size of a member's WAL, in bytes: six files of 64 MiB.
	WALSize = 6 * 64 << 20
	// shortWALSize applies to Member.ShortWAL: two WAL files, one preallocated file, and as much again for the file system.
	shortWALSize = 4 * 64 << 20
)

// DefragmentationWouldHelp reports whether a defragmentation would bring the database of m well below its quota. Every database holds some
// data, so a used space of 0 means that it is unknown. After a failed defragmentation the result is false. That keeps CompactHistory
// running, which shows whether keys were deleted since.
func DefragmentationWouldHelp(c Cluster, m Member) bool {
	used := UsedSpace(c, m)
	return used > 0 && used <= m.Quota/100*MaxUsedShare && !c.LastAttempt(DefragRemediation).HasFailed()
}

// UsedSpace returns how much data the database of m holds. A member updates this number only when it writes to its database, and
// countFreeSpace causes such a write. Before 3.5.20, etcd skips that write (unsafeSaveMemberToBackend), so the number may be too high. For
// such a member, the smallest number that any member reports applies.
func UsedSpace(c Cluster, m Member) int64 {
	if runs, known := c.Versions.RunningOn(m.Name); known && runs.Less(etcdversion.New(3, 5, 20)) {
		return DataSize(c)
	}
	return m.DBInUse
}

// CanDefragment reports whether a defragmentation would free enough space in m, and the volume can hold the temporary copy.
func CanDefragment(c Cluster, m Member) bool {
	return DefragmentationWouldHelp(c, m) && HasSpaceForDefrag(c, m)
}

// HasSpaceForDefrag reports whether the volume of m can hold a copy of its data, in addition to the database and the WAL.
func HasSpaceForDefrag(c Cluster, m Member) bool {
	return c.Space.Volume == 0 || DataSize(c) <= SpaceForDefrag(c, m)
}

// SpaceForDefrag estimates the free space on the volume of m. A short WAL counts only during an alarm: otherwise writes let it grow.
func SpaceForDefrag(c Cluster, m Member) int64 {
	if m.ShortWAL && len(c.Alarms) > 0 {
		return c.Space.Volume - m.DBSize - shortWALSize
	}
	return c.Space.Volume - m.DBSize - WALSize
}

// getsMoreSpace reports whether m is about to get a larger quota or volume. That comes first, because a repeatedly failing defragmentation
// would block it.
func getsMoreSpace(c Cluster, m Member) bool {
	return (NeedsRestart(m) && FitsQuota(m.DBSize, c.Space.Quota)) || (c.MayReplaceForSettings(m) && m.Disk.TooSmall)
}

// NextFullMember finds the member whose full database is defragmented next, the leader last. etcd refuses writes until every member has
// free space, so it finds one only if every full database can be defragmented.
func NextFullMember(c Cluster) (Member, bool) {
	if len(c.Alarms) == 0 {
		return Member{}, false
	}
	full := c.MembersThat(IsFull)
	isInTheWay := func(m Member) bool {
		return !IsVoter(m) || !CanDefragment(c, m) || getsMoreSpace(c, m) || m.ProbeTooShort
	}
	switch {
	case len(full) == 0, slices.ContainsFunc(full, isInTheWay):
		return Member{}, false
	case full[0].Leader() && len(full) > 1:
		return full[1], true
	}
	return full[0], true
}

// DataSize returns how many bytes of data each database holds. All members hold the same data, but a member counts the space of deleted
// keys as free only at its next write. So the smallest reported size is the right one.
func DataSize(c Cluster) (size int64) {
	for _, m := range c.Members {
		if m.DBInUse > 0 && (size == 0 || m.DBInUse < size) {
			size = m.DBInUse
		}
	}
	return size
}
