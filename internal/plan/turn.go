package plan

import (
	"github.com/cozystack/etcd-operator/internal/quorum"
)

const fleetLimit = "FleetLimit"

// NeedsTurn reports whether d begins a replacement that has to stay within the limit for all clusters.
func NeedsTurn(c Cluster, d Decision) bool {
	step, ok := d.Step.(RecordReplacement)
	if !ok || IsMove(step.Reason) {
		return false
	}
	m, _ := c.findMember(step.Name)
	return needsTurn(c, m)
}

// needsTurn exempts a learner, which is part of a change that has begun, and a cluster whose spare has the data already. A cluster in
// memory cannot wait: the next restart of a Pod could end its quorum permanently.
func needsTurn(c Cluster, m Member) bool {
	return isVoter(m) && !isMoving(m) && !c.Spare.IsReady() && !c.InMemory
}

func turnHasCome(c Cluster, m Member) Refusal {
	if c.NoTurn == "" || !needsTurn(c, m) {
		return Refusal{}
	}
	return Refusal{fleetLimit, c.NoTurn}
}

// Margin returns how many more voters may fail before the cluster loses its quorum.
func (c Cluster) Margin() int { return c.HealthyVoters() - quorum.Size(c.Voters()) }
