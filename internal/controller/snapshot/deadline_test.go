package snapshot

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// In these tests, the EtcdSnapshot is called "now", and Job now-N is its attempt N. The agent is the process in that Job. The deadline is
// one hour unless a test sets another.

// TestClockThatWasAheadDelaysNoAttempt sets the operator's clock eight hours ahead for the first attempt, and then back.
func TestClockThatWasAheadDelaysNoAttempt(t *testing.T) {
	w := newWorld(t, nil)
	w.clock.Step(8 * time.Hour)
	w.settle()
	w.endAgent("now-1", failedReport(task.StoreUnreachable, "no answer"))
	w.settle()
	w.clock.SetTime(noon.Add(time.Minute))
	w.settle()
	w.advance(time.Minute)
	w.expectJobs("now-1", "now-2")
}

func TestRejectedJobIsReportedAtTheDeadline(t *testing.T) {
	w := newWorld(t, nil)
	original := w.Client
	w.Client = kubetest.Refuse[*batchv1.Job](original, kubetest.Create, kubetest.Forbidden("jobs", "exceeded quota"))
	for range 10 {
		w.advance(10 * time.Minute)
	}
	w.expectStatus(v1alpha2.SnapshotFailed, "DeadlineExceeded", "exceeded quota")
}

// TestALateFirstAttemptGetsTheFullDeadline has a Secret that lacks a value for 50 of the snapshot's 60 minutes. The first attempt must
// still get a whole hour.
func TestALateFirstAttemptGetsTheFullDeadline(t *testing.T) {
	w := newWorld(t, nil)
	secret := &corev1.Secret{}
	var password []byte
	w.change(secret, "creds", func() { password, secret.Data["AWS_SECRET_ACCESS_KEY"] = secret.Data["AWS_SECRET_ACCESS_KEY"], nil })
	w.settle()
	w.advance(50 * time.Minute)
	w.expectJobs()
	w.change(secret, "creds", func() { secret.Data["AWS_SECRET_ACCESS_KEY"] = password })
	w.advance(3 * time.Second)
	w.expectJobs("now-1")
	w.advance(time.Hour)
	w.expectStatus(v1alpha2.SnapshotStarted, "Saving")
	w.advance(10 * time.Minute)
	w.expectStatus(v1alpha2.SnapshotFailed, "DeadlineExceeded", "Job now-1 does not terminate")
}

func workingAgent() corev1.PodStatus {
	status := agentStatus(corev1.PodRunning, corev1.ContainerState{Running: &corev1.ContainerStateRunning{}})
	status.PodIP = "192.0.2.1"
	return status
}

// TestAClockThatJumpsAheadDoesNotEndARunningAttempt sets the operator's clock a day ahead while the agent works.
func TestAClockThatJumpsAheadDoesNotEndARunningAttempt(t *testing.T) {
	w := newWorld(t, nil)
	w.settle()
	w.pod("now-1", workingAgent())
	w.advance(24 * time.Hour)
	w.expectStatus(v1alpha2.SnapshotStarted, "Saving")
	w.endAgent("now-1", successReport())
	w.settle()
	w.expectStatus(v1alpha2.SnapshotComplete, "Complete")
}

// TestTheDeadlineIsReportedWhileThePodEnds: until the Pod has ended, the Job only has the condition FailureTarget.
func TestTheDeadlineIsReportedWhileThePodEnds(t *testing.T) {
	w := newWorld(t, func(s *v1alpha2.EtcdSnapshot) { s.Spec.ActiveDeadlineSeconds = new(int64(30)) })
	w.settle()
	w.pod("now-1", workingAgent())
	w.settle()
	w.clock.Step(30 * time.Second)
	w.endAgent("now-1", failedReport(task.Interrupted, "context canceled"))
	job := w.job("now-1")
	job.Status.Conditions = job.Status.Conditions[:1]
	job.Status.Conditions[0].Reason = batchv1.JobReasonDeadlineExceeded
	kubetest.Must(t, w.store.Status().Update(t.Context(), job))
	w.settle()
	w.expectStatus(v1alpha2.SnapshotFailed, "DeadlineExceeded",
		"not complete within 30s: attempt 1 failed: the Job was stopped at its deadline")
}

// On a lost node, the Pod of the failed Job never ends, so the Job stays at FailureTarget.
func TestAttemptOnALostNodeIsReplaced(t *testing.T) {
	w := newWorld(t, nil)
	w.settle()
	w.endJob("now-1", batchv1.JobFailureTarget, "BackoffLimitExceeded")
	w.advance(podEndTimeout)
	w.expectStatus(v1alpha2.SnapshotStarted, "Saving")
	w.advance(time.Second)
	w.expectStatus(v1alpha2.SnapshotStarted, "Interrupted")
	w.advance(5 * time.Second)
	w.expectJobs("now-1", "now-2")
}

// On a lost node, the Pod of a deleted Job never ends, and Kubernetes gives such a Job no condition.
func TestDeletedJobOnALostNodeBlocksNoTask(t *testing.T) {
	for name, begin := range map[string]func(*testing.T) *world{
		"save": func(t *testing.T) *world {
			return newWorld(t, func(s *v1alpha2.EtcdSnapshot) { s.CreationTimestamp = metav1.Now() })
		},
		"verify": func(t *testing.T) *world {
			w, s := worldWithStoredSnapshot(t, nil), &v1alpha2.EtcdSnapshot{}
			w.change(s, "now", func() { s.Annotations = map[string]string{v1alpha2.AnnotationVerify: "r1"} })
			return w
		},
		"delete": func(t *testing.T) *world {
			w := worldWithStoredSnapshot(t, withDeletePolicy)
			kubetest.Must(t, w.store.Delete(t.Context(), w.snapshot()))
			return w
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := begin(t)
			w.clock.SetTime(time.Now()) // the fake API server takes the time of a deletion from the real clock
			w.settle()
			before := w.jobs()
			stuck, job := before[len(before)-1], &batchv1.Job{}
			w.pod(stuck, waitingAgent("ContainerCreating", ""))
			w.change(job, stuck, func() { job.Finalizers = []string{metav1.FinalizerDeleteDependents} })
			kubetest.Must(t, w.store.Delete(t.Context(), job))

			w.advance(w.job(stuck).DeletionTimestamp.Add(podEndTimeout).Sub(w.clock.Now()))
			w.expectJobs(before...)
			w.advance(time.Second)
			w.advance(5 * time.Second)
			w.expectJobs(append(before, strings.TrimSuffix(stuck, "1")+"2")...)
		})
	}
}

// rejectPods lets the fake API server reject all Pods.
func (w *world) rejectPods(err error) {
	w.Client = kubetest.Refuse[*corev1.Pod](w.Client, kubetest.Create, err)
}

// TestRejectedPodIsReported has a namespace that accepts the Job, but not its Pod. Kubernetes shows that only in Events of the Job. A
// webhook may deny the Pod with any HTTP status, and a webhook that does not answer causes an internal error.
func TestRejectedPodIsReported(t *testing.T) {
	quota := errors.New("must specify limits.memory")
	for message, err := range map[string]error{
		"must specify limits.memory": apierrors.NewForbidden(schema.GroupResource{Resource: "pods"}, "now-1", quota),
		"denied the request":         apierrors.NewBadRequest(`admission webhook "policies" denied the request: no team`),
		"failed calling webhook":     apierrors.NewInternalError(errors.New("failed calling webhook: connection refused")),
	} {
		t.Run(message, func(t *testing.T) {
			w := newWorld(t, nil)
			w.rejectPods(err)
			w.settle()
			w.expectStatus(v1alpha2.SnapshotStarted, "Saving", "Kubernetes rejects its Pod", message)
		})
	}
}

// TestTheDeadlineDoesNotHideTheCause ends an attempt as Kubernetes does: its Pod is deleted, and its Job only names the deadline. The
// status must still say why the attempt took too long. The name of each case is the expected message.
func TestTheDeadlineDoesNotHideTheCause(t *testing.T) {
	timeout := func(w *world, job string) {
		w.clock.Step(30 * time.Second)
		w.endJob(job, batchv1.JobFailed, batchv1.JobReasonDeadlineExceeded)
		pod := &corev1.Pod{Namespace: "ns", Name: job + "-pod"}
		kubetest.Must(w.t, client.IgnoreNotFound(w.store.Delete(w.t.Context(), pod)))
		w.settle()
	}
	for cause, play := range map[string]func(w *world){
		"attempt 1 failed: it was still pending at its deadline: Kubernetes rejects its Pod: exceeded quota": func(w *world) {
			w.rejectPods(apierrors.NewBadRequest("exceeded quota"))
			w.settle()
			timeout(w, "now-1")
		},
		"attempt 1 failed: it was still pending at its deadline: 0/3 nodes are available": func(w *world) {
			w.settle()
			w.pod("now-1", corev1.PodStatus{Phase: corev1.PodPending, Conditions: []corev1.PodCondition{{
				Type: corev1.PodScheduled, Status: corev1.ConditionFalse, Message: "0/3 nodes are available",
			}}})
			w.settle()
			timeout(w, "now-1")
		},
		"attempt 2 failed: the Job was stopped at its deadline; Job now-1 had failed before: StoreAccessDenied: wrong key": func(w *world) {
			w.settle()
			w.endAgent("now-1", failedReport(task.StoreAccessDenied, "wrong key"))
			w.settle()
			w.advance(5 * time.Second)
			w.pod("now-2", waitingAgent("ContainerCreating", ""))
			w.settle()
			timeout(w, "now-2")
		},
		"attempt 1 failed: the Job was stopped at its deadline, in the step Streaming after 5 MiB of 50 MiB": func(w *world) {
			w.Progress = func(context.Context, string) (*v1alpha2.SnapshotProgress, error) {
				return &v1alpha2.SnapshotProgress{Step: "Streaming", Bytes: 5 << 20, TotalBytes: 50 << 20}, nil
			}
			w.settle()
			w.pod("now-1", waitingAgent("ContainerCreating", ""))
			w.settle()
			w.pod("now-1", workingAgent())
			w.settle()
			timeout(w, "now-1")
		},
	} {
		t.Run(cause, func(t *testing.T) {
			w := newWorld(t, func(s *v1alpha2.EtcdSnapshot) { s.Spec.ActiveDeadlineSeconds = new(int64(30)) })
			play(w)
			w.expectStatus(v1alpha2.SnapshotFailed, "DeadlineExceeded", "not complete within 30s: "+cause)
		})
	}
}

// S3 allows keys of 1024 bytes. The 512 letters of two bytes each and "/now.db" add up to 1031.
func TestAKeyThatS3RejectsIsReportedBeforeAnyJob(t *testing.T) {
	w := newWorld(t, func(s *v1alpha2.EtcdSnapshot) { s.Spec.Destination.S3.Key = strings.Repeat("\u00fc", 512) })
	w.settle()
	w.expectStatus(v1alpha2.SnapshotFailed, string(task.BadTask), "1031 bytes", "1024")
	w.expectJobs()
}

func TestABlankValueInTheSecretCountsAsMissing(t *testing.T) {
	w := newWorld(t, nil)
	secret := &corev1.Secret{}
	w.change(secret, "creds", func() { secret.Data["AWS_SECRET_ACCESS_KEY"] = []byte("\r\n") })
	w.settle()
	w.expectStatus(v1alpha2.SnapshotPending, "SecretMissing", "Secret creds", "AWS_SECRET_ACCESS_KEY")
}

func TestAPodWhosePVCGetsNoVolumeSaysWhy(t *testing.T) {
	w := newWorld(t, func(s *v1alpha2.EtcdSnapshot) {
		s.Spec.Destination = v1alpha2.SnapshotLocation{PVC: &v1alpha2.PVCLocation{ClaimName: "backup"}}
	})
	pvc := &corev1.PersistentVolumeClaim{Namespace: "ns", Name: "backup"}
	pvc.Spec.StorageClassName, pvc.Status.Phase = new("fsat"), corev1.ClaimPending // a typo for "fast"
	kubetest.Must(t, w.store.Create(t.Context(), pvc))
	w.settle()
	w.pod("now-1", corev1.PodStatus{Phase: corev1.PodPending, Conditions: []corev1.PodCondition{{
		Type: corev1.PodScheduled, Status: corev1.ConditionFalse, Message: "0/3 nodes are available",
	}}})
	pod := &corev1.Pod{}
	kubetest.Must(t, w.store.Get(t.Context(), client.ObjectKey{Namespace: "ns", Name: "now-1-pod"}, pod))
	pod.Spec.Volumes = w.job("now-1").Spec.Template.Spec.Volumes
	kubetest.Must(t, w.store.Update(t.Context(), pod))
	w.advance(2 * time.Second)
	w.expectStatus(v1alpha2.SnapshotStarted, "Saving", "PersistentVolumeClaim backup gets no volume: the StorageClass fsat does not exist")
}
