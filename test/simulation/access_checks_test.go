package simulation

import (
	"errors"
	"fmt"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
)

func describeAccess(s *v1alpha2.EtcdClusterSpec) string {
	text := "no spec.tls"
	if tls := s.TLS; tls != nil {
		text = ""
		if c := tls.Client; c != nil {
			mutual := c.Auto != nil && c.Auto.ClientAuthentication == "" || c.OperatorClientSecretRef != nil
			text += fmt.Sprintf("client certificates: auto %t, mutual TLS %t, plaintext %t; ", c.Auto != nil, mutual, c.AcceptPlaintext)
		}
		if tls.PlaintextPeers {
			text += "plaintext peers; "
		}
		if tls.Peer != nil {
			text += fmt.Sprintf("peer certificates: auto %t; ", tls.Peer.Auto != nil)
		}
	}
	if s.Auth != nil {
		text += fmt.Sprintf("authentication %t with %d users", s.Auth.Enabled, len(s.Auth.Users))
	}
	return text
}

// isSettled reports whether the cluster has recovered, all members answer, and the conditions of TLS and authentication are true.
func (h *history) isSettled() bool {
	c := h.cluster()
	isTrue := func(condition string, wanted bool) bool {
		is := meta.FindStatusCondition(c.Status.Conditions, condition)
		return is == nil && !wanted || is != nil && is.Status == metav1.ConditionTrue && is.ObservedGeneration == c.Generation
	}
	hasClientTLS, _ := intent.WantsTLS(c, identity.ClientPlane)
	hasTLS := hasClientTLS || intent.PeerTLSOf(c) != nil
	return h.isRecovered() && h.tls.isIdle() && h.countServing() == len(h.stayingVoters()) &&
		isTrue(v1alpha2.ConditionTLSReady, hasTLS) && isTrue(v1alpha2.ConditionAuthReady, c.Spec.Auth != nil)
}

// verifyAccess requires that each member has the TLS settings of the spec, and accepts exactly the logins that the spec permits.
func (h *history) verifyAccess() {
	h.t.Helper()
	c := h.cluster()
	auth := c.Spec.Auth != nil && c.Spec.Auth.Enabled
	for _, m := range h.tls.members {
		for _, plane := range planes {
			wanted, mutual := intent.WantsTLS(c, plane)
			if _, secured := m.presented[plane]; secured != wanted || (m.trusted[plane].Len() > 0) != (wanted && mutual) {
				h.t.Errorf("%s uses TLS for the %s plane: %t, and trusts %d CAs", m.name, plane, secured, m.trusted[plane].Len())
			}
		}
		if h.tls.isLearner(m.peerURL) {
			continue // it serves no reads
		}
		h.checkLogin(m, "", "", auth)
		h.checkLogin(m, intent.RootUser, "wrong", auth)
		for _, user := range []string{"app", "shop"} {
			h.checkLogin(m, user, h.user.passwords[user], auth && !declaresUser(c.Spec.Auth, user))
		}
	}
}

func declaresUser(auth *v1alpha2.AuthSpec, user string) bool {
	for _, u := range auth.Users {
		if u.Name == user {
			return true
		}
	}
	return false
}

// checkLogin reads from a member as a user, and requires that this is refused or permitted.
func (h *history) checkLogin(m *tlsMember, user, password string, refused bool) {
	h.t.Helper()
	c, err := h.etcd.Dialer().Dial(etcd.Target{Endpoint: m.clientURL, Username: user, Password: etcd.NewSecret(password)})
	h.must(err)
	err = c.Read(h.t.Context())
	if denied := errors.Is(err, etcd.ErrAuthFailed) || errors.Is(err, etcd.ErrAuthRequired); denied != refused || !refused && err != nil {
		h.t.Errorf("%s must refuse user %q: %t; got: %v", m.name, user, refused, err)
	}
}
