package certificate

import (
	"crypto/rand"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/pki"
	"github.com/cozystack/etcd-operator/internal/plan/trust"
)

// isAccepted reports whether every member accepts a client certificate.
func (w *world) isAccepted(m pki.Material) bool {
	w.t.Helper()
	for _, p := range w.running {
		if len(pki.TrustedBy(m.Chain, p.trusts[identity.ClientPlane], pki.ClientUsages(), w.clock.Now())) == 0 {
			return false
		}
	}
	return true
}

func TestClientsOfAReplacedCAStayAcceptedUntilAnAnnotationDropsIt(t *testing.T) {
	t.Parallel()
	m := newCertManagerCluster(t, certManagerTLS("one", "one", "three"))
	shop, err := m.issuers["one"].Issue(pki.LeafRequest{
		CommonName: "shop", Usages: pki.ClientUsages(), Life: 90 * day, Now: m.clock.Now(), Random: rand.Reader,
	})
	kubetest.Must(t, err)
	m.replaceCA("one")
	m.reissue()
	m.runAll()
	m.expectCondition(v1alpha2.ReasonCertificatesValid, "members still trust former CAs (1 in all)")
	if !m.isAccepted(shop) {
		t.Error("members reject an application whose certificate is valid for 90 days")
	}
	m.change(func(c *v1alpha2.EtcdCluster) {
		metav1.SetMetaDataAnnotation(&c.ObjectMeta, v1alpha2.AnnotationFormerClientCAs, v1alpha2.FormerClientCAsDrop)
	})
	m.runAll()
	m.expectCondition(v1alpha2.ReasonCertificatesValid, "the annotation etcd-operator.cozystack.io/former-client-cas=Drop is still set")
	if m.isAccepted(shop) {
		t.Error("the former CA is still trusted")
	}
}

func TestMembersThatStillAcceptClientsWithoutTLSAreReported(t *testing.T) {
	t.Parallel()
	tls := autoTLS(90*day, 900*day)
	tls.Client.AcceptPlaintext = true
	w := newWorld(t, tls)
	w.settle()
	w.startMembers()
	w.runAll()
	w.expectCondition(v1alpha2.ReasonCertificatesValid)
	w.change(func(c *v1alpha2.EtcdCluster) { c.Spec.TLS.Client.AcceptPlaintext = false })
	w.settle()
	w.expectCondition(v1alpha2.ReasonChangingTransport, "3 of 3 members still accept clients without TLS")
	w.runAll()
	w.expectCondition(v1alpha2.ReasonCertificatesValid)
}

// The spec turns off TLS for peers, TLS for clients, or client certificates, but members are not restarted for 200 days after that.
// Certificates live for 90 days, so mustAccept fails unless the operator keeps renewing them.
func TestCertificatesAreRenewedUntilMembersStopUsingThem(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*v1alpha2.EtcdClusterTLS){
		"TLS for peers is turned off":   func(tls *v1alpha2.EtcdClusterTLS) { tls.Peer, tls.PlaintextPeers = nil, true },
		"TLS for clients is turned off": func(tls *v1alpha2.EtcdClusterTLS) { tls.Client = nil },
		"client certificates are turned off": func(tls *v1alpha2.EtcdClusterTLS) {
			tls.Client.Auto.ClientAuthentication = v1alpha2.ClientAuthenticationNone
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newAutoCluster(t)
			w.change(func(c *v1alpha2.EtcdCluster) { change(c.Spec.TLS) })
			for range 40 {
				w.clock.Step(5 * day)
				w.settle()
				w.updatePods()
				w.clientTrust = w.publishedBundle()
			}
			w.mustAccept()
			w.runAll()
			w.expectCondition(v1alpha2.ReasonCertificatesValid)
		})
	}
}

// An application requests its first certificate while members restart to stop trusting the old CA. Each must still restart only once.
func TestNewApplicationCausesNoExtraRestartsWhileTheOldCAIsDropped(t *testing.T) {
	t.Parallel()
	w := newAutoCluster(t)
	w.deleteSecret("demo-ca") // the operator replaces the lost CA for clients
	for range 200 {
		w.settle()
		if w.cluster().Status.TLS.Client.Phase == v1alpha2.TLSPhase(trust.PhaseDropping) {
			break
		}
		if !w.updatePods() && !w.restartOutdated() {
			w.clock.Step(time.Minute)
			w.clientTrust = w.publishedBundle()
		}
	}
	before := w.restarts
	w.restartOutdated()
	w.requestCertificate("late", nil)
	w.runAll()
	w.expectCondition(v1alpha2.ReasonCertificatesValid)
	if w.restarts != before+3 {
		t.Errorf("%d restarts, want one for each of the 3 members", w.restarts-before)
	}
}
