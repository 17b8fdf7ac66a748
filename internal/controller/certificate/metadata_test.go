package certificate

import (
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
)

// spec.additionalMetadata also names two labels and an annotation that the operator sets itself. These must keep the operator's values.
func TestAddedMetadataReachesExistingSecrets(t *testing.T) {
	t.Parallel()
	w := newWorld(t, autoTLS(90*day, 900*day))
	w.settle()
	w.change(func(c *v1alpha2.EtcdCluster) {
		c.Spec.AdditionalMetadata = &v1alpha2.AdditionalMetadata{
			Labels:      map[string]string{"team": "storage", v1alpha2.LabelClusterUID: "stolen", "app.kubernetes.io/instance": "other"},
			Annotations: map[string]string{"prune": "no", v1alpha2.AnnotationCertificate: "1"},
		}
	})
	before := w.certificateIn("demo-ca").material.Leaf()
	w.settle()
	objects := []client.Object{w.secret("demo-ca"), w.secret("demo-operator-tls")}
	for _, name := range w.memberNames() {
		objects = append(objects, w.secret(identity.LeafName(name, identity.ClientPlane)), w.secret(identity.LeafName(name, identity.PeerPlane)))
	}
	for _, o := range objects {
		labels, annotations := o.GetLabels(), o.GetAnnotations()
		if labels["team"] != "storage" || annotations["prune"] != "no" {
			t.Errorf("%s lacks the added label or annotation: %v %v", o.GetName(), labels, annotations)
		}
		if labels[v1alpha2.LabelClusterUID] != "u1" || labels["app.kubernetes.io/instance"] != "demo" ||
			annotations[v1alpha2.AnnotationCertificate] == "1" {
			t.Errorf("%s lost a label or annotation of the operator: %v %v", o.GetName(), labels, annotations)
		}
	}
	if !w.certificateIn("demo-ca").material.Leaf().Equal(before) {
		t.Error("another CA was made")
	}
}
