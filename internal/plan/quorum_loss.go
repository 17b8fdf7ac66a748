package plan

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cozystack/etcd-operator/internal/plan/progress"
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
	case isResponding(m):
		return Running
	case m.DataLost() || isOff:
		return Gone
	}
	return Startable
}

func (c Cluster) isGone(m Member) bool { return m.Role == Voter && c.RemainsOf(m) == Gone }

// IsQuorumGone reports whether the data of so many voters is gone that no quorum can come back by itself.
func (c Cluster) IsQuorumGone() bool {
	hasNoVoter := c.Voters() == 0 && c.count(func(m Member) bool { return m.Recorded }) == 0
	return c.isFormed() && !c.HasMemberList && (hasNoVoter || c.count(c.isGone) > quorum.Tolerance(c.Voters()))
}

// HasLostQuorum reports whether a formed cluster has lost its quorum, whether for a while or permanently.
func (c Cluster) HasLostQuorum() bool {
	return c.isFormed() && !c.HasMemberList && !c.IsAccessDenied() && c.HealthyVoters() < quorum.Size(c.Voters()) && !c.Recovery.HasStopped()
}

// ReportsQuorumLoss reports whether the status shows a loss of quorum after d. was means that it does already. A new loss needs its reason
// in d, which has another one while the members are just starting, and while a step is taken.
func ReportsQuorumLoss(c Cluster, d Decision, was bool) bool {
	begins := (d.Reason == reasons.QuorumLost || d.Reason == reasons.ClusterUnreachable) && !c.IsQuorumUnknown()
	isReported := begins || (was && c.Want > 0)
	return !c.Recovery.HasStopped() && (c.IsQuorumGone() || (c.HasLostQuorum() && isReported))
}

// IsQuorumUnknown reports whether the operator fails to see a quorum, although a majority of the voters is ready. The readiness probe needs
// a quorum, so the cause may be the operator's own network or node. After a real loss, the Pods become unready.
func (c Cluster) IsQuorumUnknown() bool {
	need := quorum.Size(c.Voters())
	ready := c.count(func(m Member) bool {
		looksWell := m.Ready && !m.Down && m.LossReason == ""
		return isHealthyVoter(m) || (isVoter(m) && looksWell)
	})
	return c.isFormed() && c.HealthyVoters() < need && ready >= need && !c.IsAccessDenied() && !c.Recovery.HasStopped()
}

func unknownQuorumMessage(c Cluster) string {
	return fmt.Sprintf("cluster availability is unknown: %d of %d voters respond to the operator, but a majority of the Pods is ready%s",
		c.HealthyVoters(), c.Voters(), memberProblems(c.Members))
}

// IsDataComplete reports whether that many voters' Raft logs are sure to include every acknowledged write. A quorum has stored each such
// write, so the logs must overlap with every possible quorum. Examples: one of two voters, two of three, or two of four.
func IsDataComplete(voters, logs int) bool { return voters > 0 && logs >= voters-quorum.Size(voters)+1 }

// voterSummary lists the voters that respond, those that could start, and those that have lost their data.
func voterSummary(c Cluster) string {
	names := map[Remains][]string{}
	for _, m := range c.membersThat(isVoter) {
		name := m.Name
		remains := c.RemainsOf(m)
		if m.Problem != "" && remains != Running {
			name += " (" + m.Problem + ")"
		}
		names[remains] = append(names[remains], name)
	}
	text := fmt.Sprintf("%d of %d voters respond; a quorum needs %d", len(names[Running]), c.Voters(), quorum.Size(c.Voters()))
	var parts []string
	for remains, what := range []string{"responding", "down, but may recover", "data lost"} {
		if members := names[Remains(remains)]; len(members) > 0 {
			parts = append(parts, what+": "+progress.JoinNames(members))
		}
	}
	return text + "; " + strings.Join(parts, "; ") + c.Rollout.rollbackMessage()
}

// RestoredAccess returns how authentication in restored data has to change, so that the old passwords in it cannot lock the operator out.
// The values are those of package v1alpha2: Root gives root the password that the operator knows, Everyone turns authentication off, and an
// empty string changes nothing.
//
// wanted means that the spec enables authentication, enabled that it is on now, and knowsRoot that the operator has root's password.
func RestoredAccess(wanted, enabled, knowsRoot bool) string {
	switch {
	case wanted && knowsRoot:
		return "Root"
	case !wanted && !enabled:
		return "Everyone"
	}
	return ""
}
