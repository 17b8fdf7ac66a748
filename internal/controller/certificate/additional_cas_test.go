package certificate

import (
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/pki"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// trustForClients names a further CA in the spec, and returns a client certificate of it.
func (w *world) trustForClients(ca userCA) pki.Material {
	w.t.Helper()
	w.putSecret("further", map[string][]byte{"roots": pki.NewBundle(ca.Certificate()).PEM()})
	w.change(func(c *v1alpha2.EtcdCluster) {
		c.Spec.TLS.Client.AdditionalCASecretRef = &v1alpha2.CASecretReference{Name: "further", Key: "roots"}
	})
	m, err := pki.Parse(ca.clientSecret())
	kubetest.Must(w.t, err)
	return m
}

func TestOnlyMembersTrustAFurtherCA(t *testing.T) {
	t.Parallel()
	w := newClusterWithApplication(t, autoTLS(90*day, 900*day))
	connection := resource.Connection(w.cluster(), nil, string(w.publishedBundle().PEM()))
	kubetest.Must(t, w.store.Create(t.Context(), connection))
	guest := w.trustForClients(newUserCA(t, w, 1))
	w.afterWrite = func() {
		kubetest.Must(t, w.store.Get(t.Context(), client.ObjectKeyFromObject(connection), connection))
		trusted := connection.Data[pki.BundleEntry] + string(w.publishedBundle().PEM())
		for _, name := range []string{"shop", "demo-ca", "demo-operator-tls"} {
			trusted += string(w.secret(name).Data[pki.BundleEntry])
		}
		if strings.Contains(trusted, string(guest.Bundle.PEM())) {
			t.Fatalf("clients trust the further CA after %v", w.writes.Log)
		}
	}
	expect := func(accepted bool, restarts int) {
		t.Helper()
		w.runAll()
		w.expectCondition(v1alpha2.ReasonCertificatesValid)
		if w.isAccepted(guest) != accepted || w.restarts != restarts {
			t.Fatalf("accepted: %t after %d restarts, want %t after %d", w.isAccepted(guest), w.restarts, accepted, restarts)
		}
	}
	expect(true, 3)
	w.deleteSecret("demo-ca")
	expect(true, 9)
	w.change(func(c *v1alpha2.EtcdCluster) { c.Spec.TLS.Client.AdditionalCASecretRef = nil })
	expect(false, 12)
}

func TestMembersKeepAFurtherCAWhileItsSecretIsInvalid(t *testing.T) {
	t.Parallel()
	w := newAutoCluster(t)
	guest := w.trustForClients(newUserCA(t, w, 1))
	w.runAll()
	var many pki.Bundle
	for n := range maxAdditionalCAs + 1 {
		many = many.With(pki.NewBundle(newUserCA(t, w, n).Certificate()))
	}
	for message, text := range map[string][]byte{
		"roots is missing": nil, "does not parse": []byte("x"), "is not a CA": pki.ChainPEM(guest.Chain), "has 17 CAs": many.PEM(),
	} {
		w.putSecret("further", map[string][]byte{"roots": text})
		w.runAll()
		w.expectCondition(v1alpha2.ReasonCertificateInvalid, "additionalCASecretRef", message)
	}
	w.deleteSecret("further")
	w.runAll()
	w.expectCondition(v1alpha2.ReasonSecretMissing)
	if !w.isAccepted(guest) || w.restarts != 3 {
		t.Errorf("accepted: %t after %d restarts", w.isAccepted(guest), w.restarts)
	}
}

// mustAccept checks after each step that clients can verify all members.
func TestTheCAOfTheMembersCanBecomeAFurtherCAAndReturn(t *testing.T) {
	t.Parallel()
	w, ca := newSecretCluster(t)
	for _, source := range []*v1alpha2.ClientTLS{autoTLS(90*day, 900*day).Client, secretTLS().Client} {
		w.change(func(c *v1alpha2.EtcdCluster) { c.Spec.TLS.Client = source })
		guest := w.trustForClients(ca)
		w.runAll()
		w.expectCondition(v1alpha2.ReasonCertificatesValid)
		trusted := slices.Contains(w.publishedBundle().Fingerprints(), pki.Fingerprint(ca.Certificate()))
		if !w.isAccepted(guest) || trusted != (source.Auto == nil) {
			t.Errorf("with %+v, members trust the CA: %t, clients: %t", source, w.isAccepted(guest), trusted)
		}
	}
}
