package identity

import "fmt"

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

// TrustFile is the key of a CA bundle in a ConfigMap or a Secret.
const TrustFile = "ca.crt"
