package defrag

import (
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

// A volume without room for the copy fails every EtcdDefrag.
func TestPolicyDoesNotRetryAFailedDefragEveryHour(t *testing.T) {
	w := newWorld(t, v1alpha2.EtcdDefragPolicySpec{HistoryLimit: new(int32(100))})
	for range 24 {
		w.reconcile()
		w.end(v1alpha2.EtcdDefragPhaseFailed)
		w.now = w.now.Add(time.Hour)
	}
	if n := len(w.defrags()); n > 12 {
		t.Errorf("%d failed EtcdDefrags in a day", n)
	}
}

// The only record of a failure is the EtcdDefrag, and a short time to live would delete it within the hour.
func TestFailedDefragOfAPolicyIsKeptDespiteAShortTimeToLive(t *testing.T) {
	w := newWorld(t, v1alpha2.EtcdDefragPolicySpec{TTLSecondsAfterFinished: new(int32(60))})
	r := &Reconciler{Client: w.store, ObserveCluster: w.observe, Recorder: events.NewFakeRecorder(10), Now: func() time.Time { return w.now }}
	created := map[string]bool{}
	for range 49 {
		names, _ := w.reconcile()
		w.end(v1alpha2.EtcdDefragPhaseFailed)
		w.now = w.now.Add(time.Hour)
		for _, name := range names {
			created[name] = true
			key := types.NamespacedName{Namespace: "ns", Name: name}
			if _, err := r.Reconcile(t.Context(), reconcile.Request{NamespacedName: key}); err != nil {
				t.Fatal(err)
			}
		}
	}
	if len(created) != 3 {
		t.Errorf("%d attempts in two days, want one a day", len(created))
	}
	if left := len(w.defrags()); left != 1 {
		t.Errorf("%d EtcdDefrags are left, want the last one", left)
	}
}

// The policy deletes an ended EtcdDefrag, but a finalizer of another tool keeps it. The policy must not repeat the deletion in a fast loop.
func TestPolicyDoesNotDeleteAgainAndAgain(t *testing.T) {
	w := newWorld(t, v1alpha2.EtcdDefragPolicySpec{HistoryLimit: new(int32(0))})
	w.reconcile()
	o := w.defrags()[0]
	o.Finalizers = []string{"example.com/audit"}
	kubetest.Must(t, w.store.Update(t.Context(), &o))
	w.end(v1alpha2.EtcdDefragPhaseComplete)
	r := &PolicyReconciler{Client: w.store, ObserveCluster: w.observe, Now: func() time.Time { return w.now }}
	began := w.now
	for range 100 {
		result, err := r.Reconcile(t.Context(), reconcile.Request{Namespace: "ns", Name: "tidy"})
		if err != nil {
			t.Fatal(err)
		}
		w.now = w.now.Add(result.RequeueAfter)
	}
	if w.now.Sub(began) < time.Minute {
		t.Errorf("100 passes, each with a deletion, in %s", w.now.Sub(began))
	}
}

// A node is down from 1:00 to 12:00. The window of the policy ends at 3:00, so the defragmentation must not begin at noon: a member does
// not answer while it is defragmented.
func TestDefragOfAPolicyDoesNotBeginAfterItsWindow(t *testing.T) {
	w := newWorld(t, v1alpha2.EtcdDefragPolicySpec{Schedule: "0 2 * * *"})
	w.cluster.Members = append(w.cluster.Members, model.Member{Name: "b"})
	r := &Reconciler{Client: w.store, ObserveCluster: w.observe, Recorder: events.NewFakeRecorder(10), Now: func() time.Time { return w.now }}
	step := func() v1alpha2.EtcdDefragPhase {
		w.reconcile()
		name := types.NamespacedName{Namespace: "ns", Name: w.defrags()[0].Name}
		if _, err := r.Reconcile(t.Context(), reconcile.Request{NamespacedName: name}); err != nil {
			t.Fatal(err)
		}
		return w.defrags()[0].Status.Phase
	}
	step()
	w.now, w.cluster.Members[1].Health = two.Add(10*time.Hour), model.Serves
	if phase := step(); phase == v1alpha2.EtcdDefragPhaseRunning {
		t.Error("members are defragmented at noon")
	}
}

// A user deletes an unfinished EtcdDefrag, which a finalizer of another tool keeps. It never ends, so the policy must not wait for it.
func TestDeletedDefragDoesNotBlockItsPolicy(t *testing.T) {
	w := newWorld(t, v1alpha2.EtcdDefragPolicySpec{})
	w.reconcile()
	o := w.defrags()[0]
	o.Finalizers = []string{"example.com/audit"}
	kubetest.Must(t, w.store.Update(t.Context(), &o))
	kubetest.Must(t, w.store.Delete(t.Context(), &o))
	w.now = two.Add(48 * time.Hour)
	if names, _ := w.reconcile(); len(names) < 2 {
		t.Errorf("no other EtcdDefrag in two days: %v", names)
	}
}

// A ResourceQuota for objects is full, or an admission policy denies EtcdDefrags.
func TestPolicyReportsARefusedDefrag(t *testing.T) {
	w := newWorld(t, v1alpha2.EtcdDefragPolicySpec{})
	w.cluster.Members[0].DBSize = 150 << 20
	w.expect("little free space", v1alpha2.ReasonNothingToReclaim)
	w.fragment()
	w.store = kubetest.Refuse[*v1alpha2.EtcdDefrag](w.store, kubetest.Create, kubetest.Forbidden("etcddefrags", "exceeded quota"))
	w.expect("much free space, but the creation is refused", v1alpha2.ReasonDefragFailed)
}
