package simulation

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/test/features"
)

func noTLS() *v1alpha2.EtcdClusterTLS { return &v1alpha2.EtcdClusterTLS{PlaintextPeers: true} }

// choosePlaintext turns TLS off in the new clusters of a world that does not simulate it. Nothing would issue their certificates.
func (w *world) choosePlaintext(o client.Object) {
	if c, isCluster := o.(*v1alpha2.EtcdCluster); isCluster && w.tls == nil && c.Spec.TLS == nil {
		c.Spec.TLS = noTLS()
	}
}

// forgetPeerDefault gives the cluster the spec and the status of one that was created without TLS between members.
func (w *world) forgetPeerDefault() {
	w.change(func(s *clusterSpec) {
		if s.TLS != nil && *s.TLS == *noTLS() {
			s.TLS = nil
		}
	})
	c := w.cluster()
	c.Status.PeerTLSByDefault = false
	w.must(w.store.Status().Update(w.t.Context(), c))
	w.syncCache()
}

func (w *world) createWithPlaintextPeers(replicas int32) {
	w.create(replicas, "")
	w.change(func(s *clusterSpec) { s.TLS = noTLS() })
	w.waitFor("the cluster is ready", w.ready)
}

// newPeerWorld starts three members with these TLS settings.
func newPeerWorld(t *testing.T, seed int, tls *v1alpha2.EtcdClusterTLS) *mixed {
	x := newMixed(t, seed, networkDisks)
	x.allowTLS()
	x.create(3, "")
	x.change(func(s *clusterSpec) { s.TLS = tls.DeepCopy() })
	x.awaitSteadyState()
	return x
}

// requirePeers checks after every turn from now on whether the Pods demand certificates from their peers.
func (x *mixed) requirePeers(secured bool) {
	usual := x.eachTurn
	x.eachTurn = func() {
		usual()
		for _, m := range x.members() {
			for _, pod := range stored[*corev1.Pod](x.world) {
				if pod.Name == m.Name && memberpod.AcceptsAnyPeer(pod) == secured {
					x.t.Fatalf("%s accepts any peer: %t", pod.Name, secured)
				}
			}
		}
	}
}

func (w *world) podUIDs() (all []string) {
	for _, pod := range stored[*corev1.Pod](w) {
		all = append(all, string(pod.UID))
	}
	slices.Sort(all)
	return all
}

func (x *mixed) requireNoRestart(during func()) {
	x.t.Helper()
	before := x.podUIDs()
	during()
	x.awaitSteadyState()
	if after := x.podUIDs(); !slices.Equal(before, after) {
		x.t.Errorf("the Pods have changed from %v to %v", before, after)
	}
}

func TestNewMembersNeverAcceptPeersWithoutCertificates(t *testing.T) {
	for _, origin := range []features.Name{features.New, features.Restored, features.Standby} {
		t.Run(string(origin), func(t *testing.T) {
			t.Parallel()
			r := newRandomHistory(t, 1, features.Set{origin})
			r.allowTLS()
			r.requirePeers(true)
			r.begin(origin, 3, func([]event) {})
			if c := r.cluster(); c.Spec.TLS != nil || r.countServing() != 3 {
				t.Errorf("%d members serve, with spec.tls %+v", r.countServing(), c.Spec.TLS)
			}
			r.verifyAccess()
		})
	}
}

func TestExistingClusterKeepsItsPlaintextPeers(t *testing.T) {
	t.Parallel()
	x := newPeerWorld(t, 1, noTLS())
	x.requirePeers(false)
	x.requireNoRestart(x.forgetPeerDefault)
	x.requireNoRestart(x.loseStatus)
	x.scale(4)
	x.awaitSteadyState()
}

func (w *world) loseStatus() {
	c := w.cluster()
	c.Status = v1alpha2.EtcdClusterStatus{}
	w.must(w.store.Status().Update(w.t.Context(), c))
}

func TestPeerTLSOutlivesTheStatus(t *testing.T) {
	for name, tls := range map[string]*v1alpha2.EtcdClusterTLS{"no spec.tls": nil, "only tls.client": {Client: ownCAs.Client}} {
		for seed := range 4 {
			t.Run(fmt.Sprint(name, " ", seed), func(t *testing.T) {
				t.Parallel()
				x := newPeerWorld(t, seed, tls)
				x.requirePeers(true)
				x.requireNoRestart(x.loseStatus)
				x.scale(0)
				x.awaitSteadyState()
				x.loseStatus()
				x.scale(3)
				x.awaitSteadyState()
				x.verify()
			})
		}
	}
}

func TestRemovingTLSPeerKeepsTLS(t *testing.T) {
	t.Parallel()
	removePeer := func(s *clusterSpec) { s.TLS.Peer = nil }
	x := newPeerWorld(t, 1, ownCAs)
	x.forgetPeerDefault()
	x.requirePeers(true)
	x.requireNoRestart(func() { x.change(removePeer) })

	x = newPeerWorld(t, 1, theirCAs)
	x.forgetPeerDefault()
	x.requirePeers(true)
	x.change(removePeer)
	x.awaitSteadyState()
	if x.secret(identity.CASecretName(demo.Name, identity.PeerPlane)) == nil || !x.readyWithTLS() {
		t.Errorf("the operator's CA has not replaced the user's: %+v", x.status().TLS.Peer)
	}
}

func TestSwitchOffOfAnOlderOperatorFinishes(t *testing.T) {
	t.Parallel()
	x := newPeerWorld(t, 1, nil)
	x.change(func(s *clusterSpec) { s.TLS = noTLS() })
	x.waitFor("the switch-off has begun", func() bool { return intent.StageOf(x.cluster(), identity.PeerPlane) == v1alpha2.TLSPrepared })
	x.forgetPeerDefault()
	x.expectWithin(repairBound, "TLS is off", func() bool { return x.ready() && x.status().TLS == nil })
	x.verify()
}

func TestRemovingPlaintextPeersTurnsTLSOn(t *testing.T) {
	t.Parallel()
	x := newPeerWorld(t, 1, noTLS())
	x.forgetPeerDefault()
	x.requireNoRestart(func() { x.change(func(s *clusterSpec) { s.TLS = noTLS() }) })
	x.change(func(s *clusterSpec) { s.TLS = nil })
	x.awaitSteadyState()
	x.requirePeers(true)
	x.verify()
}

func TestNewClusterWaitsWhileAQuotaRefusesItsCertificates(t *testing.T) {
	for allowed := range 4 {
		t.Run(fmt.Sprint(allowed, " Secrets"), func(t *testing.T) {
			t.Parallel()
			x := newMixed(t, 1, networkDisks)
			x.allowTLS()
			limit := len(stored[*corev1.Secret](x.world)) + allowed
			x.validate = func(o client.Object) error {
				if _, isSecret := o.(*corev1.Secret); isSecret && len(stored[*corev1.Secret](x.world)) >= limit {
					return apierrors.NewForbidden(corev1.Resource("secrets"), o.GetName(), errors.New("exceeded quota"))
				}
				return nil
			}
			x.create(3, "")
			x.within(time.Minute, never)
			message := x.conditionOf(v1alpha2.ConditionTLSReady).Message
			if len(x.members()) > 0 || !strings.Contains(message, "exceeded quota") || !strings.Contains(message, "spec.tls.plaintextPeers") {
				t.Fatalf("%d members exist, and TLSReady says: %s", len(x.members()), message)
			}
			x.change(func(s *clusterSpec) { s.TLS = noTLS() })
			x.awaitSteadyState()
		})
	}
}
