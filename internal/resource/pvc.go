package resource

import (
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// PVC returns the PersistentVolumeClaim of a member. The EtcdCluster owns it, so that the data survives if the
// EtcdMember is deleted by accident.
func PVC(m *v1alpha2.EtcdMember) *corev1.PersistentVolumeClaim {
	own := labelsOf(m)
	pvc := &corev1.PersistentVolumeClaim{
		ObjectMeta: objectMeta(m.Namespace, PVCNameOf(m), own, m.Spec.AdditionalMetadata),
		Spec: corev1.PersistentVolumeClaimSpec{
			AccessModes:      []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce},
			StorageClassName: m.Spec.Storage.StorageClassName,
			Resources: corev1.VolumeResourceRequirements{
				Requests: corev1.ResourceList{corev1.ResourceStorage: RequestedSize(m)},
			},
		},
	}
	preventPruning(pvc)
	metav1.SetMetaDataAnnotation(&pvc.ObjectMeta, v1alpha2.AnnotationMemberUID, string(m.UID))
	if owner := metav1.GetControllerOf(m); owner != nil {
		pvc.OwnerReferences = []metav1.OwnerReference{*owner}
	}
	return pvc
}

// MarkPVC updates the labels and annotations of the PVC of m, so that the PVC shows whose data it holds even after the
// EtcdMember is gone. It records the member ID once the member has run on the PVC and, for a member taken over from another
// operator, where the data is. It keeps the annotations that say for which member and with which UID the PVC was created.
func MarkPVC(m *v1alpha2.EtcdMember, pvc *corev1.PersistentVolumeClaim) {
	setAdded(pvc, m.Spec.AdditionalMetadata)
	SetLabels(PVC(m), pvc)
	preventPruning(pvc)
	if DataRecordOf(pvc).Restored != (RestoredData{}) { // the member changes that data from now on
		SetDataRecord(pvc, DataRecord{})
	}
	for key, value := range map[string]string{
		v1alpha2.AnnotationDataDirectory: m.Spec.DataDirectory, v1alpha2.AnnotationHeadlessService: m.Spec.HeadlessService,
		v1alpha2.AnnotationClaimName: m.Spec.ClaimName, v1alpha2.AnnotationSubdirectory: m.Spec.Subdirectory,
	} {
		if value != "" {
			metav1.SetMetaDataAnnotation(&pvc.ObjectMeta, key, value)
		}
	}
	if in := m.Status.Incarnation; in != nil && in.VolumeUID == string(pvc.UID) { // etcd has run on this PVC
		metav1.SetMetaDataAnnotation(&pvc.ObjectMeta, v1alpha2.AnnotationPeerScheme, schemeOf(PeerURLOf(m)))
		if !IsSpare(m) { // an orphaned PVC with a member ID would be mistaken for a voter's
			metav1.SetMetaDataAnnotation(&pvc.ObjectMeta, v1alpha2.AnnotationMemberID, in.MemberID)
		}
		if !IsCopy(pvc) {
			RecordUID(pvc, pvc.UID)
		}
	}
}

// IsMarked reports whether MarkPVC would change nothing.
func IsMarked(m *v1alpha2.EtcdMember, pvc *corev1.PersistentVolumeClaim) bool {
	marked := pvc.DeepCopy()
	MarkPVC(m, marked)
	return equality.Semantic.DeepEqual(marked.ObjectMeta, pvc.ObjectMeta)
}
