package resource

import (
	"math"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
)

// avoidTopology extends the node affinity of a Pod so that it avoids the nodes and zones that already have enough members. With
// avoided.Strict that is required, otherwise preferred. The affinity that users set stays.
func avoidTopology(avoided *v1alpha2.AvoidedPlaces, pod *corev1.Pod) {
	if avoided == nil {
		return
	}
	if avoided.Strict && len(avoided.Nodes) == 0 {
		requireNodeWithoutMember(pod)
	}
	if len(avoided.Nodes)+len(avoided.Zones) == 0 {
		return
	}
	affinity := cloneAffinity(pod)
	if avoided.Strict {
		requireElsewhere(avoided, affinity.NodeAffinity)
	} else {
		preferElsewhere(avoided.Nodes, avoided.Zones, affinity.NodeAffinity)
	}
	preferElsewhere(nil, avoided.CrowdedZones, affinity.NodeAffinity)
}

// requireNodeWithoutMember names no node, so Karpenter adds one for the Pod. Unlike an anti-affinity, a spread constraint does not restrict
// other Pods. It replaces the user's required spread over nodes, because Kubernetes accepts only one.
func requireNodeWithoutMember(pod *corev1.Pod) {
	own := corev1.TopologySpreadConstraint{
		TopologyKey:       corev1.LabelHostname,
		WhenUnsatisfiable: corev1.DoNotSchedule,
		LabelSelector:     &metav1.LabelSelector{MatchLabels: identity.MemberPodLabels(types.UID(pod.Labels[v1alpha2.LabelClusterUID]))},
		MaxSkew:           1,
		MinDomains:        new(int32(math.MaxInt32)), // with fewer nodes than this, MaxSkew is the maximum for each node
	}
	spread := slices.DeleteFunc(slices.Clone(pod.Spec.TopologySpreadConstraints), func(c corev1.TopologySpreadConstraint) bool {
		return c.TopologyKey == own.TopologyKey && c.WhenUnsatisfiable == own.WhenUnsatisfiable
	})
	spread = append(spread, own)
	pod.Spec.TopologySpreadConstraints = spread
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

// requireElsewhere excludes the nodes and zones in every required term, because a node has to match only one of the terms.
func requireElsewhere(avoided *v1alpha2.AvoidedPlaces, affinity *corev1.NodeAffinity) {
	required := affinity.RequiredDuringSchedulingIgnoredDuringExecution
	if required == nil {
		required = &corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{{}}}
		affinity.RequiredDuringSchedulingIgnoredDuringExecution = required
	}
	for i := range required.NodeSelectorTerms {
		term := &required.NodeSelectorTerms[i]
		term.MatchFields = append(term.MatchFields, notOnNodes(avoided.Nodes)...)
		if len(avoided.Zones) > 0 {
			term.MatchExpressions = append(term.MatchExpressions, notInZones(avoided.Zones))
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

// cloneAffinity replaces a Pod's affinity with a copy that is safe to modify, and returns it. Its NodeAffinity is never nil.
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

// annotationPreferredNode distinguishes the affinity term of PreferNode from terms that users and webhooks add.
const annotationPreferredNode = "etcd-operator.cozystack.io/preferred-node"

// PreferNode adds a preferred affinity for a node. The term has the lowest weight, so that the nodes that users prefer come first.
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
