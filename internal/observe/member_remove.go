package observe

import (
	"context"
	"slices"

	"github.com/cozystack/etcd-operator/internal/etcd"
)

// isLeaving reports whether m still runs, although etcd may have removed it.
func isLeaving(m *Member) bool {
	return m.Object.Spec.Removal != nil && !isRemoved(m.Object) && isRunning(m.Pod)
}

// listedLeavingMembers returns the leaving members, except those that etcd has certainly removed. A removed member has no leader, so a read
// from it would block until the timeout. The other members must have been probed first.
func (s *State) listedLeavingMembers(ctx context.Context) []*Member {
	leavers := slices.DeleteFunc(slices.Clone(s.Members), func(m *Member) bool { return !isLeaving(m) })
	voter := s.VoterClient()
	if len(leavers) == 0 || voter == nil {
		return leavers
	}
	ctx, cancel := context.WithTimeout(ctx, startingTimeout)
	defer cancel()
	list, err := voter.Members(ctx)
	if err != nil || !s.isThisCluster(list.ClusterID) {
		return leavers
	}
	return slices.DeleteFunc(leavers, func(m *Member) bool {
		id := recordedID(m.Object)
		if id == 0 || slices.ContainsFunc(list.Members, func(entry etcd.Member) bool { return entry.ID == id }) {
			return false
		}
		m.Probe.Err = errNotRunning
		return true
	})
}

// isQuorumPaused reports whether a pause has stopped so many voters that the others cannot serve a read.
func (s *State) isQuorumPaused() bool {
	voters := 0
	stopped := 0
	for _, m := range s.Members {
		if m.Object.Status.IsVoter && m.Object.Spec.Removal == nil {
			voters++
			if m.Object.Spec.Dormant && (m.Pod == nil || m.Pod.DeletionTimestamp != nil) {
				stopped++
			}
		}
	}
	return desiredReplicas(s.Cluster) == 0 && stopped > voters/2
}
