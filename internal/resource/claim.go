package resource

import (
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// Claim returns the PersistentVolumeClaim of a member. The EtcdCluster owns it, so that the data survives if the
// EtcdMember is deleted by accident.
func Claim(m *v1alpha2.EtcdMember) *corev1.PersistentVolumeClaim {
	own := labelsOf(m)
	claim := &corev1.PersistentVolumeClaim{
		ObjectMeta: objectMeta(m.Namespace, ClaimNameOf(m), own, m.Spec.AdditionalMetadata),
		Spec: corev1.PersistentVolumeClaimSpec{
			AccessModes:      []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce},
			StorageClassName: m.Spec.Storage.StorageClassName,
			Resources: corev1.VolumeResourceRequirements{
				Requests: corev1.ResourceList{corev1.ResourceStorage: RequestedSize(m)},
			},
		},
	}
	keepFromTools(claim)
	metav1.SetMetaDataAnnotation(&claim.ObjectMeta, v1alpha2.AnnotationMemberUID, string(m.UID))
	if owner := metav1.GetControllerOf(m); owner != nil {
		claim.OwnerReferences = []metav1.OwnerReference{*owner}
	}
	return claim
}

// MarkClaim updates the labels and annotations of the claim of m, so that the claim shows whose data it holds even after the
// EtcdMember is gone. It records the member ID once the member has run on the claim and, for a member taken over from another
// operator, where the data is. It keeps the annotations that say for which member and with which UID the claim was created.
func MarkClaim(m *v1alpha2.EtcdMember, claim *corev1.PersistentVolumeClaim) {
	setAdded(claim, m.Spec.AdditionalMetadata)
	SetLabels(Claim(m), claim)
	keepFromTools(claim)
	for key, value := range map[string]string{
		v1alpha2.AnnotationDataDirectory: m.Spec.DataDirectory, v1alpha2.AnnotationHeadlessService: m.Spec.HeadlessService,
		v1alpha2.AnnotationClaimName: m.Spec.ClaimName, v1alpha2.AnnotationSubdirectory: m.Spec.Subdirectory,
	} {
		if value != "" {
			metav1.SetMetaDataAnnotation(&claim.ObjectMeta, key, value)
		}
	}
	if in := m.Status.Incarnation; in != nil && in.VolumeUID == string(claim.UID) { // etcd has run on this claim
		metav1.SetMetaDataAnnotation(&claim.ObjectMeta, v1alpha2.AnnotationPeerScheme, schemeOf(PeerURLOf(m)))
		if !IsSpare(m) { // without its EtcdMember, a volume with an ID passes for that of a voter
			metav1.SetMetaDataAnnotation(&claim.ObjectMeta, v1alpha2.AnnotationMemberID, in.MemberID)
		}
		if !IsCopy(claim) {
			Identify(claim, claim.UID)
		}
	}
}

// IsMarked reports whether MarkClaim would change nothing.
func IsMarked(m *v1alpha2.EtcdMember, claim *corev1.PersistentVolumeClaim) bool {
	marked := claim.DeepCopy()
	MarkClaim(m, marked)
	return equality.Semantic.DeepEqual(marked.ObjectMeta, claim.ObjectMeta)
}
