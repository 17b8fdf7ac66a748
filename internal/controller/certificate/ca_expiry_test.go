package certificate

import (
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"math/big"
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/pki"
)

// replaceWithShortCA gives an issuer a CA that expires before the certificates that it issues. cert-manager allows that.
func (m *certManager) replaceWithShortCA(name string, life time.Duration) {
	m.t.Helper()
	m.replaceCA(name)
	ca := m.issuers[name]
	data, err := ca.Data(pki.NewBundle(ca.Certificate()))
	kubetest.Must(m.t, err)
	pair, err := tls.X509KeyPair(data["tls.crt"], data["tls.key"])
	kubetest.Must(m.t, err)
	short := *ca.Certificate()
	short.NotAfter, short.SerialNumber = short.NotBefore.Add(life), big.NewInt(short.NotBefore.Unix())
	der, err := x509.CreateCertificate(rand.Reader, &short, &short, ca.Certificate().PublicKey, pair.PrivateKey)
	kubetest.Must(m.t, err)
	m.shortCAs[name], err = x509.ParseCertificate(der)
	kubetest.Must(m.t, err)
}

// The lifetimes are the defaults of cert-manager: the CA and the certificates live for 90 days and are renewed after 60. The cluster is
// created 40 days after the CA.
func TestCertificateIsReissuedBeforeItsCAExpires(t *testing.T) {
	t.Parallel()
	m := newCertManager(t, certManagerTLS("one", "one", "three"))
	for _, name := range []string{"one", "three"} {
		m.replaceWithShortCA(name, 90*day)
	}
	m.clock.Step(40 * day)
	m.issueInitial()
	m.startMembers()
	m.runAll()
	m.expectCondition(v1alpha2.ReasonCertificatesValid)
	if got, want := m.cluster().Status.TLS.Peer.NotAfter.Time, m.shortCAs["three"].NotAfter; !got.Equal(want) {
		t.Errorf("status says that the certificates expire at %s, but their CA expires at %s", got, want)
	}
	for d := 40; d < 130; d += 5 {
		if d == 60 {
			m.replaceWithShortCA("one", 90*day)
			m.replaceWithShortCA("three", 90*day)
		}
		m.clock.Step(5 * day)
		m.runAll() // checks that all certificates are accepted
	}
	m.expectCondition(v1alpha2.ReasonCertificatesValid)
	if end := m.cluster().Status.TLS.Client.RootsNotAfter; !end.After(m.clock.Now()) {
		t.Errorf("all certificates are valid, but status says that a CA expired at %s", end)
	}
}

// The CA of the issuers is renewed two days after it has expired. The certificates that it issued would be valid for several weeks more.
func TestCARenewedAfterItExpiredIsTrustedAtOnce(t *testing.T) {
	t.Parallel()
	m := newCertManager(t, certManagerTLS("one", "one", "three"))
	renew := func() {
		m.replaceWithShortCA("one", 90*day)
		m.replaceWithShortCA("three", 90*day)
	}
	renew()
	m.clock.Step(40 * day)
	m.issueInitial()
	m.startMembers()
	m.runAll()
	m.mayReject = true // turns off the check that all certificates are accepted
	for range 3 {
		m.clock.Step(13 * day)
		m.runAll()
	}
	m.clock.Step(13 * day)
	for range 3 { // the expired CA continues to issue
		m.settle()
		m.issueDue()
		m.updatePods()
		m.clock.Step(reissueInterval)
	}
	renew()
	m.runAll()
	m.mayReject = false
	m.mustAccept()
	m.expectCondition(v1alpha2.ReasonCertificatesValid)
}

// After 370 days, all certificates of the user have expired, and the user replaces them with certificates of another CA. Members do not
// trust that CA yet, so they reject the operator. They may still serve other clients, so they must not restart together (AtOnce).
func TestMembersThatRejectTheOperatorAreRestartedOneAtATime(t *testing.T) {
	t.Parallel()
	w, _ := newSecretCluster(t)
	w.mayReject = true
	for range 37 {
		w.clock.Step(10 * day)
		w.settle()
		w.updatePods()
	}
	next := newUserCA(t, w, 2)
	next.putSecrets()
	w.settle()
	w.updatePods()
	if s := w.cluster().Status.TLS.Client; s.AtOnce {
		t.Errorf("members may still serve clients, but they are all restarted together: %+v", s)
	}
	w.runAll()
	w.mayReject = false
	w.mustAccept()
	w.expectCondition(v1alpha2.ReasonCertificatesValid)
}

// The operator's clock is ahead when it creates a CA, and is then corrected. In the first case, the clock is 8 hours ahead from the
// beginning. In the second, it jumps a year ahead for a short time while the cluster runs.
func TestCACreatedWhileTheClockWasAheadIsReplaced(t *testing.T) {
	t.Parallel()
	for _, ahead := range []time.Duration{8 * time.Hour, 365 * day} {
		w := newWorld(t, autoTLS(90*day, 300*day))
		w.mayReject = true
		if ahead < day {
			w.clock.Step(ahead)
		}
		w.settle()
		w.startMembers()
		w.runAll()
		at := w.clock.Now()
		if ahead > day {
			w.clock.Step(ahead)
			for range 30 {
				_, _ = w.pass()
			}
			w.updatePods()
		}
		w.clock.SetTime(at.Add(-ahead % day)) // the correct time: 8 hours back in the first case, the time before the jump in the second
		w.runAll()
		w.mayReject = false
		w.mustAccept()
		w.expectCondition(v1alpha2.ReasonCertificatesValid)
	}
}

func TestCopiedCAStaysUntilItsLastDays(t *testing.T) {
	t.Parallel()
	w := newWorld(t, autoTLS(90*day, 300*day))
	w.settle()
	w.startMembers()
	w.runAll()
	fingerprint := func(name string) string { return pki.Fingerprint(w.certificateIn(name).material.Leaf()) }
	ofClients, ofPeers, secret := fingerprint("demo-ca"), fingerprint("demo-peer-ca"), w.secret("demo-ca")
	secret.Annotations = map[string]string{pki.AnnotationCopiedCA: ofClients}
	kubetest.Must(t, w.store.Update(t.Context(), secret))
	w.change(func(c *v1alpha2.EtcdCluster) { c.Spec.Join = &v1alpha2.JoinSpec{} })
	for _, d := range []int{70, 140, 210, 280, 296, 297, 298, 299, 301} {
		w.clock.SetTime(noon.AddDate(0, 0, d))
		w.runAll()
		clients, peers := fingerprint("demo-ca") == ofClients, fingerprint("demo-peer-ca") == ofPeers
		if clients != (d < 297) || peers != (d <= 210) {
			t.Fatalf("day %d: clients have the old CA: %t; peers: %t", d, clients, peers)
		}
		if d == 210 {
			w.change(func(c *v1alpha2.EtcdCluster) { c.Spec.Join = nil })
		}
	}
	w.expectCondition(v1alpha2.ReasonCertificatesValid)
}
