package cluster

import (
	"fmt"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/handler"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/controller/requeue"
	"github.com/cozystack/etcd-operator/internal/controller/watch"
)

// SetupWithManager watches EtcdClusters and all objects that carry their label or belong to them. It reconciles up to workers clusters
// at the same time, so that a cluster that hangs does not delay the others.
func (r *Reconciler) SetupWithManager(mgr ctrl.Manager, workers int) error {
	b := ctrl.NewControllerManagedBy(mgr).
		Named("cluster").
		For(&v1alpha2.EtcdCluster{}).
		WithOptions(controller.Options{MaxConcurrentReconciles: workers, RateLimiter: requeue.RateLimiter()})
	for _, o := range []client.Object{
		&v1alpha2.EtcdMember{}, &corev1.Pod{}, &corev1.PersistentVolumeClaim{}, &corev1.Service{}, &policyv1.PodDisruptionBudget{},
	} {
		b = b.Watches(o, handler.EnqueueRequestsFromMapFunc(watch.ByCluster))
	}
	if r.Observer.Global != nil { // the operator may read Nodes
		b = b.Watches(&corev1.Node{}, handler.EnqueueRequestsFromMapFunc(r.clustersOnNode), builder.WithPredicates(cordonChanged()))
	}
	if err := b.Complete(requeue.Wrap(r)); err != nil {
		return fmt.Errorf("set up cluster controller: %w", err)
	}
	return nil
}
