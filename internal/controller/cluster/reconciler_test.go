package cluster

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	testingclock "k8s.io/utils/clock/testing"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/etcd/etcdfake"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/metrics"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

var demo = types.NamespacedName{Namespace: "ns", Name: "demo"}

// testReconciler is a reconciler whose cache can differ from the API server.
type testReconciler struct {
	*Reconciler
	cached, live client.Client
	writes       kubetest.Writes // creations and patches; not those of the status
}

func newTestReconciler(t *testing.T, cached, live []client.Object) *testReconciler {
	t.Helper()
	b := &testReconciler{}
	build := func(objects []client.Object) client.Client {
		builder := kubetest.NewClientBuilder().WithStatusSubresource(&v1alpha2.EtcdCluster{}, &v1alpha2.EtcdMember{})
		return kubetest.Intercept(builder.WithObjects(objects...).Build(), func(r kubetest.Request, send func() error) error {
			if r.Verb == kubetest.Create || r.Verb == kubetest.Patch {
				b.writes.Add(r.String())
			}
			return send()
		})
	}
	b.cached, b.live = build(cached), build(live)
	now := testingclock.NewFakeClock(noon)
	b.Reconciler = &Reconciler{
		Client: b.live,
		Observer: &observe.Observer{
			Cached: b.cached, APIReader: b.live, Dialer: etcdfake.New(now).Dialer(), ClientURL: observe.ClientURL, Now: now.Now,
		},
		Recorder: events.NewFakeRecorder(100), Metrics: metrics.New(prometheus.NewRegistry()), Now: now.Now,
	}
	return b
}

func (b *testReconciler) reconcileOnce(t *testing.T) reconcile.Result {
	t.Helper()
	res, err := b.Reconcile(context.Background(), reconcile.Request{NamespacedName: demo})
	if err != nil {
		t.Fatal(err)
	}
	return res
}

func etcdCluster(change func(*v1alpha2.EtcdCluster)) *v1alpha2.EtcdCluster {
	c := &v1alpha2.EtcdCluster{
		Namespace: demo.Namespace, Name: demo.Name, UID: "u1", Generation: 1, CreationTimestamp: metav1.NewTime(noon.Add(-time.Minute)),
		Spec: v1alpha2.EtcdClusterSpec{Replicas: new(int32(3)), Version: "3.6.16"},
	}
	change(c)
	return c
}

func unchanged(*v1alpha2.EtcdCluster) {}

// The cache has a new cluster, whose first step is to create its headless Service. In each case, the API server has a newer state that
// forbids this step, so the operator must create and patch nothing.
func TestCachedStateIsConfirmedBeforeEachStep(t *testing.T) {
	for name, live := range map[string][]client.Object{
		"the cluster is gone": nil,
		"the cluster is being deleted": {etcdCluster(func(c *v1alpha2.EtcdCluster) {
			c.DeletionTimestamp, c.Finalizers = new(metav1.NewTime(noon)), []string{"foregroundDeletion"}
		})},
		"reconciling was switched off": {etcdCluster(func(c *v1alpha2.EtcdCluster) {
			c.Annotations = map[string]string{v1alpha2.AnnotationReconcile: v1alpha2.ReconcileDisabled}
		})},
		"the Service exists and belongs to another owner": {
			etcdCluster(unchanged), &corev1.Service{Namespace: demo.Namespace, Name: demo.Name},
		},
	} {
		t.Run(name, func(t *testing.T) {
			b := newTestReconciler(t, []client.Object{etcdCluster(unchanged)}, live)
			b.reconcileOnce(t)
			if len(b.writes.Log) > 0 {
				t.Errorf("wrote %v", b.writes.Log)
			}
		})
	}
}

func TestAPassMakesOneWrite(t *testing.T) {
	b := newTestReconciler(t, []client.Object{etcdCluster(unchanged)}, []client.Object{etcdCluster(unchanged)})
	res := b.reconcileOnce(t)
	if len(b.writes.Log) != 1 || b.writes.Log[0] != "create demo" {
		t.Errorf("wrote %v, want the headless Service", b.writes.Log)
	}
	if res.RequeueAfter <= 0 {
		t.Error("a step was taken, but the cluster is not reconciled again")
	}
	if err := b.live.Get(context.Background(), demo, &corev1.Service{}); err != nil {
		t.Errorf("the headless Service: %v", err)
	}
}

func TestAStepThatKubernetesRejectsIsReportedAndDoesNotCountAsProgress(t *testing.T) {
	waiting := etcdCluster(func(c *v1alpha2.EtcdCluster) {
		c.Status.ObservedGeneration, c.Status.LastReplicas = 1, 3
		c.Status.LastProgressTime = &metav1.Time{Time: noon.Add(-time.Minute)}
	})
	b := newTestReconciler(t, []client.Object{waiting}, []client.Object{waiting.DeepCopy()})
	b.Client = kubetest.Refuse[any](b.live, kubetest.Create, kubetest.Forbidden("services", "exceeded quota"))
	if _, err := b.Reconcile(t.Context(), reconcile.Request{NamespacedName: demo}); !apierrors.IsForbidden(err) {
		t.Errorf("got %v", err)
	}
	c := &v1alpha2.EtcdCluster{}
	if err := b.live.Get(t.Context(), demo, c); err != nil {
		t.Fatal(err)
	}
	ready, before := meta.FindStatusCondition(c.Status.Conditions, v1alpha2.ConditionReady), waiting.Status.LastProgressTime
	if !c.Status.LastProgressTime.Equal(before) || ready == nil || !strings.Contains(ready.Message, "exceeded quota") {
		t.Errorf("the status is %+v", c.Status)
	}
}

func TestADeletedClusterIsNotReconciledAgain(t *testing.T) {
	b := newTestReconciler(t, nil, nil)
	if res := b.reconcileOnce(t); res != (reconcile.Result{}) {
		t.Errorf("a deleted cluster is reconciled again: %v", res)
	}
	if err := b.live.Get(context.Background(), demo, &v1alpha2.EtcdCluster{}); !apierrors.IsNotFound(err) {
		t.Errorf("reading the deleted cluster returns %v, want NotFound", err)
	}
}

// TestACompactionIsScheduledForTheHighestRevision checks that the revision comes from what the members report. The step itself has no
// revision: clients keep writing, so it would differ between the decision and its confirmation.
func TestACompactionIsScheduledForTheHighestRevision(t *testing.T) {
	b := newTestReconciler(t, nil, []client.Object{etcdCluster(unchanged)})
	s := &observe.State{Cluster: &v1alpha2.EtcdCluster{}}
	if err := b.live.Get(t.Context(), demo, s.Cluster); err != nil {
		t.Fatal(err)
	}
	for _, revision := range []int64{7, 9, 8} {
		s.Members = append(s.Members, &observe.Member{Probe: observe.ProbeResult{Status: &etcd.Status{Revision: revision}}})
	}
	if err := b.applyStep(t.Context(), s, model.Cluster{}, model.ScheduleCompaction{}); err != nil {
		t.Fatal(err)
	}
	if got := s.Cluster.Status.Compaction; got == nil || got.Revision != 9 {
		t.Errorf("got %+v", got)
	}
}

// eventCounter notes how many Events were recorded before each patch.
type eventCounter struct {
	client.Client
	events chan string
	before []int
}

func (h *eventCounter) Patch(ctx context.Context, o client.Object, p client.Patch, opts ...client.PatchOption) error {
	h.before = append(h.before, len(h.events))
	return h.Client.Patch(ctx, o, p, opts...)
}

// A step without an outage gets its Event after its write. In both cases there is exactly one Event.
func TestAStepThatCausesAnOutageGetsItsEventBeforeItsWrite(t *testing.T) {
	for _, outage := range []bool{true, false} {
		c := etcdCluster(unchanged)
		m := &v1alpha2.EtcdMember{Namespace: demo.Namespace, Name: "demo-a"}
		b := newTestReconciler(t, nil, []client.Object{c, m})
		state := &observe.State{Cluster: &v1alpha2.EtcdCluster{}, Members: []*observe.Member{{Object: &v1alpha2.EtcdMember{}}}}
		for _, o := range []client.Object{state.Cluster, state.Members[0].Object} {
			key := demo
			if o != client.Object(state.Cluster) {
				key.Name = m.Name
			}
			if err := b.live.Get(t.Context(), key, o); err != nil {
				t.Fatal(err)
			}
		}
		recorder := events.NewFakeRecorder(9)
		api := &eventCounter{Client: b.live, events: recorder.Events}
		b.Client, b.Recorder = api, recorder
		next := model.Decision{
			Step: model.UpdateMember{Name: m.Name}, Reason: "UpdatingMember", Message: "restarting the member", CausesOutage: outage,
		}
		observed := model.Cluster{Members: []model.Member{{Name: m.Name}}}
		if _, err := b.takeStep(t.Context(), state, observed, next); err != nil {
			t.Fatal(err)
		}
		if announced := len(api.before) == 1 && api.before[0] == 1; announced != outage || len(recorder.Events) != 1 {
			t.Errorf("outage: %t, events before the change: %v, and %d in all", outage, api.before, len(recorder.Events))
		}
	}
}

// failingCompactor is an etcd whose compactions end with an error.
type failingCompactor struct {
	etcd.Client
	err error
}

func (c failingCompactor) Compact(context.Context, int64) error { return c.err }

// A compaction that times out still drops the history, so no later reconcile repeats it.
func TestAStepWithoutAnAnswerGetsItsEvent(t *testing.T) {
	for failure, want := range map[error]bool{etcd.ErrAmbiguous: true, etcd.ErrUnreachable: false} {
		b := newTestReconciler(t, nil, []client.Object{etcdCluster(unchanged)})
		answer := observe.ProbeResult{Client: failingCompactor{err: failure}, Healthy: true, Status: &etcd.Status{}}
		state := &observe.State{Cluster: &v1alpha2.EtcdCluster{}, Members: []*observe.Member{{Object: &v1alpha2.EtcdMember{}, Probe: answer}}}
		kubetest.Must(t, b.live.Get(t.Context(), demo, state.Cluster))
		recorder := events.NewFakeRecorder(9)
		b.Recorder = recorder
		next := model.Decision{Step: model.CompactEarly{Revision: 7}, Reason: "DroppingHistory", Message: "dropping the history"}
		_, err := b.takeStep(t.Context(), state, model.Cluster{Members: []model.Member{{}}}, next)
		kubetest.Must(t, err)
		close(recorder.Events)
		if got := <-recorder.Events; strings.Contains(got, "dropping the history; the request to etcd timed out") != want {
			t.Errorf("after %q, the Event is %q", failure, got)
		}
	}
}
