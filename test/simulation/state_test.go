package simulation

import (
	"context"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// createAndSettle creates a cluster with n members, and waits until it is ready and its status records the settings of all members.
func (w *world) createAndSettle(n int32, medium v1alpha2.StorageMedium) {
	w.t.Helper()
	running(n, medium)(w)
	w.waitFor("the settings of all members are recorded", func() bool { return w.cluster().Status.Template != nil && w.ready() })
}

// countServing returns the number of ready processes.
func (w *world) countServing() (n int) {
	for _, p := range w.kubelet.processes {
		if p.Exited() == nil && p.Ready() {
			n++
		}
	}
	return n
}

func (w *world) members() []v1alpha2.EtcdMember {
	w.t.Helper()
	var members v1alpha2.EtcdMemberList
	w.must(w.store.List(context.Background(), &members))
	return members.Items
}

func (w *world) countPods() int {
	w.t.Helper()
	var pods corev1.PodList
	w.must(w.store.List(context.Background(), &pods))
	return len(pods.Items)
}

// podByUID returns a Pod that must not be changed, or an empty one.
func (w *world) podByUID(uid types.UID) *corev1.Pod {
	for _, pod := range stored[*corev1.Pod](w) {
		if pod.UID == uid {
			return pod
		}
	}
	return &corev1.Pod{}
}

// anotherMember returns a running member other than m.
func (w *world) anotherMember(m string) string {
	w.t.Helper()
	for _, p := range w.kubelet.processes {
		if name := w.podByUID(p.pod).Name; name != m {
			return name
		}
	}
	w.t.Fatalf("no member runs except %s", m)
	return ""
}

func (w *world) readyCondition() metav1.Condition {
	w.t.Helper()
	if c := meta.FindStatusCondition(w.cluster().Status.Conditions, v1alpha2.ConditionReady); c != nil {
		return *c
	}
	return metav1.Condition{}
}

func (w *world) reason() string  { return w.readyCondition().Reason }
func (w *world) message() string { return w.readyCondition().Message }

// requestOneRestart gives new settings to one member. It is not restarted yet, because the controller for members does not run.
func (w *world) requestOneRestart() *v1alpha2.EtcdMember {
	w.t.Helper()
	w.setPullSecret("registry")
	for {
		w.clock.Step(300 * time.Millisecond)
		w.reconcile(w.t.Context(), w.clusterReconciler, demo)
		w.syncCache()
		for _, m := range w.members() {
			pod := &corev1.Pod{}
			if w.must(w.store.Get(w.t.Context(), client.ObjectKeyFromObject(&m), pod)); resource.IsStale(&m, pod) {
				return &m
			}
		}
	}
}

// requireServing runs 400 turns of the simulation, and fails the test if fewer than the given number of members serve after any of them.
func (w *world) requireServing(serving int) {
	w.t.Helper()
	for range 400 {
		w.turn()
		if w.countServing() < serving {
			w.t.Fatalf("%d members serve: %s: %s", w.countServing(), w.reason(), w.message())
		}
	}
}

// status returns the status of the cluster, which must not be changed.
func (w *world) status() *v1alpha2.EtcdClusterStatus {
	return &stored[*v1alpha2.EtcdCluster](w)[0].Status
}
