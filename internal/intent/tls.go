package intent

import (
	"cmp"
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
)

// PeerTLSOf returns the source of the certificates between members, or nil if they should have none. Without spec.tls.peer, the operator
// issues them if the cluster has recorded that default, or if its members require TLS already. So only an explicit choice turns TLS off.
func PeerTLSOf(c *v1alpha2.EtcdCluster) *v1alpha2.PeerTLS {
	switch {
	case c.Spec.TLS != nil && c.Spec.TLS.Peer != nil:
		return c.Spec.TLS.Peer
	case WantsPlaintextPeers(c), IsJoining(c): // external members would not trust a new CA
		return nil
	case c.Status.PeerTLSByDefault, StageOf(c, identity.PeerPlane) == v1alpha2.TLSSecured:
		return &v1alpha2.PeerTLS{Auto: &v1alpha2.PeerAutoTLS{}}
	}
	return nil
}

// WantsPlaintextPeers reports whether the spec turns TLS between members off.
func WantsPlaintextPeers(c *v1alpha2.EtcdCluster) bool {
	return c.Spec.TLS != nil && c.Spec.TLS.PlaintextPeers
}

// HasPlaintextPeers reports whether members get no certificates for each other. Unlike PeerTLSOf, it foresees the default of a cluster that
// has not begun its bootstrap.
func HasPlaintextPeers(c *v1alpha2.EtcdCluster) bool {
	getsDefault := !HasBootstrapStarted(c) && c.Spec.Join == nil && !WantsPlaintextPeers(c)
	return PeerTLSOf(c) == nil && !getsDefault
}

// WantsTLS reports whether a cluster should use TLS on a plane, and whether clients have to present a certificate there,
// too.
func WantsTLS(c *v1alpha2.EtcdCluster, p identity.Plane) (wanted, mutual bool) {
	tls := c.Spec.TLS
	switch {
	case p == identity.PeerPlane:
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
	for _, p := range []identity.Plane{identity.ClientPlane, identity.PeerPlane} {
		final := v1alpha2.TLSPlain
		switch wanted, mutual := WantsTLS(c, p); {
		case !wanted && StageOf(c, p) == v1alpha2.TLSSelfSigned:
			final = v1alpha2.TLSSelfSigned
		case wanted && mutual && p == identity.ClientPlane:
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
func BundleOf(c *v1alpha2.EtcdCluster, p identity.Plane) string {
	switch tls := c.Status.TLS; {
	case tls == nil:
	case p == identity.ClientPlane && tls.Client != nil:
		return tls.Client.Bundle
	case p == identity.PeerPlane && tls.Peer != nil:
		return tls.Peer.Bundle
	}
	return ""
}

// ClientsOnlyCAs returns the fingerprints of the bundled CAs that may only sign client certificates. Clients must not trust them.
func ClientsOnlyCAs(c *v1alpha2.EtcdCluster, p identity.Plane) (all []string) {
	if p != identity.ClientPlane || c.Status.TLS == nil || c.Status.TLS.Client == nil {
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
func StageOf(c *v1alpha2.EtcdCluster, p identity.Plane) v1alpha2.TLSStage {
	stage := v1alpha2.TLSStage("")
	switch tls := c.Status.TLS; {
	case tls == nil:
	case p == identity.ClientPlane && tls.Client != nil:
		stage = tls.Client.Stage
	case p == identity.PeerPlane && tls.Peer != nil:
		stage = tls.Peer.Stage
	}
	return cmp.Or(stage, v1alpha2.TLSPlain)
}

// DesiredPeerURL returns the URL at which a new member of the cluster should listen for other members.
func DesiredPeerURL(c *v1alpha2.EtcdCluster, member string) string {
	return fmt.Sprintf("%s://%s:%d", identity.Scheme(peersRequireTLS(c)), identity.HostOfNewMember(c, member), identity.PeerPort)
}

// peersRequireTLS reports whether members should accept only TLS connections from each other.
func peersRequireTLS(c *v1alpha2.EtcdCluster) bool {
	stage := StageOf(c, identity.PeerPlane)
	return stage == v1alpha2.TLSSecured || stage == v1alpha2.TLSSelfSigned
}

// DesiredPeerURLOf returns the URL at which m should listen for other members. Only its scheme ever changes, never its host and port.
func DesiredPeerURLOf(c *v1alpha2.EtcdCluster, m *v1alpha2.EtcdMember) string {
	return PeerURLWith(m, peersRequireTLS(c))
}

// PeerURLWith returns the peer URL of m with or without TLS. Its host and port stay.
func PeerURLWith(m *v1alpha2.EtcdMember, secured bool) string {
	if _, address, known := strings.Cut(m.Spec.PeerURL, "://"); known {
		return identity.Scheme(secured) + "://" + address
	}
	return fmt.Sprintf("%s://%s:%d", identity.Scheme(secured), identity.HostOf(m), identity.PeerPort)
}

// memberTLS returns the TLS settings for the start of a member, or nil if both planes are without TLS.
func memberTLS(c *v1alpha2.EtcdCluster, member string) *v1alpha2.EtcdMemberTLS {
	var tls v1alpha2.EtcdMemberTLS
	if stage := StageOf(c, identity.ClientPlane); stage != v1alpha2.TLSPlain {
		tls.ClientServerSecretRef = &corev1.LocalObjectReference{Name: identity.LeafName(member, identity.ClientPlane)}
		tls.ClientPlaintext = c.Spec.TLS != nil && c.Spec.TLS.Client != nil && c.Spec.TLS.Client.AcceptPlaintext
		tls.ClientMTLS = stage == v1alpha2.TLSMutual
		if tls.ClientMTLS {
			tls.ClientTrustRef = &corev1.LocalObjectReference{Name: identity.TrustName(c.Name, identity.ClientPlane,
				BundleOf(c, identity.ClientPlane))}
		}
	}
	switch StageOf(c, identity.PeerPlane) {
	case v1alpha2.TLSPlain, v1alpha2.TLSMutual: // TLSMutual occurs only on the client plane
	case v1alpha2.TLSSelfSigned, v1alpha2.TLSLeavingSelfSigned:
		tls.PeerAutoTLS = true
	case v1alpha2.TLSPrepared, v1alpha2.TLSSecured:
		tls.PeerSecretRef = &corev1.LocalObjectReference{Name: identity.LeafName(member, identity.PeerPlane)}
		tls.PeerTrustRef = &corev1.LocalObjectReference{Name: identity.TrustName(c.Name, identity.PeerPlane, BundleOf(c, identity.PeerPlane))}
	}
	if tls == (v1alpha2.EtcdMemberTLS{}) {
		return nil
	}
	return &tls
}

// MemberTrust returns the desired TLS configuration of a member on a plane. secured says whether it uses TLS. hash identifies the trusted
// CA bundle, and is empty if the member does not require client certificates.
func MemberTrust(m *v1alpha2.EtcdMember, p identity.Plane) (hash string, secured bool) {
	if m == nil || m.Spec.TLS == nil {
		return "", false
	}
	leaf, trust := m.Spec.TLS.ClientServerSecretRef, m.Spec.TLS.ClientTrustRef
	if p == identity.PeerPlane {
		leaf = m.Spec.TLS.PeerSecretRef
		trust = m.Spec.TLS.PeerTrustRef
	}
	if trust != nil {
		hash = strings.TrimPrefix(trust.Name, identity.TrustName(m.Spec.ClusterName, p, ""))
	}
	return hash, leaf != nil
}
