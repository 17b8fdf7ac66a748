package certificate

import (
	"testing"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
)

// TestTLSIsTurnedOnAndOffOneMemberAtATime counts the restarts of each member. Turning TLS for peers on takes two: first members get
// certificates, then they listen with TLS. Turning it off takes two as well. All other changes take one.
// The rows run in order on one cluster, and each name says what changes from the row before.
func TestTLSIsTurnedOnAndOffOneMemberAtATime(t *testing.T) {
	t.Parallel()
	w := newWorld(t, v1alpha2.EtcdClusterTLS{})
	w.change(func(c *v1alpha2.EtcdCluster) { c.Spec.TLS = nil })
	w.startMembers()
	both := autoTLS(90*day, 900*day)
	client := v1alpha2.EtcdClusterTLS{Client: both.Client.DeepCopy(), PlaintextPeers: true}
	noCertificates := *client.DeepCopy()
	noCertificates.Client.Auto.ClientAuthentication = v1alpha2.ClientAuthenticationNone
	withPlaintext := *noCertificates.DeepCopy()
	withPlaintext.Client.AcceptPlaintext = true
	const off, plain, secured, mutual = "", v1alpha2.TLSPlain, v1alpha2.TLSSecured, v1alpha2.TLSMutual
	for _, phase := range []struct {
		name         string
		tls          *v1alpha2.EtcdClusterTLS
		client, peer v1alpha2.TLSStage // afterwards: off is no TLS, secured is TLS, mutual is TLS with client certificates
		restarts     int               // of each member
	}{
		{"clients and peers on", &both, mutual, secured, 2},
		{"peers off", &client, mutual, off, 2},
		{"clients need no certificates", &noCertificates, secured, off, 1},
		{"clients may connect without TLS", &withPlaintext, secured, off, 1},
		{"clients off", nil, off, off, 1},
		{"clients on, but may connect without TLS", &withPlaintext, secured, off, 1},
		{"clients need TLS", &noCertificates, secured, off, 1},
		{"clients need certificates", &client, mutual, off, 1},
		{"peers on", &both, mutual, secured, 2},
		{"tls.peer is removed", &v1alpha2.EtcdClusterTLS{Client: both.Client}, mutual, secured, 0},
		{"clients and peers off", &v1alpha2.EtcdClusterTLS{PlaintextPeers: true}, off, off, 2},
	} {
		w.change(func(c *v1alpha2.EtcdCluster) { c.Spec.TLS = phase.tls })
		w.restarts = 0
		w.runAll()
		c := w.cluster()
		if w.restarts != phase.restarts*3 {
			t.Errorf("%s: %d restarts of 3 members", phase.name, w.restarts)
		}
		if got := intent.StageOf(c, identity.ClientPlane); got != phase.client && (phase.client != off || got != plain) {
			t.Errorf("%s: clients are at %s", phase.name, got)
		}
		if got := intent.StageOf(c, identity.PeerPlane); got != phase.peer && (phase.peer != off || got != plain) {
			t.Errorf("%s: peers are at %s", phase.name, got)
		}
		if phase.client != off {
			w.expectCondition(v1alpha2.ReasonCertificatesValid)
		} else if c.Status.TLS != nil || len(c.Status.Conditions) > 0 {
			t.Errorf("%s: left over: %+v", phase.name, c.Status)
		}
	}
}
