package schedule

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/metrics"
	"github.com/cozystack/etcd-operator/internal/runtime/prerequisite"
)

var (
	nightly = types.NamespacedName{Namespace: "ns", Name: "nightly"}
	eight   = time.Date(2026, 3, 1, 8, 0, 0, 0, time.UTC)
)

// world is a cluster with a schedule in a fake API server. It also replaces the clock and the snapshot controller.
// A run is one of the times at which the schedule is due to take a snapshot.
type world struct {
	*Reconciler
	t                *testing.T
	store            client.Client
	recorder         *events.FakeRecorder
	registry         *prometheus.Registry
	now              time.Time     // of the operator
	skew             time.Duration // how far the operator's clock is ahead of the API server's
	writes           kubetest.Writes
	revision         int64
	clusterID        string // in new snapshots
	snapshotBytes    int64
	snapshotDuration time.Duration            // time that a snapshot takes
	fails            func(due time.Time) bool // whether the snapshot of this run fails
	created          []string                 // runs with an EtcdSnapshot, as hh:mm:ss
	verified         []string                 // runs with a verified snapshot, as hh:mm:ss
	deleted          []string                 // runs whose snapshot was deleted with its data, as hh:mm
}

// newWorld returns a world whose schedule has an expression such as "* * * * *" or "@every 90s". change, if not nil, edits its spec.
func newWorld(t *testing.T, spec string, change func(*v1alpha2.EtcdSnapshotScheduleSpec)) *world {
	t.Helper()
	w := &world{t: t, recorder: events.NewFakeRecorder(10000), registry: prometheus.NewRegistry(), now: eight,
		clusterID: "1", snapshotDuration: 5 * time.Second, fails: func(time.Time) bool { return false }}
	w.store = kubetest.NewClientBuilder().
		WithStatusSubresource(&v1alpha2.EtcdSnapshotSchedule{}, &v1alpha2.EtcdSnapshot{}, &v1alpha2.EtcdCluster{}).Build()
	w.Reconciler = &Reconciler{
		Client:    w.writes.Client(kubetest.Intercept(w.store, w.serve)),
		APIReader: w.store, Names: w.store, Recorder: w.recorder, Metrics: metrics.New(w.registry), Now: func() time.Time { return w.now },
	}
	w.create(&v1alpha2.EtcdCluster{Namespace: "ns", Name: "demo"})
	w.create(&corev1.PersistentVolumeClaim{Namespace: "ns", Name: "backup"})
	schedule := &v1alpha2.EtcdSnapshotSchedule{
		Namespace: "ns", Name: "nightly", CreationTimestamp: metav1.NewTime(eight), Generation: 1,
		Spec: v1alpha2.EtcdSnapshotScheduleSpec{
			Schedule: spec, ConcurrencyPolicy: v1alpha2.ConcurrencyForbid, DeletionPolicy: v1alpha2.SnapshotRetain,
			Destination: v1alpha2.SnapshotLocation{PVC: &v1alpha2.PVCLocation{ClaimName: "backup"}},
		},
	}
	schedule.Spec.ClusterRef.Name = "demo"
	if change != nil {
		change(&schedule.Spec)
	}
	w.create(schedule)
	return w
}

func keepLast(n int32) *v1alpha2.SnapshotRetention {
	return &v1alpha2.SnapshotRetention{KeepLast: new(n)}
}

// serve gives new objects the time of the API server, and notes which runs get an EtcdSnapshot.
func (w *world) serve(r kubetest.Request, send func() error) error {
	if r.Verb != kubetest.Create {
		return send()
	}
	r.Object.(client.Object).SetCreationTimestamp(metav1.NewTime(w.now.Add(-w.skew)))
	err := send()
	if snapshot, is := r.Object.(*v1alpha2.EtcdSnapshot); is && err == nil {
		w.created = append(w.created, w.due(snapshot).Format(time.TimeOnly))
	}
	return err
}

// due returns the time for which an EtcdSnapshot was scheduled.
func (w *world) due(o client.Object) time.Time {
	w.t.Helper()
	due, err := time.Parse(time.RFC3339, o.GetAnnotations()[v1alpha2.AnnotationScheduledAt])
	kubetest.Must(w.t, err)
	return due
}

func (w *world) create(o client.Object) {
	w.t.Helper()
	kubetest.Must(w.t, w.store.Create(w.t.Context(), o))
}

func (w *world) schedule() *v1alpha2.EtcdSnapshotSchedule {
	w.t.Helper()
	return kubetest.MustGet[v1alpha2.EtcdSnapshotSchedule](w.t, w.store, nightly)
}

func (w *world) change(change func(*v1alpha2.EtcdSnapshotScheduleSpec)) {
	w.t.Helper()
	s := w.schedule()
	change(&s.Spec)
	kubetest.Must(w.t, w.store.Update(w.t.Context(), s))
}

func (w *world) snapshots() (items []v1alpha2.EtcdSnapshot) {
	w.t.Helper()
	var list v1alpha2.EtcdSnapshotList
	kubetest.Must(w.t, w.store.List(w.t.Context(), &list))
	return list.Items
}

// listSnapshots lists the existing snapshots, such as "08:01CV 08:02-". The time of the run is followed by the phase (Complete, Failed,
// or - for any other), and by the outcome of the verification, if any (Verified, Failed or Inconclusive).
func (w *world) listSnapshots() string {
	w.t.Helper()
	var names []string
	for _, s := range w.snapshots() {
		mark := map[v1alpha2.SnapshotPhase]string{v1alpha2.SnapshotComplete: "C", v1alpha2.SnapshotFailed: "F"}[s.Status.Phase]
		if mark == "" {
			mark = "-"
		}
		if s.Status.Verification != nil {
			mark += string(s.Status.Verification.Outcome)[:1]
		}
		names = append(names, w.due(&s).Format("15:04")+mark)
	}
	return strings.Join(slices.Sorted(slices.Values(names)), " ")
}

// pass reconciles the schedule until the operator has nothing more to write, and returns the time until it wants to reconcile again.
func (w *world) pass() time.Duration {
	w.t.Helper()
	return w.writes.SettleStrictly(w.t, 100, w, nightly).RequeueAfter
}

// run advances the clock by d in steps, and lets the schedule controller and the simulated snapshot controller work at each step.
func (w *world) run(d time.Duration) {
	w.t.Helper()
	for end := w.now.Add(d); ; {
		next := w.pass()
		if w.playSnapshotController() {
			continue
		}
		step := min(next, w.snapshotDuration, end.Sub(w.now))
		if w.now = w.now.Add(step); step <= 0 {
			return
		}
	}
}

// playSnapshotController does the work of the snapshot controller, and reports whether there was any.
func (w *world) playSnapshotController() (did bool) {
	w.t.Helper()
	for _, s := range w.snapshots() {
		switch {
		case !s.DeletionTimestamp.IsZero():
			w.deleted = append(w.deleted, w.due(&s).Format("15:04"))
			controllerutil.RemoveFinalizer(&s, v1alpha2.FinalizerSnapshot)
			kubetest.Must(w.t, w.store.Update(w.t.Context(), &s))
		case s.Status.Phase == "" && !w.now.Add(-w.skew).Before(s.CreationTimestamp.Add(w.snapshotDuration)):
			w.finish(&s)
		case s.Status.Phase == v1alpha2.SnapshotComplete && w.isVerificationDue(&s):
			s.Status.Verification = &v1alpha2.SnapshotVerification{
				Request: s.Annotations[v1alpha2.AnnotationVerify], Outcome: v1alpha2.VerificationVerified,
				StartedAt: new(metav1.NewTime(w.now)), CompletedAt: new(metav1.NewTime(w.now)),
			}
			meta.SetStatusCondition(&s.Status.Conditions, metav1.Condition{Type: v1alpha2.ConditionVerified, Status: metav1.ConditionTrue})
			kubetest.Must(w.t, w.store.Status().Update(w.t.Context(), &s))
			w.verified = append(w.verified, w.due(&s).Format(time.TimeOnly))
		default:
			continue
		}
		did = true
	}
	return did
}

func (w *world) isVerificationDue(s *v1alpha2.EtcdSnapshot) bool {
	request := s.Annotations[v1alpha2.AnnotationVerify]
	return request != "" && (s.Status.Verification == nil || s.Status.Verification.Request != request)
}

// finish sets the phase of a snapshot to Failed if w.fails says so, and otherwise to Complete.
func (w *world) finish(s *v1alpha2.EtcdSnapshot) {
	w.t.Helper()
	s.Status.CompletedAt = new(metav1.NewTime(w.now))
	if w.fails(w.due(s)) {
		s.Status.Phase = v1alpha2.SnapshotFailed
		meta.SetStatusCondition(&s.Status.Conditions, metav1.Condition{
			Type: v1alpha2.ConditionReady, Status: metav1.ConditionFalse, Reason: "StoreUnreachable", Message: "the store does not answer",
		})
	} else {
		w.revision++
		s.Status.Phase = v1alpha2.SnapshotComplete
		s.Status.Artifact = &v1alpha2.SnapshotArtifact{
			ClusterID: w.clusterID, Revision: w.revision, SizeBytes: w.snapshotBytes, URI: "pvc://backup/" + s.Name, Checksum: "sha256:0",
		}
		key, _ := prerequisite.PublicKey(w.t.Context(), w.store, s.Namespace, s.Spec.Destination)
		s.Status.Artifact.EncryptedFor = string(key.Name())
		if key != "" {
			s.Status.PrefixKeys = []string{string(key.Name())}
		}
	}
	kubetest.Must(w.t, w.store.Status().Update(w.t.Context(), s))
}

// conditions lists all conditions, as Type=Status(Reason).
func (w *world) conditions() string {
	w.t.Helper()
	var b strings.Builder
	for _, c := range w.schedule().Status.Conditions {
		fmt.Fprintf(&b, "%s=%s(%s) ", c.Type, c.Status, c.Reason)
	}
	return strings.TrimSpace(b.String())
}

// takeEvents returns the Events since the last call.
func (w *world) takeEvents() []string { return kubetest.TakeEvents(w.recorder) }
