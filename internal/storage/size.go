package storage

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
)

// VolumeSize holds three sizes of a member's volume: the size in the spec, the request of the PVC, and the actual capacity.
type VolumeSize struct{ Desired, Requested, Capacity resource.Quantity }

// SizeOf compares a PVC with the desired size. The result is empty if there is no bound volume, or if its size is
// unknown.
func SizeOf(pvc *corev1.PersistentVolumeClaim, desired resource.Quantity) VolumeSize {
	if pvc == nil || pvc.Status.Phase != corev1.ClaimBound || pvc.DeletionTimestamp != nil {
		return VolumeSize{}
	}
	has, known := pvc.Status.Capacity[corev1.ResourceStorage]
	if !known {
		return VolumeSize{}
	}
	return VolumeSize{Desired: desired, Requested: pvc.Spec.Resources.Requests[corev1.ResourceStorage], Capacity: has}
}

// IsTooSmall reports whether a volume is smaller than desired.
func (s VolumeSize) IsTooSmall() bool { return s.Capacity.Cmp(s.Desired) < 0 }

// NeedsRequest reports whether the volume is too small and its PVC does not request the desired size. The PVC may also request too much:
// users lower the size if the storage cannot provide an earlier request.
func (s VolumeSize) NeedsRequest() bool { return s.IsTooSmall() && s.Requested.Cmp(s.Desired) != 0 }

// Expand makes a PVC request the size that m asks for.
func Expand(m *v1alpha2.EtcdMember, pvc *corev1.PersistentVolumeClaim) {
	pvc.Spec.Resources.Requests = corev1.ResourceList{corev1.ResourceStorage: intent.RequestedSize(m)}
}

// ExpansionProgress returns the progress of an expansion: the reason for the member's condition, and the message of the storage
// or the node.
func ExpansionProgress(pvc *corev1.PersistentVolumeClaim) (reason, message string) {
	for _, step := range []struct{ kind, reason string }{
		{string(corev1.PersistentVolumeClaimControllerResizeError), v1alpha2.ReasonExpansionFailed},
		{string(corev1.PersistentVolumeClaimNodeResizeError), v1alpha2.ReasonExpansionFailed},
		{string(corev1.PersistentVolumeClaimFileSystemResizePending), v1alpha2.ReasonExpansionPendingOnNode},
		{string(corev1.PersistentVolumeClaimResizing), v1alpha2.ReasonExpansionResizing},
	} {
		if c := pvcCondition(pvc, step.kind); c != nil {
			return step.reason, c.Message
		}
	}
	switch pvc.Status.AllocatedResourceStatuses[corev1.ResourceStorage] {
	case corev1.PersistentVolumeClaimControllerResizeInfeasible, corev1.PersistentVolumeClaimNodeResizeInfeasible:
		return v1alpha2.ReasonExpansionFailed, "the storage driver rejects the requested size of the volume"
	case corev1.PersistentVolumeClaimControllerResizeInProgress:
		return v1alpha2.ReasonExpansionResizing, ""
	case corev1.PersistentVolumeClaimNodeResizePending, corev1.PersistentVolumeClaimNodeResizeInProgress:
		return v1alpha2.ReasonExpansionPendingOnNode, ""
	}
	return v1alpha2.ReasonExpansionRequested,
		"the storage driver has not started the expansion: check that a CSI driver with volume expansion is running"
}

// IsSizeInfeasible reports whether the storage has permanently rejected the size that a PVC requests.
func IsSizeInfeasible(pvc *corev1.PersistentVolumeClaim) bool {
	return slices.Contains([]corev1.ClaimResourceStatus{
		corev1.PersistentVolumeClaimControllerResizeInfeasible, corev1.PersistentVolumeClaimNodeResizeInfeasible,
	}, pvc.Status.AllocatedResourceStatuses[corev1.ResourceStorage])
}

// PendingOnNode returns since when the file system of a PVC waits for its node to expand it, and false if it does not
// wait.
func PendingOnNode(pvc *corev1.PersistentVolumeClaim) (metav1.Time, bool) {
	c := pvcCondition(pvc, string(corev1.PersistentVolumeClaimFileSystemResizePending))
	if c == nil {
		return metav1.Time{}, false
	}
	return c.LastTransitionTime, true
}

func pvcCondition(pvc *corev1.PersistentVolumeClaim, kind string) *corev1.PersistentVolumeClaimCondition {
	for i := range pvc.Status.Conditions {
		if c := &pvc.Status.Conditions[i]; string(c.Type) == kind && c.Status == corev1.ConditionTrue {
			return c
		}
	}
	return nil
}
