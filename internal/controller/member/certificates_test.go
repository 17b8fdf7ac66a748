package member

import (
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
)

// newTLSMember returns a world whose member has a certificate for clients.
func newTLSMember(t *testing.T) *world {
	t.Helper()
	return newWorld(t, func(c *v1alpha2.EtcdCluster) {
		c.Spec.TLS = &v1alpha2.EtcdClusterTLS{Client: &v1alpha2.ClientTLS{Auto: &v1alpha2.ClientAutoTLS{}}}
		c.Status.TLS = &v1alpha2.TLSStatus{Client: &v1alpha2.PlaneTLSStatus{Stage: v1alpha2.TLSSecured}}
	})
}

// certificate returns the Secret with the member's certificate for clients, annotated with this serial number.
func (w *world) certificate(serial string) *corev1.Secret {
	return &corev1.Secret{
		Namespace: w.key.Namespace, Name: identity.LeafName(w.key.Name, identity.ClientPlane),
		Annotations: map[string]string{v1alpha2.AnnotationCertificate: serial}}
}

func TestAPodWaitsForItsCertificateAndIsAnnotatedWithTheCurrentSerialNumber(t *testing.T) {
	w := newTLSMember(t)
	w.settle()
	if w.pod() != nil {
		t.Fatal("the Pod was created before its certificate exists")
	}
	secret := w.certificate("01")
	if err := w.api.Create(t.Context(), secret); err != nil {
		t.Fatal(err)
	}
	w.settle()
	first := w.pod()
	if got := first.Annotations[v1alpha2.AnnotationCertificates]; got != "01" {
		t.Errorf("the Pod is annotated with the certificate %q", got)
	}
	secret.Annotations[v1alpha2.AnnotationCertificate] = "02"
	if err := w.api.Update(t.Context(), secret); err != nil {
		t.Fatal(err)
	}
	writes := w.settle()
	if now := w.pod(); now.Annotations[v1alpha2.AnnotationCertificates] != "02" || now.UID != first.UID {
		t.Errorf("the Pod is not annotated with the new certificate: %v, wrote %v", now.Annotations, writes)
	}
	w.removeObject(secret)
	before := len(w.writes.Log)
	w.settle()
	if writes := w.writes.Log[before:]; len(writes) > 0 {
		t.Errorf("after the Secret was deleted, the operator wrote %v", writes)
	}
}
