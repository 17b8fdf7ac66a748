package resource

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// avoidTopology extends the node affinity of a Pod so that it avoids the nodes and zones that already have enough members. With
// places.Strict that is required, otherwise preferred. The affinity that users set stays.
func avoidTopology(places *v1alpha2.AvoidedPlaces, pod *corev1.Pod) {
	if places == nil || len(places.Nodes)+len(places.Zones) == 0 {
		return
	}
	affinity := cloneAffinity(pod)
	if places.Strict {
		requireElsewhere(places, affinity.NodeAffinity)
	} else {
		preferElsewhere(places.Nodes, places.Zones, affinity.NodeAffinity)
	}
	preferElsewhere(nil, places.CrowdedZones, affinity.NodeAffinity)
}

func preferElsewhere(nodes, zones []string, affinity *corev1.NodeAffinity) {
	preferred := &affinity.PreferredDuringSchedulingIgnoredDuringExecution
	if len(nodes) > 0 {
		*preferred = append(*preferred, corev1.PreferredSchedulingTerm{
			Weight: 100, Preference: corev1.NodeSelectorTerm{MatchFields: notOnNodes(nodes)},
		})
	}
	if len(zones) > 0 {
		*preferred = append(*preferred, corev1.PreferredSchedulingTerm{
			Weight: 50, Preference: corev1.NodeSelectorTerm{MatchExpressions: []corev1.NodeSelectorRequirement{notInZones(zones)}},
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

// cloneAffinity gives a Pod a copy of its affinity, with a part for nodes, and returns it.
func cloneAffinity(pod *corev1.Pod) *corev1.Affinity {
	affinity := pod.Spec.Affinity.DeepCopy()
	if affinity == nil {
		affinity = &corev1.Affinity{}
	}
	if affinity.NodeAffinity == nil {
		affinity.NodeAffinity = &corev1.NodeAffinity{}
	}
	pod.Spec.Affinity = affinity
	return affinity
}

// annotationPreferredNode tells the term of PreferNode from those of users and webhooks.
const annotationPreferredNode = "etcd-operator.cozystack.io/preferred-node"

// PreferNode draws a Pod to a node. The term has the lowest weight, so that the nodes that users prefer come first.
func PreferNode(pod *corev1.Pod, node string) {
	on := corev1.NodeSelectorRequirement{Key: metav1.ObjectNameField, Operator: corev1.NodeSelectorOpIn, Values: []string{node}}
	preferred := &cloneAffinity(pod).NodeAffinity.PreferredDuringSchedulingIgnoredDuringExecution
	*preferred = append(*preferred, corev1.PreferredSchedulingTerm{
		Weight: 1, Preference: corev1.NodeSelectorTerm{MatchFields: []corev1.NodeSelectorRequirement{on}},
	})
	metav1.SetMetaDataAnnotation(&pod.ObjectMeta, annotationPreferredNode, node)
}

// PrefersNode reports whether PreferNode has changed a Pod.
func PrefersNode(pod *corev1.Pod) bool { return pod.Annotations[annotationPreferredNode] != "" }
