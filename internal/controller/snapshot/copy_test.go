package snapshot

import (
	"testing"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/kubetest"
)

// copySchedule restores a schedule of another namespace, with the destination of the snapshot.
func (w *world) copySchedule() {
	s := &v1alpha2.EtcdSnapshotSchedule{}
	s.Namespace, s.Name, s.Spec.ClusterRef.Name, s.Spec.Destination = "prod", "nightly", "demo", w.snapshot().Spec.Destination
	identity.RecordScheduleOrigin(s)
	s.Namespace = "ns"
	kubetest.Must(w.t, w.store.Create(w.t.Context(), s))
}

func TestCopyOnlyReadsSnapshotsInThePrefixOfItsOriginal(t *testing.T) {
	w := newWorld(t, nil)
	w.copySchedule()
	w.settle()
	w.expectStatus(v1alpha2.SnapshotFailed, "PrefixOfOriginal", `"prod"`)
	if jobs := w.jobs(); len(jobs) > 0 {
		t.Errorf("got the Jobs %v", jobs)
	}

	w = copiedWorld(t, nil)
	w.copySchedule()
	w.adopt(noon)
}
