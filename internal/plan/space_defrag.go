package plan

import (
	"fmt"
	"slices"

	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// Limits for the defragmentation that the operator begins by itself, when a full database has raised the NOSPACE alarm.
const (
	// maxUsedShare is how much of its quota the data may use for a defragmentation to be worthwhile, in percent. It is lower than
	// maxQuotaShare, above which a database counts as full, so that a database is not defragmented again and again.
	maxUsedShare = 80
	// walSize is the usual size of a member's WAL, in bytes: six files of 64 MiB.
	walSize = 6 * 64 << 20
	// shortWALSize applies to Member.ShortWAL: two WAL files, one preallocated file, and as much again for the file system.
	shortWALSize = 4 * 64 << 20
)

// hasFreeSpace reports whether a defragmentation would bring the database of m well below its quota. Every database holds some data, so a
// used space of 0 means that it is unknown. After a failed defragmentation the result is false. That keeps compactHistory running, which
// shows whether keys were deleted since.
func hasFreeSpace(c Cluster, m Member) bool {
	used := usedSpace(c, m)
	return used > 0 && used <= m.Quota/100*maxUsedShare && !c.lastAttempt(defragRemediation).HasFailed()
}

// usedSpace returns how much data the database of m holds. A member updates this number only when it writes to its database, and
// countFreeSpace causes such a write. Before 3.5.20, etcd skips that write (unsafeSaveMemberToBackend), so the number may be too high. For
// such a member, the smallest number that any member reports applies.
func usedSpace(c Cluster, m Member) int64 {
	if runs, known := c.Versions.runningOn(m.Name); known && runs.Less(etcdversion.New(3, 5, 20)) {
		return dataSize(c)
	}
	return m.DBInUse
}

// canDefragment reports whether a defragmentation would free enough space in m, and the volume can hold the temporary copy.
func canDefragment(c Cluster, m Member) bool {
	return hasFreeSpace(c, m) && hasSpaceForDefrag(c, m)
}

// hasSpaceForDefrag reports whether the volume of m can hold a copy of its data, in addition to the database and the WAL.
func hasSpaceForDefrag(c Cluster, m Member) bool {
	return c.Space.Volume == 0 || dataSize(c) <= spaceForDefrag(c, m)
}

// spaceForDefrag estimates the free space on the volume of m. A short WAL counts only during an alarm: otherwise writes let it grow.
func spaceForDefrag(c Cluster, m Member) int64 {
	if m.ShortWAL && len(c.Alarms) > 0 {
		return c.Space.Volume - m.DBSize - shortWALSize
	}
	return c.Space.Volume - m.DBSize - walSize
}

// afterRestart returns m with the WAL that a restart would leave.
func afterRestart(m Member) Member {
	m.ShortWAL = m.ShortWAL || m.CanShortenWAL
	return m
}

// needsShorterWAL reports whether the full database of m can be defragmented only after a restart, in which etcd deletes old WAL files.
func needsShorterWAL(c Cluster, m Member) bool {
	return !IsCorrupt(c) && isFull(m) && !canDefragment(c, m) && canDefragment(c, afterRestart(m))
}

// needsLongerProbe reports whether the liveness probe of m would kill etcd during the defragmentation of its full database.
func needsLongerProbe(c Cluster, m Member) bool {
	return m.ProbeTooShort && len(c.Alarms) > 0 && !IsCorrupt(c) && isFull(m) && canDefragment(c, m)
}

// getsMoreSpace reports whether m is about to get a larger quota or volume. That comes first, because a repeatedly failing defragmentation
// would block it.
func getsMoreSpace(c Cluster, m Member) bool {
	return (needsRestart(m) && FitsQuota(m.DBSize, c.Space.Quota)) || (c.mayReplaceForSettings(m) && m.Disk.TooSmall)
}

// nextFullMember finds the member whose full database is defragmented next, the leader last. etcd refuses writes until every member has
// free space, so it finds one only if every full database can be defragmented.
func nextFullMember(c Cluster) (Member, bool) {
	if len(c.Alarms) == 0 {
		return Member{}, false
	}
	full := c.membersThat(isFull)
	isInTheWay := func(m Member) bool {
		return !isVoter(m) || !canDefragment(c, m) || getsMoreSpace(c, m) || m.ProbeTooShort
	}
	switch {
	case len(full) == 0, slices.ContainsFunc(full, isInTheWay):
		return Member{}, false
	case full[0].Leader() && len(full) > 1:
		return full[1], true
	}
	return full[0], true
}

// defragment frees the space of deleted data, so that a database that was full accepts writes again.
func defragment(c Cluster) (Decision, bool) {
	next, ok := nextFullMember(c)
	if !ok || !c.mayTry(defragRemediation) || !MayInterrupt(c, next, FullDefrag).Allowed() {
		return noDecision()
	}
	return askEtcd(Defragment{next.Ref()}, reasons.Defragmenting, fmt.Sprintf("defragmenting the database of %s, which frees %d of %d MiB",
		next.Name, (next.DBSize-usedSpace(c, next))>>20, next.DBSize>>20))
}
