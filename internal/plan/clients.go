package plan

import (
	"time"

	"github.com/cozystack/etcd-operator/internal/quorum"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// Clients says whether a member takes clients. This file has the one way to take them away, in two steps:
//
//  1. WithholdClients: the client Service leads no new connections to the member.
//  2. BeginRestart: its container restarts. Nothing else closes its open connections, and clients of a Service keep theirs.
//
// The member votes all the while. At most a minority is without clients, so every quorum has a member in the Service.
type Clients struct {
	Withheld     string        // why its EtcdMember says that it gets no clients; empty if it gets them
	WithheldFor  time.Duration // since that was recorded
	OutOfService bool          // the client Service does not select its Pod any more

	Freed         int           // how often it got a new Pod because it was stuck, with less than an hour in between
	FreedAgo      time.Duration // since the last restart of its Pod or its container for its clients
	IsLastRestart bool          // nothing else has asked for a new Pod since
}

// timesInARow counts the restarts that freed its clients. An hour without one ends the row.
func (c Clients) timesInARow() int {
	if c.FreedAgo >= time.Hour {
		return 0
	}
	return c.Freed
}

// restartPatience is how long another voter may be away, as for a restart, before it counts as failed.
const restartPatience = 30 * time.Second

func isWithheld(m Member) bool { return m.Withheld != "" && isStaying(m) }

// mayWithhold reports whether a majority of the voters takes clients without m.
func mayWithhold(c Cluster, m Member) bool {
	others := c.count(func(o Member) bool { return o.Name != m.Name && takesClients(o) })
	return others >= quorum.Size(c.Voters())
}

func takesClients(m Member) bool { return isVoter(m) && isStaying(m) && m.Ready && !isWithheld(m) }

// needsAllForClients reports whether so many voters have failed that none can be spared. A short absence does not count: clients would
// settle on the member that they have just left. Only the Pods matter, because the operator may be the one that is cut off.
func needsAllForClients(c Cluster) bool {
	willTakeClients := func(m Member) bool {
		isBrieflyAway := isVoter(m) && isStaying(m) && !isWithheld(m) && max(m.UnreadyFor, m.UnhealthyFor) < restartPatience
		return takesClients(m) || isBrieflyAway
	}
	return c.count(takesClients) == 0 || c.count(willTakeClients) < quorum.Size(c.Voters())
}

// returnClients lets a member take clients again. It needs no quorum.
func returnClients(c Cluster) (Decision, bool) {
	moved := c.lastAttempt(clientsRemedy)
	for _, m := range c.membersThat(isWithheld) {
		var why string
		switch {
		case needsAllForClients(c):
			why = "too few other members take them"
		case m.Defragmentation.Running, m.Defragmentation.Requested && len(c.Alarms) == 0:
			continue
		case m.Withheld == forDefragmentation:
			why = "no defragmentation is due"
		case c.ManualReplacement:
			why = "spec.memberReplacement.mode is Manual"
		case moved.HasFailed() && moved.Member == m.Name:
			why = "taking them away has not helped"
		case m.Slow == "":
			why = "it is not slow any more"
		case m.LikeMajority, m.Slow.IsCPUStarvation():
			why = "its disk and network are not far slower than those of the others"
		default:
			continue
		}
		return takeStep(ReturnClients{m.Name}, reasons.ReturningClients, m.Name+" gets clients again: "+why)
	}
	return noDecision()
}

// hasLingeringClients reports whether m has left the Service, but its process is older than that, and so may still have clients. The
// age of a process comes from the clock of its node, which may be behind. So one restart is enough.
func hasLingeringClients(m Member) bool {
	wasFreed := m.FreedAgo > 0 && m.FreedAgo <= m.WithheldFor
	return isWithheld(m) && m.OutOfService && m.UpFor > m.WithheldFor && !wasFreed
}
