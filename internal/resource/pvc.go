package resource

import (
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/storage"
)

// PVC returns the PersistentVolumeClaim of a member. The EtcdCluster owns it, so that the data survives if the
// EtcdMember is deleted by accident.
func PVC(m *v1alpha2.EtcdMember) *corev1.PersistentVolumeClaim {
	own := identity.LabelsOf(m)
	pvc := &corev1.PersistentVolumeClaim{
		ObjectMeta: identity.ObjectMeta(m.Namespace, identity.PVCNameOf(m), own, m.Spec.AdditionalMetadata),
		Spec: corev1.PersistentVolumeClaimSpec{
			AccessModes:      []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce},
			StorageClassName: m.Spec.Storage.StorageClassName,
			Resources: corev1.VolumeResourceRequirements{
				Requests: corev1.ResourceList{corev1.ResourceStorage: intent.RequestedSize(m)},
			},
		},
	}
	identity.PreventPruning(pvc)
	metav1.SetMetaDataAnnotation(&pvc.ObjectMeta, v1alpha2.AnnotationMemberUID, string(m.UID))
	if owner := metav1.GetControllerOf(m); owner != nil {
		pvc.OwnerReferences = []metav1.OwnerReference{*owner}
	}
	return pvc
}

// RecordMemberOnPVC updates the labels and annotations of the PVC of m, so that the PVC shows whose data it holds even after the
// EtcdMember is gone. It records the member ID once the member has run on the PVC and, for a member taken over from another
// operator, where the data is. It keeps the annotations that say for which member and with which UID the PVC was created.
func RecordMemberOnPVC(m *v1alpha2.EtcdMember, pvc *corev1.PersistentVolumeClaim) {
	identity.SetAdded(pvc, m.Spec.AdditionalMetadata)
	SetLabels(PVC(m), pvc)
	identity.PreventPruning(pvc)
	if storage.DataRecordOf(pvc).Restored != (storage.RestoredData{}) { // the member changes that data from now on
		storage.SetDataRecord(pvc, storage.DataRecord{})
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
		metav1.SetMetaDataAnnotation(&pvc.ObjectMeta, v1alpha2.AnnotationPeerScheme, identity.SchemeOf(intent.PeerURLOf(m)))
		if !intent.IsSpare(m) { // an orphaned PVC with a member ID would be mistaken for a voter's
			metav1.SetMetaDataAnnotation(&pvc.ObjectMeta, v1alpha2.AnnotationMemberID, in.MemberID)
		}
		if !identity.IsCopy(pvc) {
			identity.RecordUID(pvc, pvc.UID)
		}
	}
}

// IsMemberRecordedOnPVC reports whether RecordMemberOnPVC would change nothing.
func IsMemberRecordedOnPVC(m *v1alpha2.EtcdMember, pvc *corev1.PersistentVolumeClaim) bool {
	marked := pvc.DeepCopy()
	RecordMemberOnPVC(m, marked)
	return equality.Semantic.DeepEqual(marked.ObjectMeta, pvc.ObjectMeta)
}

// RecordInheritedMemberOnPVC records the data directory and the headless Service of the inherited member m on its PVC, in addition to what
// RecordMemberOnPVC records. Once the PVC has no owner, only these marks show how to use its data again.
func RecordInheritedMemberOnPVC(m *v1alpha2.EtcdMember, pod *corev1.Pod, pvc *corev1.PersistentVolumeClaim) {
	marked := m.DeepCopy()
	marked.Spec.DataDirectory = memberpod.InheritedDirectory(m, pod, pvc)
	marked.Spec.HeadlessService = m.Annotations[identity.InheritedServiceName]
	RecordMemberOnPVC(marked, pvc)
}

// ReassignPVC gives m a volume that was set aside. The data on it stays, and is recorded as unused.
func ReassignPVC(m *v1alpha2.EtcdMember, pvc *corev1.PersistentVolumeClaim) {
	storage.SetUnusedData(pvc, append(storage.UnusedDataOf(pvc), storage.SetAsideData(pvc)))
	delete(pvc.Labels, v1alpha2.LabelSetAside)
	for _, key := range []string{
		v1alpha2.AnnotationSetAsideAt, v1alpha2.AnnotationClusterToken, v1alpha2.AnnotationEmpty, v1alpha2.AnnotationMemberID,
		v1alpha2.AnnotationDataDirectory, v1alpha2.AnnotationHeadlessService, v1alpha2.AnnotationPeerScheme, v1alpha2.AnnotationData,
	} {
		delete(pvc.Annotations, key)
	}
	// This annotation allows a start on an empty volume. A successor already has its data, and must never get it.
	delete(pvc.Annotations, v1alpha2.AnnotationMemberUID)
	if !m.Spec.Bootstrap {
		pvc.Annotations[v1alpha2.AnnotationMemberUID] = string(m.UID)
	}
	RecordMemberOnPVC(m, pvc)
	storage.SetUnusedData(pvc, storage.UnusedDataOf(pvc)) // without the directory of m
}
