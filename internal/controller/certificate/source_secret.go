package certificate

import (
	"cmp"
	"crypto/x509"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/pki"
	"github.com/cozystack/etcd-operator/internal/plan/trust"
)

// This file reads the user's own Secrets: one certificate that all members share for each plane (client or peer connections),
// and one for the operator. The operator checks them and copies them into Secrets of its own. If a certificate is invalid, the operator
// reports why, and members keep the certificates that they have.

// secretReference is the name of a Secret, and the field below spec.tls that refers to it.
type secretReference struct{ name, field string }

func (n secretReference) String() string {
	return fmt.Sprintf("Secret %s (spec.tls.%s)", n.name, n.field)
}

func referenceTo(ref *corev1.LocalObjectReference, field string) []secretReference {
	if ref == nil {
		return nil
	}
	return []secretReference{{ref.Name, field}}
}

// referencesOn returns the Secrets that the spec names for a plane: for its members, and for the operator.
func referencesOn(c *v1alpha2.EtcdCluster, kind identity.Plane) (members, operator []secretReference) {
	switch tls := c.Spec.TLS; {
	case tls == nil:
	case kind == identity.PeerPlane && tls.Peer != nil:
		return referenceTo(tls.Peer.SecretRef, "peer.secretRef"), nil
	case kind == identity.ClientPlane && tls.Client != nil:
		return referenceTo(tls.Client.ServerSecretRef, "client.serverSecretRef"),
			referenceTo(tls.Client.OperatorClientSecretRef, "client.operatorClientSecretRef")
	}
	return nil, nil
}

// referencedSecrets returns the names of all Secrets that the spec names, and of those that cert-manager writes.
func referencedSecrets(c *v1alpha2.EtcdCluster) (names []string) {
	if ref := additionalCAReference(c); ref != nil {
		names = append(names, ref.Name)
	}
	for _, kind := range bothPlanes {
		members, operator := referencesOn(c, kind)
		for _, n := range append(members, operator...) {
			names = append(names, n.name)
		}
		for _, o := range desiredCertificates(c, kind) {
			names = append(names, o.name)
		}
	}
	return names
}

// secretSource builds the source from the Secrets that the spec names.
func secretSource(p *plane) (s certificateSource) {
	members, operator := referencesOn(p.cluster, p.kind)
	for _, n := range members {
		m, err := p.checkSecret(n, p.memberRequirements(n))
		if err != nil {
			s.problems = append(s.problems, *err)
			continue
		}
		s.desiredCAs = m.Bundle
		p.caFiles = append(p.caFiles, caFile{fmt.Sprintf("in %s of %s", pki.BundleEntry, n), m.Bundle})
		p.knownCAs = p.knownCAs.With(m.Bundle)
		s.memberOffers = []offer{p.offerCopy(m, n.String(), p.verifiedUsages())}
		if p.isInherited() && !p.isPreparingAdoption() {
			s.existingMembersCert = m.Leaf()
			s.problems = append(s.problems, p.checkNewMembers(n, m.Leaf())...)
		}
	}
	for _, n := range operator {
		need := pki.Need{Usages: pki.ClientUsages(), Bundle: s.desiredCAs.With(p.publishedCAs()), Now: p.now}
		if need.Bundle.Len() == 0 {
			continue // without CAs it cannot be checked; the problem of the members' Secret is already reported
		}
		need.Bundle = need.Bundle.With(p.additionalCAs)
		m, err := p.checkSecret(n, need)
		if err == nil {
			err = p.checkRootName(n, m)
		}
		if err != nil {
			s.problems = append(s.problems, *err)
			continue
		}
		m.Bundle = need.Bundle
		s.clientOffers = []offer{p.offerCopy(m, n.String(), pki.ClientUsages())}
	}
	switch {
	case len(operator) > len(s.clientOffers) && len(p.publishedFingerprints()) == 0:
		s.desiredCAs = pki.Bundle{} // members must not start before the operator can connect to them
	case s.desiredCAs.Len() > 0:
		s.desiredCAs = p.keepFormerClientCAs(s.desiredCAs)
	}
	return s
}

// memberRequirements returns the names and usages that the certificate in this Secret must have. All members of the plane share it.
func (p *plane) memberRequirements(n secretReference) pki.Need {
	var names []string
	if secret := p.specSecrets[n.name]; secret != nil {
		if m, _ := pki.Parse(secret.Data); len(m.Chain) > 0 { // checkSecret reports the error
			names = m.Leaf().DNSNames
		}
	}
	return pki.Need{Names: p.requiredNames(names), Usages: p.requiredUsages(), Now: p.now}
}

// checkSecret reads the certificate in a Secret. It returns a problem if the certificate must not be copied.
func (p *plane) checkSecret(n secretReference, need pki.Need) (pki.Material, *problem) {
	secret := p.specSecrets[n.name]
	if secret == nil {
		return pki.Material{}, &problem{v1alpha2.ReasonSecretMissing, n.String() + " does not exist"}
	}
	if isForMembers := len(need.Names) > 0; isForMembers && p.isReadByEtcd(n.name) {
		return p.checkMounted(n, secret.Data, need)
	}
	return p.checkData(n, secret.Data, need)
}

func (p *plane) checkData(n secretReference, data map[string][]byte, need pki.Need) (pki.Material, *problem) {
	m, err := pki.Check(n.String(), data, need)
	switch {
	case err == nil:
		p.warnAbout(n.String(), m.Warnings...)
		return m, p.checkGatewayName(n, m, need)
	case p.isTolerated(n.name, data, need):
		p.warnings = append(p.warnings, fmt.Sprintf("%v: %s", err, trust.UnfitForNewMembers))
		p.unfitForNewMembers = true
		return m, nil
	}
	return m, &problem{v1alpha2.ReasonCertificateInvalid, err.Error()}
}

// checkNewMembers returns a problem if the certificate does not cover a member that has none yet. Such a member would be rejected by the
// others, so it waits.
func (p *plane) checkNewMembers(n secretReference, c *x509.Certificate) []problem {
	for _, m := range p.members {
		if host := p.hostOf(m.name); !p.certificates[m.name].usable && c.VerifyHostname(host) != nil {
			return []problem{{v1alpha2.ReasonCertificateInvalid, fmt.Sprintf("%v: the certificate does not cover the new member %s: "+
				"issue one for %s", n, m.name, strings.Replace(host, m.name, "*", 1))}}
		}
	}
	return nil
}

// checkRootName checks that the operator's certificate has the common name root if authentication is on, because etcd takes that name for
// the user. Clusters of version 0.5 of the operator are exempt: there the operator always authenticates with a password.
func (p *plane) checkRootName(n secretReference, m pki.Material) *problem {
	auth := p.cluster.Spec.Auth
	if name := m.Leaf().Subject.CommonName; auth != nil && auth.Enabled && name != rootUser && !p.isInherited() {
		return &problem{v1alpha2.ReasonCertificateInvalid,
			fmt.Sprintf("%s: the certificate has the common name %q, but with spec.auth.enabled it must be %s", n, name, rootUser)}
	}
	return nil
}

// checkGatewayName checks that the common name of the server certificate is not an etcd user. etcd's gRPC gateway connects to its own
// member with that certificate, so HTTP clients would act as the user without a password. If the members' certificates already have
// that name, it only warns: blocking their renewal would let them expire.
func (p *plane) checkGatewayName(n secretReference, m pki.Material, need pki.Need) *problem {
	name := m.Leaf().Subject.CommonName
	if p.kind != identity.ClientPlane || !p.mutual || !slices.Contains(need.Usages, x509.ExtKeyUsageServerAuth) || !p.isUser(name) {
		return nil
	}
	message := fmt.Sprintf("%s: the common name %q is an etcd user, so HTTP API clients get its permissions without a password: "+
		"issue the certificate with another common name, or with none", n, name)
	hasName := func(m *member) bool {
		stored := p.certificates[m.name]
		return stored.usable && stored.material.Leaf().Subject.CommonName == name
	}
	if p.isPreparingAdoption() || slices.ContainsFunc(p.members, hasName) {
		p.warnings = append(p.warnings, message)
		return nil
	}
	return &problem{v1alpha2.ReasonCertificateInvalid, message}
}

// isUser reports whether authentication is on or wanted, and name is root or a declared user.
func (p *plane) isUser(name string) bool {
	auth := cmp.Or(p.cluster.Spec.Auth, &v1alpha2.AuthSpec{})
	declared := slices.ContainsFunc(auth.Users, func(u v1alpha2.AuthUser) bool { return u.Name == name })
	return (auth.Enabled || p.cluster.Status.AuthEnabled) && (declared || name == rootUser)
}
