package network

import (
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/kubetest/firewall"
)

var stranger = corev1.Pod{Namespace: "elsewhere", Status: corev1.PodStatus{PodIP: "192.0.2.1"}}

func (w *world) policies() []networkingv1.NetworkPolicy {
	var list networkingv1.NetworkPolicyList
	kubetest.Must(w.t, w.kube.List(w.t.Context(), &list))
	return list.Items
}

// deleteCluster also does the work of the garbage collector for policies.
func (w *world) deleteCluster() {
	kubetest.Must(w.t, w.kube.Delete(w.t.Context(), w.cluster()))
	for _, p := range w.policies() {
		if len(p.OwnerReferences) > 0 {
			kubetest.Must(w.t, w.kube.Delete(w.t.Context(), &p))
		}
	}
}

// expectClosed verifies after each of several reconciles that no Pod of another namespace reaches a member.
func (w *world) expectClosed(member *corev1.Pod) {
	w.t.Helper()
	for range 14 {
		if (firewall.Network{Policies: w.policies(), Pods: []corev1.Pod{*member, stranger}}).Allows(&stranger, member, identity.ClientPort) {
			w.t.Fatalf("a stranger reaches the member, with %v", w.policies())
		}
		w.run(1)
	}
}

func TestPoliciesStayUntilTheLastPodOfADeletedClusterIsGone(t *testing.T) {
	const none = "none"
	for _, spec := range []string{`{}`, `networkPolicy: {}`} {
		for next, remaining := range map[string]int{
			none: 0, `{}`: 1, `networkPolicy: {}`: 3, `tls: {client: {auto: {}}}`: 0, `exposeWithoutAuthentication: true`: 0,
		} {
			t.Run(spec+", then "+next, func(t *testing.T) {
				member := &corev1.Pod{Namespace: key.Namespace, Name: "db-1", Labels: identity.Labels("db", "uid", identity.ComponentMember)}
				member.Status.PodIP = "192.0.2.2"
				w := newDefaultWorld(t, spec, member)
				w.AllowSpec = true
				w.run(8)
				w.deleteCluster()
				if next != none {
					c := &v1alpha2.EtcdCluster{Namespace: key.Namespace, Name: key.Name, UID: "next"}
					kubetest.Must(t, yaml.UnmarshalStrict([]byte(next), &c.Spec))
					kubetest.Must(t, w.kube.Create(t.Context(), c))
					w.changeStatus(func(st *v1alpha2.EtcdClusterStatus) { st.DefaultNetworkPolicy = true })
				}
				w.expectClosed(member)

				kubetest.Must(t, w.kube.Delete(t.Context(), member))
				w.run(8)
				g := NewWithT(t)
				g.Expect(w.policies()).To(HaveLen(remaining))
				for _, p := range w.policies() {
					g.Expect(clusterUIDOf(&p)).To(BeEquivalentTo("next"))
				}
			})
		}
	}
}

func TestAStoredPolicyLosesItsOwner(t *testing.T) {
	w := newDefaultWorld(t, `{}`)
	w.expect(isCurrent, "db-default")
	stored := w.policies()[0]
	stored.OwnerReferences = identity.ClusterOwner(w.cluster())
	kubetest.Must(t, w.kube.Update(t.Context(), &stored))
	w.expect(isCurrent, "db-default")
	NewWithT(t).Expect(w.policies()[0].OwnerReferences).To(BeEmpty())
}

func TestARestartedOperatorDeletesOnlyThePoliciesThatADeletedClusterHasLeft(t *testing.T) {
	left, theirs := foreign("db-default", nil), foreign("db-shop", nil)
	left.Labels = identity.Labels("db", "uid", identity.ComponentCluster)
	theirs.Labels = left.Labels
	w := newWorld(t, left, theirs)
	w.deleteCluster()
	w.clustersBeside(t.Context(), left) // as the informer does at its start
	w.run(3)
	NewWithT(t).Expect(w.policies()).To(ConsistOf(HaveField("Name", "db-shop")))
}

func memberPod(uid types.UID) *corev1.Pod {
	pod := &corev1.Pod{Namespace: key.Namespace, Name: "db-" + string(uid), Labels: identity.Labels("db", uid, identity.ComponentMember)}
	pod.Status.PodIP = "192.0.2.2"
	return pod
}

// recreate deletes the cluster, and creates another one of its name before the controller runs.
func (w *world) recreate(spec string) {
	w.deleteCluster()
	kubetest.Must(w.t, w.kube.Create(w.t.Context(), &v1alpha2.EtcdCluster{Namespace: key.Namespace, Name: key.Name, UID: "next"}))
	w.setSpec(spec)
	w.changeStatus(func(st *v1alpha2.EtcdClusterStatus) { st.DefaultNetworkPolicy = true })
}

const openWithTLS = `{tls: {client: {auto: {}}}, networkPolicy: {clients: [{namespace: "*"}]}}`

func TestThePoliciesOfANewClusterDoNotOpenTheMembersOfADeletedOne(t *testing.T) {
	for _, spec := range []string{`{}`, `networkPolicy: {}`} {
		old, next := memberPod("uid"), memberPod("next")
		w := newDefaultWorld(t, spec, old)
		w.AllowSpec = true
		w.run(8)
		w.recreate(openWithTLS)
		w.expectClosed(old)
		if !(firewall.Network{Policies: w.policies(), Pods: []corev1.Pod{*next, stranger}}).Allows(&stranger, next, identity.ClientPort) {
			t.Error("the new cluster does not admit its clients")
		}
	}
}

func TestANewClusterDoesNotInheritThePoliciesOfADeletedOne(t *testing.T) {
	for name, tc := range map[string]struct {
		next, reason, policies string
		allowsSpec             bool
		beside                 []client.Object
	}{
		"spec.networkPolicy is no longer allowed": {next: `{}`, reason: isCurrent, policies: "db-default"},
		"and the new cluster asks for it":         {next: `networkPolicy: {}`, reason: v1alpha2.ReasonPoliciesNotAllowed, policies: "db-default"},
		"and the new cluster needs no policy":     {next: `tls: {client: {auto: {}}}`},
		"another policy isolates the members": {
			next: `{}`, reason: isCurrent, policies: "deny", allowsSpec: true, beside: []client.Object{foreign("deny", nil)},
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newDefaultWorld(t, openWithTLS, tc.beside...)
			w.AllowSpec = true
			w.run(8)
			w.AllowSpec = tc.allowsSpec
			w.recreate(tc.next)
			w.expect(tc.reason, tc.policies)
		})
	}
}

func TestTheDefaultPolicyOfADeletedClusterDoesNotOpenWhatAnotherPolicyDenies(t *testing.T) {
	w := newDefaultWorld(t, `{}`)
	w.run(8)
	kubetest.Must(t, w.kube.Create(t.Context(), policyOf(t, forMembers+", ingress: [{ports: [{port: 2379}], from: [{podSelector: {}}]}]")))
	w.recreate(`{}`)
	w.expect(isCurrent, "theirs")
}

func TestRestoredPoliciesStayInForceIfTheOperatorMayNotReplaceThem(t *testing.T) {
	w := newWorld(t)
	w.run(8)
	w.AllowSpec = false
	w.recreate(`networkPolicy: {}`)
	c := w.cluster()
	identity.RecordUID(c, "uid")
	kubetest.Must(t, w.kube.Update(t.Context(), c))
	w.expect(v1alpha2.ReasonPoliciesNotAllowed, allPolicies)
}

func TestAPolicyThatAnotherShardHasJustTakenOverIsNotDeleted(t *testing.T) {
	w := newWorld(t)
	w.run(8)
	w.deleteCluster()
	w.Client = kubetest.Intercept(w.kube, func(r kubetest.Request, send func() error) error {
		if r.IsWrite {
			for _, p := range w.policies() {
				p.Labels[v1alpha2.LabelClusterUID] = "next"
				kubetest.Must(t, w.kube.Update(t.Context(), &p))
			}
		}
		return send()
	})
	_, err := w.Reconcile(t.Context(), reconcile.Request{NamespacedName: key})
	NewWithT(t).Expect(w.policies()).To(HaveLen(3), "%v", err)
}
