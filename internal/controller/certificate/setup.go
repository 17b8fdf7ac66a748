package certificate

import (
	"context"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/runtime/watch"
)

// Builder watches all objects with the label of a cluster. It also watches the metadata of all other Secrets, because specs may
// name them. That needs the separate cache allSecrets: the cache of the manager contains only objects of the operator.
func (r *Reconciler) Builder(mgr ctrl.Manager, allSecrets cache.Cache) *ctrl.Builder {
	b := ctrl.NewControllerManagedBy(mgr).
		For(&v1alpha2.EtcdCluster{}).
		WatchesRawSource(source.Kind(allSecrets, SecretMetadata(), handler.TypedEnqueueRequestsFromMapFunc(r.clustersReferencing)))
	for _, o := range []client.Object{
		&v1alpha2.EtcdMember{}, &corev1.Pod{}, &corev1.Secret{}, &corev1.ConfigMap{}, &corev1.Service{}, &corev1.PersistentVolumeClaim{},
	} {
		b = b.Watches(o, handler.EnqueueRequestsFromMapFunc(watch.ByLabel(v1alpha2.LabelCluster)))
	}
	return b
}

// SecretMetadata returns the type for watching only the metadata of Secrets.
func SecretMetadata() *metav1.PartialObjectMetadata {
	return &metav1.PartialObjectMetadata{APIVersion: "v1", Kind: "Secret"}
}

// clustersReferencing returns the clusters whose spec names a Secret, and the cluster from which the Secret requests a certificate.
func (r *Reconciler) clustersReferencing(ctx context.Context, secret *metav1.PartialObjectMetadata) (requests []reconcile.Request) {
	if cluster := intent.RequestedCluster(secret); cluster.Name != "" && r.canRead(ctx, cluster) {
		requests = append(requests, reconcile.Request{NamespacedName: cluster})
	}
	return append(requests, watch.ByReference(ctx, r.Client, secret, "certificates", referencedSecrets)...)
}

// canRead reports whether the cache has an answer for a cluster. A Secret may name any namespace, also one that is not watched.
func (r *Reconciler) canRead(ctx context.Context, cluster client.ObjectKey) bool {
	return client.IgnoreNotFound(r.Client.Get(ctx, cluster, &v1alpha2.EtcdCluster{}, client.UnsafeDisableDeepCopy)) == nil
}

// TrimMetadata returns what a cache has to keep of the metadata of a Secret: its name, and a request for a certificate.
func TrimMetadata(o *metav1.PartialObjectMetadata) *metav1.PartialObjectMetadata {
	const maxValue = 256 // above all valid values
	keep := func(from map[string]string, keys ...string) map[string]string {
		kept := map[string]string{}
		for _, key := range keys {
			if value, exists := from[key]; exists {
				kept[key] = strings.Clone(value[:min(len(value), maxValue)])
			}
		}
		return kept
	}
	trimmed := SecretMetadata()
	trimmed.ObjectMeta = metav1.ObjectMeta{Namespace: o.Namespace, Name: o.Name, UID: o.UID, ResourceVersion: o.ResourceVersion}
	cluster := intent.RequestedCluster(o)
	if cluster.Name != "" {
		trimmed.Labels = keep(o.Labels, v1alpha2.LabelClientCertificateOf, v1alpha2.LabelClusterNamespace)
	}
	if cluster.Name != "" && cluster.Namespace != o.Namespace {
		trimmed.Annotations = keep(o.Annotations,
			v1alpha2.AnnotationCommonName, v1alpha2.AnnotationCertificate, v1alpha2.AnnotationCertificateRefused)
	}
	return trimmed
}
