package shard

import (
	"context"
	"fmt"
	"reflect"
	"sync"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// ClusterOf returns the cluster that an object belongs to, and false for a kind that belongs to none.
func ClusterOf(o client.Object) (key types.NamespacedName, known bool) {
	key.Namespace = o.GetNamespace()
	switch o := o.(type) {
	case *v1alpha2.EtcdCluster:
		key.Name = o.Name
	case *v1alpha2.EtcdMember:
		key.Name = o.Spec.ClusterName
	case *v1alpha2.EtcdSnapshot:
		key.Name = o.Spec.ClusterRef.Name
	case *v1alpha2.EtcdSnapshotSchedule:
		key.Name = o.Spec.ClusterRef.Name
	case *v1alpha2.EtcdDefrag:
		key.Name = o.Spec.ClusterRef.Name
	case *v1alpha2.EtcdDefragPolicy:
		key.Name = o.Spec.ClusterRef.Name
	default:
		return key, false
	}
	return key, true
}

// Guard wraps the reconciler of one controller, so that it acts only on objects whose cluster this shard owns.
type Guard struct {
	// AdmitsMissing lets the default shard reconcile the name of an EtcdCluster that does not exist.
	AdmitsMissing bool

	shard      *Reconciler
	kind       reflect.Type
	next       reconcile.Reconciler
	queue      queue
	admissions sync.Map // the last admission, by reconcile.Request
}

// NewGuard wraps next, which reconciles objects of this kind. Add SetQueue to the sources of the controller.
func NewGuard(shard *Reconciler, kind client.Object, next reconcile.Reconciler) *Guard {
	return &Guard{shard: shard, kind: reflect.TypeOf(kind), next: next}
}

// SetQueue is a source.Func. It emits no events, and only receives the controller's work queue.
func (g *Guard) SetQueue(_ context.Context, q queue) error {
	g.queue = q
	return nil
}

// admission records at which gate an object arrived, and whether that gate was open.
type admission struct {
	cluster  types.NamespacedName
	admitted bool
}

// Reconcile runs a reconcile if the gate of the object's cluster is open.
func (g *Guard) Reconcile(ctx context.Context, req reconcile.Request) (reconcile.Result, error) {
	o := reflect.New(g.kind.Elem()).Interface().(client.Object)
	err := g.shard.Client.Get(ctx, req.NamespacedName, o, client.UnsafeDisableDeepCopy)
	if client.IgnoreNotFound(err) != nil {
		return reconcile.Result{}, fmt.Errorf("find the cluster of %s: %w", req.Name, err)
	}
	cluster, _ := ClusterOf(o)
	gates := &g.shard.gates
	queued := queuedRequest{g.queue, req}
	stored, _ := g.admissions.LoadAndDelete(req)
	last, seen := stored.(admission)
	if seen && last.cluster != cluster {
		gates.forget(last.cluster, queued)
	}
	if apierrors.IsNotFound(err) {
		return g.reconcileMissing(ctx, req, last)
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	uid, open := gates.enter(cluster, queued, cancel)
	g.admissions.Store(req, admission{cluster, open})
	if !open {
		return g.lastReconcile(ctx, req, last)
	}
	defer gates.leave(cluster, queued)
	token := fencingToken{
		shard: g.shard.Name, kind: g.kind, object: req.NamespacedName, cluster: cluster, uid: uid, apiReader: g.shard.APIReader,
	}
	return g.next.Reconcile(context.WithValue(ctx, fencingTokenKey{}, token), req)
}

func (g *Guard) reconcileMissing(ctx context.Context, req reconcile.Request, last admission) (reconcile.Result, error) {
	if !g.AdmitsMissing || g.shard.Name != v1alpha2.DefaultShard {
		return g.lastReconcile(ctx, req, last)
	}
	token := fencingToken{shard: g.shard.Name, kind: g.kind, object: req.NamespacedName, cluster: req.NamespacedName}
	return g.next.Reconcile(context.WithValue(ctx, fencingTokenKey{}, token), req)
}

// lastReconcile runs once after an object was deleted or has left the shard, so that the controller drops its metrics and in-memory
// state. The token is revoked: every Get returns NotFound, and every write fails.
func (g *Guard) lastReconcile(ctx context.Context, req reconcile.Request, last admission) (reconcile.Result, error) {
	if !last.admitted {
		return reconcile.Result{}, nil
	}
	return g.next.Reconcile(context.WithValue(ctx, fencingTokenKey{}, fencingToken{revoked: true}), req)
}
