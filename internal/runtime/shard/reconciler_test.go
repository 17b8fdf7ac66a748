package shard

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"reflect"
	"testing"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	corev1client "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/events"
	"k8s.io/client-go/util/workqueue"
	testingclock "k8s.io/utils/clock/testing"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/runtime/requeue"
)

var demo = reconcile.Request{Namespace: "ns", Name: "demo"}

// world has the cluster demo and a snapshot of the same name.
type world struct {
	t     *testing.T
	store client.Client
	clock *testingclock.FakeClock
}

func newWorld(t *testing.T) world {
	snapshot := &v1alpha2.EtcdSnapshot{Namespace: "ns", Name: "demo"}
	snapshot.Spec.ClusterRef.Name = "demo"
	store := kubetest.NewClientBuilder().WithStatusSubresource(&v1alpha2.EtcdCluster{}).
		WithObjects(snapshot, &v1alpha2.EtcdCluster{Namespace: "ns", Name: "demo", UID: "u1"}).Build()
	return world{t, store, testingclock.NewFakeClock(time.Unix(1e9, 0))}
}

func (w world) cluster() *v1alpha2.EtcdCluster {
	c := &v1alpha2.EtcdCluster{}
	kubetest.Must(w.t, w.store.Get(w.t.Context(), demo.NamespacedName, c))
	return c
}

func (w world) label(shard string) {
	c := w.cluster()
	c.Labels = map[string]string{"shard": shard}
	kubetest.Must(w.t, w.store.Update(w.t.Context(), c))
}

// installation has one controller, for snapshots.
type installation struct {
	*Reconciler
	world
	guard *Guard
	lease *coordinationv1.Lease
}

func (w world) install(name, selector string) installation {
	parsed, err := labels.Parse(selector)
	kubetest.Must(w.t, err)
	k := &Reconciler{
		Name: name, Selector: parsed, LeaseNamespace: "system", LeaseDuration: time.Minute,
		Client: w.store, APIReader: w.store, Recorder: events.NewFakeRecorder(100), Now: w.clock.Now,
	}
	q := workqueue.NewTypedRateLimitingQueue(requeue.RateLimiter())
	w.t.Cleanup(q.ShutDown)
	lease := &coordinationv1.Lease{Namespace: "system", Name: kube.LeaseOf(name)}
	lease.Spec.LeaseDurationSeconds = new(int32(60))
	kubetest.Must(w.t, w.store.Create(w.t.Context(), lease))
	return installation{k, w, &Guard{shard: k, kind: reflect.TypeFor[*v1alpha2.EtcdSnapshot](), queue: q}, lease}
}

// run gives each installation a reconcile of its shard controller and a renewal of its Lease in each second.
func (w world) run(seconds int, all ...installation) {
	for range seconds {
		w.clock.Step(time.Second)
		for _, i := range all {
			i.lease.Spec.RenewTime = &metav1.MicroTime{Time: w.clock.Now()}
			kubetest.Must(w.t, w.store.Update(w.t.Context(), i.lease))
			_, err := i.Reconcile(w.t.Context(), demo)
			kubetest.Must(w.t, err)
		}
	}
}

func (i installation) pass(do func(context.Context)) {
	i.guard.next = reconcile.Func(func(ctx context.Context, _ reconcile.Request) (reconcile.Result, error) {
		do(ctx)
		return reconcile.Result{}, nil
	})
	_, err := i.guard.Reconcile(i.t.Context(), demo)
	kubetest.Must(i.t, err)
}

func (i installation) expectActs(want bool) {
	i.t.Helper()
	acts := false
	i.pass(func(ctx context.Context) {
		acts = get(ctx, i.store, demo.NamespacedName, &v1alpha2.EtcdSnapshot{}, nil) == nil
	})
	if acts != want {
		i.t.Fatalf("shard %s acts: got %t, want %t", i.Name, acts, want)
	}
}

func TestSingleInstallationWritesNothing(t *testing.T) {
	w := newWorld(t)
	only, before := w.install("default", ""), w.cluster().ResourceVersion
	only.expectActs(false)
	w.run(1, only)
	if only.guard.queue.Len() != 1 || w.cluster().ResourceVersion != before {
		t.Errorf("%d objects were enqueued again, and the cluster is %+v", only.guard.queue.Len(), w.cluster())
	}
	only.expectActs(true)
}

func TestClusterMovesOnlyAfterTheLastReconcile(t *testing.T) {
	w := newWorld(t)
	first, second := w.install("default", "!shard"), w.install("b", "shard=b")
	w.run(5, first, second)
	first.pass(func(ctx context.Context) {
		w.label("b")
		w.run(100, first, second)
		second.expectActs(false)
		if ctx.Err() == nil {
			t.Error("a pass may delay the move for ever")
		}
	})
	w.run(5, first, second)
	second.expectActs(true)
	if n := len(first.Recorder.(*events.FakeRecorder).Events); n != 1 {
		t.Errorf("the release has %d Events", n)
	}
	var read, write error
	first.pass(func(ctx context.Context) {
		read = get(ctx, w.store, demo.NamespacedName, &v1alpha2.EtcdSnapshot{}, nil)
		_, write = transport{}.RoundTrip(httptest.NewRequestWithContext(ctx, http.MethodDelete, "/", http.NoBody)) //nolint:bodyclose // refused
	})
	if !apierrors.IsNotFound(read) || !errors.Is(write, errNotOwned) {
		t.Errorf("in the last pass, a read gave %v and a write %v", read, write)
	}
}

func TestOwnerKeepsAClusterUntilItsLeaseRunsOut(t *testing.T) {
	for _, deleted := range []bool{false, true} {
		w := newWorld(t)
		first, second := w.install("default", ""), w.install("b", "shard=b")
		w.label("b")
		w.run(70, second)
		w.run(200, first, second)
		first.expectActs(false)
		if n := len(first.Recorder.(*events.FakeRecorder).Events); n != 1 {
			t.Errorf("the overlap has %d Events", n)
		}
		if deleted {
			kubetest.Must(t, w.store.Delete(t.Context(), second.lease))
		}
		w.run(59, first)
		first.expectActs(false)
		w.run(6, first)
		first.expectActs(true)
	}
}

func TestOutdatedCacheOpensNoGate(t *testing.T) {
	w := newWorld(t)
	first, second := w.install("default", "!shard"), w.install("b", "shard=b")
	first.Client = newWorld(t).store
	w.label("b")
	w.run(70, second)
	w.run(5, first, second)
	first.expectActs(false)
	second.expectActs(true)
}

func TestShardInAnotherNamespaceTakesNothing(t *testing.T) {
	w := newWorld(t)
	alone := w.install("b", "")
	var err error
	for range 100 {
		w.clock.Step(time.Second)
		_, err = alone.Reconcile(t.Context(), demo)
	}
	if err == nil || w.cluster().Status.Shard != nil {
		t.Errorf("got %v and %+v", err, w.cluster().Status.Shard)
	}
}

func TestSnapshotsOfADeletedClusterGoToTheDefaultShard(t *testing.T) {
	w := newWorld(t)
	first, second := w.install("default", "shard=a"), w.install("b", "shard!=a")
	w.run(5, first, second)
	first.expectActs(false)
	kubetest.Must(t, w.store.Delete(t.Context(), w.cluster()))
	var err error
	second.pass(func(ctx context.Context) { err = get(ctx, w.store, demo.NamespacedName, &v1alpha2.EtcdCluster{}, nil) })
	if !kube.IsConflict(err) {
		t.Errorf("the former owner goes on after %v", err)
	}
	w.run(20, first)
	first.expectActs(false)
	w.run(20, first, second)
	first.expectActs(true)
	second.expectActs(false)

	kubetest.Must(t, w.store.DeleteAllOf(t.Context(), &v1alpha2.EtcdSnapshot{}, client.InNamespace("ns")))
	first.expectActs(false)
	if w.run(1, first); len(first.gates.byCluster) > 0 {
		t.Error("the gate outlives all objects")
	}
}

// write sends a request from a reconcile, to a server that accepts all.
func (i installation) write() error {
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer server.Close()
	api, err := corev1client.NewForConfig(Config(&rest.Config{Host: server.URL}))
	kubetest.Must(i.t, err)
	err = errors.New("the gate is closed")
	i.pass(func(ctx context.Context) { err = api.Pods("ns").Delete(ctx, "agent", metav1.DeleteOptions{}) })
	return err
}

func TestShardThatMissesTheDeletionOfItsClusterWritesNothing(t *testing.T) {
	for _, createdAgain := range []bool{false, true} {
		w := newWorld(t)
		first, second := w.install("default", "!shard"), w.install("b", "shard=b")
		w.label("b")
		w.run(5, first, second)
		first.expectActs(false)
		kubetest.Must(t, second.write())

		kubetest.Must(t, w.store.Delete(t.Context(), w.cluster()))
		if c := (&v1alpha2.EtcdCluster{Namespace: "ns", Name: "demo", UID: "u2"}); createdAgain {
			kubetest.Must(t, w.store.Create(t.Context(), c))
		}
		w.run(40, first)
		kubetest.Must(t, first.write())
		if err := second.write(); !kube.IsConflict(err) {
			t.Errorf("created again: %t: the write of the former owner gave %v", createdAgain, err)
		}
	}
}

func TestOnlyClustersAtRestWaitAfterAStart(t *testing.T) {
	for _, lostPod := range []bool{false, true} {
		w := newWorld(t)
		c := w.cluster()
		c.Status.Conditions = []metav1.Condition{{Type: v1alpha2.ConditionReady, Status: metav1.ConditionTrue}}
		c.Status.Members = []v1alpha2.MemberSummary{{Name: "demo-a", Healthy: true, Role: v1alpha2.MemberRoleVoter}}
		kubetest.Must(t, w.store.Status().Update(t.Context(), c))
		if pod := (&corev1.Pod{Namespace: "ns", Name: "demo-a"}); !lostPod {
			pod.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}}
			kubetest.Must(t, w.store.Create(t.Context(), pod))
		}
		only := w.install("default", "")
		only.StartRate = 50
		for range 1000 {
			only.ramp.reserve(w.clock.Now(), only.StartRate)
		}
		w.run(19, only)
		only.expectActs(lostPod)
		w.run(1, only)
		only.expectActs(true)
	}
}

func TestLeaderNamesTheShardsThatShouldRun(t *testing.T) {
	w, elected := newWorld(t), make(chan struct{})
	first, second := w.install("default", "!shard"), w.install("b", "shard=b")
	expect := func(i installation, want map[string]bool) {
		t.Helper()
		if got := i.KnownShards(elected); !reflect.DeepEqual(got, want) {
			t.Errorf("shard %s names %v, want %v", i.Name, got, want)
		}
	}
	expect(first, nil)
	close(elected)
	w.label("b")
	w.run(5, first, second)
	expect(first, map[string]bool{"default": true, "b": false})
	expect(second, map[string]bool{"default": false, "b": true})
	w.label("typo")
	w.run(5, first, second)
	expect(first, map[string]bool{"default": true})
}
