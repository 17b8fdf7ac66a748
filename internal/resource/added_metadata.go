package resource

import (
	"maps"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// An object lists the keys that it got from spec.additionalMetadata in two tracking annotations. When a key is removed from the spec, the
// operator can then remove it from the object, and leave the keys of other controllers alone.

// AddedKeys returns the keys that o got from the spec. record is the tracking annotation, such as AnnotationAddedLabels.
func AddedKeys(o metav1.Object, record string) []string {
	return strings.Fields(o.GetAnnotations()[record])
}

// RecordAdded writes keys into the tracking annotation whose name is in record.
func RecordAdded(o metav1.Object, record string, keys []string) {
	if len(keys) == 0 {
		o.SetAnnotations(withoutKeys(o.GetAnnotations(), record))
		return
	}
	sorted := slices.Compact(slices.Sorted(slices.Values(keys)))
	o.SetAnnotations(mergeMaps(o.GetAnnotations(), map[string]string{record: strings.Join(sorted, " ")}))
}

// AddMetadata syncs the labels and annotations of an existing object with spec.additionalMetadata. It reports whether o changed.
func AddMetadata(c *v1alpha2.EtcdCluster, o metav1.Object) bool {
	labels, annotations := o.GetLabels(), o.GetAnnotations()
	setAdded(o, c.Spec.AdditionalMetadata)
	return !maps.Equal(labels, o.GetLabels()) || !maps.Equal(annotations, o.GetAnnotations())
}

// setAdded replaces the labels and annotations that o has from the spec.
func setAdded(o metav1.Object, add *v1alpha2.AdditionalMetadata) {
	allowed := allowedMetadata(add)
	labels := withoutOwnKeys(allowed.Labels)
	removeAdded(o)
	o.SetLabels(mergeMaps(o.GetLabels(), labels))
	RecordAdded(o, v1alpha2.AnnotationAddedLabels, slices.Collect(maps.Keys(labels)))
	addAnnotations(o, allowed.Annotations)
}

// addAnnotations gives o further annotations from the spec.
func addAnnotations(o metav1.Object, more map[string]string) {
	const record = v1alpha2.AnnotationAddedAnnotations
	o.SetAnnotations(mergeMaps(o.GetAnnotations(), more))
	RecordAdded(o, record, slices.AppendSeq(AddedKeys(o, record), maps.Keys(more)))
}

// removeAdded removes the labels and annotations that o has from the spec, and the tracking annotations.
func removeAdded(o metav1.Object) {
	const labels, annotations = v1alpha2.AnnotationAddedLabels, v1alpha2.AnnotationAddedAnnotations
	o.SetLabels(withoutKeys(o.GetLabels(), AddedKeys(o, labels)...))
	o.SetAnnotations(withoutKeys(o.GetAnnotations(), append(AddedKeys(o, annotations), labels, annotations)...))
}

// withoutOwnKeys returns the labels or annotations that users add, without those that only the operator may set.
func withoutOwnKeys(added map[string]string) map[string]string {
	allowed := withoutKeys(added, labelName, labelInstance, labelComponent, labelManagedBy)
	maps.DeleteFunc(allowed, func(key, _ string) bool { return hasOwnPrefix(key) })
	return allowed
}

func withoutKeys(all map[string]string, keys ...string) map[string]string {
	rest := maps.Clone(all)
	for _, key := range keys {
		delete(rest, key)
	}
	return rest
}
