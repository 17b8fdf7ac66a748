package plan

import (
	"fmt"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/pass"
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

// ExpectsSilence reports whether a member is defragmented on request, now or next. Its Pod stays ready for some seconds, so the
// PodDisruptionBudget has to ask for one more. It does not while a member is about to restart, because that needs an eviction too.
func ExpectsSilence(c Cluster) bool {
	return c.Voters() > 2 && c.count(func(m Member) bool {
		isNext := m.Defragmentation.Requested && c.count(isRestarting) == 0 && MayInterrupt(c, m, RequestedDefrag).Allowed()
		return isNext || isDefragmenting(m)
	}) > 0
}

// defragmentOnRequest begins a defragmentation that an EtcdDefrag requested. While it may not, later rules go on.
func defragmentOnRequest(c Cluster) (Decision, bool) {
	m, ok := c.firstMember(func(m Member) bool {
		return m.Defragmentation.Requested && MayInterrupt(c, m, RequestedDefrag).Allowed()
	})
	if !ok {
		return noDecision()
	}
	if !hasRoomForCopy(c, m) { // the database has grown since the EtcdDefrag selected it
		return takeStep(RecordDefragmentation{m.Ref(), noRoomForCopy}, "Defragmenting",
			fmt.Sprintf("not defragmenting %s: its volume has no room for a copy of the database", m.Name))
	}
	if d, wait := awaitSettled(c, "defragmenting "+m.Name+" next"); wait {
		return d, wait
	}
	if to, ok := NextLeader(c, m); ok && m.Leader() {
		return askEtcd(MoveLeader{m.Ref(), to.Ref()}, "MovingLeader",
			fmt.Sprintf("moving leadership from %[1]s to %[2]s, because %[1]s is defragmented next", m.Name, to.Name))
	}
	if d, ok := clearOfClients(c, m); ok {
		return d, ok
	}
	d, ok := askEtcd(DefragmentOnRequest{m.Ref()}, "Defragmenting", "defragmenting the database of "+m.Name)
	d.CausesOutage = c.Voters() == 1
	if d.CausesOutage {
		d.Message += "; the cluster does not serve until that is done"
	}
	return d, ok
}

const (
	// forDefragmentation is the reason why such a member gets no clients.
	forDefragmentation = "Defragmentation"
	// narrowingPatience limits the wait until the client Service leaves a member out. A policy may refuse that.
	narrowingPatience = 30 * time.Second
)

// clearOfClients takes the clients from a member that would keep them waiting for long: see Clients. Where that is impossible or
// helps nobody, the member is defragmented with its clients.
func clearOfClients(c Cluster, m Member) (Decision, bool) {
	mayRestart := mayFreeClients(c, m) && m.Cordoned != Yes // its next Pod might not start
	if IsReadQuickly(dataSize(c)) || len(c.Alarms) > 0 || !mayRestart || !mayWithhold(c, m) {
		return noDecision()
	}
	switch {
	case !isWithheld(m):
		return takeStep(WithholdClients{m.Name, forDefragmentation}, "Defragmenting",
			fmt.Sprintf("taking %s out of the client Service, because it is defragmented next", m.Name))
	case !m.OutOfService && m.WithheldFor < narrowingPatience:
		return waitFor("Defragmenting", "waiting until the client Service leaves out "+m.Name, pass.RetryDelay)
	case hasLingeringClients(m):
		return takeStep(FreeClients{m.Name, m.timesInARow()}, "Defragmenting",
			"restarting "+m.Name+", so that its clients use other members during its defragmentation")
	}
	return noDecision()
}

// Reasons why a requested defragmentation has left the database unchanged.
const (
	noRoomForCopy = "NoRoomForCopy"
	interrupted   = "Interrupted"
)

// awaitDefragmentation waits until a member that is being defragmented answers again, and then records the result. If its container has
// restarted meanwhile, the defragmentation was interrupted and the database is unchanged.
func awaitDefragmentation(c Cluster) (Decision, bool) {
	m, ok := c.firstMember(func(m Member) bool { return m.Defragmentation.Running })
	switch {
	case !ok:
		return noDecision()
	case !isDefragmenting(m):
		return takeStep(RecordDefragmentation{m.Ref(), interrupted}, "Defragmenting", m.Name+" has restarted before it was defragmented")
	case m.Healthy():
		return takeStep(RecordDefragmentation{m.Ref(), ""}, "Defragmenting", "recording the result of the defragmentation of "+m.Name)
	}
	return waitFor("Defragmenting", fmt.Sprintf("the database of %s is being defragmented; the member does not answer until that is done",
		m.Name), pass.RetryDelay)
}
