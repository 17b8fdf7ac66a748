package intent

import (
	"encoding/json"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
)

// StartupCheckHash identifies everything that the result of a startup check depends on. The time of a requested restart is
// included, so that users can repeat the check by requesting a restart.
func StartupCheckHash(c *v1alpha2.EtcdCluster) string {
	all := []any{
		c.Spec.Version, OptionsOf(c), c.Spec.ImagePullSecrets, NodeAffinity(c.Spec.Affinity), c.Spec.Resources.Limits, restartedAt(c),
	}
	if len(c.Spec.Tolerations) > 0 || c.Spec.PriorityClassName != "" { // only if set, so that existing hashes stay valid
		all = append(all, c.Spec.Tolerations, c.Spec.PriorityClassName)
	}
	if extras := extrasHash(Template(c), isChecked); extras != TemplateHash(v1alpha2.MemberTemplate{}) {
		all = append(all, extras)
	}
	settings, err := json.Marshal(all)
	if err != nil { // API types can always be encoded
		panic(err)
	}
	return identity.Digest(string(settings), 16)
}

// hashedDirectly are the settings that StartupCheckHash lists itself, as stored hashes require. All others are called extras.
var hashedDirectly = []string{
	"version", "options", "imagePullSecrets", "affinity", "resources", RestartedAtField, "tolerations", "priorityClassName",
}

func isChecked(f MemberField) bool { return f.Check != NotChecked }

func extrasHash(t v1alpha2.MemberTemplate, selected fieldFilter) string {
	var extras v1alpha2.MemberTemplate
	CopyFields(&extras, &t, func(f MemberField) bool { return selected(f) && !slices.Contains(hashedDirectly, f.Name) })
	return TemplateHash(extras)
}

// CheckedExtras identifies the settings besides version and options whose change needs a startup check. Without one, a scheduler
// that does not exist would leave a stopped member waiting, with no sign of a failure.
func CheckedExtras(t v1alpha2.MemberTemplate) string {
	return extrasHash(t, func(f MemberField) bool { return f.Check == TriggersCheck })
}

// KeepCheckedSettings returns a copy of c in which all settings that StartupCheckHash covers are taken from former. If a check fails,
// any of these settings may be the cause.
func KeepCheckedSettings(c, former *v1alpha2.EtcdCluster) *v1alpha2.EtcdCluster {
	c = c.DeepCopy()
	former = former.DeepCopy()
	spec, kept := &c.Spec, &former.Spec
	// The check uses only a part of affinity and resources, so they are reverted only if that part differs.
	CopyFields(spec, kept, func(f MemberField) bool { return isChecked(f) && f.Name != "affinity" && f.Name != "resources" })
	if !equality.Semantic.DeepEqual(NodeAffinity(spec.Affinity), NodeAffinity(kept.Affinity)) {
		spec.Affinity = kept.Affinity
	}
	if !equality.Semantic.DeepEqual(ResourcesOf(c).Limits, ResourcesOf(former).Limits) {
		spec.Resources = ResourcesOf(former)
		spec.VerticalAutoscaling = false
	}
	metav1.SetMetaDataAnnotation(&c.ObjectMeta, v1alpha2.AnnotationRestartedAt, restartedAt(former))
	return c
}

// NeedsStartupCheck reports whether after has another version of etcd than before, options that result in other flags, or other
// CheckedExtras. etcd may fail to start with each.
func NeedsStartupCheck(before, after *v1alpha2.EtcdCluster) bool {
	flags := func(c *v1alpha2.EtcdCluster) string {
		return fmt.Sprint(c.Spec.Version, TunedFlags(c.Spec.Version, OptionsOf(c)), CheckedExtras(Template(c)))
	}
	return flags(before) != flags(after)
}

// NodeAffinity returns the part of an affinity that selects the nodes of members. The image has to be available on
// those nodes.
func NodeAffinity(a *corev1.Affinity) *corev1.NodeAffinity {
	if a == nil {
		return nil
	}
	return a.NodeAffinity
}
