package resource

import (
	"maps"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/selection"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// Labels that Kubernetes recommends.
const (
	labelName      = "app.kubernetes.io/name"
	labelInstance  = "app.kubernetes.io/instance"
	labelComponent = "app.kubernetes.io/component"
	labelManagedBy = "app.kubernetes.io/managed-by"

	componentMember       = "member"
	componentCluster      = "cluster"
	componentStartupCheck = "rehearsal"
)

// Labels returns the labels that every object of a cluster has.
func Labels(clusterName string, clusterUID types.UID, component string) map[string]string {
	return map[string]string{
		labelName:                "etcd",
		labelInstance:            clusterName,
		labelComponent:           component,
		labelManagedBy:           "etcd-operator",
		v1alpha2.LabelCluster:    clusterName,
		v1alpha2.LabelClusterUID: string(clusterUID),
	}
}

// MemberPodLabels returns the labels that select exactly the member Pods of a cluster. The component is necessary,
// because Pods of other components have the cluster's UID, too.
func MemberPodLabels(clusterUID types.UID) map[string]string {
	return map[string]string{labelComponent: componentMember, v1alpha2.LabelClusterUID: string(clusterUID)}
}

// Selector returns the selector for all member Pods of a cluster, for its scale subresource.
func Selector(c *v1alpha2.EtcdCluster) string { return labels.Set(MemberPodLabels(c.UID)).String() }

// PodSelector selects the Pods whose label LabelCluster is the name of c or empty. The label is empty on helper Pods (those that run a
// startup check, or read data for a recovery), so that selectors for members do not match them. So PodSelector also matches the helper
// Pods of other clusters.
func PodSelector(c *v1alpha2.EtcdCluster) labels.Selector {
	named, err := labels.NewRequirement(v1alpha2.LabelCluster, selection.In, []string{c.Name, ""})
	if err != nil { // version 0.5 accepted names that are too long for a label
		return labels.Nothing()
	}
	return labels.NewSelector().Add(*named)
}

// MemberSelector returns the selector for the Pod of one member, for its scale subresource.
func MemberSelector(m *v1alpha2.EtcdMember) string {
	match := MemberPodLabels(ClusterUID(m))
	match[v1alpha2.LabelMember] = m.Name
	return labels.Set(match).String()
}

// ClusterUID returns the UID of the EtcdCluster that controls m, or an empty string.
func ClusterUID(m *v1alpha2.EtcdMember) types.UID {
	if owner := metav1.GetControllerOf(m); owner != nil && owner.Kind == "EtcdCluster" {
		return owner.UID
	}
	return ""
}

// ControlledBy reports whether the object with this UID controls obj.
func ControlledBy(obj metav1.Object, uid types.UID) bool {
	owner := metav1.GetControllerOf(obj)
	return owner != nil && owner.UID == uid
}

// memberLabels returns the labels of the EtcdMember, the Pod and the PVC of a member. All of them have the member's
// ordinal, the number from which its name is derived, so that no number is used again while any object of its member exists.
func memberLabels(clusterName string, clusterUID types.UID, member, ordinal string) map[string]string {
	all := Labels(clusterName, clusterUID, componentMember)
	all[v1alpha2.LabelMember] = member
	all[v1alpha2.LabelOrdinal] = ordinal
	return all
}

// labelsOf returns the labels for objects that belong to m.
func labelsOf(m *v1alpha2.EtcdMember) map[string]string {
	return memberLabels(m.Spec.ClusterName, ClusterUID(m), m.Name, m.Labels[v1alpha2.LabelOrdinal])
}

// objectMeta returns metadata with the users' labels and annotations, and their tracking annotations (see added_metadata.go). The
// operator's own labels take precedence.
func objectMeta(namespace, name string, own map[string]string, add *v1alpha2.AdditionalMetadata) metav1.ObjectMeta {
	meta := metav1.ObjectMeta{Namespace: namespace, Name: name, Labels: own}
	setAdded(&meta, add)
	return meta
}

// untrackedMeta is objectMeta without tracking annotations. Helper Pods are never updated, and an EtcdMember has the entries in its spec.
func untrackedMeta(namespace, name string, own map[string]string, add *v1alpha2.AdditionalMetadata) metav1.ObjectMeta {
	meta := metav1.ObjectMeta{Namespace: namespace, Name: name, Labels: own}
	if add != nil {
		allowed := allowedMetadata(add)
		meta.Labels = allowed.Labels
		if meta.Labels == nil {
			meta.Labels = map[string]string{}
		}
		maps.Copy(meta.Labels, own)
		meta.Annotations = allowed.Annotations
	}
	return meta
}

// allowedMetadata returns a copy of add without keys that have the operator's prefix, which the operator would mistake for its own state.
// AnnotationAllowDeletion is kept: it is meant for users, and triggers nothing.
func allowedMetadata(add *v1alpha2.AdditionalMetadata) v1alpha2.AdditionalMetadata {
	allowed := ptr.Deref(add.DeepCopy(), v1alpha2.AdditionalMetadata{})
	maps.DeleteFunc(allowed.Labels, func(key, _ string) bool { return hasOwnPrefix(key) })
	maps.DeleteFunc(allowed.Annotations, func(key, _ string) bool { return hasOwnPrefix(key) && key != v1alpha2.AnnotationAllowDeletion })
	return allowed
}

func hasOwnPrefix(key string) bool { return strings.HasPrefix(key, v1alpha2.GroupVersion.Group+"/") }

// helperMeta returns the metadata of a helper Pod. own are the operator's labels. members is the cluster's spec, or nil if it is unknown.
//
// Users select, count and spread members by labels. A Pod with the same labels would count as a member, and a required anti-affinity
// would keep it off the nodes of members. So it gets only those labels of spec.additionalMetadata that no such selector uses.
func helperMeta(namespace, name string, own map[string]string, members *v1alpha2.EtcdClusterSpec) metav1.ObjectMeta {
	if members == nil {
		return untrackedMeta(namespace, name, own, nil)
	}
	meta := untrackedMeta(namespace, name, own, members.AdditionalMetadata)
	for _, key := range append(placementLabels(members), labelInstance, v1alpha2.LabelCluster, v1alpha2.LabelClusterUID,
		v1alpha2.LabelMember, v1alpha2.LabelOrdinal, v1alpha2.LabelRole) {
		if _, needed := own[key]; !needed {
			delete(meta.Labels, key)
		}
	}
	return meta
}

// placementLabels returns the labels by which members avoid other Pods or spread.
func placementLabels(members *v1alpha2.EtcdClusterSpec) (keys []string) {
	add := func(selector *metav1.LabelSelector, more []string) {
		keys = append(keys, more...)
		if selector == nil {
			return
		}
		keys = slices.AppendSeq(keys, maps.Keys(selector.MatchLabels))
		for _, e := range selector.MatchExpressions {
			keys = append(keys, e.Key)
		}
	}
	for _, spread := range members.TopologySpreadConstraints {
		add(spread.LabelSelector, spread.MatchLabelKeys)
	}
	if members.Affinity == nil || members.Affinity.PodAntiAffinity == nil {
		return keys
	}
	apart := members.Affinity.PodAntiAffinity
	for _, term := range apart.RequiredDuringSchedulingIgnoredDuringExecution {
		add(term.LabelSelector, term.MatchLabelKeys)
	}
	for _, term := range apart.PreferredDuringSchedulingIgnoredDuringExecution {
		add(term.PodAffinityTerm.LabelSelector, term.PodAffinityTerm.MatchLabelKeys)
	}
	return keys
}
