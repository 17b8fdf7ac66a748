package simulation

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// accessHistory is a simulated cluster in which random events change certificates, users and passwords.
type accessHistory struct {
	*history
	user *user
}

// TestUsersMatchTheSpecAfterRandomEvents changes certificates, passwords, spec.tls and spec.auth in random order, while time passes and
// members and the operator fail. The operator must never make members reject each other. In the end exactly the users of the spec are
// authorized.
func TestUsersMatchTheSpecAfterRandomEvents(t *testing.T) {
	count, first := seedRange(t, 10, 1000)
	for seed := first; seed < first+count; seed++ {
		t.Run(strconv.Itoa(seed), func(t *testing.T) {
			t.Parallel()
			e := &accessHistory{history: &history{world: newWorld(t, uint64(seed))}}
			t.Cleanup(func() {
				if t.Failed() {
					t.Log(strings.Join(e.log, "\n"))
				}
			})
			e.createCluster()
			e.runEvents()
			e.endFaults()
			e.awaitRecovery()
		})
	}
}

func (e *accessHistory) createCluster() {
	e.t.Helper()
	e.simulateTLS()
	e.user = newUser(e.world)
	e.user.createSecrets()
	size := []int32{1, 3, 3, 3, 5}[e.rng.IntN(5)]
	c := &v1alpha2.EtcdCluster{
		ObjectMeta: metav1.ObjectMeta{Namespace: demo.Namespace, Name: demo.Name},
		Spec:       v1alpha2.EtcdClusterSpec{Replicas: &size, Version: "3.6.16", TLS: e.user.randomTLS(false)},
	}
	e.logf("created with %d members, %s", size, describeAccess(&c.Spec))
	e.must(e.store.Create(e.t.Context(), c))
	e.waitFor("the cluster is ready", e.ready)
}

func describeAccess(s *v1alpha2.EtcdClusterSpec) string {
	text := "no TLS"
	if tls := s.TLS; tls != nil {
		text = ""
		if c := tls.Client; c != nil {
			mutual := c.Auto != nil && c.Auto.ClientAuthentication == "" || c.OperatorClientSecretRef != nil
			text += fmt.Sprintf("client certificates: auto %t, mutual TLS %t, plaintext %t; ", c.Auto != nil, mutual, c.AcceptPlaintext)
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

func (e *accessHistory) runEvents() {
	e.t.Helper()
	for range 4 + e.rng.IntN(10) {
		if members := e.members(); len(members) > 0 {
			if e.rng.IntN(3) == 0 {
				memberEvents[e.rng.IntN(len(memberEvents))](e.history, &members[e.rng.IntN(len(members))])
			} else {
				accessEvents[e.rng.IntN(len(accessEvents))](e)
			}
		}
		for range []int{3, 20, 100}[e.rng.IntN(3)] {
			e.turn()
		}
	}
}

// endFaults ends all faults and restores the user's Secrets. The spec stays as it is.
func (e *accessHistory) endFaults() {
	e.history.endFaults()
	e.tls.cutPairs = nil
	e.user.createSecrets()
}

func (e *accessHistory) awaitRecovery() {
	e.t.Helper()
	const hours, turns = 6, 1500
	for range hours {
		for range turns {
			if e.isSettled() {
				e.verify()
				e.verifyAccess()
				return
			}
			e.turn()
		}
		e.clock.Step(time.Hour)
	}
	e.t.Fatalf("not settled after %d hours: %s: %s\n%s", hours, e.reason(), e.message(), e.describe())
}

// isSettled reports whether the cluster has recovered, all members answer, and the conditions of TLS and authentication are true.
func (e *accessHistory) isSettled() bool {
	c := e.cluster()
	isTrue := func(condition string, wanted bool) bool {
		is := meta.FindStatusCondition(c.Status.Conditions, condition)
		return is == nil && !wanted || is != nil && is.Status == metav1.ConditionTrue && is.ObservedGeneration == c.Generation
	}
	return e.isRecovered() && e.tls.isIdle() && e.countServing() == len(e.members()) &&
		isTrue(v1alpha2.ConditionTLSReady, c.Spec.TLS != nil) && isTrue(v1alpha2.ConditionAuthReady, c.Spec.Auth != nil)
}

// verifyAccess requires that each member has the TLS settings of the spec, and accepts exactly the logins that the spec permits.
func (e *accessHistory) verifyAccess() {
	e.t.Helper()
	c := e.cluster()
	auth := c.Spec.Auth != nil && c.Spec.Auth.Enabled
	for _, h := range e.tls.members {
		for _, plane := range planes {
			wanted, mutual := resource.WantsTLS(c, plane)
			if _, secured := h.presented[plane]; secured != wanted || (h.trusted[plane].Len() > 0) != (wanted && mutual) {
				e.t.Errorf("%s uses TLS for the %s plane: %t, and trusts %d CAs", h.name, plane, secured, h.trusted[plane].Len())
			}
		}
		e.checkLogin(h, "", "", auth)
		e.checkLogin(h, resource.RootUser, "wrong", auth)
		for _, user := range []string{"app", "shop"} {
			e.checkLogin(h, user, e.user.passwords[user], auth && !declaresUser(c.Spec.Auth, user))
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
func (e *accessHistory) checkLogin(h *tlsMember, user, password string, refused bool) {
	e.t.Helper()
	c, err := e.etcd.Dialer().Dial(etcd.Target{Endpoint: h.clientURL, Username: user, Password: etcd.NewSecret(password)})
	e.must(err)
	err = c.Read(e.t.Context())
	if denied := errors.Is(err, etcd.ErrAuthFailed) || errors.Is(err, etcd.ErrAuthRequired); denied != refused || !refused && err != nil {
		e.t.Errorf("%s must refuse user %q: %t; got: %v", h.name, user, refused, err)
	}
}
