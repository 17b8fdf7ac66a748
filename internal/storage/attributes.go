package storage

import (
	"cmp"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// A PVC gets its VolumeAttributesClass only once it is bound. With a missing or invalid class, a new PVC would get no volume, and the spec
// of an unbound PVC is immutable. So a wrong name would block every repair.

// AttributesClassOf returns the VolumeAttributesClass that a PVC requests, or an empty string.
func AttributesClassOf(pvc *corev1.PersistentVolumeClaim) string {
	return ptr.Deref(pvc.Spec.VolumeAttributesClassName, "")
}

// LacksAttributes reports whether m names a VolumeAttributesClass that its bound volume does not have yet.
func LacksAttributes(m *v1alpha2.EtcdMember, pvc *corev1.PersistentVolumeClaim) bool {
	desired := m.Spec.Storage.VolumeAttributesClassName
	if desired == "" || pvc.Status.Phase != corev1.ClaimBound || pvc.DeletionTimestamp != nil {
		return false
	}
	return AttributesClassOf(pvc) != desired || ptr.Deref(pvc.Status.CurrentVolumeAttributesClassName, "") != desired
}

// ModificationProgress returns the progress of a change to a VolumeAttributesClass, as the reason and message for the member's condition.
func ModificationProgress(pvc *corev1.PersistentVolumeClaim, class string) (reason, message string) {
	status := pvc.Status.ModifyVolumeStatus
	if status == nil || status.TargetVolumeAttributesClassName != class {
		return v1alpha2.ReasonExpansionRequested, "the storage driver has not started the modification: check that it supports ModifyVolume"
	}
	var driverError string
	if c := pvcCondition(pvc, string(corev1.PersistentVolumeClaimVolumeModifyVolumeError)); c != nil {
		driverError = c.Message
	}
	switch {
	case status.Status == corev1.PersistentVolumeClaimModifyVolumePending:
		return v1alpha2.ReasonExpansionFailed, "the modification is Pending: check that the VolumeAttributesClass exists"
	case status.Status == corev1.PersistentVolumeClaimModifyVolumeInfeasible:
		return v1alpha2.ReasonExpansionFailed, "the modification is Infeasible: " + cmp.Or(driverError, "the storage driver rejects the class")
	case driverError != "":
		return v1alpha2.ReasonExpansionFailed, driverError
	}
	return v1alpha2.ReasonExpansionRequested, "the modification is " + string(status.Status)
}
