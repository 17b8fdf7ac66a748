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

// needsTurn exempts a learner, which is part of a change that has begun, and a cluster whose spare has the data already. Others cannot
// wait: an alarm stops writes, a lost member that answers may serve wrong data, and data in memory ends with the next restart.
func needsTurn(c Cluster, m Member) bool {
	isUrgent := len(c.Alarms) > 0 || m.Lost && m.Answered() || c.InMemory
	return isVoter(m) && !isMoving(m) && !c.Spare.IsReady() && !isUrgent
}

func turnHasCome(c Cluster, m Member) Refusal {
	if c.NoTurn == "" || !needsTurn(c, m) {
		return Refusal{}
	}
	return Refusal{fleetLimit, c.NoTurn}
}

// Margin returns how many more voters may fail before the cluster loses its quorum.
func (c Cluster) Margin() int { return c.HealthyVoters() - quorum.Size(c.Voters()) }
