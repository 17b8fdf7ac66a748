package observe

import (
	"slices"
	"time"

	"k8s.io/utils/ptr"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/plan"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// separateSpares moves the spares from Members to Spares. One that a person has promoted in etcd is an ordinary member.
func (s *State) separateSpares() {
	s.Members = slices.DeleteFunc(s.Members, func(m *Member) bool {
		isSpare := resource.IsSpare(m.Object) && (m.Entry == nil || m.Entry.Learner)
		if isSpare {
			s.Spares = append(s.Spares, m)
		}
		return isSpare
	})
}

// withoutSpares is for the time before separateSpares.
func (s *State) withoutSpares() []*Member {
	return slices.DeleteFunc(slices.Clone(s.Members), func(m *Member) bool { return resource.IsSpare(m.Object) })
}

func (s *State) membersAndSpares() []*Member {
	return append(slices.Clip(s.Members), s.Spares...)
}

func (s *State) buildSpare(a rolloutTarget, now time.Time) plan.Spare {
	spare := plan.Spare{Wanted: s.Cluster.Spec.MemberReplacement.Spare}
	for _, m := range s.Spares {
		p := s.buildMember(a, m, now)
		p.Disk.TooSmall = p.Disk.TooSmall || resource.LacksGrowth(a.target, m.Object)
		spare.Members = append(spare.Members, p)
	}
	if current, ok := spare.Current(); ok {
		m := s.Find(current.Name)
		if avoid := m.Object.Spec.Avoid; avoid != nil {
			spare.Avoids = avoid.Nodes
		}
		if since := s.summaryOf(m).UnhealthySince; since != nil && !spare.IsReady() {
			spare.UnreadyFor = timeSince(since.Time, now)
		}
	}
	return spare
}

// summaryOf returns what the status of the cluster says about m. It is empty for a new member.
func (s *State) summaryOf(m *Member) v1alpha2.MemberSummary {
	if spare := s.Cluster.Status.Spare; spare != nil && spare.Name == m.Object.Name {
		return *spare
	}
	for _, summary := range s.Cluster.Status.Members {
		if summary.Name == m.Object.Name {
			return summary
		}
	}
	return v1alpha2.MemberSummary{}
}

// hasVanished reports whether the process of a voter has served, and has then been silent for too long without an end that its kubelet
// reports. A kubelet reports every restart, and the next process has not served yet.
func (s *State) hasVanished(m *Member, now time.Time) bool {
	process, summary := runningEtcdOf(m.Pod), s.summaryOf(m)
	if process == nil || !m.UnheardByLeader || summary.UnhealthySince == nil {
		return false
	}
	isStopping := m.Pod.DeletionTimestamp != nil && endOverdueFor(m, now) == 0
	container := resource.EtcdStatus(m.Pod)
	hasServed := container.Ready || ptr.Deref(container.Started, true) && process.StartedAt.Before(summary.CurrentAt)
	silence := min(timeSince(summary.UnhealthySince.Time, now), s.unheardFor(m, now)+etcd.SilenceLimit, runningFor(m.Pod, process, now))
	return hasServed && !isStopping && silence >= resource.SpareGracePeriod(s.Cluster)
}

// NodesOfMembers returns the nodes that a new spare must not use.
func (s *State) NodesOfMembers() *v1alpha2.AvoidedPlaces {
	var nodes []string
	for _, m := range s.Members {
		if m.Pod != nil && m.Pod.Spec.NodeName != "" && !isRemoved(m.Object) {
			nodes = append(nodes, m.Pod.Spec.NodeName)
		}
	}
	slices.Sort(nodes)
	return &v1alpha2.AvoidedPlaces{Nodes: slices.Compact(nodes), Strict: true}
}
