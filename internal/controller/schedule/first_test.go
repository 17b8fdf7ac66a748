package schedule

import (
	"testing"
	"time"

	. "github.com/onsi/gomega"
	"github.com/prometheus/client_golang/prometheus"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/storage"
)

// serveRevision makes the cluster available with an ID and a revision. Later snapshots have them.
func (w *world) serveRevision(id string, revision int64) {
	w.t.Helper()
	c := kubetest.MustGet[v1alpha2.EtcdCluster](w.t, w.store, types.NamespacedName{Namespace: "ns", Name: "demo"})
	c.Status.ClusterID, c.Status.HighestRevision = id, revision
	c.Status.Conditions = []metav1.Condition{{Type: v1alpha2.ConditionAvailable, Status: metav1.ConditionTrue}}
	kubetest.Must(w.t, w.store.Status().Update(w.t.Context(), c))
	w.clusterID, w.revision = id, revision-1
}

// skipTo lets the controllers work for ten seconds, from the given time after eight o'clock.
func (w *world) skipTo(after time.Duration) {
	w.t.Helper()
	w.now = eight.Add(after)
	w.run(10 * time.Second)
}

func TestFirstSnapshotIsTakenOnceTheClusterHasData(t *testing.T) {
	g, w := NewWithT(t), newWorld(t, "@every 6h", withoutDestination)
	w.skipTo(0)
	w.serveRevision("a", 1)
	w.skipTo(time.Minute)
	g.Expect(w.created).To(BeEmpty())

	w.serveRevision("a", 2)
	w.skipTo(2 * time.Minute)
	g.Expect(w.conditions()).To(Equal("Ready=True(SnapshotComplete)"))
	g.Expect(w.snapshots()[0].Labels).To(HaveKey(v1alpha2.LabelSchedule), "the label queues it for a concurrency slot")
	w.skipTo(time.Hour)
	w.skipTo(6 * time.Hour)
	g.Expect(w.created).To(Equal([]string{"08:02:00", "14:00:00"}))
	g.Expect(w.schedule().Status.Missed).To(BeZero())
}

func TestASnapshotOfTheEmptyClusterDoesNotReplaceTheFirstOne(t *testing.T) {
	w := newWorld(t, "@every 6h", nil)
	w.serveRevision("a", 1)
	w.skipTo(6 * time.Hour)
	w.serveRevision("a", 2)
	w.skipTo(7 * time.Hour)
	NewWithT(t).Expect(w.listSnapshots()).To(Equal("14:00C 15:00C"))
}

func TestAWrongFirstSnapshotIsTakenAgain(t *testing.T) {
	w := newWorld(t, "@every 6h", nil)
	w.serveRevision("a", 2)
	w.skipTo(0)
	first := w.snapshots()[0]
	storage.SetDataRecord(&first, storage.DataRecord{Trust: v1alpha2.TrustGivenUp})
	kubetest.Must(t, w.store.Update(t.Context(), &first))
	w.skipTo(time.Minute)
	w.skipTo(time.Hour)
	w.skipTo(2 * time.Hour)
	NewWithT(t).Expect(w.listSnapshots()).To(Equal("08:00C 09:00C"))
}

func TestASuspendedScheduleTakesNoFirstSnapshot(t *testing.T) {
	g, w := NewWithT(t), newWorld(t, "@every 6h", func(spec *v1alpha2.EtcdSnapshotScheduleSpec) { spec.Suspend = true })
	w.serveRevision("a", 2)
	w.skipTo(0)
	g.Expect(w.created).To(BeEmpty())
	w.change(func(spec *v1alpha2.EtcdSnapshotScheduleSpec) { spec.Suspend = false })
	w.skipTo(time.Minute)
	g.Expect(w.created).To(Equal([]string{"08:01:00"}))
}

func TestAFailedFirstSnapshotIsOverdueAndRetried(t *testing.T) {
	g, w := NewWithT(t), newWorld(t, "@yearly", nil)
	w.fails = func(due time.Time) bool { return due.Equal(eight) }
	w.serveRevision("a", 2)
	w.skipTo(0)
	w.skipTo(10 * time.Minute)
	g.Expect(w.listSnapshots()).To(Equal("08:00F"))
	g.Expect(successDue(t, w.registry)).To(BeTemporally("==", eight))
	w.skipTo(20 * time.Minute)
	g.Expect(w.listSnapshots()).To(Equal("08:00F 08:20C"))
	g.Expect(successDue(t, w.registry).Year()).To(Equal(eight.Year() + 1))
}

// successDue returns the metric from which the alert EtcdSnapshotOverdue counts.
func successDue(t *testing.T, registry *prometheus.Registry) time.Time {
	t.Helper()
	families, err := registry.Gather()
	kubetest.Must(t, err)
	for _, family := range families {
		if family.GetName() == "etcd_operator_snapshot_schedule_success_due_timestamp_seconds" {
			return time.Unix(int64(family.GetMetric()[0].GetGauge().GetValue()), 0).UTC()
		}
	}
	return time.Time{}
}

func TestFirstSnapshotOfARecreatedClusterExpiresNothing(t *testing.T) {
	for name, retention := range map[string]*v1alpha2.SnapshotRetention{
		"keepLast": keepLast(2), "keepFor": {KeepFor: &metav1.Duration{Duration: 90 * time.Minute}},
	} {
		t.Run(name, func(t *testing.T) {
			g, w := NewWithT(t), newWorld(t, "0 8-10 * * *", func(spec *v1alpha2.EtcdSnapshotScheduleSpec) { spec.Retention = retention })
			w.serveRevision("a", 2)
			for hours := range 3 {
				w.skipTo(time.Duration(hours) * time.Hour)
			}
			g.Expect(w.listSnapshots()).To(Equal("09:00C 10:00C"))

			w.serveRevision("b", 1)
			w.skipTo(5 * time.Hour)
			g.Expect(w.schedule().Status.LastSuccessfulSnapshot).To(Equal("nightly-20260301-100000"))
			w.serveRevision("b", 2)
			w.skipTo(6 * time.Hour)
			g.Expect(w.listSnapshots()).To(Equal("09:00C 10:00C 14:00C"))
		})
	}
}
