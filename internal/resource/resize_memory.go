package resource

import (
	"cmp"
	"math"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// HasMoreMemory reports whether etcd is killed later with a than with b. Without limits, a full node kills by the requests.
func HasMoreMemory(a, b corev1.ResourceRequirements) bool {
	if a.Limits.Memory().IsZero() && b.Limits.Memory().IsZero() {
		return memoryRequest(a) > memoryRequest(b)
	}
	return cmp.Or(a.Limits.Memory().Value(), math.MaxInt64) > cmp.Or(b.Limits.Memory().Value(), math.MaxInt64)
}

func memoryRequest(r corev1.ResourceRequirements) int64 {
	return Amount(corev1.ResourceMemory, WithDefaultRequests(r).Requests[corev1.ResourceMemory])
}

// RaiseMemory returns r with the memory of other, if that is more.
func RaiseMemory(r, other corev1.ResourceRequirements) corev1.ResourceRequirements {
	if !HasMoreMemory(other, r) {
		return r
	}
	return withMemory(r, other)
}

func withMemory(r, other corev1.ResourceRequirements) corev1.ResourceRequirements {
	r = WithDefaultRequests(r)
	r.Requests = withMemoryOf(r.Requests, other.Requests)
	r.Limits = withMemoryOf(r.Limits, other.Limits)
	if equality.Semantic.DeepEqual(WithDefaultRequests(r), WithDefaultRequests(other)) {
		return *other.DeepCopy() // otherwise the two would seem to differ
	}
	return r
}

func withMemoryOf(list, other corev1.ResourceList) corev1.ResourceList {
	memory, set := other[corev1.ResourceMemory]
	if !set {
		delete(list, corev1.ResourceMemory)
		return list
	}
	return withSize(list, corev1.ResourceList{corev1.ResourceMemory: memory})
}

// KeepsMemory reports whether m got its memory after a member had run out, so that no rollback may lower it.
func KeepsMemory(m *v1alpha2.EtcdMember) bool {
	return m.Annotations[v1alpha2.AnnotationKeepMemory] != ""
}

// GiveMemory gives m the memory of r if that is more, and lets it keep that.
func GiveMemory(m *v1alpha2.EtcdMember, r corev1.ResourceRequirements) {
	if HasMoreMemory(r, m.Spec.Resources) {
		m.Spec.Resources = RaiseMemory(m.Spec.Resources, r)
		metav1.SetMetaDataAnnotation(&m.ObjectMeta, v1alpha2.AnnotationKeepMemory, "true")
	}
}

// AddMemory gives m the memory that c asks for, and no other setting. It requests a restart or, for data in memory, a resize.
func AddMemory(c *v1alpha2.EtcdCluster, m *v1alpha2.EtcdMember, pod *corev1.Pod) {
	if CannotRestart(m) && pod != nil {
		openResize(m, pod)
		GiveMemory(m, ResourcesOf(c))
		return
	}
	before := StartHash(TemplateOf(m))
	reopenResize(c, m)
	if KeepsMemory(m) { // its earlier memory may have been too much
		m.Spec.Resources = withMemory(m.Spec.Resources, ResourcesOf(c))
	}
	GiveMemory(m, ResourcesOf(c))
	requestRestart(m, before)
}

// TargetFor returns target with the memory that m keeps.
func TargetFor(target *v1alpha2.EtcdCluster, m *v1alpha2.EtcdMember) *v1alpha2.EtcdCluster {
	if !KeepsMemory(m) || !HasMoreMemory(m.Spec.Resources, ResourcesOf(target)) {
		return target
	}
	c := target.DeepCopy()
	c.Spec.Resources = RaiseMemory(ResourcesOf(target), m.Spec.Resources)
	c.Spec.VerticalAutoscaling = false
	return c
}

// MayExhaustMemory reports whether a change of the template can be why etcd runs out of memory.
func MayExhaustMemory(from, to v1alpha2.MemberTemplate) bool {
	return HasMoreMemory(from.Resources, to.Resources) || from.Version != to.Version || from.Storage.Medium != to.Storage.Medium ||
		!equality.Semantic.DeepEqual(from.Options, to.Options) || !equality.Semantic.DeepEqual(from.Customization, to.Customization)
}
