package space

import (
	"fmt"
	"slices"

	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/plan/model"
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
func (r DefragRule) Selects(m model.Member, inUse int64) bool {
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
func (r DefragRule) SelectsAny(c model.Cluster) bool {
	return slices.ContainsFunc(c.Members, func(m model.Member) bool { return r.Selects(m, model.DataSize(c)) })
}

// DefragTarget is a member that an EtcdDefrag considers. It is defragmented unless Skip or Fail is set.
type DefragTarget struct {
	model.Member
	Skip, Fail string // reason, in one word, why a defragmentation is unnecessary (Skip) or impossible (Fail)
	Message    string
}

// SelectDefragTargets lists all members that are not leaving, in the order in which they are defragmented, the leader last. If the cluster
// is not in a state for a defragmentation, it returns no members, and the condition says why.
func SelectDefragTargets(c model.Cluster, rule DefragRule) ([]DefragTarget, progress.Condition) {
	members := c.MembersThat(model.IsStaying)
	if obstacle := defragObstacle(c, members, rule.Only); obstacle.Reason != "" {
		return nil, obstacle
	}
	slices.SortStableFunc(members, func(a, b model.Member) int {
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
		case !rule.Selects(m, model.DataSize(c)):
			target.Skip = reasons.BelowThreshold
			target.Message = fmt.Sprintf("only %d of %d MiB are free, too little for a defragmentation",
				(m.DBSize-model.DataSize(c))>>20, m.DBSize>>20)
		case !model.HasSpaceForDefrag(c, m):
			target.Fail = reasons.NoRoomForCopy
			target.Message = fmt.Sprintf("the volume has too little free space: defragmentation needs %d MiB for a copy of the data, "+
				"in addition to the database and the WAL; raise spec.storage.size to at least %s",
				max(model.DataSize(c)>>20, 1), sizeText(m.DBSize+model.DataSize(c)+model.WALSize))
		case defragmentationRisk(c, m) != "":
			target.Fail = reasons.FaultyVersion
			target.Message = defragmentationRisk(c, m)
		}
		targets = append(targets, target)
	}
	return targets, progress.Condition{}
}

// defragObstacle returns why no member is defragmented, or the zero Condition.
func defragObstacle(c model.Cluster, members []model.Member, named []string) progress.Condition {
	switch {
	case c.Want == 0:
		return progress.Waiting.Because(reasons.Paused, "the cluster is paused")
	case model.IsCorrupt(c):
		return progress.Stalled.Because(reasons.CorruptAlarm, "etcd has raised CORRUPT, so no member is defragmented")
	case !c.IsFormed(), !c.HasMemberList, len(members) == 0, slices.ContainsFunc(members, func(m model.Member) bool { return !m.Healthy() }):
		return progress.Waiting.Because(reasons.ClusterNotReady, "waiting until all members are healthy")
	}
	for _, name := range named {
		if !slices.ContainsFunc(members, func(m model.Member) bool { return m.Name == name }) {
			return progress.Stalled.Because(reasons.DefragFailed,
				fmt.Sprintf("nothing was defragmented: spec.members names %q, but the members are %s", name, model.MemberNames(members)))
		}
	}
	return progress.Condition{}
}

// defragmentationRisk returns why a defragmentation could damage the data of m, or "" if it could not. If etcd before 3.5.6 crashes
// meanwhile, it may apply its last writes twice and diverge from the other members (etcd pull request 14730). A full database is
// defragmented anyway: it accepts no writes.
func defragmentationRisk(c model.Cluster, m model.Member) string {
	runs, known := c.Versions.RunningOn(m.Name)
	if !known || !runs.Less(etcdversion.New(3, 5, 6)) {
		return ""
	}
	fixed := etcdversion.Minors[0].Newest()
	return fmt.Sprintf("etcd %s can corrupt its data if it crashes during defragmentation; update it to %s first", runs, fixed)
}
