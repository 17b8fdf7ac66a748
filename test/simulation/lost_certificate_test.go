package simulation

import (
	"fmt"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
)

// A user deletes the CA of the peers, and some turns later the certificate of a member. The new certificate is from a new CA, which the
// other members trust only after a restart.
func TestMemberGetsANewCertificateWhileTheCAChanges(t *testing.T) {
	for turns := 0; turns < 40; turns += 4 {
		for member := range 3 {
			t.Run(fmt.Sprintf("%d turns, member %d", turns, member), func(t *testing.T) {
				t.Parallel()
				w := newWorld(t, uint64(turns))
				u := w.createWithTLS(&v1alpha2.EtcdClusterTLS{Peer: &v1alpha2.PeerTLS{Auto: &v1alpha2.PeerAutoTLS{}}})
				u.deleteSecret(identity.CASecretName(demo.Name, identity.PeerPlane))
				w.runTurns(turns)
				u.deleteSecret(identity.LeafName(w.members()[member].Name, identity.PeerPlane))
				w.runTurns(30)
				w.waitFor("all members use TLS again", w.readyWithTLS)
				w.verify()
			})
		}
	}
}

func TestMembersGetNewCertificatesAfterAllSecretsAreDeleted(t *testing.T) {
	for seed := range 10 {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, uint64(seed))
			u := w.createWithTLS(&v1alpha2.EtcdClusterTLS{
				Client: &v1alpha2.ClientTLS{Auto: &v1alpha2.ClientAutoTLS{}}, Peer: &v1alpha2.PeerTLS{Auto: &v1alpha2.PeerAutoTLS{}},
			})
			var all corev1.SecretList
			w.must(w.store.List(t.Context(), &all))
			for _, secret := range all.Items {
				u.deleteSecret(secret.Name)
			}
			w.runTurns(30)
			w.waitFor("all members use TLS again", w.readyWithTLS)
			w.verify()
		})
	}
}

// To repair lost certificates, the operator restarts members even while others are unhealthy. These restarts must not give a version that
// crashes to more than one member.
func TestLostCertificatesDoNotSpreadABrokenVersion(t *testing.T) {
	for seed := range 8 {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, uint64(seed))
			u := w.createWithTLS(&v1alpha2.EtcdClusterTLS{Peer: &v1alpha2.PeerTLS{Auto: &v1alpha2.PeerAutoTLS{}}})
			u.deleteSecret(identity.CASecretName(demo.Name, identity.PeerPlane))
			for _, m := range w.members() {
				u.deleteSecret(identity.LeafName(m.Name, identity.PeerPlane))
			}
			w.kubelet.crashingVersion = "3.6.17"
			w.setVersion("3.6.17")
			for range 600 {
				w.turn()
				if n := w.countAtVersion("3.6.17"); n > 1 {
					t.Fatalf("%d members got the version that crashes", n)
				}
			}
			w.verify()
		})
	}
}

// A user has deleted the CA of the peers, and a member joins while the operator replaces that CA. The other members accept the certificate
// of the new member only after a restart.
func TestMemberJoinsWhileADeletedCAIsReplaced(t *testing.T) {
	for turns := range 10 {
		t.Run(fmt.Sprintf("%d turns", turns), func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, uint64(turns))
			u := w.createWithTLS(&v1alpha2.EtcdClusterTLS{Peer: &v1alpha2.PeerTLS{Auto: &v1alpha2.PeerAutoTLS{}}})
			u.deleteSecret(identity.CASecretName(demo.Name, identity.PeerPlane))
			w.runTurns(turns)
			w.scale(4)
			w.waitFor("all members use TLS again", w.readyWithTLS)
			w.verify()
		})
	}
}

// Members require a client certificate, the operator has lost its own, and the spec no longer asks for TLS.
func TestTLSIsTurnedOffWithoutTheCertificateOfTheOperator(t *testing.T) {
	for turns := range 10 {
		t.Run(fmt.Sprintf("%d turns", turns), func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, uint64(turns))
			u := w.createWithTLS(&v1alpha2.EtcdClusterTLS{Client: &v1alpha2.ClientTLS{Auto: &v1alpha2.ClientAutoTLS{}}})
			w.change(func(s *v1alpha2.EtcdClusterSpec) { s.TLS = noTLS() })
			u.deleteSecret(identity.CASecretName(demo.Name, identity.ClientPlane))
			w.runTurns(turns)
			u.deleteSecret(identity.OperatorClientName(demo.Name))
			w.waitFor("no member uses TLS", func() bool { return w.ready() && w.cluster().Status.TLS == nil })
			w.verify()
		})
	}
}

// createWithTLS creates a cluster of three members with TLS.
func (w *world) createWithTLS(tls *v1alpha2.EtcdClusterTLS) *user {
	w.t.Helper()
	w.simulateTLS()
	w.createAndSettle(3, "")
	w.change(func(s *v1alpha2.EtcdClusterSpec) { s.TLS = tls })
	w.waitFor("all members use TLS", w.readyWithTLS)
	return newUser(w)
}

func (w *world) readyWithTLS() bool {
	return w.ready() && meta.IsStatusConditionTrue(w.cluster().Status.Conditions, v1alpha2.ConditionTLSReady)
}

func (w *world) runTurns(n int) {
	for range n {
		w.turn()
	}
}

// TLS is turned off only in a whole cluster, so the new member needs a certificate first.
func TestLostMemberIsReplacedAlthoughTheCAWentWithPeerTLS(t *testing.T) {
	t.Parallel()
	x := newSequence(t, networkDisks)
	x.allowTLS()
	x.startThree(autoTLS)
	x.loseVolumeOf(x.follower())
	x.change(func(s *clusterSpec) { s.TLS.Peer, s.TLS.PlaintextPeers = nil, true })
	x.user.deleteSecret(identity.CASecretName(demo.Name, identity.PeerPlane))
	x.expectWithin(repairBound, "TLS is off among three members", func() bool {
		return x.ready() && x.threeServe() && x.status().TLS.Peer == nil
	})
}
