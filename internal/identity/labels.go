package identity

import (
	"maps"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/selection"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/utils/ptr"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// Labels that Kubernetes recommends.
const (
	LabelName      = "app.kubernetes.io/name"
	LabelInstance  = "app.kubernetes.io/instance"
	LabelComponent = "app.kubernetes.io/component"
	LabelManagedBy = "app.kubernetes.io/managed-by"

	ComponentMember       = "member"
	ComponentCluster      = "cluster"
	ComponentStartupCheck = "rehearsal"
)

// Labels returns the labels that every object of a cluster has.
func Labels(clusterName string, clusterUID types.UID, component string) map[string]string {
	return map[string]string{
		LabelName:                "etcd",
		LabelInstance:            clusterName,
		LabelComponent:           component,
		LabelManagedBy:           "etcd-operator",
		v1alpha2.LabelCluster:    clusterName,
		v1alpha2.LabelClusterUID: string(clusterUID),
	}
}

// MemberPodLabels returns the labels that select exactly the member Pods of a cluster. The component is necessary,
// because Pods of other components have the cluster's UID, too.
func MemberPodLabels(clusterUID types.UID) map[string]string {
	return map[string]string{LabelComponent: ComponentMember, v1alpha2.LabelClusterUID: string(clusterUID)}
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

// MemberLabels returns the labels of the EtcdMember, the Pod and the PVC of a member. All of them have the member's
// ordinal, the number from which its name is derived, so that no number is used again while any object of its member exists.
func MemberLabels(clusterName string, clusterUID types.UID, member, ordinal string) map[string]string {
	all := Labels(clusterName, clusterUID, ComponentMember)
	all[v1alpha2.LabelMember] = member
	all[v1alpha2.LabelOrdinal] = ordinal
	return all
}

// LabelsOf returns the labels for objects that belong to m.
func LabelsOf(m *v1alpha2.EtcdMember) map[string]string {
	return MemberLabels(m.Spec.ClusterName, ClusterUID(m), m.Name, m.Labels[v1alpha2.LabelOrdinal])
}

// AllowedMetadata returns a copy of add without keys that have the operator's prefix, which the operator would mistake for its own state.
// AnnotationAllowDeletion is kept: it is meant for users, and triggers nothing.
func AllowedMetadata(add *v1alpha2.AdditionalMetadata) v1alpha2.AdditionalMetadata {
	allowed := ptr.Deref(add.DeepCopy(), v1alpha2.AdditionalMetadata{})
	maps.DeleteFunc(allowed.Labels, func(key, _ string) bool { return hasOwnPrefix(key) })
	maps.DeleteFunc(allowed.Annotations, func(key, _ string) bool { return hasOwnPrefix(key) && key != v1alpha2.AnnotationAllowDeletion })
	return allowed
}

func hasOwnPrefix(key string) bool { return strings.HasPrefix(key, v1alpha2.GroupVersion.Group+"/") }

// AsLabel returns text if it is a valid DNS label, and otherwise an empty string. PVC metadata is untrusted, because users can edit it.
func AsLabel(text string) string {
	if len(validation.IsDNS1123Label(text)) > 0 {
		return ""
	}
	return text
}

// ComponentSuccessor marks the Pod and the PVC of a recovery's first new member, until that has an EtcdMember.
const ComponentSuccessor = "successor"

// IsSuccessor reports whether a Pod or a PVC was created for a successor, and is not a member's yet.
func IsSuccessor(o metav1.Object) bool { return o.GetLabels()[LabelComponent] == ComponentSuccessor }
