package upgrade

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/status"
	"github.com/cozystack/etcd-operator/internal/cmd/remote"
	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/plan/upgrade"
)

// Proposal is the output of "upgrade" and "restart" before they change anything. It describes what the
// operator would do.
type Proposal struct {
	metav1.TypeMeta `json:",inline"`
	Name            string `json:"name"`
	Namespace       string `json:"namespace"`
	// FromVersion is the version in the spec, ToVersion the proposed one.
	FromVersion string `json:"fromVersion"`
	ToVersion   string `json:"toVersion"`
	// ViaVersion is a patch version that all members get first, because they cannot be upgraded directly from their current one.
	ViaVersion string `json:"viaVersion,omitempty"`
	// Down is true for a downgrade to the previous minor version.
	Down bool `json:"down,omitempty"`
	// CancelsPending is true if the change only cancels an earlier one: members run ToVersion already, because the change to
	// FromVersion has not begun.
	CancelsPending bool `json:"takenBack,omitempty"`
	// Manual is true if members are updated only when the user deletes their Pods, because spec.updateStrategy is OnDelete.
	Manual bool `json:"byHand,omitempty"`
	// Changes are the fields of the spec that need a restart or a replacement of members.
	Changes []string `json:"changes,omitempty"`
	// Refused is why the change would be rejected, in the words of the API server or of the operator. It is empty if it
	// would be accepted.
	Refused string `json:"refused,omitempty"`
	// Checks are the conditions that must be met first.
	Checks []Check `json:"checks,omitempty"`
	// Order in which the members are updated. The leader is last.
	Order []MemberUpdate `json:"order"`
	// Outage says why the cluster would be unavailable for a while. It is empty if it stays available.
	Outage string `json:"outage,omitempty"`
	// First is the first decision of the operator after the change. It is absent if the members could not be reached.
	First *status.Decision `json:"first,omitempty"`
	// EstimateSeconds is the estimated duration, if Pods start as fast as last time. It is 0 if the duration depends on the user.
	EstimateSeconds int64    `json:"estimateSeconds"`
	Notes           []string `json:"notes,omitempty"`
}

// Check is a condition that must be met before members get another minor version.
type Check struct {
	Name string `json:"name"`
	OK   bool   `json:"ok"`
	// Later is true if the condition is not met yet, but the operator takes care of it.
	Later   bool   `json:"later,omitempty"`
	Message string `json:"message,omitempty"`
}

// MemberUpdate is one entry of Proposal.Order: a member that is stopped to update it.
type MemberUpdate struct {
	Member string `json:"member"`
	// Leads is true if the member first transfers leadership to another one.
	Leads bool `json:"leads,omitempty"`
	// Replaced is true if a new member takes its place. Otherwise it is restarted.
	Replaced bool `json:"replaced,omitempty"`
}

// Typical durations on two cores, for the estimate.
const (
	restartDuration    = 11 * time.Second // including the time until etcd considers its peers active again
	replaceDuration    = 15 * time.Second
	startDuration      = 8 * time.Second // the startup check and the other checks
	quickPodStart      = 3 * time.Second // the part of a restart or replacement in which a node with local volumes prepares the Pod
	copyBytesPerSecond = 50 << 20        // copying a database to a new member, or into a snapshot
)

// Propose evaluates the operator's rules on a change that was not made yet. It is pure.
func Propose(o *remote.Observation, change func(*v1alpha2.EtcdCluster)) Proposal {
	desired := o.Cluster.DeepCopy()
	change(desired)
	desired.Generation++
	p := Proposal{
		APIVersion: cli.Schema, Kind: "Proposal",
		Name: desired.Name, Namespace: desired.Namespace,
		FromVersion: o.Cluster.Spec.Version, ToVersion: desired.Spec.Version, Order: []MemberUpdate{},
	}
	if o.WithheldVersion != "" && p.ToVersion == p.FromVersion {
		p.Notes = append(p.Notes, "spec.version is "+o.WithheldVersion+", but the members keep etcd "+p.FromVersion)
	}
	p.noteAnnotations(o.Cluster.Annotations, desired.Annotations)
	if o.State == nil {
		p.Notes = append(p.Notes, "cannot see the members, so the rules cannot be evaluated: "+remote.ShortError(o.Unreachable))
		return p
	}
	state := *o.State
	state.Cluster = desired
	observed := observe.BuildCluster(&state, o.At)
	o.AssumeUnreadableValid(&observed)
	p.orderMembers(&state, observed)
	kind := p.checkVersions(&state)
	p.Refused = cmp.Or(p.Refused, upgrade.KnownCrash(observed.Versions))
	if kind != etcdversion.SameMinor && p.Refused == "" && o.Unreachable == nil {
		for _, c := range upgrade.Preflight(observed) {
			p.Checks = append(p.Checks, Check(c))
		}
	}
	p.estimateImpact(desired, observed, podStartTime(o.State))
	if o.Unreachable != nil {
		p.Notes = append(p.Notes, "cannot reach the members, so the rules cannot be evaluated: "+remote.ShortError(o.Unreachable))
		return p
	}
	d := plan.Next(observed)
	p.First = status.DecisionOf(d)
	if d.Status == progress.Stalled && p.Refused == "" {
		p.Refused = d.Reason + ": " + d.Message
	}
	return p
}

// noteAnnotations names the annotations that the command sets.
func (p *Proposal) noteAnnotations(before, after map[string]string) {
	if skip := v1alpha2.AnnotationSkipPatches; after[skip] != before[skip] {
		p.Notes = append(p.Notes, "scheduled patches will skip "+after[skip]+": the command sets the annotation "+skip)
	}
	if allow := v1alpha2.AnnotationAllowDowngrade; after[allow] != before[allow] {
		p.Notes = append(p.Notes, "a downgrade needs consent: the command sets the annotation "+allow+"="+after[allow])
	}
}

// checkVersions checks whether etcd supports the change from the current version of each member, and sets Refused, Down and ViaVersion
// accordingly. It returns whether the minor version changes, and in which direction.
func (p *Proposal) checkVersions(s *observe.State) (kind etcdversion.Change) {
	to, ok := etcdversion.Parse(p.ToVersion)
	if !ok {
		p.Refused = fmt.Sprintf("%q is not a version of etcd: use MAJOR.MINOR.PATCH, for example 3.6.16", p.ToVersion)
		return etcdversion.SameMinor
	}
	for _, m := range s.Members {
		from, _ := etcdversion.Parse(m.Object.Spec.Version)
		path := etcdversion.CheckChange(from, to, s.Cluster.Spec.Storage.Medium == v1alpha2.StorageMediumMemory)
		if path.Kind != etcdversion.SameMinor {
			kind = path.Kind
		}
		p.Down = p.Down || path.Kind == etcdversion.Downgrade
		p.Refused = path.Refusal
		if p.Refused != "" {
			return kind
		}
		p.ViaVersion = cmp.Or(p.ViaVersion, path.First)
	}
	if advice := etcdversion.Advice(to); advice != "" {
		p.Notes = append(p.Notes, advice)
	}
	return kind
}

// orderMembers sets Order to the members that need an update, the leader last, and Changes to the fields that differ.
func (p *Proposal) orderMembers(s *observe.State, observed model.Cluster) {
	var leader []MemberUpdate
	for i, m := range s.Members {
		changes := status.PendingChanges(s.Cluster, m)
		if len(changes) == 0 {
			continue
		}
		p.Changes = status.MergeChanges(p.Changes, changes)
		update := MemberUpdate{Member: m.Object.Name, Leads: observed.Members[i].Leader(),
			Replaced: m.Object.Spec.Storage.Medium == v1alpha2.StorageMediumMemory}
		if update.Leads {
			leader = append(leader, update)
			continue
		}
		p.Order = append(p.Order, update)
	}
	p.Order = append(p.Order, leader...)
}

// estimateImpact sets the effects on clients, and the duration.
func (p *Proposal) estimateImpact(c *v1alpha2.EtcdCluster, observed model.Cluster, podStart time.Duration) {
	p.CancelsPending = len(p.Order) == 0 && p.FromVersion != p.ToVersion
	p.Manual = c.Spec.UpdateStrategy.Type == v1alpha2.UpdateOnDelete &&
		slices.ContainsFunc(p.Order, func(update MemberUpdate) bool { return !update.Replaced })
	if p.Manual {
		return
	}
	if observed.Want == 0 {
		p.Notes = append(p.Notes, "the cluster is paused; members get the change when it resumes")
		if observed.HealthyVoters() > 0 { // the pause may be refused
			p.Outage = outageReason(observed, p.Order)
		}
		return
	}
	p.Outage = outageReason(observed, p.Order)
	p.EstimateSeconds = (int64(estimateDuration(observed, *p, podStart).Seconds()) + 9) / 10 * 10 // rounded up to 10 s
}

// outageReason returns why the cluster is unavailable during a rolling restart, or "" if it stays available.
func outageReason(observed model.Cluster, order []MemberUpdate) string {
	n := observed.Voters()
	if n > 2 || len(order) == 0 || order[0].Replaced {
		return ""
	}
	if n == 1 {
		return "the only member restarts, and the cluster is unavailable until it is ready again"
	}
	return "the quorum needs both members, so the cluster is unavailable while one of them restarts"
}

// podStartTime returns the median time that the current Pods needed to mount volumes and pull images, or 0 if unknown.
func podStartTime(s *observe.State) time.Duration {
	var took []time.Duration
	for _, m := range s.Members {
		if c := memberpod.EtcdStatus(m.Pod); c != nil && c.RestartCount == 0 && c.State.Running != nil && m.Pod.Status.StartTime != nil &&
			!memberpod.Restores(m.Pod) {
			took = append(took, c.State.Running.StartedAt.Sub(m.Pod.Status.StartTime.Time))
		}
	}
	if len(took) == 0 {
		return 0
	}
	slices.Sort(took)
	return took[(len(took)-1)/2]
}

func estimateDuration(observed model.Cluster, p Proposal, podStart time.Duration) time.Duration {
	took := time.Duration(len(p.Order)) * max(podStart-quickPodStart, 0)
	copied := time.Duration(float64(observed.DBSize) / copyBytesPerSecond * float64(time.Second))
	for _, update := range p.Order {
		took += restartDuration
		if update.Replaced {
			took += replaceDuration - restartDuration + copied
		}
	}
	if p.FromVersion != p.ToVersion {
		took += startDuration + copied
	}
	if p.ViaVersion != "" {
		took *= 2
	}
	return took
}
