package certificate

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"time"

	"github.com/sourcegraph/conc"
	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/plan/trust"
)

// handshakeTimeout limits one TLS handshake with a member. Without a quorum, etcd accepts connections from clients but does not respond, so
// handshakes time out. New certificates may restore the quorum, and each of them takes a reconcile that begins with handshakes. A long
// timeout would delay that repair.
const handshakeTimeout = time.Second

// isSettled reports whether no change of certificates or CAs is in progress on this plane (client or peer connections). Then no
// handshake is necessary. Needless handshakes are avoided because etcd logs every connection without a client certificate.
func (p *plane) isSettled() bool {
	return p.decided && p.decision.Phase == trust.PhaseSettled
}

// readPresentedCertificates reads by handshake which certificates the running members present. Untrusted certificates count too.
func (r *Reconciler) readPresentedCertificates(ctx context.Context, s *clusterState, planes []*plane) {
	var all conc.WaitGroup
	for _, m := range s.members {
		m.presentedCertificates = map[identity.Plane]*x509.Certificate{}
		if m.object == nil || !isRunning(m.pod) {
			continue
		}
		presented := make([]*x509.Certificate, len(planes))
		all.Go(func() {
			var each conc.WaitGroup
			for i, p := range planes {
				if _, secured := memberpod.PodTrust(m.pod, s.cluster.Name, p.kind); secured {
					each.Go(func() { presented[i] = r.readPresentedCertificate(ctx, m, p) })
				}
			}
			each.Wait()
			for i, p := range planes {
				if presented[i] != nil {
					m.presentedCertificates[p.kind] = presented[i]
				}
			}
		})
	}
	all.Wait()
}

func (r *Reconciler) readPresentedCertificate(ctx context.Context, m *member, p *plane) *x509.Certificate {
	url := m.object.Spec.PeerURL
	if p.kind == identity.ClientPlane {
		url = r.ClientURL(m.object)
	}
	ctx, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()
	config := &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: p.knownCAs.Pool()}
	port := etcd.Target{Endpoint: url, Pod: etcd.Pod{Namespace: m.object.Namespace, Name: m.object.Name}, TLS: config}
	c, _ := r.CertificateReader.Certificate(ctx, port) // nil after any error, unless the error is about the certificate itself
	return c
}

// copyPresentedCertificates copies the results of earlier handshakes in the same reconcile. It skips members whose Pod was replaced since.
func (s *clusterState) copyPresentedCertificates(before *clusterState) {
	for _, m := range s.members {
		m.presentedCertificates = map[identity.Plane]*x509.Certificate{}
		old := before.findMember(m.name)
		if old != nil && old.pod != nil && m.pod != nil && old.pod.UID == m.pod.UID {
			m.presentedCertificates = old.presentedCertificates
		}
	}
}

func isRunning(p *corev1.Pod) bool { return p != nil && p.Status.Phase == corev1.PodRunning }
