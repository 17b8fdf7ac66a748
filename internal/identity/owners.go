package identity

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// AddOwner adds an owner that does not control o. Kubernetes deletes o when all its owners are gone.
func AddOwner(o metav1.Object, kind schema.GroupVersionKind, by metav1.Object) {
	if !HasOwner(o, by.GetUID()) {
		o.SetOwnerReferences(append(o.GetOwnerReferences(), metav1.OwnerReference{
			APIVersion: kind.GroupVersion().String(), Kind: kind.Kind, Name: by.GetName(), UID: by.GetUID(),
		}))
	}
}

// HasOwner reports whether the object with this UID is an owner of o.
func HasOwner(o metav1.Object, uid types.UID) bool {
	return slices.ContainsFunc(o.GetOwnerReferences(), func(r metav1.OwnerReference) bool { return r.UID == uid })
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

// MemberOwner returns the owner reference that deletes an object together with its member.
func MemberOwner(m *v1alpha2.EtcdMember) []metav1.OwnerReference {
	return []metav1.OwnerReference{*metav1.NewControllerRef(m, v1alpha2.GroupVersion.WithKind("EtcdMember"))}
}

// ClusterOwner returns the owner reference that deletes an object together with its cluster.
func ClusterOwner(c *v1alpha2.EtcdCluster) []metav1.OwnerReference {
	return []metav1.OwnerReference{*metav1.NewControllerRef(c, v1alpha2.GroupVersion.WithKind("EtcdCluster"))}
}
