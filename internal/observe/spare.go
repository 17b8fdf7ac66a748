package observe

import (
	"slices"
	"time"

	"k8s.io/utils/ptr"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

// separateSpares moves the spares from Members to Spares. One that the user has promoted in etcd is an ordinary member.
func (s *State) separateSpares() {
	s.Members = slices.DeleteFunc(s.Members, func(m *Member) bool {
		isSpare := intent.IsSpare(m.Object) && (m.Entry == nil || m.Entry.Learner)
		if isSpare {
			s.Spares = append(s.Spares, m)
		}
		return isSpare
	})
}

// withoutSpares returns the members that are not spares. It also works before separateSpares has run.
func (s *State) withoutSpares() []*Member {
	return slices.DeleteFunc(slices.Clone(s.Members), func(m *Member) bool { return intent.IsSpare(m.Object) })
}

func (s *State) membersAndSpares() []*Member {
	return append(slices.Clip(s.Members), s.Spares...)
}

func (s *State) buildSpare(rollout *RolloutObserver, t templates, now time.Time) model.Spare {
	spare := model.Spare{Wanted: s.Cluster.Spec.MemberReplacement.Spare, GracePeriod: intent.SpareGracePeriod(s.Cluster)}
	if spare.Wanted {
		spare.NeedsOwnZone = slices.ContainsFunc(s.Members, needsOwnZone)
		spare.OnKarpenter = slices.ContainsFunc(s.Members, isOnKarpenter)
		spare.Quota = intent.Quota(intent.OptionsOf(t.target), intent.NewVolumeSize(t.target))
	}
	for _, m := range s.Spares {
		p := s.buildMember(rollout, t, m, now)
		p.Disk.TooSmall = p.Disk.TooSmall || intent.LacksGrowth(t.target, m.Object)
		spare.Members = append(spare.Members, p)
	}
	if current, ok := spare.Current(); ok {
		m := s.Find(current.Name)
		if avoid := m.Object.Spec.Avoid; avoid != nil {
			spare.Avoids = avoid.Nodes
		}
		if since := summaryOf(s.Cluster, m).UnhealthySince; since != nil && !spare.IsReady() {
			spare.UnreadyFor = timeSince(since.Time, now)
		}
	}
	return spare
}

// summaryOf returns what the status of the cluster says about m. It is empty for a new member.
func summaryOf(cluster *v1alpha2.EtcdCluster, m *Member) v1alpha2.MemberSummary {
	if spare := cluster.Status.Spare; spare != nil && spare.Name == m.Object.Name {
		return *spare
	}
	for _, summary := range cluster.Status.Members {
		if summary.Name == m.Object.Name {
			return summary
		}
	}
	return v1alpha2.MemberSummary{}
}

// downtimeOf returns for how long a voter has been unhealthy or unreachable, according to the status.
func (s *State) downtimeOf(m *Member, now time.Time) (silence model.Unreachability) {
	summary := summaryOf(s.Cluster, m)
	if since := summary.UnhealthySince; since != nil {
		silence.UnhealthyFor = timeSince(since.Time, now)
	}
	if m.UnheardByLeader {
		silence.UnheardFor = s.unheardFor(m, now) + etcd.SilenceLimit
	}
	if f := m.Object.Status.Failure; f != nil && f.NodeOff && f.Since != nil {
		silence.NodeOffFor = timeSince(f.Since.Time, now)
	}
	if process := runningEtcdOf(m.Pod); process != nil {
		container := memberpod.EtcdStatus(m.Pod)
		silence.HasServed = container.Ready || (ptr.Deref(container.Started, true) && process.StartedAt.Before(summary.CurrentAt))
	}
	return silence
}
