package doctor

import (
	"fmt"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/pki"
)

// certificatesNotReady finds a problem with certificates that the operator cannot solve by itself. Like each function in Checks, it
// returns a description of what it has found, or "".
func certificatesNotReady(s *Subject) string {
	for _, p := range s.planes() {
		if p.status != nil && p.status.UnfitForNewMembers {
			return "a lost member may get no replacement: " + p.status.Message
		}
	}
	c := meta.FindStatusCondition(s.Cluster.Status.Conditions, v1alpha2.ConditionTLSReady)
	if c == nil || c.Status == metav1.ConditionTrue {
		return ""
	}
	switch c.Reason {
	case v1alpha2.ReasonSecretMissing, v1alpha2.ReasonCertificateInvalid, v1alpha2.ReasonNameTaken, v1alpha2.ReasonCertManagerMissing:
		return c.Message
	}
	if s.PlannerInput.IsAccessDenied() { // the message says when the members get new certificates
		return c.Message
	}
	return "" // the other reasons mean that the operator is still issuing or changing certificates
}

func certificateExpires(s *Subject) string {
	finding, _ := s.firstExpiry("a certificate of a member", 14*day, func(p plane) (*metav1.Time, time.Duration) {
		return p.status.NotAfter, p.renewCertificates
	})
	return finding
}

func caExpires(s *Subject) string {
	finding, on := s.firstExpiry("a trusted CA", 30*day, func(p plane) (*metav1.Time, time.Duration) {
		return p.status.RootsNotAfter, p.renewCA
	})
	if finding != "" && on.status.ExpiringCA != "" {
		finding += ": " + on.status.ExpiringCA
	}
	return finding
}

func leftoverCAs(s *Subject) string {
	var all []string
	for _, p := range s.planes() {
		if p.status != nil {
			all = append(all, p.status.LeftoverCAs...)
		}
	}
	return strings.Join(all, "; ")
}

// plane has the state and the renewal times of the certificates for one kind of connections: from clients, or between members.
type plane struct {
	connections string
	status      *v1alpha2.PlaneTLSStatus
	// How long before expiry the operator or cert-manager renews the certificates, and their CA. 0 means that they are renewed by hand.
	renewCertificates, renewCA time.Duration
}

func (s *Subject) planes() [2]plane {
	client := plane{connections: "from clients"}
	peer := plane{connections: "between members"}
	if status := s.Cluster.Status.TLS; status != nil {
		client.status = status.Client
		peer.status = status.Peer
	}
	if source := ptr.Deref(s.Cluster.Spec.TLS, v1alpha2.EtcdClusterTLS{}).Client; source != nil && source.Auto != nil {
		client.renewAuto(source.Auto.AutoCertificates)
	} else if source != nil && source.CertManager != nil {
		client.renewByCertManager(source.CertManager.CertManagerCertificates)
	}
	if source := intent.PeerTLSOf(s.Cluster); source != nil && source.Auto != nil {
		peer.renewAuto(source.Auto.AutoCertificates)
	} else if source != nil && source.CertManager != nil {
		peer.renewByCertManager(source.CertManager.CertManagerCertificates)
	}
	return [2]plane{client, peer}
}

// renewAuto sets the renewal times of certificates that the operator issues: a third of their lifetime before expiry, as pki.RenewBefore.
func (p *plane) renewAuto(of v1alpha2.AutoCertificates) {
	p.renewCertificates = ptr.Deref(of.CertificateDuration, metav1.Duration{Duration: pki.DefaultLeafLife}).Duration / 3
	p.renewCA = ptr.Deref(of.CADuration, metav1.Duration{Duration: pki.DefaultCALife}).Duration / 3
}

// renewByCertManager sets the renewal time from the spec, or else from cert-manager's defaults: a third of a lifetime of 90 days.
func (p *plane) renewByCertManager(of v1alpha2.CertManagerCertificates) {
	third := ptr.Deref(of.Duration, metav1.Duration{Duration: 90 * day}).Duration / 3
	p.renewCertificates = ptr.Deref(of.RenewBefore, metav1.Duration{Duration: third}).Duration
}

// firstExpiry reports the certificate or CA that expires first, if it expires within limit. With automatic renewal, it reports only a late
// renewal: one that was due 10 days before expiry, for example, when fewer than 5 are left. Otherwise it would keep reporting
// short-lived certificates.
func (s *Subject) firstExpiry(what string, limit time.Duration, of func(plane) (*metav1.Time, time.Duration)) (finding string, on plane) {
	first := s.Now.Add(limit)
	for _, p := range s.planes() {
		if p.status == nil {
			continue
		}
		end, renewal := of(p)
		if end == nil || !end.Time.Before(first) {
			continue
		}
		isRenewalOnTime := renewal > 0 && end.Sub(s.Now) >= renewal/2
		if isRenewalOnTime {
			continue
		}
		first = end.Time
		on = p
		expires := "expires"
		if first.Before(s.Now) {
			expires = "expired"
		}
		finding = fmt.Sprintf("%s for connections %s %s on %s", what, p.connections, expires, first.UTC().Format(time.DateOnly))
	}
	return finding, on
}

func plainClients(s *Subject) string {
	switch wanted, _ := intent.WantsTLS(s.Cluster, identity.ClientPlane); {
	case !wanted:
		return "clients connect without TLS"
	case s.Cluster.Spec.TLS.Client.AcceptPlaintext:
		return "clients may connect without TLS"
	}
	return ""
}

func plainPeers(s *Subject) string {
	switch {
	case !intent.HasPlaintextPeers(s.Cluster), s.PlannerInput.Want == 1:
		return ""
	case intent.WantsPlaintextPeers(s.Cluster):
		return "members connect to each other without TLS, because tls.plaintextPeers is set"
	}
	return "members connect to each other without TLS"
}

func noAuthentication(s *Subject) string {
	startsWithAuth := intent.RootLoginOf(s.Cluster) != "" && !s.isAuthPending()
	if s.Cluster.Status.AuthEnabled || startsWithAuth {
		return ""
	}
	_, mutual := intent.WantsTLS(s.Cluster, identity.ClientPlane)
	openMembers := s.membersWhosePod(memberpod.AcceptsPlainClients) + s.membersWhosePod(memberpod.AsksForNoClientCertificate)
	if mutual && !s.Cluster.Spec.TLS.Client.AcceptPlaintext && openMembers == "" {
		return ""
	}
	return "clients need neither a certificate nor a password"
}

// isAuthPending reports whether etcd had authentication off when the operator last checked, although the spec enables it.
func (s *Subject) isAuthPending() bool {
	return intent.RootLoginOf(s.Cluster) != "" && s.Cluster.Status.ClusterID != "" && !s.Cluster.Status.AuthEnabled
}

// protectionPending compares the protections of the spec with the flags that etcd runs with, and with the state of its authentication.
func protectionPending(s *Subject) string {
	var open []string
	if s.isAuthPending() {
		open = append(open, "authentication is off")
	}
	clients, mutual := intent.WantsTLS(s.Cluster, identity.ClientPlane)
	peers, _ := intent.WantsTLS(s.Cluster, identity.PeerPlane)
	for _, p := range []struct {
		wanted bool
		lacks  func(*corev1.Pod) bool
		text   string
	}{
		{clients && !s.Cluster.Spec.TLS.Client.AcceptPlaintext, memberpod.AcceptsPlainClients, "clients need no TLS at "},
		{mutual, memberpod.AsksForNoClientCertificate, "clients need no certificate at "},
		{peers, memberpod.AcceptsAnyPeer, "peers need no certificate at "},
	} {
		if names := s.membersWhosePod(p.lacks); p.wanted && names != "" {
			open = append(open, p.text+names)
		}
	}
	if len(open) == 0 {
		return ""
	}
	return "contrary to the spec, " + strings.Join(open, "; ")
}

// membersWhosePod names the members whose Pods meet a condition.
func (s *Subject) membersWhosePod(is func(*corev1.Pod) bool) string {
	if s.State == nil {
		return ""
	}
	var names []string
	for _, m := range s.State.Members {
		if m.Pod != nil && is(m.Pod) {
			names = append(names, m.Object.Name)
		}
	}
	return strings.Join(names, ", ")
}
