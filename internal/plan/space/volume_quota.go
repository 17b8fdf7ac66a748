package space

import (
	"fmt"

	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// MakeRoom deletes an empty volume that was set aside (taken out of use, but kept), if a ResourceQuota rejects the volume of a
// new member. A disk that is not mounted looks empty too, so the volume may still hold data. It is therefore deleted only if all voters are
// healthy, and a comparison has found the same data on them.
func MakeRoom(c model.Cluster) (model.Decision, bool) {
	m, short := c.FirstMember(func(m model.Member) bool { return m.LacksVolumeQuota && !m.Leaving() })
	if !short || !c.HasMemberList || c.Voters() < 2 || c.HealthyVoters() < c.Voters() || len(c.UnknownMembers) > 0 {
		return model.NoDecision()
	}
	for _, a := range c.SetAside {
		switch {
		case !a.Empty:
		case a.ComparedSince:
			return model.TakeStep(model.DropVolume{Volume: a.Volume}, reasons.DeletingVolume, fmt.Sprintf("deleting the empty PVC %s: "+
				"a ResourceQuota blocks the PVC of %s, and all %d voters have the same data", a.Volume, m.Name, c.Voters()))
		case m.Role != model.Unlisted: // no wait while etcd does not list m, so that a later rule can add it meanwhile
			return model.WaitFor(reasons.AwaitingComparison,
				fmt.Sprintf("a ResourceQuota blocks the PVC of %s; the operator deletes the empty PVC %s "+
					"as soon as a comparison shows that all voters have the same data", m.Name, a.Volume), progress.RetryDelay)
		}
	}
	return model.NoDecision()
}
