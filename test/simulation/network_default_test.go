package simulation

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/test/features"
)

// enableDefaultPolicy is for tests that run the controller "network".
func (w *world) enableDefaultPolicy() {
	w.runsNetwork = true
	w.operator.Cluster.DefaultNetworkPolicy = true
}

func newWorldWithPolicies(t *testing.T, seed uint64) *world {
	w := newWorld(t, seed)
	w.enableDefaultPolicy()
	w.eachTurn = func() { w.runIfDue("network", demo) }
	return w
}

func (w *world) countPolicies() int {
	var all networkingv1.NetworkPolicyList
	w.must(w.store.List(w.t.Context(), &all))
	return len(all.Items)
}

func (w *world) refusePolicies() {
	w.validate = func(o client.Object) error {
		if _, isPolicy := o.(*networkingv1.NetworkPolicy); isPolicy {
			return apierrors.NewForbidden(networkingv1.Resource("networkpolicies"), o.GetName(), errors.New("exceeded quota"))
		}
		return nil
	}
}

func withoutCertificates(s *clusterSpec) {
	s.TLS.Client = &v1alpha2.ClientTLS{Auto: &v1alpha2.ClientAutoTLS{ClientAuthentication: v1alpha2.ClientAuthenticationNone}}
}

func withPassword(s *clusterSpec) {
	s.TLS = cmp.Or(s.TLS, &v1alpha2.EtcdClusterTLS{})
	withoutCertificates(s)
	s.Auth = &v1alpha2.AuthSpec{Enabled: true, RootCredentialsSecretRef: &corev1.LocalObjectReference{Name: features.RootSecret}}
}

func (w *world) awaitsPolicy() bool {
	ready := meta.FindStatusCondition(w.cluster().Status.Conditions, v1alpha2.ConditionReady)
	return ready != nil && strings.Contains(ready.Message, "exceeded quota; to start without one, set spec.exposeWithoutAuthentication")
}

func TestNoMemberOfANewClusterStartsBeforeItsNetworkPolicy(t *testing.T) {
	t.Parallel()
	for seed := range uint64(4) {
		w := newWorldWithPolicies(t, seed)
		w.eachTurn = func() {
			if len(stored[*v1alpha2.EtcdMember](w)) > 0 && w.countPolicies() == 0 {
				t.Fatal("a member exists without a NetworkPolicy")
			}
			if w.rng.IntN(50) == 0 { // its queue is long
				w.runIfDue("network", demo)
			}
		}
		if seed%2 == 0 {
			w.create(3, "")
		} else {
			w.restore(1)
		}
		if seed < 2 {
			w.refusePolicies()
			w.waitFor("the refusal is reported", w.awaitsPolicy)
			w.validate = nil
		}
		w.waitFor("the cluster is ready", w.ready)
	}
}

func TestAClusterWhosePolicyIsRefusedStartsOnceItIsExposed(t *testing.T) {
	t.Parallel()
	w := newWorldWithPolicies(t, 1)
	w.refusePolicies()
	w.create(3, "")
	w.waitFor("the refusal is reported", w.awaitsPolicy)
	w.change(func(s *v1alpha2.EtcdClusterSpec) { s.ExposeWithoutAuthentication = true })
	w.waitFor("the cluster is ready", w.ready)
}

// The status of such a cluster has no condition yet that says that a policy is missing.
func TestAClusterThatDropsItsPasswordsBeforeItsFirstStartWaitsForItsNetworkPolicy(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 1)
	w.enableDefaultPolicy()
	w.simulateTLS()
	w.restore(1)
	w.change(withPassword)
	w.runFor(time.Minute) // root's Secret is missing
	w.change(func(s *clusterSpec) { s.Auth = nil })
	w.runFor(time.Minute) // the queue of the controller "network" is long
	if len(w.members()) > 0 {
		t.Fatal("a member exists without a NetworkPolicy")
	}
	w.eachTurn = func() { w.runIfDue("network", demo) }
	w.waitFor("the cluster is ready", w.ready)
}

func TestAStandbyThatDropsItsPasswordsIsPromotedOnlyAfterItsNetworkPolicyExists(t *testing.T) {
	t.Parallel()
	r := newRandomHistory(t, 1, features.Set{features.Standby, features.TLS, features.Auth})
	r.createStandby(3)
	r.change(withPassword)
	r.within(5*time.Minute, never)
	r.deletePolicies()
	r.refusePolicies()
	r.change(func(s *clusterSpec) { s.Auth, s.Standby = nil, false })
	r.forcePromotion()
	r.expectNoPromotion("exceeded quota")
	r.validate = nil
	r.awaitSpec()
}

func TestAJoinBeginsOnlyAfterThePoliciesOfItsSpecExist(t *testing.T) {
	t.Parallel()
	w := newWorldWithPolicies(t, 1)
	w.refusePolicies()
	w.join(outside{size: 3}, v1alpha2.JoinLearn)
	w.change(func(s *clusterSpec) { s.NetworkPolicy = &v1alpha2.NetworkPolicySpec{} })
	w.runFor(time.Minute)
	if len(w.members()) > 0 {
		t.Fatal("a member exists without a NetworkPolicy")
	}
	w.awaitObstacle("exceeded quota")
	w.validate = nil
	w.reachStage(v1alpha2.JoinLearn)
}

func TestAJoinThatDropsThePoliciesOfItsSpecWaitsForTheDefaultOne(t *testing.T) {
	t.Parallel()
	w := newWorldWithPolicies(t, 1)
	w.refusePolicies()
	w.join(outside{size: 3}, v1alpha2.JoinLearn)
	w.change(func(s *clusterSpec) { s.NetworkPolicy = &v1alpha2.NetworkPolicySpec{} })
	w.awaitObstacle("exceeded quota")
	w.change(func(s *clusterSpec) { s.NetworkPolicy = nil })
	w.eachTurn = func() {}
	w.runFor(2 * progress.IdleDelay) // the queue of the controller "network" is long
	w.eachTurn = func() { w.runIfDue("network", demo) }
	w.runFor(2 * progress.IdleDelay)
	if len(w.members()) > 0 {
		t.Fatal("a member exists without a NetworkPolicy")
	}
	w.validate = nil
	w.reachStage(v1alpha2.JoinLearn)
	if w.countPolicies() != 1 {
		t.Errorf("the learner has %d NetworkPolicies, want the default one", w.countPolicies())
	}
}

// The condition NetworkPolicyReady is still that of the earlier spec.
func TestANewMemberRefusesPlaintextAsLongAsTheOthersDo(t *testing.T) {
	t.Parallel()
	w := newWorldWithPolicies(t, 1)
	w.createWithTLS(&v1alpha2.EtcdClusterTLS{Client: &v1alpha2.ClientTLS{Auto: &v1alpha2.ClientAutoTLS{}}})
	w.waitFor("the policy is deleted", func() bool { return w.countPolicies() == 0 && w.readyWithTLS() })
	w.eachTurn = func() {}
	c := w.cluster()
	meta.SetStatusCondition(&c.Status.Conditions, metav1.Condition{Type: v1alpha2.ConditionNetworkPolicyReady,
		Status: metav1.ConditionFalse, Reason: v1alpha2.ReasonPoliciesNotAllowed, ObservedGeneration: c.Generation})
	w.must(w.store.Status().Update(t.Context(), c))
	w.change(func(s *clusterSpec) { s.TLS.Client.AcceptPlaintext, s.Replicas = true, new(int32(4)) })
	w.waitFor("a fourth member exists", func() bool { return len(w.members()) == 4 })
	for _, m := range stored[*v1alpha2.EtcdMember](w) {
		if !intent.RequiresCertificates(m) {
			t.Errorf("%s admits anonymous clients without a NetworkPolicy", m.Name)
		}
	}
}

func TestARecoveryDoesNotWaitForTheNetworkPolicy(t *testing.T) {
	t.Parallel()
	w := newWorldWithPolicies(t, 1)
	runningRecorded(w)
	w.refusePolicies()
	w.deletePolicies()
	loseQuorumForGood(w)
	w.waitFor("the cluster has recovered", func() bool { return isRecovered(w) })
}

func TestAClusterOfAnEarlierOperatorGetsNoNetworkPolicy(t *testing.T) {
	t.Parallel()
	w := newWorldWithPolicies(t, 1)
	w.create(3, "")
	c := w.cluster()
	c.Status.ClusterToken = "of-an-earlier-operator"
	w.must(w.store.Status().Update(t.Context(), c))
	w.waitFor("the cluster is ready", w.ready)
	w.loseStatus()
	w.waitFor("the cluster is ready again", w.ready)
	w.runFor(2 * progress.IdleDelay)
	if w.countPolicies() > 0 || w.cluster().Status.DefaultNetworkPolicy {
		t.Error("the cluster has lost its clients in other namespaces")
	}
}

func TestTheDefaultPolicyOutlivesTheStatus(t *testing.T) {
	t.Parallel()
	w := newWorldWithPolicies(t, 1)
	runningRecorded(w)
	w.loseStatus()
	w.waitFor("the cluster is ready", w.ready)
	w.runFor(2 * progress.IdleDelay)
	if intent.ExposesWithoutAuthentication(w.cluster()) {
		t.Error("a copy of the cluster would admit everyone")
	}
	w.change(func(s *v1alpha2.EtcdClusterSpec) { s.ExposeWithoutAuthentication = true })
	w.waitFor("the policy is deleted", func() bool { return w.countPolicies() == 0 })
}

func TestARunningClusterAdmitsAnonymousClientsOnlyAfterItsNetworkPolicyExists(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct{ before, open func(*clusterSpec) }{
		"no TLS":           {open: func(s *clusterSpec) { s.TLS = nil }},
		"and more members": {open: func(s *clusterSpec) { s.TLS, s.Replicas = nil, new(int32(5)) }},
		"no certificates":  {open: withoutCertificates},
		"accept plaintext": {open: func(s *clusterSpec) { s.TLS.Client.AcceptPlaintext = true }},
		"and a new member": {open: func(s *clusterSpec) { s.TLS.Client.AcceptPlaintext, s.Replicas = true, new(int32(4)) }},
		"no passwords":     {before: withPassword, open: func(s *clusterSpec) { s.Auth.Enabled = false }},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorldWithPolicies(t, 1)
			w.createWithTLS(&v1alpha2.EtcdClusterTLS{Client: &v1alpha2.ClientTLS{Auto: &v1alpha2.ClientAutoTLS{}}})
			if tc.before != nil {
				w.must(w.store.Create(t.Context(), &corev1.Secret{
					Namespace: namespace, Name: features.RootSecret, Data: map[string][]byte{"password": []byte("a long password")},
				}))
				w.change(tc.before)
				w.runFor(2 * progress.IdleDelay)
			}
			isOpen := func() bool {
				return !w.cluster().Status.AuthEnabled && slices.ContainsFunc(stored[*v1alpha2.EtcdMember](w), func(m *v1alpha2.EtcdMember) bool {
					return m.Spec.TLS == nil || !m.Spec.TLS.ClientMTLS || m.Spec.TLS.ClientPlaintext
				})
			}
			w.waitFor("the policy is deleted", func() bool { return w.countPolicies() == 0 && w.readyWithTLS() && !isOpen() })

			w.refusePolicies()
			w.change(tc.open)
			w.runFor(2 * progress.IdleDelay)
			if isOpen() {
				t.Fatal("a member admits anonymous clients without a NetworkPolicy")
			}
			if got := w.cluster(); got.Status.ReadyMembers != *got.Spec.Replicas {
				t.Errorf("%d members are ready while the policy is refused", got.Status.ReadyMembers)
			}
			w.validate = nil
			w.waitFor("the members follow the spec", func() bool { return isOpen() && w.ready() && w.countPolicies() == 1 })
		})
	}
}
