package plan

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/internal/reasons"
)

// Reuse decides whether members that join after a recovery take over the volumes of the previous ones. With one disk per node, or with a
// quota, these volumes are in the way. Deleting them would lose the previous data, and a local disk may never become available again.
type Reuse struct {
	Recorded   bool     // the status records that no new volumes are available
	Volumes    []string // volumes that a recovery has set aside, the best first
	Volumeless []string // members for which no free disk exists
	Heirs      []string // members that have taken over a volume

	Places map[string]Place // to which volumes are tied; known only while a member is missing or moves
}

// Bequest is a volume that a recovery has set aside, and that a new member can take over.
type Bequest struct {
	Volume       string
	SetAsideAt   time.Time
	Unproven     bool // its last member could not start on it
	BesideMember bool // a member has its volume on the same node
	InMemberZone bool // or in the same zone
	OfLeader     bool // it has the data of the last leader, which stays longest and takes room
}

// RankBequests returns the names of the volumes, the best first. Unproven ones take turns.
func RankBequests(all []Bequest) (volumes []string) {
	for _, b := range slices.SortedStableFunc(slices.Values(all), func(a, b Bequest) int {
		return cmp.Or(cmp.Compare(a.drawback(), b.drawback()), a.SetAsideAt.Compare(b.SetAsideAt))
	}) {
		volumes = append(volumes, b.Volume)
	}
	return volumes
}

func (b Bequest) drawback() (points int) {
	if b.Unproven {
		return 8
	}
	if b.BesideMember {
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

// RecoveryPod is a Pod that a recovery has created: a successor, a reader or a sweeper.
type RecoveryPod struct {
	Age           time.Duration
	Deleting      bool
	EndOverdueFor time.Duration // time since it should have stopped, unless it was deleted by force
	HasWork       bool
	Displaced     bool // a member needs its volume on another node
	Broken        bool // it has ended before its work was done
	Sweeping      bool
}

const (
	podRetry     = 10 * time.Second // shortest time from a broken Pod to the next one
	sweepTimeout = 10 * time.Minute
)

// IsLeftover reports whether the Pod has to be deleted. On a node that is down, it has to be deleted again, by force: otherwise it would
// keep its name and its volume.
func (p RecoveryPod) IsLeftover() bool {
	if p.Deleting {
		return p.EndOverdueFor > podRetry
	}
	return !p.HasWork || p.Displaced || (p.Broken && p.Age >= podRetry) || (p.Sweeping && p.Age >= sweepTimeout)
}

// UnusedData is a data directory that no member uses, on a volume that has another member's.
type UnusedData struct {
	Volume, Directory string
	Since             time.Duration // since it was set aside
	Abandoned         bool          // a successor has left it without ever serving
	Redundant         bool          // another volume has the data of its last leader
	Sweep             SweepState
}

// SweepState is the state of the Pod that deletes unused data.
type SweepState int

// The states of a sweep.
const (
	NotSwept SweepState = iota
	Sweeping
	Swept
)

// tidyUp removes what recoveries have left. Once members have stopped, the later rules do not run, so it also applies the retention policy.
func tidyUp(c Cluster) (Decision, bool) {
	if d, ok := updateRetention(c); ok && c.Recovery.HasStopped() && !c.wasRefused(d.Step) {
		return d, ok
	}
	for _, o := range c.Recovery.Leftovers {
		if step := DeleteLeftover(o); !c.wasRefused(step) {
			return takeStep(step, reasons.CleaningUp, fmt.Sprintf("deleting the %s %s, which no recovery needs any more", o.Kind, o.Name))
		}
	}
	for _, u := range c.Recovery.Unused {
		if d, ok := sweepData(c, u); ok && !c.wasRefused(d.Step) {
			return d, ok
		}
	}
	return noDecision()
}

// sweepData deletes unused data, which takes room from a member. One complete copy of the previous data stays as long as a volume that was
// set aside.
func sweepData(c Cluster, u UnusedData) (Decision, bool) {
	isCalm := c.Listed && !c.Recovery.isActive() && !c.Recovery.Requested
	isDispensable := u.Redundant || u.Since >= c.KeepSetAsideFor
	isDue := u.Abandoned || (isCalm && isDispensable)
	switch where := fmt.Sprintf("the unused data in %s/%s", u.Volume, u.Directory); {
	case u.Sweep == Swept:
		return takeStep(ForgetData{u.Volume, u.Directory}, reasons.CleaningUp, "recording that "+where+" is deleted")
	case u.Sweep == NotSwept && isDue:
		return takeStep(SweepData{u.Volume, u.Directory}, reasons.CleaningUp, "deleting "+where)
	}
	return noDecision()
}

// reuseVolumes gives up a joining member that gets no volume, or no node for the volume that it has taken over. The next member then takes
// over a volume that a recovery has set aside.
func reuseVolumes(c Cluster) (Decision, bool) {
	r := c.Recovery.Reuse
	m, ok := c.firstMember(func(m Member) bool {
		isStranded := slices.Contains(r.Heirs, m.Name) && m.LacksRoom && m.UnreadyFor >= placeTimeout
		getsNoVolume := m.LacksVolumeQuota || slices.Contains(r.Volumeless, m.Name)
		return isJoiner(m) && !m.Recorded && (getsNoVolume || isStranded)
	})
	switch {
	case !ok || len(c.reusableVolumes()) == 0 || c.Recovery.isActive():
		return noDecision()
	case !r.Recorded:
		return takeStep(RecordReuse{}, reasons.Growing, m.Name+" gets no volume: new members take over those that the recovery has set aside")
	}
	return takeStep(MarkLeaving{m.Name, reasons.Recovered, slices.Contains(r.Heirs, m.Name)}, reasons.Growing,
		fmt.Sprintf("removing %s, so that another member can take over a volume that was set aside%s", m.Name, memberProblems([]Member{m})))
}

// newMember returns the step that creates one more member. While a recovery is prepared, it may need the volumes that were set aside.
func (c Cluster) newMember() Step {
	if volumes := c.reusableVolumes(); c.Recovery.Reuse.Recorded && len(volumes) > 0 && !c.Recovery.isActive() {
		return CreateHeir{volumes[0]}
	}
	return CreateMember{}
}

// reusableVolumes leaves out the volumes with which a move would improve nothing. Those beside a member that stays come last.
func (c Cluster) reusableVolumes() []string {
	r := c.Recovery.Reuse
	avoid := PlacesToAvoid(c)
	isAvoided := func(volume string) bool { return avoid.has(r.Places[volume]) }
	if avoid.Strict {
		return slices.DeleteFunc(slices.Clone(r.Volumes), isAvoided)
	}
	return slices.SortedStableFunc(slices.Values(r.Volumes), func(a, b string) int { return compareBools(isAvoided(a), isAvoided(b)) })
}
