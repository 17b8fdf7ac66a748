package space

import (
	"fmt"

	"github.com/cozystack/etcd-operator/internal/plan/lifecycle"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/plan/safety"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// ExpectsDisruption reports whether a member is, or is about to be, unavailable without an eviction: for an optional restart or an
// EtcdDefrag. Its Pod stays ready for some seconds, so the PDB must require one more member. The stricter PDB must not block a rollout's
// eviction.
func ExpectsDisruption(c model.Cluster) bool {
	return c.Voters() > 2 && c.Count(func(m model.Member) bool {
		isDue := m.Defragmentation.Requested && !lifecycle.AwaitsClientDrain(c, m)
		isNext := isDue && c.Count(model.IsRestartImminent) == 0 && safety.MayInterrupt(c, m, model.RequestedDefrag).Allowed()
		return isNext || model.IsDefragmenting(m) || m.Container.EndsSoon()
	}) > 0
}

// DefragmentOnRequest starts a defragmentation that an EtcdDefrag requested. While an invariant forbids that, later rules still run.
func DefragmentOnRequest(c model.Cluster) (model.Decision, bool) {
	m, ok := c.FirstMember(func(m model.Member) bool {
		return m.Defragmentation.Requested && safety.MayInterrupt(c, m, model.RequestedDefrag).Allowed()
	})
	if !ok {
		return model.NoDecision()
	}
	if !model.HasSpaceForDefrag(c, m) { // the database has grown since the EtcdDefrag selected it
		return model.TakeStep(model.RecordDefragmentation{Member: m.Ref(), Reason: reasons.NoRoomForCopy}, reasons.Defragmenting,
			fmt.Sprintf("not defragmenting %s: its volume has no space for a copy of the database", m.Name))
	}
	if d, wait := lifecycle.AwaitSettled(c, "defragmenting "+m.Name+" next"); wait {
		return d, wait
	}
	if to, ok := lifecycle.NextLeader(c, m); ok && m.Leader() {
		return model.AskEtcd(model.MoveLeader{From: m.Ref(), To: to.Ref()}, reasons.MovingLeader,
			fmt.Sprintf("transferring leadership from %[1]s to %[2]s, because %[1]s is defragmented next", m.Name, to.Name))
	}
	if lifecycle.AwaitsClientDrain(c, m) {
		return drainClients(c, m)
	}
	d, ok := model.AskEtcd(model.DefragmentOnRequest{Member: m.Ref()}, reasons.Defragmenting, "defragmenting the database of "+m.Name)
	d.CausesOutage = c.Voters() == 1
	if d.CausesOutage {
		d.Message += "; the cluster is unavailable until that is done"
	}
	if why := lifecycle.RestartObstacle(c, m); why != "" && lifecycle.IsWorthDraining(c, m) {
		d.Message += "; its clients are blocked meanwhile, because it cannot be restarted to disconnect them: " + why
	}
	return d, ok
}

// RestartsForDefrag reports whether an EtcdDefrag would restart a member, to disconnect its clients.
func RestartsForDefrag(c model.Cluster, name string) bool {
	m, _ := c.FindMember(name)
	return lifecycle.IsDrainedForDefrag(c, m)
}

// drainClients drains the clients from m: see ClientTraffic. m stays in the Service while its restart is not allowed.
func drainClients(c model.Cluster, m model.Member) (model.Decision, bool) {
	switch {
	case !lifecycle.MayRestartOptionally(c, m):
		return model.NoDecision()
	case !model.IsWithheld(m):
		return model.TakeStep(model.WithholdClients{Name: m.Name, Reason: model.ForDefragmentation}, reasons.Defragmenting,
			fmt.Sprintf("removing %s from the client Service, because it is defragmented next", m.Name))
	case !m.OutOfService:
		return model.WaitFor(reasons.Defragmenting, "waiting until the client Service excludes "+m.Name, progress.RetryDelay)
	}
	return lifecycle.BeginRestart(c, m, "it is defragmented next")
}

// AwaitDefragmentation waits until a member that is being defragmented responds again, and then records the result. If its container has
// restarted meanwhile, the defragmentation was interrupted and the database is unchanged.
func AwaitDefragmentation(c model.Cluster) (model.Decision, bool) {
	m, ok := c.FirstMember(func(m model.Member) bool { return m.Defragmentation.Running })
	switch {
	case !ok:
		return model.NoDecision()
	case !model.IsDefragmenting(m):
		return model.TakeStep(model.RecordDefragmentation{Member: m.Ref(), Reason: reasons.Interrupted}, reasons.Defragmenting,
			m.Name+" restarted before its defragmentation finished")
	case m.Healthy():
		return model.TakeStep(model.RecordDefragmentation{Member: m.Ref(), Reason: ""}, reasons.Defragmenting,
			"recording the result of the defragmentation of "+m.Name)
	}
	return model.WaitFor(reasons.Defragmenting,
		fmt.Sprintf("the database of %s is being defragmented; the member does not respond until that is done",
			m.Name), progress.RetryDelay)
}
