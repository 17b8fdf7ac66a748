package storage

import (
	"cmp"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
)

// IsPVCOf reports whether a PVC has the label and the name of the volume of a member.
func IsPVCOf(member string, pvc *corev1.PersistentVolumeClaim) bool {
	return pvc.Labels[v1alpha2.LabelMember] == member &&
		pvc.Name == cmp.Or(pvc.Annotations[v1alpha2.AnnotationClaimName], identity.PVCName(member))
}

// HadPeerTLS reports whether the member of a volume accepted only TLS connections from other members.
func HadPeerTLS(pvc *corev1.PersistentVolumeClaim) bool {
	return pvc.Annotations[v1alpha2.AnnotationPeerScheme] == "https"
}

// FormerPeerURL returns the peer URL that m had before its EtcdMember was deleted, or the desired one if the PVC does not record it.
func FormerPeerURL(c *v1alpha2.EtcdCluster, m *v1alpha2.EtcdMember, pvc *corev1.PersistentVolumeClaim) string {
	hasCertificate := intent.StageOf(c, identity.PeerPlane) != v1alpha2.TLSPlain
	if pvc.Annotations[v1alpha2.AnnotationPeerScheme] == "" || !hasCertificate {
		return intent.DesiredPeerURLOf(c, m)
	}
	return intent.PeerURLWith(m, HadPeerTLS(pvc))
}

// IsInheritedPVC reports whether a PVC has the data of an inherited member, and is no copy of such a PVC.
func IsInheritedPVC(pvc *corev1.PersistentVolumeClaim) bool {
	member := identity.AsLabel(pvc.Labels[v1alpha2.LabelMember])
	return pvc.Annotations[v1alpha2.AnnotationDataDirectory] != "" && pvc.Annotations[v1alpha2.AnnotationUID] == string(pvc.UID) &&
		member != "" && IsPVCOf(member, pvc)
}

// SharePVC makes c a second owner of a PVC that version 0.5 of the operator created, so that the PVC is not deleted with its
// EtcdMember. The EtcdMember stays the controller, because version 0.5 would not use the PVC otherwise after a rollback.
func SharePVC(c *v1alpha2.EtcdCluster, pvc metav1.Object) {
	identity.AddOwner(pvc, v1alpha2.GroupVersion.WithKind("EtcdCluster"), c)
}

// IsPVCShared reports whether c is an owner of a PVC.
func IsPVCShared(c *v1alpha2.EtcdCluster, pvc metav1.Object) bool {
	return identity.HasOwner(pvc, c.UID)
}

// IsOwnedPVC reports whether a PVC belongs to the cluster with this UID. A retained PVC has no owner, so its label
// decides.
func IsOwnedPVC(pvc *corev1.PersistentVolumeClaim, cluster types.UID) bool {
	if identity.HasOwner(pvc, cluster) || metav1.GetControllerOf(pvc) != nil {
		return identity.HasOwner(pvc, cluster)
	}
	return pvc.Labels[v1alpha2.LabelClusterUID] == string(cluster)
}
