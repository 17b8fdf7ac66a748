package intent

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"reflect"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcdversion"
)

// ClassFor returns the class of the field for m. A restart would delete the data of an in-memory member, so such a member is replaced
// instead, unless it has never started. expands says whether its StorageClass allows volume expansion.
func (f MemberField) ClassFor(m *v1alpha2.EtcdMember, expands bool) Class {
	cannotGrow := f.Class == Grow && (!expands || InMemory(m))
	cannotRestart := f.Class == Restart && CannotRestart(m)
	if cannotGrow || cannotRestart {
		return Replace
	}
	return f.Class
}

// CannotRestart reports whether m keeps its data in memory, and etcd may have started. Only an unused grant, the permission for the
// first start, proves that it has not.
func CannotRestart(m *v1alpha2.EtcdMember) bool {
	mightHaveStarted := m.Status.Incarnation != nil || m.Status.Grant == nil || m.Status.Grant.State != v1alpha2.GrantOpen
	return m.Spec.Storage.Medium == v1alpha2.StorageMediumMemory && mightHaveStarted
}

// applySize never shrinks a volume, not even when members are rolled back to a template with a smaller size.
func applySize(m *v1alpha2.EtcdMember, c *v1alpha2.EtcdCluster) {
	if m.Spec.Storage.Medium == v1alpha2.StorageMediumMemory || c.Spec.Storage.Size.Cmp(m.Spec.Storage.Size) > 0 {
		m.Spec.Storage.Size = c.Spec.Storage.Size.DeepCopy()
	}
}

// Changes lists the fields in which a member differs from what its cluster asks for, by class and in the order of the
// API.
type Changes struct{ Live, Restart, Grow, Replace []string }

// Differences compares m with what its cluster asks for. expands says whether the volume of m can be expanded.
func Differences(c *v1alpha2.EtcdCluster, m *v1alpha2.EtcdMember, expands bool) (d Changes) {
	all := m.DeepCopy()
	ApplyFields(c, all, AllFields)
	if IsUnchanged(&all.Spec, &m.Spec) {
		return d // fast path: most members do not differ, and every reconcile compares them
	}
	into := map[Class]*[]string{Live: &d.Live, Restart: &d.Restart, Grow: &d.Grow, Replace: &d.Replace}
	for _, field := range MemberFields {
		desired := m.DeepCopy()
		ApplyFields(c, desired, func(f MemberField) bool { return f == field })
		if !IsUnchanged(&desired.Spec, &m.Spec) {
			names := into[field.ClassFor(m, expands)]
			*names = append(*names, field.Name)
		}
	}
	return d
}

// Template returns the template that the spec of c describes: the settings that a rollout gives to the members, and can roll back.
func Template(c *v1alpha2.EtcdCluster) v1alpha2.MemberTemplate {
	var m v1alpha2.EtcdMember
	ApplyFields(c, &m, AllFields)
	return TemplateOf(&m)
}

// TemplateOf returns the template that m was given.
func TemplateOf(m *v1alpha2.EtcdMember) v1alpha2.MemberTemplate {
	spec := m.Spec.DeepCopy()
	t := v1alpha2.MemberTemplate{SignedTokens: templateTokens(spec.SignedTokens)}
	CopyFields(&t, spec, AllFields)
	return t
}

// TemplateHash identifies a template. Quantities are compared by value, because members keep the notation that they
// were given first.
func TemplateHash(t v1alpha2.MemberTemplate) string {
	t = *t.DeepCopy()
	t.Storage.Size = normalizeQuantity(t.Storage.Size)
	for _, list := range []corev1.ResourceList{t.Resources.Requests, t.Resources.Limits} {
		for name, q := range list {
			list[name] = normalizeQuantity(q)
		}
	}
	text, err := json.Marshal(t)
	if err != nil {
		panic(err) // API types can always be encoded
	}
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:6])
}

func normalizeQuantity(q resource.Quantity) resource.Quantity {
	return *resource.NewMilliQuantity(q.MilliValue(), resource.DecimalSI)
}

// StartHash identifies the part of a template that matters for the start of a member. It ignores the volume size,
// because volumes grow without a restart.
func StartHash(t v1alpha2.MemberTemplate) string {
	t.Storage.Size = resource.Quantity{}
	return TemplateHash(t)
}

// ChangesPlacement reports whether two templates differ in a setting that can affect scheduling, such as resources, affinity or
// storage.
func ChangesPlacement(a, b v1alpha2.MemberTemplate) bool {
	var onlyA, onlyB v1alpha2.MemberTemplate
	affectsPlacement := func(f MemberField) bool { return f.Placement == AffectsPlacement }
	CopyFields(&onlyA, &a, affectsPlacement)
	CopyFields(&onlyB, &b, affectsPlacement)
	return !equality.Semantic.DeepEqual(onlyA, onlyB)
}

// ChangedFields names the fields in which two templates differ.
func ChangedFields(a, b v1alpha2.MemberTemplate) (names []string) {
	for _, field := range MemberFields {
		var onlyA, onlyB v1alpha2.MemberTemplate
		isField := func(f MemberField) bool { return f == field }
		CopyFields(&onlyA, &a, isField)
		CopyFields(&onlyB, &b, isField)
		if !equality.Semantic.DeepEqual(onlyA, onlyB) {
			names = append(names, field.Name)
		}
	}
	return names
}

// FailedRollout returns status.rollout.failed, which describes the settings with which a member of c failed to start, or nil.
func FailedRollout(c *v1alpha2.EtcdCluster) *v1alpha2.FailedRollout {
	if c.Status.Rollout == nil {
		return nil
	}
	return c.Status.Rollout.Failed
}

// RolloutTarget returns c with the settings that its members should have now. If mayRollOut is true, that is c itself. Otherwise it is a
// copy that is rolled back to status.template, the last known good template. Fields outside the template always come from the spec.
func RolloutTarget(c *v1alpha2.EtcdCluster, mayRollOut bool) *v1alpha2.EtcdCluster {
	if mayRollOut || c.Status.Template == nil {
		return c
	}
	target, t := c.DeepCopy(), c.Status.Template.DeepCopy()
	target.Status.Patches = nil // no patch overrides the version of the template
	spec := &target.Spec
	spec.VerticalAutoscaling = false // the template includes the autoscaler's recommendation
	setTokens(spec, t.SignedTokens)
	CopyFields(spec, t, AllFields)
	metav1.SetMetaDataAnnotation(&target.ObjectMeta, v1alpha2.AnnotationRestartedAt, t.RestartedAt)
	return target
}

// WithoutFailedSettings returns c with the newest settings that recoveries and backups may use: those of the spec, unless they have failed.
func WithoutFailedSettings(c *v1alpha2.EtcdCluster) *v1alpha2.EtcdCluster {
	c = WithWantedVersion(c)
	r := c.Status.Rollout
	if r == nil {
		return c
	}
	rolledBack := r.Failed != nil && r.Failed.Template == TemplateHash(Template(c))
	refused := r.Rehearsal != nil && r.Rehearsal.Result == v1alpha2.RehearsalFailed && r.Rehearsal.Template == StartupCheckHash(c)
	return RolloutTarget(c, !rolledBack && !refused)
}

// WantedVersion returns the version of etcd that c asks for. It is empty if the spec leaves it to the operator, and the operator has not
// chosen one yet. It is newer than spec.version after a scheduled patch, and while a downgrade lacks consent.
func WantedVersion(c *v1alpha2.EtcdCluster) string {
	version := cmp.Or(c.Spec.Version, chosenVersion(c), recordedVersion(c))
	if MissingConsent(c, version) != "" {
		version = c.Status.Template.Version
	}
	return patchedVersion(c, version)
}

// recordedVersion returns the version for a spec without one. The removal of spec.version cancels a change that no member runs, so that a
// rollback of the manifest takes a mistyped version back.
func recordedVersion(c *v1alpha2.EtcdCluster) string {
	st := &c.Status
	runsIt := func(m v1alpha2.MemberSummary) bool { return m.Version == st.WantedVersion }
	if st.WantedVersion == "" || st.Template == nil || slices.ContainsFunc(st.Members, runsIt) {
		return st.WantedVersion
	}
	if etcdversion.IsOlder(etcdversion.MinorOf(st.Template.Version), st.ClusterVersion) { // all members are down, and their data needs it
		return st.WantedVersion
	}
	return st.Template.Version
}

// IsUnchanged compares a value with an edited copy. It tries the faster DeepEqual first, because the two are usually identical.
func IsUnchanged(edited, original any) bool {
	return reflect.DeepEqual(edited, original) || equality.Semantic.DeepEqual(edited, original)
}
