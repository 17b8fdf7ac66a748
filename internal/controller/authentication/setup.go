package authentication

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/runtime/watch"
)

// Builder watches EtcdClusters, whose status says when members are healthy, and the operator's own Secrets. The Secrets that specs
// name belong to users, so only their metadata is cached and watched.
func (r *Reconciler) Builder(mgr ctrl.Manager, metadata cache.Cache) *ctrl.Builder {
	return ctrl.NewControllerManagedBy(mgr).
		For(&v1alpha2.EtcdCluster{}).
		Watches(&corev1.Secret{}, handler.EnqueueRequestsFromMapFunc(watch.ByLabel(v1alpha2.LabelCluster))).
		WatchesRawSource(source.Kind(metadata, secretMetadata(), handler.TypedEnqueueRequestsFromMapFunc(r.clustersReferencing)))
}

func secretMetadata() *metav1.PartialObjectMetadata {
	return &metav1.PartialObjectMetadata{APIVersion: "v1", Kind: "Secret"}
}

// clustersReferencing returns the clusters for which a Secret is an input.
func (r *Reconciler) clustersReferencing(ctx context.Context, secret *metav1.PartialObjectMetadata) (requests []reconcile.Request) {
	return watch.ByReference(ctx, r.Client, secret, "passwords", inputSecrets)
}

// inputSecrets returns the names of all Secrets that the next step depends on.
func inputSecrets(c *v1alpha2.EtcdCluster) []string {
	return append(intent.PasswordSecrets(c), identity.OperatorRootName(c.Name))
}
