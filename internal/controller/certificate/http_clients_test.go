package certificate

import (
	"crypto/x509"
	"encoding/pem"
	"maps"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/pki"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// etcd's HTTP gateway calls its own member with the member's certificate, so that one must name no user either.
func TestAClientOfTheHTTPAPIIsNoUser(t *testing.T) {
	t.Parallel()
	w := newAutoCluster(t)
	w.requestCertificate("patroni", func(s *corev1.Secret) { s.Annotations = map[string]string{v1alpha2.AnnotationCommonName: ""} })
	w.runAll()
	m := w.certificateIn("patroni").material
	if subject := m.Leaf().Subject; subject.CommonName != "" || subject.String() == "" || !w.isAccepted(m) {
		t.Errorf("got %s, want an accepted certificate with a subject, but without a common name", m)
	}
	for name, p := range w.running {
		if presented := p.shows[identity.ClientPlane]; presented.Leaf().Subject.CommonName != "" {
			t.Errorf("%s presents %s", name, presented)
		}
	}
}

func TestOlderKamajiCanReadTheKeyOfNewAndExistingCAs(t *testing.T) {
	t.Parallel()
	w := newAutoCluster(t)
	secret, before := w.secret("demo-ca"), w.tlsState()
	written := maps.Clone(secret.Data)
	block, _ := pem.Decode(written[pki.PrivateKeyEntry])
	key, err := x509.ParseECPrivateKey(block.Bytes)
	if err != nil || block.Type != "EC PRIVATE KEY" {
		t.Fatalf("the key is a %s: %v", block.Type, err)
	}
	der, err := x509.MarshalPKCS8PrivateKey(key)
	kubetest.Must(t, err)
	secret.Data[pki.PrivateKeyEntry] = pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})
	kubetest.Must(t, w.store.Update(t.Context(), secret))
	w.runAll()
	if !equalData(w.secret("demo-ca").Data, written) {
		t.Error("the key of an existing CA was not converted")
	}
	if w.restarts > 0 || !maps.Equal(before, w.tlsState()) {
		t.Errorf("%d restarts; certificates changed from %v to %v", w.restarts, before, w.tlsState())
	}
}

func TestMembersGetNoCertificateThatNamesAUser(t *testing.T) {
	t.Parallel()
	w, ca := newSecretCluster(t)
	w.change(func(c *v1alpha2.EtcdCluster) {
		c.Spec.Auth = &v1alpha2.AuthSpec{Enabled: true, Users: []v1alpha2.AuthUser{{Name: "app"}, {Name: "etcd"}}}
	})
	before := w.tlsState()
	for _, name := range []string{"root", "app", "etcd"} {
		w.putSecret("theirs", ca.issue(func(r *pki.LeafRequest) { r.CommonName = name }))
		w.runAll()
		reason, isRenewal := v1alpha2.ReasonCertificateInvalid, name == "etcd"
		if isRenewal {
			reason = v1alpha2.ReasonCertificatesValid
		}
		w.expectCondition(reason, `"`+name+`" is an etcd user`)
		if kept := maps.Equal(before, w.tlsState()); kept == isRenewal {
			t.Errorf("%s: members have kept their certificates: %t", name, kept)
		}
	}
}

func TestClientsNeedCertificatesUntilTheOperatorHasAPassword(t *testing.T) {
	t.Parallel()
	w := newAutoCluster(t)
	w.change(func(c *v1alpha2.EtcdCluster) {
		c.Status.AuthEnabled, c.Spec.TLS.Client.Auto.ClientAuthentication = true, v1alpha2.ClientAuthenticationNone
	})
	w.runAll()
	w.expectCondition(v1alpha2.ReasonChangingTransport, "until the operator has a root password")
	kubetest.Must(t, w.store.Create(t.Context(), resource.RootSecret(w.cluster(), resource.Root{Managed: true, Password: "p"})))
	w.runAll()
	w.expectCondition(v1alpha2.ReasonCertificatesValid)
}
