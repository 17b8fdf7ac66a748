package schedule

import (
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kubetest"
)

// The PVC for the snapshots has lost its volume (phase Lost), and a snapshot that waits for it reports ClaimMissing. The PVC still
// exists, so the schedule must not try to create it in every reconcile.
func TestLostPVCDoesNotCauseEndlessWrites(t *testing.T) {
	w := newWorld(t, "* * * * *", withoutDestination)
	w.pass()
	pvc, err := w.pvc()
	kubetest.Must(t, err)
	pvc.Status.Phase = corev1.ClaimLost
	kubetest.Must(t, w.store.Status().Update(t.Context(), pvc))
	w.now = w.now.Add(time.Minute)
	w.pass()
	s := w.snapshots()[0]
	s.Status.Conditions = []metav1.Condition{
		{Type: v1alpha2.ConditionReady, Status: metav1.ConditionFalse, Reason: v1alpha2.ReasonClaimMissing},
	}
	kubetest.Must(t, w.store.Status().Update(t.Context(), &s))
	before := len(w.writes.Log)
	for range 50 {
		result, err := w.Reconcile(t.Context(), reconcile.Request{NamespacedName: nightly})
		kubetest.Must(t, err)
		w.now = w.now.Add(result.RequeueAfter)
	}
	if writes := w.writes.Log[before:]; len(writes) > 2+int(w.now.Sub(eight).Minutes()) { // the status records a skipped run each minute
		t.Errorf("%d writes in %s: %v; %s; events %v", len(writes), w.now.Sub(eight), writes[:4], w.conditions(), len(w.recorder.Events))
	}
}

func TestADeletedPVCIsNoticedBetweenTwoSnapshots(t *testing.T) {
	g, w := NewWithT(t), newWorld(t, "0 * * * *", withoutDestination)
	w.snapshotDuration = time.Minute
	w.run(65 * time.Minute)
	g.Expect(w.listSnapshots()).To(Equal("09:00C"))
	pvc, err := w.pvc()
	g.Expect(err).To(Succeed())
	g.Expect(w.store.Delete(t.Context(), pvc)).To(Succeed())
	w.run(30 * time.Minute)
	g.Expect(w.pvc()).Error().To(Succeed())
	g.Expect(w.verified).To(Equal([]string{"09:00:00"}), "one verification shows whether the new claim has the snapshot")
}

func TestAManualSnapshotDoesNotWaitForTheNextCheckOfADeletedPVC(t *testing.T) {
	g, w := NewWithT(t), newWorld(t, "0 * * * *", withoutDestination)
	w.run(time.Minute)
	pvc, err := w.pvc()
	g.Expect(err).To(Succeed())
	g.Expect(w.store.Delete(t.Context(), pvc)).To(Succeed())
	manual := &v1alpha2.EtcdSnapshot{Namespace: nightly.Namespace, Name: "now"}
	manual.Spec.ClusterRef = w.schedule().Spec.ClusterRef
	g.Expect(w.schedulesFor(t.Context(), manual)).To(BeEmpty())
	manual.Status.Conditions = []metav1.Condition{{Type: v1alpha2.ConditionReady, Reason: v1alpha2.ReasonClaimMissing}}
	g.Expect(w.schedulesFor(t.Context(), manual)).To(ConsistOf(reconcile.Request{NamespacedName: nightly}))
	w.pass()
	g.Expect(w.pvc()).Error().To(Succeed())
}
