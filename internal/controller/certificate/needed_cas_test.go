package certificate

import (
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/pki"
)

// certify returns a certificate for the name and key of a CA, which expires so long after noon.
func (p userCA) certify(ca userCA, left time.Duration) *x509.Certificate {
	p.t.Helper()
	data, err := p.Data(pki.NewBundle(p.Certificate()))
	kubetest.Must(p.t, err)
	pair, err := tls.X509KeyPair(data["tls.crt"], data["tls.key"])
	kubetest.Must(p.t, err)
	form := *ca.Certificate()
	form.NotBefore, form.NotAfter = noon.Add(-900*day), noon.Add(left)
	der, err := x509.CreateCertificate(rand.Reader, &form, p.Certificate(), form.PublicKey, pair.PrivateKey)
	kubetest.Must(p.t, err)
	c, err := x509.ParseCertificate(der)
	kubetest.Must(p.t, err)
	return c
}

func (p userCA) endingIn(left time.Duration) *x509.Certificate { return p.certify(p, left) }

// putCAs replaces ca.crt in the user's Secrets of both planes.
func (w *world) putCAs(cas ...*x509.Certificate) {
	for _, name := range []string{"theirs", "theirs-peer"} {
		data := w.secret(name).Data
		data[pki.BundleEntry] = pki.NewBundle(cas...).PEM()
		w.putSecret(name, data)
	}
}

// expectCAs checks whose expiry the status and the metric report, and the leftovers. An empty leftover means that there is none.
func (w *world) expectCAs(kind identity.Plane, first *x509.Certificate, leftover string) {
	w.t.Helper()
	status := (&clusterState{cluster: w.cluster()}).recordedStatus(kind)
	if metric := w.expiries[string(kind)+" ca"]; !status.RootsNotAfter.Time.Equal(first.NotAfter) || !metric.Equal(first.NotAfter) {
		w.t.Errorf("%s: the status has %s and the metric %s, want %s", kind, status.RootsNotAfter, metric, first.NotAfter)
	}
	if !strings.Contains(status.ExpiringCA, first.Subject.String()) {
		w.t.Errorf("%s: the status names %q, want %s", kind, status.ExpiringCA, first.Subject)
	}
	if got := strings.Join(status.LeftoverCAs, "; "); !strings.Contains(got, leftover) || len(status.LeftoverCAs) != min(len(leftover), 1) {
		w.t.Errorf("%s: the leftovers are %q, want %q", kind, got, leftover)
	}
}

func TestAnExpiredPredecessorIsALeftoverUntilItIsRemoved(t *testing.T) {
	t.Parallel()
	w, ca := newSecretCluster(t)
	w.putCAs(ca.Certificate(), newUserCA(t, w, 7).endingIn(-day))
	w.runAll()
	w.expectCAs(identity.ClientPlane, ca.Certificate(), "in ca.crt of Secret theirs (spec.tls.client.serverSecretRef) expired on 2026-01-01")
	w.expectCAs(identity.PeerPlane, ca.Certificate(), `CA 7" in ca.crt of Secret theirs-peer`)
	if slices.Contains(w.eventReasons(), "CertificateExpires") {
		t.Error("an Event warns of a CA that nothing needs")
	}
	w.putCAs(ca.Certificate())
	w.runAll()
	for _, kind := range bothPlanes {
		w.expectCAs(kind, ca.Certificate(), "")
	}
	if message := w.cluster().Status.TLS.Client.Message; strings.Contains(message, "former CAs") {
		t.Errorf("members accept no certificate of an expired CA, but: %s", message)
	}
}

func TestARenewedCACountsUntilMembersHaveRestarted(t *testing.T) {
	t.Parallel()
	w := newWorld(t, secretTLS())
	ca := newUserCA(t, w, 1)
	old := ca.endingIn(20 * day)
	ca.putSecrets()
	w.putCAs(old)
	w.settle()
	w.startMembers()
	w.runAll()
	expect := func(first *x509.Certificate, leftover string) {
		t.Helper()
		w.expectCAs(identity.ClientPlane, first, leftover)
		w.expectCAs(identity.PeerPlane, first, leftover)
	}
	w.putCAs(old, ca.Certificate())
	w.settle()
	expect(old, "")
	w.runAll()
	expect(ca.Certificate(), "was renewed")
	w.putCAs(ca.Certificate())
	w.runAll()
	expect(ca.Certificate(), "")
}

func TestACAOfUnseenCertificatesCountsUntilAWeekAfterItsEnd(t *testing.T) {
	t.Parallel()
	w, ca := newSecretCluster(t)
	other := newUserCA(t, w, 2).endingIn(20 * day)
	w.putCAs(ca.Certificate(), other)
	w.runAll()
	w.expectCAs(identity.ClientPlane, other, "")
	w.expectCAs(identity.PeerPlane, ca.Certificate(), "")
	w.change(func(c *v1alpha2.EtcdCluster) { c.Spec.Join = &v1alpha2.JoinSpec{} })
	w.settle()
	w.expectCAs(identity.PeerPlane, other, "")
	w.change(func(c *v1alpha2.EtcdCluster) { c.Spec.Join = nil })
	w.clock.Step(26 * day)
	w.runAll()
	w.expectCAs(identity.ClientPlane, other, "")
	w.clock.Step(day)
	w.runAll()
	w.expectCAs(identity.ClientPlane, ca.Certificate(), "expired on 2026-01-22")
}

func TestAnAdditionalCACountsAndThenIsALeftover(t *testing.T) {
	t.Parallel()
	w, ca := newSecretCluster(t)
	guests := newUserCA(t, w, 2)
	short := guests.endingIn(20 * day)
	w.trustForClients(guests)
	w.putSecret("further", map[string][]byte{"roots": pki.NewBundle(short).PEM()})
	w.runAll()
	w.expectCAs(identity.ClientPlane, short, "")
	w.clock.Step(30 * day)
	w.runAll()
	w.expectCAs(identity.ClientPlane, ca.Certificate(), "in roots of Secret further")
	w.change(func(c *v1alpha2.EtcdCluster) { c.Spec.TLS.Client.AdditionalCASecretRef = nil })
	w.runAll()
	w.expectCAs(identity.ClientPlane, ca.Certificate(), "")
}

func TestOnlyClientsNeedTheRootAboveATrustedIntermediate(t *testing.T) {
	t.Parallel()
	spec := secretTLS()
	spec.Client.OperatorClientSecretRef = nil
	w := newWorld(t, spec)
	top, ca := newUserCA(t, w, 1), newUserCA(t, w, 2)
	root, intermediate := top.endingIn(20*day), top.certify(ca, 500*day)
	ca.putSecrets()
	w.putCAs(root, intermediate, newUserCA(t, w, 3).endingIn(day))
	w.settle()
	w.startMembers()
	w.runAll()
	w.expectCAs(identity.ClientPlane, root, "")
	w.expectCAs(identity.PeerPlane, intermediate, "")
}

func TestAnExtraCertificateInAChainMayExpire(t *testing.T) {
	t.Parallel()
	w, ca := newSecretCluster(t)
	data := ca.issue(nil)
	data[pki.ChainEntry] = append(data[pki.ChainEntry], pki.NewBundle(newUserCA(t, w, 2).certify(ca, day)).PEM()...)
	w.putSecret("theirs-peer", data)
	w.runAll()
	w.clock.Step(2 * day)
	w.runAll()
	w.expectCondition(v1alpha2.ReasonCertificatesValid)
}

func TestNothingExpiresOnAPlaneThatNoMemberUses(t *testing.T) {
	t.Parallel()
	w := newWorld(t, autoTLS(90*day, 900*day))
	w.settle()
	w.change(func(c *v1alpha2.EtcdCluster) {
		c.Spec.TLS.Peer, c.Spec.TLS.PlaintextPeers, c.Status.ClusterID = nil, true, "c1"
	})
	_, err := w.pass()
	kubetest.Must(t, err)
	if status := w.cluster().Status.TLS.Peer; status.NotAfter != nil || status.RootsNotAfter != nil {
		t.Errorf("while its Secrets are deleted, the status is %+v", status)
	}
}
