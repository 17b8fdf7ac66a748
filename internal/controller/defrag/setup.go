package defrag

import (
	"context"
	"fmt"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// IsInstalled reports whether the controllers of this package can run. Users may upgrade the operator before its
// CustomResourceDefinitions or its ClusterRole. These two controllers then stay off until both are upgraded and the operator restarts.
func IsInstalled(ctx context.Context, mgr ctrl.Manager, namespaces []string) (bool, error) {
	for _, list := range []client.ObjectList{&v1alpha2.EtcdDefragList{}, &v1alpha2.EtcdDefragPolicyList{}} {
		err := mgr.GetAPIReader().List(ctx, list, client.InNamespace(append(namespaces, "")[0]), client.Limit(1))
		if meta.IsNoMatchError(err) || apierrors.IsNotFound(err) || apierrors.IsForbidden(err) {
			mgr.GetLogger().Info(
				"defragmentations are disabled: upgrade the CustomResourceDefinitions and the ClusterRole, then restart the operator",
				"error", err.Error())
			return false, nil
		}
		if err != nil {
			return false, fmt.Errorf("list EtcdDefrags and EtcdDefragPolicies: %w", err)
		}
	}
	return true, nil
}

// Builder watches EtcdDefrags and the members that they wait for.
func (r *Reconciler) Builder(mgr ctrl.Manager) *ctrl.Builder {
	return ctrl.NewControllerManagedBy(mgr).
		For(&v1alpha2.EtcdDefrag{}).
		Watches(&v1alpha2.EtcdDefrag{}, handler.EnqueueRequestsFromMapFunc(r.unfinishedDefrags)).
		Watches(&v1alpha2.EtcdMember{}, handler.EnqueueRequestsFromMapFunc(r.unfinishedDefrags))
}

// Builder watches EtcdDefragPolicies and their EtcdDefrags.
func (r *PolicyReconciler) Builder(mgr ctrl.Manager) *ctrl.Builder {
	return ctrl.NewControllerManagedBy(mgr).
		For(&v1alpha2.EtcdDefragPolicy{}).
		Owns(&v1alpha2.EtcdDefrag{})
}

// unfinishedDefrags returns all unfinished EtcdDefrags in the namespace of the changed object, because they may be waiting for it.
func (r *Reconciler) unfinishedDefrags(ctx context.Context, o client.Object) (requests []reconcile.Request) {
	var defrags v1alpha2.EtcdDefragList
	if r.Client.List(ctx, &defrags, client.InNamespace(o.GetNamespace()), client.UnsafeDisableDeepCopy) != nil {
		return nil // the cache has not started yet; when it does, it reports every EtcdDefrag anyway
	}
	for i := range defrags.Items {
		if !isFinished(&defrags.Items[i]) {
			requests = append(requests, reconcile.Request{NamespacedName: client.ObjectKeyFromObject(&defrags.Items[i])})
		}
	}
	return requests
}
