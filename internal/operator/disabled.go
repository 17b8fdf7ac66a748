package operator

import (
	"context"
	"errors"
	"fmt"

	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/runtime/shard"
)

// runsWhileDisabled lists the controllers that get passes for a cluster with the annotation reconcile=disabled, and what they do then.
// Their planners get the fact from resource.IsDisabled. All others, and so each new one, get no reconcile.
var runsWhileDisabled = map[string]string{
	"cluster":       "updates the status",
	"member":        "updates the status, and lets a deleted member go",
	"certificate":   "updates the status, and warns before certificates expire",
	"network":       "updates the status",
	"consistency":   "keeps the metrics of the last comparison",
	"defrag":        "says why the request waits",
	"defrag-policy": "keeps its timetable; its requests wait",
	"snapshot":      "saves, verifies and deletes snapshots as asked",
	"last-snapshot": "updates the status",
	"schedule":      "creates snapshots, but lets none expire",
	"archive":       "archives changes, but prunes none",
	"lookout":       "reports two primaries",
	"definition":    "protects the CustomResourceDefinitions",
}

var errDisabled = errors.New("an annotation disables the operator for this cluster")

// stopsIfDisabled marks the context of a reconcile that must leave a disabled cluster alone.
type stopsIfDisabled struct{}

// unlessDisabled returns the reconciler of c without the reconciles for disabled clusters, unless runsWhileDisabled lists it.
func (o *Operator) unlessDisabled(c Controller) reconcile.Reconciler {
	if runsWhileDisabled[c.Name] != "" {
		return c.Reconciler
	}
	return reconcile.Func(func(ctx context.Context, req reconcile.Request) (result reconcile.Result, err error) {
		ctx = context.WithValue(ctx, stopsIfDisabled{}, true)
		err = o.checkEnabled(ctx, c.Kind, req.NamespacedName)
		if err == nil {
			result, err = c.Reconcile(ctx, req)
		}
		if errors.Is(err, errDisabled) {
			return reconcile.Result{RequeueAfter: progress.IdleDelay}, nil // the controller may not watch the annotation
		}
		return result, err
	})
}

// checkEnabled asks the cache about the cluster of an object. The controller itself handles objects that are gone.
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

// disablingReader ends a reconcile as soon as it reads a disabled cluster. Controllers read theirs past the cache before they act, so the
// annotation counts even before the cache shows it.
type disablingReader struct{ client.Reader }

func (r *disablingReader) Get(ctx context.Context, key client.ObjectKey, o client.Object, opts ...client.GetOption) error {
	err := r.Reader.Get(ctx, key, o, opts...)
	if c, ok := o.(*v1alpha2.EtcdCluster); ok && err == nil && resource.IsDisabled(c) && ctx.Value(stopsIfDisabled{}) != nil {
		return errDisabled
	}
	return err
}
