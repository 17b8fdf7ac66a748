package observe

import (
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/plan/lifecycle"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

// RolloutObserver compares the members with the template that they should have. A template is the configuration that a rollout gives to
// members: version, options, resources, scheduling and so on.
type RolloutObserver struct {
	choice   model.RolloutChoice
	cluster  *v1alpha2.EtcdCluster
	members  []*Member
	classes  storageClasses
	checkPod *corev1.Pod // the startup check Pod, or nil

	hasOrphanedMembers  bool // the cluster starts from the volumes of a previous cluster whose members still exist
	allowsCustomization bool
	ignored             model.Condition
	imageList           etcdversion.Images
}

// Rollout returns the observer for a choice that BuildCluster has returned.
func (s *State) Rollout(choice model.RolloutChoice) *RolloutObserver {
	return &RolloutObserver{
		choice: choice, cluster: s.Cluster, members: s.Members, classes: s.classes, checkPod: s.StartupCheck,
		hasOrphanedMembers:  len(s.restoreSource.PreviousMembers) > 0,
		allowsCustomization: s.allowsCustomization, ignored: s.ignored, imageList: s.imageList,
	}
}

// isTemplateAllowed reports whether members may get the template of the spec, apart from the startup check. A template that has failed is
// allowed only if members cannot be rolled back.
func (ro *RolloutObserver) isTemplateAllowed() bool {
	return (!hasTemplateFailed(ro.cluster) || ro.choice.Version.CannotRollBack) && !ro.templateObstacle().Holds
}

// hasTemplateFailed reports whether a member failed to start with the template of the spec.
func hasTemplateFailed(cluster *v1alpha2.EtcdCluster) bool {
	f := intent.FailedRollout(cluster)
	return f != nil && f.Template == intent.TemplateHash(intent.Template(cluster))
}

// templates holds the template that members should have now, and the recorded one that a rollback returns to.
type templates struct {
	target   *v1alpha2.EtcdCluster    // the cluster with the template that members should have now
	desired  v1alpha2.MemberTemplate  // the template of target
	deferred bool                     // desired is not the template of the spec
	recorded *v1alpha2.MemberTemplate // the last template that all members ran well with, nil if there is none

	onlyKeepsMemory bool // desired is the recorded template with the memory that one member keeps
}

func (ro *RolloutObserver) templatesFor(target *v1alpha2.EtcdCluster) templates {
	t := templates{target: target, desired: intent.Template(target), recorded: ro.cluster.Status.Template}
	t.deferred = target != ro.cluster && intent.TemplateHash(t.desired) != intent.TemplateHash(intent.Template(ro.cluster))
	return t
}

// forMember returns the templates for o, which may keep the extra memory that it got after an OOM kill.
func (t templates) forMember(o *v1alpha2.EtcdMember) templates {
	if target := intent.RolloutTargetOfMember(t.target, o); target != t.target {
		t.onlyKeepsMemory = !t.isNew()
		t.target = target
		t.desired = intent.Template(target)
	}
	return t
}

// isNew reports whether the desired template differs from the recorded one.
func (t templates) isNew() bool {
	return t.recorded != nil && intent.StartHash(t.desired) != intent.StartHash(*t.recorded)
}

func (ro *RolloutObserver) buildRollout(t templates, now time.Time) model.Rollout {
	r := model.Rollout{
		HasRecord:  t.recorded != nil,
		IsUntested: t.isNew(),
		OnDelete:   ro.cluster.Spec.UpdateStrategy.Type == v1alpha2.UpdateOnDelete,
	}
	if t.recorded != nil {
		r.ChangesPlacement = intent.ChangesPlacement(t.desired, *t.recorded)
		r.MightExhaustMemory = intent.MightExhaustMemory(*t.recorded, t.desired)
	}
	if f := intent.FailedRollout(ro.cluster); f != nil && hasTemplateFailed(ro.cluster) {
		r.FailureMessage = describeFailure(f)
		r.WillRetry = f.RetryTime != nil
		if r.WillRetry {
			wait := f.RetryTime.Sub(now) // a longer wait than RefusedRetry comes from a clock that was ahead
			r.RetryDue = wait <= 0 || wait > lifecycle.RefusedRetry
			r.RetryAddsMember = r.RetryDue && slices.ContainsFunc(ro.members, ro.needsReplacementForSpec)
		}
	}
	shared, isShared := SharedTemplate(ro.members)
	isRecorded := t.recorded != nil && intent.TemplateHash(shared) == intent.TemplateHash(*t.recorded)
	r.Unrecorded = isShared && !isRecorded && !ro.hasForbiddenCustomization()
	return r
}

// SharedTemplate returns the template that all members have, or false. Extra memory that a member got after an OOM kill is ignored.
func SharedTemplate(members []*Member) (shared v1alpha2.MemberTemplate, ok bool) {
	members = slices.DeleteFunc(slices.Clone(members), func(m *Member) bool { return isRemoved(m.Object) })
	for i, m := range members {
		if i == 0 || intent.HasMoreMemory(shared.Resources, m.Object.Spec.Resources) {
			shared = intent.TemplateOf(m.Object)
		}
	}
	differs := func(m *Member) bool {
		expected := shared
		if intent.KeepsMemory(m.Object) {
			expected.Resources = intent.RaiseMemory(shared.Resources, m.Object.Spec.Resources)
		}
		return intent.TemplateHash(intent.TemplateOf(m.Object)) != intent.TemplateHash(expected)
	}
	return shared, len(members) > 0 && !slices.ContainsFunc(members, differs)
}

// needsReplacementForSpec reports whether the spec has settings that m can get only by being replaced.
func (ro *RolloutObserver) needsReplacementForSpec(m *Member) bool {
	return len(intent.Differences(ro.cluster, m.Object, ro.classes.canExpand(ro.cluster, m)).Replace) > 0
}

// setDifferences sets which settings m still lacks, and whether it gets them with a restart, with a replacement, or while it runs. Forced
// changes, such as certificates and the peer URL, are applied even if updateStrategy is OnDelete.
func (ro *RolloutObserver) setDifferences(t templates, m *Member, p *model.Member, now time.Time) {
	o := m.Object
	t = t.forMember(o)
	p.Memory = ro.extraMemory(m)
	p.ConfiguredPeerURL = o.Spec.PeerURL
	p.WantedPeerURL = intent.DesiredPeerURLOf(ro.cluster, o)
	p.ListensOnOldURL = m.Pod != nil && memberpod.HasOldPeerURL(m.Pod, o)
	d := intent.Differences(t.target, o, ro.classes.canExpand(t.target, m))
	p.OnDelete = intent.IsOnDelete(o)
	forced := ro.forcedChanges(m, p)
	p.OverridesOnDelete = len(forced) > 0 || slices.Contains(slices.Concat(d.Restart, d.Replace), "tls")
	if o.Spec.Storage.Medium == v1alpha2.StorageMediumMemory { // a restart would lose its data
		d.Replace = append(d.Replace, forced...)
	} else {
		d.Restart = append(d.Restart, forced...)
	}
	p.Disk = ro.classes.diskState(t.target, m, now)
	if !p.PodOutdated { // else it restarts anyway
		d.Restart = append(d.Restart, restartOnlyChanges(m, p.Disk)...)
	}
	ro.setResize(t, m, p, &d, now)
	t.setChanges(o, d, p)
	ignoreUnappliedResize(m, p)
}

// forcedChanges returns why m needs a new Pod, apart from its settings.
func (ro *RolloutObserver) forcedChanges(m *Member, p *model.Member) (fields []string) {
	memory := m.Object.Spec.Storage.Medium == v1alpha2.StorageMediumMemory
	if NextPeerURL(ro.cluster, m) != p.ConfiguredPeerURL || (memory && p.ConfiguredPeerURL != p.WantedPeerURL) {
		fields = append(fields, "peerURL")
	}
	if needsNewTokenKey(ro.members, m) {
		fields = append(fields, "JWT signing key (the previous one is lost)")
	}
	if holdsSnapshotVolume(ro.cluster, m) && !p.PodOutdated {
		fields = append(fields, "snapshot volume (still mounted)")
	}
	if p.OnDelete && p.PodOutdated && ro.cluster.Spec.UpdateStrategy.Type != v1alpha2.UpdateOnDelete {
		fields = append(fields, "updateStrategy")
	}
	return fields
}

// setChanges sets the differences d of o in p, and how the settings of o compare with the requested, the desired and the recorded template.
func (t templates) setChanges(o *v1alpha2.EtcdMember, d intent.Changes, p *model.Member) {
	p.CannotRestart = intent.CannotRestart(o)
	if p.CannotRestart && p.PodOutdated {
		d.Replace = append(d.Replace, "Pod settings")
	}
	if p.Disk.NotExpandable && p.Disk.Obstacle == "" && len(d.Replace) == 0 {
		d.Replace = append(d.Replace, "storage.size")
	}
	p.ReplacementChanges = strings.Join(d.Replace, ", ")
	p.RestartChanges = strings.Join(d.Restart, ", ")
	p.DowngradesTo = downgradesTo(t.target, o)
	p.LiveChanges = strings.Join(d.Live, ", ")
	p.HasRequested = p.ReplacementChanges+p.RestartChanges+p.LiveChanges == "" && p.ConfiguredPeerURL == p.WantedPeerURL &&
		!p.Resize.IsActive() && !t.deferred
	if t.recorded != nil {
		p.HasLastGoodTemplate, p.HasNewTemplate = t.templateOf(o)
		p.HasNewExceptStorage = !p.HasLastGoodTemplate && !p.HasNewTemplate && t.lacksOnlyStorage(o)
	}
}

// templateOf reports whether o has the recorded or the desired template. Memory and volume size may be applied before the other new
// settings.
func (t templates) templateOf(o *v1alpha2.EtcdMember) (isRecorded, isNew bool) {
	hash := intent.StartHash
	if !o.Status.IsVoter { // its volume was created with this size, which may be why it fails
		hash = intent.TemplateHash
	}
	given := hash(intent.TemplateOf(o))
	ahead := *t.recorded
	switch {
	case given == hash(ahead):
		return true, false
	case given == hash(t.desired):
		return t.onlyKeepsMemory, !t.onlyKeepsMemory
	case intent.KeepsMemory(o):
		ahead.Resources = intent.RaiseMemory(ahead.Resources, o.Spec.Resources)
	}
	ahead.Storage.Size = t.desired.Storage.Size
	return given == hash(ahead), false
}

// lacksOnlyStorage reports whether o has the desired template on the recorded storage, as a voter has after a restart.
func (t templates) lacksOnlyStorage(o *v1alpha2.EtcdMember) bool {
	restarted := t.desired
	restarted.Storage = t.recorded.Storage
	return o.Status.IsVoter && intent.StartHash(intent.TemplateOf(o)) == intent.StartHash(restarted)
}

// setTimes sets how long m has been running or unready, how far it is behind the leader, and whether its failure is from an earlier Pod.
func (s *State) setTimes(m *Member, p *model.Member, now time.Time) {
	if etcd := runningEtcdOf(m.Pod); etcd != nil {
		p.UpFor = runningFor(m.Pod, etcd, now)
	}
	if l, st := s.leaderProbe().Status, m.Probe.Status; l != nil && st != nil && st.RaftAppliedIndex < l.RaftIndex {
		p.Lag = l.RaftIndex - st.RaftAppliedIndex
	}
	if m.Pod != nil && !kube.IsReady(m.Pod) {
		p.UnreadyFor = timeSince(unreadySince(m.Pod, now), now)
		if etcd := runningEtcdOf(m.Pod); etcd != nil && memberpod.EtcdStatus(m.Pod).RestartCount == 0 {
			p.UnreadyFor = min(p.UnreadyFor, runningFor(m.Pod, etcd, now)) // no condition shows how long the pull of etcd's image took
		}
	}
	f := m.Object.Status.Failure
	p.ProblemOfEarlierPod = f != nil && f.Times > 0 && f.RestartCount < 0 // -1: no exit of the current Pod was counted
}

// runningFor returns for how long etcd has been running in pod. If the node's clock is ahead, the age of the Pod
// counts.
func runningFor(pod *corev1.Pod, etcd *corev1.ContainerStateRunning, now time.Time) time.Duration {
	if etcd.StartedAt.After(now) {
		return timeSince(pod.CreationTimestamp.Time, now)
	}
	return now.Sub(etcd.StartedAt.Time)
}

// unreadySince returns the time since which a Pod has been unready although it could run. Time without a node, or on a node that was down,
// does not count. The Pod's conditions show the end of an outage, because the kubelet then creates the sandbox and runs the init containers
// again.
func unreadySince(pod *corev1.Pod, now time.Time) time.Time {
	since := pod.CreationTimestamp.Time
	for _, c := range pod.Status.Conditions {
		switch c.Type {
		case corev1.PodReady, corev1.PodScheduled, corev1.PodReadyToStartContainers, corev1.PodInitialized:
			if c.LastTransitionTime.After(since) && !c.LastTransitionTime.After(now) {
				since = c.LastTransitionTime.Time
			}
		default: // other conditions do not show when the Pod could start
		}
	}
	return since
}

func describeFailure(f *v1alpha2.FailedRollout) string {
	if f.Message == "" {
		return f.Member + ": " + f.Reason
	}
	return f.Member + ": " + f.Reason + ": " + f.Message
}
