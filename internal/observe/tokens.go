package observe

import (
	"context"
	"errors"
	"slices"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// queryLearnersByMetrics reads the progress of learners from their metrics, if they reject the voters' auth tokens: they have another JWT
// key or token type. A learner does not serve Authenticate, so it would otherwise never be promoted.
func (o *Observer) queryLearnersByMetrics(ctx context.Context, s *State) {
	for _, m := range s.Members {
		if o.Peers == nil || m.Entry == nil || !m.Entry.Learner || !errors.Is(m.Probe.Err, etcd.ErrAuthRequired) || !s.hasOtherTokens(m) {
			continue
		}
		p, err := o.Peers.Progress(ctx, MetricsPort(m.Object))
		if err != nil || p.MemberID != m.Entry.ID || !p.HasLeader {
			continue
		}
		m.Probe = ProbeResult{Client: m.Probe.Client, Healthy: true, Status: &etcd.Status{
			ClusterID: s.MemberList.ClusterID, MemberID: p.MemberID, Version: m.Object.Spec.Version, Learner: true,
			RaftIndex: p.RaftAppliedIndex, RaftAppliedIndex: p.RaftAppliedIndex,
		}}
	}
}

// hasOtherTokens reports whether m may reject the tokens of another member.
func (s *State) hasOtherTokens(m *Member) bool {
	return intent.IsJoining(s.Cluster) || slices.ContainsFunc(s.Members, func(o *Member) bool {
		return (o.Pod != nil && resource.TokenKeyOf(o.Pod) != resource.TokenKeyOf(m.Pod)) || resource.HasLostTokenKey(o.Pod)
	})
}

// needsNewTokenKey reports whether m has to restart because its JWT signing key is lost: the next member that starts would reject its
// tokens. The only member of a cluster keeps running.
func needsNewTokenKey(members []*Member, m *Member) bool {
	return resource.HasLostTokenKey(m.Pod) && len(members) > 1 && (!resource.IsStale(m.Object, m.Pod) || intent.IsOnDelete(m.Object))
}
