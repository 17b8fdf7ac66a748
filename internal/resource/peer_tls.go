package resource

import "github.com/cozystack/etcd-operator/api/v1alpha2"

// PeerTLSOf returns the source of the certificates between members, or nil if they should have none. Without spec.tls.peer, the operator
// issues them if the cluster has recorded that default, or if its members require TLS already. So only an explicit choice turns TLS off.
func PeerTLSOf(c *v1alpha2.EtcdCluster) *v1alpha2.PeerTLS {
	switch {
	case c.Spec.TLS != nil && c.Spec.TLS.Peer != nil:
		return c.Spec.TLS.Peer
	case WantsPlaintextPeers(c), IsJoining(c): // external members would not trust a new CA
		return nil
	case c.Status.PeerTLSByDefault, StageOf(c, PeerPlane) == v1alpha2.TLSSecured:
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
