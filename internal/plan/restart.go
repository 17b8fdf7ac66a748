package plan

import (
	"fmt"
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/internal/reasons"
)

// An optional restart only serves to close the client connections of a working member. It restarts the container, so the member keeps its
// Pod, node and volume. There is no eviction, so the PDB must first be tightened to block node drains:
//
//	BeginRestart     The status records the restart. It counts towards the fleet's limit of rollouts.
//	Apply            The PodDisruptionBudget needs one more member.
//	RequestRestart   The launcher stops etcd. If the reason ends or another member fails before that: WithdrawRestart.
//	EndRestart       The member is ready again, or the request has expired.
type (
	// BeginRestart records in status that the container of a member restarts next.
	BeginRestart struct{ Name string }
	// RequestRestart asks the member's launcher for that restart.
	RequestRestart struct{ Name string }
	// WithdrawRestart cancels the request.
	WithdrawRestart struct{ Name string }
	// EndRestart deletes the record.
	EndRestart struct{}
)

const (
	// RestartWindow is how long after BeginRestart the launcher may still act. A later restart would be based on a stale view of the cluster.
	RestartWindow = 30 * time.Second
	// restartExpiry adds the time until the Pod shows that etcd stops.
	restartExpiry = RestartWindow + 15*time.Second
)

// backOffReset is how long a container must run before the kubelet resets its restart back-off. An earlier restart would leave it in
// CrashLoopBackOff for up to five minutes.
const backOffReset = 10 * time.Minute

// Container is the container of a member's etcd.
type Container struct {
	Obstacle     string // why its Pod allows no optional restart; empty if it does
	HasRestarted bool   // in this Pod, for any cause
	WasOOMKilled bool   // its last termination was an OOM kill

	Phase RestartPhase
	Since time.Duration // since BeginRestart
}

// RestartPhase says how far an optional restart is.
type RestartPhase uint8

// The phases.
const (
	NoRestart RestartPhase = iota
	RestartPlanned
	RestartRequested
	RestartWithdrawn // the launcher may have read the request already
	ContainerEnded   // the next container may be running already
)

// endsSoon reports whether the container may exit for an optional restart at any moment.
func (c Container) endsSoon() bool {
	return c.Phase != NoRestart && c.Phase != ContainerEnded && c.Since < restartExpiry
}

func hasOptionalRestart(m Member) bool { return m.Container.Phase != NoRestart }

// restartObstacle returns what permanently prevents an optional restart of m, or "".
func restartObstacle(c Cluster, m Member) string {
	switch {
	case c.ManualReplacement:
		return "spec.memberReplacement.mode is Manual"
	case c.Rollout.OnDelete, awaitsPodDeletion(m):
		return "spec.updateStrategy.type is OnDelete"
	case m.CannotRestart:
		return "its data is in memory"
	case m.LacksCertificate:
		return "its certificate was deleted"
	}
	return m.Container.Obstacle
}

func wouldBackOff(m Member) bool { return m.Container.HasRestarted && m.UpFor < backOffReset }

// mayRestartOptionally guards all optional restarts, and must stay true until the container exits. The rules also apply the concurrency
// limit.
func mayRestartOptionally(c Cluster, m Member) bool {
	isUnsteady := func(o Member) bool {
		return o.Name != m.Name && (isSettling(o) || isRestartImminent(o) || hasOptionalRestart(o) || isDefragmenting(o))
	}
	isFollower := m.Presence == PodPresent && !m.Down && !m.Leader()
	isGoodTime := c.HasMemberList && c.count(isUnsteady) == 0 && c.Recovery.Phase != RecoveryChecking // a recovery may be reading its data
	keepsQuorum := mayWithhold(c, m) && MayInterrupt(c, m, Restart).Allowed()
	return restartObstacle(c, m) == "" && !wouldBackOff(m) && isFollower && isGoodTime && keepsQuorum
}

func beginRestart(c Cluster, m Member, why string) (Decision, bool) {
	if hasOptionalRestart(m) || !mayRestartOptionally(c, m) {
		return noDecision()
	}
	return takeStep(BeginRestart{m.Name}, restartReason(m),
		fmt.Sprintf("restarting the container of %s, so that its clients connect to other members: %s", m.Name, why))
}

func restartReason(m Member) string {
	if m.WithheldReason == forDefragmentation {
		return reasons.Defragmenting
	}
	return reasons.FreeingClients
}

// restartContainer takes the steps after BeginRestart.
func restartContainer(c Cluster) (Decision, bool) {
	m, ok := c.firstMember(hasOptionalRestart)
	if !ok {
		return noDecision()
	}
	isWanted := isWithheld(m) && m.Container.Since < RestartWindow
	mayGoOn := isWanted && mayRestartOptionally(c, m)
	switch m.Container.Phase {
	case RestartPlanned:
		holdsDrains := !slices.ContainsFunc(c.Objects, func(o Object) bool { return o.Kind == DisruptionBudget && !o.Current })
		if mayGoOn && holdsDrains {
			return takeStep(RequestRestart{m.Name}, restartReason(m), "stopping etcd in Pod "+m.Name)
		}
	case RestartRequested:
		if withdrawal := (WithdrawRestart{m.Name}); !mayGoOn && !c.wasRefused(withdrawal) {
			return takeStep(withdrawal, restartReason(m), "cancelling the restart of "+m.Name+": it has timed out, or is no longer needed or safe")
		}
	default:
	}
	return endRestart(m, isWanted)
}

// endRestart deletes the record of a finished or expired restart. If the member does not come back, the failure rules handle it.
func endRestart(m Member, isWanted bool) (Decision, bool) {
	switch {
	case m.Container.Phase == ContainerEnded:
		if m.Ready || m.LossReason != "" || !isWithheld(m) {
			return takeStep(EndRestart{}, restartReason(m), "the container of "+m.Name+" has restarted")
		}
	case !m.Container.endsSoon(), m.Container.Phase == RestartPlanned && !isWanted:
		return takeStep(EndRestart{}, restartReason(m), m.Name+" has not restarted, and keeps its open connections")
	}
	return noDecision()
}

// restartNote says why an optional restart does not begin, to be appended to a message.
func restartNote(c Cluster) string {
	m, ok := c.firstMember(func(m Member) bool { return hasLingeringClients(m) || awaitsClientDrain(c, m) })
	switch {
	case !ok:
	case restartObstacle(c, m) != "":
		return fmt.Sprintf("; %s is not restarted, and keeps its open connections: %s", m.Name, restartObstacle(c, m))
	case wouldBackOff(m):
		return fmt.Sprintf("; the restart of %s is deferred until it has run for %s, to avoid CrashLoopBackOff", m.Name, backOffReset)
	case c.NoSlot[RolloutSlot] != "":
		return fmt.Sprintf("; the restart of %s is queued: %s", m.Name, c.NoSlot[RolloutSlot])
	}
	return ""
}
