package space

import (
	"fmt"

	"github.com/cozystack/etcd-operator/internal/plan/lifecycle"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/safety"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// afterRestart returns m with the WAL that a restart would leave.
func afterRestart(m model.Member) model.Member {
	m.ShortWAL = m.ShortWAL || m.CanShortenWAL
	return m
}

// needsShorterWAL reports whether the full database of m can be defragmented only after a restart, in which etcd deletes old WAL files.
func needsShorterWAL(c model.Cluster, m model.Member) bool {
	return !model.IsCorrupt(c) && model.IsFull(m) && !model.CanDefragment(c, m) && model.CanDefragment(c, afterRestart(m))
}

// needsLongerProbe reports whether the liveness probe of m would kill etcd during the defragmentation of its full database.
func needsLongerProbe(c model.Cluster, m model.Member) bool {
	return m.ProbeTooShort && len(c.Alarms) > 0 && !model.IsCorrupt(c) && model.IsFull(m) && model.CanDefragment(c, m)
}

// Defragment frees the space of deleted data, so that a database that was full accepts writes again.
func Defragment(c model.Cluster) (model.Decision, bool) {
	next, ok := model.NextFullMember(c)
	if !ok || !lifecycle.MayTry(c, model.DefragRemediation) || !safety.MayInterrupt(c, next, model.FullDefrag).Allowed() {
		return model.NoDecision()
	}
	return model.AskEtcd(model.Defragment{Member: next.Ref()}, reasons.Defragmenting,
		fmt.Sprintf("defragmenting the database of %s, which frees %d of %d MiB",
			next.Name, (next.DBSize-model.UsedSpace(c, next))>>20, next.DBSize>>20))
}
