package certificate

import (
	"context"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// clusterGrace is how long a Secret may precede its cluster. Helm and Kustomize create Secrets first.
const clusterGrace = 15 * time.Second

// reportMissingCluster tells the Secrets that wait for their first certificate that their cluster does not exist.
func (r *Reconciler) reportMissingCluster(ctx context.Context, key types.NamespacedName) (result reconcile.Result, err error) {
	s := &clusterState{cluster: &v1alpha2.EtcdCluster{Namespace: key.Namespace, Name: key.Name}}
	if err := s.readApplications(ctx, r.SecretNames, r.SecretNames, r.APIReader); err != nil {
		return result, err
	}
	why := "EtcdCluster " + key.Name + " does not exist"
	for _, a := range s.applications {
		switch {
		case a.secret.Annotations[v1alpha2.AnnotationCertificate] != "", a.secret.Annotations[v1alpha2.AnnotationCertificateRefused] == why:
		case r.Now().Sub(a.secret.CreationTimestamp.Time).Abs() < clusterGrace:
			result.RequeueAfter = clusterGrace
		default:
			metav1.SetMetaDataAnnotation(&a.secret.ObjectMeta, v1alpha2.AnnotationCertificateRefused, why)
			if err := r.update(ctx, a.secret); err != nil {
				return reconcile.Result{}, client.IgnoreNotFound(err)
			}
			r.Recorder.Eventf(a.secret, nil, corev1.EventTypeWarning, reasons.ClusterMissing, "Issue", "no certificate is issued: %s", why)
		}
	}
	return result, nil
}
