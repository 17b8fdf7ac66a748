package consistency

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	testingclock "k8s.io/utils/clock/testing"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/etcd/etcdfake"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan/consistency"
	"github.com/cozystack/etcd-operator/internal/runtime/requeue"
)

var (
	demo = types.NamespacedName{Namespace: "ns", Name: "demo"}
	noon = time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)
)

// world is a formed cluster in a fake API server and a fake etcd.
type world struct {
	*Reconciler
	t              *testing.T
	store          client.Client
	etcd           *etcdfake.World
	clock          *testingclock.FakeClock
	recorder       *events.FakeRecorder
	initialMembers []string
	writes         int                   // attempts to patch the status
	hashCalls      []string              // endpoints of the calls of HashKV
	conflicts      int                   // number of status updates that fail with a conflict
	measured       consistency.Agreement // the verdict in the metrics
	fault          func(etcdfake.Call) etcdfake.Fault
}

// SetComparison makes the world the Metrics of the Reconciler. A verdict and its time must be both set or both empty.
func (w *world) SetComparison(_ types.NamespacedName, a consistency.Agreement, at time.Time) {
	if w.measured = a; at.IsZero() != (a == "") {
		w.t.Errorf("the Meter received %q at %s", a, at)
	}
}

func newWorld(t *testing.T, initialMembers ...string) *world {
	t.Helper()
	w := &world{t: t, initialMembers: initialMembers, clock: testingclock.NewFakeClock(noon), recorder: events.NewFakeRecorder(10)}
	w.etcd = etcdfake.New(w.clock)
	w.store = kubetest.NewClientBuilder().WithStatusSubresource(&v1alpha2.EtcdCluster{}, &v1alpha2.EtcdMember{}).
		WithInterceptorFuncs(interceptor.Funcs{SubResourcePatch: w.patch}).Build()
	w.etcd.Inject(func(c etcdfake.Call) etcdfake.Fault {
		if c.Method == "HashKV" {
			w.hashCalls = append(w.hashCalls, c.Endpoint)
		}
		if w.fault != nil {
			return w.fault(c)
		}
		return etcdfake.Fault{}
	})
	w.Reconciler = &Reconciler{
		Client: w.store, Metrics: w, Recorder: w.recorder, Now: w.clock.Now, Period: time.Hour,
		Observer: &observe.Observer{
			Cached: w.store, APIReader: w.store, Dialer: w.etcd.Dialer(), ClientURL: observe.ClientURL, Now: w.clock.Now,
		},
	}
	ids := map[string]uint64{}
	for _, name := range initialMembers {
		ids[name] = etcd.InitialMemberID("token", peerURL(name))
		w.start(name)
	}
	cluster := &v1alpha2.EtcdCluster{
		Namespace: demo.Namespace, Name: demo.Name, UID: "u1", CreationTimestamp: metav1.NewTime(noon),
		Spec: v1alpha2.EtcdClusterSpec{Replicas: new(int32(len(initialMembers)))},
		Status: v1alpha2.EtcdClusterStatus{
			ClusterID: observe.FormatID(etcdfake.ClusterID(slices.Collect(maps.Values(ids))...)), InitialMembers: initialMembers,
		},
	}
	for _, name := range initialMembers {
		cluster.Status.Members = append(cluster.Status.Members, v1alpha2.MemberSummary{
			Name: name, MemberID: observe.FormatID(ids[name]), Role: v1alpha2.MemberRoleVoter,
		})
	}
	w.create(cluster)
	for _, name := range initialMembers {
		w.createMember(name, ids[name])
	}
	w.put(5)
	return w
}

func peerURL(name string) string   { return "http://" + name + ".demo.ns.svc:2380" }
func clientURL(name string) string { return "http://" + name + ".demo.ns.svc:2379" }

// start starts an initial member, on a volume of the same name.
func (w *world) start(name string) {
	w.t.Helper()
	var pairs []string
	for _, f := range w.initialMembers {
		pairs = append(pairs, f+"="+peerURL(f))
	}
	w.run(name, strings.Join(pairs, ","), false)
}

// run starts a process of the fake etcd. initial is its --initial-cluster, and existing says that it joins a running cluster.
func (w *world) run(name, initial string, existing bool) {
	w.t.Helper()
	_, err := w.etcd.Start(etcdfake.Args{
		Name: name, PeerURL: peerURL(name), ClientURL: clientURL(name), InitialCluster: initial, Token: "token", Existing: existing,
		Volume: name, Version: "3.6.16",
	})
	kubetest.Must(w.t, err)
}

func (w *world) createMember(name string, id uint64) {
	w.t.Helper()
	member, pvc, pod := kubetest.RunningVoter(w.cluster(), name, observe.FormatID(id), peerURL(name))
	kubetest.MustCreate(w.t, w.store, member, pvc, pod)
}

func (w *world) create(o client.Object) {
	w.t.Helper()
	kubetest.Must(w.t, w.store.Create(w.t.Context(), o))
}

// patch counts the patches of the status, and makes the next w.conflicts of them meet a conflict.
func (w *world) patch(
	ctx context.Context, c client.Client, sub string, o client.Object, p client.Patch, opts ...client.SubResourcePatchOption,
) error {
	if w.conflicts > 0 {
		w.conflicts--
		w.changeCluster(func(c *v1alpha2.EtcdCluster) { c.Status.LastOrdinal++ }) // another writer is faster
	}
	w.writes++
	return c.SubResource(sub).Patch(ctx, o, p, opts...)
}

func (w *world) put(keys int) {
	w.t.Helper()
	for i := range keys {
		kubetest.Must(w.t, w.etcd.Process(clientURL(w.initialMembers[0])).Put(fmt.Sprint("key-", i)))
	}
}

func (w *world) cluster() *v1alpha2.EtcdCluster {
	w.t.Helper()
	return kubetest.MustGet[v1alpha2.EtcdCluster](w.t, w.store, demo)
}

// changeCluster changes spec, metadata and status.
func (w *world) changeCluster(change func(*v1alpha2.EtcdCluster)) {
	w.t.Helper()
	c := w.cluster()
	change(c)
	kubetest.UpdateWithStatus(w.t, w.store, c)
}

func (w *world) reconcileOnce() reconcile.Result {
	w.t.Helper()
	result, err := requeue.Wrap(w).Reconcile(w.t.Context(), reconcile.Request{NamespacedName: demo})
	kubetest.Must(w.t, err)
	return result
}

// compareWhenDue advances the clock until a regular comparison is due, and runs it.
func (w *world) compareWhenDue() *v1alpha2.ConsistencyCheck {
	w.t.Helper()
	w.clock.Step(2 * time.Hour)
	w.reconcileOnce()
	return w.cluster().Status.Consistency
}

func (w *world) id(name string) string {
	return observe.FormatID(etcd.InitialMemberID("token", peerURL(name)))
}

func (w *world) event() string {
	select {
	case e := <-w.recorder.Events:
		return e
	default:
		return ""
	}
}
