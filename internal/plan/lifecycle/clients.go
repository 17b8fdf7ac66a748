package lifecycle

import (
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/safety"
	"github.com/cozystack/etcd-operator/internal/quorum"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// timesInARow counts the restarts that disconnected the member's clients. The count resets after an hour without one.
func timesInARow(c model.ClientTraffic) int {
	if c.SinceDisconnect >= time.Hour {
		return 0
	}
	return c.StuckRestarts
}

// restartGracePeriod is how long another voter may be unavailable, for example during a restart, before it counts as failed.
const restartGracePeriod = 30 * time.Second

// needsAllForClients reports whether so many voters have failed that none can be left out of the Service. Brief unavailability does not
// count: clients would reconnect to the drained member and stay there. Only Pod readiness matters, because the operator itself may be
// partitioned.
func needsAllForClients(c model.Cluster) bool {
	willTakeClients := func(m model.Member) bool {
		isBrieflyAway := model.IsVoter(m) && model.IsStaying(m) && !model.IsWithheld(m) && max(m.UnreadyFor, m.UnhealthyFor) < restartGracePeriod
		return model.TakesClients(m) || isBrieflyAway
	}
	return c.Count(model.TakesClients) == 0 || c.Count(willTakeClients) < quorum.Size(c.Voters())
}

// ReturnClients adds a member back to the client Service. It needs no quorum.
func ReturnClients(c model.Cluster) (model.Decision, bool) {
	moved := c.LastAttempt(model.ClientsRemediation)
	for _, m := range c.MembersThat(model.IsWithheld) {
		var why string
		switch {
		case needsAllForClients(c):
			why = "too few other members serve clients"
		case m.Defragmentation.Running, m.Defragmentation.Requested && len(c.Alarms) == 0:
			continue
		case m.WithheldReason == model.ForDefragmentation:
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
		return model.TakeStep(model.ReturnClients{Name: m.Name}, reasons.ReturningClients, "adding "+m.Name+" back to the client Service: "+why)
	}
	return model.NoDecision()
}

// hasLingeringClients reports whether m may still have open client connections, because its process started before it left the Service. The
// uptime comes from the node's clock, which may be behind, so a member that was already restarted once never counts.
func hasLingeringClients(m model.Member) bool {
	wasFreed := m.SinceDisconnect > 0 && m.SinceDisconnect <= m.WithheldFor
	return model.IsWithheld(m) && m.OutOfService && m.UpFor > m.WithheldFor && !wasFreed
}

// IsWorthDraining reports whether m would keep its clients waiting for long, and the others can serve them.
func IsWorthDraining(c model.Cluster, m model.Member) bool {
	return !safety.IsReadQuickly(model.DataSize(c)) && len(c.Alarms) == 0 && safety.MayWithholdClients(c, m)
}

// IsDrainedForDefrag reports whether m leaves the client Service and restarts before a requested defragmentation.
func IsDrainedForDefrag(c model.Cluster, m model.Member) bool {
	return IsWorthDraining(c, m) && RestartObstacle(c, m) == ""
}

// AwaitsClientDrain reports whether m must still be drained of clients before its defragmentation. It is false if draining is impossible.
func AwaitsClientDrain(c model.Cluster, m model.Member) bool {
	if !m.Defragmentation.Requested || !IsDrainedForDefrag(c, m) {
		return false
	}
	isLeavingService := !m.OutOfService && m.WithheldFor < serviceUpdateTimeout
	return !model.IsWithheld(m) || isLeavingService || hasLingeringClients(m)
}

// serviceUpdateTimeout limits the wait until the client Service excludes a member. An admission policy may reject that update.
const serviceUpdateTimeout = 30 * time.Second
