package snapshot

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// Each case lists the reports of the attempts of one verification. A nil report is an attempt whose Pod has disappeared. After three
// attempts without a result, the verification is inconclusive. Drill is the API's word for a verification.
func TestVerificationOutcomes(t *testing.T) {
	for _, tc := range []struct {
		name    string
		reports []*task.Report
		outcome v1alpha2.VerificationOutcome
		status  metav1.ConditionStatus // of the condition Verified
		event   string
	}{
		{"intact data", []*task.Report{{Succeeded: true}}, v1alpha2.VerificationVerified, metav1.ConditionTrue, "SnapshotVerified"},
		{"damaged data", []*task.Report{failedReport(task.VerificationFailed, "12 keys, want 13")},
			v1alpha2.VerificationFailed, metav1.ConditionFalse, "SnapshotDrillFailed"},
		{"an unreachable store that recovers", []*task.Report{failedReport(task.StoreUnreachable, "no"), {Succeeded: true}},
			v1alpha2.VerificationVerified, metav1.ConditionTrue, "SnapshotVerified"},
		{"a store that stays down", []*task.Report{failedReport(task.StoreUnreachable, "no"), nil, failedReport(task.StoreUnreachable, "no")},
			v1alpha2.VerificationInconclusive, metav1.ConditionUnknown, "SnapshotDrillInconclusive"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := worldWithStoredSnapshot(t, nil)
			s := &v1alpha2.EtcdSnapshot{}
			w.change(s, "now", func() { s.Annotations = map[string]string{v1alpha2.AnnotationVerify: "r1"} })
			for _, report := range tc.reports {
				w.settle()
				jobs := w.jobs()
				last := jobs[len(jobs)-1]
				kind, given := w.taskOf(last)
				if kind != "drill" || !given.Exact || given.Expect.Checksum != "sha256:abc" || given.EtcdVersion != "3.6.16" {
					t.Fatalf("the agent of %s got the task %s with %+v", last, kind, given)
				}
				w.endAgent(last, report)
				w.settle()
				w.clock.Step(time.Minute)
			}
			w.settle()
			s = w.snapshot()
			v, c := s.Status.Verification, meta.FindStatusCondition(s.Status.Conditions, v1alpha2.ConditionVerified)
			if v == nil || v.Request != "r1" || v.Outcome != tc.outcome || v.CompletedAt == nil {
				t.Errorf("the verification is %+v", v)
			}
			if c == nil || c.Status != tc.status || c.Message == "" {
				t.Errorf("the condition is %+v", c)
			}
			if got := w.takeEventReasons(); !slices.Equal(got, []string{tc.event}) {
				t.Errorf("Events are %q, want %s", got, tc.event)
			}
			w.expectStatus(v1alpha2.SnapshotComplete, "Complete")
			if jobs := w.jobs(); len(jobs) != 2 {
				t.Errorf("Jobs are %q, want one that saves and one that verifies", jobs)
			}
		})
	}
}

// verify requests a verification, and lets all its attempts fail with reason. If reason is empty, the first attempt succeeds.
func (w *world) verify(request string, reason task.Reason) {
	w.t.Helper()
	s := &v1alpha2.EtcdSnapshot{}
	w.change(s, "now", func() { s.Annotations = map[string]string{v1alpha2.AnnotationVerify: request} })
	for range 3 {
		w.settle()
		if v := w.snapshot().Status.Verification; v != nil && v.Request == request {
			break
		}
		jobs := w.jobs()
		report := failedReport(reason, "because")
		report.Succeeded = reason == ""
		w.endAgent(jobs[len(jobs)-1], report)
		w.advance(time.Minute)
	}
	w.settle()
}

// TestInconclusiveVerificationKeepsTheLastResult checks that an inconclusive verification does not change the condition Verified.
// Each case maps the end of a first verification to that condition: it succeeds (""), finds damaged data, or lacks disk space.
func TestInconclusiveVerificationKeepsTheLastResult(t *testing.T) {
	for reason, want := range map[task.Reason]metav1.ConditionStatus{
		"": metav1.ConditionTrue, task.VerificationFailed: metav1.ConditionFalse, task.ScratchFull: metav1.ConditionUnknown,
	} {
		t.Run(string(want), func(t *testing.T) {
			w := worldWithStoredSnapshot(t, nil)
			w.verify("a", reason)
			w.verify("b", task.StoreUnreachable)
			s := w.snapshot()
			if v := s.Status.Verification; v == nil || v.Request != "b" || v.Outcome != v1alpha2.VerificationInconclusive {
				t.Errorf("the last verification is %+v", v)
			}
			if c := meta.FindStatusCondition(s.Status.Conditions, v1alpha2.ConditionVerified); c == nil || c.Status != want {
				t.Errorf("Verified is %+v", c)
			}
		})
	}
}

// requestVerification returns the name of the Job of the first attempt.
func (w *world) requestVerification(request string) string {
	w.t.Helper()
	s := &v1alpha2.EtcdSnapshot{}
	w.change(s, "now", func() { s.Annotations = map[string]string{v1alpha2.AnnotationVerify: request} })
	w.settle()
	return resource.AgentJobName("now", task.Verify, 1, request)
}

// keepAfterDeletion lets a Job outlast its deletion, as it does until its Pod has terminated.
func (w *world) keepAfterDeletion(name string) {
	w.t.Helper()
	job := &batchv1.Job{}
	w.change(job, name, func() { job.Finalizers = []string{metav1.FinalizerDeleteDependents} })
}

// The names of the Jobs have a digest of the request, so the two cases sort them in both orders.
func TestTerminatingJobOfAnEarlierRequestDoesNotAffectAVerification(t *testing.T) {
	for earlier, request := range map[string]string{"a": "b", "b": "a"} {
		t.Run(request, func(t *testing.T) {
			w, c := worldWithStoredSnapshot(t, nil), &v1alpha2.EtcdCluster{}
			w.clock.SetTime(time.Now()) // the fake API server takes the time of a deletion from the real clock
			old := w.requestVerification(earlier)
			w.pod(old, workingAgent())
			w.keepAfterDeletion(old)
			w.change(c, "demo", func() { c.Spec.ServiceAccountName = "backup" })

			job := w.requestVerification(request)
			if got := w.job(job).Spec.Template.Spec.ServiceAccountName; got != "backup" {
				t.Errorf("the Job has the ServiceAccount %q", got)
			}
			w.advance(2 * podEndTimeout)
			w.endAgent(job, &task.Report{Succeeded: true, Proof: &task.ArchiveProof{Broken: true, Message: "a segment is missing"}})
			w.settle()
			if v := w.snapshot().Status.Verification; v == nil || v.Proof == nil || v.Proof.Outcome != v1alpha2.VerificationFailed {
				t.Errorf("the verification lacks the failed proof: %+v", v)
			}
		})
	}
}

func TestWaitingVerificationSaysWhy(t *testing.T) {
	w := worldWithStoredSnapshot(t, nil)
	s := &v1alpha2.EtcdSnapshot{}
	w.change(s, "now", func() { s.Annotations = map[string]string{v1alpha2.AnnotationVerify: "a"} })
	w.settle()
	// expectDrilling checks the condition Drilling, which describes a running verification. An empty reason expects no such condition.
	expectDrilling := func(reason, message string) {
		t.Helper()
		c := meta.FindStatusCondition(w.snapshot().Status.Conditions, v1alpha2.ConditionDrilling)
		if reason == "" && c == nil || c != nil && c.Reason == reason && strings.Contains(c.Message, message) {
			return
		}
		t.Errorf("Drilling is %+v, want %s", c, reason)
	}
	expectDrilling("UnderWay", "verifying the snapshot")
	job := w.jobs()[1]
	w.pod(job, corev1.PodStatus{Phase: corev1.PodPending, Conditions: []corev1.PodCondition{
		{Type: corev1.PodScheduled, Status: corev1.ConditionFalse, Message: "0/3 nodes have enough ephemeral-storage"},
	}})
	w.advance(10 * time.Second)
	expectDrilling("UnderWay", "") // a short wait is not reported
	for range 5 {
		w.advance(30 * time.Second)
		expectDrilling("Waiting", "0/3 nodes have enough ephemeral-storage")
	}
	w.expectStatus(v1alpha2.SnapshotComplete, "Complete")
	w.endAgent(job, &task.Report{Succeeded: true})
	w.settle()
	expectDrilling("", "")
	if got := w.takeEventReasons(); !slices.Equal(got, []string{"SnapshotDrillWaiting", "SnapshotVerified"}) {
		t.Errorf("Events are %q", got)
	}
}

func TestARejectedVerificationJobKeepsTheSnapshotComplete(t *testing.T) {
	w := worldWithStoredSnapshot(t, nil)
	s := &v1alpha2.EtcdSnapshot{}
	w.change(s, "now", func() { s.Annotations = map[string]string{v1alpha2.AnnotationVerify: "a"} })
	w.Client = kubetest.Refuse[any](w.store, kubetest.Create, kubetest.Forbidden("jobs", "exceeded quota"))
	_, err := w.Reconcile(t.Context(), reconcile.Request{NamespacedName: snapshotKey})
	kubetest.Must(t, err)
	w.expectStatus(v1alpha2.SnapshotComplete, "Complete")
	c := meta.FindStatusCondition(w.snapshot().Status.Conditions, v1alpha2.ConditionDrilling)
	if c == nil || c.Reason != "Waiting" || !strings.Contains(c.Message, "exceeded quota") {
		t.Errorf("Drilling is %+v", c)
	}
}

func TestAVerificationRunsTheImageThatTheMembersHave(t *testing.T) {
	c := &v1alpha2.EtcdCluster{}
	c.Spec.ImageRepository = "not-allowed"
	c.Status.Template = &v1alpha2.MemberTemplate{ImageRepository: "own", ImageTagSuffix: "-fips"}
	w := worldWithStoredSnapshot(t, nil)
	s := &snapshotState{snapshot: w.snapshot()}
	s.prerequisites.cluster = c
	job, err := resource.AgentJob(s.snapshot, s.agentIntent(task.Verify))
	kubetest.Must(t, err)
	if got := job.Spec.Template.Spec.Containers[0].Image; got != "own:v3.6.16-fips" {
		t.Errorf("the verification runs %s", got)
	}
}

func TestASnapshotDoesWithoutSettingsThatWereRolledBack(t *testing.T) {
	c := &v1alpha2.EtcdCluster{}
	c.Spec.PriorityClassName = "refused"
	c.Status.Template = &v1alpha2.MemberTemplate{PriorityClassName: "usual"}
	c.Status.Rollout = &v1alpha2.RolloutStatus{Failed: &v1alpha2.FailedRollout{Template: intent.TemplateHash(intent.Template(c))}}
	s := &snapshotState{snapshot: worldWithStoredSnapshot(t, nil).snapshot()}
	s.prerequisites.cluster = c
	if got := s.agentIntent(task.Save).Members.PriorityClassName; got != "usual" {
		t.Errorf("the agent has the priority %s", got)
	}
}

// The kubelet reports a Pod with init containers as initializing while it waits for a volume.
func TestVerificationOutlivesTheSecretThatItsPodWaitsFor(t *testing.T) {
	w, s, secret := worldWithStoredSnapshot(t, nil), &v1alpha2.EtcdSnapshot{}, &corev1.Secret{}
	w.change(s, "now", func() { s.Annotations = map[string]string{v1alpha2.AnnotationVerify: "r1"} })
	w.settle()
	job, status := w.jobs()[1], waitingAgent("PodInitializing", "")
	status.InitContainerStatuses = []corev1.ContainerStatus{{Name: "install", State: status.ContainerStatuses[0].State}}
	w.pod(job, status)
	w.change(secret, "creds", func() {})
	kubetest.Must(t, w.store.Delete(t.Context(), secret))
	w.advance(time.Minute)
	drilling := meta.FindStatusCondition(w.snapshot().Status.Conditions, v1alpha2.ConditionDrilling)
	if !strings.Contains(drilling.Message, "Secret creds") {
		t.Errorf("the condition does not name the Secret: %+v", drilling)
	}

	secret.Name, secret.ResourceVersion = "renamed", ""
	kubetest.Must(t, w.store.Create(t.Context(), secret))
	w.change(s, "now", func() { s.Spec.Destination.S3.CredentialsSecretRef.Name = "renamed" })
	w.advance(time.Minute)
	if needs := resource.JobDependencies(w.job(job)); !strings.Contains(fmt.Sprint(needs), "renamed") {
		t.Errorf("the Job needs %v", needs)
	}
}

func TestASnapshotRecordsTheKeysOfAnEarlierLife(t *testing.T) {
	w, report := newWorld(t, nil), successReport()
	w.settle()
	report.PrefixKeys = []string{"age1earlier"}
	w.endAgent("now-1", report)
	w.settle()
	if got := w.snapshot().Status.PrefixKeys; !slices.Equal(got, report.PrefixKeys) {
		t.Errorf("the status has %q", got)
	}
}
