package observe

import (
	"cmp"
	"slices"
	"time"

	"k8s.io/utils/ptr"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/plan"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// Target returns the cluster with the template (version, options and other settings) that its members should have now. Some settings of the
// spec may be blocked, such as a version that awaits its startup check. If the wait is short, the other changes wait too, so that members
// restart only once. If it is long, the other changes go ahead.
func (s *State) Target() *v1alpha2.EtcdCluster {
	waits := s.templateObstacle().Holds || !s.passedStartupCheck()
	switch {
	case resource.IsFormingAgain(s.Cluster):
		return resource.WithoutFailedSettings(s.Cluster)
	case s.route.Target == plan.TargetLastCommon, s.lacksMutualTrust(), s.isTrialHeldUp():
		// Several members may restart now, so none gets untested settings.
		return s.withRequestedSize(s.withFormerTemplate())
	case s.route.Target == plan.TargetCurrent && s.isGivenToMember(s.withFormerVersion()): // a change that has begun goes on
		return s.withFormerVersion()
	case s.route.Target != plan.TargetCurrent && !waits:
		return s.Requested()
	case waits && (s.skipsStartupCheck || s.isGivenToMember(s.withoutCheckedSettings())):
		return s.withoutCheckedSettings()
	}
	return s.withRequestedSize(s.withFormerTemplate())
}

// isTrialHeldUp reports whether only members that cannot restart, for lack of a certificate, were given the requested template. Other
// members do not wait for them.
func (s *State) isTrialHeldUp() bool {
	others := *s
	others.Members = slices.DeleteFunc(slices.Clone(s.Members), func(m *Member) bool {
		return m.lacksCertificate && m.Pod != nil && resource.IsStale(m.Object, m.Pod)
	})
	return len(others.Members) < len(s.Members) && s.isGivenToMember(s.Requested()) && !others.isGivenToMember(s.Requested())
}

// NewMember returns the EtcdMember for a new member or spare, with the settings that the planner chooses. It gets the memory that a voter
// has needed.
func (s *State) NewMember(intent resource.MemberIntent, now time.Time) *v1alpha2.EtcdMember {
	if from := intent.Restore; from != nil && from.OrEmpty {
		intent.Restore = from.DeepCopy()
		intent.Restore.OrEmpty = !BuildCluster(s, now).ExpectsEarlierData()
	}
	if intent.InitialMember || intent.Volume != nil {
		return resource.Member(s.Target(), intent)
	}
	c := BuildCluster(s, now)
	target := s.Target()
	if plan.GetsFormerSettings(c) || (intent.Spare && !plan.IsTargetProven(c)) {
		target = s.withRequestedSize(s.withFormerTemplate())
	}
	m := resource.Member(target, intent)
	for _, other := range s.Members {
		if resource.KeepsMemory(other.Object) && other.Answer.Healthy {
			resource.GiveMemory(m, other.Object.Spec.Resources)
		}
	}
	return m
}

// spareTarget returns the settings that a new spare would get.
func (s *State) spareTarget(a rolloutTarget, c plan.Facts) rolloutTarget {
	if !s.Cluster.Spec.MemberReplacement.Spare || c.IsTargetProven() {
		return a
	}
	return s.newRolloutTarget(s.withRequestedSize(s.withFormerTemplate()))
}

// withoutCheckedSettings returns the requested cluster, but with the former values of all settings that the startup check covers.
func (s *State) withoutCheckedSettings() *v1alpha2.EtcdCluster {
	former := s.withFormerTemplate()
	c := resource.KeepCheckedSettings(s.Requested(), former)
	if s.templateObstacle().Holds || !s.skipsStartupCheck { // storage waits too: it affects the quota, and may need new members
		c.Spec.Storage = s.withRequestedSize(former).Spec.Storage
	}
	return c
}

// withRequestedSize gives c the volume size of the spec if volumes can grow before the other changes.
func (s *State) withRequestedSize(c *v1alpha2.EtcdCluster) *v1alpha2.EtcdCluster {
	has := &c.Spec.Storage
	asked := s.Cluster.Spec.Storage.DeepCopy()
	if plan.CanGrowAhead(plan.Growth{
		Larger: has.Size.Cmp(asked.Size) < 0,
		Moves:  has.Medium != asked.Medium || !ptr.Equal(has.StorageClassName, asked.StorageClassName),
		Fixed: has.Medium == v1alpha2.StorageMediumMemory ||
			slices.ContainsFunc(s.Members, func(m *Member) bool { return !s.canExpand(s.Cluster, m) }),
		Failed: s.hasTemplateFailed(),
	}) {
		has.Size = asked.Size
	}
	return c
}

// Requested returns the cluster as its spec asks for it. If members cannot have the requested version yet, they keep
// their own, so that the other changes do not wait.
func (s *State) Requested() *v1alpha2.EtcdCluster {
	if s.route.Target == plan.TargetSpecWithoutVersion {
		return s.withFormerVersion()
	}
	return s.Cluster
}

// withFormerVersion returns the cluster as its spec asks for it, with the version that its members had before, or with
// the patch that they need first.
func (s *State) withFormerVersion() *v1alpha2.EtcdCluster {
	c := s.Cluster.DeepCopy()
	c.Spec.Version = cmp.Or(s.route.First, s.withFormerTemplate().Spec.Version)
	return c
}

// withFormerTemplate returns the cluster with the template that its members had before. If they cannot be rolled back,
// that is the template of the member with the newest version.
func (s *State) withFormerTemplate() *v1alpha2.EtcdCluster {
	if !s.route.NoWayBack {
		return resource.Target(s.Cluster, false)
	}
	c := s.Cluster.DeepCopy()
	c.Status.Template = s.newestTemplate()
	return resource.Target(c, false)
}

// isGivenToMember reports whether a member was given the template of c.
func (s *State) isGivenToMember(c *v1alpha2.EtcdCluster) bool {
	template := resource.StartHash(resource.Template(c))
	return slices.ContainsFunc(s.Members, func(m *Member) bool {
		return m.Object.Spec.Removal == nil && resource.StartHash(resource.TemplateOf(m.Object)) == template
	})
}

// newestTemplate returns the template of the member with the newest version, or nil if there is no member.
func (s *State) newestTemplate() *v1alpha2.MemberTemplate {
	var newest *Member
	for _, m := range s.Members {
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
	template := resource.TemplateOf(newest.Object)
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
