package resource

import (
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
)

const componentCertificate = "certificate"

// CertificateSecret returns an empty Secret for a certificate and its key. member is the name of the member that it belongs to, or
// empty. The cluster owns the Secret in any case, because members get their certificates before they exist.
func CertificateSecret(c *v1alpha2.EtcdCluster, name, member string) *corev1.Secret {
	s := &corev1.Secret{
		ObjectMeta: identity.ObjectMeta(c.Namespace, name, identity.Labels(c.Name, c.UID, componentCertificate), c.Spec.AdditionalMetadata),
		Type:       corev1.SecretTypeTLS,
	}
	if member != "" {
		s.Labels[v1alpha2.LabelMember] = member
	}
	s.OwnerReferences = identity.ClusterOwner(c)
	return s
}

// TrustConfigMap returns the ConfigMap with the CA bundle, as PEM, that members trust on a plane (connections of clients, or of
// peers). Its name contains the hash of the bundle, so a Pod shows which CAs its member trusts.
func TrustConfigMap(c *v1alpha2.EtcdCluster, p identity.Plane, hash, text string) *corev1.ConfigMap {
	m := &corev1.ConfigMap{
		ObjectMeta: identity.ObjectMeta(c.Namespace, identity.TrustName(c.Name, p, hash), identity.Labels(c.Name, c.UID, componentCertificate),
			c.Spec.AdditionalMetadata),
		Data:      map[string]string{identity.TrustFile: text},
		Immutable: new(true),
	}
	m.OwnerReferences = identity.ClusterOwner(c)
	return m
}

// TrustOf returns the plane, the hash and the text of the CA bundle in a ConfigMap. ok is false if the ConfigMap holds
// no CA bundle of the cluster.
func TrustOf(cluster string, m *corev1.ConfigMap) (p identity.Plane, hash, text string, ok bool) {
	for _, p := range []identity.Plane{identity.ClientPlane, identity.PeerPlane} {
		if hash, ok := strings.CutPrefix(m.Name, identity.TrustName(cluster, p, "")); ok {
			return p, hash, m.Data[identity.TrustFile], true
		}
	}
	return "", "", "", false
}
