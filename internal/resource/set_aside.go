package resource

import (
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// SetAside marks a claim that no member uses any more, but that may still hold data. reason is one word, and becomes the value of a
// label. The owners of the claim do not change.
func SetAside(claim metav1.Object, reason string, now time.Time) {
	labels := mergeMaps(claim.GetLabels(), map[string]string{v1alpha2.LabelSetAside: reason})
	claim.SetLabels(labels)
	claim.SetAnnotations(mergeMaps(claim.GetAnnotations(), map[string]string{
		v1alpha2.AnnotationSetAsideAt: now.UTC().Format(time.RFC3339),
	}))
}

// MarkEmpty records that a claim that was set aside holds no data at all.
func MarkEmpty(claim metav1.Object) {
	claim.SetAnnotations(mergeMaps(claim.GetAnnotations(), map[string]string{v1alpha2.AnnotationEmpty: "true"}))
}

// IsAside reports whether a claim was set aside.
func IsAside(claim metav1.Object) bool { return claim.GetLabels()[v1alpha2.LabelSetAside] != "" }

// SetAsideAt returns when a claim was set aside. If the annotation is missing, the creation time counts, so that no volume stays forever.
func SetAsideAt(claim metav1.Object) time.Time {
	at, err := time.Parse(time.RFC3339, claim.GetAnnotations()[v1alpha2.AnnotationSetAsideAt])
	if err != nil {
		return claim.GetCreationTimestamp().Time
	}
	return at
}
