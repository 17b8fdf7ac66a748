package intent

import (
	"maps"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
)

// UpdateLive gives m the settings of its cluster that change without a restart (class Live). It also updates the labels
// and annotations that spec.additionalMetadata adds to m itself.
func UpdateLive(c *v1alpha2.EtcdCluster, m *v1alpha2.EtcdMember) {
	previous, own := identity.AllowedMetadata(m.Spec.AdditionalMetadata), identity.LabelsOf(m)
	ApplyFields(c, m, ofClass(Live))
	current := identity.AllowedMetadata(m.Spec.AdditionalMetadata)
	m.Labels = identity.ReplaceAddedMetadata(m.Labels, previous.Labels, current.Labels)
	m.Annotations = identity.ReplaceAddedMetadata(m.Annotations, previous.Annotations, current.Annotations)
	maps.Copy(m.Labels, own)
}

// UpdateForRestart gives m the settings of its cluster that need a restart (class Restart), and its peer URL in etcd's member list. It
// then requests a restart by incrementing spec.start. The operator restarts the Pod or, with onDelete, a user deletes it. If the new
// settings only revert a change that the running Pod never got, that Pod stays (see IsStale).
func UpdateForRestart(c *v1alpha2.EtcdCluster, m *v1alpha2.EtcdMember, peerURL string, onDelete bool) {
	before := StartHash(TemplateOf(m))
	ReopenResize(c, m)
	ApplyFields(c, m, ofClass(Restart))
	m.Spec.PeerURL = peerURL
	RequestNewPod(m, before)
	if onDelete {
		m.Spec.UpdateStrategy = &v1alpha2.UpdateStrategy{Type: v1alpha2.UpdateOnDelete}
	}
}

// RequestNewPod lets the operator replace the Pod of m. before is the hash of its settings until now.
func RequestNewPod(m *v1alpha2.EtcdMember, before string) {
	m.Spec.UpdateStrategy = nil
	delete(m.Annotations, v1alpha2.AnnotationTemplate)
	if after := StartHash(TemplateOf(m)); after != before { // otherwise only the restart itself is requested
		metav1.SetMetaDataAnnotation(&m.ObjectMeta, v1alpha2.AnnotationTemplate, after)
	}
	m.Spec.Start++
}
