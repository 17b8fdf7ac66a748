package cluster

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/runtime/watch"
)

// clustersOnNode returns the clusters that have a member on the node.
func (r *Reconciler) clustersOnNode(ctx context.Context, node client.Object) (requests []reconcile.Request) {
	var pods corev1.PodList
	if r.Client.List(ctx, &pods, kube.OnNode(node.GetName()), client.UnsafeDisableDeepCopy) != nil {
		return nil // the cache is not ready; once it is, it enqueues every cluster
	}
	for i := range pods.Items {
		if pods.Items[i].Spec.NodeName == node.GetName() {
			requests = append(requests, watch.ByCluster(ctx, &pods.Items[i])...)
		}
	}
	return requests
}

// cordonChanged selects the updates that cordon or uncordon a node.
func cordonChanged() predicate.Predicate {
	return predicate.Funcs{
		CreateFunc: func(event.CreateEvent) bool { return false },
		DeleteFunc: func(event.DeleteEvent) bool { return false },
		UpdateFunc: func(e event.UpdateEvent) bool {
			before, ok := e.ObjectOld.(*corev1.Node)
			after, also := e.ObjectNew.(*corev1.Node)
			return ok && also && kube.IsCordoned(before) != kube.IsCordoned(after)
		},
	}
}
