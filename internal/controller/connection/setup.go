package connection

import (
	"fmt"

	corev1 "k8s.io/api/core/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/runtime/requeue"
	"github.com/cozystack/etcd-operator/internal/runtime/shard"
	"github.com/cozystack/etcd-operator/internal/runtime/takeover"
	"github.com/cozystack/etcd-operator/internal/runtime/watch"
)

// SetupWithManager watches the ConfigMap <cluster>-connection, and the EtcdClusters and EtcdMembers that its content depends on. Clusters
// that version 0.5 of the operator created are left alone until they have been taken over completely.
func (r *Reconciler) SetupWithManager(mgr ctrl.Manager, workers int) error {
	b := ctrl.NewControllerManagedBy(mgr).
		Named("connection").
		For(&v1alpha2.EtcdCluster{}).
		Watches(&v1alpha2.EtcdMember{}, handler.EnqueueRequestsFromMapFunc(watch.ByLabel(v1alpha2.LabelCluster))).
		Watches(&corev1.ConfigMap{}, handler.EnqueueRequestsFromMapFunc(watch.ByLabel(v1alpha2.LabelCluster))).
		WithOptions(controller.Options{MaxConcurrentReconciles: workers, RateLimiter: requeue.RateLimiter()})
	if err := shard.Complete(mgr, b, &v1alpha2.EtcdCluster{}, r.AwaitingTakeOver()); err != nil {
		return fmt.Errorf("set up connection controller: %w", err)
	}
	return nil
}

// AwaitingTakeOver returns the reconciler as it runs: it skips a cluster whose take-over has not come far enough.
func (r *Reconciler) AwaitingTakeOver() reconcile.Reconciler {
	return takeover.Await(r.Client, takeover.Never, r)
}
