package certificate

import (
	"crypto/x509"
	"fmt"
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/pki"
	"github.com/cozystack/etcd-operator/internal/plan/trust"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// unknownSerial stands for a certificate whose private key is gone.
const unknownSerial = "lost"

// decide describes the members, clients and CAs of one plane (client or peer connections) to trust.Next, and keeps its decision: which
// CAs members have to trust, and which member or client gets a new certificate next.
func (p *plane) decide() {
	want := p.source.desiredCAs
	if want.Len() == 0 && p.source.firstStep == nil {
		want = p.publishedCAs() // the source has a problem: members keep the CAs that they trust
	}
	if want.Len() == 0 {
		return
	}
	p.decided = true
	p.offers = map[string][]offer{}
	p.trustInput = trust.Plane{
		Now: p.now, Peers: p.kind == identity.PeerPlane, Mutual: p.requiresCertificates, Want: want.Fingerprints(), Grace: p.clientGrace(want),
		Connected: p.staysConnected(), ClientCAs: p.additionalCAs.Fingerprints(),
	}
	for _, m := range p.members {
		p.trustInput.Members = append(p.trustInput.Members, p.buildTrustMember(m))
	}
	for _, ca := range p.recordedStatus(p.kind).CAs {
		if ca.ClientsOnly {
			continue
		}
		p.trustInput.Published = append(p.trustInput.Published, trust.PublishedCA{Fingerprint: ca.Fingerprint, For: p.now.Sub(ca.Since.Time)})
	}
	if name := p.operatorSecret(); name != "" {
		p.trustInput.Clients = []trust.Client{p.buildTrustClient(name, p.source.clientOffers)}
	}
	for _, a := range p.clientApplications() {
		p.trustInput.Clients = append(p.trustInput.Clients, p.buildApplicationClient(a))
	}
	p.decision = trust.Next(p.trustInput)
	if p.isPreparingAdoption() {
		p.copyForInherited()
	}
	p.decision.Message += p.formerClientsMessage()
	lacksCertificate := func(m trust.Member) bool { return m.SecretLost && len(m.Offers) == 0 }
	disablesPeerTLS := p.kind == identity.PeerPlane && !p.enabled // disabling client TLS takes one restart, which needs no certificate
	if disablesPeerTLS && slices.ContainsFunc(p.trustInput.Members, lacksCertificate) {
		p.decision.Message += "; set spec.tls.peer again, without spec.tls.plaintextPeers, until all members are ready"
	}
}

// formerClientsMessage returns a suffix for the status message: whether members accept client certificates of replaced CAs, and how users
// can change that. It is empty if there is nothing to say.
func (p *plane) formerClientsMessage() string {
	annotation := v1alpha2.AnnotationFormerClientCAs + "=" + v1alpha2.FormerClientCAsDrop
	hasExpired := func(ca *x509.Certificate) bool { return !p.now.Before(ca.NotAfter) }
	valid := slices.DeleteFunc(p.knownCAs.Only(p.formerClientCAs).Certificates(), hasExpired)
	switch n := len(valid); {
	case n > 0:
		return fmt.Sprintf("; members still trust former CAs (%d in all) and accept their client certificates until these CAs expire; "+
			"to reject them now, set the annotation %s", n, annotation)
	case p.kind == identity.ClientPlane && p.requiresCertificates && p.dropsFormerClientCAs():
		return fmt.Sprintf("; the annotation %s is still set: whenever the CA is replaced, members reject all clients with certificates "+
			"of the previous CA; remove the annotation when the current replacement is complete", annotation)
	}
	return ""
}

// clientGrace returns how long clients have to load new CAs and certificates: maxGrace, or a twelfth of the lifetime of a short-lived CA.
func (p *plane) clientGrace(want pki.Bundle) time.Duration {
	least := p.maxGrace
	for _, ca := range want.Certificates() {
		least = min(least, ca.NotAfter.Sub(ca.NotBefore)/12)
	}
	return least
}

// describeLeaf describes a certificate for trust.Next. The time of renewal depends on the holder, so that not all renew at once.
func (p *plane) describeLeaf(chain []*x509.Certificate, holder string, usages usages) trust.Leaf {
	c, end := chain[0], pki.UsableUntil(chain, p.knownCAs)
	return trust.Leaf{
		Serial: certificateID(c), TrustedBy: pki.TrustedBy(chain, p.knownCAs, usages, p.now),
		Renew: pki.RenewBefore(end, c, holder), Expires: end,
	}
}

// buildTrustMember describes a member for trust.Next: Has is what its process uses now, Given is what it will use next.
func (p *plane) buildTrustMember(m *member) trust.Member {
	stored, presented := p.certificates[m.name], m.presentedCertificates[p.kind]
	t := trust.Member{Name: m.name, Responds: presented != nil, FollowsSource: m.mountsSourceSecret(p.kind)}
	t.Successor = m.name == intent.SuccessorName(p.cluster)
	hash, runsWithTLS := memberpod.PodTrust(m.pod, p.cluster.Name, p.kind)
	next, secured := intent.MemberTrust(m.object, p.kind)
	t.InUse = runsWithTLS
	t.Memory = m.inMemory()
	t.Spare = m.isSpare()
	t.Given.Bundle = p.bundleFingerprints(next)
	if !secured { // the member's first start with TLS uses the published bundle
		t.Given.Bundle = p.publishedFingerprints()
	}
	if p.requiresCertificates && runsWithTLS {
		t.Has.Bundle = p.bundleFingerprints(hash)
	}
	if chain := stored.presentedChain(presented); chain != nil {
		t.Has.Leaf = p.describeLeaf(chain, m.name, p.verifiedUsages())
	}
	offers := p.offersForMember(m)
	switch {
	case stored.usable:
		t.Given.Leaf = p.describeLeaf(stored.material.Chain, m.name, p.verifiedUsages())
		if p.source.issues && p.lacksNameOrUsage(stored.material.Leaf(), m.name) {
			t.Given.Leaf.Renew = p.now
		}
	case presented != nil: // the Secret was lost while the member runs
		offers = preferPresented(offers, t.Has.Leaf)
		t.Has.Leaf.Serial = unknownSerial
		t.Has.Leaf.Renew = p.now
		t.Given.Leaf = t.Has.Leaf
	}
	if p.hasNoHandshakes(m) {
		t.Has.Leaf = t.Given.Leaf
		t.Responds = kube.IsReady(m.pod)
	}
	t.SecretLost = p.hasLostSecret(m)
	p.offers[m.name] = offers
	t.Offers = offeredLeaves(offers)
	return t
}

// hasNoHandshakes reports whether no handshake can confirm the certificate of m. A peer that still listens without TLS presents it only
// when it connects to others, and a standby runs no etcd.
func (p *plane) hasNoHandshakes(m *member) bool {
	_, runsWithTLS := memberpod.PodTrust(m.pod, p.cluster.Name, p.kind)
	isPlainListener := p.kind == identity.PeerPlane && runsWithTLS && !m.listensWithTLS()
	return isPlainListener || intent.IsUnstarted(p.cluster, m.object)
}

// hasLostSecret reports whether m urgently needs a certificate: its Secret was deleted, or it joins and has none yet. The result is false
// while a running member does not complete handshakes, because the certificate that it presents is unknown then.
func (p *plane) hasLostSecret(m *member) bool {
	_, secured := intent.MemberTrust(m.object, p.kind)
	if !secured || m.object.Spec.InitialCluster == "" || p.certificates[m.name].usable {
		return false
	}
	if _, runs := memberpod.PodTrust(m.pod, p.cluster.Name, p.kind); !runs || !isRunning(m.pod) || m.crashesUntilRestart() {
		return true
	}
	isPlainListener := p.kind == identity.PeerPlane && !m.listensWithTLS()
	isKnown := m.presentedCertificates[p.kind] != nil || isPlainListener
	return isKnown && !p.awaitsClientCertificate(m)
}

// crashesUntilRestart reports whether etcd is down in a Pod that has to be replaced. Such a Pod may never complete a handshake again.
func (m *member) crashesUntilRestart() bool {
	etcd := memberpod.EtcdStatus(m.pod)
	return etcd != nil && etcd.State.Running == nil && resource.IsStale(m.object, m.pod)
}

// awaitsClientCertificate reports whether the peer certificate of m has to wait, because the Secret of its server certificate is
// missing too. m needs both to restart, and until it restarts, its peers may reject a new peer certificate.
func (p *plane) awaitsClientCertificate(m *member) bool {
	_, secured := intent.MemberTrust(m.object, identity.ClientPlane)
	return p.kind == identity.PeerPlane && secured && p.secrets[identity.LeafName(m.name, identity.ClientPlane)] == nil
}

// lacksNameOrUsage reports whether a certificate that the operator issued lacks a name or usage that a new one would have.
func (p *plane) lacksNameOrUsage(c *x509.Certificate, member string) bool {
	dns, ips := p.memberNames(member)
	for _, ip := range ips {
		dns = append(dns, ip.String())
	}
	return slices.ContainsFunc(dns, func(name string) bool { return c.VerifyHostname(name) != nil }) ||
		slices.ContainsFunc(p.requiredUsages(), func(usage x509.ExtKeyUsage) bool { return !slices.Contains(c.ExtKeyUsage, usage) })
}

// buildTrustClient describes a client whose certificate the operator maintains.
func (p *plane) buildTrustClient(holder string, offers []offer) trust.Client {
	stored := p.certificates[holder]
	c := trust.Client{Name: holder, Operator: holder == p.operatorSecret(), Offers: offeredLeaves(offers)}
	p.offers[holder] = offers
	if stored.usable {
		c.Given = p.describeLeaf(stored.material.Chain, holder, pki.ClientUsages())
		c.For = p.now.Sub(stored.sameCAsSince)
		if c.Operator && p.needsOwnCA(stored.material.Leaf()) {
			c.Given.Renew = p.now
		}
	}
	return c
}

// bundleFingerprints returns the CAs in the bundle with this hash, or nil if it is unknown. The hash is empty for members that require no
// certificates. They do not restrict a decision, so they count as if they trusted the published CAs.
func (p *plane) bundleFingerprints(hash string) trust.TrustedCAs {
	if hash == "" {
		return p.publishedFingerprints()
	}
	bundle, ok := p.readBundle(p.kind, hash)
	if !ok {
		return nil
	}
	return bundle.Fingerprints()
}

func offeredLeaves(offers []offer) (leaves []trust.Leaf) {
	for _, o := range offers {
		leaves = append(leaves, o.leaf)
	}
	return leaves
}
