package lifecycle

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/cozystack/etcd-operator/internal/plan/fitness"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/safety"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// hasFastDiskAndNetwork reports whether m can take over from a slow leader. It ignores CPU: under load, all other members may be at their
// CPU limit.
func hasFastDiskAndNetwork(m model.Member) bool {
	return !hasSlowDiskOrNetwork(m) && m.Stuck == "" && m.WithheldReason == ""
}

func hasSlowDiskOrNetwork(m model.Member) bool { return m.Slow != "" && !m.Slow.IsCPUStarvation() }

func andFast(is func(model.Member) bool) func(model.Member) bool {
	return func(m model.Member) bool { return is(m) && model.IsFast(m) }
}

// RelieveLeader transfers leadership away from a member that is far slower than a majority.
func RelieveLeader(c model.Cluster) (model.Decision, bool) {
	m, ok := c.FirstMember(func(m model.Member) bool { return m.Leader() && m.OutlierFor >= fitness.SlowAfter })
	if !ok || c.ManualReplacement || !MayTry(c, model.LeaderRemediation) {
		return model.NoDecision()
	}
	to, ok := NextLeader(c, m)
	stopsSoon := model.IsRestartImminent(to) || to.Presence != model.PodPresent
	if !ok || !hasFastDiskAndNetwork(to) || !model.IsStaying(to) || IsSettling(to) || stopsSoon {
		return model.NoDecision()
	}
	return model.AskEtcd(model.RelieveLeader{From: m.Ref(), To: to.Ref()}, reasons.RelievingLeader,
		fmt.Sprintf("transferring leadership from %[1]s to %[2]s, because %[1]s has %[3]s", m.Name, to.Name, m.Slow.Explain()))
}

// RelieveFollower drains the clients from a follower that stays far slower than a majority: see ClientTraffic. The follower need not be
// healthy: under load, a WAL fsync latency of 300 ms makes a read take more than two seconds.
func RelieveFollower(c model.Cluster) (model.Decision, bool) {
	for _, m := range c.MembersThat(func(m model.Member) bool {
		return m.OutlierFor >= fitness.StaysSlow && model.IsStaying(m) && !m.Leader()
	}) {
		switch {
		case m.WithheldReason == model.ForDefragmentation:
		case c.ManualReplacement || !MayTry(c, model.ClientsRemediation) || !areOthersHealthy(c, m) || !safety.MayWithholdClients(c, m):
		case !model.IsWithheld(m):
			return model.TakeStep(model.WithholdClients{Name: m.Name, Reason: string(m.Slow)}, reasons.WithholdingClients,
				fmt.Sprintf("removing %s from the client Service, because it has %s; it remains a voter", m.Name, m.Slow.Explain()))
		case hasLingeringClients(m) && MayRestartOptionally(c, m):
			return BeginRestart(c, m, "it has "+m.Slow.Explain())
		}
	}
	return model.NoDecision()
}

// areOthersHealthy reports whether all other members serve, apart from those that are out of the Service already.
func areOthersHealthy(c model.Cluster, m model.Member) bool {
	return c.Count(func(o model.Member) bool {
		return o.Name != m.Name && model.IsStaying(o) && !model.IsWithheld(o) && (!o.Healthy() || !o.Ready || o.Stuck != "")
	}) == 0
}

// MembersSlow reports the slow members, beginning with the worst.
func MembersSlow(c model.Cluster) model.Condition {
	slow := c.MembersThat(func(m model.Member) bool { return m.Slow != "" && model.IsStaying(m) })
	if len(slow) == 0 {
		return model.Condition{}
	}
	worst := slices.MaxFunc(slow, func(a, b model.Member) int {
		return cmp.Compare(a.Delays.LogSync+a.Delays.RoundTrip, b.Delays.LogSync+b.Delays.RoundTrip)
	})
	message := fmt.Sprintf("%s has %s", worst.Name, worst.Slow.Explain())
	if len(slow) > 1 {
		message = fmt.Sprintf("%d of %d members are slow; the worst is %s, with %s", len(slow), len(c.Members), worst.Name, worst.Slow.Explain())
	}
	if out := c.MembersThat(func(m model.Member) bool { return model.IsWithheld(m) && m.OutOfService }); len(out) > 0 {
		message += "; the client Service excludes " + model.MemberNames(out) + RestartNote(c)
	}
	if worst.Slow.IsCPUStarvation() {
		message += "; " + worst.Slow.Advice()
	} else if c.ManualReplacement {
		message += "; " + manualModeNote
	}
	return model.Condition{
		Holds: true, Reason: string(worst.Slow), Message: message + FailureNote(c, model.LeaderRemediation, model.ClientsRemediation),
	}
}
