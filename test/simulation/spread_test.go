package simulation

import (
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

func (w *world) createWithNodeAffinity() {
	w.create(3, "")
	w.change(func(s *v1alpha2.EtcdClusterSpec) { s.Affinity = &corev1.Affinity{NodeAffinity: &corev1.NodeAffinity{}} })
}

// growAndExpectSpreading checks the Pods of the initial members, and those of members that join.
func (w *world) growAndExpectSpreading(want bool) {
	w.t.Helper()
	w.waitFor("the cluster is ready", w.ready)
	w.scale(5)
	w.waitFor("the cluster has grown", w.ready)
	for _, m := range w.members() {
		if got := w.podOf(m.Name).Spec.Affinity; (got.PodAntiAffinity != nil) != want {
			w.t.Errorf("%s has the affinity %v", m.Name, got)
		}
	}
}

func TestNewClusterWithANodeAffinitySpreadsItsMembers(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 1)
	w.createWithNodeAffinity()
	w.growAndExpectSpreading(true)
}

// The stored status has the token, but nothing about spreading.
func TestEarlierClusterWithANodeAffinityKeepsItsPods(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 1)
	w.createWithNodeAffinity()
	c := w.cluster()
	c.Status.ClusterToken = "of-an-earlier-operator"
	w.must(w.store.Status().Update(t.Context(), c))
	w.growAndExpectSpreading(false)
}
