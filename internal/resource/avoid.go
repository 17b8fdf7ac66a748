package resource

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// avoidPlaces extends the node affinity of a Pod so that it avoids the nodes and zones that already have enough members. With
// places.Strict that is required, otherwise preferred. The affinity that users set stays.
func avoidPlaces(places *v1alpha2.AvoidedPlaces, pod *corev1.Pod) {
	if places == nil || len(places.Nodes)+len(places.Zones) == 0 {
		return
	}
	affinity := pod.Spec.Affinity.DeepCopy()
	if affinity == nil {
		affinity = &corev1.Affinity{}
	}
	if affinity.NodeAffinity == nil {
		affinity.NodeAffinity = &corev1.NodeAffinity{}
	}
	pod.Spec.Affinity = affinity
	if places.Strict {
		requireElsewhere(places, affinity.NodeAffinity)
		return
	}
	preferred := &affinity.NodeAffinity.PreferredDuringSchedulingIgnoredDuringExecution
	if len(places.Nodes) > 0 {
		*preferred = append(*preferred, corev1.PreferredSchedulingTerm{
			Weight: 100, Preference: corev1.NodeSelectorTerm{MatchFields: notOnNodes(places.Nodes)},
		})
	}
	if len(places.Zones) > 0 {
		*preferred = append(*preferred, corev1.PreferredSchedulingTerm{
			Weight: 50, Preference: corev1.NodeSelectorTerm{MatchExpressions: []corev1.NodeSelectorRequirement{notInZones(places.Zones)}},
		})
	}
}

// requireElsewhere excludes the places in every required term, because a node has to match only one of the terms.
func requireElsewhere(places *v1alpha2.AvoidedPlaces, affinity *corev1.NodeAffinity) {
	required := affinity.RequiredDuringSchedulingIgnoredDuringExecution
	if required == nil {
		required = &corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{{}}}
		affinity.RequiredDuringSchedulingIgnoredDuringExecution = required
	}
	for i := range required.NodeSelectorTerms {
		term := &required.NodeSelectorTerms[i]
		term.MatchFields = append(term.MatchFields, notOnNodes(places.Nodes)...)
		if len(places.Zones) > 0 {
			term.MatchExpressions = append(term.MatchExpressions, notInZones(places.Zones))
		}
	}
}

// notOnNodes needs one requirement for each node, because a requirement for a field accepts only one value.
func notOnNodes(nodes []string) (requirements []corev1.NodeSelectorRequirement) {
	for _, node := range nodes {
		requirements = append(requirements, corev1.NodeSelectorRequirement{
			Key: metav1.ObjectNameField, Operator: corev1.NodeSelectorOpNotIn, Values: []string{node},
		})
	}
	return requirements
}

func notInZones(zones []string) corev1.NodeSelectorRequirement {
	return corev1.NodeSelectorRequirement{Key: corev1.LabelTopologyZone, Operator: corev1.NodeSelectorOpNotIn, Values: zones}
}
