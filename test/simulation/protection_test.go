package simulation

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/kubetest/firewall"
	"github.com/cozystack/etcd-operator/internal/memberpod"
)

// protections are the ways in which a manifest keeps strangers out.
var protections = map[string]func(*clusterSpec){
	"default policy": func(*clusterSpec) {},
	"spec policy":    func(s *clusterSpec) { s.NetworkPolicy = &v1alpha2.NetworkPolicySpec{} },
	"only TLS":       withoutCertificates,
	"certificates":   func(s *clusterSpec) { s.TLS.Client = &v1alpha2.ClientTLS{Auto: &v1alpha2.ClientAutoTLS{}} },
	"or plaintext": func(s *clusterSpec) {
		s.TLS.Client = &v1alpha2.ClientTLS{Auto: &v1alpha2.ClientAutoTLS{}, AcceptPlaintext: true}
	},
	"their certificates": func(s *clusterSpec) {
		s.TLS.Client = &v1alpha2.ClientTLS{ServerSecretRef: secretRef("theirs"), OperatorClientSecretRef: secretRef("theirs-operator")}
	},
	"passwords": withPassword,
	"their passwords": func(s *clusterSpec) {
		withPassword(s)
		s.TLS.Client = &v1alpha2.ClientTLS{ServerSecretRef: secretRef("theirs")}
	},
	"plain passwords": func(s *clusterSpec) {
		withPassword(s)
		s.TLS.Client = &v1alpha2.ClientTLS{Auto: &v1alpha2.ClientAutoTLS{}, AcceptPlaintext: true}
	},
	"mistyped passwords": func(s *clusterSpec) { withPassword(s); s.Auth.RootCredentialsSecretRef = secretRef("mistyped") },
}

// protectWith replaces the protection in one edit.
func (w *world) protectWith(name string) {
	w.t.Helper()
	w.change(func(s *clusterSpec) {
		s.TLS, s.Auth, s.NetworkPolicy = noTLS(), nil, nil
		protections[name](s)
	})
}

// exposedMember returns a member from which a Pod of another namespace can read without credentials, or an empty string.
func (w *world) exposedMember() string {
	stranger := corev1.Pod{Namespace: "elsewhere", Status: corev1.PodStatus{PodIP: "192.0.2.1"}}
	var policies networkingv1.NetworkPolicyList
	w.must(w.store.List(w.t.Context(), &policies))
	for _, p := range w.kubelet.processes {
		pod := w.podByUID(p.pod).DeepCopy()
		pod.Status.PodIP = "192.0.2.2"
		network := firewall.Network{Policies: policies.Items, Pods: []corev1.Pod{stranger, *pod}}
		if pod.UID == "" || !memberpod.AdmitsWithoutCertificate(pod) || !network.Allows(&stranger, pod, identity.ClientPort) {
			continue
		}
		anonymous, err := w.etcd.Dialer().Dial(etcd.Target{Endpoint: p.url})
		w.must(err)
		if errors.Is(anonymous.LogIn(w.t.Context()), etcd.ErrAuthOff) {
			return pod.Name
		}
	}
	return ""
}

func (w *world) requireNoExposure() {
	w.t.Helper()
	if name := w.exposedMember(); name != "" {
		w.t.Fatalf("a stranger can read from %s, with %d policies and %v: %s", name, w.countPolicies(),
			w.conditionOf(v1alpha2.ConditionNetworkPolicyReady), w.summary())
	}
}

func (w *world) runNetwork() { w.runIfDue("network", demo) }

func (x *mixed) watchStrangers() {
	x.eachTurn = func() { x.runNetwork(); x.requireNoExposure() }
}

// newProtected returns three members that have had this protection from their first start.
func newProtected(t *testing.T, seed int, protection string) *mixed {
	x := newMixed(t, seed, networkDisks)
	x.enableDefaultPolicy()
	x.allowTLS()
	x.etcd.HideLogins()
	x.eachTurn = x.runNetwork
	x.create(3, "")
	x.protectWith(protection)
	x.waitFor("the cluster is settled", func() bool { return x.ready() && x.status().Template != nil && x.isSettled() })
	x.requireNoExposure()
	return x
}

func (x *mixed) deleteOperatorSecrets() {
	for _, secret := range stored[*corev1.Secret](x.world) {
		if secret.Labels[v1alpha2.LabelCluster] != "" {
			x.user.deleteSecret(secret.Name)
		}
	}
}

func TestRandomEditsOfTheProtectionAdmitNoStranger(t *testing.T) {
	t.Parallel()
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(protections)), func(n string) bool {
		return n == "spec policy" || strings.HasPrefix(n, "their")
	})
	for seed := range 4 {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			x := newMixed(t, seed, networkDisks)
			x.enableDefaultPolicy()
			x.allowTLS()
			x.etcd.HideLogins()
			x.eachTurn = func() {
				if x.rng.IntN(3) == 0 {
					x.runNetwork()
				}
				x.requireNoExposure()
			}
			x.create(3, "")
			for range 7 {
				next, turns, refuses := oneOf(x.rng, names...), oneOf(x.rng, 3, 8, 15, 30, 60, 150), x.rng.IntN(3) == 0
				size := int32(3 + x.rng.IntN(4)/3)
				t.Logf("%s, %d turns, refused %t, size %d", next, turns, refuses, size)
				if x.validate = nil; refuses {
					x.refusePolicies()
				}
				x.protectWith(next)
				x.scale(size)
				x.runTurns(turns)
			}
			x.validate = nil
			x.protectWith(oneOf(x.rng, "passwords", "certificates", "default policy"))
			x.expectWithin(time.Hour, "settled", x.isSettled)
			x.verify()
		})
	}
}

// deleteSecretsDuringSwap replaces the protection, and deletes Secrets and a Pod. No policy can be created.
func deleteSecretsDuringSwap(t *testing.T, from, to, deleted string) *mixed {
	t.Parallel()
	x := newProtected(t, 1, from)
	x.watchStrangers()
	x.refusePolicies()
	x.protectWith(to)
	switch deleted {
	case "all":
		x.deleteOperatorSecrets()
	case "operator":
		x.user.deleteSecret(identity.OperatorClientName(demo.Name))
	}
	x.runTurns(30)
	x.deletePod(x.stayingVoters()[0])
	x.runTurns(30)
	return x
}

func (x *mixed) awaitThreeMembers() {
	x.t.Helper()
	wantsAuth := x.cluster().Spec.Auth != nil
	x.expectWithin(30*time.Minute, "the operator has three members", func() bool {
		return x.status().ReadyMembers == 3 && x.countServing() == 3 && (!wantsAuth || x.isSettled())
	})
	x.verify()
}

func TestOwnCertificatesAreDeletedWhileTheyStayRequired(t *testing.T) {
	t.Parallel()
	for _, tc := range [][3]string{
		{"certificates", "passwords", "all"},
		{"certificates", "passwords", "operator"},
		{"certificates", "default policy", "all"},
		{"certificates", "their passwords", "none"},
		{"their certificates", "passwords", "none"},
	} {
		t.Run(strings.Join(tc[:], ", "), func(t *testing.T) { deleteSecretsDuringSwap(t, tc[0], tc[1], tc[2]).awaitThreeMembers() })
	}
}

func TestAJoinOutlivesTheSecretsOfTheOperator(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		outside outside
		spec    func(*clusterSpec)
	}{
		"password": {outside{}, func(*clusterSpec) {}},
		"their certificates": {outside{clientScheme: "https", peerScheme: "https"}, func(s *clusterSpec) {
			protections["their certificates"](s)
			s.TLS.Peer = &v1alpha2.PeerTLS{SecretRef: secretRef("theirs-peer")}
		}},
	} {
		for _, stage := range []v1alpha2.JoinStage{v1alpha2.JoinLearn, v1alpha2.JoinVote} {
			for _, end := range []v1alpha2.JoinStage{v1alpha2.JoinOwn, v1alpha2.JoinLeave} {
				t.Run(fmt.Sprint(name, " ", stage, " ", end), func(t *testing.T) {
					t.Parallel()
					x := &mixed{history: newWithAuth(t, 1, func(w *world) {
						o := tc.outside
						o.size, o.password = 3, w.tls.rootPasswords[0]
						w.join(o, stage)
					})}
					x.change(tc.spec)
					x.syncCache()
					x.reachStage(stage)
					x.deleteOperatorSecrets()
					x.runTurns(30)
					x.setStage(end)
					x.expectWithin(time.Hour, "the end of the join", x.hasReachedStage)
					x.verify()
				})
			}
		}
	}
}
