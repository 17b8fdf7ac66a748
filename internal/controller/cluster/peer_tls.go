package cluster

import (
	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/observe"
)

// keepPeerTLS records TLS between members as the default in two cases. Members that have certificates keep them if the status was lost.
// And members that use plaintext by choice get certificates when that choice is removed from the spec.
func keepPeerTLS(s *observe.State, st *v1alpha2.EtcdClusterStatus) {
	isUnrecorded := s.Cluster.Status.ClusterID == "" && s.HasCertificates(identity.PeerPlane)
	st.PeerTLSByDefault = st.PeerTLSByDefault || isUnrecorded || intent.WantsPlaintextPeers(s.Cluster)
}
