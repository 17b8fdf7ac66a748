package snapshot

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// The EtcdSnapshot is called "now", and Job now-N is its attempt N. The agent is the process in that Job, and ends with a report.
func TestSuccessfulSnapshot(t *testing.T) {
	w := newWorld(t, nil)
	w.settle()
	w.expectStatus(v1alpha2.SnapshotStarted, "Saving", "now-1")
	w.expectJobs("now-1")
	kind, given := w.taskOf("now-1")
	want := task.Task{
		Snapshot: "now", UID: "s1", Location: w.snapshot().Spec.Destination,
		Endpoints: []task.Endpoint{{Member: "demo-a", URL: "http://demo-a.demo.ns.svc:2379"}}, ClusterID: "c1",
	}
	if diff := cmp.Diff(want, given); kind != "save" || diff != "" {
		t.Errorf("the agent got the task %s (-want +got):\n%s", kind, diff)
	}
	if deadline := *w.job("now-1").Spec.ActiveDeadlineSeconds; deadline != 3600 {
		t.Errorf("the deadline is %d s", deadline)
	}
	w.advance(10 * time.Second)
	w.endAgent("now-1", successReport())
	if result := w.settle(); result.RequeueAfter != 0 {
		t.Errorf("it is complete, but the next pass is in %s", result.RequeueAfter)
	}
	w.expectStatus(v1alpha2.SnapshotComplete, "Complete", "s3://backup/prod/now.db", "5 MiB", "revision 42", "in 3s")
	s := w.snapshot()
	if s.Status.Artifact.Checksum != "sha256:abc" || s.Status.Attempts != 1 || s.Status.CompletedAt == nil || s.Status.Progress != nil {
		t.Errorf("status is %+v", s.Status)
	}
	if !meta.IsStatusConditionTrue(s.Status.Conditions, v1alpha2.ConditionComplete) ||
		meta.FindStatusCondition(s.Status.Conditions, v1alpha2.ConditionReconciling) != nil {
		t.Errorf("conditions are %+v", s.Status.Conditions)
	}
	if got, want := w.takeEventReasons(), []string{"SnapshotStarted", "SnapshotComplete"}; !slices.Equal(got, want) {
		t.Errorf("Events are %q, want %q", got, want)
	}
	w.expectJobs("now-1")   // the Job stays, so that users can read its log
	w.mustNotLeak("sesame") // the secret key of the store
}

func TestFailedAttemptsAreReportedAndRetried(t *testing.T) {
	w := newWorld(t, nil)
	w.settle()
	w.endAgent("now-1", failedReport(task.StoreUnreachable, "s3.example.org: connection refused"))
	w.settle()
	w.expectStatus(v1alpha2.SnapshotStarted, "StoreUnreachable", "attempt 1 failed: s3.example.org: connection refused", "5s later")
	w.expectJobs("now-1")
	w.advance(5 * time.Second)
	w.endAgent("now-2", nil)
	w.settle()
	w.expectStatus(v1alpha2.SnapshotStarted, "Interrupted", "the Pod was deleted", "10s later")
	w.expectJobs("now-2") // of failed attempts, only the last Job stays
	w.advance(10 * time.Second)
	w.expectJobs("now-2", "now-3")
	w.endAgent("now-3", successReport())
	w.settle()
	w.expectStatus(v1alpha2.SnapshotComplete, "Complete")
	want := []string{"SnapshotStarted", "SnapshotRetried", "SnapshotRetried", "SnapshotComplete"}
	if got := w.takeEventReasons(); !slices.Equal(got, want) {
		t.Errorf("Events are %q, want %q", got, want)
	}
	for result, want := range map[string]float64{"StoreUnreachable": 1, "Interrupted": 1, "Complete": 1} {
		if got := w.metric("etcd_operator_snapshot_tries_total", "result", result); got != want {
			t.Errorf("%v attempts ended with %s, want %v", got, result, want)
		}
	}
}

func TestFinalFailureIsNotRetried(t *testing.T) {
	w := newWorld(t, nil)
	w.settle()
	w.endAgent("now-1", failedReport(task.ForeignObject, "it belongs to others"))
	w.settle()
	w.expectStatus(v1alpha2.SnapshotFailed, "ForeignObject", "it belongs to others")
	s := w.snapshot()
	if !meta.IsStatusConditionTrue(s.Status.Conditions, v1alpha2.ConditionFailed) ||
		!meta.IsStatusConditionTrue(s.Status.Conditions, v1alpha2.ConditionStalled) || s.Status.CompletedAt == nil || s.Status.Artifact != nil {
		t.Errorf("status is %+v", s.Status)
	}
	w.advance(time.Hour)
	w.expectJobs("now-1")
}

func TestAttemptsEndWithTheDeadline(t *testing.T) {
	w := newWorld(t, func(s *v1alpha2.EtcdSnapshot) { s.Spec.ActiveDeadlineSeconds = new(int64(30)) })
	w.settle()
	w.advance(20 * time.Second)
	w.endAgent("now-1", failedReport(task.StoreUnreachable, "connection refused"))
	w.advance(5 * time.Second)
	if deadline := *w.job("now-2").Spec.ActiveDeadlineSeconds; deadline != 5 {
		t.Errorf("the second attempt has %d s", deadline)
	}
	w.clock.Step(5 * time.Second)
	w.endJob("now-2", batchv1.JobFailed, batchv1.JobReasonDeadlineExceeded)
	w.settle()
	w.expectStatus(v1alpha2.SnapshotFailed, "DeadlineExceeded", "not complete within 30s", "stopped at its deadline")
}

func TestACompleteJobWithoutAFullReportCountsAsInterrupted(t *testing.T) {
	broken := successReport()
	broken.Artifact.Checksum = ""
	for name, report := range map[string]*task.Report{
		"no artifact": {Succeeded: true}, "no checksum": broken, "an empty report": failedReport("", ""),
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, nil)
			w.settle()
			w.endAgent("now-1", report)
			w.job("now-1")
			w.endJob("now-1", batchv1.JobComplete, "")
			w.settle()
			w.expectStatus(v1alpha2.SnapshotStarted, "Interrupted")
		})
	}
}

func TestOnlyThePodOfTheJobCanReport(t *testing.T) {
	w := newWorld(t, nil)
	w.settle()
	text, err := successReport().Encode()
	kubetest.Must(t, err)
	kubetest.Must(t, w.store.Create(t.Context(), &corev1.Pod{
		Namespace: "ns", Name: "impostor", Labels: map[string]string{batchv1.JobNameLabel: "now-1"},
		Status: corev1.PodStatus{ContainerStatuses: []corev1.ContainerStatus{{
			Name: resource.AgentContainer, State: corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{Message: string(text)}},
		}}},
	}))
	w.endJob("now-1", batchv1.JobComplete, "")
	w.settle()
	w.expectStatus(v1alpha2.SnapshotStarted, "Interrupted")
}

func TestAForeignJobWithTheSameNameIsReportedAndKept(t *testing.T) {
	w := newWorld(t, nil)
	kubetest.Must(t, w.store.Create(t.Context(), &batchv1.Job{
		Namespace: "ns", Name: "now-1", Labels: map[string]string{v1alpha2.LabelSnapshot: "now"},
	}))
	for range 2 {
		_, err := w.Reconcile(t.Context(), reconcile.Request{NamespacedName: snapshotKey})
		kubetest.Must(t, err)
	}
	w.expectStatus(v1alpha2.SnapshotPending, v1alpha2.ReasonNameTaken, "Job now-1")
	w.expectJobs("now-1")
}

// Each case is named after the prerequisite that spec or disturb takes away. The snapshot must wait with this reason and message. If
// the case has heal, the snapshot must begin after that call. Otherwise it must fail at its deadline.
func TestMissingPrerequisites(t *testing.T) {
	name := func(n string) types.NamespacedName { return types.NamespacedName{Namespace: "ns", Name: n} }
	for _, tc := range []struct {
		name    string
		spec    func(*v1alpha2.EtcdSnapshot)
		disturb func(*world)
		reason  string
		message string
		heal    func(*world)
	}{
		{"a cluster", func(s *v1alpha2.EtcdSnapshot) { s.Spec.ClusterRef.Name = "other" }, nil,
			"ClusterMissing", "EtcdCluster other does not exist", nil},
		{"a cluster that has formed", nil, func(w *world) {
			c := &v1alpha2.EtcdCluster{}
			w.change(c, "demo", func() { c.Status.ClusterID = "" })
		}, "ClusterNotReady", "has not formed yet", func(w *world) {
			c := &v1alpha2.EtcdCluster{}
			w.change(c, "demo", func() { c.Status.ClusterID = "c1" })
		}},
		{"a cluster that is not paused", nil, func(w *world) {
			c := &v1alpha2.EtcdCluster{}
			w.change(c, "demo", func() { c.Spec.Replicas = new(int32(0)) })
		}, "ClusterNotReady", "paused", func(w *world) {
			c := &v1alpha2.EtcdCluster{}
			w.change(c, "demo", func() { c.Spec.Replicas = new(int32(1)) })
		}},
		{"a quorum", nil, func(w *world) {
			c := &v1alpha2.EtcdCluster{}
			w.change(c, "demo", func() {
				c.Status.Conditions = []metav1.Condition{{
					Type: v1alpha2.ConditionAvailable, Status: metav1.ConditionFalse, Reason: "QuorumLost", Message: "1 of 3",
				}}
			})
		}, "ClusterNotReady", "1 of 3", func(w *world) {
			c := &v1alpha2.EtcdCluster{}
			w.change(c, "demo", func() { c.Status.Conditions = nil })
		}},
		{"a Secret", func(s *v1alpha2.EtcdSnapshot) { s.Spec.Destination.S3.CredentialsSecretRef.Name = "late" }, nil,
			"SecretMissing", "Secret late with the credentials of the store does not exist", func(w *world) {
				kubetest.Must(w.t, w.store.Create(w.t.Context(), &corev1.Secret{Namespace: "ns", Name: "late",
					Data: map[string][]byte{resource.S3AccessKey: {1}, resource.S3SecretKey: {1}}}))
			}},
		{"a key of the Secret", nil, func(w *world) {
			s := &corev1.Secret{}
			kubetest.Must(w.t, w.store.Get(w.t.Context(), name("creds"), s))
			delete(s.Data, resource.S3SecretKey)
			kubetest.Must(w.t, w.store.Update(w.t.Context(), s))
		}, "SecretMissing", "has no value for the key AWS_SECRET_ACCESS_KEY", nil},
		{"a CA", func(s *v1alpha2.EtcdSnapshot) {
			s.Spec.Destination.S3.CASecretRef = &corev1.LocalObjectReference{Name: "creds"}
		}, nil, "SecretMissing", "the CAs of the store has no value for the key ca.crt", nil},
		{"the PersistentVolumeClaim of a new schedule", func(s *v1alpha2.EtcdSnapshot) {
			s.Spec.Destination = v1alpha2.SnapshotLocation{PVC: &v1alpha2.PVCLocation{ClaimName: "daily-snapshots"}}
		}, func(w *world) {
			schedule := &v1alpha2.EtcdSnapshotSchedule{Namespace: "ns", Name: "daily"}
			schedule.Spec.ClusterRef.Name = "demo"
			kubetest.Must(w.t, w.store.Create(w.t.Context(), schedule))
		}, "ClaimMissing", "waiting for EtcdSnapshotSchedule daily to create", nil},
		{"a PersistentVolumeClaim", func(s *v1alpha2.EtcdSnapshot) {
			s.Spec.Destination = v1alpha2.SnapshotLocation{PVC: &v1alpha2.PVCLocation{ClaimName: "disk"}}
		}, nil, "ClaimMissing", "PersistentVolumeClaim disk does not exist", func(w *world) {
			pvc := &corev1.PersistentVolumeClaim{Namespace: "ns", Name: "disk"}
			kubetest.Must(w.t, w.store.Create(w.t.Context(), pvc))
		}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := newWorld(t, tc.spec)
			if tc.disturb != nil {
				tc.disturb(w)
			}
			w.settle()
			w.expectStatus(v1alpha2.SnapshotPending, tc.reason, tc.message)
			w.expectJobs()
			if tc.heal != nil {
				tc.heal(w)
				w.advance(3 * time.Second)
				w.expectJobs("now-1")
				return
			}
			w.advance(time.Hour)
			w.expectStatus(v1alpha2.SnapshotFailed, "DeadlineExceeded", tc.message)
			w.expectJobs()
		})
	}
}

func TestAClusterWithTheAlarmNoSpaceCanBeSaved(t *testing.T) {
	w := newWorld(t, nil)
	c := &v1alpha2.EtcdCluster{}
	w.change(c, "demo", func() {
		c.Status.Conditions = []metav1.Condition{{
			Type: v1alpha2.ConditionAvailable, Status: metav1.ConditionFalse, Reason: v1alpha2.ReasonNoSpaceAlarm, Message: "NOSPACE",
		}}
	})
	w.settle()
	w.expectJobs("now-1")
}

func TestACrashAtAnyWriteCausesNoSecondAttempt(t *testing.T) {
	for failAt := 1; failAt <= 8; failAt++ {
		for _, takesEffect := range []bool{false, true} {
			w := newWorld(t, func(s *v1alpha2.EtcdSnapshot) { s.Spec.DeletionPolicy = v1alpha2.SnapshotDelete })
			w.writes.FailAt, w.writes.TakesEffect = failAt, takesEffect
			w.settle()
			w.expectJobs("now-1")
			if s := w.snapshot(); s.Status.Attempts != 1 || len(s.Finalizers) != 1 {
				t.Errorf("write %d: status is %+v, finalizers %v", failAt, s.Status, s.Finalizers)
			}
			w.endAgent("now-1", successReport())
			w.settle()
			w.expectStatus(v1alpha2.SnapshotComplete, "Complete")
			w.expectJobs("now-1")
		}
	}
}

func TestProgressOfARunningAttempt(t *testing.T) {
	w := newWorld(t, nil)
	var asked string
	bytes := int64(0)
	w.Progress = func(_ context.Context, ip string) (*v1alpha2.SnapshotProgress, error) {
		asked = ip
		return &v1alpha2.SnapshotProgress{Step: "Streaming", Member: "demo-a", Bytes: bytes}, nil
	}
	w.settle()
	w.pod("now-1", waitingAgent("ImagePullBackOff", "no such image"))
	w.advance(2 * time.Second)
	w.expectStatus(v1alpha2.SnapshotStarted, "Saving", "ImagePullBackOff: no such image")
	if asked != "" {
		t.Errorf("%q was queried before the agent runs", asked)
	}
	w.pod("now-1", corev1.PodStatus{Phase: corev1.PodRunning, PodIP: "10.0.0.7"})
	for bytes = range int64(3) {
		w.advance(2 * time.Second)
		if p := w.snapshot().Status.Progress; p == nil || p.Bytes != bytes || asked != "10.0.0.7" {
			t.Errorf("progress is %+v, of %s", p, asked)
		}
	}
}

func TestPodThatWaitsForAnOutdatedCABundleIsReplaced(t *testing.T) {
	w := newWorld(t, nil)
	w.secureMember("b1")
	w.settle()
	w.pod("now-1", waitingAgent("ContainerCreating", ""))
	w.advance(time.Minute)
	w.expectJobs("now-1") // the Pod is slow, but the CA bundle that it needs is still the current one
	w.secureMember("b2")
	w.advance(2 * time.Second)
	w.expectStatus(v1alpha2.SnapshotStarted, "Interrupted", "its Job was deleted")
	w.advance(5 * time.Second)
	w.expectJobs("now-2")
}

func TestAgentGetsTheCredentialsThatMembersRequire(t *testing.T) {
	w := newWorld(t, nil)
	w.secureMember("b1")
	c := &v1alpha2.EtcdCluster{}
	w.change(c, "demo", func() { c.Status.TLS.Client.Stage, c.Status.AuthEnabled = v1alpha2.TLSMutual, true })
	w.settle()
	w.expectStatus(v1alpha2.SnapshotPending, "ClusterNotReady", "client certificate")
	kubetest.Must(t, w.store.Create(t.Context(), &corev1.Secret{Namespace: "ns", Name: "demo-operator-tls"}))
	root := resource.RootSecret(c, resource.Root{Password: "sesame", Next: "open"})
	kubetest.Must(t, w.store.Create(t.Context(), root))
	w.advance(3 * time.Second)
	spec := w.job("now-1").Spec.Template.Spec
	var mounted []string
	for _, source := range spec.Volumes[1].Projected.Sources {
		if source.ConfigMap != nil {
			mounted = append(mounted, source.ConfigMap.Name)
			continue
		}
		mounted = append(mounted, source.Secret.Name)
	}
	if want := []string{"demo-client-trust-b1", "demo-operator-tls"}; !slices.Equal(mounted, want) {
		t.Errorf("the Pod mounts %q, want %q", mounted, want)
	}
	passwordSource := func(job string) string {
		for _, e := range w.job(job).Spec.Template.Spec.Containers[0].Env {
			if e.Name == task.EnvEtcdPassword {
				if !ptr.Deref(e.ValueFrom.SecretKeyRef.Optional, false) {
					t.Error("the Pod would never start if the change of the password ended first")
				}
				return e.ValueFrom.SecretKeyRef.Name + " " + e.ValueFrom.SecretKeyRef.Key
			}
		}
		return ""
	}
	if got := passwordSource("now-1"); got != "demo-operator-root password" {
		t.Errorf("the password comes from the Secret and key %q", got)
	}
	if _, given := w.taskOf("now-1"); given.Endpoints[0].URL != "https://demo-a.demo.ns.svc:2379" {
		t.Errorf("endpoints are %+v", given.Endpoints)
	}
	w.endAgent("now-1", failedReport(task.EtcdAccessDenied, "etcd rejects root"))
	w.advance(5 * time.Second)
	if got := passwordSource("now-2"); got != "demo-operator-root next-password" {
		t.Errorf("while the password changes, the second attempt uses %s", got)
	}
	w.mustNotLeak("sesame", "open")
}

func TestNoPasswordIsSentInPlainText(t *testing.T) {
	w := newWorld(t, nil)
	w.secureMember("b1")
	w.member("demo-b", nil) // this member has no TLS yet
	c := &v1alpha2.EtcdCluster{}
	w.change(c, "demo", func() { c.Status.AuthEnabled = true })
	kubetest.Must(t, w.store.Create(t.Context(), resource.RootSecret(c, resource.Root{Password: "sesame"})))
	w.settle()
	for _, e := range w.job("now-1").Spec.Template.Spec.Containers[0].Env {
		if e.Name == task.EnvEtcdPassword {
			t.Error("the password may be sent to a member without TLS")
		}
	}
}

// secureMember turns on client TLS for member demo-a, and makes the CA bundle with this ID the current one.
func (w *world) secureMember(bundle string) {
	w.t.Helper()
	c, m := &v1alpha2.EtcdCluster{}, &v1alpha2.EtcdMember{}
	w.change(c, "demo", func() {
		c.Status.TLS = &v1alpha2.TLSStatus{Client: &v1alpha2.PlaneTLSStatus{Stage: v1alpha2.TLSSecured, Bundle: bundle}}
	})
	w.change(m, "demo-a", func() {
		m.Spec.TLS = &v1alpha2.EtcdMemberTLS{ClientServerSecretRef: &corev1.LocalObjectReference{Name: "leaf"}}
	})
	kubetest.Must(w.t, w.store.Create(w.t.Context(), resource.TrustConfigMap(c, identity.ClientPlane, bundle, "PEM")))
}
