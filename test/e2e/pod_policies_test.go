//go:build e2e

package e2e

import (
	"context"
	"strings"
	"testing"

	"github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	nodev1 "k8s.io/api/node/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/test/e2e/manual"
)

// applyPodPolicy applies the manual's policy, with etcd's gateway as the sidecar. Cluster-scoped objects get the name of the namespace.
func (c *cluster) applyPodPolicy() {
	c.t.Helper()
	section, err := manual.Find("pods.md#add-a-sidecar-and-a-runtime-class")
	c.Expect(err).NotTo(gomega.HaveOccurred())
	manifests := strings.NewReplacer(
		"etcd-pods", c.namespace, "sandbox", c.namespace, "registry.example/sidecar:1.0", sidecarImage,
		`"/sidecar"`, `"/usr/local/bin/etcd", "gateway", "start", "--endpoints=127.0.0.1:2379", "--listen-addr=127.0.0.1:23790"`,
	).Replace(section.Manifests[0])
	objects := []client.Object{&nodev1.RuntimeClass{Name: c.namespace, Handler: "runc"}}
	for text := range strings.SplitSeq(manifests, "\n---\n") {
		o := &unstructured.Unstructured{}
		c.Expect(yaml.Unmarshal([]byte(text), &o.Object)).To(gomega.Succeed())
		objects = append(objects, o)
	}
	for _, o := range objects {
		c.Expect(testbed.Create(c.ctx, o)).To(gomega.Succeed())
		c.t.Cleanup(func() { c.Expect(testbed.Delete(context.Background(), o)).To(gomega.Succeed()) })
	}
	_, err = testbed.Kubectl(c.t, "label", "namespace", c.namespace, c.namespace+"=custom")
	c.Expect(err).NotTo(gomega.HaveOccurred())
	c.await("the policy is active", func() {
		pod := &corev1.Pod{Namespace: c.namespace, Name: "probe", Labels: map[string]string{"app.kubernetes.io/managed-by": "etcd-operator"}}
		pod.Spec.Containers = []corev1.Container{{Name: "probe", Image: sidecarImage, SecurityContext: &corev1.SecurityContext{
			AllowPrivilegeEscalation: new(false), Capabilities: &corev1.Capabilities{Drop: []corev1.Capability{"ALL"}},
			RunAsNonRoot: new(true), SeccompProfile: &corev1.SeccompProfile{Type: corev1.SeccompProfileTypeRuntimeDefault},
		}}}
		c.Expect(testbed.Create(c.ctx, pod, client.DryRunAll)).To(gomega.Succeed())
		c.Expect(pod.Spec.RuntimeClassName).NotTo(gomega.BeNil())
	})
}

func TestClusterRunsWithAServiceAccountAndThePolicyOfTheManual(t *testing.T) {
	parallel(t, 3)
	tenant := &cluster{Gomega: gomega.NewWithT(t), t: t, ctx: t.Context(), namespace: testbed.Namespace(t), name: "main"}
	tenant.applyPodPolicy()
	for _, name := range []string{"first", "second"} {
		account := &corev1.ServiceAccount{Namespace: tenant.namespace, Name: name}
		tenant.Expect(testbed.Create(tenant.ctx, account)).To(gomega.Succeed())
	}
	runAs := func(name string) option { return func(o *v1alpha2.EtcdCluster) { o.Spec.ServiceAccountName = name } }
	runsAs := func(name string) gomega.OmegaMatcher {
		return gomega.And(gomega.HaveField("Spec.ServiceAccountName", name), gomega.HaveField("Spec.RuntimeClassName", &tenant.namespace))
	}
	withSidecar := gomega.HaveField("Spec.Containers", gomega.HaveLen(2))
	c := newClusterIn(t, tenant.namespace, "main", replicas(3), runAs("first"))
	c.awaitReady(3)
	c.Expect(c.pods()).To(gomega.HaveEach(gomega.And(runsAs("first"), withSidecar)))
	pods := c.podUIDs()

	c.change(runAs("missing"))
	refused := c.awaitCondition(v1alpha2.ConditionReady, "False RehearsalFailed")
	c.Expect(condition(refused, v1alpha2.ConditionReady)).To(gomega.ContainSubstring(`serviceaccount "missing" not found`))
	store := c.newBucket()
	c.writeStoreSecret(store, nil)
	c.createSnapshot("now", store.Location("db", false), nil)
	c.awaitComplete("now")
	var agents corev1.PodList
	ofSnapshot := client.MatchingLabels{v1alpha2.LabelSnapshot: "now"}
	c.Expect(testbed.List(c.ctx, &agents, client.InNamespace(c.namespace), ofSnapshot)).To(gomega.Succeed())
	c.Expect(agents.Items).To(gomega.HaveEach(runsAs("first")))

	c.change(func(o *v1alpha2.EtcdCluster) { o.Spec.Storage.VolumeAttributesClassName = "fast" })
	c.await("the PVCs request the class", func() {
		c.Expect(c.claims()).To(gomega.HaveEach(gomega.HaveField("Spec.VolumeAttributesClassName", new("fast"))))
	})
	c.Expect(c.podUIDs()).To(gomega.Equal(pods))

	c.change(runAs("second"))
	c.awaitReady(3)
	c.Expect(c.pods()).To(gomega.HaveEach(gomega.And(runsAs("second"), withSidecar)))
}
