package certificate

import (
	"crypto/tls"
	"fmt"
	"slices"
	"testing"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/pki"
)

// Kamaji may read the Secret after any write, and restarts its tenants with what it finds.
func TestSignerWorksWithAllMembersThroughoutAChangeOfTheCA(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		change func(*world)
		want   []string
	}{
		"the CA is old": {func(w *world) { w.clock.Step(45 * day) },
			[]string{"demo CA 1, trusts 1", "demo CA 1, trusts 2", "demo CA 2, trusts 2", "demo CA 2, trusts 1"}},
		"the Secret is deleted": {func(w *world) { w.deleteSecret("demo-ca") },
			[]string{"demo CA 1, trusts 1", "demo CA 2, trusts 2", "demo CA 2, trusts 1"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, autoTLS(50*day, 60*day))
			w.settle()
			w.startMembers()
			w.runAll()
			seen := []string{w.checkSigner()}
			w.afterWrite = func() {
				if signer := w.checkSigner(); signer != "" {
					seen = slices.Compact(append(seen, signer))
				}
			}
			c.change(w)
			w.runAll()
			w.expectCondition(v1alpha2.ReasonCertificatesValid)
			if !slices.Equal(seen, c.want) {
				t.Errorf("got %q, want %q", seen, c.want)
			}
			if w.secret("demo-peer-ca").Data[signerKey] != nil {
				t.Error("the CA of the peers is offered as a signer")
			}
		})
	}
}

// checkSigner verifies that all members accept the signer's clients, and these all members. It describes the signer, if there is one.
func (w *world) checkSigner() string {
	w.t.Helper()
	secret := w.secret("demo-ca")
	if secret == nil || secret.Data[signerChain] == nil {
		return ""
	}
	signer, err := tls.X509KeyPair(secret.Data[signerChain], secret.Data[signerKey])
	kubetest.Must(w.t, err)
	trusted, err := pki.ParseBundle(secret.Data[signerChain])
	kubetest.Must(w.t, err)
	for name, p := range w.running {
		if !slices.Contains(p.trusts[identity.ClientPlane].Fingerprints(), pki.Fingerprint(signer.Leaf)) {
			w.t.Fatalf("%s rejects certificates of %s", name, signer.Leaf.Subject)
		}
		if presented := p.shows[identity.ClientPlane]; len(pki.TrustedBy(presented.Chain, trusted, pki.ServerUsages(false), w.clock.Now())) == 0 {
			w.t.Fatalf("the signer's clients reject %s, which shows %s", name, presented)
		}
	}
	return fmt.Sprintf("%s, trusts %d", signer.Leaf.Subject.CommonName, trusted.Len())
}
