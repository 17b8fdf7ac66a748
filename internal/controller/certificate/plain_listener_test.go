package certificate

import (
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/kubetest"
)

// No handshake shows whether a peer that listens without TLS is alive. Members that do not respond get their certificates last.
func TestAReadyPeerThatListensWithoutTLSIsRenewedBeforeADeadOne(t *testing.T) {
	t.Parallel()
	for dead := range 3 {
		expectRenewedLast(t, dead)
	}
}

func expectRenewedLast(t *testing.T, index int) {
	w := newWorld(t, v1alpha2.EtcdClusterTLS{PlaintextPeers: true})
	w.startMembers()
	w.change(func(c *v1alpha2.EtcdCluster) {
		c.Spec.TLS = &v1alpha2.EtcdClusterTLS{Peer: autoTLS(90*day, 900*day).Peer}
	})
	w.settle()
	for w.restartOutdated() { // all members get certificates, and still listen without TLS
	}
	dead, alive := w.memberNames()[index], slices.Delete(w.memberNames(), index, index+1)
	for _, name := range alive {
		pod := kubetest.MustGet[corev1.Pod](t, w.store, client.ObjectKey{Namespace: demo.Namespace, Name: name})
		pod.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}}
		kubetest.Must(t, w.store.Status().Update(t.Context(), pod))
	}

	serialOf := func(name string) string {
		return certificateID(w.certificateIn(identity.LeafName(name, identity.PeerPlane)).material.Leaf())
	}
	before := map[string]string{}
	for _, name := range w.memberNames() {
		before[name] = serialOf(name)
	}
	isRenewed := func(name string) bool { return serialOf(name) != before[name] }
	w.afterWrite = func() {
		if isRenewed(dead) && (!isRenewed(alive[0]) || !isRenewed(alive[1])) {
			t.Fatalf("the dead member %s is renewed before a ready one", dead)
		}
	}
	w.clock.Step(80 * day)
	w.settle()
	if !isRenewed(dead) {
		t.Errorf("%s is not renewed", dead)
	}
}
