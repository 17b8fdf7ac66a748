package simulation

import (
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
)

func (h *history) changeTLS(*v1alpha2.EtcdMember) {
	auth := h.cluster().Spec.Auth
	tls := h.user.randomTLS(auth != nil && (auth.Enabled || len(auth.Users) > 0))
	if hasOwnCertificate(tls) && h.cluster().Spec.MemberReplacement.Spare {
		return // the API rejects it
	}
	h.changeSpec(func(s *v1alpha2.EtcdClusterSpec) { s.TLS = tls })
}

func (h *history) changeAuth(*v1alpha2.EtcdMember) {
	if tls := h.cluster().Spec.TLS; tls == nil || tls.Client == nil {
		return // the API rejects authentication without TLS
	}
	auth := h.user.randomAuth()
	if old := h.cluster().Spec.Auth; auth != nil && old != nil {
		auth.SignedTokens = old.SignedTokens
	}
	h.changeSpec(func(s *v1alpha2.EtcdClusterSpec) { s.Auth = auth })
}

func (h *history) changeSpec(to func(*v1alpha2.EtcdClusterSpec)) {
	h.change(to)
	h.logf("the spec asks for %s", describeAccess(&h.cluster().Spec))
}

func (h *history) replaceCA(*v1alpha2.EtcdMember) {
	h.logf("the user replaces the CA and all certificates")
	h.user.createCA()
	h.user.issue("theirs", "theirs-peer", "theirs-operator")
}

func (h *history) renewCertificate(*v1alpha2.EtcdMember) {
	name := []string{"theirs", "theirs-peer", "theirs-operator"}[h.rng.IntN(3)]
	h.logf("the user issues %s again", name)
	h.user.issue(name)
}

func (h *history) deleteUserSecret(*v1alpha2.EtcdMember) {
	name := []string{"theirs", "theirs-peer", "theirs-operator", "root", "app", "shop"}[h.rng.IntN(6)]
	h.logf("the user deletes the Secret %s", name)
	h.user.deleteSecret(name)
}

// deleteOperatorSecret deletes one of the Secrets that the operator creates.
func (h *history) deleteOperatorSecret(*v1alpha2.EtcdMember) {
	names := []string{
		identity.CASecretName(demo.Name, identity.ClientPlane), identity.CASecretName(demo.Name, identity.PeerPlane),
		identity.OperatorClientName(demo.Name),
	}
	for _, m := range h.members() {
		names = append(names, identity.LeafName(m.Name, identity.ClientPlane), identity.LeafName(m.Name, identity.PeerPlane))
	}
	h.loseSecret(oneOf(h.rng, names...))
}

// loseSecret spares the CAs of members in memory. They cannot restart to trust a new one, so a person has to restore the Secret.
func (h *history) loseSecret(name string) {
	if h.inMemory && slices.ContainsFunc(planes, func(p identity.Plane) bool { return name == identity.CASecretName(demo.Name, p) }) {
		return
	}
	h.logf("Secret %s is deleted; it existed: %t", name, h.secret(name) != nil)
	h.user.deleteSecret(name)
}

func (h *history) changePassword(*v1alpha2.EtcdMember) {
	name := []string{"root", "app", "shop"}[h.rng.IntN(3)]
	h.logf("the password in %s is changed", name)
	h.user.setPassword(name)
}

// advanceClock lets up to 25 days pass at once, in which the operator does not run.
func (h *history) advanceClock(*v1alpha2.EtcdMember) {
	passes := []time.Duration{time.Minute, time.Hour, day, 10 * day, 25 * day}[h.rng.IntN(5)]
	h.logf("the clock jumps by %s", passes)
	h.clock.Step(passes)
	h.tls.acceptExpiry()
}

func hasOwnCertificate(tls *v1alpha2.EtcdClusterTLS) bool {
	return tls != nil && tls.Client != nil && tls.Client.ServerSecretRef != nil
}

func (h *history) rotateCA(*v1alpha2.EtcdMember) {
	h.loseSecret(identity.CASecretName(demo.Name, oneOf(h.rng, planes...)))
}

func (h *history) rotateKey(*v1alpha2.EtcdMember) {
	if auth := h.cluster().Spec.Auth; auth != nil && auth.SignedTokens != nil {
		h.logf("a new key for tokens")
		h.change(func(s *clusterSpec) { s.Auth.SignedTokens.KeyVersion++ })
	}
}
