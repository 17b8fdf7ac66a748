package intent

import "github.com/cozystack/etcd-operator/api/v1alpha2"

// Client certificates, passwords or the default NetworkPolicy protect the data of a cluster. If the spec replaces one with another, the old
// one stays until the new one is in force.

// RequiresCertificates reports whether m rejects every client without a certificate, from its next start.
func RequiresCertificates(m *v1alpha2.EtcdMember) bool {
	return m.Spec.TLS != nil && m.Spec.TLS.ClientMTLS && !m.Spec.TLS.ClientPlaintext
}

// RefusePlaintext makes a member that asks for client certificates ignore acceptPlaintext.
func RefusePlaintext(m *v1alpha2.EtcdMember) {
	if m.Spec.TLS != nil && m.Spec.TLS.ClientMTLS {
		m.Spec.TLS.ClientPlaintext = false
	}
}

// KeepsCertificates reports whether members that require client certificates have to go on doing so, whatever the spec says.
func KeepsCertificates(c *v1alpha2.EtcdCluster) bool { return AwaitsIsolation(c) || AwaitsPasswords(c) }

// AwaitsPasswords reports whether the spec enables authentication, and etcd does not enforce it yet.
func AwaitsPasswords(c *v1alpha2.EtcdCluster) bool {
	startsWithPasswords := IsFirstBootstrap(c) && c.Status.Auth != nil && c.Status.Auth.KeptOn
	return !startsWithPasswords && !IsJoining(c) && RootLoginOf(c) != "" && !c.Status.AuthEnabled && !c.Spec.ExposeWithoutAuthentication
}

// ReliesOnCertificates reports whether the spec keeps anonymous clients out, and only with certificates.
func ReliesOnCertificates(c *v1alpha2.EtcdCluster) bool {
	return RootLoginOf(c) == "" && !AllowsAnonymousClients(c) && !c.Spec.ExposeWithoutAuthentication
}
