package plan

import (
	"fmt"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// Disk describes how the size of a member's volume compares with the desired size. The zero value means that it is large enough, or that
// the member has no volume.
type Disk struct {
	TooSmall         bool          // it is smaller than desired
	NotRequested     bool          // its EtcdMember does not ask for the desired size yet
	NotExpandable    bool          // it cannot be expanded: only a new member can have a larger one
	Obstacle         string        // why it can neither be expanded nor replaced, for messages; empty if it can
	Refused          bool          // the API server or the storage has refused the expansion
	ExpandsAtRestart bool          // it is expanded only when its Pod restarts
	RequestedFor     time.Duration // time since the expansion was requested
	Progress         string        // how far the expansion is, for messages
}

// Ownership is a volume whose owner reference does not match the retention policy.
type Ownership struct {
	Volume string
	Retain bool // it has to stay when the cluster is deleted
}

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

// expansionTimeout is how long restarts, and the expansion of other volumes, wait for a volume that is being expanded.
const expansionTimeout = time.Minute

// needsExpansion reports whether the volume of m has to be expanded, and this was not requested yet.
func needsExpansion(m Member) bool {
	return m.Disk.NotRequested && m.Disk.Obstacle == "" && !m.Disk.NotExpandable && m.ReplacementChanges == "" && !m.Leaving()
}

// isExpanding reports whether the expansion of m's volume is about to finish.
func isExpanding(m Member) bool {
	d := m.Disk
	return d.TooSmall && !d.NotRequested && !d.Refused && !d.ExpandsAtRestart && d.RequestedFor < expansionTimeout &&
		m.Healthy() && m.ReplacementChanges == "" && !m.Leaving()
}

// ensureVolumeRetention corrects the owner reference of a volume, which decides whether the volume is deleted with the cluster. It comes
// before members are recorded, and so before the client Service exists: the cluster may be deleted at any moment.
func ensureVolumeRetention(c Cluster) (Decision, bool) {
	if len(c.WrongOwners) == 0 {
		return noDecision()
	}
	o := c.WrongOwners[0]
	if o.Retain {
		return takeStep(SetVolumeRetention(o), reasons.RetainingVolume,
			fmt.Sprintf("marking PVC %s to be kept when the cluster is deleted", o.Volume))
	}
	return takeStep(SetVolumeRetention(o), reasons.OwningVolume, fmt.Sprintf("marking PVC %s to be deleted with the cluster", o.Volume))
}

// expandVolumes expands one volume at a time, so that the first one shows whether the storage supports that. After expansionTimeout, the
// next one follows anyway. Members need not be healthy, because a full volume may be the reason why one is not.
func expandVolumes(c Cluster) (Decision, bool) {
	m, ok := c.firstMember(needsExpansion)
	if _, busy := c.firstMember(isExpanding); !ok || busy || c.Want == 0 {
		return noDecision()
	}
	return takeStep(ExpandVolumeOf{m.Name}, reasons.ExpandingVolume, fmt.Sprintf("expanding the volume of %s: %s", m.Name, m.Disk.Progress))
}

// awaitExpansion delays restarts while a volume is being expanded, for as long as that usually takes.
func awaitExpansion(c Cluster) (Decision, bool) {
	m, ok := c.firstMember(isExpanding)
	if !ok {
		return noDecision()
	}
	return waitFor(reasons.ExpandingVolume, fmt.Sprintf("waiting until the volume of %s is expanded: %s", m.Name, m.Disk.Progress),
		progress.RetryDelay)
}

// awaitVolumes reports why volumes are still smaller than desired. Nothing else waits for that.
func awaitVolumes(c Cluster) (Decision, bool) {
	short := c.membersThat(func(m Member) bool { return m.Disk.TooSmall && m.ReplacementChanges == "" && !m.Leaving() })
	if len(short) == 0 || c.Want == 0 {
		return noDecision()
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
		return stall(reasons.VolumeExpansionImpossible, fmt.Sprintf("%s; %s", n, m.Disk.Obstacle))
	case m.Disk.Refused:
		return stall(reasons.VolumeExpansionRefused, fmt.Sprintf("%s; the volume of %s: %s", n, m.Name, m.Disk.Progress))
	}
	return waitFor(reasons.ExpandingVolume, fmt.Sprintf("%s; the volume of %s: %s", n, m.Name, m.Disk.Progress), progress.RepairDelay)
}

// awaitsLargerVolume reports whether m is down because its volume is full, and only a new member can have a larger one. While m is down, no
// other member is replaced to get a larger volume.
func awaitsLargerVolume(c Cluster, m Member) bool {
	return m.LossReason == reasons.DiskFull && m.Disk.TooSmall && m.Disk.NotExpandable && !m.Leaving() && MayRemove(c, m).Allowed()
}

// awaitLargerVolume asks a user to have such a member replaced. The operator does not decide that itself, because the data of the member
// is intact.
func awaitLargerVolume(c Cluster) (Decision, bool) {
	m, ok := c.firstMember(func(m Member) bool { return awaitsLargerVolume(c, m) })
	if !ok {
		return noDecision()
	}
	return stall(reasons.VolumeFull, fmt.Sprintf("the volume of %[1]s is full and cannot be expanded, and no other member gets a larger "+
		"volume while %[1]s is down; the cluster has a quorum without %[1]s, so replace it first: "+
		"kubectl annotate etcdmember %[1]s etcd-operator.cozystack.io/replace=true", m.Name))
}
