package authentication

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/runtime/requeue"
	"github.com/cozystack/etcd-operator/internal/runtime/shard"
	"github.com/cozystack/etcd-operator/internal/runtime/takeover"
	"github.com/cozystack/etcd-operator/internal/runtime/watch"
)

// SetupWithManager watches EtcdClusters, whose status says when members are healthy, and the operator's own Secrets. The Secrets that specs
// name belong to users, so only their metadata is cached and watched.
func (r *Reconciler) SetupWithManager(mgr ctrl.Manager, workers int, metadata cache.Cache) error {
	b := ctrl.NewControllerManagedBy(mgr).
		Named("authentication").
		For(&v1alpha2.EtcdCluster{}).
		Watches(&corev1.Secret{}, handler.EnqueueRequestsFromMapFunc(watch.ByLabel(v1alpha2.LabelCluster))).
		WatchesRawSource(source.Kind(metadata, secretMetadata(), handler.TypedEnqueueRequestsFromMapFunc(r.clustersReferencing))).
		WithOptions(controller.Options{MaxConcurrentReconciles: workers, RateLimiter: requeue.RateLimiter()})
	if err := shard.Complete(mgr, b, &v1alpha2.EtcdCluster{}, r.AwaitingTakeOver()); err != nil {
		return fmt.Errorf("set up authentication controller: %w", err)
	}
	return nil
}

func secretMetadata() *metav1.PartialObjectMetadata {
	return &metav1.PartialObjectMetadata{TypeMeta: metav1.TypeMeta{APIVersion: "v1", Kind: "Secret"}}
}

// clustersReferencing returns the clusters for which a Secret is an input.
func (r *Reconciler) clustersReferencing(ctx context.Context, secret *metav1.PartialObjectMetadata) (requests []reconcile.Request) {
	return watch.ByReference(ctx, r.Client, secret, "passwords", inputSecrets)
}

// inputSecrets returns the names of all Secrets that the next step depends on.
func inputSecrets(c *v1alpha2.EtcdCluster) []string {
	return append(resource.PasswordSecrets(c), resource.OperatorRootName(c.Name))
}

// AwaitingTakeOver returns the reconciler as it runs: it skips a cluster whose take-over has not come far enough.
func (r *Reconciler) AwaitingTakeOver() reconcile.Reconciler {
	return takeover.Await(r.Client, takeover.Settling, r)
}
