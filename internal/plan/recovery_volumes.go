package plan

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// Reuse says whether members that join after a recovery, or a restore from volumes, reuse the previous members' volumes. Those are
// retained, so with one disk per node, or with a storage quota, no new volume can be provisioned. Deleting them is no solution: it would
// lose the previous data, and a released local disk may never become available again.
type Reuse struct {
	Recorded   bool     // the status records that no new volumes are available
	Volumes    []string // volumes that a recovery has set aside, the best first
	Volumeless []string // members for which no free disk exists
	ReusedBy   []string // members that run on a reused volume

	Topologies map[string]Topology // node and zone of each volume; known only while a member is missing or moving
}

// ReusableVolume is a volume that a recovery has set aside, and that a new member can reuse.
type ReusableVolume struct {
	Volume       string
	SetAsideAt   time.Time
	FailedBefore bool // the last member that reused it failed to start
	OnMemberNode bool // a member has its volume on the same node
	InMemberZone bool // a member has its volume in the same zone
	OfLeader     bool // it has the last leader's data, which is retained longest and takes up space
}

// RankReusableVolumes returns the names of the volumes, the best first. Volumes on which a member failed to start are tried in rotation.
func RankReusableVolumes(all []ReusableVolume) (volumes []string) {
	for _, b := range slices.SortedStableFunc(slices.Values(all), func(a, b ReusableVolume) int {
		return cmp.Or(cmp.Compare(a.drawback(), b.drawback()), a.SetAsideAt.Compare(b.SetAsideAt))
	}) {
		volumes = append(volumes, b.Volume)
	}
	return volumes
}

// drawback scores a volume; lower is better. Each criterion outweighs all later ones together.
func (b ReusableVolume) drawback() (points int) {
	if b.FailedBefore {
		return 8
	}
	if b.OnMemberNode {
		points += 4
	}
	if b.InMemberZone {
		points += 2
	}
	if b.OfLeader {
		points++
	}
	return points
}

// RecoveryPod is a Pod that a recovery has created: a successor, an inspection Pod or a cleanup Pod.
type RecoveryPod struct {
	Age           time.Duration
	Deleting      bool
	EndOverdueFor time.Duration // time since it should have stopped, unless it was force-deleted
	HasWork       bool
	Displaced     bool // a member needs its volume on another node
	Broken        bool // it exited before its work was done
	IsCleanup     bool // it is a cleanup Pod that has not succeeded yet
}

const (
	podRetry       = 10 * time.Second // minimum time before a failed Pod is recreated
	cleanupTimeout = 10 * time.Minute
)

// IsLeftover reports whether the Pod must be deleted. A Pod that is stuck terminating on a dead node must be force-deleted, to release its
// name and its volume.
func (p RecoveryPod) IsLeftover() bool {
	if p.Deleting {
		return p.EndOverdueFor > podRetry
	}
	return !p.HasWork || p.Displaced || (p.Broken && p.Age >= podRetry) || (p.IsCleanup && p.Age >= cleanupTimeout)
}

// UnusedData is an obsolete data directory that a recovery has left on a PVC, next to the directory of another member.
type UnusedData struct {
	Volume, Directory string
	Since             time.Duration // since it was set aside
	Abandoned         bool          // a successor has left it without ever serving
	Redundant         bool          // another volume has the data of the previous cluster's last leader
	LacksSELinuxLevel bool          // the member on the volume may crash when another Pod mounts it
	Cleanup           CleanupState
}

func (u UnusedData) name() string { return u.Volume + "/" + u.Directory }

// CleanupState is the state of the Pod that deletes unused data.
type CleanupState int

// The states of a cleanup.
const (
	CleanupPending CleanupState = iota
	CleanupRunning
	CleanupDone
)

// cleanUpAfterRecovery deletes the leftovers of recoveries. It also applies the PVC retention policy, because the rule "retain-volumes"
// does not run while a recovery has stopped the members.
func cleanUpAfterRecovery(c Cluster) (Decision, bool) {
	if d, ok := ensureVolumeRetention(c); ok && c.Recovery.HasStopped() && !c.wasRefused(d.Step) {
		return d, ok
	}
	for _, o := range c.Recovery.Leftovers {
		if d, ok := disposeOf(c, o); ok && !c.wasRefused(d.Step) {
			return d, ok
		}
	}
	for _, u := range c.Recovery.UnusedDirectories {
		if d, ok := deleteUnusedData(c, u); ok && !c.wasRefused(d.Step) {
			return d, ok
		}
	}
	return noDecision()
}

// disposeOf deletes a leftover. A volume that may be the newest copy is set aside instead.
func disposeOf(c Cluster, o Leftover) (Decision, bool) {
	switch refusal := mayTake(c, DeleteLeftover(o), 0); {
	case refusal.Allowed():
		return takeStep(DeleteLeftover(o), reasons.CleaningUp, fmt.Sprintf("deleting %s %s, which is left over from a recovery", o.Kind, o.Name))
	case !slices.ContainsFunc(c.SetAside, func(a SetAsideVolume) bool { return a.Volume == o.Name }):
		return takeStep(SetAside{o.Name}, reasons.SettingVolumeAside, "setting a PVC aside (retained, but unused): "+refusal.Why)
	}
	return noDecision()
}

// deleteUnusedData deletes unused data, which takes up space on a member's volume.
func deleteUnusedData(c Cluster, u UnusedData) (Decision, bool) {
	switch where := fmt.Sprintf("the unused data in %s/%s", u.Volume, u.Directory); {
	case u.Cleanup == CleanupDone:
		return takeStep(ForgetData{u.Volume, u.Directory}, reasons.CleaningUp, "recording that "+where+" is deleted")
	case c.needsCleanup(u) && !u.LacksSELinuxLevel && mayDelete(c, u.name()).Allowed():
		return takeStep(SweepData{u.Volume, u.Directory}, reasons.CleaningUp, "deleting "+where)
	}
	return noDecision()
}

// reportRefusedCleanup reports a cleanup Pod that Kubernetes has rejected.
func reportRefusedCleanup(c Cluster) (Decision, bool) {
	for _, refused := range c.RefusedSteps {
		if _, isCleanup := refused.Step.(SweepData); isCleanup {
			return waitFor(reasons.ObjectRefused, "Kubernetes rejected a request: "+refused.Why, progress.RepairDelay)
		}
	}
	return noDecision()
}

// needsCleanup reports whether u is due for a cleanup Pod. One complete copy of the previous data is kept for KeepSetAsideFor, and until
// the cluster has all its voters.
func (c Cluster) needsCleanup(u UnusedData) bool {
	isCalm := c.HasMemberList && !c.Recovery.isActive() && !c.Recovery.Requested
	hasExpired := u.Since >= c.KeepSetAsideFor && c.count(isVoter) >= c.Want
	isDispensable := u.Redundant || hasExpired
	isDue := u.Abandoned || (isCalm && isDispensable)
	return u.Cleanup == CleanupPending && isDue
}

// DeferredCleanups returns the unused data, as PVC/DIRECTORY, that stays until the member on its volume has an SELinux level.
func (c Cluster) DeferredCleanups() (all []string) {
	for _, u := range c.Recovery.UnusedDirectories {
		if c.needsCleanup(u) && u.LacksSELinuxLevel {
			all = append(all, u.name())
		}
	}
	return all
}

// reuseVolumes removes a joining member that gets no volume, or cannot be scheduled with its reused volume. The next member then reuses a
// volume that a recovery has set aside.
func reuseVolumes(c Cluster) (Decision, bool) {
	r := c.Recovery.Reuse
	m, ok := c.firstMember(func(m Member) bool {
		isStranded := slices.Contains(r.ReusedBy, m.Name) && m.LacksCapacity && m.UnreadyFor >= placementTimeout
		getsNoVolume := m.LacksVolumeQuota || slices.Contains(r.Volumeless, m.Name)
		return isJoiner(m) && !m.Recorded && (getsNoVolume || isStranded)
	})
	switch {
	case !ok || len(c.reusableVolumes()) == 0 || c.Recovery.isActive():
		return noDecision()
	case !r.Recorded:
		return takeStep(RecordReuse{}, reasons.Growing,
			m.Name+" cannot get a new volume: new members will reuse the volumes from before the recovery")
	}
	return takeStep(MarkLeaving{m.Name, reasons.Recovered, slices.Contains(r.ReusedBy, m.Name)}, reasons.Growing,
		fmt.Sprintf("removing %s, so that another member can reuse a volume from before the recovery%s", m.Name, memberProblems([]Member{m})))
}

// newMember returns the step that creates one more member. It reuses no volume during a recovery, which may need that volume as a source.
func (c Cluster) newMember() Step {
	if volumes := c.reusableVolumes(); c.Recovery.Reuse.Recorded && len(volumes) > 0 && !c.Recovery.isActive() {
		return CreateHeir{volumes[0]}
	}
	return CreateMember{}
}

// reusableVolumes returns the volumes for the next member. Volumes in a node or zone to avoid come last, or are omitted if avoiding it is
// required.
func (c Cluster) reusableVolumes() []string {
	r := c.Recovery.Reuse
	avoid := DomainsToAvoid(c)
	isAvoided := func(volume string) bool { return avoid.has(r.Topologies[volume]) }
	if avoid.Strict {
		return slices.DeleteFunc(slices.Clone(r.Volumes), isAvoided)
	}
	return slices.SortedStableFunc(slices.Values(r.Volumes), func(a, b string) int { return compareBools(isAvoided(a), isAvoided(b)) })
}
