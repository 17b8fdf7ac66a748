package certificate

import (
	"crypto/x509"
	"fmt"
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/pki"
	"github.com/cozystack/etcd-operator/internal/plan/trust"
)

type usages = []x509.ExtKeyUsage

// plane is the TLS state of one kind of connection, from clients to members or between peers, and the decision about it.
type plane struct {
	*clusterState
	kind identity.Plane

	// enabled is true if members should use TLS on this plane. If it is false, members may still use TLS here until they restart.
	enabled bool
	// mutual is true if the spec also requires a certificate from the side that connects. Peers with TLS always need one.
	mutual bool
	// requiresCertificates is true if mutual is true, or if a member still requires certificates because of an earlier spec.
	requiresCertificates bool

	clusterDomain string        // DNS domain of the Kubernetes cluster, from Reconciler.ClusterDomain
	maxGrace      time.Duration // the longest time that clients get to load new CAs, from Reconciler.Grace

	// certificates are the contents of the certificate Secrets by holder. The holder is the name of a member, the name of the operator's
	// Secret, or the key of an application.
	certificates map[string]certificateSecret
	// knownCAs are all CAs found in bundles, certificate Secrets and the source. Members do not necessarily trust them.
	knownCAs pki.Bundle
	// source has the CAs and certificates from the source that the spec names.
	source certificateSource
	// additionalCAs are the additional client CAs that the spec names.
	additionalCAs pki.Bundle
	// caFiles say where the CAs of users and of cert-manager come from.
	caFiles []caFile
	// warnings describe flaws of certificates that are used.
	warnings []string
	// unfitForNewMembers is true if one of these certificates names only the existing members.
	unfitForNewMembers bool
	// formerClientCAs are CAs that stay trusted only because clients may still have certificates of them.
	formerClientCAs trust.TrustedCAs

	// decided is false as long as it is unknown which CAs to trust, for example before the first CA exists. The fields below are then empty.
	decided    bool
	trustInput trust.Plane
	offers     map[string][]offer // by holder, in the order of the offers in trustInput
	decision   trust.Decision
}

// buildPlanes returns the planes on which the spec enables TLS, or members still use it.
func (r *Reconciler) buildPlanes(s *clusterState) (planes []*plane) {
	for _, kind := range bothPlanes {
		wanted, mutual := intent.WantsTLS(s.cluster, kind)
		if !wanted && !s.isPlaneInUse(kind) {
			continue
		}
		p := &plane{
			clusterState: s, kind: kind, enabled: wanted, mutual: mutual, clusterDomain: r.ClusterDomain, maxGrace: r.Grace,
			certificates: map[string]certificateSecret{},
		}
		p.requiresCertificates = mutual || p.membersRequireCertificates()
		for _, m := range s.members {
			p.certificates[m.name] = readCertificateSecret(s.secrets[identity.LeafName(m.name, kind)])
		}
		if name := p.operatorSecret(); name != "" {
			p.certificates[name] = readCertificateSecret(s.secrets[name])
		}
		for hash := range s.bundles[kind] {
			if bundle, ok := s.readBundle(kind, hash); ok {
				p.knownCAs = p.knownCAs.With(bundle)
			}
		}
		for _, stored := range p.certificates {
			p.knownCAs = p.knownCAs.With(stored.material.Bundle)
		}
		p.readApplications()
		problems := p.readAdditionalCAs()
		p.source = r.sourceFor(p)
		p.source.problems = append(p.source.problems, problems...)
		planes = append(planes, p)
	}
	return planes
}

// readApplications reads the certificates in the Secrets of applications, and warns of immutable Secrets. The CAs in them are ignored:
// users that can write such a Secret must not choose the CAs that members trust.
func (p *plane) readApplications() {
	for _, a := range p.clientApplications() {
		p.certificates[a.key()] = readCertificateSecret(a.secret)
		if a.isImmutable() && p.certificates[a.key()].usable {
			p.warnings = append(p.warnings, fmt.Sprintf("%s is immutable, so it gets neither new CAs nor new certificates", a.key()))
		}
	}
}

// operatorSecret returns the name of the Secret with the operator's client certificate. It is empty if the operator needs none here.
func (p *plane) operatorSecret() string {
	if p.kind != identity.ClientPlane || !p.requiresCertificates {
		return ""
	}
	return identity.OperatorClientName(p.cluster.Name)
}

// requiredUsages returns the usages that a new certificate of a member must have.
func (p *plane) requiredUsages() usages {
	if p.kind == identity.PeerPlane {
		return pki.PeerUsages()
	}
	return pki.ServerUsages(p.requiresCertificates)
}

// verifiedUsages returns the usages without which the other side rejects a member's certificate. It is a subset of requiredUsages.
func (p *plane) verifiedUsages() usages {
	if p.kind == identity.PeerPlane {
		return pki.PeerUsages()
	}
	return pki.ServerUsages(false)
}

// publishedCAs returns the CAs that status.tls tells both members and clients to trust. It omits those whose certificates are not found.
func (p *plane) publishedCAs() pki.Bundle {
	return p.knownCAs.Only(p.publishedFingerprints()).Without(intent.ClientsOnlyCAs(p.cluster, p.kind))
}

func (p *plane) publishedFingerprints() (all trust.TrustedCAs) {
	for _, ca := range p.recordedStatus(p.kind).CAs {
		all = append(all, ca.Fingerprint)
	}
	return all
}

// memberBundle returns the CAs that members have to be started with, as decided in this reconcile.
func (p *plane) memberBundle() pki.Bundle { return p.knownCAs.Only(p.decision.Bundle) }

// clientBundle returns the CAs with which clients verify members, as decided in this reconcile.
func (p *plane) clientBundle() pki.Bundle { return p.memberBundle().Without(p.decision.ClientsOnly) }

// isRetired reports whether a CA is neither in the decided bundle nor in the published one.
func (p *plane) isRetired(fingerprint string) bool {
	return !slices.Contains(p.decision.Bundle, fingerprint) && !slices.Contains(p.publishedFingerprints(), fingerprint)
}
