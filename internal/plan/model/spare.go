package model

import (
	"slices"
	"time"
)

// Spare describes the learner that is kept ready to replace a lost voter. It is not in Cluster.Members, so no other rule waits for it. As a
// spare it is never promoted, restarted or repaired. It is either enlisted, which makes it an ordinary joining member, or removed.
//
// For example, the node of c loses power:
//
//	voters   learner
//	a b c    spare s    c is unreachable. Because s is ready, c counts as lost after seconds, and is removed.
//	a b      spare s    s still responds, and is enlisted.
//	a b      s          BringUpNewMember checks s again, and promotes it. If s has just died, a and b are still a quorum.
//	a b s    spare t    The cluster is whole again, and gets a new spare.
type Spare struct {
	Wanted     bool
	Members    []Member      // the spare, and earlier ones that are leaving
	Avoids     []string      // nodes that the spare must not use
	UnreadyFor time.Duration // how long it has not been ready, although it has had a node

	GracePeriod  time.Duration // spec.memberReplacement.spareGracePeriodSeconds
	NeedsOwnZone bool          // no two members may run in one zone
	OnKarpenter  bool          // Karpenter has created the node of a member; it adds no node for a Pod that excludes nodes by name
	Quota        int64         // quota of a new spare, without its margin; may exceed that of running voters after volume growth
}

const minVotersForSpare = 3

// Current returns the spare that is not leaving.
func (s Spare) Current() (Member, bool) {
	if i := slices.IndexFunc(s.Members, IsStaying); i >= 0 {
		return s.Members[i], true
	}
	return Member{}, false
}

// IsReady reports whether the spare could vote at once.
func (s Spare) IsReady() bool {
	m, ok := s.Current()
	return ok && IsLearner(m) && m.Healthy() && m.CaughtUp && m.Presence == PodPresent && m.Recorded
}

// WantsSpare reports whether the spec asks for a spare, and for enough members to have one.
func (c Cluster) WantsSpare() bool { return c.Spare.Wanted && c.Want >= minVotersForSpare }

// OnlySpares returns c with the spares as its members, for the rules that concern one member alone.
func (c Cluster) OnlySpares() Cluster {
	c.Members = c.Spare.Members
	return c
}

// WithSpares returns c with the spares among its members, for the rules that concern every copy of the data.
func (c Cluster) WithSpares() Cluster {
	c.Members = slices.Concat(c.Members, c.Spare.Members)
	return c
}

// IsSpare reports whether the named member is a spare, or was one and is leaving.
func (c Cluster) IsSpare(name string) bool {
	_, is := c.OnlySpares().FindMember(name)
	return is
}
