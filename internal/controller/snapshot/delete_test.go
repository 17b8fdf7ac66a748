package snapshot

import (
	"slices"
	"testing"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// In these tests, the EtcdSnapshot is called "now". Job now-N is attempt N to save it, and Job now-delete-N is attempt N to delete its
// data from the store. The agent is the process in these Jobs.

func withDeletePolicy(s *v1alpha2.EtcdSnapshot) { s.Spec.DeletionPolicy = v1alpha2.SnapshotDelete }

// worldWithStoredSnapshot returns a world with a complete snapshot.
func worldWithStoredSnapshot(t *testing.T, change func(*v1alpha2.EtcdSnapshot)) *world {
	t.Helper()
	w := newWorld(t, change)
	w.settle()
	w.endAgent("now-1", successReport())
	w.settle()
	w.takeEventReasons()
	return w
}

func TestDataIsDeletedBeforeTheEtcdSnapshot(t *testing.T) {
	w := worldWithStoredSnapshot(t, withDeletePolicy)
	kubetest.Must(t, w.store.Delete(t.Context(), w.snapshot()))
	w.settle()
	w.expectJobs("now-1", "now-delete-1")
	kind, given := w.taskOf("now-delete-1")
	at := task.URI(given.Location)
	if kind != "delete" || !given.Exact || given.UID != "s1" || at != "s3://backup/prod/now.db" || len(given.Endpoints) > 0 {
		t.Errorf("the agent got the task %s with %+v", kind, given)
	}
	w.endAgent("now-delete-1", failedReport(task.StoreAccessDenied, "the store says 403"))
	w.settle()
	ready := meta.FindStatusCondition(w.snapshot().Status.Conditions, v1alpha2.ConditionReady)
	if ready.Reason != "StoreAccessDenied" || ready.Status == metav1.ConditionTrue {
		t.Errorf("Ready is %+v", ready)
	}
	w.advance(5 * time.Second)
	w.endAgent("now-delete-2", &task.Report{Succeeded: true})
	w.settle()
	if s := w.snapshot(); s != nil {
		t.Errorf("the EtcdSnapshot still exists: %+v", s)
	}
	if got := w.takeEventReasons(); !slices.Contains(got, "SnapshotDeleted") {
		t.Errorf("Events are %q", got)
	}
}

func TestDeletionPolicyCanChangeAtAnyTime(t *testing.T) {
	w := worldWithStoredSnapshot(t, nil)
	if len(w.snapshot().Finalizers) > 0 {
		t.Error("the finalizer exists with deletionPolicy Retain")
	}
	s := &v1alpha2.EtcdSnapshot{}
	w.change(s, "now", func() { withDeletePolicy(s) })
	w.settle()
	if len(w.snapshot().Finalizers) != 1 {
		t.Error("the finalizer is missing with deletionPolicy Delete")
	}
	kubetest.Must(t, w.store.Delete(t.Context(), w.snapshot()))
	w.settle()
	w.endAgent("now-delete-1", failedReport(task.BadTask, "no"))
	w.settle()
	w.change(s, "now", func() { s.Spec.DeletionPolicy = v1alpha2.SnapshotRetain })
	w.settle()
	if w.snapshot() != nil {
		t.Error("the finalizer still holds the EtcdSnapshot with deletionPolicy Retain")
	}
}

// ForeignObject means that the object at the destination does not belong to this EtcdSnapshot.
func TestDataOfOthersIsNotDeleted(t *testing.T) {
	w := newWorld(t, withDeletePolicy)
	w.settle()
	w.endAgent("now-1", failedReport(task.ForeignObject, "it is not ours"))
	w.settle()
	kubetest.Must(t, w.store.Delete(t.Context(), w.snapshot()))
	w.settle()
	w.takeEventReasons()
	w.endAgent("now-delete-1", failedReport(task.ForeignObject, "it is not ours"))
	w.settle()
	if w.snapshot() != nil {
		t.Error("the EtcdSnapshot still exists, although it has no data of its own")
	}
	if got := w.takeEventReasons(); !slices.Equal(got, []string{"ForeignObject"}) {
		t.Errorf("Events are %q", got)
	}
}

func TestAttemptIsStoppedBeforeItsDataIsDeleted(t *testing.T) {
	w := newWorld(t, withDeletePolicy)
	w.settle()
	kubetest.Must(t, w.store.Delete(t.Context(), w.snapshot()))
	w.settle()
	w.expectJobs("now-delete-1")
}

func TestASnapshotThatNeverStartedIsDeletedWithoutAJob(t *testing.T) {
	w := newWorld(t, func(s *v1alpha2.EtcdSnapshot) { withDeletePolicy(s); s.Spec.ClusterRef.Name = "other" })
	w.settle()
	kubetest.Must(t, w.store.Delete(t.Context(), w.snapshot()))
	w.settle()
	w.expectJobs()
	if w.snapshot() != nil {
		t.Error("the EtcdSnapshot still exists")
	}
}

// A namespace that is being deleted accepts no new Job, so the data cannot be deleted. The EtcdSnapshot must disappear anyway.
func TestDeletionOfANamespaceIsNotDelayed(t *testing.T) {
	w := worldWithStoredSnapshot(t, withDeletePolicy)
	kubetest.Must(t, w.store.Delete(t.Context(), &corev1.Secret{Namespace: "ns", Name: "creds"}))
	kubetest.Must(t, w.store.Delete(t.Context(), w.snapshot()))
	w.settle()
	if s := w.snapshot(); s == nil || readyCondition(s).Reason != v1alpha2.ReasonSecretMissing {
		t.Fatalf("want the deletion to wait for the credentials, got %+v", s)
	}
	ending := kubetest.Forbidden("jobs", "namespace ns is being terminated")
	ending.ErrStatus.Details.Causes = []metav1.StatusCause{{Type: corev1.NamespaceTerminatingCause}}
	w.Client = kubetest.Refuse[any](w.store, kubetest.Create, ending)
	_, err := w.Reconcile(t.Context(), reconcile.Request{NamespacedName: snapshotKey})
	kubetest.Must(t, err)
	if w.snapshot() != nil {
		t.Error("the EtcdSnapshot delays the deletion of its namespace")
	}
}

// TestDeletionOfAFailedSnapshotGivesUpAfterAnHour deletes a snapshot whose only attempt failed, and may or may not have stored
// something.
func TestDeletionOfAFailedSnapshotGivesUpAfterAnHour(t *testing.T) {
	w := newWorld(t, withDeletePolicy)
	w.settle()
	w.endAgent("now-1", failedReport(task.BadTask, "no"))
	w.settle()
	w.expectStatus(v1alpha2.SnapshotFailed, "BadTask")
	kubetest.Must(t, w.store.Delete(t.Context(), w.snapshot()))
	began := w.snapshot().DeletionTimestamp.Time
	w.clock.SetTime(began)
	w.takeEventReasons()
	attempts := 0
	for ; w.snapshot() != nil; w.advance(time.Minute) {
		w.settle()
		for _, job := range w.jobs() {
			if w.job(job).Status.Conditions == nil {
				w.endAgent(job, failedReport(task.StoreUnreachable, "connection refused"))
				attempts++
			}
		}
		if w.clock.Now().Sub(began) > 2*time.Hour {
			t.Fatal("the EtcdSnapshot still exists")
		}
	}
	if took := w.clock.Now().Sub(began); took < time.Hour || attempts < 5 || attempts > 12 {
		t.Errorf("gone after %s and %d attempts", took, attempts)
	}
	if got := w.takeEventReasons(); !slices.Contains(got, "SnapshotLeftBehind") || slices.Contains(got, "SnapshotDeleted") {
		t.Errorf("Events are %q", got)
	}
}

// TestADeletionIsRetriedAfterAMistakeThatUsersCanCorrect lets the first attempt to delete fail because ca.crt in a Secret is not a
// certificate. Users can correct the Secret, so another attempt must follow.
func TestADeletionIsRetriedAfterAMistakeThatUsersCanCorrect(t *testing.T) {
	w := worldWithStoredSnapshot(t, withDeletePolicy)
	kubetest.Must(t, w.store.Delete(t.Context(), w.snapshot()))
	w.settle()
	w.endAgent("now-delete-1", failedReport(task.BadTask, "ca.crt of the store contains no certificate"))
	if result := w.settle(); result.RequeueAfter == 0 || readyCondition(w.snapshot()).Reason != string(task.BadTask) {
		t.Errorf("next pass after %s: %+v", result.RequeueAfter, readyCondition(w.snapshot()))
	}
	w.advance(5 * time.Second)
	w.endAgent("now-delete-2", &task.Report{Succeeded: true})
	w.settle()
	if s := w.snapshot(); s != nil {
		t.Errorf("the EtcdSnapshot still exists: %+v", s)
	}
}

// The Job of the failed attempt still has the condition FailureTarget, but its Pod has ended long ago. So the deletion of the
// EtcdSnapshot need not delete that Job first.
func TestDeletionKeepsTheJobOfAnAttemptThatHasEnded(t *testing.T) {
	w := newWorld(t, withDeletePolicy)
	w.settle()
	w.endAgent("now-1", failedReport(task.BadTask, "no"))
	w.advance(time.Hour)
	kubetest.Must(t, w.store.Delete(t.Context(), w.snapshot()))
	w.settle()
	w.expectJobs("now-1", "now-delete-1")
}

// On a lost node, the Pod of the failed Job never ends, so the Job stays at FailureTarget.
func TestDeletionIsRepeatedAfterAnAttemptOnALostNode(t *testing.T) {
	w := worldWithStoredSnapshot(t, withDeletePolicy)
	kubetest.Must(t, w.store.Delete(t.Context(), w.snapshot()))
	w.settle()
	w.endJob("now-delete-1", batchv1.JobFailureTarget, "BackoffLimitExceeded")
	w.advance(podEndTimeout + time.Second)
	w.expectJobs("now-1", "now-delete-1")
	for range 5 { // reconciling must not prolong the five seconds until the next attempt
		w.advance(time.Second)
	}
	w.expectJobs("now-1", "now-delete-1", "now-delete-2")
}

// Kubernetes keeps a deleted PVC while any Pod refers to it, even a finished one.
func TestFinishedJobsReleaseThePVC(t *testing.T) {
	w := newWorld(t, func(s *v1alpha2.EtcdSnapshot) {
		s.Spec.Destination = v1alpha2.SnapshotLocation{PVC: &v1alpha2.PVCLocation{ClaimName: "backups"}}
	})
	pvc := &corev1.PersistentVolumeClaim{Namespace: "ns", Name: "backups"}
	kubetest.Must(t, w.store.Create(t.Context(), pvc))
	w.settle()
	w.endAgent("now-1", failedReport(task.StoreFull, "no space"))
	w.settle()
	w.advance(5 * time.Second)
	w.endAgent("now-2", successReport())
	w.settle()
	w.expectJobs("now-1")

	s := &v1alpha2.EtcdSnapshot{}
	w.change(s, "now", func() { metav1.SetMetaDataAnnotation(&s.ObjectMeta, v1alpha2.AnnotationVerify, "1") })
	w.settle()
	w.endAgent(w.jobs()[1], successReport())
	next := w.settle()
	w.expectJobs("now-1")
	w.advance(next.RequeueAfter)
	w.expectJobs()
	w.expectStatus(v1alpha2.SnapshotComplete, "Complete")
	if !isVerified(w.snapshot()) {
		t.Error("the result of the verification is lost")
	}
}
