package restore

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/upload"
	"github.com/cozystack/etcd-operator/internal/intent"
)

// useArchivedSpec gives the new cluster the spec recorded in the archive, and replaces the Secrets that no longer exist.
func (r *restoreOptions) useArchivedSpec(ctx context.Context) error {
	record, origin := r.archived.Record, r.archived.origin
	spec, err := record.ClusterSpec()
	if err != nil {
		return fmt.Errorf("%w: add --like CLUSTER to use another spec", err)
	}
	r.isSpecFromArchive = true // even if spec is nil: an attacker could remove it to disable TLS and authentication
	if spec == nil {
		r.note("the archive has no spec, so this one has only the version and size from its snapshot: add the other settings")
		r.cluster.Spec.Version = r.versionFor(ctx, record.Artifact.EtcdVersion)
		upload.SizeCluster(&r.cluster.Spec, record.Artifact.SizeBytes)
		r.requireCertificates(unknownAccess)
		return nil
	}
	if spec.Version == "" {
		spec.Version = r.versionFor(ctx, record.Artifact.EtcdVersion)
	}
	r.takeSpec(&v1alpha2.EtcdCluster{Namespace: origin.Namespace, Name: origin.Name, Spec: *spec})
	r.note("the spec is that of %s, as recorded in the archive; it does not include schedules", origin)
	if tls := r.cluster.Spec.TLS; tls != nil {
		r.replaceCertificates(ctx, tls)
	}
	if auth := r.cluster.Spec.Auth; auth != nil {
		r.replacePassword(ctx, intent.RootUser, auth.RootCredentialsSecretRef, auth.RootPasswordKey)
		for _, u := range auth.Users {
			r.replacePassword(ctx, u.Name, &u.PasswordSecretRef, u.PasswordKey)
		}
	}
	r.noteSecrets(r.cluster)
	return nil
}

// isSecretMissing reports whether a Secret is named and certainly does not exist.
func (r *restoreOptions) isSecretMissing(ctx context.Context, ref *corev1.LocalObjectReference) bool {
	return ref != nil && ref.Name != "" &&
		apierrors.IsNotFound(r.kube.Get(ctx, client.ObjectKey{Namespace: r.cluster.Namespace, Name: ref.Name}, &corev1.Secret{}))
}

// replaceCertificates lets the operator issue the certificates whose Secrets are gone.
func (r *restoreOptions) replaceCertificates(ctx context.Context, tls *v1alpha2.EtcdClusterTLS) {
	if tls.Peer != nil && r.isSecretMissing(ctx, tls.Peer.SecretRef) {
		r.note("Secret %s does not exist, so the operator issues the peer certificates", tls.Peer.SecretRef.Name)
		tls.Peer.SecretRef = nil
		tls.Peer.Auto = &v1alpha2.PeerAutoTLS{}
	}
	c := cmp.Or(tls.Client, &v1alpha2.ClientTLS{})
	if r.isSecretMissing(ctx, c.ServerSecretRef) || r.isSecretMissing(ctx, c.OperatorClientSecretRef) {
		r.note("a Secret of tls.client does not exist, so the operator issues these certificates: clients need its new CA")
		c.Auto = &v1alpha2.ClientAutoTLS{}
		if c.OperatorClientSecretRef == nil {
			c.Auto.ClientAuthentication = v1alpha2.ClientAuthenticationNone
		}
		c.ServerSecretRef = nil
		c.OperatorClientSecretRef = nil
	}
	if ca := c.AdditionalCASecretRef; ca != nil && r.isSecretMissing(ctx, &corev1.LocalObjectReference{Name: ca.Name}) {
		r.note("Secret %s does not exist, so tls.client.additionalCASecretRef is omitted", ca.Name)
		c.AdditionalCASecretRef = nil
	}
	peersUseCertManager := tls.Peer != nil && tls.Peer.CertManager != nil
	if c.CertManager != nil || peersUseCertManager {
		r.note("no member starts until cert-manager and the issuers in spec.tls exist")
	}
}

// replacePassword prepares a Secret with a new password if the user's Secret is missing. Several users may share a Secret.
func (r *restoreOptions) replacePassword(ctx context.Context, user string, ref *corev1.LocalObjectReference, key string) {
	if !r.isSecretMissing(ctx, ref) {
		return
	}
	i := slices.IndexFunc(r.passwords, func(s *corev1.Secret) bool { return s.Name == ref.Name })
	if i < 0 {
		i = len(r.passwords)
		r.passwords = append(r.passwords, &corev1.Secret{
			Namespace: r.cluster.Namespace, Name: ref.Name, Data: map[string][]byte{},
		})
	}
	r.passwords[i].Data[intent.PasswordKey(key)] = []byte(rand.Text())
	r.note("Secret %s was not found, so --apply creates it with a new password for %s: put the old one there if clients still use it",
		ref.Name, user)
}

func (r *restoreOptions) createPasswords(ctx context.Context) error {
	for _, secret := range r.passwords {
		if err := r.kube.Create(ctx, secret); client.IgnoreAlreadyExists(err) != nil {
			return fmt.Errorf("create Secret %s: %w", secret.Name, err)
		}
	}
	return nil
}
