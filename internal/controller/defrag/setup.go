package defrag

import (
	"context"
	"errors"
	"fmt"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/controller/requeue"
	"github.com/cozystack/etcd-operator/internal/controller/shard"
)

// SetupWithManager starts the controllers of EtcdDefrags and EtcdDefragPolicies. Users may upgrade the operator before its
// CustomResourceDefinitions or its ClusterRole. These two controllers then stay off until both are upgraded and the operator restarts;
// everything else works.
func SetupWithManager(ctx context.Context, mgr ctrl.Manager, r *Reconciler, workers int, namespaces []string) error {
	for _, list := range []client.ObjectList{&v1alpha2.EtcdDefragList{}, &v1alpha2.EtcdDefragPolicyList{}} {
		err := mgr.GetAPIReader().List(ctx, list, client.InNamespace(append(namespaces, "")[0]), client.Limit(1))
		if meta.IsNoMatchError(err) || apierrors.IsNotFound(err) || apierrors.IsForbidden(err) {
			mgr.GetLogger().Info(
				"defragmentations are disabled: upgrade the CustomResourceDefinitions and the ClusterRole, then restart the operator",
				"error", err.Error())
			return nil
		}
		if err != nil {
			return fmt.Errorf("list EtcdDefrags and EtcdDefragPolicies: %w", err)
		}
	}
	options := controller.Options{MaxConcurrentReconciles: workers, RateLimiter: requeue.RateLimiter()}
	policies := &PolicyReconciler{Client: r.Client, ObserveCluster: r.ObserveCluster, Now: r.Now}
	ofDefrags := ctrl.NewControllerManagedBy(mgr).
		Named("defrag").
		For(&v1alpha2.EtcdDefrag{}).
		Watches(&v1alpha2.EtcdDefrag{}, handler.EnqueueRequestsFromMapFunc(r.unfinishedDefrags)).
		Watches(&v1alpha2.EtcdMember{}, handler.EnqueueRequestsFromMapFunc(r.unfinishedDefrags)).
		WithOptions(options)
	ofPolicies := ctrl.NewControllerManagedBy(mgr).
		Named("defrag-policy").
		For(&v1alpha2.EtcdDefragPolicy{}).
		Owns(&v1alpha2.EtcdDefrag{}).
		WithOptions(options)
	err := errors.Join(
		shard.Complete(mgr, ofDefrags, &v1alpha2.EtcdDefrag{}, r),
		shard.Complete(mgr, ofPolicies, &v1alpha2.EtcdDefragPolicy{}, policies),
	)
	if err != nil {
		return fmt.Errorf("set up the controllers of defragmentations: %w", err)
	}
	return nil
}

// unfinishedDefrags returns all unfinished EtcdDefrags in the namespace of the changed object, because they may be waiting for it.
func (r *Reconciler) unfinishedDefrags(ctx context.Context, o client.Object) (requests []reconcile.Request) {
	var defrags v1alpha2.EtcdDefragList
	if r.Client.List(ctx, &defrags, client.InNamespace(o.GetNamespace()), client.UnsafeDisableDeepCopy) != nil {
		return nil // the cache has not started yet; when it does, it reports every EtcdDefrag anyway
	}
	for i := range defrags.Items {
		if !hasEnded(&defrags.Items[i]) {
			requests = append(requests, reconcile.Request{NamespacedName: client.ObjectKeyFromObject(&defrags.Items[i])})
		}
	}
	return requests
}
