package simulation

import (
	"fmt"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/reasons"
	"github.com/cozystack/etcd-operator/test/features"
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

// A member that has its new peer URL cannot restart without its certificate, and still listens with TLS.
func TestAllSecretsAreDeletedWhilePeerTLSIsTurnedOff(t *testing.T) {
	t.Parallel()
	for _, turns := range []int{6, 12, 78, 84} {
		t.Run(fmt.Sprintf("%d turns", turns), func(t *testing.T) {
			t.Parallel()
			x := newSequence(t, networkDisks)
			x.allowTLS()
			x.startThree(func(s *clusterSpec) {
				s.TLS = &v1alpha2.EtcdClusterTLS{Peer: &v1alpha2.PeerTLS{Auto: &v1alpha2.PeerAutoTLS{}}}
			})
			x.change(func(s *clusterSpec) { s.TLS = noTLS() })
			x.runTurns(turns)
			x.deleteOperatorSecrets()
			x.expectWithin(5*time.Minute, "TLS is off among three members", func() bool { return x.threeServe() && x.isSettled() })
			x.verify()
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

// A member on a dead node never restarts to trust a new CA. If a second one loses its Pod, the third must not wait for that.
func TestDeadMemberHoldsUpNoDeletedCertificate(t *testing.T) {
	for name, stays := range map[string]func(secret, dead string) bool{
		"no Secret stays":        func(string, string) bool { return false },
		"the CAs stay":           func(secret, _ string) bool { return strings.HasSuffix(secret, "-ca") },
		"the dead member's stay": strings.HasPrefix,
	} {
		for dead, kind := range []storageKind{zonalFirstConsumer, networkDisks, localDisks} {
			t.Run(fmt.Sprintf("%s, %s disks", name, kind), func(t *testing.T) {
				t.Parallel()
				x := newSequence(t, kind)
				x.allowTLS()
				x.startThree(autoTLS)
				x.waitFor("all members use TLS", x.readyWithTLS)
				voters := x.stayingVoters()
				node := x.podOf(voters[dead]).Spec.NodeName
				x.powerOff(node)
				if kind == localDisks { // its next Pod gets a certificate, and never presents it
					x.destroyNodes(node)
					x.runFor(2 * podQuarantine)
				}
				for _, secret := range stored[*corev1.Secret](x.world) {
					if !stays(secret.Name, voters[dead]) {
						x.user.deleteSecret(secret.Name)
					}
				}
				for range 20 * dead {
					x.turn()
					if x.countServing() < 2 {
						t.Fatalf("the operator has stopped one of the last two members: %s", x.summary())
					}
				}
				x.deletePod(voters[(dead+1)%3])
				x.runTurns(20)
				twoServe := func() bool { return x.countServing() == 2 }
				if _, ok := x.within(3*time.Minute, twoServe); !ok && strings.Contains(x.message(), "--replicas=0") {
					x.followPauseAdvice() // the second member has restarted with the old CAs
				}
				x.expectWithin(time.Minute, "two members serve", twoServe)
				x.writer.verify(x.world)
			})
		}
	}
}

// The operator needs a restart to get access, and the dead member leaves no room for one.
func TestAdviceRegainsAccessBesideADeadNode(t *testing.T) {
	for _, kind := range []storageKind{networkDisks, localDisks} {
		t.Run(string(kind), func(t *testing.T) {
			t.Parallel()
			x := newSequence(t, kind)
			x.allowTLS()
			x.startThree(autoTLS)
			x.waitFor("all members use TLS", x.readyWithTLS)
			node := x.podOf(x.follower()).Spec.NodeName
			x.powerOff(node)
			for _, secret := range stored[*corev1.Secret](x.world) {
				x.user.deleteSecret(secret.Name)
			}
			awaitAdvice := func(advice string) {
				x.expectWithin(repairBound, advice, func() bool { return strings.Contains(x.message(), advice) })
				if n := x.countServing(); n != 2 {
					t.Fatalf("%d members serve before the user acts", n)
				}
			}
			awaitAdvice("delete that Node")
			x.destroyNodes(node)
			x.addNode("node-d", "zone-d")
			if kind == localDisks {
				awaitAdvice("--replicas=0")
				x.followPauseAdvice()
				x.expectWithin(time.Minute, "two members serve", func() bool { return x.countServing() >= 2 })
			}
			x.expectWithin(repairBound, "three members serve", func() bool { return x.readyWithTLS() && x.threeServe() })
			x.writer.verify(x.world)
		})
	}
}

func (x *mixed) followPauseAdvice() {
	x.t.Helper()
	x.scale(0)
	x.expectWithin(time.Minute, "the cluster is paused", func() bool { return x.reason() == reasons.Paused })
	x.scale(3)
}

func TestClustersOfOtherShapesOutliveAllTheirSecrets(t *testing.T) {
	for name, begin := range map[string]func(*randomHistory){
		"five members": func(r *randomHistory) { r.create(5, ""); r.turnOn(r.set); r.awaitSpec() },
		"a spare":      func(r *randomHistory) { r.create(3, ""); r.turnOn(r.set); r.awaitSpec(); r.addSpare() },
		"a standby":    func(r *randomHistory) { r.createStandby(3) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := newRandomHistory(t, 1, features.Set{features.TLS})
			begin(r)
			for _, secret := range stored[*corev1.Secret](r.world) {
				if secret.Labels[v1alpha2.LabelCluster] != "" {
					r.user.deleteSecret(secret.Name)
				}
			}
			r.within(time.Minute, never)
			if r.cluster().Spec.Standby {
				r.promote()
			}
			r.awaitSpec()
			r.writer.verify(r.world)
		})
	}
}
