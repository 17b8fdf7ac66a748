package shard

import (
	"context"
	"fmt"
	"reflect"
	"sync"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/runtime/requeue"
)

// Complete builds a controller for objects of this kind. With the manager from Keeper.SetupWithManager, r works only on those whose
// cluster this shard owns. When an object is deleted or leaves the shard, r gets a last reconcile in which it finds nothing and cannot
// write.
func Complete(mgr ctrl.Manager, b *builder.Builder, kind client.Object, r reconcile.Reconciler) error {
	if _, known := ClusterOf(kind); !known {
		return fmt.Errorf("find the cluster of a %T: the kind is unknown", kind)
	}
	if m, ok := mgr.(wrappingManager); ok {
		mgr = m.Manager
		r = m.wrapper
	}
	if m, ok := mgr.(shardManager); ok {
		g := &guard{keeper: m.keeper, kind: reflect.TypeOf(kind), next: r}
		b, r = b.WatchesRawSource(source.Func(func(_ context.Context, q queue) error { g.queue = q; return nil })), g
	}
	return requeue.Complete(mgr, b, r)
}

// Through returns the manager for one controller whose reconciler has a wrapper. Complete then sends all reconciles to the wrapper.
func Through(mgr ctrl.Manager, wrapper reconcile.Reconciler) ctrl.Manager {
	return wrappingManager{mgr, wrapper}
}

type wrappingManager struct {
	ctrl.Manager
	wrapper reconcile.Reconciler
}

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

// guard takes the reconciles of one controller through the gates.
type guard struct {
	keeper *Keeper
	kind   reflect.Type
	next   reconcile.Reconciler
	queue  queue
	visits sync.Map // the last visit, by reconcile.Request
}

type visit struct {
	cluster  types.NamespacedName
	admitted bool
}

// Reconcile runs a reconcile if the gate of the object's cluster is open.
func (g *guard) Reconcile(ctx context.Context, req reconcile.Request) (reconcile.Result, error) {
	o := reflect.New(g.kind.Elem()).Interface().(client.Object)
	err := g.keeper.Client.Get(ctx, req.NamespacedName, o, client.UnsafeDisableDeepCopy)
	if client.IgnoreNotFound(err) != nil {
		return reconcile.Result{}, fmt.Errorf("find the cluster of %s: %w", req.Name, err)
	}
	cluster, _ := ClusterOf(o)
	gates, v := &g.keeper.gates, visitor{g.queue, req}
	stored, _ := g.visits.LoadAndDelete(req)
	last, visited := stored.(visit)
	if visited && last.cluster != cluster {
		gates.forgetVisitor(last.cluster, v)
	}
	if apierrors.IsNotFound(err) {
		return g.lastReconcile(ctx, req, last)
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	uid, open := gates.enter(cluster, v, cancel)
	if g.visits.Store(req, visit{cluster, open}); !open {
		return g.lastReconcile(ctx, req, last)
	}
	defer gates.leave(cluster, v)
	p := permit{shard: g.keeper.Name, kind: g.kind, object: req.NamespacedName, cluster: cluster, uid: uid, apiReader: g.keeper.APIReader}
	return g.next.Reconcile(context.WithValue(ctx, permitKey{}, p), req)
}

// lastReconcile lets the controller drop its metrics and memories of an object.
func (g *guard) lastReconcile(ctx context.Context, req reconcile.Request, last visit) (reconcile.Result, error) {
	if !last.admitted {
		return reconcile.Result{}, nil
	}
	return g.next.Reconcile(context.WithValue(ctx, permitKey{}, permit{ended: true}), req)
}
