package plan

import (
	"fmt"

	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// makeRoom deletes an empty volume that was set aside (taken out of use, but kept), if a ResourceQuota rejects the volume of a
// new member. A disk that is not mounted looks empty too, so the volume may still hold data. It is therefore deleted only if all voters are
// healthy, and a comparison has found the same data on them.
func makeRoom(c Cluster) (Decision, bool) {
	m, short := c.firstMember(func(m Member) bool { return m.LacksVolumeQuota && !m.Leaving() })
	if !short || !c.HasMemberList || c.Voters() < 2 || c.HealthyVoters() < c.Voters() || len(c.UnknownMembers) > 0 {
		return noDecision()
	}
	for _, a := range c.SetAside {
		switch {
		case !a.Empty:
		case a.ComparedSince:
			return takeStep(DropVolume{a.Volume}, reasons.DeletingVolume, fmt.Sprintf("deleting the empty PVC %s: "+
				"a ResourceQuota blocks the PVC of %s, and all %d voters have the same data", a.Volume, m.Name, c.Voters()))
		case m.Role != Unlisted: // no wait while etcd does not list m, so that a later rule can add it meanwhile
			return waitFor(reasons.AwaitingComparison, fmt.Sprintf("a ResourceQuota blocks the PVC of %s; the operator deletes the empty PVC %s "+
				"as soon as a comparison shows that all voters have the same data", m.Name, a.Volume), progress.RetryDelay)
		}
	}
	return noDecision()
}

// quotaAdvice names a volume that was set aside and that a user may delete, if a quota refuses the volume of m.
func (c Cluster) quotaAdvice(m Member) string {
	if !m.LacksVolumeQuota || len(c.SetAside) == 0 {
		return c.retainedQuotaAdvice()
	}
	if c.HealthyVoters() < c.Voters() {
		return "; the quota also counts the retained PVCs of removed members: keep them until all voters are healthy"
	}
	return fmt.Sprintf("; the quota also counts the retained PVCs of removed members: unless you need its data, "+
		"delete one (kubectl delete pvc %s)",
		c.SetAside[0].Volume)
}

// retainedQuotaAdvice names the retained PVCs of a previous cluster if a quota refuses the volume of a member.
func (c Cluster) retainedQuotaAdvice() string {
	o := c.Origin
	if len(o.RetainedVolumes) == 0 || c.count(func(m Member) bool { return m.LacksVolumeQuota }) == 0 {
		return ""
	}
	return "; the quota also counts the retained PVCs of a previous cluster: raise it, or see " +
		"kubectl etcd -n " + o.Namespace + " doctor " + o.Name
}
