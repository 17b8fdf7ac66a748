package operator

import (
	"context"
	"errors"
	"fmt"

	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/runtime/shard"
)

// runsWhileDisabled lists the controllers that still reconcile a cluster with the annotation reconcile=disabled, and what they do then.
// They check intent.IsDisabled themselves. All other controllers skip such a cluster, so a new controller is safe by default.
var runsWhileDisabled = map[string]string{
	"cluster":       "updates the status",
	"member":        "updates the status, and finishes the deletion of a member",
	"certificate":   "updates the status, and warns before certificates expire",
	"network":       "updates the status",
	"consistency":   "keeps the metrics of the last comparison",
	"defrag":        "reports why the request waits",
	"defrag-policy": "follows its schedule; its EtcdDefrags wait",
	"snapshot":      "saves, verifies and deletes snapshots on request",
	"last-snapshot": "updates the status",
	"schedule":      "creates snapshots, but lets none expire",
	"archive":       "archives changes, but prunes none",
	"lookout":       "reports a split brain",
	"definition":    "protects the CRDs",
	"shard":         "acquires and releases the cluster",
}

var errDisabled = errors.New("an annotation disables the operator for this cluster")

// stopsIfDisabled is a context key. It marks a reconcile that must not act on a disabled cluster.
type stopsIfDisabled struct{}

// unlessDisabled wraps next so that it skips disabled clusters, unless runsWhileDisabled lists its controller. It checks twice:
// in the cache before the reconcile, and through disablingReader whenever the reconcile reads the cluster from the API server.
func (o *Operator) unlessDisabled(name string, kind client.Object, next reconcile.Reconciler) reconcile.Reconciler {
	if runsWhileDisabled[name] != "" {
		return next
	}
	return reconcile.Func(func(ctx context.Context, req reconcile.Request) (result reconcile.Result, err error) {
		ctx = context.WithValue(ctx, stopsIfDisabled{}, true)
		err = o.checkEnabled(ctx, kind, req.NamespacedName)
		if err == nil {
			result, err = next.Reconcile(ctx, req)
		}
		if errors.Is(err, errDisabled) {
			return reconcile.Result{RequeueAfter: progress.IdleDelay}, nil // the controller may not watch the annotation
		}
		return result, err
	})
}

// checkEnabled returns errDisabled if the cache shows the object's cluster as disabled. The controller itself handles missing objects.
func (o *Operator) checkEnabled(ctx context.Context, kind client.Object, key client.ObjectKey) error {
	cached := &disablingReader{o.deps.Client}
	object := kind.DeepCopyObject().(client.Object)
	err := cached.Get(ctx, key, object, client.UnsafeDisableDeepCopy)
	if _, isCluster := object.(*v1alpha2.EtcdCluster); err == nil && !isCluster {
		cluster, _ := shard.ClusterOf(object)
		err = cached.Get(ctx, cluster, &v1alpha2.EtcdCluster{}, client.UnsafeDisableDeepCopy)
	}
	if client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("read the cluster of %s: %w", key.Name, err)
	}
	return nil
}

// disablingReader returns errDisabled in place of a disabled EtcdCluster, if the context has the key stopsIfDisabled. The controller
// returns that error like any failed read, and unlessDisabled catches it. Controllers read the cluster from the API server before
// they act, so the annotation takes effect even while the cache is stale.
type disablingReader struct{ client.Reader }

func (r *disablingReader) Get(ctx context.Context, key client.ObjectKey, o client.Object, opts ...client.GetOption) error {
	if err := r.Reader.Get(ctx, key, o, opts...); err != nil {
		return err
	}
	c, isCluster := o.(*v1alpha2.EtcdCluster)
	if isCluster && intent.IsDisabled(c) && ctx.Value(stopsIfDisabled{}) != nil {
		return errDisabled
	}
	return nil
}
