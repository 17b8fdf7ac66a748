package lifecycle

import (
	"fmt"
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/safety"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// An optional restart only serves to close the client connections of a working member. It restarts the container, so the member keeps its
// Pod, node and volume. There is no eviction, so the PDB must first be tightened to block node drains:
//
//	BeginRestart     The status records the restart. It counts towards the fleet's limit of rollouts.
//	Apply            The PodDisruptionBudget needs one more member.
//	RequestRestart   The launcher stops etcd. If the reason ends or another member fails before that: WithdrawRestart.
//	EndRestart       The member is ready again, or the request has expired.

// backOffReset is how long a container must run before the kubelet resets its restart back-off. An earlier restart would leave it in
// CrashLoopBackOff for up to five minutes.
const backOffReset = 10 * time.Minute

func hasOptionalRestart(m model.Member) bool { return m.Container.Phase != model.NoRestart }

// RestartObstacle returns what permanently prevents an optional restart of m, or "".
func RestartObstacle(c model.Cluster, m model.Member) string {
	switch {
	case c.ManualReplacement:
		return "spec.memberReplacement.mode is Manual"
	case c.Rollout.OnDelete, model.AwaitsPodDeletion(m):
		return "spec.updateStrategy.type is OnDelete"
	case m.CannotRestart:
		return "its data is in memory"
	case m.LacksCertificate:
		return "its certificate was deleted"
	}
	return m.Container.Obstacle
}

func wouldBackOff(m model.Member) bool { return m.Container.HasRestarted && m.UpFor < backOffReset }

// MayRestartOptionally guards all optional restarts, and must stay true until the container exits. The rules also apply the concurrency
// limit.
func MayRestartOptionally(c model.Cluster, m model.Member) bool {
	isUnsteady := func(o model.Member) bool {
		return o.Name != m.Name && (IsSettling(o) || model.IsRestartImminent(o) || hasOptionalRestart(o) || model.IsDefragmenting(o))
	}
	isFollower := m.Presence == model.PodPresent && !m.Down && !m.Leader()
	isGoodTime := c.HasMemberList && c.Count(isUnsteady) == 0 &&
		c.Recovery.Phase != model.RecoveryChecking // a recovery may be reading its data
	keepsQuorum := safety.MayWithholdClients(c, m) && safety.MayInterrupt(c, m, model.Restart).Allowed()
	return RestartObstacle(c, m) == "" && !wouldBackOff(m) && isFollower && isGoodTime && keepsQuorum
}

// BeginRestart plans an optional restart of m, if MayRestartOptionally allows it.
func BeginRestart(c model.Cluster, m model.Member, why string) (model.Decision, bool) {
	if hasOptionalRestart(m) || !MayRestartOptionally(c, m) {
		return model.NoDecision()
	}
	return model.TakeStep(model.BeginRestart{Name: m.Name}, restartReason(m),
		fmt.Sprintf("restarting the container of %s, so that its clients connect to other members: %s", m.Name, why))
}

func restartReason(m model.Member) string {
	if m.WithheldReason == model.ForDefragmentation {
		return reasons.Defragmenting
	}
	return reasons.FreeingClients
}

// RestartContainer takes the steps after BeginRestart.
func RestartContainer(c model.Cluster) (model.Decision, bool) {
	m, ok := c.FirstMember(hasOptionalRestart)
	if !ok {
		return model.NoDecision()
	}
	isWanted := model.IsWithheld(m) && m.Container.Since < model.RestartWindow
	mayGoOn := isWanted && MayRestartOptionally(c, m)
	switch m.Container.Phase {
	case model.RestartPlanned:
		holdsDrains := !slices.ContainsFunc(c.Objects, func(o model.Object) bool { return o.Kind == model.DisruptionBudget && !o.Current })
		if mayGoOn && holdsDrains {
			return model.TakeStep(model.RequestRestart{Name: m.Name}, restartReason(m), "stopping etcd in Pod "+m.Name)
		}
	case model.RestartRequested:
		if withdrawal := (model.WithdrawRestart{Name: m.Name}); !mayGoOn && !c.WasRefused(withdrawal) {
			return model.TakeStep(withdrawal, restartReason(m),
				"cancelling the restart of "+m.Name+": it has timed out, or is no longer needed or safe")
		}
	default:
	}
	return endRestart(m, isWanted)
}

// endRestart deletes the record of a finished or expired restart. If the member does not come back, the failure rules handle it.
func endRestart(m model.Member, isWanted bool) (model.Decision, bool) {
	switch {
	case m.Container.Phase == model.ContainerEnded:
		if m.Ready || m.LossReason != "" || !model.IsWithheld(m) {
			return model.TakeStep(model.EndRestart{}, restartReason(m), "the container of "+m.Name+" has restarted")
		}
	case !m.Container.EndsSoon(), m.Container.Phase == model.RestartPlanned && !isWanted:
		return model.TakeStep(model.EndRestart{}, restartReason(m), m.Name+" has not restarted, and keeps its open connections")
	}
	return model.NoDecision()
}

// RestartNote says why an optional restart does not begin, to be appended to a message.
func RestartNote(c model.Cluster) string {
	m, ok := c.FirstMember(func(m model.Member) bool { return hasLingeringClients(m) || AwaitsClientDrain(c, m) })
	switch {
	case !ok:
	case RestartObstacle(c, m) != "":
		return fmt.Sprintf("; %s is not restarted, and keeps its open connections: %s", m.Name, RestartObstacle(c, m))
	case wouldBackOff(m):
		return fmt.Sprintf("; the restart of %s is deferred until it has run for %s, to avoid CrashLoopBackOff", m.Name, backOffReset)
	case c.NoSlot[model.RolloutSlot] != "":
		return fmt.Sprintf("; the restart of %s is queued: %s", m.Name, c.NoSlot[model.RolloutSlot])
	}
	return ""
}
