package schedule

import (
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kubetest"
)

// withoutDestination leaves out spec.destination, so the operator creates the PersistentVolumeClaim nightly-snapshots for the snapshots.
func withoutDestination(spec *v1alpha2.EtcdSnapshotScheduleSpec) {
	spec.Destination, spec.Retention = v1alpha2.SnapshotLocation{}, keepLast(3)
}

func (w *world) pvc() (*corev1.PersistentVolumeClaim, error) {
	pvc := &corev1.PersistentVolumeClaim{}
	return pvc, w.store.Get(w.t.Context(), types.NamespacedName{Namespace: "ns", Name: "nightly-snapshots"}, pvc)
}

func (w *world) growDatabase(size string) {
	w.t.Helper()
	var cluster v1alpha2.EtcdCluster
	kubetest.Must(w.t, w.store.Get(w.t.Context(), types.NamespacedName{Namespace: "ns", Name: "demo"}, &cluster))
	cluster.Status.DBSize = new(resource.MustParse(size))
	kubetest.Must(w.t, w.store.Status().Update(w.t.Context(), &cluster))
}

// TestScheduleWithoutADestinationGetsAPVC also checks that the PVC outlives the schedule, and grows with the database.
// Its size is twice the room for the three kept snapshots and one more, in whole GiB: 4Gi for a database of 400Mi, and 16Gi for 2Gi.
func TestScheduleWithoutADestinationGetsAPVC(t *testing.T) {
	w := newWorld(t, "* * * * *", withoutDestination)
	w.growDatabase("400Mi")
	w.pass()
	pvc, err := w.pvc()
	kubetest.Must(t, err)
	if size := pvc.Spec.Resources.Requests.Storage().String(); size != "4Gi" || len(pvc.OwnerReferences) > 0 {
		t.Errorf("the claim has the size %s and the owners %v, want 4Gi and no owner", size, pvc.OwnerReferences)
	}
	if got := w.conditions(); got != "Ready=True(NoSnapshotYet)" {
		t.Errorf("got %s", got)
	}
	w.run(time.Minute)
	if s := w.snapshots(); len(s) != 1 || s[0].Spec.Destination.PVC.ClaimName != pvc.Name {
		t.Fatalf("got %+v", s)
	}
	w.growDatabase("2Gi")
	w.run(time.Minute)
	if pvc, err = w.pvc(); err != nil || pvc.Spec.Resources.Requests.Storage().String() != "16Gi" {
		t.Errorf("the claim has %+v, %v", pvc.Spec.Resources, err)
	}
}

func TestScheduleReportsARefusedPVC(t *testing.T) {
	w := newWorld(t, "* * * * *", withoutDestination)
	allowed := w.Client
	quota := kubetest.Forbidden("persistentvolumeclaims", "exceeded quota")
	w.Client = kubetest.Refuse[*corev1.PersistentVolumeClaim](allowed, kubetest.Create, quota)
	for range 2 {
		if _, err := w.Reconcile(t.Context(), reconcile.Request{NamespacedName: nightly}); err != nil {
			t.Fatal(err)
		}
	}
	if got := w.conditions(); !strings.HasPrefix(got, "Ready=False(SnapshotRefused)") {
		t.Errorf("got %s", got)
	}
	w.Client = allowed
	w.run(2 * time.Minute)
	if _, err := w.pvc(); err != nil || len(w.snapshots()) == 0 {
		t.Errorf("no snapshot after the quota was raised: %v", err)
	}
}

// A GitOps tool creates the schedule before its cluster.
func TestPVCIsCreatedAsSoonAsThereIsACluster(t *testing.T) {
	w := newWorld(t, "@yearly", withoutDestination)
	cluster := &v1alpha2.EtcdCluster{Namespace: "ns", Name: "demo"}
	kubetest.Must(t, w.store.Delete(t.Context(), cluster))
	w.pass()
	w.create(&v1alpha2.EtcdCluster{ObjectMeta: cluster.ObjectMeta})
	w.pass()
	if _, err := w.pvc(); err != nil {
		t.Error(err)
	}
}
