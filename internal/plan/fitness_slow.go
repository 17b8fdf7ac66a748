package plan

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/cozystack/etcd-operator/internal/plan/fitness"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// isFast reports whether m is fit to lead. Every write waits for the leader's disk and network.
func isFast(m Member) bool { return m.Slow == "" && m.Stuck == "" && m.WithheldReason == "" }

// hasFastDiskAndNetwork reports whether m can take over from a slow leader. It ignores CPU: under load, all other members may be at their
// CPU limit.
func hasFastDiskAndNetwork(m Member) bool {
	return !hasSlowDiskOrNetwork(m) && m.Stuck == "" && m.WithheldReason == ""
}

func hasSlowDiskOrNetwork(m Member) bool { return m.Slow != "" && !m.Slow.IsCPUStarvation() }

func andFast(is func(Member) bool) func(Member) bool {
	return func(m Member) bool { return is(m) && isFast(m) }
}

// relieveLeader transfers leadership away from a member that is far slower than a majority.
func relieveLeader(c Cluster) (Decision, bool) {
	m, ok := c.firstMember(func(m Member) bool { return m.Leader() && m.OutlierFor >= fitness.SlowAfter })
	if !ok || c.ManualReplacement || !c.mayTry(leaderRemediation) {
		return noDecision()
	}
	to, ok := NextLeader(c, m)
	stopsSoon := isRestartImminent(to) || to.Presence != PodPresent
	if !ok || !hasFastDiskAndNetwork(to) || !isStaying(to) || isSettling(to) || stopsSoon {
		return noDecision()
	}
	return askEtcd(RelieveLeader{m.Ref(), to.Ref()}, reasons.RelievingLeader,
		fmt.Sprintf("transferring leadership from %[1]s to %[2]s, because %[1]s has %[3]s", m.Name, to.Name, m.Slow.Explain()))
}

// relieveFollower drains the clients from a follower that stays far slower than a majority: see ClientTraffic. The follower need not be
// healthy: under load, a WAL fsync latency of 300 ms makes a read take more than two seconds.
func relieveFollower(c Cluster) (Decision, bool) {
	for _, m := range c.membersThat(func(m Member) bool { return m.OutlierFor >= fitness.StaysSlow && isStaying(m) && !m.Leader() }) {
		switch {
		case m.WithheldReason == forDefragmentation:
		case c.ManualReplacement || !c.mayTry(clientsRemediation) || !areOthersHealthy(c, m) || !mayWithhold(c, m):
		case !isWithheld(m):
			return takeStep(WithholdClients{m.Name, string(m.Slow)}, reasons.WithholdingClients,
				fmt.Sprintf("removing %s from the client Service, because it has %s; it remains a voter", m.Name, m.Slow.Explain()))
		case hasLingeringClients(m) && mayRestartOptionally(c, m):
			return beginRestart(c, m, "it has "+m.Slow.Explain())
		}
	}
	return noDecision()
}

// areOthersHealthy reports whether all other members serve, apart from those that are out of the Service already.
func areOthersHealthy(c Cluster, m Member) bool {
	return c.count(func(o Member) bool {
		return o.Name != m.Name && isStaying(o) && !isWithheld(o) && (!o.Healthy() || !o.Ready || o.Stuck != "")
	}) == 0
}

// MembersSlow reports the slow members, beginning with the worst.
func MembersSlow(c Cluster) Condition {
	slow := c.membersThat(func(m Member) bool { return m.Slow != "" && isStaying(m) })
	if len(slow) == 0 {
		return Condition{}
	}
	worst := slices.MaxFunc(slow, func(a, b Member) int {
		return cmp.Compare(a.Delays.LogSync+a.Delays.RoundTrip, b.Delays.LogSync+b.Delays.RoundTrip)
	})
	message := fmt.Sprintf("%s has %s", worst.Name, worst.Slow.Explain())
	if len(slow) > 1 {
		message = fmt.Sprintf("%d of %d members are slow; the worst is %s, with %s", len(slow), len(c.Members), worst.Name, worst.Slow.Explain())
	}
	if out := c.membersThat(func(m Member) bool { return isWithheld(m) && m.OutOfService }); len(out) > 0 {
		message += "; the client Service excludes " + memberNames(out) + restartNote(c)
	}
	if worst.Slow.IsCPUStarvation() {
		message += "; " + worst.Slow.Advice()
	} else if c.ManualReplacement {
		message += "; " + manualModeNote
	}
	return Condition{true, string(worst.Slow), message + c.failureNote(leaderRemediation, clientsRemediation)}
}
