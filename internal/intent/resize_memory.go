package intent

import (
	"cmp"
	"math"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// After an OOM kill, a member can get more memory ahead of the rollout. AnnotationKeepMemory then protects the increase from a rollback.

// HasMoreMemory reports whether a protects etcd better from an OOM kill than b. Without limits, the requests decide under node pressure.
func HasMoreMemory(a, b corev1.ResourceRequirements) bool {
	if a.Limits.Memory().IsZero() && b.Limits.Memory().IsZero() {
		return memoryRequest(a) > memoryRequest(b)
	}
	return cmp.Or(a.Limits.Memory().Value(), math.MaxInt64) > cmp.Or(b.Limits.Memory().Value(), math.MaxInt64)
}

func memoryRequest(r corev1.ResourceRequirements) int64 {
	return Amount(corev1.ResourceMemory, WithDefaultRequests(r).Requests[corev1.ResourceMemory])
}

// RaiseMemory returns r with the memory request and limit of other, if other has more memory.
func RaiseMemory(r, other corev1.ResourceRequirements) corev1.ResourceRequirements {
	if !HasMoreMemory(other, r) {
		return r
	}
	return WithMemory(r, other)
}

// WithMemory returns r with the memory request and limit of other.
func WithMemory(r, other corev1.ResourceRequirements) corev1.ResourceRequirements {
	r = WithDefaultRequests(r)
	r.Requests = copyMemory(r.Requests, other.Requests)
	r.Limits = copyMemory(r.Limits, other.Limits)
	if equality.Semantic.DeepEqual(WithDefaultRequests(r), WithDefaultRequests(other)) {
		return *other.DeepCopy() // explicit defaults would look like a change
	}
	return r
}

func copyMemory(list, other corev1.ResourceList) corev1.ResourceList {
	memory, set := other[corev1.ResourceMemory]
	if !set {
		delete(list, corev1.ResourceMemory)
		return list
	}
	return WithSize(list, corev1.ResourceList{corev1.ResourceMemory: memory})
}

// KeepsMemory reports whether the memory of m was raised after an OOM kill. A rollback must not lower it.
func KeepsMemory(m *v1alpha2.EtcdMember) bool {
	return m.Annotations[v1alpha2.AnnotationKeepMemory] != ""
}

// GiveMemory raises the memory of m to the memory in r, and protects it from a rollback. It never lowers the memory.
func GiveMemory(m *v1alpha2.EtcdMember, r corev1.ResourceRequirements) {
	if HasMoreMemory(r, m.Spec.Resources) {
		m.Spec.Resources = RaiseMemory(m.Spec.Resources, r)
		metav1.SetMetaDataAnnotation(&m.ObjectMeta, v1alpha2.AnnotationKeepMemory, "true")
	}
}

// RolloutTargetOfMember returns the rollout target for m: target, with the raised memory of m if KeepsMemory is true.
func RolloutTargetOfMember(target *v1alpha2.EtcdCluster, m *v1alpha2.EtcdMember) *v1alpha2.EtcdCluster {
	if !KeepsMemory(m) || !HasMoreMemory(m.Spec.Resources, ResourcesOf(target)) {
		return target
	}
	c := target.DeepCopy()
	c.Spec.Resources = RaiseMemory(ResourcesOf(target), m.Spec.Resources)
	c.Spec.VerticalAutoscaling = false
	return c
}

// MightExhaustMemory reports whether a template change can have caused an OOM kill.
func MightExhaustMemory(from, to v1alpha2.MemberTemplate) bool {
	return HasMoreMemory(from.Resources, to.Resources) || from.Version != to.Version || from.Storage.Medium != to.Storage.Medium ||
		!equality.Semantic.DeepEqual(from.Options, to.Options) || !equality.Semantic.DeepEqual(from.Customization, to.Customization)
}
