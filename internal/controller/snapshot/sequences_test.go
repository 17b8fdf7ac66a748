package snapshot

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// TestAnotherClusterOfTheSameNameIsNotSaved deletes the cluster after a failed attempt, and creates another one with the same name
// and other data.
func TestAnotherClusterOfTheSameNameIsNotSaved(t *testing.T) {
	w := newWorld(t, nil)
	w.settle()
	w.endAgent("now-1", failedReport(task.StoreUnreachable, "no answer"))
	w.settle()
	w.replaceCluster()
	w.advance(10 * time.Second)
	s := w.snapshot()
	if s.Status.Phase != v1alpha2.SnapshotFailed || readyCondition(s).Reason != v1alpha2.ReasonClusterMissing {
		t.Errorf("phase %s: %+v", s.Status.Phase, readyCondition(s))
	}
}

// TestDataOfAnUnrecordedAttemptIsDeleted lets the operator crash after it has created a Job and before it
// records the attempt. Then the EtcdSnapshot is deleted.
func TestDataOfAnUnrecordedAttemptIsDeleted(t *testing.T) {
	w := newWorld(t, withDeletePolicy)
	w.writes.FailAt = 4 // writes: finalizer, status, Job, status
	for range 6 {
		if _, err := w.pass(); err != nil && len(w.jobs()) > 0 {
			break
		}
	}
	if s := w.snapshot(); len(w.jobs()) == 0 || s.Status.Attempts > 0 {
		t.Fatalf("wrong state before the test: Jobs %v, recorded attempts %d", w.jobs(), s.Status.Attempts)
	}
	kubetest.Must(t, w.store.Delete(t.Context(), w.snapshot()))
	w.settle()
	if w.snapshot() == nil || !strings.Contains(strings.Join(w.jobs(), " "), "now-delete-1") {
		t.Errorf("the data is not deleted: Jobs %v", w.jobs())
	}
}

// TestRetainStopsARunningDeletionBeforeTheEtcdSnapshotIsGone sets deletionPolicy to Retain while an attempt to delete the data runs.
func TestRetainStopsARunningDeletionBeforeTheEtcdSnapshotIsGone(t *testing.T) {
	w := worldWithStoredSnapshot(t, withDeletePolicy)
	kubetest.Must(t, w.store.Delete(t.Context(), w.snapshot()))
	w.settle()
	w.pod("now-delete-1", agentStatus("Running", corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}))
	s := &v1alpha2.EtcdSnapshot{}
	w.change(s, "now", func() { s.Spec.DeletionPolicy = v1alpha2.SnapshotRetain })
	for range 20 {
		jobExisted := strings.Contains(strings.Join(w.jobs(), " "), "now-delete-1")
		if _, err := w.pass(); err != nil {
			t.Fatal(err)
		}
		if w.snapshot() == nil && jobExisted {
			t.Fatal("the EtcdSnapshot is gone, but the deletion continues")
		}
	}
	if w.snapshot() != nil {
		t.Errorf("the EtcdSnapshot still exists: %+v", readyCondition(w.snapshot()))
	}
}

func TestDataIsKeptWhileAClusterIsRestoredFromIt(t *testing.T) {
	w := worldWithStoredSnapshot(t, withDeletePolicy)
	at := task.LocationOf(w.snapshot())
	restored := &v1alpha2.EtcdCluster{Namespace: "ns", Name: "copy"}
	restored.Spec.Bootstrap = &v1alpha2.BootstrapSpec{Restore: &v1alpha2.RestoreSpec{Source: &at}}
	kubetest.Must(t, w.store.Create(t.Context(), restored))
	kubetest.Must(t, w.store.Delete(t.Context(), w.snapshot()))
	w.advance(time.Hour)
	if s := w.snapshot(); s == nil || readyCondition(s).Reason != "InUse" || strings.Contains(strings.Join(w.jobs(), " "), "delete") {
		t.Fatalf("Jobs %v, %+v", w.jobs(), s)
	}
	restored.Status.ClusterID = "c3" // the restored cluster has formed
	kubetest.Must(t, w.store.Status().Update(t.Context(), restored))
	w.advance(time.Minute)
	if !strings.Contains(strings.Join(w.jobs(), " "), "now-delete-1") {
		t.Errorf("the cluster has formed, but the data is not deleted: %v", w.jobs())
	}
}

// TestMarkForDeletionExpires marks a snapshot for deletion as its schedule does, with deletionPolicy Delete and an annotation, but then
// does not delete it. deletionPolicy must go back to Retain.
func TestMarkForDeletionExpires(t *testing.T) {
	w := worldWithStoredSnapshot(t, withDeletePolicy)
	s := &v1alpha2.EtcdSnapshot{}
	w.change(s, "now", func() {
		metav1.SetMetaDataAnnotation(&s.ObjectMeta, v1alpha2.AnnotationCondemnedAt, w.clock.Now().UTC().Format(time.RFC3339))
	})
	w.settle()
	if w.snapshot().Spec.DeletionPolicy != v1alpha2.SnapshotDelete {
		t.Error("deletionPolicy changed before the schedule could delete the snapshot")
	}
	w.advance(2 * time.Minute)
	if s := w.snapshot(); s.Spec.DeletionPolicy != v1alpha2.SnapshotRetain || len(s.Finalizers) > 0 {
		t.Errorf("deleting it by hand would delete its data: %s, %v", s.Spec.DeletionPolicy, s.Finalizers)
	}
}

// TestASnapshotWithAnUnreadableSecretFailsAtItsDeadline has an API server that cannot decrypt a Secret.
func TestASnapshotWithAnUnreadableSecretFailsAtItsDeadline(t *testing.T) {
	w := newWorld(t, nil)
	w.APIReader = kubetest.Refuse[*corev1.Secret](w.store, kubetest.Get, apierrors.NewInternalError(errors.New("unable to transform key")))
	for range 10 {
		_, err := w.pass()
		kubetest.Must(t, err)
		w.clock.Step(10 * time.Minute)
	}
	s := w.snapshot()
	if s.Status.Phase != v1alpha2.SnapshotFailed || !strings.Contains(readyCondition(s).Message, "unable to transform key") {
		t.Errorf("phase %q: %+v", s.Status.Phase, readyCondition(s))
	}
}

// TestDeadlineCountsFromTheFirstReconcile has an operator that first sees the snapshot two hours after its creation,
// because its clock is ahead or because it was down.
func TestDeadlineCountsFromTheFirstReconcile(t *testing.T) {
	w := newWorld(t, nil)
	w.clock.Step(2 * time.Hour)
	w.settle()
	if s := w.snapshot(); s.Status.Phase != v1alpha2.SnapshotStarted {
		t.Errorf("phase %q: %+v", s.Status.Phase, readyCondition(s))
	}
}

// TestJobThatNeverEndsCountsAsFailed has a Job on a lost node. Kubernetes waits forever for its Pod.
func TestJobThatNeverEndsCountsAsFailed(t *testing.T) {
	w := newWorld(t, nil)
	w.settle()
	w.clock.Step(2 * time.Hour)
	w.settle()
	if s := w.snapshot(); s.Status.Phase != v1alpha2.SnapshotFailed || !strings.Contains(readyCondition(s).Message, "does not terminate") {
		t.Errorf("phase %q: %+v", s.Status.Phase, readyCondition(s))
	}
}

// pass reconciles the EtcdSnapshot once.
func (w *world) pass() (reconcile.Result, error) {
	return w.Reconcile(w.t.Context(), reconcile.Request{NamespacedName: snapshotKey})
}

// replaceCluster replaces the cluster demo by another one with the same name and other data.
func (w *world) replaceCluster() {
	w.t.Helper()
	kubetest.Must(w.t, w.store.Delete(w.t.Context(), &v1alpha2.EtcdCluster{Namespace: "ns", Name: "demo"}))
	kubetest.Must(w.t, w.store.Create(w.t.Context(), &v1alpha2.EtcdCluster{
		Namespace: "ns", Name: "demo", UID: "u2", Status: v1alpha2.EtcdClusterStatus{ClusterID: "c2"},
	}))
	kubetest.Must(w.t, w.store.Create(w.t.Context(), &v1alpha2.EtcdMember{
		Namespace: "ns", Name: "demo-new", Labels: identity.Labels("demo", "u2", "member"),
		Spec: v1alpha2.EtcdMemberSpec{ClusterName: "demo"}, Status: v1alpha2.EtcdMemberStatus{IsVoter: true},
	}))
}

// TestAnotherClusterOfTheSameNameIsNotSavedAfterACrash lets the operator crash after it has created the first Job and before it
// records which cluster it saves.
func TestAnotherClusterOfTheSameNameIsNotSavedAfterACrash(t *testing.T) {
	for n := 1; n <= 4; n++ {
		w := newWorld(t, nil)
		w.writes.FailAt = n
		w.settle()
		w.replaceCluster()
		w.endAgent("now-1", failedReport(task.NoHealthyMember, "no answer"))
		w.settle()
		w.advance(10 * time.Second)
		s := w.snapshot()
		if s.Status.Phase != v1alpha2.SnapshotFailed || readyCondition(s).Reason != v1alpha2.ReasonClusterMissing {
			t.Errorf("failed write %d: phase %s: %+v", n, s.Status.Phase, readyCondition(s))
		}
	}
}

// The member that the first attempt streamed from may only look healthy, so later attempts must not all depend on it.
// The first attempt prefers no member. Later attempts prefer each of the three voters in turn.
func TestEachFurtherAttemptPrefersAnotherMember(t *testing.T) {
	w := newWorld(t, nil)
	w.member("demo-b", nil)
	w.member("demo-c", nil)
	w.settle()
	for number, want := range []string{"", "demo-c", "demo-b", "demo-a", "demo-c"} {
		job, preferred := fmt.Sprintf("now-%d", number+1), ""
		_, given := w.taskOf(job)
		for _, endpoint := range given.Endpoints {
			if endpoint.Preferred {
				preferred += endpoint.Member
			}
		}
		if preferred != want {
			t.Errorf("%s prefers %q, want %q", job, preferred, want)
		}
		w.endAgent(job, failedReport(task.StreamBroken, "the stream ended early"))
		w.settle()
		w.advance(time.Minute)
	}
}
