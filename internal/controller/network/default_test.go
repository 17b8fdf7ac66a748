package network

import (
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/resource"
)

const (
	isCurrent  = v1alpha2.ReasonPoliciesCurrent
	forMembers = "podSelector: {matchLabels: {etcd-operator.cozystack.io/cluster: db}}, policyTypes: [Ingress]"
)

// newDefaultWorld has a new cluster, and an operator as the chart installs it.
func newDefaultWorld(t *testing.T, spec string, objects ...client.Object) *world {
	w := newWorld(t, objects...)
	w.AllowSpec = false
	w.setSpec(spec)
	w.changeStatus(func(st *v1alpha2.EtcdClusterStatus) { st.DefaultNetworkPolicy = true })
	return w
}

func (w *world) setSpec(spec string) {
	c := w.cluster()
	c.Spec = v1alpha2.EtcdClusterSpec{}
	kubetest.Must(w.t, yaml.UnmarshalStrict([]byte(spec), &c.Spec))
	kubetest.Must(w.t, w.kube.Update(w.t.Context(), c))
}

func (w *world) changeStatus(change func(*v1alpha2.EtcdClusterStatus)) {
	c := w.cluster()
	change(&c.Status)
	kubetest.Must(w.t, w.kube.Status().Update(w.t.Context(), c))
}

func (w *world) message() string {
	return meta.FindStatusCondition(w.cluster().Status.Conditions, v1alpha2.ConditionNetworkPolicyReady).Message
}

func policyOf(t *testing.T, spec string) *networkingv1.NetworkPolicy {
	p := &networkingv1.NetworkPolicy{Namespace: key.Namespace, Name: "theirs"}
	kubetest.Must(t, yaml.UnmarshalStrict([]byte("{"+spec+"}"), &p.Spec))
	return p
}

func TestOnlyANewClusterWithAnonymousClientsGetsTheDefaultPolicy(t *testing.T) {
	for spec, isOpen := range map[string]bool{
		`{}`:                      true,
		`tls: {peer: {auto: {}}}`: true,
		`tls: {client: {auto: {clientAuthentication: None}}}`:                       true,
		`tls: {client: {auto: {}, acceptPlaintext: true}}`:                          true,
		`tls: {client: {serverSecretRef: {name: a}}}`:                               true,
		`tls: {client: {auto: {}}}`:                                                 false,
		`exposeWithoutAuthentication: true`:                                         false,
		`{tls: {client: {auto: {}, acceptPlaintext: true}}, auth: {enabled: true}}`: false,
	} {
		if w := newDefaultWorld(t, spec); isOpen {
			w.expect(isCurrent, "db-default")
		} else {
			w.expect("", "")
		}
		earlier := newWorld(t)
		earlier.setSpec(spec)
		earlier.expect("", "")
	}
}

func TestConditionSaysWhoIsAdmittedAndAdvisesOnlyWhatIsAllowed(t *testing.T) {
	g, w := NewWithT(t), newDefaultWorld(t, `{}`)
	w.expect(isCurrent, "db-default")
	g.Expect(w.message()).To(MatchRegexp("only Pods of namespace prod, and the operator.*exposeWithoutAuthentication.*cannot tell"))
	g.Expect(w.message()).NotTo(ContainSubstring("networkPolicy.clients"))
	w.AllowSpec = true
	w.expect(isCurrent, "db-default")
	g.Expect(w.message()).To(ContainSubstring("networkPolicy.clients"))
	w.setSpec(`exposeWithoutAuthentication: true`)
	w.expect("", "")
}

func TestDefaultPolicyNeverOpensWhatAnotherPolicyDenies(t *testing.T) {
	for spec, afterwards := range map[string]string{
		`policyTypes: [Ingress, Egress]`:                                 "theirs",
		`policyTypes: [Ingress], ingress: [{from: [{podSelector: {}}]}]`: "theirs",
		forMembers: "theirs",
		forMembers + `, ingress: [{from: [{podSelector: {matchLabels: {app.kubernetes.io/instance: db}}}]}]`: "theirs",
		forMembers + `, ingress: [{ports: [{port: peer}]}]`:                                                  "theirs",
		forMembers + `, ingress: [{ports: [{port: 2379, endPort: 2381}]}]`:                                   "theirs",

		// These only add clients. Without the default policy, the members would lose their quorum.
		`policyTypes: [Ingress], ingress: [{ports: [{port: 2381}]}]`:                        "db-default theirs",
		forMembers + `, ingress: [{ports: [{port: 2379}]}]`:                                 "db-default theirs",
		forMembers + `, ingress: [{from: [{namespaceSelector: {matchLabels: {team: b}}}]}]`: "db-default theirs",
		forMembers + `, ingress: [{from: [{ipBlock: {cidr: 192.0.2.0/24}}]}]`:               "db-default theirs",
	} {
		w := newDefaultWorld(t, `{}`, policyOf(t, spec))
		w.expect(isCurrent, "theirs")
		kubetest.Must(t, w.kube.Delete(t.Context(), policyOf(t, spec)))
		w.expect(isCurrent, "db-default")
		kubetest.Must(t, w.kube.Create(t.Context(), policyOf(t, spec)))
		w.expect(isCurrent, afterwards)
		NewWithT(t).Expect(w.message()).To(ContainSubstring("(theirs)"))
	}
}

func TestPoliciesForEgressOrOtherPodsDoNotReplaceTheDefaultPolicy(t *testing.T) {
	for _, spec := range []string{`policyTypes: [Egress]`, `podSelector: {matchLabels: {app: shop}}, policyTypes: [Ingress]`} {
		w := newDefaultWorld(t, `{}`, policyOf(t, spec))
		w.expect(isCurrent, "db-default theirs")
		w.setSpec(`exposeWithoutAuthentication: true`)
		w.expect("", "theirs")
	}
}

func TestAForeignPolicyWakesTheClustersOfItsNamespace(t *testing.T) {
	g, w, p := NewWithT(t), newDefaultWorld(t, `{}`), foreign("deny", nil)
	g.Expect(w.clustersBeside(t.Context(), p)).To(ConsistOf(reconcile.Request{NamespacedName: key}))
	p.Namespace = "other"
	g.Expect(w.clustersBeside(t.Context(), p)).To(BeEmpty())
}

func TestAskingForPoliciesThatAreNotAllowedKeepsTheDefaultOne(t *testing.T) {
	w := newDefaultWorld(t, `networkPolicy: {}`)
	w.expect(v1alpha2.ReasonPoliciesNotAllowed, "db-default")
	w.AllowSpec = true
	w.expect(isCurrent, allPolicies)
	w.AllowSpec = false // the default policy would admit more than those that stay in force
	w.expect(v1alpha2.ReasonPoliciesNotAllowed, allPolicies)
}

func TestMembersAlwaysHaveAPolicyWhileTheSpecChanges(t *testing.T) {
	w := newDefaultWorld(t, `{}`)
	w.AllowSpec = true
	w.expect(isCurrent, "db-default")
	for _, step := range [][2]string{{`networkPolicy: {}`, allPolicies}, {`{}`, "db-default"}} {
		w.setSpec(step[0])
		for range 6 {
			w.run(1)
			var all networkingv1.NetworkPolicyList
			kubetest.Must(t, w.kube.List(t.Context(), &all))
			NewWithT(t).Expect(all.Items).To(ContainElement(HaveField("Name", BeElementOf("db-default", "db-members"))))
		}
		w.expect(isCurrent, step[1])
	}
}

func TestDefaultPolicyStaysUntilEveryMemberRequiresCertificates(t *testing.T) {
	m := &v1alpha2.EtcdMember{Namespace: key.Namespace, Name: "db-1", Labels: map[string]string{v1alpha2.LabelCluster: "db"}}
	pod := resource.Pod(m, resource.PodIntent{})
	pod.Labels = m.Labels
	w := newDefaultWorld(t, `{}`, m)
	w.expect(isCurrent, "db-default")
	w.setSpec(`tls: {client: {auto: {}}}`)
	w.expect(isCurrent, "db-default")
	w.changeStatus(func(st *v1alpha2.EtcdClusterStatus) {
		st.TLS = &v1alpha2.TLSStatus{Client: &v1alpha2.PlaneTLSStatus{Stage: v1alpha2.TLSMutual}}
	})
	w.expect(isCurrent, "db-default") // the member has no Pod, and would start without TLS
	kubetest.Must(t, w.kube.Create(t.Context(), pod))
	m.Spec.TLS = &v1alpha2.EtcdMemberTLS{ClientServerSecretRef: &corev1.LocalObjectReference{Name: "a"}, ClientMTLS: true}
	kubetest.Must(t, w.kube.Update(t.Context(), m))
	w.expect(isCurrent, "db-default")
	kubetest.Must(t, w.kube.Delete(t.Context(), pod))
	w.expect("", "")
	w.setSpec(`tls: {client: {auto: {}, acceptPlaintext: true}}`)
	w.expect(isCurrent, "db-default")
}

func TestDefaultPolicyStaysUntilAuthenticationIsOn(t *testing.T) {
	w := newDefaultWorld(t, `{}`)
	w.expect(isCurrent, "db-default")
	w.setSpec(`{tls: {client: {auto: {clientAuthentication: None}}}, auth: {enabled: true}}`)
	w.expect(isCurrent, "db-default")
	w.changeStatus(func(st *v1alpha2.EtcdClusterStatus) { st.AuthEnabled = true })
	w.expect(isCurrent, "db-default") // that may be of an earlier spec
	w.changeStatus(func(st *v1alpha2.EtcdClusterStatus) {
		st.Conditions = append(st.Conditions, metav1.Condition{Type: v1alpha2.ConditionAuthReady, Status: metav1.ConditionTrue})
	})
	w.expect("", "")
}
