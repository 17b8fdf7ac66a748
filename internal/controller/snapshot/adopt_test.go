package snapshot

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// copiedWorld completes a snapshot at noon. It returns a world with a copy of the EtcdSnapshot a day later, whose cluster has not formed.
func copiedWorld(t *testing.T, change func(*v1alpha2.EtcdSnapshot)) *world {
	t.Helper()
	withPVC := func(w *world) *world {
		kubetest.Must(t, w.store.Create(t.Context(), &corev1.PersistentVolumeClaim{Namespace: "ns", Name: "disk"}))
		return w
	}
	first := withPVC(newWorld(t, change))
	first.settle()
	first.endAgent("now-1", successReport())
	first.settle()
	original := first.snapshot()
	w := withPVC(newWorld(t, func(s *v1alpha2.EtcdSnapshot) {
		s.UID, s.Annotations, s.Spec = "s2", original.Annotations, original.Spec
	}))
	c := &v1alpha2.EtcdCluster{}
	w.change(c, "demo", func() { c.Status.ClusterID = "" })
	w.clock.Step(24 * time.Hour)
	return w
}

// adoptingJob returns the only Job, which must adopt the stored snapshot.
func (w *world) adoptingJob() string {
	w.t.Helper()
	w.settle()
	w.expectStatus(v1alpha2.SnapshotStarted, "Saving", "adopting")
	job := w.jobs()[0]
	if _, given := w.taskOf(job); !given.Adopt {
		w.t.Fatalf("the agent takes a new snapshot: %+v", given)
	}
	return job
}

// adopt lets the agent find a file that was written an hour after noon, and checks the time in the status.
func (w *world) adopt(want time.Time) {
	w.t.Helper()
	report := successReport()
	report.StoredAt = noon.Add(time.Hour)
	w.endAgent(w.adoptingJob(), report)
	w.settle()
	w.expectStatus(v1alpha2.SnapshotComplete, "Complete", "adopted")
	if got := w.snapshot().Status.CompletedAt; !got.Time.Equal(want) {
		w.t.Errorf("completedAt is %s, want %s", got, want)
	}
}

func TestCopyAdoptsItsDataAndOwnsItOnlyOnAPVC(t *testing.T) {
	for owner, change := range map[string]func(*v1alpha2.EtcdSnapshot){
		"s2": nil, // the object in S3 has the UID s1, so it stays
		"s1": func(s *v1alpha2.EtcdSnapshot) {
			s.Spec.Destination = v1alpha2.SnapshotLocation{PVC: &v1alpha2.PVCLocation{ClaimName: "disk"}}
		},
	} {
		w, s := copiedWorld(t, change), &v1alpha2.EtcdSnapshot{}
		w.adopt(noon)
		w.change(s, "now", func() { s.Spec.DeletionPolicy = v1alpha2.SnapshotDelete })
		w.settle()
		kubetest.Must(t, w.store.Delete(t.Context(), s))
		w.settle()
		if _, given := w.taskOf("now-delete-1"); given.UID != owner {
			t.Errorf("the agent deletes the data of %s, want %s", given.UID, owner)
		}
	}
}

func TestCopyWithoutItsFileFailsAtOnce(t *testing.T) {
	w := copiedWorld(t, nil)
	w.endAgent(w.adoptingJob(), failedReport(task.SnapshotMissing, "nothing is stored there"))
	w.settle()
	w.expectStatus(v1alpha2.SnapshotFailed, "SnapshotMissing")
}

func TestExportWithAnotherDestinationIsANewSnapshot(t *testing.T) {
	w, s := copiedWorld(t, nil), &v1alpha2.EtcdSnapshot{}
	w.change(s, "now", func() { s.Spec.Destination.S3.Key = "other" })
	w.settle()
	w.expectStatus(v1alpha2.SnapshotPending, v1alpha2.ReasonClusterNotReady)
}

func TestVelerosLabelRevealsACopyWithoutTheAnnotation(t *testing.T) {
	w := newWorld(t, func(s *v1alpha2.EtcdSnapshot) { s.Labels = map[string]string{"velero.io/restore-name": "prod"} })
	w.adopt(noon.Add(time.Hour))
}

func TestSnapshotDoesNotWaitForTheClusterThatWaitsForIt(t *testing.T) {
	w, c := newWorld(t, nil), &v1alpha2.EtcdCluster{}
	w.change(c, "demo", func() {
		c.Status.ClusterID = ""
		c.Spec.Bootstrap = &v1alpha2.BootstrapSpec{Restore: &v1alpha2.RestoreSpec{SnapshotRef: &corev1.LocalObjectReference{Name: "now"}}}
	})
	w.adopt(noon.Add(time.Hour))
}
