package integration_test

import (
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
	for _, want := range resource.NetworkPolicies(c, v1alpha2.NetworkPeer{Namespace: operatorNamespace}) {
		create(t, want.DeepCopy())
		stored := &networkingv1.NetworkPolicy{}
		g.Expect(kube.Get(t.Context(), client.ObjectKeyFromObject(want), stored)).To(Succeed())
		g.Expect(resource.IsCurrent(want, stored)).To(BeTrue(), "%+v", stored)
	}
}

func TestNetworkPolicyPermissionsComeWithTheChartValue(t *testing.T) {
	ns := newNamespace(t)
	installRelease(t, "--name-template", "policies", "--set", "crds.enabled=false", "--set", "watchNamespaces={"+ns+"}",
		"--set", "networkPolicy.forClusters=true")
	awaitPermissions(t, "policies", ns)
	NewWithT(t).Expect(permissionsIn(t, "policies", ns)).To(
		ContainElement("networking.k8s.io/networkpolicies: list watch create update delete"))
}

// checkMissingPolicyPermission is for an operator that has to manage NetworkPolicies, but has the role of an earlier version.
func checkMissingPolicyPermission(t *testing.T) {
	o := object(t, "EtcdCluster", newNamespace(t), "demo", `{networkPolicy: {}}`)
	create(t, o)
	NewWithT(t).Eventually(func(g Gomega) {
		c := &v1alpha2.EtcdCluster{}
		g.Expect(kube.Get(t.Context(), client.ObjectKeyFromObject(o), c)).To(Succeed())
		condition := meta.FindStatusCondition(c.Status.Conditions, v1alpha2.ConditionNetworkPolicyReady)
		g.Expect(condition).To(HaveValue(HaveField("Reason", v1alpha2.ReasonPolicyRefused)))
	}, patience).Should(Succeed())
}
