package resource

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// Paths and volumes of certificates in a member's container.
const (
	tlsRoot       = "/etc/etcd/tls/"
	clientTLSDir  = tlsRoot + "client"
	peerTLSDir    = tlsRoot + "peer"
	volumeClients = "client-tls"
	volumePeers   = "peer-tls"
)

const trustFile = "ca.crt"

// Plane is one of the two networks on which etcd listens: for clients, or for other members.
type Plane string

// ClientPlane serves clients, PeerPlane connects members.
const (
	ClientPlane Plane = "client"
	PeerPlane   Plane = "peer"
)

// LeafName returns the name of the Secret with the certificate that a member presents on a plane.
func LeafName(member string, p Plane) string {
	if p == ClientPlane {
		return member + "-server-tls"
	}
	return member + "-peer-tls"
}

// TrustName returns the name of the ConfigMap with the CA bundle that members are started with on a plane. hash
// identifies the bundle.
func TrustName(cluster string, p Plane, hash string) string {
	return fmt.Sprintf("%s-%s-trust-%s", cluster, p, hash)
}

// CASecretName returns the name of the Secret with the operator's own CA for a plane. Each plane has its own CA, so
// that a client certificate does not allow its holder to join as a member.
func CASecretName(cluster string, p Plane) string {
	if p == ClientPlane {
		return cluster + "-ca"
	}
	return cluster + "-peer-ca"
}

// OperatorClientName returns the name of the Secret with the client certificate that the operator uses. Only the operator
// writes it: a certificate from users or cert-manager is checked and then copied into it.
func OperatorClientName(cluster string) string { return cluster + "-operator-tls" }

// IssuedClientName returns the name of the Certificate and the Secret in which cert-manager keeps the operator's client
// certificate. The Certificates and Secrets of cert-manager for the members are named LeafName(cluster, plane).
func IssuedClientName(cluster string) string { return cluster + "-operator-client-tls" }

// WantsTLS reports whether a cluster should use TLS on a plane, and whether clients have to present a certificate there,
// too.
func WantsTLS(c *v1alpha2.EtcdCluster, p Plane) (wanted, mutual bool) {
	tls := c.Spec.TLS
	switch {
	case p == PeerPlane:
		wanted = PeerTLSOf(c) != nil
		return wanted, wanted
	case tls == nil || tls.Client == nil:
		return false, false
	case tls.Client.Auto != nil:
		return true, tls.Client.Auto.ClientAuthentication != v1alpha2.ClientAuthenticationNone
	case tls.Client.CertManager != nil:
		return true, tls.Client.CertManager.OperatorClientIssuerRef != nil
	}
	return true, tls.Client.OperatorClientSecretRef != nil
}

// HasReachedTLSStage reports whether both planes have reached the TLS stage that the spec asks for. The certificates and CAs that the
// members of a new cluster need are then ready.
func HasReachedTLSStage(c *v1alpha2.EtcdCluster) bool {
	for _, p := range []Plane{ClientPlane, PeerPlane} {
		final := v1alpha2.TLSPlain
		switch wanted, mutual := WantsTLS(c, p); {
		case !wanted && StageOf(c, p) == v1alpha2.TLSSelfSigned:
			final = v1alpha2.TLSSelfSigned
		case wanted && mutual && p == ClientPlane:
			final = v1alpha2.TLSMutual
		case wanted:
			final = v1alpha2.TLSSecured
		}
		if StageOf(c, p) != final {
			return false
		}
	}
	return true
}

// BundleOf returns the hash of the CA bundle that members should be started with, or an empty string if it is not known
// yet.
func BundleOf(c *v1alpha2.EtcdCluster, p Plane) string {
	switch tls := c.Status.TLS; {
	case tls == nil:
	case p == ClientPlane && tls.Client != nil:
		return tls.Client.Bundle
	case p == PeerPlane && tls.Peer != nil:
		return tls.Peer.Bundle
	}
	return ""
}

// ClientsOnlyCAs returns the fingerprints of the bundled CAs that may only sign client certificates. Clients must not trust them.
func ClientsOnlyCAs(c *v1alpha2.EtcdCluster, p Plane) (all []string) {
	if p != ClientPlane || c.Status.TLS == nil || c.Status.TLS.Client == nil {
		return nil
	}
	for _, ca := range c.Status.TLS.Client.CAs {
		if ca.ClientsOnly {
			all = append(all, ca.Fingerprint)
		}
	}
	return all
}

// StageOf returns the TLS stage that members should be started with on a plane. TLS is turned on and off in stages, so that no
// connection fails. The certificate controller decides on the stage.
func StageOf(c *v1alpha2.EtcdCluster, p Plane) v1alpha2.TLSStage {
	stage := v1alpha2.TLSStage("")
	switch tls := c.Status.TLS; {
	case tls == nil:
	case p == ClientPlane && tls.Client != nil:
		stage = tls.Client.Stage
	case p == PeerPlane && tls.Peer != nil:
		stage = tls.Peer.Stage
	}
	return cmp.Or(stage, v1alpha2.TLSPlain)
}

// DesiredPeerURL returns the URL at which a new member of the cluster should listen for other members.
func DesiredPeerURL(c *v1alpha2.EtcdCluster, member string) string {
	return fmt.Sprintf("%s://%s:%d", scheme(peersRequireTLS(c)), HostIn(c, member), PeerPort)
}

// peersRequireTLS reports whether members should accept only TLS connections from each other.
func peersRequireTLS(c *v1alpha2.EtcdCluster) bool {
	stage := StageOf(c, PeerPlane)
	return stage == v1alpha2.TLSSecured || stage == v1alpha2.TLSSelfSigned
}

// DesiredPeerURLOf returns the URL at which m should listen for other members. Only its scheme ever changes, never its host and port.
func DesiredPeerURLOf(c *v1alpha2.EtcdCluster, m *v1alpha2.EtcdMember) string {
	return peerURLWith(m, peersRequireTLS(c))
}

// formerPeerURL returns the peer URL that m had before its EtcdMember was deleted, or the desired one if the PVC does not record it.
func formerPeerURL(c *v1alpha2.EtcdCluster, m *v1alpha2.EtcdMember, pvc *corev1.PersistentVolumeClaim) string {
	hasCertificate := StageOf(c, PeerPlane) != v1alpha2.TLSPlain
	if pvc.Annotations[v1alpha2.AnnotationPeerScheme] == "" || !hasCertificate {
		return DesiredPeerURLOf(c, m)
	}
	return peerURLWith(m, HadPeerTLS(pvc))
}

// HadPeerTLS reports whether the member of a volume accepted only TLS connections from other members.
func HadPeerTLS(pvc *corev1.PersistentVolumeClaim) bool {
	return pvc.Annotations[v1alpha2.AnnotationPeerScheme] == "https"
}

func peerURLWith(m *v1alpha2.EtcdMember, secured bool) string {
	if _, address, known := strings.Cut(m.Spec.PeerURL, "://"); known {
		return scheme(secured) + "://" + address
	}
	return fmt.Sprintf("%s://%s:%d", scheme(secured), HostOf(m), PeerPort)
}

// memberTLS returns the TLS settings for the start of a member, or nil if both planes are without TLS.
func memberTLS(c *v1alpha2.EtcdCluster, member string) *v1alpha2.EtcdMemberTLS {
	var tls v1alpha2.EtcdMemberTLS
	if stage := StageOf(c, ClientPlane); stage != v1alpha2.TLSPlain {
		tls.ClientServerSecretRef = &corev1.LocalObjectReference{Name: LeafName(member, ClientPlane)}
		tls.ClientPlaintext = c.Spec.TLS != nil && c.Spec.TLS.Client != nil && c.Spec.TLS.Client.AcceptPlaintext
		tls.ClientMTLS = stage == v1alpha2.TLSMutual
		if tls.ClientMTLS {
			tls.ClientTrustRef = &corev1.LocalObjectReference{Name: TrustName(c.Name, ClientPlane, BundleOf(c, ClientPlane))}
		}
	}
	switch StageOf(c, PeerPlane) {
	case v1alpha2.TLSPlain, v1alpha2.TLSMutual: // TLSMutual occurs only on the client plane
	case v1alpha2.TLSSelfSigned, v1alpha2.TLSLeavingSelfSigned:
		tls.PeerAutoTLS = true
	case v1alpha2.TLSPrepared, v1alpha2.TLSSecured:
		tls.PeerSecretRef = &corev1.LocalObjectReference{Name: LeafName(member, PeerPlane)}
		tls.PeerTrustRef = &corev1.LocalObjectReference{Name: TrustName(c.Name, PeerPlane, BundleOf(c, PeerPlane))}
	}
	if tls == (v1alpha2.EtcdMemberTLS{}) {
		return nil
	}
	return &tls
}

// Mounts returns the Secrets and ConfigMaps with certificates and keys that a member mounts. Only their names are set.
func Mounts(m *v1alpha2.EtcdMember) []Object {
	all, tls := tokenMounts(m), m.Spec.TLS
	if tls == nil {
		return all
	}
	for _, ref := range []*corev1.LocalObjectReference{tls.ClientServerSecretRef, tls.PeerSecretRef} {
		if ref != nil {
			all = append(all, &corev1.Secret{Namespace: m.Namespace, Name: ref.Name})
		}
	}
	for _, ref := range []*corev1.LocalObjectReference{tls.ClientTrustRef, tls.PeerTrustRef} {
		if ref != nil {
			all = append(all, &corev1.ConfigMap{Namespace: m.Namespace, Name: ref.Name})
		}
	}
	return all
}

// selfSignedFlag lets etcd create its own certificate for other members, and accept any certificate of theirs.
const selfSignedFlag = "--peer-auto-tls"

// IsSelfSigned reports whether etcd in this Pod was started with selfSignedFlag.
func IsSelfSigned(pod *corev1.Pod) bool {
	return pod != nil && slices.Contains(etcdCommand(pod), selfSignedFlag)
}

// tlsFlags returns etcd's arguments for the planes with TLS. etcd requires client certificates as soon as --trusted-ca-file is set
// (transport.TLSInfo.ServerConfig), so that flag is set only if they are wanted.
func tlsFlags(tls *v1alpha2.EtcdMemberTLS) (flags []string) {
	if tls == nil {
		return nil
	}
	if tls.ClientServerSecretRef != nil {
		flags = append(flags, "--cert-file="+clientTLSDir+"/"+corev1.TLSCertKey, "--key-file="+clientTLSDir+"/"+corev1.TLSPrivateKeyKey)
	}
	if tls.ClientMTLS && tls.ClientTrustRef != nil {
		flags = append(flags, "--client-cert-auth", "--trusted-ca-file="+clientTLSDir+"/"+trustFile)
	}
	if tls.PeerAutoTLS {
		flags = append(flags, selfSignedFlag)
	}
	if tls.PeerSecretRef != nil {
		flags = append(flags, "--peer-cert-file="+peerTLSDir+"/"+corev1.TLSCertKey, "--peer-key-file="+peerTLSDir+"/"+corev1.TLSPrivateKeyKey,
			"--peer-client-cert-auth", "--peer-trusted-ca-file="+peerTLSDir+"/"+trustFile)
	}
	return flags
}

// tlsVolumes returns the volumes with certificates, and their mounts.
func tlsVolumes(tls *v1alpha2.EtcdMemberTLS) (volumes []corev1.Volume, mounts []corev1.VolumeMount) {
	if tls == nil {
		return nil, nil
	}
	add := func(name, dir string, leaf, trust *corev1.LocalObjectReference) {
		if leaf == nil {
			return
		}
		sources := []corev1.VolumeProjection{{Secret: &corev1.SecretProjection{
			LocalObjectReference: *leaf, Items: keyItems(corev1.TLSCertKey, corev1.TLSPrivateKeyKey),
		}}}
		if trust != nil {
			sources = append(sources, corev1.VolumeProjection{ConfigMap: &corev1.ConfigMapProjection{
				LocalObjectReference: *trust, Items: keyItems(trustFile),
			}})
		}
		volumes = append(volumes, corev1.Volume{
			Name:      name,
			Projected: &corev1.ProjectedVolumeSource{Sources: sources, DefaultMode: new(int32(0o440))},
		})
		mounts = append(mounts, corev1.VolumeMount{Name: name, MountPath: dir, ReadOnly: true})
	}
	add(volumeClients, clientTLSDir, tls.ClientServerSecretRef, tls.ClientTrustRef)
	add(volumePeers, peerTLSDir, tls.PeerSecretRef, tls.PeerTrustRef)
	return volumes, mounts
}

func keyItems(keys ...string) (items []corev1.KeyToPath) {
	for _, key := range keys {
		items = append(items, corev1.KeyToPath{Key: key, Path: key})
	}
	return items
}
