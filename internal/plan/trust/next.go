package trust

import (
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/progress"
)

// This file decides on the certificates of one plane: either the connections among members (peers), or those from clients. Between
// reconciles, only the certificates and CA bundles that members and clients were given are remembered. An offer is a certificate that
// a member or client could get next. The source of offers is the operator, cert-manager or a Secret of the user.
//
// etcd reads its certificate and key at each handshake, but its trusted CAs only when it starts (sources: package pki). So a
// certificate changes without a restart, and a CA bundle with one. A CA is replaced in three phases, each of which can be
// observed:
//
//	Bundle    every member restarts with a bundle of the old and the new CA, one at a time
//	Leaves    members get certificates of the new CA, one at a time, each confirmed by a handshake that shows its serial number
//	Dropping  no certificate of the old CA is in use any more: every member restarts with a bundle without it, one at a time
//
// At any time, every certificate that a member may present is accepted with every bundle that any member may run with.

// TrustedCAs is a CA bundle, as the fingerprints of its CAs.
type TrustedCAs []string

// accepts reports whether a process with this bundle accepts the certificate l.
func (a TrustedCAs) accepts(l Leaf) bool {
	return slices.ContainsFunc(l.TrustedBy, func(v string) bool { return slices.Contains(a, v) })
}

func (a TrustedCAs) with(more TrustedCAs) TrustedCAs {
	all := slices.Concat(a, more)
	slices.Sort(all)
	return slices.Compact(all)
}

func (a TrustedCAs) equal(b TrustedCAs) bool { return slices.Equal(a.with(nil), b.with(nil)) }

// Leaf is a certificate of a member or a client.
type Leaf struct {
	Serial    string     // empty if there is no certificate, or if it is an offer that will be issued only once it is chosen
	TrustedBy TrustedCAs // all known CAs, valid now, that it verifies with for its usages
	Renew     time.Time
	Expires   time.Time
}

func (l Leaf) exists() bool { return l.Serial != "" }

// Credentials are the CA bundle and the certificate that a member has, or that it was given.
type Credentials struct {
	Bundle TrustedCAs
	Leaf   Leaf
}

// Member is a member on this plane.
type Member struct {
	Name     string
	InUse    bool // its Pod takes part in this plane: it runs, or may start again, with the bundle that it has
	Responds bool // a handshake with it succeeded in this reconcile. Where none is possible, a ready Pod counts
	Spare    bool // it has no vote, and nothing waits for it while it is unreachable
	Memory   bool // its data is in memory, so it is replaced instead of restarted
	// Successor means that a recovery bootstraps the new cluster from it. It never connects to the current members, so they need not accept
	// it.
	Successor bool
	// Has is the bundle that its process started with, and the certificate that it presented last. The bundle is known only if it
	// cannot change under the process: it has to be mounted from an immutable object, which the Pod names by its hash.
	Has   Credentials
	Given Credentials // on record for it: the bundle for its next start, and the certificate that it should present
	// FollowsSource means that its Pod mounts the source's Secret, as Pods of operator version 0.5 do. Given.Leaf applies from its next start.
	FollowsSource bool
	// SecretLost means that it has no certificate for its next start, because the Secret was deleted or the member is new.
	SecretLost bool
	Offers     []Leaf // certificates that it could get: the best first, the last one that worked at the end
}

// Client is a client whose certificate the operator manages.
type Client struct {
	Name     string
	Operator bool // it is the operator itself
	Given    Leaf
	For      time.Duration // how long it has had a certificate that the same CAs accept
	Offers   []Leaf
}

// Plane is everything that a decision about one plane depends on.
type Plane struct {
	Now     time.Time
	Peers   bool       // this is the plane of peers
	Mutual  bool       // members require certificates, as they always do among peers
	Want    TrustedCAs // the CAs to trust in the end
	Members []Member
	// Connected means that a quorum of the members is connected, even if new handshakes between them would fail. In that case they are never
	// restarted together.
	Connected bool

	ClientCAs TrustedCAs // further CAs that members trust, and clients do not
	Clients   []Client
	Published []PublishedCA
	Grace     time.Duration // time that clients have to use a new certificate or to trust a new CA
}

func (t Plane) hasMemoryMember() bool {
	return slices.ContainsFunc(t.Members, func(m Member) bool { return m.Memory })
}

// PublishedCA is a CA that is published to clients.
type PublishedCA struct {
	Fingerprint string
	For         time.Duration // how long it has been published without a break
}

// Phase is the progress of a change of certificates.
type Phase string

// Phases of a change of certificates.
const (
	PhaseSettled  Phase = "Settled"
	PhaseRenewing Phase = "Renewing" // certificates change, CAs do not
	PhaseBundle   Phase = "Bundle"
	PhaseLeaves   Phase = "Leaves"
	PhaseDropping Phase = "Dropping"
	PhaseExpired  Phase = "Expired" // no certificate in use is valid any more
)

// GivenLeaf is a certificate to give to a member or client, as the index of the offer.
type GivenLeaf struct {
	To    string
	Offer int
}

// Decision is what members and clients of this plane get next.
type Decision struct {
	Phase           Phase
	Bundle          TrustedCAs  // for the next start of every member, for clients, and for new members
	ClientsOnly     TrustedCAs  // the CAs of Bundle that are trusted only for client certificates, not for servers
	Publish         []string    // members that need another bundle on record
	Give            []GivenLeaf // one at a time, except for members and clients without a valid certificate
	Restart         []string    // members that run with another bundle than recorded, to restart one at a time
	RestartTogether bool        // no quorum of the running members accepts each other: restart them all together
	Reconnect       bool        // members in Restart reject others: restart them one at a time, although not all members are healthy
	Status          progress.Status
	Reason          string
	Message         string
	RequeueAfter    time.Duration
}

// Next returns the CA bundle and the certificates that members and clients get next, and which members have to restart.
func Next(t Plane) Decision {
	d := Decision{Bundle: t.nextBundle()}
	d.ClientsOnly = slices.DeleteFunc(slices.Clone(d.Bundle), t.vouchesForMembers)
	for _, m := range t.Members {
		switch {
		case !m.Given.Bundle.equal(d.Bundle):
			d.Publish = append(d.Publish, m.Name)
		case t.runsWithout(m, d.Bundle):
			d.Restart = append(d.Restart, m.Name)
		}
	}
	d.Give = t.leavesToGive()
	t.decideUrgentRestarts(&d)
	t.explain(&d)
	if t.isOperatorRejected(d) {
		d.Message += "; " + t.explainRejectedOperator()
	}
	return d
}

// nextBundle returns the desired CAs, and the issuers of all other certificates that may still be in use. A CA leaves the bundle
// when no certificate of it is in use any more.
func (t Plane) nextBundle() TrustedCAs {
	all := t.Want.with(t.ClientCAs)
	for _, l := range t.leavesInUse() {
		if !t.Want.accepts(l) {
			all = all.with(l.TrustedBy)
		}
	}
	if _, waiting := t.clientInGracePeriod(); waiting { // it may still use its previous certificate, which is not known
		for _, m := range t.Members {
			all = all.with(m.Given.Bundle).with(m.Has.Bundle)
		}
	}
	return all
}

// leavesInUse returns the certificates that may be in use and are still valid.
func (t Plane) leavesInUse() (leaves []Leaf) {
	for _, m := range t.Members {
		leaves = append(leaves, m.Given.Leaf, m.Has.Leaf)
	}
	for _, c := range t.Clients {
		leaves = append(leaves, c.Given)
	}
	return slices.DeleteFunc(leaves, func(l Leaf) bool { return !t.isValid(l) })
}

// isValid reports whether l exists and is valid: it has not expired, and at least one of its CAs is still valid.
func (t Plane) isValid(l Leaf) bool {
	return l.exists() && t.Now.Before(l.Expires) && len(l.TrustedBy) > 0
}

// clientInGracePeriod finds a client that got a certificate of another CA less than Grace ago, and may still use its previous one.
func (t Plane) clientInGracePeriod() (Client, bool) {
	i := slices.IndexFunc(t.Clients, func(c Client) bool { return c.Given.exists() && c.For < t.Grace })
	if i < 0 {
		return Client{}, false
	}
	return t.Clients[i], true
}

// presentsGiven reports whether m was seen to present the certificate that it was given, or mounts the source's Secret directly
// (FollowsSource). A member without a Pod is no exception: a Pod with the previous certificate may have been created a moment ago.
func (m Member) presentsGiven() bool {
	return m.FollowsSource || (m.Spare && !m.Responds) || m.Has.Leaf.Serial == m.Given.Leaf.Serial
}

// isTrustedByAll reports whether every member accepts l: with the bundle that it runs with, with the one of its next start, and
// with the one that it gets after that.
func (t Plane) isTrustedByAll(l Leaf) bool {
	return t.nextBundle().accepts(l) && !slices.ContainsFunc(t.Members, func(m Member) bool {
		return t.Mutual && (!m.Given.Bundle.accepts(l) || (m.InUse && !m.Has.Bundle.accepts(l)))
	})
}

// isTrustedByClients reports whether clients that accept a member now also accept it with l.
func (t Plane) isTrustedByClients(l Leaf) bool {
	shown := slices.DeleteFunc(slices.Clone(t.Members), func(m Member) bool { return !t.isValid(m.Given.Leaf) })
	return t.Peers || len(shown) == 0 || t.knownToClients().accepts(l) ||
		slices.ContainsFunc(shown, func(m Member) bool { return t.isRenewalOf(m.Given.Leaf, l) })
}

// knownToClients returns the CAs that have been published long enough for clients to trust them.
func (t Plane) knownToClients() (all TrustedCAs) {
	for _, p := range t.Published {
		if p.For >= t.Grace {
			all = append(all, p.Fingerprint)
		}
	}
	return all
}

// isRenewalOf reports whether every process that accepts the certificate old also accepts l, so that l can replace it at once.
func (t Plane) isRenewalOf(old, l Leaf) bool {
	return t.isValid(old) && !slices.ContainsFunc(old.TrustedBy, func(v string) bool { return !slices.Contains(l.TrustedBy, v) })
}

// isUsable reports whether an offer has a valid CA and, if it is issued already, has not expired.
func (t Plane) isUsable(l Leaf) bool {
	return len(l.TrustedBy) > 0 && (!l.exists() || t.Now.Before(l.Expires))
}

// chooseOffer returns the index of the best offer that m may get now, -1 if there is none. A member without a valid certificate
// gets one that works at once, or else the first usable one, because that cannot make things worse.
func (t Plane) chooseOffer(m Member) int {
	if i := slices.IndexFunc(m.Offers, t.worksAtOnce); i >= 0 && !t.isValid(m.Given.Leaf) {
		return i
	}
	for i, l := range m.Offers {
		if !t.isUsable(l) {
			continue
		}
		if t.isRenewalOf(m.Given.Leaf, l) || (m.presentsGiven() && t.isTrustedByAll(l) && t.isTrustedByClients(l)) || t.canReplaceLost(m, l) {
			return i
		}
	}
	if t.hasInvalidLeaf(m) || (m.SecretLost && t.cannotWait(m)) {
		return slices.IndexFunc(m.Offers, t.isUsable)
	}
	return -1
}

// worksAtOnce reports whether clients and members already accept l. Clients can know a CA before any member serves, as with a standby.
func (t Plane) worksAtOnce(l Leaf) bool {
	return !t.Peers && t.isUsable(l) && t.knownToClients().accepts(l) && t.isTrustedByAll(l)
}

// hasInvalidLeaf reports whether m's certificate is invalid. A missing one counts only for the successor of a recovery, which the previous
// members need not accept.
func (t Plane) hasInvalidLeaf(m Member) bool {
	return !t.isValid(m.Given.Leaf) && (m.Given.Leaf.exists() || m.Successor)
}

// canReplaceLost reports whether m may get l in place of a certificate that was deleted. m itself does not have to accept l, because it
// restarts next.
func (t Plane) canReplaceLost(m Member, l Leaf) bool {
	others := t
	others.Members = slices.DeleteFunc(slices.Clone(t.Members), func(o Member) bool { return !t.Peers || o.Name == m.Name })
	return m.SecretLost && others.isTrustedByAll(l) && t.isTrustedByClients(l)
}

// cannotWait reports whether m gains nothing by waiting for a certificate that all others accept. Either m presents no certificate at all,
// or all members that have to restart have lost their certificates too, so that one of them has to go first. None does
// while a voter with an accepted certificate is not back. An in-memory member never goes first: the others would reject its certificate,
// and no restart could fix that.
func (t Plane) cannotWait(m Member) bool {
	bundle := t.nextBundle()
	isWorthWaitingFor := func(o Member) bool {
		hasToRestart := o.InUse && !o.Has.Bundle.equal(bundle)
		isNotBackYet := !o.Responds && !o.Spare && m.Has.Bundle.accepts(o.Given.Leaf) // until it is, the quorum may need m
		return !o.SecretLost && (hasToRestart || isNotBackYet) && t.mayHoldUp(o, m)
	}
	return !m.Has.Leaf.exists() || (t.Peers && !m.Memory && !slices.ContainsFunc(t.Members, isWorthWaitingFor))
}

// mayHoldUp reports whether the certificate of m may wait for another member. A member that does not respond may be dead. It must not hold
// up the restarts that reconnect a running one.
func (t Plane) mayHoldUp(other, m Member) bool {
	isCutOff := func(o Member) bool { return o.Responds && t.isRejectedAfterRestart(o) }
	isUrgent := m.SecretLost && slices.ContainsFunc(t.Members, isCutOff)
	return other.Name != m.Name && (other.Responds || !isUrgent)
}

// chooseClientOffer returns the index of the best offer that c may get now, -1 if there is none. A client with an invalid certificate,
// or an operator without any, does not wait until all members trust the CA: access to some of them is better than none.
func (t Plane) chooseClientOffer(c Client) int {
	best := slices.IndexFunc(c.Offers, func(l Leaf) bool {
		return t.isUsable(l) && (t.isTrustedByAll(l) || t.isRenewalOf(c.Given, l))
	})
	isLockedOut := !t.isValid(c.Given) && (c.Given.exists() || c.Operator)
	if best < 0 && isLockedOut {
		return slices.IndexFunc(c.Offers, t.isUsable)
	}
	return best
}

// isOfferDue reports whether offers[i] should replace the certificate given. An invalid certificate is always replaced. Of offers that
// exist already, only the best one replaces a valid certificate. An offer that has yet to be issued replaces it when its renewal is due, or
// when its CA is no longer desired.
func (t Plane) isOfferDue(given Leaf, offers []Leaf, i int) bool {
	offer := offers[i]
	switch {
	case !t.isValid(given):
		return true
	case offer.exists():
		return i == 0 && offer.Serial != given.Serial
	}
	return !t.Now.Before(given.Renew) || (t.Want.accepts(offer) && !t.Want.accepts(given))
}

// isUrgent reports whether half of the time for renewing l has passed. Then its renewal no longer waits for other members.
func (t Plane) isUrgent(l Leaf) bool {
	return !t.Now.Before(l.Renew.Add(l.Expires.Sub(l.Renew) / 2))
}

// leavesToGive returns the certificates to give out now. Members and clients without a valid one get theirs at once. So does a member
// whose server certificate was deleted: it cannot restart without one, and another member may wait for that restart. Of the other
// members, one gets a certificate when all others present theirs, so that a bad certificate harms only one member. Members that
// do not respond come last.
func (t Plane) leavesToGive() (give []GivenLeaf) {
	var next []Member
	for _, m := range t.Members {
		switch i := t.chooseOffer(m); {
		case i < 0 || !t.isOfferDue(m.Given.Leaf, m.Offers, i):
		case !t.isValid(m.Given.Leaf), m.SecretLost && !t.Peers:
			give = append(give, GivenLeaf{m.Name, i})
		default:
			next = append(next, m)
		}
	}
	for _, c := range t.Clients {
		if i := t.chooseClientOffer(c); i >= 0 && t.isOfferDue(c.Given, c.Offers, i) {
			give = append(give, GivenLeaf{c.Name, i})
		}
	}
	slices.SortStableFunc(next, func(a, b Member) int { return boolRank(!a.Responds) - boolRank(!b.Responds) })
	others := t.awaitedMembers()
	for _, m := range next {
		waited := slices.ContainsFunc(others, func(o Member) bool { return t.mayHoldUp(o, m) })
		if !waited || t.isUrgent(m.Given.Leaf) {
			return append(give, GivenLeaf{m.Name, t.chooseOffer(m)})
		}
	}
	return give
}

func boolRank(b bool) int {
	if b {
		return 1
	}
	return 0
}

// awaitedMembers returns the members that were not yet seen to present the certificate that they were given.
func (t Plane) awaitedMembers() []Member {
	return slices.DeleteFunc(slices.Clone(t.Members), Member.presentsGiven)
}
