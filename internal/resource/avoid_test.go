package resource_test

import (
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// The first Pod of a member is the one with GrantEmpty, the permission to start on an empty volume. Only it avoids the nodes and zones
// in spec.avoid: as a preference, or with Strict as a requirement that is added to each term of the user.
func TestOnlyTheFirstPodAvoidsPlaces(t *testing.T) {
	c := fullCluster()
	ssd := corev1.NodeSelectorTerm{MatchExpressions: []corev1.NodeSelectorRequirement{{Key: "disk", Operator: corev1.NodeSelectorOpExists}}}
	c.Spec.Affinity = &corev1.Affinity{NodeAffinity: &corev1.NodeAffinity{
		RequiredDuringSchedulingIgnoredDuringExecution: &corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{ssd, ssd}},
	}}
	avoid := &v1alpha2.AvoidedPlaces{Nodes: []string{"n1", "n2"}, Zones: []string{"a"}}
	m := resource.Member(c, resource.MemberIntent{Ordinal: 4, Avoid: avoid})
	affinityOf := func(grant memberpod.Grant) *corev1.NodeAffinity {
		return resource.Pod(m, resource.PodIntent{Grant: grant}).Spec.Affinity.NodeAffinity
	}
	if preferred := affinityOf(memberpod.GrantEmpty).PreferredDuringSchedulingIgnoredDuringExecution; len(preferred) != 2 ||
		len(preferred[0].Preference.MatchFields) != 2 || !slices.Equal(preferred[1].Preference.MatchExpressions[0].Values, []string{"a"}) {
		t.Errorf("the first Pod prefers %+v", preferred)
	}
	if later := affinityOf(memberpod.GrantNone); len(later.PreferredDuringSchedulingIgnoredDuringExecution) > 0 {
		t.Errorf("a later Pod prefers %+v", later)
	}
	m.Spec.Avoid.Strict = true
	for _, term := range affinityOf(memberpod.GrantEmpty).RequiredDuringSchedulingIgnoredDuringExecution.NodeSelectorTerms {
		if len(term.MatchFields) != 2 || len(term.MatchExpressions) != 2 {
			t.Errorf("a required term of the first Pod does not exclude the nodes and the zone: %+v", term)
		}
	}
	if terms := m.Spec.Affinity.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution.NodeSelectorTerms; len(terms[0].MatchFields) > 0 {
		t.Error("the affinity of the EtcdMember has changed")
	}
}

func TestCrowdedZonesStayAPreferenceBesideABan(t *testing.T) {
	avoid := &v1alpha2.AvoidedPlaces{Nodes: []string{"n3"}, Strict: true, CrowdedZones: []string{"a", "b"}}
	m := resource.Member(plainCluster(), resource.MemberIntent{Ordinal: 4, Avoid: avoid})
	got := resource.Pod(m, resource.PodIntent{Grant: memberpod.GrantEmpty}).Spec.Affinity.NodeAffinity
	if term := got.RequiredDuringSchedulingIgnoredDuringExecution.NodeSelectorTerms[0]; len(term.MatchExpressions) > 0 {
		t.Errorf("the Pod requires %+v", term)
	}
	preferred := got.PreferredDuringSchedulingIgnoredDuringExecution
	if len(preferred) != 1 || !slices.Equal(preferred[0].Preference.MatchExpressions[0].Values, avoid.CrowdedZones) {
		t.Errorf("the Pod prefers %+v", preferred)
	}
}

// Kubernetes refuses a Pod with two required spread constraints for one topology key.
func TestOnlyTheFirstPodOfASpareNeedsANodeWithoutAMember(t *testing.T) {
	m := resource.Member(fullCluster(), resource.MemberIntent{Ordinal: 4, Spare: true, Avoid: &v1alpha2.AvoidedPlaces{Strict: true}})
	first := resource.Pod(m, resource.PodIntent{Grant: memberpod.GrantEmpty}).Spec
	if spread := first.TopologySpreadConstraints; len(spread) != 1 || spread[0].MinDomains == nil || first.Affinity != nil {
		t.Errorf("the first Pod has %v and %v", spread, first.Affinity)
	}
	if later := resource.Pod(m, resource.PodIntent{}).Spec.TopologySpreadConstraints; len(later) != 1 || later[0].MinDomains != nil {
		t.Errorf("a later Pod has %v", later)
	}
}
