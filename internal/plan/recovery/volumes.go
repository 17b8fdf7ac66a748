package recovery

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/lifecycle"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/safety"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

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

// Pod is a Pod that a recovery has created: a successor, an inspection Pod or a cleanup Pod.
type Pod struct {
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
func (p Pod) IsLeftover() bool {
	if p.Deleting {
		return p.EndOverdueFor > podRetry
	}
	return !p.HasWork || p.Displaced || (p.Broken && p.Age >= podRetry) || (p.IsCleanup && p.Age >= cleanupTimeout)
}

// cleanUpAfterRecovery deletes the leftovers of recoveries. It also applies the PVC retention policy, because the rule "retain-volumes"
// does not run while a recovery has stopped the members.
func cleanUpAfterRecovery(c model.Cluster) (model.Decision, bool) {
	if d, ok := lifecycle.EnsureVolumeRetention(c); ok && c.Recovery.HasStopped() && !c.WasRefused(d.Step) {
		return d, ok
	}
	for _, o := range c.Recovery.Leftovers {
		if d, ok := disposeOf(c, o); ok && !c.WasRefused(d.Step) {
			return d, ok
		}
	}
	for _, u := range c.Recovery.UnusedDirectories {
		if d, ok := deleteUnusedData(c, u); ok && !c.WasRefused(d.Step) {
			return d, ok
		}
	}
	return model.NoDecision()
}

// disposeOf deletes a leftover. A volume that may be the newest copy is set aside instead.
func disposeOf(c model.Cluster, o model.Leftover) (model.Decision, bool) {
	switch refusal := safety.Check(c, model.DeleteLeftover(o), 0); {
	case refusal.Allowed():
		return model.TakeStep(model.DeleteLeftover(o), reasons.CleaningUp,
			fmt.Sprintf("deleting %s %s, which the recovery no longer needs", o.Kind, o.Name))
	case !slices.ContainsFunc(c.SetAside, func(a model.SetAsideVolume) bool { return a.Volume == o.Name }):
		return model.TakeStep(model.SetAside{Volume: o.Name}, reasons.SettingVolumeAside,
			"setting a PVC aside (retained, but unused): "+refusal.Why)
	}
	return model.NoDecision()
}

// deleteUnusedData deletes unused data, which takes up space on a member's volume.
func deleteUnusedData(c model.Cluster, u model.UnusedData) (model.Decision, bool) {
	switch where := fmt.Sprintf("the unused data in %s/%s", u.Volume, u.Directory); {
	case u.Cleanup == model.CleanupDone:
		return model.TakeStep(model.ForgetData{Volume: u.Volume, Directory: u.Directory}, reasons.CleaningUp,
			"recording that "+where+" is deleted")
	case needsCleanup(c, u) && !u.LacksSELinuxLevel && safety.MayDeleteData(c, u.Name()).Allowed():
		return model.TakeStep(model.SweepData{Volume: u.Volume, Directory: u.Directory}, reasons.CleaningUp, "deleting "+where)
	}
	return model.NoDecision()
}

// needsCleanup reports whether u is due for a cleanup Pod. One complete copy of the previous data is kept for KeepSetAsideFor, and until
// the cluster has all its voters.
func needsCleanup(c model.Cluster, u model.UnusedData) bool {
	isCalm := c.HasMemberList && !c.Recovery.IsActive() && !c.Recovery.Requested
	hasExpired := u.Since >= c.KeepSetAsideFor && c.Count(model.IsVoter) >= c.Want
	isDispensable := u.Redundant || hasExpired
	isDue := u.Abandoned || (isCalm && isDispensable)
	return u.Cleanup == model.CleanupPending && isDue
}

// DeferredCleanups returns the unused data, as PVC/DIRECTORY, that stays until the member on its volume has an SELinux level.
func DeferredCleanups(c model.Cluster) (all []string) {
	for _, u := range c.Recovery.UnusedDirectories {
		if needsCleanup(c, u) && u.LacksSELinuxLevel {
			all = append(all, u.Name())
		}
	}
	return all
}

// ReuseVolumes removes a joining member that gets no volume, or cannot be scheduled with its reused volume. The next member then reuses a
// volume that a recovery has set aside.
func ReuseVolumes(c model.Cluster) (model.Decision, bool) {
	r := c.Recovery.Reuse
	m, ok := c.FirstMember(func(m model.Member) bool {
		isStranded := slices.Contains(r.ReusedBy, m.Name) && m.LacksCapacity && m.UnreadyFor >= placementTimeout
		getsNoVolume := m.LacksVolumeQuota || slices.Contains(r.Volumeless, m.Name)
		return model.IsNewMember(m) && !m.Recorded && (getsNoVolume || isStranded)
	})
	switch {
	case !ok || len(lifecycle.ReusableVolumes(c)) == 0 || c.Recovery.IsActive():
		return model.NoDecision()
	case !r.Recorded:
		return model.TakeStep(model.RecordReuse{}, reasons.Growing,
			m.Name+" cannot get a new volume: new members will reuse the volumes from before the recovery")
	}
	return model.TakeStep(model.MarkLeaving{Name: m.Name, Reason: reasons.Recovered, Keep: slices.Contains(r.ReusedBy, m.Name)},
		reasons.Growing,
		fmt.Sprintf("removing %s, so that another member can reuse a volume from before the recovery%s", m.Name,
			model.MemberProblems([]model.Member{m})))
}
