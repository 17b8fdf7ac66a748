package plan

// MemberCounts are the numbers of members that the status and the plugin show.
type MemberCounts struct {
	Ready   int // healthy voters whose Pods are ready
	Updated int // members that have the desired configuration, or are paused and will start with it
	Broken  int // members that are lost, or cannot use their data
}

// CountMembers counts the ready, the updated and the broken members.
func CountMembers(c Cluster) MemberCounts {
	n := MemberCounts{
		Ready:   c.count(func(m Member) bool { return m.Role == Voter && m.Healthy() && m.Ready }),
		Updated: c.count(func(m Member) bool { return m.HasRequested && !m.PodOutdated && !m.Leaving() }),
		Broken:  c.count(isDataUnusable),
	}
	if c.Lacks(ClientService) { // scripts connect as soon as all members are ready, so one fewer counts until the Service exists
		n.Ready = min(n.Ready, max(c.Want-1, 0))
	}
	return n
}

func isDataUnusable(m Member) bool { return m.DataUnusable() || m.Lost }
