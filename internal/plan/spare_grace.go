package plan

import (
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/internal/reasons"
)

// Silence says for how long a voter has been away. With a ready spare, that decides about its replacement.
type Silence struct {
	UnhealthyFor time.Duration // since it stopped serving the operator
	UnheardFor   time.Duration // since the leader lost it; 0 unless the leader confirms that in this reconcile
	NodeOffFor   time.Duration // since no node could reach its data; 0 unless NodeOff is true
	HasServed    bool          // Kubernetes reports its process as running, and that process has served
}

// leaderDelay is how long it may take until a leader confirms that a voter is silent. The voter may have been the leader.
const leaderDelay = time.Minute

// hasVanished reports whether a voter has been away for the grace period, and does not merely restart. A kubelet reports every restart,
// and the next process has not served yet. A drain is like a restart, until the only node that reaches the data is deleted or shut down.
func (s Spare) hasVanished(m Member) bool {
	isStopping := m.Stopping() && m.EndOverdueFor == 0
	endedUnseen := m.HasServed && !isStopping && m.UpFor >= s.GracePeriod
	return min(m.UnhealthyFor, m.UnheardFor) >= s.GracePeriod && (endedUnseen || m.NodeOffFor >= s.GracePeriod)
}

// withVanishedLost returns the members, with the voters that have vanished as lost. It is for a cluster whose spare is ready.
func withVanishedLost(c Cluster) []Member {
	members := slices.Clone(c.Members)
	for i := range members {
		m := &members[i]
		isUnexplained := m.LossReason == reasons.Unreachable || isOnSilentNode(*m)
		switch {
		case !isUnexplained || isDefragmenting(*m):
		case !maySpareOust(c, *m):
			m.explainWait(", and not sooner, because the spare would crowd its zone")
		case c.Spare.hasVanished(*m):
			m.Lost = true
			m.MaybeEnvironment = true
			m.AwaitsFirst = ""
		default:
			m.explainWait(", or after spareGracePeriodSeconds unless it only restarts")
		}
	}
	return members
}

func (f *Failure) explainWait(more string) {
	if f.AwaitsFirst != "" {
		f.AwaitsFirst += more
	}
}

// IsSpareDueSoon reports whether the grace period of a silent voter is running. No event marks its end, so the next reconcile has to come
// on time, however many clusters have members that hang.
func IsSpareDueSoon(c Cluster) bool {
	spare, _ := c.Spare.Current()
	return spare.Healthy() && c.count(func(m Member) bool {
		return isVoter(m) && !isAnswering(m) && m.UnhealthyFor < c.Spare.GracePeriod+leaderDelay
	}) > 0
}
