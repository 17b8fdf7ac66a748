package plan

import "github.com/cozystack/etcd-operator/internal/plan/model"

// MemberCounts are the numbers of members that the status and the plugin show.
type MemberCounts struct {
	Ready   int // healthy voters whose Pods are ready
	Updated int // members that have the desired configuration, or are paused and will start with it
	Broken  int // members that are lost, or cannot use their data
}

// CountMembers counts the ready, the updated and the broken members.
func CountMembers(c model.Cluster) MemberCounts {
	n := MemberCounts{
		Ready:   c.Count(func(m model.Member) bool { return m.Role == model.Voter && m.Healthy() && m.Ready }),
		Updated: c.Count(func(m model.Member) bool { return m.HasRequested && !m.PodOutdated && !m.Leaving() }),
		Broken:  c.Count(isDataUnusable),
	}
	if c.Lacks(model.ClientService) { // scripts connect as soon as all members are ready, so one fewer counts until the Service exists
		n.Ready = min(n.Ready, max(c.Want-1, 0))
	}
	return n
}

func isDataUnusable(m model.Member) bool { return m.DataUnusable() || m.Lost }
