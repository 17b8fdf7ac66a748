package plan

import (
	"fmt"
	"slices"

	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// DefragRule selects the members whose databases are worth a defragmentation: all of them, or those with more free space than FreeSpace. A
// database with at least MinReclaim of free space also qualifies if its free share exceeds FreeShare, or if it uses more of its quota than
// QuotaUsage.
type DefragRule struct {
	All                   bool
	FreeSpace, MinReclaim int64 // bytes
	FreeShare, QuotaUsage int64 // percent; 0 means not set

	Only []string // names of members; empty means any
}

// Selects reports whether the rule selects m, whose database holds inUse bytes.
func (r DefragRule) Selects(m Member, inUse int64) bool {
	free := m.DBSize - inUse
	switch {
	case r.All, free > r.FreeSpace:
		return true
	case free < r.MinReclaim:
		return false
	}
	isSparse := r.FreeShare > 0 && free > m.DBSize/100*r.FreeShare
	isNearQuota := r.QuotaUsage > 0 && m.Quota > 0 && m.DBSize > m.Quota/100*r.QuotaUsage
	return isSparse || isNearQuota
}

// SelectsAny reports whether the rule selects any member of c.
func (r DefragRule) SelectsAny(c Cluster) bool {
	return slices.ContainsFunc(c.Members, func(m Member) bool { return r.Selects(m, dataSize(c)) })
}

// dataSize returns how many bytes of data each database holds. All members hold the same data, but a member counts the space of deleted
// keys as free only at its next write. So the smallest reported size is the right one.
func dataSize(c Cluster) (size int64) {
	for _, m := range c.Members {
		if m.DBInUse > 0 && (size == 0 || m.DBInUse < size) {
			size = m.DBInUse
		}
	}
	return size
}

// DefragTarget is a member that an EtcdDefrag considers. It is defragmented unless Skip or Fail is set.
type DefragTarget struct {
	Member
	Skip, Fail string // reason, in one word, why a defragmentation is unnecessary (Skip) or impossible (Fail)
	Message    string
}

// SelectDefragTargets lists all members that are not leaving, in the order in which they are defragmented, the leader last. If the cluster
// is not in a state for a defragmentation, it returns no members, and the condition says why.
func SelectDefragTargets(c Cluster, rule DefragRule) ([]DefragTarget, progress.Condition) {
	members := c.membersThat(isStaying)
	if obstacle := defragObstacle(c, members, rule.Only); obstacle.Reason != "" {
		return nil, obstacle
	}
	slices.SortStableFunc(members, func(a, b Member) int {
		switch {
		case a.Leader() == b.Leader():
			return 0
		case a.Leader():
			return 1
		}
		return -1
	})
	var targets []DefragTarget
	for _, m := range members {
		target := DefragTarget{Member: m}
		switch {
		case len(rule.Only) > 0 && !slices.Contains(rule.Only, m.Name):
			target.Skip = reasons.NotNamed
			target.Message = "it is not listed in spec.members"
		case !rule.Selects(m, dataSize(c)):
			target.Skip = reasons.BelowThreshold
			target.Message = fmt.Sprintf("only %d of %d MiB are free, too little for a defragmentation",
				(m.DBSize-dataSize(c))>>20, m.DBSize>>20)
		case !hasSpaceForDefrag(c, m):
			target.Fail = reasons.NoRoomForCopy
			target.Message = fmt.Sprintf("the volume has too little free space: defragmentation needs %d MiB for a copy of the data, "+
				"in addition to the database and the WAL; raise spec.storage.size to at least %s",
				max(dataSize(c)>>20, 1), sizeText(m.DBSize+dataSize(c)+walSize))
		case defragmentationRisk(c, m) != "":
			target.Fail = reasons.FaultyVersion
			target.Message = defragmentationRisk(c, m)
		}
		targets = append(targets, target)
	}
	return targets, progress.Condition{}
}

// defragObstacle returns why no member is defragmented, or the zero Condition.
func defragObstacle(c Cluster, members []Member, named []string) progress.Condition {
	switch {
	case c.Want == 0:
		return progress.Waiting.Because(reasons.Paused, "the cluster is paused")
	case IsCorrupt(c):
		return progress.Stalled.Because(reasons.CorruptAlarm, "etcd has raised CORRUPT, so no member is defragmented")
	case !c.isFormed(), !c.HasMemberList, len(members) == 0, slices.ContainsFunc(members, func(m Member) bool { return !m.Healthy() }):
		return progress.Waiting.Because(reasons.ClusterNotReady, "waiting until all members are healthy")
	}
	for _, name := range named {
		if !slices.ContainsFunc(members, func(m Member) bool { return m.Name == name }) {
			return progress.Stalled.Because(reasons.DefragFailed,
				fmt.Sprintf("nothing was defragmented: spec.members names %q, but the members are %s", name, memberNames(members)))
		}
	}
	return progress.Condition{}
}

// defragmentationRisk returns why a defragmentation could damage the data of m, or "" if it could not. If etcd before 3.5.6 crashes
// meanwhile, it may apply its last writes twice and diverge from the other members (etcd pull request 14730). A full database is
// defragmented anyway: it accepts no writes.
func defragmentationRisk(c Cluster, m Member) string {
	runs, known := c.Versions.runningOn(m.Name)
	if !known || !runs.Less(etcdversion.New(3, 5, 6)) {
		return ""
	}
	fixed := etcdversion.Minors[0].Newest()
	return fmt.Sprintf("etcd %s can corrupt its data if it crashes during defragmentation; update it to %s first", runs, fixed)
}
