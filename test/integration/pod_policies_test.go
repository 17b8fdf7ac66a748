package integration_test

import (
	"context"
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	nodev1 "k8s.io/api/node/v1"
	apiresource "k8s.io/apimachinery/pkg/api/resource"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/test/e2e/manual"
)

// namespaceWithPolicy creates the policy under a heading of the manual, and a restricted namespace with the label that selects it.
func namespaceWithPolicy(t *testing.T, heading, label, value string) string {
	t.Helper()
	if isKubernetesBefore(t, 36) {
		t.Skip("MutatingAdmissionPolicy needs Kubernetes 1.36")
	}
	g := NewWithT(t)
	section, err := manual.Find("pods.md#" + heading)
	g.Expect(err).NotTo(HaveOccurred())
	objects, err := decode([]byte(section.Manifests[0]))
	g.Expect(err).NotTo(HaveOccurred())
	for _, o := range objects {
		createUntilTestEnds(t, o)
	}
	namespace := &corev1.Namespace{
		GenerateName: "test-", Labels: map[string]string{label: value, "pod-security.kubernetes.io/enforce": "restricted"},
	}
	create(t, namespace)
	return namespace.Name
}

func createUntilTestEnds(t *testing.T, o client.Object) {
	t.Helper()
	g := NewWithT(t)
	g.Expect(kube.Create(t.Context(), o, client.FieldValidation("Strict"))).To(Succeed())
	t.Cleanup(func() { g.Expect(kube.Delete(context.Background(), o)).To(Succeed()) })
}

func TestPolicyOfTheManualAddsASidecarAndARuntimeClass(t *testing.T) {
	c := storedCluster(t, namespaceWithPolicy(t, "add-a-sidecar-and-a-runtime-class", "etcd-pods", "custom"), `{version: 3.6.16}`)
	createUntilTestEnds(t, &nodev1.RuntimeClass{
		Name: "sandbox", Handler: "sandbox",
		Overhead: &nodev1.Overhead{PodFixed: corev1.ResourceList{corev1.ResourceMemory: apiresource.MustParse("64Mi")}},
	})
	m := resource.Member(c, resource.MemberIntent{Ordinal: 1})
	m.UID = "member"
	NewWithT(t).Eventually(func(g Gomega) {
		member := resource.Pod(m, resource.PodIntent{OperatorImage: "operator", EtcdRepository: "etcd"})
		check := resource.StartupCheck(c, resource.StartupCheckIntent{OperatorImage: "operator", EtcdRepository: "etcd"})
		foreign := member.DeepCopy()
		foreign.Labels = nil
		for _, pod := range []*corev1.Pod{member, check, foreign} {
			g.Expect(kube.Create(t.Context(), pod, client.DryRunAll)).To(Succeed())
		}
		g.Expect(member.Spec.Containers).To(HaveExactElements(HaveField("Name", "etcd"), HaveField("Name", "sidecar")))
		g.Expect(member.Spec.Overhead).To(HaveKey(corev1.ResourceMemory))
		g.Expect(check.Spec.Containers).To(HaveLen(1))
		g.Expect(check.Spec.RuntimeClassName).To(HaveValue(Equal("sandbox")))
		g.Expect(foreign.Spec.RuntimeClassName).To(BeNil())
	}, patience, "100ms").Should(Succeed())
}

func TestPolicyOfTheManualSetsDefaultsForAFleet(t *testing.T) {
	namespace := namespaceWithPolicy(t, "set-defaults-for-a-fleet", "etcd-defaults", "production")
	for _, c := range []struct{ spec, class, priority string }{
		{`{}`, "fast", "etcd"},
		{`{storage: {storageClassName: own}, priorityClassName: low}`, "own", "low"},
	} {
		NewWithT(t).Eventually(func(g Gomega) {
			o := object(t, "EtcdCluster", namespace, "demo", c.spec)
			g.Expect(kube.Create(t.Context(), o, client.DryRunAll)).To(Succeed())
			g.Expect(o.Object["spec"]).To(HaveKeyWithValue("storage", HaveKeyWithValue("storageClassName", c.class)))
			g.Expect(o.Object["spec"]).To(HaveKeyWithValue("priorityClassName", c.priority))
		}, patience, "100ms").Should(Succeed())
	}
}
