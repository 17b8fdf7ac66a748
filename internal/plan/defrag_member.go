package plan

import (
	"fmt"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// Defragmentation is the progress of a member's defragmentation that an EtcdDefrag has requested.
type Defragmentation struct {
	Requested bool          // it is requested, and has not begun
	Running   bool          // it has begun, and its result is not recorded
	Since     time.Duration // time since it began
}

// isDefragmenting reports whether m may still be being defragmented. If its container has restarted since, it is not.
func isDefragmenting(m Member) bool {
	return m.Defragmentation.Running && m.UpFor >= m.Defragmentation.Since
}

// ExpectsDisruption reports whether a member is, or is about to be, unavailable without an eviction: for an optional restart or an
// EtcdDefrag. Its Pod stays ready for some seconds, so the PDB must require one more member. The stricter PDB must not block a rollout's
// eviction.
func ExpectsDisruption(c Cluster) bool {
	return c.Voters() > 2 && c.count(func(m Member) bool {
		isDue := m.Defragmentation.Requested && !awaitsClientDrain(c, m)
		isNext := isDue && c.count(isRestartImminent) == 0 && MayInterrupt(c, m, RequestedDefrag).Allowed()
		return isNext || isDefragmenting(m) || m.Container.endsSoon()
	}) > 0
}

// defragmentOnRequest starts a defragmentation that an EtcdDefrag requested. While an invariant forbids that, later rules still run.
func defragmentOnRequest(c Cluster) (Decision, bool) {
	m, ok := c.firstMember(func(m Member) bool {
		return m.Defragmentation.Requested && MayInterrupt(c, m, RequestedDefrag).Allowed()
	})
	if !ok {
		return noDecision()
	}
	if !hasSpaceForDefrag(c, m) { // the database has grown since the EtcdDefrag selected it
		return takeStep(RecordDefragmentation{m.Ref(), reasons.NoRoomForCopy}, reasons.Defragmenting,
			fmt.Sprintf("not defragmenting %s: its volume has no space for a copy of the database", m.Name))
	}
	if d, wait := awaitSettled(c, "defragmenting "+m.Name+" next"); wait {
		return d, wait
	}
	if to, ok := NextLeader(c, m); ok && m.Leader() {
		return askEtcd(MoveLeader{m.Ref(), to.Ref()}, reasons.MovingLeader,
			fmt.Sprintf("transferring leadership from %[1]s to %[2]s, because %[1]s is defragmented next", m.Name, to.Name))
	}
	if awaitsClientDrain(c, m) {
		return drainClients(c, m)
	}
	d, ok := askEtcd(DefragmentOnRequest{m.Ref()}, reasons.Defragmenting, "defragmenting the database of "+m.Name)
	d.CausesOutage = c.Voters() == 1
	if d.CausesOutage {
		d.Message += "; the cluster is unavailable until that is done"
	}
	if why := restartObstacle(c, m); why != "" && isWorthDraining(c, m) {
		d.Message += "; its clients are blocked meanwhile, because it cannot be restarted to disconnect them: " + why
	}
	return d, ok
}

// serviceUpdateTimeout limits the wait until the client Service excludes a member. An admission policy may reject that update.
const serviceUpdateTimeout = 30 * time.Second

// forDefragmentation is the value of ClientTraffic.WithheldReason for a member that is drained for a defragmentation.
const forDefragmentation = "Defragmentation"

// isWorthDraining reports whether m would keep its clients waiting for long, and the others can serve them.
func isWorthDraining(c Cluster, m Member) bool {
	return !IsReadQuickly(dataSize(c)) && len(c.Alarms) == 0 && mayWithhold(c, m)
}

// RestartsForDefrag reports whether an EtcdDefrag would restart a member, to disconnect its clients.
func RestartsForDefrag(c Cluster, name string) bool {
	m, _ := c.findMember(name)
	return isDrainedForDefrag(c, m)
}

func isDrainedForDefrag(c Cluster, m Member) bool {
	return isWorthDraining(c, m) && restartObstacle(c, m) == ""
}

// awaitsClientDrain reports whether m must still be drained of clients before its defragmentation. It is false if draining is impossible.
func awaitsClientDrain(c Cluster, m Member) bool {
	if !m.Defragmentation.Requested || !isDrainedForDefrag(c, m) {
		return false
	}
	isLeavingService := !m.OutOfService && m.WithheldFor < serviceUpdateTimeout
	return !isWithheld(m) || isLeavingService || hasLingeringClients(m)
}

// drainClients drains the clients from m: see ClientTraffic. m stays in the Service while its restart is not allowed.
func drainClients(c Cluster, m Member) (Decision, bool) {
	switch {
	case !mayRestartOptionally(c, m):
		return noDecision()
	case !isWithheld(m):
		return takeStep(WithholdClients{m.Name, forDefragmentation}, reasons.Defragmenting,
			fmt.Sprintf("removing %s from the client Service, because it is defragmented next", m.Name))
	case !m.OutOfService:
		return waitFor(reasons.Defragmenting, "waiting until the client Service excludes "+m.Name, progress.RetryDelay)
	}
	return beginRestart(c, m, "it is defragmented next")
}

// awaitDefragmentation waits until a member that is being defragmented responds again, and then records the result. If its container has
// restarted meanwhile, the defragmentation was interrupted and the database is unchanged.
func awaitDefragmentation(c Cluster) (Decision, bool) {
	m, ok := c.firstMember(func(m Member) bool { return m.Defragmentation.Running })
	switch {
	case !ok:
		return noDecision()
	case !isDefragmenting(m):
		return takeStep(RecordDefragmentation{m.Ref(), reasons.Interrupted}, reasons.Defragmenting,
			m.Name+" restarted before its defragmentation finished")
	case m.Healthy():
		return takeStep(RecordDefragmentation{m.Ref(), ""}, reasons.Defragmenting, "recording the result of the defragmentation of "+m.Name)
	}
	return waitFor(reasons.Defragmenting,
		fmt.Sprintf("the database of %s is being defragmented; the member does not respond until that is done",
			m.Name), progress.RetryDelay)
}
