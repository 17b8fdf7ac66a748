package plan

import (
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/internal/reasons"
)

// Unreachability says how long a voter has been unreachable. With a ready spare, that decides when it is replaced.
type Unreachability struct {
	UnhealthyFor time.Duration // since it stopped serving the operator
	UnheardFor   time.Duration // since the leader lost contact; 0 unless the leader confirms that in this reconcile
	NodeOffFor   time.Duration // since no node could reach its data; 0 unless NodeOff is true
	HasServed    bool          // Kubernetes reports its process as running, and that process has served
}

// leaderDelay is how long it may take until a leader confirms that a voter is unreachable. The voter may have been the leader.
const leaderDelay = time.Minute

// hasVanished reports whether a voter has been unreachable for the grace period, and is not merely restarting. After a restart, which the
// kubelet always reports, HasServed is false. A drain counts as a restart until the only node with access to the data is deleted or shut
// down.
func (s Spare) hasVanished(m Member) bool {
	isStopping := m.Stopping() && m.EndOverdueFor == 0
	endedUnseen := m.HasServed && !isStopping && m.UpFor >= s.GracePeriod
	return min(m.UnhealthyFor, m.UnheardFor) >= s.GracePeriod && (endedUnseen || m.NodeOffFor >= s.GracePeriod)
}

// withVanishedLost returns the members, with vanished voters marked as lost. Call it only if the spare is ready.
func withVanishedLost(c Cluster) []Member {
	members := slices.Clone(c.Members)
	for i := range members {
		m := &members[i]
		isUnexplained := m.LossReason == reasons.Unreachable || isOnUnreachableNode(*m)
		switch {
		case !isUnexplained || isDefragmenting(*m):
		case !maySpareReplace(c, *m):
			m.explainWait("; the spare is not promoted early, because too many voters would share its zone")
		case c.Spare.hasVanished(*m):
			m.Lost = true
			m.MayBeInfraFault = true
			m.ReplacementCondition = ""
		default:
			m.explainWait(", or after spareGracePeriodSeconds unless it is only restarting")
		}
	}
	return members
}

func (f *Failure) explainWait(more string) {
	if f.ReplacementCondition != "" {
		f.ReplacementCondition += more
	}
}

// IsSpareDueSoon reports whether the grace period of an unreachable voter is running. No watch event marks its expiry, so the next
// reconcile must run on time, however many clusters have hanging members.
func IsSpareDueSoon(c Cluster) bool {
	spare, _ := c.Spare.Current()
	return spare.Healthy() && c.count(func(m Member) bool {
		return isVoter(m) && !isResponding(m) && m.UnhealthyFor < c.Spare.GracePeriod+leaderDelay
	}) > 0
}
