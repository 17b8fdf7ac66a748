package resource

import (
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

const componentCertificate = "certificate"

// CertificateSecret returns an empty Secret for a certificate and its key. member is the name of the member that it belongs to, or
// empty. The cluster owns the Secret in any case, because members get their certificates before they exist.
func CertificateSecret(c *v1alpha2.EtcdCluster, name, member string) *corev1.Secret {
	s := &corev1.Secret{
		ObjectMeta: objectMeta(c.Namespace, name, Labels(c.Name, c.UID, componentCertificate), c.Spec.AdditionalMetadata),
		Type:       corev1.SecretTypeTLS,
	}
	if member != "" {
		s.Labels[v1alpha2.LabelMember] = member
	}
	s.OwnerReferences = clusterOwner(c)
	return s
}

// AddOwner adds an owner that does not control o. Kubernetes deletes o when all its owners are gone.
func AddOwner(o metav1.Object, kind schema.GroupVersionKind, by metav1.Object) {
	if !HasOwner(o, by.GetUID()) {
		o.SetOwnerReferences(append(o.GetOwnerReferences(), metav1.OwnerReference{
			APIVersion: kind.GroupVersion().String(), Kind: kind.Kind, Name: by.GetName(), UID: by.GetUID(),
		}))
	}
}

// HasOwner reports whether the object with this UID is an owner of o.
func HasOwner(o metav1.Object, uid types.UID) bool {
	return slices.ContainsFunc(o.GetOwnerReferences(), func(r metav1.OwnerReference) bool { return r.UID == uid })
}

// TrustConfigMap returns the ConfigMap with the CA bundle, as PEM, that members trust on a plane (connections of clients, or of
// peers). Its name contains the hash of the bundle, so a Pod shows which CAs its member trusts.
func TrustConfigMap(c *v1alpha2.EtcdCluster, p Plane, hash, text string) *corev1.ConfigMap {
	m := &corev1.ConfigMap{
		ObjectMeta: objectMeta(c.Namespace, TrustName(c.Name, p, hash), Labels(c.Name, c.UID, componentCertificate),
			c.Spec.AdditionalMetadata),
		Data:      map[string]string{trustFile: text},
		Immutable: new(true),
	}
	m.OwnerReferences = clusterOwner(c)
	return m
}

// TrustOf returns the plane, the hash and the text of the CA bundle in a ConfigMap. ok is false if the ConfigMap holds
// no CA bundle of the cluster.
func TrustOf(cluster string, m *corev1.ConfigMap) (p Plane, hash, text string, ok bool) {
	for _, p := range []Plane{ClientPlane, PeerPlane} {
		if hash, ok := strings.CutPrefix(m.Name, TrustName(cluster, p, "")); ok {
			return p, hash, m.Data[trustFile], true
		}
	}
	return "", "", "", false
}

// MemberTrust returns the desired TLS configuration of a member on a plane. secured says whether it uses TLS. hash identifies the trusted
// CA bundle, and is empty if the member does not require client certificates.
func MemberTrust(m *v1alpha2.EtcdMember, p Plane) (hash string, secured bool) {
	if m == nil || m.Spec.TLS == nil {
		return "", false
	}
	leaf, trust := m.Spec.TLS.ClientServerSecretRef, m.Spec.TLS.ClientTrustRef
	if p == PeerPlane {
		leaf = m.Spec.TLS.PeerSecretRef
		trust = m.Spec.TLS.PeerTrustRef
	}
	if trust != nil {
		hash = strings.TrimPrefix(trust.Name, TrustName(m.Spec.ClusterName, p, ""))
	}
	return hash, leaf != nil
}

// IsSecure reports whether a URL uses TLS.
func IsSecure(url string) bool { return schemeOf(url) == "https" }

// RequiresTLSFromPeers reports whether etcd in this Pod accepts only TLS connections from other members.
func RequiresTLSFromPeers(pod *corev1.Pod) bool {
	return pod != nil && strings.HasPrefix(flagOf(pod, listenPeersFlag), "https:")
}

// AcceptsPlainClients reports whether etcd in this Pod accepts connections without TLS from clients.
func AcceptsPlainClients(pod *corev1.Pod) bool {
	return pod != nil && strings.Contains(flagOf(pod, listenForClientsFlag), "http:")
}

// PodTrust returns how a member's Pod was started on a plane, with the same results as MemberTrust.
func PodTrust(pod *corev1.Pod, cluster string, p Plane) (hash string, secured bool) {
	if pod == nil {
		return "", false
	}
	if IsInheritedPod(pod) {
		return inheritedTrust(pod, p)
	}
	volume := volumeClients
	if p == PeerPlane {
		volume = volumePeers
	}
	for _, v := range pod.Spec.Volumes {
		if v.Name != volume || v.Projected == nil {
			continue
		}
		secured = true
		for _, source := range v.Projected.Sources {
			if source.ConfigMap != nil {
				hash = strings.TrimPrefix(source.ConfigMap.Name, TrustName(cluster, p, ""))
			}
		}
	}
	return hash, secured
}
