package identity

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"strings"

	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// Ports of a member.
const (
	ClientPort  = 2379
	PeerPort    = 2380
	MetricsPort = 2381 // metrics and probes, always plain HTTP
)

// suffixDigits are the characters that Kubernetes uses for generated names. Without vowels they form no words.
const (
	suffixDigits = "bcdfghjklmnpqrstvwxz2456789"
	suffixLength = 5
	suffixes     = 27 * 27 * 27 * 27 * 27
)

// MemberName returns the name of the member with this ordinal. Its EtcdMember, its Pod and etcd use the same name. The
// suffix is a bijection of the ordinal, keyed by the cluster's UID. So the first 14 million members of a cluster have
// different names, and a new cluster with the same name has other members.
func MemberName(clusterName string, clusterUID types.UID, ordinal int64) string {
	key := sha256.Sum256([]byte(clusterUID))
	factor := binary.BigEndian.Uint64(key[:8]) % suffixes
	if factor%3 == 0 {
		factor++ // coprime to 3^15, which the bijection requires
	}
	offset := binary.BigEndian.Uint64(key[8:16]) % suffixes
	n := (factor*(uint64(ordinal)%suffixes) + offset) % suffixes

	suffix := make([]byte, suffixLength)
	for i := range suffix {
		suffix[i] = suffixDigits[n%27]
		n /= 27
	}
	return clusterName + "-" + string(suffix)
}

// PVCName returns the usual name of a member's PersistentVolumeClaim.
func PVCName(member string) string { return "data-" + member }

// PVCNameOf returns the name of the PersistentVolumeClaim of m.
func PVCNameOf(m *v1alpha2.EtcdMember) string { return cmp.Or(m.Spec.ClaimName, PVCName(m.Name)) }

// HeadlessServiceName returns the name of the Service that gives every member its DNS name, unless the spec names another one.
func HeadlessServiceName(cluster string) string { return cluster }

// HeadlessServiceOf returns the name of the Service that gives new members of c their DNS names.
func HeadlessServiceOf(c *v1alpha2.EtcdCluster) string {
	return cmp.Or(c.Spec.HeadlessService, HeadlessServiceName(c.Name))
}

// ClientServiceName returns the name of the Service that clients connect to.
func ClientServiceName(cluster string) string { return cluster + "-client" }

// DisruptionBudgetName returns the name of the PodDisruptionBudget for the members.
func DisruptionBudgetName(cluster string) string { return cluster }

// Host returns the DNS name of a member. It does not contain the domain of the Kubernetes cluster, because certificates
// that users provide do not contain it either.
func Host(member, cluster, namespace string) string {
	return HostInService(HeadlessServiceName(cluster), member, namespace)
}

// HostOfNewMember returns the DNS name that a new member of c gets.
func HostOfNewMember(c *v1alpha2.EtcdCluster, member string) string {
	return HostInService(HeadlessServiceOf(c), member, c.Namespace)
}

// HostOf returns the DNS name of m. A member that was taken over from another operator may use a headless Service other than its
// cluster's.
func HostOf(m *v1alpha2.EtcdMember) string {
	return HostInService(HeadlessServiceOfMember(m), m.Name, m.Namespace)
}

// HeadlessServiceOfMember returns the name of the Service that gives m its DNS name.
func HeadlessServiceOfMember(m *v1alpha2.EtcdMember) string {
	return cmp.Or(m.Spec.HeadlessService, HeadlessServiceName(m.Spec.ClusterName))
}

// HostInService returns the DNS name that a headless Service gives a member.
func HostInService(service, member, namespace string) string {
	return fmt.Sprintf("%s.%s.%s.svc", member, service, namespace)
}

// PodOfHost returns the Pod of the member with this DNS name. ok is false unless host has the form POD.SERVICE.NAMESPACE.svc.
func PodOfHost(host string) (pod types.NamespacedName, ok bool) {
	labels := strings.Split(host, ".")
	if len(labels) != 4 || labels[3] != "svc" {
		return types.NamespacedName{}, false
	}
	return types.NamespacedName{Namespace: labels[2], Name: labels[0]}, true
}

// PeerURL returns the URL at which other members reach a member.
func PeerURL(member, cluster, namespace string, tls bool) string {
	return fmt.Sprintf("%s://%s:%d", Scheme(tls), Host(member, cluster, namespace), PeerPort)
}

// ClientURLOf returns the URL at which clients and the operator reach m.
func ClientURLOf(m *v1alpha2.EtcdMember, tls bool) string {
	return fmt.Sprintf("%s://%s:%d", Scheme(tls), HostOf(m), ClientPort)
}

// MetricsURL returns the URL of the metrics port of m, which is always plain HTTP.
func MetricsURL(m *v1alpha2.EtcdMember) string {
	return fmt.Sprintf("http://%s:%d", HostOf(m), MetricsPort)
}

// Scheme returns the scheme of etcd's URLs, with or without TLS.
func Scheme(tls bool) string {
	if tls {
		return "https"
	}
	return "http"
}

// ClusterToken returns etcd's initial cluster token. It contains the UID to distinguish the cluster from a previous one
// of the same name.
func ClusterToken(namespace, name string, uid types.UID) string {
	return fmt.Sprintf("%s-%s-%s", namespace, name, uid)
}

// Peer is one entry of --initial-cluster.
type Peer struct {
	Name string
	URL  string
}

// InitialCluster returns etcd's --initial-cluster for these peers, in their order.
func InitialCluster(peers ...Peer) string {
	entries := make([]string, len(peers))
	for i, p := range peers {
		entries[i] = p.Name + "=" + p.URL
	}
	return strings.Join(entries, ",")
}

// ClusterTokenOf returns the recorded token of a cluster, or the one that it will get.
func ClusterTokenOf(c *v1alpha2.EtcdCluster) string {
	if c.Status.ClusterToken != "" {
		return c.Status.ClusterToken
	}
	return ClusterToken(c.Namespace, c.Name, c.UID)
}

// SchemeOf returns the scheme of a URL.
func SchemeOf(url string) string {
	before, _, _ := strings.Cut(url, "://")
	return before
}

// IsSecure reports whether a URL uses TLS.
func IsSecure(url string) bool { return SchemeOf(url) == "https" }

// ShortenName shortens a name. A digest keeps shortened names distinct.
func ShortenName(name string, maxLength int) string {
	if len(name) <= maxLength {
		return name
	}
	return strings.TrimRight(name[:maxLength-9], "-.") + "-" + Digest(name, 8)
}

// Digest returns the first characters of the SHA-256 sum of text, for use in a name.
func Digest(text string, length int) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:])[:length]
}

// ConnectionName returns the name of the ConfigMap that tells clients how to connect to a cluster.
func ConnectionName(cluster string) string { return cluster + "-connection" }

// OperatorRootName returns the name of the Secret with the operator's credentials.
func OperatorRootName(cluster string) string { return cluster + "-operator-root" }

// DefaultPolicyName returns the name of a cluster's default NetworkPolicy.
func DefaultPolicyName(cluster string) string { return cluster + "-" + DefaultPolicySuffix }

// DefaultPolicySuffix ends the name of a cluster's default NetworkPolicy.
const DefaultPolicySuffix = "default"

// SplitBrainDetectorName returns the name of the Pod with which a promoted cluster watches the archive of its former primary.
func SplitBrainDetectorName(cluster string) string { return cluster + "-lookout" }

// StartupCheckName returns the name of the Pod for the startup check. It cannot be the name of a member, whose suffix
// has five characters.
func StartupCheckName(cluster string) string { return cluster + "-rehearsal" }
