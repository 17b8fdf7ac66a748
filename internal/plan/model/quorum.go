package model

import (
	"slices"

	"github.com/cozystack/etcd-operator/internal/quorum"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// Remains says how much is left of a voter after a loss of quorum: its process, only its data, or nothing.
type Remains int

// The states, from the best to the worst.
const (
	Running   Remains = iota // it responds
	Startable                // it has its data, and can serve again once its problem is repaired
	Gone                     // its data is gone
)

// RemainsOf returns the state of the voter m after a loss of quorum. Data on a node that does not respond counts as gone only if the node
// was deleted or is shut down, or if a user has declared that it is off.
func (c Cluster) RemainsOf(m Member) Remains {
	isOff := m.NodeOff || (m.LossReason == reasons.NodeLost && slices.Contains(c.Recovery.NodesOff, m.Topology.Node))
	switch {
	case IsResponding(m):
		return Running
	case m.DataLost() || isOff:
		return Gone
	}
	return Startable
}

func (c Cluster) isGone(m Member) bool { return m.Role == Voter && c.RemainsOf(m) == Gone }

// IsQuorumGone reports whether the data of so many voters is gone that no quorum can come back by itself.
func (c Cluster) IsQuorumGone() bool {
	hasNoVoter := c.Voters() == 0 && c.Count(func(m Member) bool { return m.Recorded }) == 0
	return c.IsFormed() && !c.HasMemberList && (hasNoVoter || c.Count(c.isGone) > quorum.Tolerance(c.Voters()))
}

// IsQuorumGoing reports whether IsQuorumGone will hold once the Pods that are stopping have stopped, because their PVCs are deleted.
func (c Cluster) IsQuorumGoing() bool {
	losesData := func(m Member) bool { return c.isGone(m) || (IsVoter(m) && HoldsDeletedVolume(m) && m.Stopping()) }
	return c.Count(losesData) > quorum.Tolerance(c.Voters())
}

// HasLostQuorum reports whether a formed cluster has lost its quorum, whether for a while or permanently.
func (c Cluster) HasLostQuorum() bool {
	return c.IsFormed() && !c.HasMemberList && !c.IsAccessDenied() && c.HealthyVoters() < quorum.Size(c.Voters()) && !c.Recovery.HasStopped()
}

// IsQuorumUnknown reports whether the operator fails to see a quorum, although a majority of the voters is ready. The readiness probe needs
// a quorum, so the cause may be the operator's own network or node. After a real loss, the Pods become unready.
func (c Cluster) IsQuorumUnknown() bool {
	need := quorum.Size(c.Voters())
	ready := c.Count(func(m Member) bool {
		looksWell := m.Ready && !m.Down && m.LossReason == ""
		return IsHealthyVoter(m) || (IsVoter(m) && looksWell)
	})
	return c.IsFormed() && c.HealthyVoters() < need && ready >= need && !c.IsAccessDenied() && !c.Recovery.HasStopped()
}
