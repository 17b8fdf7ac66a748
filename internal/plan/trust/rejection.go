package trust

import (
	"slices"

	"github.com/cozystack/etcd-operator/internal/quorum"
)

// This file decides what happens when members reject each other, or the operator.

// runsWithout reports whether m needs a restart to get this bundle.
func (t Plane) runsWithout(m Member, bundle TrustedCAs) bool {
	return t.Mutual && m.InUse && !m.Has.Bundle.equal(bundle)
}

// isPublished reports whether exactly the CAs of bundle are published.
func (t Plane) isPublished(bundle TrustedCAs) bool {
	var published TrustedCAs
	for _, ca := range t.Published {
		published = append(published, ca.Fingerprint)
	}
	return published.equal(bundle)
}

// decideUrgentRestarts lets peers restart although not all of them are healthy, if nothing else can reconnect them. The right
// certificates and bundle must be ready for their next start. A published bundle is enough: the restart records it for the member.
func (t Plane) decideUrgentRestarts(d *Decision) {
	var outdated []string
	for _, m := range t.Members {
		if t.runsWithout(m, d.Bundle) {
			outdated = append(outdated, m.Name)
		}
	}
	if len(outdated) == 0 || len(d.Give) > 0 || (len(d.Publish) > 0 && !t.isPublished(d.Bundle)) {
		return
	}
	d.RestartTogether = t.lacksMutualTrust()
	d.Reconnect = !d.RestartTogether && slices.ContainsFunc(t.Members, t.isRejectedAfterRestart)
	if d.RestartTogether || d.Reconnect {
		d.Publish = nil
		d.Restart = outdated
	}
}

// lacksMutualTrust reports whether enough members run for a quorum, but no quorum of them accepts each other's certificates. A
// member whose bundle is unknown counts as accepting all, so that nothing is restarted because of missing information.
func (t Plane) lacksMutualTrust() bool {
	running, need := t.runningVoters()
	return t.Peers && !t.Connected && len(running) >= need && !t.canFormQuorum(nil, running, need)
}

// isRejectedAfterRestart reports whether another member rejects the certificate of m until it gets the new CA bundle with a restart.
// That happens only after certificates have expired, or were deleted together with their CA.
func (t Plane) isRejectedAfterRestart(m Member) bool {
	bundle, l := t.nextBundle(), m.Given.Leaf
	hasRestarted := m.InUse && m.Has.Bundle.equal(bundle)
	rejects := func(o Member) bool { return o.InUse && len(o.Has.Bundle) > 0 && !o.Has.Bundle.accepts(l) }
	return t.Peers && hasRestarted && t.isValid(l) && bundle.accepts(l) && slices.ContainsFunc(t.Members, rejects)
}

// canFormQuorum reports whether some of the candidates can extend group to size members that all accept each other.
func (t Plane) canFormQuorum(group, candidates []Member, size int) bool {
	if len(group) >= size {
		return true
	}
	for i, m := range candidates {
		conflicts := slices.ContainsFunc(group, func(o Member) bool { return !t.accepts(m, o) || !t.accepts(o, m) })
		if !conflicts && t.canFormQuorum(append(slices.Clone(group), m), candidates[i+1:], size) {
			return true
		}
	}
	return false
}

// accepts reports whether the running process of m accepts the certificate of other. An unknown bundle counts as accepting it.
func (t Plane) accepts(m, other Member) bool {
	l := other.Given.Leaf
	if !t.isValid(l) || (other.FollowsSource && other.Has.Leaf.exists()) {
		l = other.Has.Leaf
	}
	return len(m.Has.Bundle) == 0 || (t.isValid(l) && m.Has.Bundle.accepts(l))
}

// isOperatorRejected reports whether all running members reject the operator's certificate although it is the right one for the published
// CAs. They may serve their clients, so they still restart one at a time.
func (t Plane) isOperatorRejected(d Decision) bool {
	i := slices.IndexFunc(t.Clients, func(c Client) bool { return c.Operator })
	if i < 0 || !t.isPublished(d.Bundle) || slices.ContainsFunc(d.Give, func(g GivenLeaf) bool { return g.To == t.Clients[i].Name }) {
		return false
	}
	given := t.Clients[i].Given
	running, need := t.runningVoters()
	mightAccept := func(m Member) bool { return len(m.Has.Bundle) == 0 || m.Has.Bundle.accepts(given) }
	isRight := t.isValid(given) && d.Bundle.accepts(given)
	return isRight && len(running) >= need && !slices.ContainsFunc(running, mightAccept)
}

// runningVoters returns the members that run, and how many of them a quorum needs. Neither counts the spare.
func (t Plane) runningVoters() (running []Member, need int) {
	all := slices.DeleteFunc(slices.Clone(t.Members), func(m Member) bool { return m.Spare })
	need = quorum.Size(len(all))
	return slices.DeleteFunc(all, func(m Member) bool { return !m.InUse }), need
}
