package defrag

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

// two is 2:00 at night, the time of the schedules in these tests.
var two = time.Date(2026, 3, 1, 2, 0, 0, 0, time.UTC)

// world has one policy for a cluster of one member.
type world struct {
	t       *testing.T
	store   client.Client
	now     time.Time
	cluster model.Cluster
	missing bool // the cluster does not exist
	events  *events.FakeRecorder
}

func newWorld(t *testing.T, policy v1alpha2.EtcdDefragPolicySpec) *world {
	t.Helper()
	policy.ClusterRef.Name = "demo"
	o := &v1alpha2.EtcdDefragPolicy{
		Namespace: "ns", Name: "tidy", UID: "u", CreationTimestamp: metav1.NewTime(two.Add(-time.Hour)),
		Spec: policy,
	}
	w := &world{t: t, now: two, cluster: model.Cluster{Want: 1, ClusterID: 1, HasMemberList: true,
		Members: []model.Member{{Name: "a", Health: model.Serves}}}}
	w.fragment()
	w.events = events.NewFakeRecorder(10)
	w.store = kubetest.NewClientBuilder().WithStatusSubresource(&v1alpha2.EtcdDefrag{}, &v1alpha2.EtcdDefragPolicy{}).
		WithObjects(o).Build()
	return w
}

// fragment gives the member a database of 1000 MiB, of which only 100 MiB are in use.
func (w *world) fragment() {
	w.cluster.Members[0].DBSize, w.cluster.Members[0].DBInUse = 1000<<20, 100<<20
}

func (w *world) observe(context.Context, types.NamespacedName) (model.Cluster, error) {
	if w.missing {
		return model.Cluster{}, apierrors.NewNotFound(schema.GroupResource{}, "demo")
	}
	return w.cluster, nil
}

// reconcile runs the policy until it has nothing left to do now, and returns the names of its EtcdDefrags and its reason.
func (w *world) reconcile() (names []string, reason string) {
	w.t.Helper()
	r := &PolicyReconciler{Client: w.store, ObserveCluster: w.observe, Recorder: w.events, Now: func() time.Time { return w.now }}
	key := types.NamespacedName{Namespace: "ns", Name: "tidy"}
	for range 5 {
		if _, err := r.Reconcile(w.t.Context(), reconcile.Request{NamespacedName: key}); err != nil {
			w.t.Fatal(err)
		}
	}
	for _, o := range w.defrags() {
		names = append(names, o.Name)
	}
	var policy v1alpha2.EtcdDefragPolicy
	kubetest.Must(w.t, w.store.Get(w.t.Context(), key, &policy))
	return names, meta.FindStatusCondition(policy.Status.Conditions, v1alpha2.ConditionReady).Reason
}

func (w *world) defrags() []v1alpha2.EtcdDefrag {
	w.t.Helper()
	var all v1alpha2.EtcdDefragList
	kubetest.Must(w.t, w.store.List(w.t.Context(), &all))
	return all.Items
}

// end gives all unfinished EtcdDefrags this final phase.
func (w *world) end(phase v1alpha2.EtcdDefragPhase) {
	w.t.Helper()
	for _, o := range w.defrags() {
		if !isFinished(&o) {
			o.Status.Phase, o.Status.CompletedAt = phase, &metav1.Time{Time: w.now}
			kubetest.Must(w.t, w.store.Status().Update(w.t.Context(), &o))
		}
	}
}

// expect reconciles the policy, and checks the reason of its condition Ready and the names of all EtcdDefrags. step labels a failure.
func (w *world) expect(step, reason string, names ...string) {
	w.t.Helper()
	if got, why := w.reconcile(); !slices.Equal(got, names) || why != reason {
		w.t.Errorf("%s: got %v, %s", step, got, why)
	}
}

// A window begins at each scheduled time and lasts an hour by default. A defragmentation may begin only within it.
func TestPolicyCreatesOneDefragInEachWindow(t *testing.T) {
	w := newWorld(t, v1alpha2.EtcdDefragPolicySpec{Schedule: "0 2 * * *", HistoryLimit: new(int32(1))})
	w.now = two.Add(-time.Minute)
	w.expect("before the window", v1alpha2.ReasonOutsideWindow)
	w.now = two.Add(time.Minute)
	w.expect("in the window", v1alpha2.ReasonDefragmenting, "tidy-20260301-020000")
	w.end(v1alpha2.EtcdDefragPhaseComplete)
	w.now = two.Add(30 * time.Minute)
	w.expect("no second one in the same window", v1alpha2.ReasonOutsideWindow, "tidy-20260301-020000")
	w.now = two.Add(26 * time.Hour)
	w.expect("an hour after the next day's window has ended", v1alpha2.ReasonOutsideWindow, "tidy-20260301-020000")
	w.now = two.Add(48 * time.Hour)
	w.expect("in the window of the third day", v1alpha2.ReasonDefragmenting, "tidy-20260301-020000", "tidy-20260303-020000")
	w.end(v1alpha2.EtcdDefragPhaseFailed)
	w.expect("the history is limited, and failures are reported", v1alpha2.ReasonDefragFailed, "tidy-20260303-020000")
}

func TestPolicyWithoutAScheduleCreatesADefragWhenADatabaseHasFreeSpace(t *testing.T) {
	w := newWorld(t, v1alpha2.EtcdDefragPolicySpec{})
	w.cluster.Members[0].DBSize = 150 << 20
	w.expect("little free space", v1alpha2.ReasonNothingToReclaim)
	w.fragment()
	w.expect("much free space", v1alpha2.ReasonDefragmenting, "tidy-20260301-020000")
	w.now = two.Add(2 * time.Hour)
	w.expect("the last one is unfinished", v1alpha2.ReasonDefragmenting, "tidy-20260301-020000")
	w.end(v1alpha2.EtcdDefragPhaseComplete)
	w.expect("free space again", v1alpha2.ReasonDefragmenting, "tidy-20260301-020000", "tidy-20260301-040000")
}

func TestPolicyReportsAnInvalidSchedule(t *testing.T) {
	w := newWorld(t, v1alpha2.EtcdDefragPolicySpec{Schedule: "at night"})
	w.expect("invalid", v1alpha2.ReasonInvalidSchedule)
}

// TestDefragsOfAClusterRunOneAfterTheOther also checks that an ended EtcdDefrag is deleted after its time to live.
func TestDefragsOfAClusterRunOneAfterTheOther(t *testing.T) {
	w := newWorld(t, v1alpha2.EtcdDefragPolicySpec{Suspend: true})
	w.expect("suspended", v1alpha2.ReasonSuspended)
	member := &v1alpha2.EtcdMember{}
	member.Namespace, member.Name, member.Labels = "ns", "a", map[string]string{v1alpha2.LabelCluster: "demo"}
	kubetest.Must(t, w.store.Create(t.Context(), member))
	recorder := events.NewFakeRecorder(10)
	r := &Reconciler{Client: w.store, ObserveCluster: w.observe, Recorder: recorder, Now: func() time.Time { return w.now }}
	for _, name := range []string{"first", "second"} {
		o := &v1alpha2.EtcdDefrag{Namespace: "ns", Name: name, UID: types.UID(name)}
		o.Spec.ClusterRef.Name, o.Spec.TTLSecondsAfterFinished = "demo", new(int32(60))
		kubetest.Must(t, w.store.Create(t.Context(), o))
	}
	// reconcileBoth returns a line with phase and message for each EtcdDefrag, and then the request in the annotation of the member.
	// A request is the name and the UID of an EtcdDefrag, which are the same here: "first/first".
	reconcileBoth := func() (states string) {
		for range 4 {
			for _, name := range []string{"second", "first"} {
				key := types.NamespacedName{Namespace: "ns", Name: name}
				if _, err := r.Reconcile(t.Context(), reconcile.Request{NamespacedName: key}); err != nil {
					t.Fatal(err)
				}
			}
		}
		for _, o := range w.defrags() {
			states += string(o.Status.Phase) + " " + o.Status.Conditions[0].Message + "\n"
		}
		kubetest.Must(t, w.store.Get(t.Context(), client.ObjectKeyFromObject(member), member))
		return states + member.Annotations[v1alpha2.AnnotationDefrag]
	}
	const begun = "Running 0 of 1 members defragmented, which freed 0 MiB so far\nPending waiting for EtcdDefrag first to finish\nfirst/first"
	if got := reconcileBoth(); got != begun {
		t.Errorf("got %s", got)
	}
	member.Status.Defragmentation = &v1alpha2.MemberDefragmentation{Request: "first/first", FinishedAt: &metav1.Time{Time: w.now},
		DBSizeBefore: 1000 << 20, DBSizeAfter: 100 << 20}
	kubetest.Must(t, w.store.Update(t.Context(), member))
	if got := reconcileBoth(); !strings.HasPrefix(got, "Complete 1 of 1 members defragmented, which freed 900 MiB\nRunning") ||
		!strings.HasSuffix(got, "second/second") {
		t.Errorf("got %s", got)
	}
	if len(recorder.Events) != 1 || !strings.HasPrefix(<-recorder.Events, "Normal Defragmented") {
		t.Error("there is no Event")
	}
	w.now = w.now.Add(time.Hour)
	if reconcileBoth(); len(w.defrags()) != 1 {
		t.Error("the ended EtcdDefrag still exists")
	}
}

func TestPolicyHasAWindowWithAnyDeadline(t *testing.T) {
	for _, seconds := range []int64{0, 9999999999} {
		w := newWorld(t, v1alpha2.EtcdDefragPolicySpec{Schedule: "0 2 * * *", StartingDeadlineSeconds: &seconds})
		w.now = two.Add(time.Minute)
		w.expect("in the window", v1alpha2.ReasonDefragmenting, "tidy-20260301-020000")
	}
}

func TestPolicyWarnsOnceOfAMissingCluster(t *testing.T) {
	w := newWorld(t, v1alpha2.EtcdDefragPolicySpec{})
	w.missing = true
	w.expect("without a cluster", v1alpha2.ReasonClusterMissing)
	if n := len(w.events.Events); n != 1 || !strings.HasPrefix(<-w.events.Events, "Warning ClusterMissing") {
		t.Errorf("got %d Events, want one Warning", n)
	}
}
