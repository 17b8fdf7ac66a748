package identity

import (
	"encoding/json"
	"fmt"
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
	o.SetAnnotations(MergeMaps(o.GetAnnotations(), map[string]string{record: strings.Join(sorted, " ")}))
}

// AddMetadata syncs the labels and annotations of an existing object with spec.additionalMetadata. It reports whether o changed.
func AddMetadata(c *v1alpha2.EtcdCluster, o metav1.Object) bool {
	labels, annotations := o.GetLabels(), o.GetAnnotations()
	SetAdded(o, c.Spec.AdditionalMetadata)
	return !maps.Equal(labels, o.GetLabels()) || !maps.Equal(annotations, o.GetAnnotations())
}

// SetAdded replaces the labels and annotations that o has from the spec.
func SetAdded(o metav1.Object, add *v1alpha2.AdditionalMetadata) {
	allowed := AllowedMetadata(add)
	labels := WithoutOwnKeys(allowed.Labels)
	RemoveAdded(o)
	o.SetLabels(MergeMaps(o.GetLabels(), labels))
	RecordAdded(o, v1alpha2.AnnotationAddedLabels, slices.Collect(maps.Keys(labels)))
	AddAnnotations(o, allowed.Annotations)
}

// AddAnnotations gives o further annotations from the spec.
func AddAnnotations(o metav1.Object, more map[string]string) {
	const record = v1alpha2.AnnotationAddedAnnotations
	o.SetAnnotations(MergeMaps(o.GetAnnotations(), more))
	RecordAdded(o, record, slices.AppendSeq(AddedKeys(o, record), maps.Keys(more)))
}

// RemoveAdded removes the labels and annotations that o has from the spec, and the tracking annotations.
func RemoveAdded(o metav1.Object) {
	const labels, annotations = v1alpha2.AnnotationAddedLabels, v1alpha2.AnnotationAddedAnnotations
	o.SetLabels(withoutKeys(o.GetLabels(), AddedKeys(o, labels)...))
	o.SetAnnotations(withoutKeys(o.GetAnnotations(), append(AddedKeys(o, annotations), labels, annotations)...))
}

// WithoutOwnKeys returns the labels or annotations that users add, without those that only the operator may set.
func WithoutOwnKeys(added map[string]string) map[string]string {
	allowed := withoutKeys(added, LabelName, LabelInstance, LabelComponent, LabelManagedBy)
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

// MergeMaps returns labels or annotations with the desired entries added. It does not change actual.
func MergeMaps(actual, desired map[string]string) map[string]string {
	if len(desired) == 0 {
		return actual
	}
	merged := maps.Clone(actual)
	if merged == nil {
		merged = map[string]string{}
	}
	maps.Copy(merged, desired)
	return merged
}

// ObjectMeta returns metadata with the users' labels and annotations, and their tracking annotations (see added_metadata.go). The
// operator's own labels take precedence.
func ObjectMeta(namespace, name string, own map[string]string, add *v1alpha2.AdditionalMetadata) metav1.ObjectMeta {
	meta := metav1.ObjectMeta{Namespace: namespace, Name: name, Labels: own}
	SetAdded(&meta, add)
	return meta
}

// UntrackedMeta is ObjectMeta without tracking annotations. Helper Pods are never updated, and an EtcdMember has the entries in its spec.
func UntrackedMeta(namespace, name string, own map[string]string, add *v1alpha2.AdditionalMetadata) metav1.ObjectMeta {
	meta := metav1.ObjectMeta{Namespace: namespace, Name: name, Labels: own}
	if add != nil {
		allowed := AllowedMetadata(add)
		meta.Labels = allowed.Labels
		if meta.Labels == nil {
			meta.Labels = map[string]string{}
		}
		maps.Copy(meta.Labels, own)
		meta.Annotations = allowed.Annotations
	}
	return meta
}

// EncodeJSON returns a plain struct as the value of an annotation.
func EncodeJSON(value any) string {
	text, err := json.Marshal(value)
	if err != nil { // plain structs can always be encoded
		panic(fmt.Sprintf("encode %T: %v", value, err))
	}
	return string(text)
}

// ReplaceAddedMetadata replaces the entries that were added before with those to add now. Entries that others have set
// or changed stay.
func ReplaceAddedMetadata(have, previous, current map[string]string) map[string]string {
	out := map[string]string{}
	for key, value := range have {
		if added, ok := previous[key]; !ok || added != value {
			out[key] = value
		}
	}
	for key, value := range current {
		if _, exists := out[key]; !exists {
			out[key] = value
		}
	}
	return out
}
