package trust

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// explain fills in the phase, status and message of a decision about certificates: how far the change is, and what it waits for.
func (t Plane) explain(d *Decision) {
	d.Status = progress.Progressing
	d.RequeueAfter = progress.RetryDelay
	if len(d.Publish)+len(d.Give) > 0 {
		d.RequeueAfter = progress.Immediately
	}
	retired := t.retiredCAs(d.Bundle)
	needsOldCA := !d.Bundle.equal(t.Want.with(t.ClientCAs))
	switch {
	case len(t.Members) == 0:
		t.reportSettled(d)
	case t.allExpired(), d.RestartTogether:
		t.explainExpired(d)
	case needsOldCA:
		t.explainRotation(d)
	case d.changesBundle() && len(retired) > 0:
		d.Phase = PhaseDropping
		d.Reason = reasons.DroppingOldCA
		d.Message = fmt.Sprintf("no certificate in use needs CA %s any more: %s", retired.Short(), t.bundleMessage(d))
	case d.changesBundle():
		d.Phase = PhaseBundle
		d.Reason = reasons.PublishingBundle
		d.Message = t.bundleMessage(d)
	case len(d.Give) > 0, len(t.awaitedMembers()) > 0, len(t.membersLacking()) > 0:
		d.Phase = PhaseRenewing
		d.Reason = reasons.RenewingCertificates
		d.Message = t.certificatesMessage(d)
	default:
		t.reportSettled(d)
	}
	if len(d.Publish)+len(d.Give)+len(d.Restart) == 0 && d.Status == progress.Progressing {
		d.Status = progress.Waiting
	}
}

// allExpired reports whether members have certificates, but none that is still valid.
func (t Plane) allExpired() bool {
	hasCertificates := false
	for _, m := range t.Members {
		if t.isValid(m.Given.Leaf) || (m.InUse && t.isValid(m.Has.Leaf)) {
			return false
		}
		hasCertificates = hasCertificates || m.Given.Leaf.exists()
	}
	return hasCertificates
}

func (t Plane) explainExpired(d *Decision) {
	d.Phase = PhaseExpired
	d.Reason = reasons.CertificatesExpired
	var withoutOffer []string
	for _, m := range t.Members {
		if !t.isValid(m.Given.Leaf) && t.chooseOffer(m) < 0 {
			withoutOffer = append(withoutOffer, m.Name)
		}
	}
	switch {
	case d.RestartTogether && !t.allExpired():
		d.Message = fmt.Sprintf("no quorum of the %d members accepts each other's certificates: restarting %s together",
			len(t.Members), progress.JoinNames(d.Restart))
	case len(withoutOffer) > 0:
		d.Status = progress.Stalled
		d.RequeueAfter = progress.RepairDelay
		d.Message = fmt.Sprintf("the certificates of all %d members have expired, and there is no valid one for %s",
			len(t.Members), progress.JoinNames(withoutOffer))
	case len(d.Give) > 0:
		d.Message = fmt.Sprintf("the certificates of all %d members have expired: replacing those of %s at once", len(t.Members), d.recipients())
	case d.RestartTogether:
		d.Message = fmt.Sprintf("the certificates of all %d members have expired: restarting %s together", len(t.Members),
			progress.JoinNames(d.Restart))
	default:
		d.Message = fmt.Sprintf("waiting for %d of %d members to present their new certificates: %s", len(t.awaitedMembers()), len(t.Members),
			t.awaitedMessage())
	}
}

// explainRotation describes a change of the CA while certificates of the old one may still be in use.
func (t Plane) explainRotation(d *Decision) {
	d.Phase = PhaseBundle
	d.Reason = reasons.TrustingBothCAs
	fresh, left := t.newCAs()
	switch {
	case t.hasMemoryMember() && slices.ContainsFunc(t.Members, t.isRejectedAfterRestart):
		d.Message = "in-memory members cannot restart to trust the new CA, and they reject new members: restore the Secret of the previous " +
			"CA, or restore a snapshot as a new cluster"
	case d.changesBundle():
		d.Message = "old and new CA are both trusted during the change: " + t.bundleMessage(d)
	case len(d.Give) == 0 && len(t.awaitedMembers()) == 0 && left > 0:
		d.Message = fmt.Sprintf("every member trusts the CAs %s; clients have until %s to trust the new CA %s",
			d.Bundle.Short(), t.formatTimeIn(left), fresh.Short())
		d.RequeueAfter = min(left, progress.RepairDelay)
	default:
		d.Phase = PhaseLeaves
		d.Reason = reasons.ReplacingCertificates
		d.Message = t.certificatesMessage(d)
		if c, waiting := t.clientInGracePeriod(); waiting && len(d.Give)+len(t.awaitedMembers())+len(t.membersLacking()) == 0 {
			d.Message += fmt.Sprintf("; client %s has until %s to use its new certificate", c.Name, t.formatTimeIn(t.Grace-c.For))
		}
		if names := t.membersOfFormerSource(); len(names) > 0 {
			d.Message += fmt.Sprintf("; until they restart, members present certificates of the previous source: %s", progress.JoinNames(names))
		}
		if names := t.clientsOfFormerCAs(); len(names) > 0 {
			d.Message += fmt.Sprintf("; the previous CA stays trusted, because there is no other certificate for %s", progress.JoinNames(names))
		}
	}
}

// explainRejectedOperator says what happens next if all running members reject the operator's certificate.
func (t Plane) explainRejectedOperator() string {
	const problem = "all running members reject the operator's certificate: "
	if t.hasMemoryMember() {
		return problem + "in-memory members cannot restart, so restore the Secret of the previous CA"
	}
	if _, left := t.newCAs(); left > 0 && slices.ContainsFunc(t.Members, func(m Member) bool { return m.SecretLost }) {
		return problem + fmt.Sprintf("clients have until %s to trust the new CA. Then members get new certificates, and are restarted "+
			"one at a time", t.formatTimeIn(left))
	}
	return problem + "they are restarted one at a time"
}

// membersOfFormerSource returns the members that present a certificate of a CA that is no longer desired, and cannot get another one
// without a restart: their Pods mount the Secret of the previous source of certificates directly (see Member.FollowsSource).
func (t Plane) membersOfFormerSource() (names []string) {
	for _, m := range t.Members {
		if m.FollowsSource && t.isValid(m.Has.Leaf) && !t.Want.accepts(m.Has.Leaf) {
			names = append(names, m.Name)
		}
	}
	return names
}

// clientsOfFormerCAs returns the clients that need a CA that is no longer desired, because there is no other certificate for them.
func (t Plane) clientsOfFormerCAs() (names []string) {
	for _, c := range t.Clients {
		if t.isValid(c.Given) && !t.Want.accepts(c.Given) && t.chooseClientOffer(c) < 0 {
			names = append(names, "client "+c.Name)
		}
	}
	return names
}

// bundleMessage says how many members run with the current CA bundle. For members without a Pod, the recorded bundle counts.
func (t Plane) bundleMessage(d *Decision) string {
	message := fmt.Sprintf("%d of %d members have the CA bundle %s", len(t.Members)-len(union(d.Publish, d.Restart)), len(t.Members),
		d.Bundle.Short())
	if len(d.Restart) > 0 {
		message += "; members that have to restart for it: " + progress.JoinNames(d.Restart)
	}
	return message
}

// certificatesMessage says how many members present the right certificate, which ones get theirs now, and which ones it waits
// for.
func (t Plane) certificatesMessage(d *Decision) string {
	done := 0
	behind := slices.Concat(t.membersLacking(), t.membersOfFormerSource())
	for _, m := range t.Members {
		if m.presentsGiven() && t.isValid(m.Given.Leaf) && t.Want.accepts(m.Given.Leaf) && !slices.Contains(behind, m.Name) {
			done++
		}
	}
	message := fmt.Sprintf("%d of %d members present the intended certificate", done, len(t.Members))
	if len(d.Give) > 0 {
		message += "; updating " + d.recipients()
	}
	if waited := t.awaitedMessage(); waited != "" {
		message += "; waiting for " + waited
	}
	if lacking := t.membersLacking(); len(d.Give) == 0 && len(t.awaitedMembers()) == 0 && len(lacking) > 0 {
		message += "; there is no certificate that all members and clients accept for " + progress.JoinNames(lacking)
	}
	return message
}

// membersLacking returns the members that need another certificate: theirs is invalid, or a better one is due.
func (t Plane) membersLacking() (names []string) {
	for _, m := range t.Members {
		if !t.isValid(m.Given.Leaf) || (len(m.Offers) > 0 && t.isOfferDue(m.Given.Leaf, m.Offers, 0)) {
			names = append(names, m.Name)
		}
	}
	return names
}

// awaitedMessage lists the members that should present another certificate, and which one they present now.
func (t Plane) awaitedMessage() string {
	var s []string
	for _, m := range t.awaitedMembers() {
		shows := "it is unreachable"
		if m.Responds {
			shows = "it presents " + shortID(m.Has.Leaf.Serial)
		}
		s = append(s, fmt.Sprintf("%s to present certificate %s (%s)", m.Name, shortID(m.Given.Leaf.Serial), shows))
	}
	return progress.JoinNames(s)
}

// newCAs returns the desired CAs that clients may not trust yet, and how long clients still have to do so.
func (t Plane) newCAs() (fresh TrustedCAs, left time.Duration) {
	known := t.knownToClients()
	for _, a := range t.Want {
		if t.Peers || slices.Contains(known, a) {
			continue
		}
		fresh = append(fresh, a)
		rest := t.Grace
		for _, p := range t.Published {
			if p.Fingerprint == a {
				rest -= p.For
			}
		}
		left = max(left, rest)
	}
	return fresh, left
}

// retiredCAs returns the CAs that members still trust and that have left the bundle.
func (t Plane) retiredCAs(bundle TrustedCAs) (old TrustedCAs) {
	for _, m := range t.Members {
		old = old.with(m.Given.Bundle)
		if m.InUse {
			old = old.with(m.Has.Bundle)
		}
	}
	return slices.DeleteFunc(old, func(a string) bool { return slices.Contains(bundle, a) })
}

func (t Plane) reportSettled(d *Decision) {
	d.Phase = PhaseSettled
	d.Status = progress.Ready
	d.Reason = reasons.CertificatesValid
	d.RequeueAfter = progress.IdleDelay
	var first, renew time.Time
	for _, m := range t.Members {
		if l := m.Given.Leaf; first.IsZero() || l.Expires.Before(first) {
			first = l.Expires
		}
		if l := m.Given.Leaf; renew.IsZero() || l.Renew.Before(renew) {
			renew = l.Renew
		}
	}
	d.Message = fmt.Sprintf("%d members present valid certificates", len(t.Members))
	if !first.IsZero() {
		d.Message += ", the first of which expires at " + t.formatTimeIn(first.Sub(t.Now))
	}
	if left := renew.Sub(t.Now); left > 0 {
		d.RequeueAfter = min(left, progress.IdleDelay)
	}
}

// formatTimeIn formats the point in time t.Now plus left. It rounds to seconds, so that the message stays the same in all reconciles.
func (t Plane) formatTimeIn(left time.Duration) string {
	return t.Now.Add(left).Round(time.Second).UTC().Format(time.RFC3339)
}

// changesBundle reports whether a member has yet to get the bundle, or to restart with it.
func (d *Decision) changesBundle() bool { return len(d.Publish)+len(d.Restart) > 0 }

func (d *Decision) recipients() string {
	to := make([]string, len(d.Give))
	for i, h := range d.Give {
		to[i] = h.To
	}
	return progress.JoinNames(to)
}

func union(a, b []string) []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(a, b))))
}

// Short returns short names of the CAs for messages.
func (a TrustedCAs) Short() string {
	names := make([]string, len(a))
	for i, s := range a {
		names[i] = shortID(s)
	}
	return strings.Join(names, "+")
}

func shortID(id string) string { return id[:min(len(id), 8)] }

// UnfitForNewMembers ends the warning about a certificate that names only the current members.
const UnfitForNewMembers = "the existing members work with this certificate, but new members may not"
