package space

import (
	"fmt"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/plan/safety"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// Growth describes a new volume size in a spec that is not applied to members, or not yet.
type Growth struct {
	Larger        bool // it is larger than the current size
	Moves         bool // the spec asks for another StorageClass or medium, too
	NotExpandable bool // volumes cannot be expanded: only new members can have the new size
	Failed        bool // a member failed to start with the settings in the spec, and the size may be the cause
}

// CanGrowAhead reports whether volumes get the new size before members get the other new settings. A full volume may be the very reason why
// those settings have to wait.
func CanGrowAhead(g Growth) bool { return g.Larger && !g.Moves && !g.NotExpandable && !g.Failed }

// ExpansionTimeout is how long restarts, and the expansion of other volumes, wait for a volume that is being expanded.
const ExpansionTimeout = time.Minute

// isExpanding reports whether the expansion of m's volume is about to finish.
func isExpanding(m model.Member) bool {
	d := m.Disk
	return d.TooSmall && !d.NotRequested && !d.Refused && !d.ExpandsAtRestart && d.RequestedFor < ExpansionTimeout &&
		m.Healthy() && m.ReplacementChanges == "" && !m.Leaving()
}

// ExpandVolumes expands one volume at a time, so that the first one shows whether the storage supports that. After ExpansionTimeout, the
// next one follows anyway. Members need not be healthy, because a full volume may be the reason why one is not.
func ExpandVolumes(c model.Cluster) (model.Decision, bool) {
	m, ok := c.FirstMember(model.NeedsExpansion)
	if _, busy := c.FirstMember(isExpanding); !ok || busy || c.Want == 0 {
		return model.NoDecision()
	}
	return model.TakeStep(model.ExpandVolumeOf{Name: m.Name}, reasons.ExpandingVolume,
		fmt.Sprintf("expanding the volume of %s: %s", m.Name, m.Disk.Progress))
}

// AwaitExpansion delays restarts while a volume is being expanded, for as long as that usually takes.
func AwaitExpansion(c model.Cluster) (model.Decision, bool) {
	m, ok := c.FirstMember(isExpanding)
	if !ok {
		return model.NoDecision()
	}
	return model.WaitFor(reasons.ExpandingVolume, fmt.Sprintf("waiting until the volume of %s is expanded: %s", m.Name, m.Disk.Progress),
		progress.RetryDelay)
}

// AwaitVolumes reports why volumes are still smaller than desired. Nothing else waits for that.
func AwaitVolumes(c model.Cluster) (model.Decision, bool) {
	short := c.MembersThat(func(m model.Member) bool { return m.Disk.TooSmall && m.ReplacementChanges == "" && !m.Leaving() })
	if len(short) == 0 || c.Want == 0 {
		return model.NoDecision()
	}
	m := short[0]
	for _, other := range short {
		if other.Disk.Obstacle != "" || other.Disk.Refused {
			m = other
			break
		}
	}
	n := fmt.Sprintf("%d of %d volumes are smaller than spec.storage.size", len(short), len(c.Members))
	switch {
	case m.Disk.Obstacle != "":
		return model.Stall(reasons.VolumeExpansionImpossible, fmt.Sprintf("%s; %s", n, m.Disk.Obstacle))
	case m.Disk.Refused:
		return model.Stall(reasons.VolumeExpansionRefused, fmt.Sprintf("%s; the volume of %s: %s", n, m.Name, m.Disk.Progress))
	}
	return model.WaitFor(reasons.ExpandingVolume, fmt.Sprintf("%s; the volume of %s: %s", n, m.Name, m.Disk.Progress), progress.RepairDelay)
}

// awaitsLargerVolume reports whether m is down because its volume is full, and only a new member can have a larger one. While m is down, no
// other member is replaced to get a larger volume.
func awaitsLargerVolume(c model.Cluster, m model.Member) bool {
	return m.LossReason == reasons.DiskFull && m.Disk.TooSmall && m.Disk.NotExpandable && !m.Leaving() && safety.MayRemove(c, m).Allowed()
}

// AwaitLargerVolume asks a user to have such a member replaced. The operator does not decide that itself, because the data of the member
// is intact.
func AwaitLargerVolume(c model.Cluster) (model.Decision, bool) {
	m, ok := c.FirstMember(func(m model.Member) bool { return awaitsLargerVolume(c, m) })
	if !ok {
		return model.NoDecision()
	}
	return model.Stall(reasons.VolumeFull,
		fmt.Sprintf("the volume of %[1]s is full and cannot be expanded, and no other member gets a larger "+
			"volume while %[1]s is down; the cluster has a quorum without %[1]s, so replace it first: "+
			"kubectl annotate etcdmember %[1]s etcd-operator.cozystack.io/replace=true", m.Name))
}
