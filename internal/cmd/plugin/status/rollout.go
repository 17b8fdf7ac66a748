package status

import (
	"slices"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/remote"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
)

// RolloutPhase is the phase of a rollout, in one word.
type RolloutPhase string

// The phases of a rollout.
const (
	RolloutChecking RolloutPhase = "Checking" // no member was changed yet
	RolloutRolling  RolloutPhase = "Rolling"  // some members have the new settings, or are getting them
	RolloutAwaiting RolloutPhase = "Awaiting" // Pods have to be deleted by hand: spec.updateStrategy is OnDelete
	RolloutFailed   RolloutPhase = "Failed"   // a member failed to start, and all members keep their earlier settings
	RolloutStopped  RolloutPhase = "Stopped"  // stalled until the user acts
)

// Rollout is the progress of rolling out the spec to the members.
type Rollout struct {
	Phase RolloutPhase `json:"phase"`
	// Updated is how many of the Members run with the desired configuration.
	Updated int `json:"updated"`
	Members int `json:"members"`
	// FromVersion is the version that all members ran last, ToVersion the version in the spec.
	FromVersion string `json:"fromVersion,omitempty"`
	ToVersion   string `json:"toVersion"`
	// Changes are the fields of the spec for which members still have to be restarted or replaced.
	Changes []string `json:"changes,omitempty"`
	// Checks are the conditions that must be met before members get another version.
	Checks []v1alpha2.RolloutCheck `json:"checks,omitempty"`
	// Failed is the member that did not start with the new settings, in the phase Failed.
	Failed *v1alpha2.FailedRollout `json:"failed,omitempty"`

	cluster string // its name, for commands
}

// UpdateState is the progress of one member in a rollout, shown in the column UPDATE.
type UpdateState string

// The values of UpdateState.
const (
	UpdateDone        UpdateState = "done"
	UpdateNow         UpdateState = "now"        // its Pod is being replaced, or it is joining or leaving
	UpdateNext        UpdateState = "next"       // it is the next member
	UpdateLater       UpdateState = "later"      // other members are before it
	UpdateOnPodDelete UpdateState = "delete Pod" // it gets the new settings when its Pod is deleted
	UpdateFailed      UpdateState = "failed"     // it failed to start with the new settings
)

// recordedRollout returns the rollout according to the recorded status, or nil if all members are up to date.
func recordedRollout(c *v1alpha2.EtcdCluster, published Operator) *Rollout {
	r := &Rollout{
		Updated: int(c.Status.UpdatedMembers), Members: len(c.Status.Members),
		FromVersion: c.Status.Version, ToVersion: intent.WantedVersion(c),
	}
	if r.Updated >= r.Members || remote.DesiredMembers(c) == 0 {
		return nil
	}
	r.setPhase(c, published)
	return r
}

// buildRollout derives the rollout from the EtcdMembers and Pods, and returns the update state of each member.
func buildRollout(o *remote.Observation, published Operator) (*Rollout, []UpdateState) {
	r := &Rollout{Members: len(o.State.Members), FromVersion: o.Cluster.Status.Version, ToVersion: o.Cluster.Spec.Version}
	states, outdated := make([]UpdateState, r.Members), false
	for i, m := range o.State.Members {
		changes := PendingChanges(o.Cluster, m)
		r.Changes = MergeChanges(r.Changes, changes)
		states[i] = updateStateOf(o, i, len(changes) > 0)
		outdated = outdated || o.PlannerInput.Members[i].PodOutdated || o.PlannerInput.Members[i].Resize.IsActive()
		if states[i] == UpdateDone {
			r.Updated++
		}
	}
	upToDate := len(r.Changes) == 0 && !outdated
	if upToDate || remote.DesiredMembers(o.Cluster) == 0 {
		return nil, nil
	}
	r.setPhase(o.Cluster, published)
	if r.Phase == RolloutChecking && slices.Contains(states, UpdateNow) {
		r.Phase = RolloutRolling
	}
	switch r.Phase {
	case RolloutRolling, RolloutAwaiting:
		markNext(o.PlannerInput.Members, states)
	default:
		r.keepOnlyFailed(o.PlannerInput.Members, states)
	}
	return r, states
}

// updateStateOf returns the update state of member i. differs is true if its EtcdMember lacks the desired configuration.
// Such members and outdated in-memory members get UpdateLater here; markNext then picks the next one.
func updateStateOf(o *remote.Observation, i int, differs bool) UpdateState {
	switch p := o.PlannerInput.Members[i]; {
	case differs, p.PodOutdated && p.CannotRestart:
		return UpdateLater
	case p.PodOutdated && o.Cluster.Spec.UpdateStrategy.Type == v1alpha2.UpdateOnDelete:
		return UpdateOnPodDelete
	case p.PodOutdated, p.Resize.IsActive(), p.Leaving(), p.Role != model.Voter, o.Unreachable == nil && !p.Healthy(), !p.Ready:
		return UpdateNow
	}
	return UpdateDone
}

// MergeChanges appends the changes in more that all does not have yet.
func MergeChanges(all, more []string) []string {
	for _, text := range more {
		if !slices.Contains(all, text) {
			all = append(all, text)
		}
	}
	return all
}

// PendingChanges returns the fields for which a member has to be restarted or replaced.
func PendingChanges(c *v1alpha2.EtcdCluster, m *observe.Member) []string {
	if m.Object.Spec.Removal != nil {
		return nil
	}
	d := intent.Differences(c, m.Object, true)
	return slices.Concat(d.Restart, d.Grow, d.Replace)
}

// setPhase sets the phase of the rollout, from the recorded status.
func (r *Rollout) setPhase(c *v1alpha2.EtcdCluster, published Operator) {
	r.cluster = c.Name
	if t := c.Status.Template; t != nil {
		r.FromVersion = t.Version
	}
	if s := c.Status.Rollout; s != nil {
		r.Checks = slices.Clone(s.Checks)
		if f := s.Failed; f != nil && f.Template == intent.TemplateHash(intent.Template(c)) {
			r.Failed = f.DeepCopy()
		}
	}
	switch {
	case r.Failed != nil:
		r.Phase = RolloutFailed
	case published.Behind == "" && published.Outlook == progress.Stalled.String():
		r.Phase = RolloutStopped
	case c.Spec.UpdateStrategy.Type == v1alpha2.UpdateOnDelete:
		r.Phase = RolloutAwaiting
	case r.Updated == 0:
		r.Phase = RolloutChecking
	default:
		r.Phase = RolloutRolling
	}
}

// markNext marks the member that is next, unless one is being updated. Like the operator, it takes the leader last.
func markNext(members []model.Member, states []UpdateState) {
	next := -1
	for i, p := range members {
		if states[i] != UpdateLater {
			continue
		}
		precedesLeader := next >= 0 && members[next].Leader() && !p.Leader()
		if next < 0 || precedesLeader {
			next = i
		}
	}
	if next >= 0 && !slices.Contains(states, UpdateNow) {
		states[next] = UpdateNext
	}
}

// keepOnlyFailed clears the update state of all members except the one that failed.
func (r *Rollout) keepOnlyFailed(members []model.Member, states []UpdateState) {
	for i, p := range members {
		states[i] = ""
		if r.Failed != nil && p.Name == r.Failed.Member {
			states[i] = UpdateFailed
		}
	}
}
