package simulation

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/controller/cluster"
	"github.com/cozystack/etcd-operator/internal/egress"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/metrics"
	"github.com/cozystack/etcd-operator/internal/operator"
	"github.com/cozystack/etcd-operator/internal/plan"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

// meter is shared by all worlds. No test reads it.
var meter = metrics.New(prometheus.NewRegistry())

// startOperator starts the operator that ships, without any state in memory, as after a crash.
func (w *world) startOperator() {
	settings := operator.Defaults()
	settings.OperatorImage = "operator"
	settings.EtcdImageRepository = "etcd"
	settings.AllowCustomization = true
	settings.OperatorPods = &v1alpha2.NetworkPeer{Namespace: "operator"}
	settings.AllowNetworkPolicies = true
	w.operator = operator.New(settings, w.surroundings())
	w.operator.Certificate.Grace = grace
	w.operator.Cluster.DefaultNetworkPolicy = w.runsNetwork
	w.operator.Cluster.Metrics = ruleMeter{meter, w}
	w.workers = map[workerKey]*worker{}
	w.controllers = map[string]reconcile.Reconciler{}
	for _, c := range w.operator.Controllers() {
		w.controllers[c.Name] = c.Reconciler
	}
	w.clusterReconciler = w.controllers["cluster"]
	w.memberReconciler = w.controllers["member"]
}

func (w *world) surroundings() operator.Dependencies {
	var seed [32]byte
	copy(seed[:], fmt.Sprint(w.clock.Now().UnixMilli(), w.objects.writes))
	deps := operator.Dependencies{
		Client: w.faults.wrapClient(w.store, w.cache), Cache: fleet{w.cache, w}, APIReader: w.store, SecretNames: w.cache,
		Clock: w.clock, Random: rand.NewChaCha8(seed), Recorder: &events.FakeRecorder{}, Metrics: meter,
		Dialer: w.dialer, Peers: w.etcd.Peers(), Certificates: w.etcd.CertificateReader(),
		Locator: func(string) egress.Locator { return w.locate }, ReadFetch: w.readFetch,
	}
	if w.sizes != nil {
		deps.Client = interceptor.NewClient(deps.Client.(client.WithWatch), interceptor.Funcs{SubResourcePatch: w.sizes.patchSubresource})
		deps.APIReader = kubetest.Intercept(w.store, w.sizes.listAutoscalers)
	}
	return deps
}

// fleet is a cache that also has the other clusters of a busy operator.
type fleet struct {
	client.Reader
	w *world
}

func (f fleet) List(ctx context.Context, into client.ObjectList, opts ...client.ListOption) error {
	err := f.Reader.List(ctx, into, opts...)
	clusters, ok := into.(*v1alpha2.EtcdClusterList)
	if !ok || (!f.w.fleetBusy && !f.w.rolloutsBusy) {
		return err
	}
	now := metav1.NewTime(f.w.clock.Now())
	var other v1alpha2.EtcdCluster
	other.Status.Conditions = []metav1.Condition{
		{Type: v1alpha2.ConditionReady, Status: metav1.ConditionFalse, LastTransitionTime: now},
		{Type: v1alpha2.ConditionRollingOut, Status: metav1.ConditionTrue, LastTransitionTime: now},
	}
	if f.w.fleetBusy {
		other.Status.Replacements = []v1alpha2.ReplacementRecord{{Time: now}}
	}
	limits := operator.Defaults().Limits
	for i := range max(limits.Replacements, limits.Rollouts) {
		other.Namespace = fmt.Sprint("other-", i)
		clusters.Items = append(clusters.Items, other)
	}
	return err
}

// ruleMeter tells a world what the planner has decided.
type ruleMeter struct {
	cluster.Metrics
	w *world
}

func (m ruleMeter) CountStep(rule, step string, _ time.Duration, err error) {
	m.note(rule)
	if m.w.afterStep != nil && (err == nil || errors.Is(err, etcd.ErrAmbiguous)) {
		m.w.afterStep(rule, step)
	}
	if err == nil {
		m.w.objects.changes++
	}
}

func (m ruleMeter) CountRefusal(rule, _ string) { m.note(rule) }

// SetCluster asks the planner again, because no metric names the rule of a wait.
func (m ruleMeter) SetCluster(_ types.NamespacedName, c model.Cluster) {
	if m.w.decided != nil {
		m.note(plan.Next(c).Rule)
	}
}

func (m ruleMeter) note(rule string) {
	if m.w.decided != nil {
		m.w.decided[rule] = true
	}
}

// worker is what a queue knows of an object after a reconcile that did not fail.
type worker struct {
	seenWrites int       // number of writes in the cache
	nextRun    time.Time // zero if the controller has not asked for another reconcile
}

type workerKey struct {
	controller string
	object     types.NamespacedName
}

func (w *world) isDue(controller string, object types.NamespacedName) bool {
	last := w.workers[workerKey{controller, object}]
	return last == nil || last.seenWrites != w.cachedWrites || (!last.nextRun.IsZero() && !w.clock.Now().Before(last.nextRun))
}

// runIfDue runs a controller after a change, after an error, or when it has asked to run again. It reports whether it has.
func (w *world) runIfDue(controller string, object types.NamespacedName) bool {
	if !w.isDue(controller, object) {
		return false
	}
	key := workerKey{controller, object}
	delete(w.workers, key)
	w.reconcile(context.Background(), reconcile.Func(func(ctx context.Context, req reconcile.Request) (reconcile.Result, error) {
		result, err := w.controllers[controller].Reconcile(ctx, req)
		if err != nil {
			return result, err
		}
		w.workers[key] = &worker{seenWrites: w.cachedWrites}
		if result.RequeueAfter > 0 {
			w.workers[key].nextRun = w.clock.Now().Add(result.RequeueAfter)
		}
		return result, nil
	}), object)
	return true
}
