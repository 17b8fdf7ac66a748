package resource_test

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	apiresource "k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// A startup check is a separate Pod in which etcd starts once with new settings, before any member gets them. No selector that is meant
// for members may match this Pod, even if spec.additionalMetadata asks for such labels.
func TestStartupCheckIsNotSelectedAsMember(t *testing.T) {
	c := fullCluster()
	c.Spec.AdditionalMetadata = &v1alpha2.AdditionalMetadata{Labels: map[string]string{
		v1alpha2.LabelMember: "stolen", v1alpha2.LabelRole: v1alpha2.RoleVoter, v1alpha2.LabelOrdinal: "9",
		"app.kubernetes.io/component": "member", "app.kubernetes.io/name": "etcd", "app.kubernetes.io/instance": "main",
		"app": "main", "tier": "db", "shard": "1", "team": "storage",
	}}
	c.Spec.TopologySpreadConstraints[0].LabelSelector = &metav1.LabelSelector{MatchLabels: map[string]string{"app": "main"}}
	c.Spec.Affinity = &corev1.Affinity{PodAntiAffinity: &corev1.PodAntiAffinity{
		RequiredDuringSchedulingIgnoredDuringExecution: []corev1.PodAffinityTerm{{LabelSelector: &metav1.LabelSelector{
			MatchExpressions: []metav1.LabelSelectorRequirement{{Key: "tier", Operator: metav1.LabelSelectorOpExists}},
		}}},
		PreferredDuringSchedulingIgnoredDuringExecution: []corev1.WeightedPodAffinityTerm{{
			PodAffinityTerm: corev1.PodAffinityTerm{MatchLabelKeys: []string{"shard"}},
		}},
	}}
	pod := resource.StartupCheck(c, resource.StartupCheckIntent{})
	for name, selector := range map[string]map[string]string{
		"member Pods":             identity.MemberPodLabels(c.UID),
		"the headless Service":    resource.HeadlessService(c).Spec.Selector,
		"the client Service":      resource.ClientService(c).Spec.Selector,
		"the disruption budget":   resource.DisruptionBudget(c, 3, 3, 0).Spec.Selector.MatchLabels,
		"scrapers and VPAs":       {"app.kubernetes.io/name": "etcd", "app.kubernetes.io/instance": c.Name},
		"selectors for voters":    {v1alpha2.LabelRole: v1alpha2.RoleVoter},
		"the recommended label":   {"app.kubernetes.io/instance": c.Name},
		"the operator's label":    {v1alpha2.LabelCluster: c.Name},
		"an added label":          {"app.kubernetes.io/instance": "main"},
		"spread constraints":      {"app": "main"},
		"required anti-affinity":  {"tier": "db"},
		"preferred anti-affinity": {"shard": "1"},
	} {
		if labels.SelectorFromSet(selector).Matches(labels.Set(pod.Labels)) {
			t.Errorf("%s: the Pod of a startup check is selected", name)
		}
	}
	if pod.Labels["team"] != "storage" {
		t.Errorf("the Pod lacks the label team, which a policy may require: %v", pod.Labels)
	}
	if pod.Labels[v1alpha2.LabelMember] != "" || pod.Labels[v1alpha2.LabelOrdinal] != "" || len(pod.Spec.Containers[0].Ports) > 0 {
		t.Errorf("the Pod has the labels or ports of a member: %v", pod.Labels)
	}
	if !resource.IsStartupCheck(pod) || resource.IsStartupCheck(resource.Pod(member(c), resource.PodIntent{})) {
		t.Error("IsStartupCheck mistakes one Pod for the other")
	}
}

// Each case changes one setting. Only another version or other options need a startup check. The hash identifies everything that
// the result of a check depends on. It includes a requested restart, so that users can repeat a check.
func TestStartupCheckHashCoversAllSettingsThatAffectTheResult(t *testing.T) {
	for _, tc := range []struct {
		name        string
		change      func(*v1alpha2.EtcdCluster)
		needsCheck  bool
		changesHash bool // also true for settings that need no check, but can change the result of one
	}{
		{"no change", func(*v1alpha2.EtcdCluster) {}, false, false},
		{"another version", func(c *v1alpha2.EtcdCluster) { c.Spec.Version = "3.5.36" }, true, true},
		{"another option", func(c *v1alpha2.EtcdCluster) { c.Spec.Options.MaxTxnOps = new(int32(5)) }, true, true},
		{"options removed", func(c *v1alpha2.EtcdCluster) { c.Spec.Options = nil }, true, true},
		{"pull secrets removed", func(c *v1alpha2.EtcdCluster) { c.Spec.ImagePullSecrets = nil }, false, true},
		{"tolerations removed", func(c *v1alpha2.EtcdCluster) { c.Spec.Tolerations = nil }, false, true},
		{"priority class removed", func(c *v1alpha2.EtcdCluster) { c.Spec.PriorityClassName = "" }, false, true},
		{"another node affinity", func(c *v1alpha2.EtcdCluster) {
			c.Spec.Affinity = &corev1.Affinity{NodeAffinity: &corev1.NodeAffinity{}}
		}, false, true},
		{"additional labels removed", func(c *v1alpha2.EtcdCluster) { c.Spec.AdditionalMetadata = nil }, false, false},
		{"a limit, at which etcd may have been killed", func(c *v1alpha2.EtcdCluster) {
			c.Spec.Resources.Limits = corev1.ResourceList{corev1.ResourceMemory: apiresource.MustParse("2Gi")}
		}, false, true},
		{"a request, which the check does not use", func(c *v1alpha2.EtcdCluster) {
			c.Spec.Resources.Requests = corev1.ResourceList{corev1.ResourceMemory: apiresource.MustParse("1Gi")}
		}, false, false},
		{"a requested restart", func(c *v1alpha2.EtcdCluster) {
			c.Annotations = map[string]string{v1alpha2.AnnotationRestartedAt: "now"}
		}, false, true},
	} {
		t.Run(tc.name, func(t *testing.T) {
			before, after := fullCluster(), fullCluster()
			tc.change(after)
			if got := intent.NeedsStartupCheck(before, after); got != tc.needsCheck {
				t.Errorf("needs a check: %t", got)
			}
			if got := intent.StartupCheckHash(before) != intent.StartupCheckHash(after); got != tc.changesHash {
				t.Errorf("changes the hash: %t", got)
			}
			if kept := intent.KeepCheckedSettings(after, before); intent.StartupCheckHash(kept) != intent.StartupCheckHash(before) {
				t.Error("KeepCheckedSettings does not restore all settings in the hash")
			}
		})
	}
}
