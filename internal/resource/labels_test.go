package resource_test

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// The operator keeps its own state in some labels and annotations. If spec.additionalMetadata could set them, every new volume would count
// as taken out of use, every new Pod as one that has run, and every member would be replaced. AnnotationAllowDeletion is meant for users.
func TestAdditionalMetadataCannotSetTheRecordsOfTheOperator(t *testing.T) {
	t.Parallel()
	c := plainCluster()
	existing := resource.Member(c, resource.MemberIntent{Ordinal: 1})
	c.Spec.AdditionalMetadata = &v1alpha2.AdditionalMetadata{
		Labels: map[string]string{"team": "a", v1alpha2.LabelSetAside: "Replaced"},
		Annotations: map[string]string{
			"note": "x", v1alpha2.AnnotationAllowDeletion: "true", v1alpha2.AnnotationMemberID: "1f", v1alpha2.AnnotationReplace: "true",
		},
	}
	intent.UpdateLive(c, existing)
	m := resource.Member(c, resource.MemberIntent{Ordinal: 2})
	for name, o := range map[string]metav1.Object{
		"existing member": existing, "new member": m, "Pod": resource.Pod(m, resource.PodIntent{}), "claim": resource.PVC(m),
	} {
		labels, annotations := o.GetLabels(), o.GetAnnotations()
		if labels[v1alpha2.LabelSetAside]+annotations[v1alpha2.AnnotationMemberID]+annotations[v1alpha2.AnnotationReplace] != "" {
			t.Errorf("the %s has keys of the operator: %v, %v", name, labels, annotations)
		}
		if labels["team"] != "a" || annotations["note"] != "x" || annotations[v1alpha2.AnnotationAllowDeletion] != "true" {
			t.Errorf("the %s lacks keys of the user: %v, %v", name, labels, annotations)
		}
	}
}
