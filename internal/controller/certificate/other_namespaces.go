package certificate

import (
	"context"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/rand"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/pki"
)

// Anybody can create a Secret that names a cluster. So the Secrets that the cluster does not list are kept apart from its state: they
// take no part in a decision, do not show in its status, and cost a bounded number of requests.
const (
	// maxLifeElsewhere is short, because a copy of a certificate stays valid after the cluster has withdrawn its consent.
	maxLifeElsewhere = 7 * 24 * time.Hour
	// maxRefusals limits the Secrets that one reconcile tries to write. Each write starts another reconcile.
	maxRefusals = 8
)

func listRequestsFromElsewhere(ctx context.Context, names client.Reader, cluster client.ObjectKey) ([]metav1.PartialObjectMetadata, error) {
	all, err := listRequests(ctx, names, cluster, client.MatchingLabels{v1alpha2.LabelClusterNamespace: cluster.Namespace})
	return slices.DeleteFunc(all, func(o metav1.PartialObjectMetadata) bool { return o.Namespace == cluster.Namespace }), err
}

// isRenewalOverdue reports whether a certificate has passed its renewal by far. Until then, a short life must not raise an alert.
func (p *plane) isRenewalOverdue(stored certificateSecret) bool {
	c := stored.material.Leaf()
	return c.NotAfter.Sub(p.now) < c.NotAfter.Sub(c.NotBefore)/6
}

// refuseUnlistedNamespaces tells the Secrets of other namespaces why they get no certificate, and empties those that had one. It only logs
// errors.
func (r *Reconciler) refuseUnlistedNamespaces(ctx context.Context, key client.ObjectKey) {
	requests, err := listRequestsFromElsewhere(ctx, r.SecretNames, key)
	if err != nil || len(requests) == 0 {
		return // readState reports the error
	}
	isSettled := func(c *v1alpha2.EtcdCluster) func(metav1.PartialObjectMetadata) bool {
		return func(o metav1.PartialObjectMetadata) bool { return dueRefusal(c, &o) == "" }
	}
	var cluster *v1alpha2.EtcdCluster
	for _, from := range []client.Reader{r.Client, r.APIReader} { // the cache may lack an entry that was just added
		cluster, err = readConsent(ctx, from, key)
		if err != nil || intent.IsDisabled(cluster) {
			return
		}
		requests = slices.DeleteFunc(requests, isSettled(cluster))
		if len(requests) == 0 {
			return
		}
	}
	for _, request := range nextRefusals(requests) {
		secret := client.ObjectKeyFromObject(&request)
		if err := r.refuse(ctx, cluster, secret); err != nil {
			log.FromContext(ctx).Info("cannot refuse a certificate request", "secret", secret.String(), "error", err.Error())
		}
	}
}

// nextRefusals chooses at random, because Secrets that cannot be written must not block the others. Those with a certificate come first.
func nextRefusals(due []metav1.PartialObjectMetadata) []metav1.PartialObjectMetadata {
	var issued, others []metav1.PartialObjectMetadata
	for _, i := range rand.Perm(len(due)) {
		if metav1.HasAnnotation(due[i].ObjectMeta, v1alpha2.AnnotationCertificate) {
			issued = append(issued, due[i])
		} else {
			others = append(others, due[i])
		}
	}
	return slices.Concat(issued, others)[:min(len(due), maxRefusals)]
}

// readConsent returns a cluster without a UID if there is none.
func readConsent(ctx context.Context, from client.Reader, key client.ObjectKey) (*v1alpha2.EtcdCluster, error) {
	c := &v1alpha2.EtcdCluster{}
	err := from.Get(ctx, key, c)
	if apierrors.IsNotFound(err) {
		return &v1alpha2.EtcdCluster{Namespace: key.Namespace, Name: key.Name}, nil
	}
	return c, err
}

// dueRefusal returns the refusal that a Secret does not show yet, or "". A certificate outlives its cluster, as the CA does.
func dueRefusal(c *v1alpha2.EtcdCluster, secret metav1.Object) string {
	why := intent.ApplicationRefusal(c, secret)
	_, wasIssued := secret.GetAnnotations()[v1alpha2.AnnotationCertificate]
	isShown := !wasIssued && secret.GetAnnotations()[v1alpha2.AnnotationCertificateRefused] == why
	if isShown || (wasIssued && c.UID == "") {
		return ""
	}
	return why
}

func (r *Reconciler) refuse(ctx context.Context, c *v1alpha2.EtcdCluster, key client.ObjectKey) error {
	secret, err := readRequest(ctx, r.APIReader, key, client.ObjectKeyFromObject(c))
	if secret == nil || dueRefusal(c, secret) == "" {
		return err
	}
	why := dueRefusal(c, secret)
	if _, wasIssued := secret.Annotations[v1alpha2.AnnotationCertificate]; wasIssued {
		emptyCertificate(secret)
	}
	metav1.SetMetaDataAnnotation(&secret.ObjectMeta, v1alpha2.AnnotationCertificateRefused, why)
	return r.update(ctx, secret)
}

// emptyCertificate keeps the keys without values, because a Secret of the type kubernetes.io/tls must have them.
func emptyCertificate(secret *corev1.Secret) {
	for _, key := range []string{pki.ChainEntry, pki.PrivateKeyEntry, pki.BundleEntry} {
		if _, exists := secret.Data[key]; exists {
			secret.Data[key] = []byte{}
		}
	}
	delete(secret.Annotations, v1alpha2.AnnotationCertificate)
	delete(secret.Annotations, v1alpha2.AnnotationCertificateSince)
}
