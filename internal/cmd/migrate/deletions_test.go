package migrate

import (
	"errors"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kubetest"
)

// A user runs --undo without the permission to delete Secrets, so the Secret of the migration stays. Later the user
// deletes the backup schedule. Running --undo again must only delete the Secret, and not bring the schedule back.
func TestUndoThatFailedInItsLastStepRepeatsOnlyThatStep(t *testing.T) {
	w := newBackupWorld(t)
	kubetest.Must(t, w.plan().run(t.Context()))
	m := w.plan()
	m.Client = kubetest.Refuse[*corev1.Secret](w.Client, kubetest.Delete, kubetest.Forbidden("secrets", "no permission"))
	if err := m.undo(t.Context()); !apierrors.IsForbidden(err) {
		t.Fatalf("got %v", err)
	}
	kubetest.Must(t, w.Delete(t.Context(), m.source.Schedules[0].DeepCopy()))
	want := w.state()
	maps.DeleteFunc(want, func(name, _ string) bool { return strings.HasSuffix(name, " etcd-migration") })
	kubetest.Must(t, w.plan().undo(t.Context()))
	if diff := cmp.Diff(want, w.state()); diff != "" {
		t.Errorf("more than the Secret has changed:\n%s", diff)
	}
}

// Two clusters in a namespace may have snapshots and schedules with the same names, if different operators run them.
func TestSnapshotsAndSchedulesOfAnotherClusterStay(t *testing.T) {
	w := newBackupWorld(t)
	snapshot := &v1alpha2.EtcdSnapshot{Namespace: "shop", Name: "nightly-7"}
	snapshot.Spec.ClusterRef.Name = "another"
	kubetest.Must(t, w.Create(t.Context(), snapshot.DeepCopy()))
	kubetest.Must(t, w.plan().run(t.Context()))
	schedule := &v1alpha2.EtcdSnapshotSchedule{Namespace: "shop", Name: "nightly"}
	kubetest.Must(t, w.Delete(t.Context(), schedule.DeepCopy()))
	schedule.Spec.ClusterRef.Name = "another"
	kubetest.Must(t, w.Create(t.Context(), schedule.DeepCopy()))
	kubetest.Must(t, w.plan().undo(t.Context()))
	kubetest.Must(t, w.Get(t.Context(), client.ObjectKeyFromObject(schedule), schedule))
	kubetest.Must(t, w.Get(t.Context(), client.ObjectKeyFromObject(snapshot), snapshot))
	if snapshot.Status.Artifact != nil {
		t.Errorf("the snapshot of another cluster has become %s", snapshot.Status.Artifact.URI)
	}
}

// The cluster is deleted or replaced while its migration is interrupted. A later run for all clusters still finds the
// Secret of the migration, and must not create the cluster again. The migration of this cluster has 8 steps. Each key of the table is
// the text with which the command must refuse; with the empty key nothing has happened, and the migration continues.
func TestInterruptedMigrationDoesNotGoOnWithoutItsCluster(t *testing.T) {
	deleteNew := func(w *world) error {
		return w.DeleteAllOf(t.Context(), &v1alpha2.EtcdCluster{}, client.InNamespace("shop"))
	}
	for steps := 1; steps <= 8; steps++ {
		for want, happens := range map[string]func(*world) error{
			"": func(*world) error { return nil },
			"the cluster was deleted": func(w *world) error {
				earlier := w.plan().source.Cluster
				return errors.Join(client.IgnoreNotFound(w.Delete(t.Context(), earlier)), deleteNew(w))
			},
			"to continue the migration, delete that EtcdCluster": func(w *world) error { // for example, GitOps applies the printed manifest
				another := &v1alpha2.EtcdCluster{Namespace: "shop", Name: "etcd"}
				return errors.Join(deleteNew(w), w.Create(t.Context(), another))
			},
		} {
			w, out := newWorld(t, nil), &strings.Builder{}
			w.takeSteps(steps)
			kubetest.Must(t, happens(w))
			c := &command{api: apiClient{w.Client, w.etcd}, now: time.Now}
			c.Out = out
			planned, err := c.plan(t.Context(), shop)
			kubetest.Must(t, err)
			if (planned == nil) != (want != "") || !strings.Contains(out.String(), want) {
				t.Errorf("after %d steps, %q is missing:\n%s", steps, want, out)
			}
		}
	}
}

// The command is interrupted while it waits for the operator. Later the cluster is scaled down, and then deleted, so no
// object shows that a member has left. --undo must refuse, because etcd may have removed members.
func TestUndoRefusesADeletedClusterAfterAnInterruptedWait(t *testing.T) {
	w := newWorld(t, nil)
	w.takeSteps(8) // all steps; only the wait for the operator is left
	kubetest.Must(t, w.DeleteAllOf(t.Context(), &v1alpha2.EtcdMember{}, client.InNamespace("shop")))
	kubetest.Must(t, w.DeleteAllOf(t.Context(), &v1alpha2.EtcdCluster{}, client.InNamespace("shop")))
	kubetest.Must(t, w.DeleteAllOf(t.Context(), &corev1.Pod{}, client.InNamespace("shop")))
	if err := w.plan().undo(t.Context()); err == nil {
		t.Error("--undo succeeded, so the StatefulSet starts members that etcd may have removed")
	}
}

// A node with a local volume is lost. People delete the volume, so that its member can start elsewhere.
func TestMigrationAndUndoContinueAfterAVolumeIsLost(t *testing.T) {
	for steps := 1; steps <= 7; steps++ {
		for action, run := range map[string]func(*migration) error{
			"migration": func(m *migration) error { return m.run(t.Context()) }, "undo": func(m *migration) error { return m.undo(t.Context()) },
		} {
			w := newWorld(t, nil)
			w.takeSteps(steps)
			kubetest.Must(t, w.Delete(t.Context(), earlierPod("etcd-0")))
			lost := &corev1.PersistentVolumeClaim{Namespace: "shop", Name: "data-etcd-0"}
			kubetest.Must(t, w.Delete(t.Context(), lost))
			if err := run(w.plan()); err != nil {
				t.Errorf("after %d steps, the %s cannot go on: %v", steps, action, err)
			}
		}
	}
}
