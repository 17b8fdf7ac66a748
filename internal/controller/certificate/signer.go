package certificate

import (
	"crypto/x509"
	"slices"

	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/pki"
)

// Keys in the client CA's Secret, for programs that sign client certificates themselves. Kamaji reads one file: it signs with the first
// CA in it, and trusts all of them. tls.crt is unsuitable during a CA rotation: it has the new CA before members accept it, and lacks
// the old CA, which signed the members' current certificates.
const (
	signerChain = "signer.crt"
	signerKey   = "signer.key"
)

// publishSigner writes signer.crt and signer.key into data. The signer is the CA that issued the operator's own certificate, because all
// members accept that CA. In signer.crt, the other trusted CAs follow it. During a rotation, the signer changes once all members accept the
// new CA, and the old CA stays trusted for the grace period. If the signer's key was deleted, neither entry is written.
func (a *caSecret) publishSigner(p *plane, data map[string][]byte) {
	operator := p.certificates[p.operatorSecret()]
	delete(data, signerChain)
	delete(data, signerKey)
	if !operator.usable {
		return // peer plane, no mutual TLS, or the operator's certificate is not issued yet
	}
	for key, ca := range map[string]*pki.CA{pki.PrivateKeyEntry: &a.current, formerKey: a.former} {
		if ca == nil || operator.material.Leaf().CheckSignatureFrom(ca.Certificate()) != nil {
			continue
		}
		others := slices.DeleteFunc(p.clientBundle().Certificates(), ca.Certificate().Equal)
		data[signerChain] = pki.ChainPEM(append([]*x509.Certificate{ca.Certificate()}, others...))
		data[signerKey] = data[key]
	}
}

// needsOwnCA reports whether the operator's certificate is left over from cert-manager or a user's Secret, after the spec changed to auto.
// Members still accept it, but there is no signer until it is replaced. During a join it stays, because external members may trust only its
// CA.
func (p *plane) needsOwnCA(operator *x509.Certificate) bool {
	if !p.source.issues || intent.IsJoining(p.cluster) {
		return false
	}
	secret := p.secrets[identity.CASecretName(p.cluster.Name, p.kind)]
	isIssuer := func(ca pki.CA) bool { return operator.CheckSignatureFrom(ca.Certificate()) == nil }
	return secret != nil && !slices.ContainsFunc(parseCAs(secret), isIssuer)
}
