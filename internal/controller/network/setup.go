package network

import (
	"context"

	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/runtime/watch"
)

// Builder watches EtcdClusters, and all policies unless that informer is nil. The controller does not wait for a legacy adoption,
// because the operator may need the policies to reach the members.
func (r *Reconciler) Builder(mgr ctrl.Manager, policies cache.Informer) *ctrl.Builder {
	b := ctrl.NewControllerManagedBy(mgr).
		For(&v1alpha2.EtcdCluster{})
	if policies != nil {
		b = b.WatchesRawSource(&source.Informer{Informer: policies, Handler: handler.EnqueueRequestsFromMapFunc(r.clustersBeside)})
	}
	return b
}

// clustersBeside returns the cluster of a policy, or for a foreign policy, all clusters in its namespace that it may affect.
func (r *Reconciler) clustersBeside(ctx context.Context, policy client.Object) (requests []reconcile.Request) {
	if owned := watch.ByCluster(ctx, policy); owned != nil {
		r.withPolicies.Store(owned[0].NamespacedName, true)
		return owned
	}
	var clusters v1alpha2.EtcdClusterList
	if r.Client.List(ctx, &clusters, client.InNamespace(policy.GetNamespace()), client.UnsafeDisableDeepCopy) != nil {
		return nil // the cache enqueues every cluster once it is ready
	}
	for i := range clusters.Items {
		if c := &clusters.Items[i]; needsReconcile(c) {
			requests = append(requests, reconcile.Request{NamespacedName: client.ObjectKeyFromObject(c)})
		}
	}
	return requests
}
