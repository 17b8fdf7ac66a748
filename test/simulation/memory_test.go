package simulation

import (
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
)

// The settings change again while the Pod of a new member in memory still has its scheduling gate. That Pod can never restart. So the
// operator has to create it again before it starts, or has to replace the member afterwards.
func TestSettingsChangeBeforeAMemberInMemoryStarts(t *testing.T) {
	for name, tc := range map[string]struct {
		ungated bool
		created int // members, including the three initial ones
	}{
		"the Pod keeps its gate":      {false, 6},
		"the gate is removed by hand": {true, 7},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, 1)
			w.createAndSettle(3, v1alpha2.StorageMediumMemory)
			w.setPullSecret("first")
			pod := w.awaitGatedPod()
			w.setPullSecret("second")
			w.syncCache()
			w.reconcile(t.Context(), w.clusterReconciler, demo)
			m := &v1alpha2.EtcdMember{}
			if w.must(w.store.Get(t.Context(), client.ObjectKeyFromObject(pod), m)); m.Spec.Start == 0 {
				t.Fatalf("the new member has not got the second settings: %s", w.message())
			}
			if tc.ungated {
				pod.Spec.SchedulingGates = nil
				w.must(w.store.Update(t.Context(), pod))
			}
			w.waitFor("the rollout is complete", w.ready)
			for _, m := range w.members() {
				if w.must(w.store.Get(t.Context(), client.ObjectKeyFromObject(&m), pod)); pod.Spec.ImagePullSecrets[0].Name != "second" {
					t.Errorf("%s runs with %v", m.Name, pod.Spec.ImagePullSecrets)
				}
			}
			if n := len(w.watchdog.memberUIDs); n != tc.created {
				t.Errorf("%d members were created, want %d", n, tc.created)
			}
			w.verify()
		})
	}
}

// The stored EtcdMember of an in-memory member may have settings that its Pod never got. These must not be recorded as the
// ones to roll back to.
func TestSettingsThatNeverRanInMemoryAreRolledBack(t *testing.T) {
	w := newWorld(t, 1)
	w.createAndSettle(1, v1alpha2.StorageMediumMemory)
	w.kubelet.crashingVersion = "3.6.17"
	w.setVersion("3.6.17")
	m := &w.members()[0]
	intent.UpdateForRestart(w.cluster(), m, m.Spec.PeerURL, false)
	w.must(w.store.Update(t.Context(), m))
	w.syncCache()
	w.waitFor("the rollout has failed", func() bool { return w.reason() == "RolloutFailed" })
	w.verify()
}

// The CA and the certificates of the peers are deleted. With new certificates the members would reject each other until they restart, which
// they cannot do.
func TestMembersInMemoryServeWithoutTheirSecrets(t *testing.T) {
	w := newWorld(t, 1)
	w.simulateTLS()
	w.create(3, v1alpha2.StorageMediumMemory)
	w.change(func(s *v1alpha2.EtcdClusterSpec) {
		s.TLS = &v1alpha2.EtcdClusterTLS{Peer: &v1alpha2.PeerTLS{Auto: &v1alpha2.PeerAutoTLS{}}}
	})
	w.waitFor("all members use TLS", w.readyWithTLS)
	u, ca := newUser(w), w.secret(identity.CASecretName(demo.Name, identity.PeerPlane))
	u.deleteSecret(ca.Name)
	for _, m := range w.members() {
		u.deleteSecret(identity.LeafName(m.Name, identity.PeerPlane))
	}
	for range 200 {
		if w.turn(); w.countServing() < 3 {
			t.Fatalf("%d of 3 members serve", w.countServing())
		}
	}
	u.deleteSecret(ca.Name)
	ca.ResourceVersion = ""
	w.must(w.store.Create(t.Context(), ca))
	w.waitFor("the restored CA repairs the cluster", w.readyWithTLS)
	w.verify()
}

// awaitGatedPod returns the next Pod with a scheduling gate, in the turn in which the operator has created it.
func (w *world) awaitGatedPod() *corev1.Pod {
	w.t.Helper()
	var pods corev1.PodList
	at := -1
	w.waitFor("a Pod has a scheduling gate", func() bool {
		w.must(w.store.List(w.t.Context(), &pods))
		at = slices.IndexFunc(pods.Items, func(p corev1.Pod) bool { return len(p.Spec.SchedulingGates) > 0 })
		return at >= 0
	})
	return &pods.Items[at]
}
