package integration_test

import (
	"fmt"
	"testing"

	. "github.com/onsi/gomega"
	networkingv1 "k8s.io/api/networking/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/resource"
)

func TestNetworkPolicyRefusesUnclearPeers(t *testing.T) {
	ns := newNamespace(t)
	for peer, want := range map[string]string{
		`{}`:                                 "set either cidr, or at least one of",
		`{cidr: 192.0.2.0/24, namespace: a}`: "set either cidr, or at least one of",
		`{namespace: a, namespaceLabels: {a: b}}`: "not both",
		`{podLabels: {}}`:                         "at least 1 properties",
		`{namespaceLabels: {}}`:                   "at least 1 properties",
		`{namespace: ""}`:                         "should match",
		`{cidr: 192.0.2.1}`:                       "should match",
	} {
		expectRefusal(t, kube.Create(t.Context(), object(t, "EtcdCluster", ns, "demo", "{networkPolicy: {clients: ["+peer+"]}}")), want)
	}
}

// If the API server changed a policy, the operator would write it again and again.
func TestNetworkPolicyIsStoredAsItWasBuilt(t *testing.T) {
	g, c := NewWithT(t), &v1alpha2.EtcdCluster{}
	o := object(t, "EtcdCluster", newNamespace(t), "demo", `{networkPolicy: {clients: [],
  metrics: [{namespace: "*"}, {namespaceLabels: {a: b}, podLabels: {c: d}}, {cidr: "::/0"}, {cidr: 192.0.2.0/24}]}}`)
	create(t, o)
	g.Expect(kube.Get(t.Context(), client.ObjectKeyFromObject(o), c)).To(Succeed())
	g.Expect(kube.Delete(t.Context(), o)).To(Succeed())
	g.Expect(c.DeepCopy().Spec.NetworkPolicy.Clients).NotTo(BeNil(), "an empty list is not the default")
	operator := v1alpha2.NetworkPeer{Namespace: operatorNamespace}
	for _, want := range append(resource.NetworkPolicies(c, operator), resource.DefaultPolicy(c, operator)) {
		create(t, want.DeepCopy())
		stored := &networkingv1.NetworkPolicy{}
		g.Expect(kube.Get(t.Context(), client.ObjectKeyFromObject(want), stored)).To(Succeed())
		g.Expect(resource.IsCurrent(want, stored)).To(BeTrue(), "%+v", stored)
	}
}

func TestAClusterWithAnonymousClientsGetsNoNewAddressOutsideKubernetes(t *testing.T) {
	const refusal, password = "exposeWithoutAuthentication: true", "auth: {enabled: true, rootCredentialsSecretRef: {name: root}}"
	ns := newNamespace(t)
	for spec, isRefused := range map[string]bool{
		`replicas: 3`:       true,
		`networkPolicy: {}`: true,
		`tls: {client: {auto: {clientAuthentication: None}}}`:                                            true,
		`tls: {client: {auto: {}, acceptPlaintext: true}}`:                                               true,
		`tls: {client: {serverSecretRef: {name: a}}}`:                                                    true,
		`tls: {client: {certManager: {serverIssuerRef: {name: a}}}}`:                                     true,
		`tls: {client: {auto: {}}}`:                                                                      false,
		`tls: {client: {serverSecretRef: {name: a}, operatorClientSecretRef: {name: b}}}`:                false,
		`tls: {client: {certManager: {serverIssuerRef: {name: a}, operatorClientIssuerRef: {name: a}}}}`: false,
		`tls: {client: {serverSecretRef: {name: a}}}, ` + password:                                       false,
		`exposeWithoutAuthentication: true`:                                                              false,
	} {
		for _, kind := range []string{"LoadBalancer", "NodePort"} {
			err := kube.Create(t.Context(), object(t, "EtcdCluster", ns, "demo", "{"+spec+", clientService: {type: "+kind+"}}"), client.DryRunAll)
			if isRefused {
				expectRefusal(t, err, refusal)
			} else if err != nil {
				t.Errorf("%s with %s: %v", kind, spec, err)
			}
		}
	}
	for i, edit := range [][2]string{
		{`{}`, `clientService: {type: NodePort}`},
		{`{tls: {client: {auto: {}}}, clientService: {type: NodePort}}`, `tls: {client: {acceptPlaintext: true}}`},
		{`{exposeWithoutAuthentication: true, clientService: {type: NodePort}}`, `exposeWithoutAuthentication: null`},
	} {
		o := object(t, "EtcdCluster", ns, fmt.Sprint("edited-", i), edit[0])
		create(t, o)
		expectRefusal(t, change(t, o, edit[1]), refusal)
	}
}

// checkDefaultPolicy is for an operator with the permissions and settings of the chart's defaults.
func checkDefaultPolicy(t *testing.T) {
	g, ns := NewWithT(t), newNamespace(t)
	policies := func(g Gomega) (names []string) {
		var all networkingv1.NetworkPolicyList
		g.Expect(kube.List(t.Context(), &all, client.InNamespace(ns))).To(Succeed())
		for _, p := range all.Items {
			names = append(names, p.Name)
		}
		return names
	}
	o := object(t, "EtcdCluster", ns, "demo", `{networkPolicy: {}}`)
	create(t, o)
	g.Eventually(func(g Gomega) {
		var members v1alpha2.EtcdMemberList
		g.Expect(kube.List(t.Context(), &members, client.InNamespace(ns))).To(Succeed())
		g.Expect(members.Items).NotTo(BeEmpty())
	}, patience).Should(Succeed())
	g.Expect(policies(g)).To(ConsistOf("demo-default"), "the policy comes before the first member")
	c := &v1alpha2.EtcdCluster{}
	g.Expect(kube.Get(t.Context(), client.ObjectKeyFromObject(o), c)).To(Succeed())
	g.Expect(meta.FindStatusCondition(c.Status.Conditions, v1alpha2.ConditionNetworkPolicyReady)).To(
		HaveField("Reason", v1alpha2.ReasonPoliciesNotAllowed))

	deny := &networkingv1.NetworkPolicy{Namespace: ns, Name: "deny"}
	create(t, deny)
	g.Eventually(policies, patience).Should(ConsistOf("deny"))
	g.Expect(kube.Delete(t.Context(), deny)).To(Succeed())
	g.Eventually(policies, patience).Should(ConsistOf("demo-default"))
}
