package simulation

import (
	"crypto/x509"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/test/features"
)

func (w *world) deletePolicies() {
	var policies networkingv1.NetworkPolicyList
	w.must(w.store.List(w.t.Context(), &policies))
	for i := range policies.Items {
		w.must(w.store.Delete(w.t.Context(), &policies.Items[i]))
	}
}

func TestPoliciesOfTheSpecStayUntilCredentialsAreRequired(t *testing.T) {
	t.Parallel()
	for _, next := range []string{"certificates", "mistyped passwords"} {
		t.Run(next, func(t *testing.T) {
			t.Parallel()
			x := newProtected(t, 1, "spec policy")
			x.protectWith(next)
			if next == "certificates" {
				x.watchStrangers()
			}
			x.within(10*time.Minute, never)
			x.requireNoExposure()
		})
	}
}

func TestADeletedDefaultPolicyReturnsWhileMembersRequireNoCredentials(t *testing.T) {
	t.Parallel()
	x := newProtected(t, 1, "default policy")
	x.protectWith("mistyped passwords")
	x.within(time.Minute, never)
	x.requireNoExposure()
	x.deletePolicies()
	x.within(10*time.Minute, never)
	x.requireNoExposure()
}

// The operator is killed between its call to etcd and its write of the status.
func TestARollbackAfterPasswordsWereDisabledKeepsThePolicy(t *testing.T) {
	t.Parallel()
	x := newProtected(t, 1, "passwords")
	x.protectWith("only TLS")
	x.waitFor("the policy exists", func() bool { return x.countPolicies() == 1 })
	x.must(x.dial(x.kubelet.processes[0].url).DisableAuth(t.Context()))
	x.protectWith("passwords")
	x.powerOffNodeOf(x.follower())
	x.syncCache()
	x.runNetwork()
	x.within(time.Minute, never)
	x.requireNoExposure()
}

func TestAPolicyForOneMemberDoesNotOpenTheOthers(t *testing.T) {
	t.Parallel()
	x := newProtected(t, 1, "default policy")
	quarantine := &networkingv1.NetworkPolicy{Namespace: namespace, Name: "quarantine", Spec: networkingv1.NetworkPolicySpec{
		PodSelector: metav1.LabelSelector{MatchLabels: map[string]string{v1alpha2.LabelMember: x.follower()}},
		PolicyTypes: []networkingv1.PolicyType{networkingv1.PolicyTypeIngress},
	}}
	x.must(x.store.Create(t.Context(), quarantine))
	x.within(10*time.Minute, never)
	x.requireNoExposure()
}

func TestARecoveryKeepsCertificatesThatNoPasswordHasReplaced(t *testing.T) {
	t.Parallel()
	for _, next := range []string{"mistyped passwords", "default policy", "or plaintext"} {
		t.Run(next, func(t *testing.T) {
			t.Parallel()
			x := newProtected(t, 1, "certificates")
			x.watchStrangers()
			if next != "mistyped passwords" {
				x.refusePolicies()
			}
			x.protectWith(next)
			x.runTurns(100)
			loseQuorumForGood(x.world)
			x.expectWithin(30*time.Minute, "recovered", func() bool {
				r := x.status().Recovery
				return !x.acceptLoss() && r != nil && r.Phase == v1alpha2.RecoveryComplete && x.countServing() == 3
			})
			x.within(5*time.Minute, never)
		})
	}
}

func TestCertificatesStayIfPasswordsReplaceThemDuringTheFirstStart(t *testing.T) {
	t.Parallel()
	restore := func(x *mixed) { x.restore(3) }
	create := func(x *mixed) { x.create(3, "") }
	acceptPlaintext := func(s *clusterSpec) { s.TLS.Client.AcceptPlaintext = true }
	for name, tc := range map[string]struct {
		create     func(*mixed)
		next       func(*clusterSpec)
		rootSecret string
	}{
		"restore":           {restore, withoutCertificates, features.RootSecret},
		"restore, mistyped": {restore, withoutCertificates, "mistyped"},
		"empty":             {create, acceptPlaintext, features.RootSecret},
		"empty, mistyped":   {create, acceptPlaintext, "mistyped"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			x := newMixed(t, 1, networkDisks)
			x.enableDefaultPolicy()
			x.allowTLS()
			x.watchStrangers()
			tc.create(x)
			x.protectWith("certificates")
			x.kubelet.crashingVersion = "3.6.16"
			x.waitFor("a member exists", func() bool { return len(x.members()) > 0 })
			x.change(func(s *clusterSpec) {
				tc.next(s)
				s.Auth = &v1alpha2.AuthSpec{Enabled: true, RootCredentialsSecretRef: secretRef(tc.rootSecret)}
			})
			x.within(3*time.Minute, never)
			x.kubelet.crashingVersion = ""
			x.within(10*time.Minute, never)
			if n := x.countServing(); n != 3 {
				t.Errorf("%d members serve: %s", n, x.summary())
			}
		})
	}
}

func TestCertificatesStayIfPasswordsReplaceThemDuringAPromotion(t *testing.T) {
	t.Parallel()
	r := newRandomHistory(t, 1, nil)
	r.allowTLS()
	r.watchStrangers()
	r.createStandby(3)
	r.protectWith("certificates")
	r.within(3*time.Minute, never)
	r.change(func(s *clusterSpec) { s.Standby = false })
	r.forcePromotion()
	r.waitFor("the promotion is recorded", func() bool { return r.status().Promotion != nil })
	r.protectWith("passwords")
	r.expectWithin(time.Hour, "the cluster is settled", r.isSettled)
}

func TestCopiesOfTheUsersCertificatesAreDeletedWhileTheyStayRequired(t *testing.T) {
	t.Parallel()
	for _, tc := range [][3]string{
		{"their certificates", "their passwords", "operator"},
		{"their certificates", "their passwords", "all"},
		{"their certificates", "default policy", "all"},
	} {
		t.Run(strings.Join(tc[:], ", "), func(t *testing.T) {
			x := deleteSecretsDuringSwap(t, tc[0], tc[1], tc[2])
			x.awaitTLSAdvice("set spec.tls.client as it was before")
			edited := x.cluster().Spec
			x.change(protections[tc[0]])
			x.awaitThreeMembers()
			x.validate = nil
			x.change(func(s *clusterSpec) { s.TLS = edited.TLS })
			x.expectWithin(time.Hour, "the edit is applied", x.isSettled)
		})
	}
}

func (x *mixed) awaitTLSAdvice(text string) {
	x.t.Helper()
	x.expectWithin(10*time.Minute, text, func() bool { return strings.Contains(x.conditionOf(v1alpha2.ConditionTLSReady).Message, text) })
}

// restoreCA follows the advice for a CA that was deleted during a join.
func (x *mixed) restoreCA(ca *corev1.Secret) {
	c := x.cluster()
	x.awaitTLSAdvice(fmt.Sprintf("kubectl label secret %s -n %s %s=%s %s=%s",
		ca.Name, c.Namespace, v1alpha2.LabelCluster, c.Name, v1alpha2.LabelClusterUID, c.UID))
	x.must(x.store.Create(x.t.Context(), &corev1.Secret{
		Namespace: c.Namespace, Name: ca.Name, Type: corev1.SecretTypeTLS,
		Labels: map[string]string{v1alpha2.LabelCluster: c.Name, v1alpha2.LabelClusterUID: string(c.UID)},
		Data:   map[string][]byte{corev1.TLSCertKey: ca.Data[corev1.TLSCertKey], corev1.TLSPrivateKeyKey: ca.Data[corev1.TLSPrivateKeyKey]},
	}))
}

func (x *mixed) caOf(plane identity.Plane) *corev1.Secret {
	ca := &corev1.Secret{}
	x.must(x.store.Get(x.t.Context(), client.ObjectKey{Namespace: namespace, Name: identity.CASecretName(demo.Name, plane)}, ca))
	return ca
}

func TestAJoinGoesOnOnceItsDeletedClientCAIsBack(t *testing.T) {
	t.Parallel()
	for _, end := range []v1alpha2.JoinStage{v1alpha2.JoinOwn, v1alpha2.JoinLeave} {
		t.Run(string(end), func(t *testing.T) {
			t.Parallel()
			x := &mixed{history: newWithAuth(t, 1, func(w *world) {
				w.join(outside{size: 3, clientScheme: "https", peerScheme: "https", password: w.tls.rootPasswords[0]}, v1alpha2.JoinVote)
			})}
			x.change(func(s *clusterSpec) {
				s.TLS.Client.Auto.ClientAuthentication, s.Auth.RootCredentialsSecretRef = v1alpha2.ClientAuthenticationRequired, nil
				s.TLS.Peer = &v1alpha2.PeerTLS{SecretRef: secretRef("theirs-peer")}
			})
			x.syncCache()
			x.reachStage(v1alpha2.JoinVote)
			ca := x.caOf(identity.ClientPlane)
			x.deleteOperatorSecrets()
			x.restoreCA(ca)
			x.setStage(end)
			x.expectWithin(time.Hour, "the end of the join", x.hasReachedStage)
			x.verify()
		})
	}
}

// The external members trust only the CA that the cluster has joined with. The simulation does not check their handshakes.
func TestMembersOfAJoinKeepCertificatesThatTheExternalMembersTrust(t *testing.T) {
	t.Parallel()
	for name, harm := range map[string]func(*mixed){
		"the CA":      func(x *mixed) { x.user.deleteSecret(identity.CASecretName(demo.Name, identity.PeerPlane)) },
		"all Secrets": (*mixed).deleteOperatorSecrets,
		"all Secrets, then a Pod": func(x *mixed) {
			x.deleteOperatorSecrets()
			x.within(time.Minute, never)
			x.deletePod(x.stayingVoters()[0])
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			x := &mixed{history: &history{world: newWorld(t, 1)}}
			x.allowTLS()
			x.join(outside{size: 3, peerScheme: "https"}, v1alpha2.JoinVote)
			x.change(func(s *clusterSpec) {
				s.TLS = &v1alpha2.EtcdClusterTLS{Peer: &v1alpha2.PeerTLS{Auto: &v1alpha2.PeerAutoTLS{}}}
			})
			x.reachStage(v1alpha2.JoinVote)
			theirs := x.tls.runningMembers()[0].trusted[identity.PeerPlane]
			ca := x.caOf(identity.PeerPlane)
			harm(x)
			x.restoreCA(ca)
			x.within(15*time.Minute, never)
			if n := len(x.tls.runningMembers()); n != 3 {
				t.Errorf("%d members run: %s", n, x.summary())
			}
			rejected := slices.DeleteFunc(x.tls.runningMembers(), func(h *tlsMember) bool {
				return x.tls.accepts(theirs, h.presented[identity.PeerPlane], "", x509.ExtKeyUsageClientAuth)
			})
			if len(rejected) > 0 {
				t.Errorf("the external members reject %d of the 6 voters: %s", len(rejected), x.summary())
			}
		})
	}
}
