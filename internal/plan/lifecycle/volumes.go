package lifecycle

import (
	"fmt"

	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// EnsureVolumeRetention corrects the owner reference of a volume, which decides whether the volume is deleted with the cluster. It comes
// before members are recorded, and so before the client Service exists: the cluster may be deleted at any moment.
func EnsureVolumeRetention(c model.Cluster) (model.Decision, bool) {
	if len(c.WrongOwners) == 0 {
		return model.NoDecision()
	}
	o := c.WrongOwners[0]
	if o.Retain {
		return model.TakeStep(model.SetVolumeRetention(o), reasons.RetainingVolume,
			fmt.Sprintf("marking PVC %s to be kept when the cluster is deleted", o.Volume))
	}
	return model.TakeStep(model.SetVolumeRetention(o), reasons.OwningVolume,
		fmt.Sprintf("marking PVC %s to be deleted with the cluster", o.Volume))
}

// DeleteExpiredVolumes deletes a volume that was set aside for KeepSetAsideFor, but only while the cluster has all desired voters.
func DeleteExpiredVolumes(c model.Cluster) (model.Decision, bool) {
	if c.Count(model.IsVoter) < c.Want {
		return model.NoDecision()
	}
	for _, a := range c.SetAside {
		if a.Since >= c.KeepSetAsideFor {
			return model.TakeStep(model.DropVolume{Volume: a.Volume}, reasons.DeletingVolume,
				fmt.Sprintf("deleting PVC %s: it was set aside (taken out of use) more than %s ago", a.Volume, c.KeepSetAsideFor))
		}
	}
	return model.NoDecision()
}
