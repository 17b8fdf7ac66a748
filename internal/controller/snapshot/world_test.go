package snapshot

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	testingclock "k8s.io/utils/clock/testing"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/metrics"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/runtime/requeue"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

var (
	noon        = time.Date(2026, 1, 2, 12, 0, 0, 0, time.UTC)
	snapshotKey = types.NamespacedName{Namespace: "ns", Name: "now"}
)

// world is a cluster of one member and an EtcdSnapshot of it, in a fake API server. No Jobs run: the tests set the status of each Job,
// and the report of its agent (the process that saves, verifies or deletes the snapshot).
// The cluster is called "demo", and the EtcdSnapshot "now". Job now-N is attempt N to save it.
type world struct {
	*Reconciler
	t        *testing.T
	store    client.Client
	clock    *testingclock.FakeClock
	recorder *events.FakeRecorder
	registry *prometheus.Registry
	writes   kubetest.Writes
}

func newWorld(t *testing.T, change func(*v1alpha2.EtcdSnapshot)) *world {
	t.Helper()
	w := &world{t: t, clock: testingclock.NewFakeClock(noon), recorder: events.NewFakeRecorder(1000)}
	w.store = kubetest.NewClientBuilder().
		WithStatusSubresource(&v1alpha2.EtcdCluster{}, &v1alpha2.EtcdMember{}, &v1alpha2.EtcdSnapshot{}, &batchv1.Job{}).Build()
	w.registry = prometheus.NewRegistry()
	w.Reconciler = &Reconciler{
		Client:    w.writes.Client(kubetest.Intercept(w.store, w.serve)),
		APIReader: w.store, Recorder: w.recorder, Metrics: metrics.New(w.registry), Now: w.clock.Now,
		OperatorImage: "operator:dev", EtcdRepository: "registry.example/etcd",
	}
	cluster := &v1alpha2.EtcdCluster{
		Namespace: "ns", Name: "demo", UID: "u1",
		Spec:   v1alpha2.EtcdClusterSpec{Version: "3.6.16"},
		Status: v1alpha2.EtcdClusterStatus{ClusterID: "c1"},
	}
	kubetest.Must(t, w.store.Create(t.Context(), cluster))
	w.member("demo-a", nil)
	kubetest.Must(t, w.store.Create(t.Context(), &corev1.Secret{
		Namespace: "ns", Name: "creds",
		Data: map[string][]byte{resource.S3AccessKey: []byte("id"), resource.S3SecretKey: []byte("sesame")},
	}))
	s := &v1alpha2.EtcdSnapshot{
		Namespace: "ns", Name: "now", UID: "s1", CreationTimestamp: metav1.NewTime(noon), Generation: 1,
		Spec: v1alpha2.EtcdSnapshotSpec{
			ClusterRef: corev1.LocalObjectReference{Name: "demo"}, DeletionPolicy: v1alpha2.SnapshotRetain,
			Destination: v1alpha2.SnapshotLocation{S3: &v1alpha2.S3Location{
				Endpoint: "https://s3.example.org", Bucket: "backup", Key: "prod", CredentialsSecretRef: &corev1.LocalObjectReference{Name: "creds"},
			}},
		},
	}
	if change != nil {
		change(s)
	}
	kubetest.Must(t, w.store.Create(t.Context(), s))
	return w
}

// serve gives new objects their time of creation, as the API server does.
func (w *world) serve(r kubetest.Request, send func() error) error {
	if r.Verb == kubetest.Create {
		r.Object.(client.Object).SetCreationTimestamp(metav1.NewTime(w.clock.Now()))
	}
	return send()
}

// member adds a voter.
func (w *world) member(name string, tls *v1alpha2.EtcdMemberTLS) {
	w.t.Helper()
	kubetest.Must(w.t, w.store.Create(w.t.Context(), &v1alpha2.EtcdMember{
		Namespace: "ns", Name: name, Labels: identity.Labels("demo", "u1", "member"),
		Spec:   v1alpha2.EtcdMemberSpec{ClusterName: "demo", TLS: tls},
		Status: v1alpha2.EtcdMemberStatus{IsVoter: true},
	}))
}

// change reads the object with this name into o, calls change, and writes o back together with its status.
func (w *world) change(o client.Object, name string, change func()) {
	w.t.Helper()
	kubetest.Must(w.t, w.store.Get(w.t.Context(), types.NamespacedName{Namespace: "ns", Name: name}, o))
	change()
	kubetest.UpdateWithStatus(w.t, w.store, o)
}

// snapshot returns the EtcdSnapshot, nil if it is gone.
func (w *world) snapshot() *v1alpha2.EtcdSnapshot {
	w.t.Helper()
	return kubetest.Find[v1alpha2.EtcdSnapshot](w.t, w.store, snapshotKey)
}

func (w *world) jobs() (names []string) {
	w.t.Helper()
	var jobs batchv1.JobList
	kubetest.Must(w.t, w.store.List(w.t.Context(), &jobs))
	for i := range jobs.Items {
		names = append(names, jobs.Items[i].Name)
	}
	slices.Sort(names)
	return names
}

func (w *world) job(name string) *batchv1.Job {
	w.t.Helper()
	return kubetest.MustGet[batchv1.Job](w.t, w.store, client.ObjectKey{Namespace: "ns", Name: name})
}

// pod creates the Pod of a Job, or replaces it.
func (w *world) pod(job string, status corev1.PodStatus) {
	w.t.Helper()
	j := w.job(job)
	pod := &corev1.Pod{
		Namespace: "ns", Name: job + "-pod", Labels: map[string]string{batchv1.JobNameLabel: job},
		OwnerReferences: []metav1.OwnerReference{*metav1.NewControllerRef(j, batchv1.SchemeGroupVersion.WithKind("Job"))},
		Status:          status,
	}
	kubetest.Must(w.t, client.IgnoreNotFound(w.store.Delete(w.t.Context(), pod.DeepCopy())))
	kubetest.Must(w.t, w.store.Create(w.t.Context(), pod))
}

func agentStatus(phase corev1.PodPhase, state corev1.ContainerState) corev1.PodStatus {
	return corev1.PodStatus{Phase: phase, ContainerStatuses: []corev1.ContainerStatus{{Name: resource.AgentContainer, State: state}}}
}

func waitingAgent(reason, message string) corev1.PodStatus {
	return agentStatus(corev1.PodPending, corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: reason, Message: message}})
}

// endAgent ends the agent of a Job with a report. Without a report, its Pod disappears.
func (w *world) endAgent(job string, report *task.Report) {
	w.t.Helper()
	kind := batchv1.JobFailed
	if report != nil {
		code := int32(1)
		if report.Succeeded {
			kind, code = batchv1.JobComplete, 0
		}
		text, err := report.Encode()
		kubetest.Must(w.t, err)
		w.pod(job, agentStatus(corev1.PodSucceeded, corev1.ContainerState{
			Terminated: &corev1.ContainerStateTerminated{ExitCode: code, Message: string(text)},
		}))
	}
	w.endJob(job, kind, "")
}

// endJob adds a condition to a Job. As in Kubernetes, Failed comes after FailureTarget, and both stay.
func (w *world) endJob(job string, kind batchv1.JobConditionType, reason string) {
	w.t.Helper()
	j := w.job(job)
	j.Status.StartTime = &metav1.Time{Time: w.clock.Now().Add(-3 * time.Second)}
	kinds := []batchv1.JobConditionType{kind}
	if kind == batchv1.JobFailed && len(j.Status.Conditions) == 0 {
		kinds = []batchv1.JobConditionType{batchv1.JobFailureTarget, kind}
	}
	for _, kind := range kinds {
		j.Status.Conditions = append(j.Status.Conditions, batchv1.JobCondition{
			Type: kind, Status: corev1.ConditionTrue, Reason: reason, LastTransitionTime: metav1.NewTime(w.clock.Now()),
		})
	}
	kubetest.Must(w.t, w.store.Status().Update(w.t.Context(), j))
}

func successReport() *task.Report {
	return &task.Report{Succeeded: true, Artifact: &v1alpha2.SnapshotArtifact{
		URI: "s3://backup/prod/now.db", SizeBytes: 5 << 20, Checksum: "sha256:abc", Revision: 42, ClusterID: "c1", EtcdVersion: "3.6.16",
	}}
}

func failedReport(reason task.Reason, message string) *task.Report {
	return &task.Report{Reason: reason, Message: message}
}

// settle reconciles the EtcdSnapshot until nothing more is written.
func (w *world) settle() reconcile.Result {
	w.t.Helper()
	return w.writes.SettleStrictly(w.t, 30, requeue.Wrap(w), snapshotKey)
}

// advance moves the clock forward, and reconciles until nothing more is written.
func (w *world) advance(d time.Duration) {
	w.t.Helper()
	w.clock.Step(d)
	w.settle()
}

// expectStatus checks the phase, and the reason and message of Ready.
func (w *world) expectStatus(phase v1alpha2.SnapshotPhase, reason string, saying ...string) {
	w.t.Helper()
	status := w.snapshot().Status
	kubetest.ExpectCondition(w.t, status.Conditions, v1alpha2.ConditionReady, phase == v1alpha2.SnapshotComplete, reason, saying...)
	if status.Phase != phase {
		w.t.Fatalf("the phase is %s, want %s", status.Phase, phase)
	}
}

func (w *world) expectJobs(want ...string) {
	w.t.Helper()
	if got := w.jobs(); !slices.Equal(got, want) {
		w.t.Fatalf("Jobs are %q, want %q", got, want)
	}
}

// takeEventReasons returns the reasons of the Events since the last call.
func (w *world) takeEventReasons() (reasons []string) {
	for len(w.recorder.Events) > 0 {
		reasons = append(reasons, strings.Fields(<-w.recorder.Events)[1])
	}
	return reasons
}

// taskOf returns the command of a Job's agent (save, delete, or drill for a verification) and its parameters.
func (w *world) taskOf(job string) (kind string, given task.Task) {
	w.t.Helper()
	c := w.job(job).Spec.Template.Spec.Containers[0]
	text, _ := strings.CutPrefix(c.Command[3], "--task=")
	kubetest.Must(w.t, json.Unmarshal([]byte(text), &given))
	return c.Command[2], given
}

// mustNotLeak checks that these secret values appear neither in the EtcdSnapshot nor in a Job.
func (w *world) mustNotLeak(secrets ...string) {
	w.t.Helper()
	var jobs batchv1.JobList
	kubetest.Must(w.t, w.store.List(w.t.Context(), &jobs))
	text := fmt.Sprintf("%+v %+v", w.snapshot(), jobs)
	for _, secret := range secrets {
		if strings.Contains(text, secret) {
			w.t.Errorf("%s is visible", secret)
		}
	}
}
