package lifecycle

import (
	"fmt"
	"slices"

	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// DisarmAlarms disarms a CORRUPT alarm once its member is gone and the remaining voters hold the same data. It disarms NOSPACE once every
// database is below its quota, but never while CORRUPT is raised: etcd 3.5 accepts writes again as soon as any alarm is disarmed.
func DisarmAlarms(c model.Cluster) (model.Decision, bool) {
	for _, a := range c.Alarms {
		switch {
		case a.Corrupt && c.DataAgrees && isCauseRemoved(c, a):
			return model.AskEtcd(model.DisarmAlarm{Alarm: a}, reasons.DisarmingAlarm, "disarming CORRUPT: all voters hold the same data again")
		case !a.Corrupt && !model.IsCorrupt(c) && isBelowQuota(c):
			return model.AskEtcd(model.DisarmAlarm{Alarm: a}, reasons.DisarmingAlarm,
				"disarming NOSPACE: the database of every member is below its quota again")
		}
	}
	return model.NoDecision()
}

// isCauseRemoved reports whether the member that caused the alarm a is gone. If etcd does not know which member it was, isCauseRemoved
// reports whether the replacement of any member with different data was recorded recently.
func isCauseRemoved(c model.Cluster, a model.Alarm) bool {
	if a.ID == 0 {
		return slices.ContainsFunc(c.RecentReplacements, func(b model.RecentReplacement) bool {
			return b.Reason == reasons.DataDiverged || b.Reason == reasons.DataInconsistent
		})
	}
	return !slices.ContainsFunc(c.Members, func(m model.Member) bool { return m.ID == a.ID })
}

// ReportCorrupt reports a CORRUPT alarm that the operator cannot disarm. It is reached only if no member had to be replaced.
// It comes before AwaitHealth, because no Pod is ready during the alarm.
func ReportCorrupt(c model.Cluster) (model.Decision, bool) {
	i := slices.IndexFunc(c.Alarms, func(a model.Alarm) bool { return a.Corrupt })
	switch {
	case i < 0, c.HealthyVoters() < c.Voters(), c.Recovery.Phase == model.RecoveryChecking: // later rules have a more specific message
		return model.NoDecision()
	case !c.DataAgrees:
		return model.WaitFor(reasons.ComparingData, "etcd has raised CORRUPT and refuses writes; waiting for a comparison of the members' data",
			progress.RetryDelay)
	}
	about := ""
	if id := c.Alarms[i].ID; id != 0 {
		about = fmt.Sprintf(" for member %x", id)
	}
	return model.Stall(reasons.CorruptionUnclear,
		"etcd has raised CORRUPT"+about+" and refuses writes, but all voters hold the same data: if this data "+
			"is right, disarm the alarm (etcdctl alarm disarm), otherwise restore the cluster from a snapshot")
}

// isBelowQuota reports whether all listed members have responded and are below their quota. Any one can raise NOSPACE, which blocks all
// writes.
func isBelowQuota(c model.Cluster) bool {
	return c.Count(func(m model.Member) bool { return m.Role != model.Unlisted && (!m.Responded() || model.IsFull(m)) }) == 0
}

// SpaceWaitsFor names the unhealthy voters that prevent clearing NOSPACE, to be appended to a message.
func SpaceWaitsFor(c model.Cluster) string {
	down := c.MembersThat(func(m model.Member) bool { return model.IsVoter(m) && !m.Healthy() })
	if len(c.Alarms) == 0 || model.IsCorrupt(c) || len(down) == 0 {
		return ""
	}
	return fmt.Sprintf("; cannot clear NOSPACE until %s recovers or is replaced: until then, "+
		"the operator neither defragments the other members nor restarts them with a larger quota", model.MemberNames(down))
}
