package lifecycle

import (
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// leaderDelay is how long it may take until a leader confirms that a voter is unreachable. The voter may have been the leader.
const leaderDelay = time.Minute

// hasVanished reports whether a voter has been unreachable for the grace period, and is not merely restarting. After a restart, which the
// kubelet always reports, HasServed is false. A drain counts as a restart until the only node with access to the data is deleted or shut
// down.
func hasVanished(s model.Spare, m model.Member) bool {
	isStopping := m.Stopping() && m.EndOverdueFor == 0
	endedUnseen := m.HasServed && !isStopping && m.UpFor >= s.GracePeriod
	return min(m.UnhealthyFor, m.UnheardFor) >= s.GracePeriod && (endedUnseen || m.NodeOffFor >= s.GracePeriod)
}

// WithVanishedLost returns the members, with vanished voters marked as lost. Call it only if the spare is ready.
func WithVanishedLost(c model.Cluster) []model.Member {
	members := slices.Clone(c.Members)
	for i := range members {
		m := &members[i]
		isUnexplained := m.LossReason == reasons.Unreachable || model.IsOnUnreachableNode(*m)
		switch {
		case !isUnexplained || model.IsDefragmenting(*m):
		case !maySpareReplace(c, *m):
			explainWait(&m.Failure, "; the spare is not promoted early, because too many voters would share its zone")
		case hasVanished(c.Spare, *m):
			m.Lost = true
			m.MayBeInfraFault = true
			m.ReplacementCondition = ""
		default:
			explainWait(&m.Failure, ", or after spareGracePeriodSeconds unless it is only restarting")
		}
	}
	return members
}

func explainWait(f *model.Failure, more string) {
	if f.ReplacementCondition != "" {
		f.ReplacementCondition += more
	}
}

// IsSpareDueSoon reports whether the grace period of an unreachable voter is running. No watch event marks its expiry, so the next
// reconcile must run on time, however many clusters have hanging members.
func IsSpareDueSoon(c model.Cluster) bool {
	spare, _ := c.Spare.Current()
	return spare.Healthy() && c.Count(func(m model.Member) bool {
		return model.IsVoter(m) && !model.IsResponding(m) && m.UnhealthyFor < c.Spare.GracePeriod+leaderDelay
	}) > 0
}
