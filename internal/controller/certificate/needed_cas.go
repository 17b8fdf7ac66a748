package certificate

import (
	"bytes"
	"crypto/x509"
	"fmt"
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/pki"
)

// This file finds the CAs whose expiry breaks connections, and those that users can remove. It only informs: no bundle depends on it.

const (
	// lockoutNotice is how long an expired CA still counts for certificates that the operator does not see. Without it, the alert would
	// resolve just when their clients are locked out.
	lockoutNotice = 7 * 24 * time.Hour
	// maxLeftovers keeps the status short.
	maxLeftovers = 5
)

// neededCAs returns the CAs that the known certificates need, and those that only others may need.
func (p *plane) neededCAs() (known, possible pki.Bundle) {
	accepted, usages := p.memberChains(), pki.PeerUsages() // members have to accept these
	if p.kind == identity.ClientPlane {
		known = p.serverCAs()
		accepted = p.clientChains()
		usages = pki.ClientUsages()
	}
	for _, trusted := range p.bundlesInUse() {
		known = known.With(p.casOf(accepted, trusted, usages))
		possible = possible.With(p.casOfUnseen(trusted))
	}
	return known, possible.Without(known.Fingerprints())
}

// memberChains returns the certificates that members were given, and those that they still present.
func (p *plane) memberChains() (chains [][]*x509.Certificate) {
	for _, m := range p.members {
		chains = append(chains, p.certificates[m.name].material.Chain, p.certificates[m.name].previousChain)
	}
	return chains
}

func (p *plane) clientChains() (chains [][]*x509.Certificate) {
	for _, a := range p.clientApplications() {
		chains = append(chains, p.certificates[a.key()].material.Chain)
	}
	return append(chains, p.certificates[p.operatorSecret()].material.Chain)
}

// bundlesInUse returns the published bundle, and older ones that members run with. A renewed CA helps a member only after its restart.
func (p *plane) bundlesInUse() []pki.Bundle {
	published := p.publishedFingerprints()
	all := []pki.Bundle{p.knownCAs.Only(published)}
	for _, m := range p.trustInput.Members {
		if !slices.Equal(m.Has.Bundle, published) {
			all = append(all, p.knownCAs.Only(m.Has.Bundle))
		}
	}
	return all
}

// casOf returns the CAs that the chains need. A CA that is not valid yet replaces no other one.
func (p *plane) casOf(chains [][]*x509.Certificate, trusted pki.Bundle, usages usages) pki.Bundle {
	isEarly := func(ca *x509.Certificate) bool { return p.now.Before(ca.NotBefore) }
	trusted = pki.NewBundle(slices.DeleteFunc(trusted.Certificates(), isEarly)...)
	var needed []*x509.Certificate
	for _, chain := range chains {
		if len(chain) == 0 {
			continue
		}
		if ca := pki.NeededCA(chain, trusted, usages); ca != nil {
			needed = append(needed, ca)
		}
	}
	return pki.NewBundle(needed...)
}

// serverCAs returns the CAs with which clients verify members. Go stops at a trusted intermediate CA, but OpenSSL needs its root too.
func (p *plane) serverCAs() (all pki.Bundle) {
	for chains := p.memberChains(); len(chains) > 0; {
		found := p.casOf(chains, p.publishedCAs().Without(all.Fingerprints()), p.verifiedUsages())
		all = all.With(found)
		chains = nil
		for _, ca := range found.Certificates() {
			if !bytes.Equal(ca.RawIssuer, ca.RawSubject) {
				chains = append(chains, []*x509.Certificate{ca})
			}
		}
	}
	return all
}

// casOfUnseen returns the CAs that may have issued certificates which the operator never sees: of clients, or of external members.
func (p *plane) casOfUnseen(trusted pki.Bundle) pki.Bundle {
	verifiesClients := p.kind == identity.ClientPlane && p.requiresCertificates
	if !verifiesClients && !intent.IsJoining(p.cluster) {
		return pki.Bundle{}
	}
	return pki.NewBundle(slices.DeleteFunc(trusted.Certificates(), func(ca *x509.Certificate) bool {
		isOver := !p.now.Before(ca.NotAfter) && !p.hasJustExpired(ca)
		return isOver || trusted.HasRenewalOf(ca, p.now)
	})...)
}

// hasJustExpired reports whether an expired CA was trusted at its recent expiry, and users have not removed it from its Secret.
func (p *plane) hasJustExpired(ca *x509.Certificate) bool {
	fingerprint := pki.Fingerprint(ca)
	wasTrusted := slices.ContainsFunc(p.recordedStatus(p.kind).CAs, func(t v1alpha2.TrustedCA) bool {
		return t.Fingerprint == fingerprint && t.Since.Time.Before(ca.NotAfter)
	})
	return wasTrusted && p.now.Sub(ca.NotAfter) < lockoutNotice && !slices.Contains(p.formerClientCAs, fingerprint)
}

// caFile is a key of a Secret from which the operator has read CAs.
type caFile struct {
	place string // names it in messages
	cas   pki.Bundle
}

// describeCA names a CA, and where it comes from.
func (p *plane) describeCA(ca *x509.Certificate) string {
	for _, f := range p.caFiles {
		if slices.ContainsFunc(f.cas.Certificates(), ca.Equal) {
			return fmt.Sprintf("the CA %s %s", caName(ca), f.place)
		}
	}
	if slices.Contains(p.formerClientCAs, pki.Fingerprint(ca)) {
		return "the former CA " + caName(ca)
	}
	return "the CA " + caName(ca)
}

func caName(ca *x509.Certificate) string { return fmt.Sprintf("%.200q", ca.Subject) }

// leftoverCAs describes the CAs whose removal can lock out nobody. Other unused CAs are not among them: they may be there for the next
// rotation, or for another user of the Secret.
func (p *plane) leftoverCAs() (all []string) {
	known, possible := p.neededCAs()
	needed := known.With(possible).Fingerprints()
	for _, f := range p.caFiles {
		for _, ca := range f.cas.Without(needed).Certificates() {
			name := fmt.Sprintf("the CA %s %s", caName(ca), f.place)
			end := ca.NotAfter.UTC().Format(time.DateOnly)
			switch {
			case p.now.After(ca.NotAfter):
				all = append(all, name+" expired on "+end)
			case f.cas.HasRenewalOf(ca, p.now):
				all = append(all, name+" was renewed, so nothing needs its certificate that expires on "+end)
			}
		}
	}
	return all[:min(len(all), maxLeftovers)]
}
