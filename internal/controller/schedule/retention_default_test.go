package schedule

import (
	"testing"
	"time"

	. "github.com/onsi/gomega"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kubetest"
)

func withoutSettings(spec *v1alpha2.EtcdSnapshotScheduleSpec) {
	spec.Destination, spec.Retention = v1alpha2.SnapshotLocation{}, nil
}

// takeRuns lets a schedule that runs every minute complete n snapshots.
func (w *world) takeRuns(n int) {
	w.t.Helper()
	for range n {
		w.skipTo(w.now.Truncate(time.Minute).Add(time.Minute).Sub(eight))
	}
}

func (w *world) setStatus(status v1alpha2.EtcdSnapshotScheduleStatus) {
	w.t.Helper()
	s := w.schedule()
	s.Status = status
	kubetest.Must(w.t, w.store.Status().Update(w.t.Context(), s))
}

// recreate replaces the schedule with one that has no status, destination or retention.
func (w *world) recreate(labels map[string]string) {
	w.t.Helper()
	old := w.schedule()
	kubetest.Must(w.t, w.store.Delete(w.t.Context(), old))
	withoutSettings(&old.Spec)
	w.create(&v1alpha2.EtcdSnapshotSchedule{Spec: old.Spec,
		Namespace: old.Namespace, Name: old.Name, Labels: labels, CreationTimestamp: metav1.NewTime(w.now), Generation: 1})
}

func TestANewScheduleWithoutSettingsKeepsTen(t *testing.T) {
	g, w := NewWithT(t), newWorld(t, "* * * * *", withoutSettings)
	w.serveRevision("a", 2)
	w.skipTo(0)
	w.takeRuns(11)
	g.Expect(w.deleted).To(Equal([]string{"08:00", "08:01"}))
	g.Expect(w.schedule().Status.DefaultKeepLast).To(BeEquivalentTo(10))
	w.recreate(nil)
	w.takeRuns(1)
	g.Expect(w.snapshots()).To(HaveLen(10))
}

func TestAnExistingScheduleLosesNoSnapshot(t *testing.T) {
	existing := v1alpha2.EtcdSnapshotScheduleStatus{ObservedGeneration: 1}
	keepMany := func(spec *v1alpha2.EtcdSnapshotScheduleSpec) { spec.Retention = keepLast(30) }
	for name, history := range map[string]func(*world){
		"it has not run yet": func(w *world) { w.setStatus(existing) },
		"its status is lost": func(w *world) {
			w.setStatus(existing)
			w.takeRuns(1)
			w.setStatus(v1alpha2.EtcdSnapshotScheduleStatus{ObservedGeneration: -1})
		},
		"Velero restores it without its snapshots": func(w *world) { w.recreate(map[string]string{"velero.io/restore-name": "r"}) },
		"its snapshots are restored after it": func(w *world) {
			w.takeRuns(1)
			old := buildSnapshot(w.schedule(), eight.Add(-time.Hour))
			w.create(old)
			w.finish(old)
		},
		"its predecessor had a retention": func(w *world) {
			w.change(keepMany)
			w.takeRuns(1)
			w.recreate(nil)
		},
		"its retention is removed": func(w *world) {
			w.takeRuns(1)
			w.change(keepMany)
			w.takeRuns(1)
			w.change(withoutSettings)
		},
		"it has a destination": func(w *world) {
			w.change(func(spec *v1alpha2.EtcdSnapshotScheduleSpec) {
				spec.Destination.PVC = &v1alpha2.PVCLocation{ClaimName: "backup"}
			})
		},
	} {
		t.Run(name, func(t *testing.T) {
			g, w := NewWithT(t), newWorld(t, "* * * * *", withoutSettings)
			history(w)
			w.takeRuns(12)
			g.Expect(w.deleted).To(BeEmpty())
			g.Expect(len(w.snapshots())).To(BeNumerically(">=", 12))
			g.Expect(w.schedule().Status.DefaultKeepLast).To(BeZero())
		})
	}
}

func TestPVCGrowsWithItsSnapshots(t *testing.T) {
	for name, isKept := range map[string]bool{"the schedule keeps all": false, "users keep them": true} {
		t.Run(name, func(t *testing.T) {
			g, w := NewWithT(t), newWorld(t, "* * * * *", withoutSettings)
			if !isKept {
				w.setStatus(v1alpha2.EtcdSnapshotScheduleStatus{ObservedGeneration: 1})
			}
			w.growDatabase("1Gi")
			w.snapshotBytes = 1 << 30
			for n := int64(1); n <= 25; n++ {
				w.takeRuns(1)
				pvc, err := w.pvc()
				kubetest.Must(t, err)
				g.Expect(pvc.Spec.Resources.Requests.Storage().Value()).To(BeNumerically(">", (n+1)<<30), "with %d snapshots", n)
				if newest := w.snapshots()[n-1]; isKept {
					newest.Labels = nil
					kubetest.Must(t, w.store.Update(t.Context(), &newest))
				}
			}
		})
	}
}
