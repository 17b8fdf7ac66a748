package observe

import (
	"cmp"
	"slices"

	"k8s.io/utils/ptr"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/plan"
	"github.com/cozystack/etcd-operator/internal/plan/lifecycle"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/space"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// Target returns the cluster with the template that its members should have now, as plan chooses it.
func (ro *RolloutObserver) Target() *v1alpha2.EtcdCluster {
	switch ro.choice.ChooseTemplate(ro.templateFacts()) {
	case model.RequestedTemplate:
		return ro.Requested()
	case model.SpecWithPreviousVersion:
		return ro.withPreviousVersion()
	case model.SpecWithoutCheckedSettings:
		return ro.withoutCheckedSettings()
	case model.SpecWithoutFailedSettings:
		return intent.WithoutFailedSettings(ro.cluster)
	default:
		return ro.withRequestedSize(ro.withPreviousTemplate())
	}
}

// templateFacts builds a candidate template only if it can be chosen, because each one is a deep copy.
func (ro *RolloutObserver) templateFacts() model.TemplateFacts {
	isBlocked := ro.templateObstacle().Holds || !ro.passedStartupCheck()
	return model.TemplateFacts{
		Rebootstrapping:  intent.IsRebootstrapping(ro.cluster),
		LacksMutualTrust: lacksMutualTrust(ro.cluster),
		TrialBlocked:     ro.isTrialBlocked(),
		SpecBlocked:      isBlocked,

		BegunWithPreviousVersion:    ro.choice.Version.Settings == model.TargetCurrent && isGivenToMember(ro.members, ro.withPreviousVersion()),
		BegunWithoutCheckedSettings: isBlocked && isGivenToMember(ro.members, ro.withoutCheckedSettings()),
	}
}

// isTrialBlocked reports whether the only members with the requested template cannot restart, because a certificate is missing. The other
// members do not wait for them.
func (ro *RolloutObserver) isTrialBlocked() bool {
	others := slices.DeleteFunc(slices.Clone(ro.members), func(m *Member) bool {
		return m.lacksCertificate && m.Pod != nil && resource.IsStale(m.Object, m.Pod)
	})
	return len(others) < len(ro.members) && isGivenToMember(ro.members, ro.Requested()) && !isGivenToMember(others, ro.Requested())
}

// NewMember returns the EtcdMember for a new member or spare, with the template that the planner chooses. If a voter needed more memory
// after an OOM kill, the new member gets it too.
func (ro *RolloutObserver) NewMember(in resource.MemberIntent, c model.Cluster) *v1alpha2.EtcdMember {
	if from := in.Restore; from != nil && from.OrEmpty {
		in.Restore = from.DeepCopy()
		in.Restore.OrEmpty = !c.ExpectsEarlierData()
	}
	in.RefusesPlaintext = allKeepCertificates(ro.cluster, ro.members)
	if in.InitialMember || in.Volume != nil {
		return resource.Member(ro.Target(), in)
	}
	target := ro.Target()
	if lifecycle.GetsFormerSettings(c) || (in.Spare && !lifecycle.IsTargetTested(c)) {
		target = ro.withRequestedSize(ro.withPreviousTemplate())
	}
	m := resource.Member(target, in)
	for _, other := range ro.members {
		if intent.KeepsMemory(other.Object) && other.Probe.Healthy {
			intent.GiveMemory(m, other.Object.Spec.Resources)
		}
	}
	return m
}

// spareTarget returns the settings that a new spare would get.
func (ro *RolloutObserver) spareTarget(t templates, c plan.Facts) templates {
	if !ro.cluster.Spec.MemberReplacement.Spare || c.IsTargetTested() {
		return t
	}
	return ro.templatesFor(ro.withRequestedSize(ro.withPreviousTemplate()))
}

// withoutCheckedSettings returns the requested cluster, but with the former values of all settings that the startup check covers.
func (ro *RolloutObserver) withoutCheckedSettings() *v1alpha2.EtcdCluster {
	former := ro.withPreviousTemplate()
	c := intent.KeepCheckedSettings(ro.Requested(), former)
	if ro.templateObstacle().Holds || !ro.choice.SkipsStartupCheck { // storage waits too: it affects the quota, and may need new members
		c.Spec.Storage = ro.withRequestedSize(former).Spec.Storage
	}
	return c
}

// withRequestedSize gives c the volume size of the spec if volumes can grow before the other changes.
func (ro *RolloutObserver) withRequestedSize(c *v1alpha2.EtcdCluster) *v1alpha2.EtcdCluster {
	has := &c.Spec.Storage
	asked := ro.cluster.Spec.Storage.DeepCopy()
	if space.CanGrowAhead(space.Growth{
		Larger: has.Size.Cmp(asked.Size) < 0,
		Moves:  has.Medium != asked.Medium || !ptr.Equal(has.StorageClassName, asked.StorageClassName),
		NotExpandable: has.Medium == v1alpha2.StorageMediumMemory ||
			slices.ContainsFunc(ro.members, func(m *Member) bool { return !ro.classes.canExpand(ro.cluster, m) }),
		Failed: hasTemplateFailed(ro.cluster),
	}) {
		has.Size = asked.Size
	}
	return c
}

// Requested returns the cluster as its spec asks for it. If members cannot have the requested version yet, they keep
// their own, so that the other changes do not wait.
func (ro *RolloutObserver) Requested() *v1alpha2.EtcdCluster {
	if ro.choice.Version.Settings == model.TargetSpecWithoutVersion {
		return ro.withPreviousVersion()
	}
	return ro.cluster
}

// withPreviousVersion returns the cluster as its spec asks for it, with the version that its members had before, or with
// the patch that they need first.
func (ro *RolloutObserver) withPreviousVersion() *v1alpha2.EtcdCluster {
	c := ro.cluster.DeepCopy()
	c.Spec.Version = cmp.Or(ro.choice.Version.First, ro.withPreviousTemplate().Spec.Version)
	return c
}

// withPreviousTemplate returns the cluster with the template that its members had before. If they cannot be rolled back,
// that is the template of the member with the newest version.
func (ro *RolloutObserver) withPreviousTemplate() *v1alpha2.EtcdCluster {
	if !ro.choice.Version.CannotRollBack {
		return intent.RolloutTarget(ro.cluster, false)
	}
	c := ro.cluster.DeepCopy()
	c.Status.Template = newestTemplate(ro.members)
	return intent.RolloutTarget(c, false)
}

// isGivenToMember reports whether a member was given the template of c.
func isGivenToMember(members []*Member, c *v1alpha2.EtcdCluster) bool {
	template := intent.StartHash(intent.Template(c))
	return slices.ContainsFunc(members, func(m *Member) bool {
		return m.Object.Spec.Removal == nil && intent.StartHash(intent.TemplateOf(m.Object)) == template
	})
}

// newestTemplate returns the template of the member with the newest version, or nil if there is no member.
func newestTemplate(members []*Member) *v1alpha2.MemberTemplate {
	var newest *Member
	for _, m := range members {
		if m.Object.Spec.Removal != nil {
			continue
		}
		version, _ := etcdversion.Parse(m.Object.Spec.Version)
		if newest == nil {
			newest = m
		} else if highest, _ := etcdversion.Parse(newest.Object.Spec.Version); highest.Less(version) {
			newest = m
		}
	}
	if newest == nil {
		return nil
	}
	template := intent.TemplateOf(newest.Object)
	return &template
}

// downgradesTo returns the minor version to which target downgrades m, or an empty string.
func downgradesTo(target *v1alpha2.EtcdCluster, m *v1alpha2.EtcdMember) string {
	to, known := etcdversion.Parse(target.Spec.Version)
	given, ok := etcdversion.Parse(m.Spec.Version)
	if !known || !ok || !to.LessMinor(given) {
		return ""
	}
	return to.MinorString()
}
