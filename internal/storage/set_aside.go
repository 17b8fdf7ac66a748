package storage

import (
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
)

// SetAside marks a PVC that no member uses any more, but that may still hold data. reason is one word, and becomes the value of a
// label. The owners of the PVC do not change.
func SetAside(pvc metav1.Object, reason string, now time.Time) {
	labels := identity.MergeMaps(pvc.GetLabels(), map[string]string{v1alpha2.LabelSetAside: reason})
	pvc.SetLabels(labels)
	pvc.SetAnnotations(identity.MergeMaps(pvc.GetAnnotations(), map[string]string{
		v1alpha2.AnnotationSetAsideAt: now.UTC().Format(time.RFC3339),
	}))
}

// MarkEmpty records that a PVC that was set aside holds no data at all.
func MarkEmpty(pvc metav1.Object) {
	pvc.SetAnnotations(identity.MergeMaps(pvc.GetAnnotations(), map[string]string{v1alpha2.AnnotationEmpty: "true"}))
}

// IsSetAside reports whether a PVC was set aside.
func IsSetAside(pvc metav1.Object) bool { return pvc.GetLabels()[v1alpha2.LabelSetAside] != "" }

// SetAsideAt returns when a PVC was set aside. If the annotation is missing, the creation time counts, so that no volume stays forever.
func SetAsideAt(pvc metav1.Object) time.Time {
	at, err := time.Parse(time.RFC3339, pvc.GetAnnotations()[v1alpha2.AnnotationSetAsideAt])
	if err != nil {
		return pvc.GetCreationTimestamp().Time
	}
	return at
}
