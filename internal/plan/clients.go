package plan

import (
	"time"

	"github.com/cozystack/etcd-operator/internal/quorum"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// ClientTraffic says whether a member receives client traffic. Clients are always drained from a member in two steps:
//
//  1. WithholdClients: the client Service routes no new connections to the member.
//  2. BeginRestart: its container restarts. Nothing else closes its open connections, which outlive a change of the Service's endpoints.
//
// The member keeps voting. At most a minority is drained, so every quorum has a member in the Service.
type ClientTraffic struct {
	WithheldReason string        // why its EtcdMember excludes it from the client Service; empty if it is included
	WithheldFor    time.Duration // time since the exclusion was recorded
	OutOfService   bool          // the client Service does not select its Pod any more

	StuckRestarts   int           // consecutive Pod restarts because it was stuck, less than an hour apart
	SinceDisconnect time.Duration // time since its Pod or container was last restarted to disconnect clients
	IsLastRestart   bool          // no other Pod restart has been requested since
}

// timesInARow counts the restarts that disconnected the member's clients. The count resets after an hour without one.
func (c ClientTraffic) timesInARow() int {
	if c.SinceDisconnect >= time.Hour {
		return 0
	}
	return c.StuckRestarts
}

// restartGracePeriod is how long another voter may be unavailable, for example during a restart, before it counts as failed.
const restartGracePeriod = 30 * time.Second

func isWithheld(m Member) bool { return m.WithheldReason != "" && isStaying(m) }

// mayWithhold reports whether a majority of the voters would still serve clients without m.
func mayWithhold(c Cluster, m Member) bool {
	others := c.count(func(o Member) bool { return o.Name != m.Name && takesClients(o) })
	return others >= quorum.Size(c.Voters())
}

func takesClients(m Member) bool { return isVoter(m) && isStaying(m) && m.Ready && !isWithheld(m) }

// needsAllForClients reports whether so many voters have failed that none can be left out of the Service. Brief unavailability does not
// count: clients would reconnect to the drained member and stay there. Only Pod readiness matters, because the operator itself may be
// partitioned.
func needsAllForClients(c Cluster) bool {
	willTakeClients := func(m Member) bool {
		isBrieflyAway := isVoter(m) && isStaying(m) && !isWithheld(m) && max(m.UnreadyFor, m.UnhealthyFor) < restartGracePeriod
		return takesClients(m) || isBrieflyAway
	}
	return c.count(takesClients) == 0 || c.count(willTakeClients) < quorum.Size(c.Voters())
}

// returnClients adds a member back to the client Service. It needs no quorum.
func returnClients(c Cluster) (Decision, bool) {
	moved := c.lastAttempt(clientsRemediation)
	for _, m := range c.membersThat(isWithheld) {
		var why string
		switch {
		case needsAllForClients(c):
			why = "too few other members serve clients"
		case m.Defragmentation.Running, m.Defragmentation.Requested && len(c.Alarms) == 0:
			continue
		case m.WithheldReason == forDefragmentation:
			why = "no defragmentation is due"
		case c.ManualReplacement:
			why = "spec.memberReplacement.mode is Manual"
		case moved.HasFailed() && moved.Member == m.Name:
			why = "removing it did not help"
		case m.Slow == "":
			why = "it is no longer slow"
		case m.LikeMajority, m.Slow.IsCPUStarvation():
			why = "its disk and network latencies are similar to those of the other members"
		default:
			continue
		}
		return takeStep(ReturnClients{m.Name}, reasons.ReturningClients, "adding "+m.Name+" back to the client Service: "+why)
	}
	return noDecision()
}

// hasLingeringClients reports whether m may still have open client connections, because its process started before it left the Service. The
// uptime comes from the node's clock, which may be behind, so a member that was already restarted once never counts.
func hasLingeringClients(m Member) bool {
	wasFreed := m.SinceDisconnect > 0 && m.SinceDisconnect <= m.WithheldFor
	return isWithheld(m) && m.OutOfService && m.UpFor > m.WithheldFor && !wasFreed
}
