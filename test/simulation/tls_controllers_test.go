package simulation

import (
	"crypto/x509"
	"net/url"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/pki"
)

// grace is the time that clients get to read a new CA bundle.
const grace = 20 * time.Second

// simulateTLS adds the controllers for TLS and authentication, and lets members use both.
func (w *world) simulateTLS() {
	w.tls = &tlsState{w: w, members: map[types.UID]*tlsMember{}, deleted: map[string]bool{}}
	w.dialer = tlsDialer{w.etcd.Dialer(), w.tls}
	w.startOperator()
}

// accessControllers run only in a world with TLS.
var accessControllers = []string{"certificate", "authentication", "connection", "tokenkey"}

// turn runs one random controller up to six times.
func (k *tlsState) turn() {
	w := k.w
	name := oneOf(w.rng, accessControllers...)
	for range 1 + w.rng.IntN(6) {
		if !w.runIfDue(name, demo) {
			return
		}
		if w.rng.IntN(3) > 0 {
			w.syncCache()
		}
	}
}

// isIdle reports whether all controllers have seen every write, and have nothing left to do. Conditions can still be those from before a
// Secret was changed.
func (k *tlsState) isIdle() bool {
	isDue := func(name string) bool { return k.w.isDue(name, demo) }
	return k.w.cachedWrites == k.w.objects.writes && !slices.ContainsFunc(accessControllers, isDue)
}

// tlsDialer connects the operator to members, and checks certificates like a TLS handshake.
type tlsDialer struct {
	etcd.Dialer
	tls *tlsState
}

func (g tlsDialer) Dial(t etcd.Target) (etcd.Client, error) {
	isPlainJoin := t.Address != "" && g.tls.w.outside.clientScheme == ""
	if t.Username != "" && !isPlainJoin && (t.TLS == nil || !identity.IsSecure(t.Endpoint)) {
		g.tls.w.t.Errorf("a password is sent to %s without TLS", t.Endpoint)
	}
	if !g.handshakeSucceeds(t) {
		t.Endpoint = "https://nobody:2379"
	}
	return g.Dialer.Dial(t)
}

// handshakeSucceeds reports whether both sides accept each other's certificates.
func (g tlsDialer) handshakeSucceeds(t etcd.Target) bool {
	for _, h := range g.tls.members {
		if h.clientURL != t.Endpoint || !identity.IsSecure(t.Endpoint) {
			continue
		}
		if t.TLS == nil {
			return false
		}
		m, now := h.presented[identity.ClientPlane], g.tls.w.clock.Now()
		if _, err := m.Leaf().Verify(x509.VerifyOptions{Roots: t.TLS.RootCAs, DNSName: hostOf(t.Endpoint), CurrentTime: now}); err != nil {
			return false
		}
		trust := h.trusted[identity.ClientPlane]
		if trust.Len() == 0 {
			return true
		}
		if len(t.TLS.Certificates) == 0 {
			return false
		}
		leaf, err := x509.ParseCertificate(t.TLS.Certificates[0].Certificate[0])
		return err == nil && g.tls.accepts(trust, pki.Material{Chain: []*x509.Certificate{leaf}}, "", x509.ExtKeyUsageClientAuth)
	}
	return true
}

func hostOf(address string) string {
	u, err := url.Parse(address)
	if err != nil {
		return ""
	}
	return u.Hostname()
}
