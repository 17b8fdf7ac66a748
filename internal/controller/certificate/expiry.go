package certificate

import (
	"crypto/x509"
	"slices"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/internal/pki"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// The kinds of certificates in the metric of expiry times.
const (
	kindLeaf        = "leaf" // of a member
	kindCA          = "ca"
	kindOperator    = "operator"    // the operator's client certificate
	kindApplication = "application" // the client certificate of an application
)

// expiry is the certificate of a kind that expires first.
type expiry struct {
	kind    string
	subject string    // names the certificate in Events and in the status
	end     time.Time // when the certificate or its CA expires, whichever is first
	*x509.Certificate
}

// expiries returns, for each kind, the certificate that expires first on this plane (client or peer connections). The field Certificate is
// nil if there is none of that kind. Only CAs that a certificate may need count.
func (p *plane) expiries() []expiry {
	leaf, ca := expiry{kind: kindLeaf}, expiry{kind: kindCA}
	operator, application := expiry{kind: kindOperator}, expiry{kind: kindApplication}
	for _, m := range p.members {
		if stored := p.certificates[m.name]; stored.usable {
			leaf.keepEarliest(stored.material.Leaf(), p.usableUntil(stored), "the certificate of member "+m.name)
		}
	}
	known, possible := p.neededCAs()
	for _, c := range known.Certificates() {
		ca.keepEarliest(c, c.NotAfter, p.describeCA(c))
	}
	for _, c := range possible.Certificates() {
		ca.keepEarliest(c, c.NotAfter, p.describeCA(c)+" that certificates unknown to the operator may need")
	}
	if stored := p.certificates[p.operatorSecret()]; stored.usable {
		operator.keepEarliest(stored.material.Leaf(), p.usableUntil(stored), "the client certificate of the operator")
	}
	for _, a := range p.clientApplications() {
		if stored := p.certificates[a.key()]; stored.usable && (!a.isElsewhere || p.isRenewalOverdue(stored)) {
			application.keepEarliest(stored.material.Leaf(), p.usableUntil(stored), "the client certificate in "+a.key())
		}
	}
	return []expiry{leaf, ca, operator, application}
}

func (e *expiry) keepEarliest(c *x509.Certificate, end time.Time, subject string) {
	if e.Certificate == nil || end.Before(e.end) {
		e.Certificate = c
		e.end = end
		e.subject = subject
	}
}

// usableUntil returns when the certificate in a Secret or its CA expires, whichever is first.
func (p *plane) usableUntil(stored certificateSecret) time.Time {
	return p.describeLeaf(stored.material.Chain, "", nil).Expires
}

// dueTimes returns the times at which something has to be renewed or expires. A reconcile is due then even if no object has changed.
func (p *plane) dueTimes() (all []time.Time) {
	for holder, stored := range p.certificates {
		if stored.usable {
			all = append(all, p.describeLeaf(stored.material.Chain, holder, nil).Renew)
		}
	}
	for _, c := range p.source.desiredCAs.Certificates() {
		all = append(all, pki.RenewAt(c, p.cluster.Name), pki.LastRenewal(c), c.NotAfter)
	}
	for _, c := range p.publishedCAs().Certificates() {
		all = append(all, c.NotAfter)
	}
	return all
}

// updateMetrics sets the metrics of expiry times, and records Events about certificates that should have been renewed.
func (r *Reconciler) updateMetrics(s *clusterState, planes []*plane) {
	key := client.ObjectKeyFromObject(s.cluster)
	for _, kind := range bothPlanes {
		all := []expiry{{kind: kindLeaf}, {kind: kindCA}, {kind: kindOperator}, {kind: kindApplication}}
		if i := slices.IndexFunc(planes, func(p *plane) bool { return p.kind == kind }); i >= 0 {
			all = planes[i].expiries()
		}
		for _, e := range all {
			var at time.Time
			if e.Certificate != nil {
				at = e.end
				r.warnOfExpiry(s, string(kind), e)
			}
			r.Metrics.SetExpiry(key, string(kind), e.kind, at)
		}
	}
}

// warnOfExpiry records an Event 30, 7 and 1 days before a certificate expires, and when it has expired. A warning that would come before
// the normal renewal, at two thirds of the lifetime, is omitted.
func (r *Reconciler) warnOfExpiry(s *clusterState, plane string, e expiry) {
	left := e.end.Sub(s.now)
	for _, days := range []int{0, 1, 7, 30} {
		before := time.Duration(days) * 24 * time.Hour
		if left > before || before >= e.end.Sub(e.NotBefore)/3 {
			continue
		}
		about := warning{client.ObjectKeyFromObject(s.cluster), plane, pki.Fingerprint(e.Certificate)}
		if r.warnings.isFirst(about, days) {
			expires := "expires at "
			if left <= 0 {
				expires = "expired at "
			}
			r.Recorder.Eventf(s.cluster, nil, corev1.EventTypeWarning, reasons.CertificateExpires, "Observe", "%s for %s connections %s",
				e.subject, plane, expires+e.end.UTC().Format(time.RFC3339))
		}
		return
	}
}

// warning identifies a certificate that Events warn of.
type warning struct {
	cluster     types.NamespacedName
	plane       string
	fingerprint string
}

// warnings remembers the last warning about each certificate, in days before it expires. A restarted operator repeats the last warning.
type warnings struct {
	mu  sync.Mutex
	all map[warning]int
}

// isFirst reports whether a warning is new: none has been recorded for this certificate at the same or a smaller number of days before its
// expiry. It remembers a new warning.
func (w *warnings) isFirst(about warning, days int) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if last, known := w.all[about]; known && last <= days {
		return false
	}
	if w.all == nil {
		w.all = map[warning]int{}
	}
	w.all[about] = days
	return true
}

func (w *warnings) forget(cluster types.NamespacedName) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for about := range w.all {
		if about.cluster == cluster {
			delete(w.all, about)
		}
	}
}
