package plan

import (
	"fmt"
	"slices"

	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// disarmAlarms disarms a CORRUPT alarm once its member is gone and the remaining voters hold the same data. It disarms NOSPACE once every
// database is below its quota, but never while CORRUPT is raised: etcd 3.5 accepts writes again as soon as any alarm is disarmed.
func disarmAlarms(c Cluster) (Decision, bool) {
	for _, a := range c.Alarms {
		switch {
		case a.Corrupt && c.DataAgrees && c.isCauseRemoved(a):
			return askEtcd(DisarmAlarm{a}, reasons.DisarmingAlarm, "disarming CORRUPT: all voters hold the same data again")
		case !a.Corrupt && !IsCorrupt(c) && isBelowQuota(c):
			return askEtcd(DisarmAlarm{a}, reasons.DisarmingAlarm, "disarming NOSPACE: the database of every member is below its quota again")
		}
	}
	return noDecision()
}

// IsCorrupt reports whether etcd has raised CORRUPT.
func IsCorrupt(c Cluster) bool {
	return slices.ContainsFunc(c.Alarms, func(a Alarm) bool { return a.Corrupt })
}

// isCauseRemoved reports whether the member that caused the alarm a is gone. If etcd does not know which member it was, isCauseRemoved
// reports whether the replacement of any member with different data was recorded recently.
func (c Cluster) isCauseRemoved(a Alarm) bool {
	if a.ID == 0 {
		return slices.ContainsFunc(c.RecentReplacements, func(b RecentReplacement) bool {
			return b.Reason == reasons.DataDiverged || b.Reason == reasons.DataInconsistent
		})
	}
	return !slices.ContainsFunc(c.Members, func(m Member) bool { return m.ID == a.ID })
}

// reportCorrupt reports a CORRUPT alarm that the operator cannot disarm. It is reached only if no member had to be replaced.
// It comes before awaitHealth, because no Pod is ready during the alarm.
func reportCorrupt(c Cluster) (Decision, bool) {
	i := slices.IndexFunc(c.Alarms, func(a Alarm) bool { return a.Corrupt })
	switch {
	case i < 0, c.HealthyVoters() < c.Voters(), c.Recovery.Phase == RecoveryChecking: // later rules have a more specific message
		return noDecision()
	case !c.DataAgrees:
		return waitFor(reasons.ComparingData, "etcd has raised CORRUPT and refuses writes; waiting for a comparison of the members' data",
			progress.RetryDelay)
	}
	about := ""
	if id := c.Alarms[i].ID; id != 0 {
		about = fmt.Sprintf(" for member %x", id)
	}
	return stall(reasons.CorruptionUnclear,
		"etcd has raised CORRUPT"+about+" and refuses writes, but all voters hold the same data: if this data "+
			"is right, disarm the alarm (etcdctl alarm disarm), otherwise restore the cluster from a snapshot")
}
