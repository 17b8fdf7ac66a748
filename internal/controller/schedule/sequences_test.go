package schedule

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// restoreCluster creates a cluster that will be restored from a snapshot and has not formed yet.
func (w *world) restoreCluster(restore v1alpha2.RestoreSpec) {
	w.t.Helper()
	c := &v1alpha2.EtcdCluster{Namespace: "ns", Name: "copy"}
	c.Spec.Bootstrap = &v1alpha2.BootstrapSpec{Restore: &restore}
	w.create(c)
}

func TestSnapshotIsKeptWhileAClusterIsRestoredFromIt(t *testing.T) {
	for name, how := range map[string]func(*v1alpha2.EtcdSnapshot) v1alpha2.RestoreSpec{
		"by its location": func(s *v1alpha2.EtcdSnapshot) v1alpha2.RestoreSpec {
			return v1alpha2.RestoreSpec{Source: new(task.LocationOf(s))}
		},
		"by its name": func(s *v1alpha2.EtcdSnapshot) v1alpha2.RestoreSpec {
			return v1alpha2.RestoreSpec{SnapshotRef: &corev1.LocalObjectReference{Name: s.Name}}
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, "* * * * *", func(spec *v1alpha2.EtcdSnapshotScheduleSpec) {
				spec.Retention, spec.DeletionPolicy = keepLast(2), v1alpha2.SnapshotDelete
			})
			w.run(90 * time.Second)
			needed := w.snapshots()[0]
			needed.Status.Artifact.URI = task.URI(task.LocationOf(&needed)) // the world records only a placeholder
			kubetest.Must(t, w.store.Status().Update(t.Context(), &needed))
			run := w.due(&needed).Format("15:04")
			w.restoreCluster(how(&needed))
			w.run(5 * time.Minute)
			if slices.Contains(w.deleted, run) {
				t.Error("retention has deleted the snapshot that the restore needs")
			}
			kubetest.Must(t, w.store.Delete(t.Context(), w.schedule()))
			w.run(5 * time.Minute)
			if slices.Contains(w.deleted, run) {
				t.Error("the snapshot that the restore needs was deleted with its schedule")
			}
		})
	}
}

// TestSnapshotMissingInTheCacheIsNoFailure has a cache that contains the schedule's last status, but not the snapshot that was
// created just before.
func TestSnapshotMissingInTheCacheIsNoFailure(t *testing.T) {
	w := newWorld(t, "* * * * *", nil)
	w.snapshotDuration = 30 * time.Second
	w.run(61 * time.Second)
	w.Client = interceptor.NewClient(w.Client.(client.WithWatch), interceptor.Funcs{
		List: func(ctx context.Context, c client.WithWatch, l client.ObjectList, opts ...client.ListOption) error {
			if _, is := l.(*v1alpha2.EtcdSnapshotList); is {
				return nil
			}
			return c.List(ctx, l, opts...)
		},
	})
	_, err := w.Reconcile(t.Context(), reconcile.Request{NamespacedName: nightly})
	kubetest.Must(t, err)
	if s := w.schedule().Status; s.ConsecutiveFailures > 0 || len(s.Active) != 1 {
		t.Errorf("%d failures: %s; active %v", s.ConsecutiveFailures, s.LastFailure, s.Active)
	}
}

func TestScheduleWithAnEndlessSnapshotIsNotReady(t *testing.T) {
	w := newWorld(t, "* * * * *", nil)
	w.run(3*time.Minute + 30*time.Second)
	w.snapshotDuration = 1000 * time.Hour
	w.run(3 * time.Hour)
	if ready := w.conditions(); !strings.Contains(ready, "Ready=False(SnapshotOverdue)") {
		t.Errorf("conditions are %s", ready)
	}
}

func TestCorrectedDestinationGetsTheNextRun(t *testing.T) {
	w := newWorld(t, "* * * * *", nil)
	w.snapshotDuration = time.Hour
	w.create(&corev1.PersistentVolumeClaim{Namespace: "ns", Name: "corrected"})
	w.run(90 * time.Second)
	w.change(func(spec *v1alpha2.EtcdSnapshotScheduleSpec) { spec.Destination.PVC.ClaimName = "corrected" })
	w.run(2 * time.Minute)
	if got := w.listSnapshots(); got != "08:01- 08:02-" {
		t.Errorf("want one snapshot in progress for each destination, got %s", got)
	}
}

func TestCorrectedBucketGetsABaseSnapshot(t *testing.T) {
	w := newArchiveWorld(t)
	w.expect("ArchiverStarting", 1)
	w.answer(w.newest().Name, task.ArchiverState{CaughtUp: true, Stored: 1, NeedsSnapshot: 1})
	w.expect("SnapshotNeeded", 1)
	w.change(func(spec *v1alpha2.EtcdSnapshotScheduleSpec) { spec.Destination.S3.Bucket = "corrected" })
	w.settle()
	w.answer(w.newest().Name, task.ArchiverState{CaughtUp: true, Stored: 1, NeedsSnapshot: 1})
	w.expect("SnapshotNeeded", 1)
	var buckets []string
	for _, snapshot := range w.snapshots() {
		buckets = append(buckets, snapshot.Spec.Destination.S3.Bucket)
	}
	if !slices.Equal(buckets, []string{"etcd", "corrected"}) {
		t.Errorf("want one snapshot in progress for each bucket, got %v", buckets)
	}
}
