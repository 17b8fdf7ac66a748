package resource_test

import (
	"maps"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// maintainedObjects returns one object for each way in which the operator updates metadata.
func maintainedObjects(c *v1alpha2.EtcdCluster) []resource.Object {
	return []resource.Object{
		resource.HeadlessService(c), resource.ClientService(c), resource.DisruptionBudget(c, 3, 3, 0),
		resource.Pod(member(c), resource.PodIntent{}), resource.PVC(member(c)), resource.CertificateSecret(c, "ca", ""),
	}
}

// maintain updates the result of maintainedObjects as the controllers do.
func maintain(c *v1alpha2.EtcdCluster, objects []resource.Object) {
	for i, desired := range maintainedObjects(c) {
		switch o := objects[i].(type) {
		case *corev1.Pod:
			resource.RefreshPod(desired, o)
		case *corev1.PersistentVolumeClaim:
			resource.RecordMemberOnPVC(member(c), o)
		case *corev1.Secret:
			identity.AddMetadata(c, o)
		default:
			objects[i] = resource.ApplyDesired(desired, o)
		}
	}
}

// The spec also names keys for which the operator has values of its own. Those have to stay, or to come back.
func TestMetadataThatLeavesTheSpecLeavesTheObjects(t *testing.T) {
	t.Parallel()
	all, some, none := plainCluster(), plainCluster(), plainCluster()
	all.Spec.ClientService = &v1alpha2.ClientServiceSpec{Annotations: map[string]string{"balancer": "internal", "note": "y"}}
	all.Spec.AdditionalMetadata = &v1alpha2.AdditionalMetadata{
		Labels: map[string]string{"team": "a", "tier": "1", "app.kubernetes.io/name": "other"},
		Annotations: map[string]string{
			"note": "x", v1alpha2.AnnotationAllowDeletion: "true", "helm.sh/resource-policy": "none",
			"kubectl.kubernetes.io/default-container": "proxy",
		},
	}
	some.Spec.AdditionalMetadata = &v1alpha2.AdditionalMetadata{
		Labels: map[string]string{"team": "b"}, Annotations: map[string]string{"note": "x"},
	}
	withForeign := func(objects []resource.Object) []resource.Object {
		for _, o := range objects {
			o.SetLabels(labels.Merge(o.GetLabels(), labels.Set{"foreign": "1"}))
			o.SetAnnotations(labels.Merge(o.GetAnnotations(), labels.Set{"foreign": "2"}))
		}
		return objects
	}
	objects := withForeign(maintainedObjects(all))
	for step, c := range []*v1alpha2.EtcdCluster{some, none, all, none} {
		maintain(c, objects)
		for i, want := range withForeign(maintainedObjects(c)) {
			if got := objects[i]; !maps.Equal(want.GetLabels(), got.GetLabels()) || !maps.Equal(want.GetAnnotations(), got.GetAnnotations()) {
				t.Errorf("step %d: %T differs from a new one:\n%s", step, got, cmp.Diff(want, got))
			}
		}
	}
}
