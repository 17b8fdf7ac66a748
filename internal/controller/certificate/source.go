package certificate

import (
	"crypto/x509"
	"io"
	"slices"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/pki"
	"github.com/cozystack/etcd-operator/internal/plan/trust"
)

// certificateSource has the certificates and CAs that are available for one plane (client or peer connections). autoSource, secretSource
// and certManagerSource build it from a CA of the operator, from Secrets of the user, and from cert-manager.
type certificateSource struct {
	desiredCAs   pki.Bundle // the CAs to trust once all changes are complete; empty while they are unknown
	issues       bool       // true if every holder gets a certificate of its own, false if all members share one
	memberOffers []offer    // certificates for a member, the best first
	// existingMembersCert is the certificate of memberOffers[0], set only for clusters that version 0.5 of the operator created. It has the
	// DNS names of the existing members. A new member whose name it lacks does not get this certificate.
	existingMembersCert *x509.Certificate
	clientOffers        []offer   // certificates for the operator and for applications, the best first
	problems            []problem // why certificates or CAs are missing or invalid

	firstStep *step                // is taken before all other steps of the plane; nil if none is due
	maintain  func(p *plane) *step // keeps the Secrets of the source up to date; nil if there is nothing to maintain
	lastStep  *step                // a request to cert-manager; it may be rejected, so only cleanup and metadata come after it
}

// problem is a reason and a message for the condition TLSReady.
type problem struct{ reason, message string }

// offer is a certificate that a holder (a member, the operator or an application) could get.
type offer struct {
	leaf        trust.Leaf                                                  // describes it for trust.Next
	description string                                                      // describes it in logs
	material    func(holder string, random io.Reader) (pki.Material, error) // returns or issues it
}

// sourceFor returns the source that the spec names. If the cluster had a CA of the operator before, that CA still offers certificates
// until all members use the new source: for members that join, and for certificates that expire.
func (r *Reconciler) sourceFor(p *plane) certificateSource {
	s := r.specSource(p)
	if secret := p.secrets[identity.CASecretName(p.cluster.Name, p.kind)]; secret != nil && !s.issues {
		for _, ca := range parseCAs(secret) {
			p.knownCAs = p.knownCAs.With(pki.NewBundle(ca.Certificate()))
			s.addOffers(p, ca, v1alpha2.AutoCertificates{})
		}
	}
	if len(s.clientOffers) == 0 && s.firstStep == nil && p.needsDroppedSource() {
		s.problems = append(s.problems, problem{v1alpha2.ReasonSecretMissing, "Secret " + p.operatorSecret() + " was deleted while members " +
			"still require client certificates, and the spec no longer names its source: set spec.tls.client as it was before"})
	}
	return s
}

// needsDroppedSource reports whether the operator has lost its certificate, which members require although the spec no longer does.
func (p *plane) needsDroppedSource() bool {
	isHeld := intent.StageOf(p.cluster, p.kind) == v1alpha2.TLSMutual && !p.mutual && intent.KeepsCertificates(p.cluster)
	return p.kind == identity.ClientPlane && isHeld && p.secrets[p.operatorSecret()] == nil
}

func (r *Reconciler) specSource(p *plane) certificateSource {
	tls, peer := p.cluster.Spec.TLS, intent.PeerTLSOf(p.cluster)
	switch {
	case !p.enabled:
		return r.formerSource(p)
	case p.kind == identity.ClientPlane && tls.Client.Auto != nil:
		return r.autoSource(p, tls.Client.Auto.AutoCertificates)
	case p.kind == identity.PeerPlane && peer.Auto != nil:
		return r.autoSource(p, peer.Auto.AutoCertificates)
	case p.kind == identity.ClientPlane && tls.Client.ServerSecretRef != nil,
		p.kind == identity.PeerPlane && peer.SecretRef != nil:
		return secretSource(p)
	case len(desiredCertificates(p.cluster, p.kind)) > 0:
		return certManagerSource(p)
	}
	return certificateSource{problems: []problem{{
		v1alpha2.ReasonCertificatePending, "spec.tls names no source of certificates that this version of the operator supports",
	}}}
}

// formerSource returns the source for a plane on which the spec no longer enables TLS, while members still use it. A CA of the operator
// continues to issue. The spec no longer names any other source, so members keep the certificates that they have.
func (r *Reconciler) formerSource(p *plane) certificateSource {
	if p.secrets[identity.CASecretName(p.cluster.Name, p.kind)] == nil && !p.needsDeletedCA() {
		return certificateSource{}
	}
	return r.autoSource(p, v1alpha2.AutoCertificates{})
}

// needsDeletedCA reports whether a member cannot start without a new certificate, in a cluster that had a CA of the operator.
func (p *plane) needsDeletedCA() bool {
	isOwn := func(ca *x509.Certificate) bool { return pki.IsCAOf(p.cluster.Name, ca) }
	successor := intent.SuccessorName(p.cluster)
	successorWaits := successor != "" && !p.certificates[successor].usable && intent.StageOf(p.cluster, p.kind) != v1alpha2.TLSPlain
	isNeeded := successorWaits || slices.ContainsFunc(p.members, p.hasLostSecret)
	return isNeeded && slices.ContainsFunc(p.publishedCAs().Certificates(), isOwn)
}

// keepFormerClientCAs returns the wanted CAs together with the published ones that the operator did not create. Clients may still have
// certificates of them, and the operator does not know these clients. Such a CA is kept until it expires. Its expiry alone causes no
// restart: it is removed when the wanted CAs change the next time.
func (p *plane) keepFormerClientCAs(want pki.Bundle) pki.Bundle {
	if p.kind != identity.ClientPlane || !p.requiresCertificates || p.dropsFormerClientCAs() {
		return want
	}
	var former []*x509.Certificate
	published := p.publishedCAs()
	changes := slices.ContainsFunc(want.Fingerprints(), func(ca string) bool { return !slices.Contains(published.Fingerprints(), ca) })
	for _, ca := range published.Without(p.additionalCAs.Fingerprints()).Certificates() {
		if own := pki.IsCAOf(p.cluster.Name, ca); !own && (!changes || p.now.Before(ca.NotAfter)) {
			former = append(former, ca)
		}
	}
	all := want.With(pki.NewBundle(former...))
	p.formerClientCAs = slices.DeleteFunc(all.Fingerprints(), func(ca string) bool { return slices.Contains(want.Fingerprints(), ca) })
	return all
}

// dropsFormerClientCAs reports whether an annotation of the cluster makes members reject client certificates of replaced CAs.
func (p *plane) dropsFormerClientCAs() bool {
	return p.cluster.Annotations[v1alpha2.AnnotationFormerClientCAs] == v1alpha2.FormerClientCAsDrop
}

// offerCopy offers an existing certificate. from names the Secret that contains it.
func (p *plane) offerCopy(m pki.Material, from string, usages usages) offer {
	return offer{
		leaf: p.describeLeaf(m.Chain, from, usages), description: "certificate " + pki.Serial(m.Leaf()) + " from " + from,
		material: func(string, io.Reader) (pki.Material, error) { return m, nil },
	}
}

// offersForMember returns the certificates that a member could get, the best first.
//
// If all members share a certificate, or did so until now, the certificates of the other members are offers too, if they are valid for m. A
// member that joins while the CA is replaced needs such a certificate, because the others do not trust the new CA yet.
//
// While the source has no valid certificate, a member's own is its best offer, so nothing is replaced.
func (p *plane) offersForMember(m *member) []offer {
	offers := slices.Clone(p.source.memberOffers)
	if p.source.existingMembersCert != nil && p.source.existingMembersCert.VerifyHostname(p.hostOf(m.name)) != nil {
		offers = offers[1:]
	}
	own := p.certificates[m.name]
	switch {
	case own.usable && p.source.issues:
		return offers
	case own.usable:
		offers = append(offers, p.offerCopy(own.material, own.secret.Name, p.verifiedUsages()))
	}
	host := p.hostOf(m.name)
	need := pki.Need{Names: []string{host}, Usages: p.verifiedUsages(), Bundle: p.knownCAs, Now: p.now}
	for _, other := range p.members {
		stored := p.certificates[other.name]
		has := func(o offer) bool { return o.leaf.Serial == certificateID(stored.material.Leaf()) }
		if !stored.usable || slices.ContainsFunc(offers, has) {
			continue
		}
		if _, err := pki.Check(stored.secret.Name, stored.secret.Data, need); err == nil {
			offers = append(offers, p.offerCopy(stored.material, stored.secret.Name, p.verifiedUsages()))
		}
	}
	return offers
}

// preferPresented sorts the offers for a running member whose Secret was lost. The certificate that it presents comes first, then those
// that are accepted wherever the presented one is.
func preferPresented(offers []offer, presented trust.Leaf) []offer {
	rank := func(o offer) int {
		switch {
		case o.leaf.Serial == presented.Serial:
			return 0
		case !slices.ContainsFunc(presented.TrustedBy, func(ca string) bool { return !slices.Contains(o.leaf.TrustedBy, ca) }):
			return 1
		}
		return 2
	}
	slices.SortStableFunc(offers, func(a, b offer) int { return rank(a) - rank(b) })
	return offers
}
