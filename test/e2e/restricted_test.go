//go:build e2e

package e2e

import (
	"context"
	"slices"
	"testing"

	"github.com/onsi/gomega"
	admissionv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
)

// addSidecar is a mutation that adds a container to every Pod, as service meshes do. The container never ends.
var addSidecar = `object.spec.containers.exists(c, c.name == "mesh") ? [] : [JSONPatch{op: "add", path: "/spec/containers/-",
	value: Object.spec.containers{
		name: "mesh",
		image: "` + sidecarImage + `",
		command: ["/usr/local/bin/etcd", "gateway", "start", "--endpoints=127.0.0.1:2379", "--listen-addr=127.0.0.1:23790"],
		resources: Object.spec.containers.resources{
			requests: {"cpu": "5m", "memory": "16Mi"}, limits: {"cpu": "100m", "memory": "128Mi"}
		},
		securityContext: Object.spec.containers.securityContext{
			allowPrivilegeEscalation: false,
			capabilities: Object.spec.containers.securityContext.capabilities{drop: ["ALL"]}
		}
	}
}]`

var sidecarImage = bed.EtcdImage(etcdVersion)

// injectSidecar adds a container to every new Pod of the namespace until the test ends.
func (c *cluster) injectSidecar() {
	c.t.Helper()
	fail, all := admissionv1.Fail, admissionv1.NamespacedScope
	policy := &admissionv1.MutatingAdmissionPolicy{
		Name: "mesh-" + c.namespace,
		Spec: admissionv1.MutatingAdmissionPolicySpec{
			FailurePolicy:      &fail,
			ReinvocationPolicy: admissionv1.NeverReinvocationPolicy,
			MatchConstraints: &admissionv1.MatchResources{
				NamespaceSelector: &metav1.LabelSelector{MatchLabels: map[string]string{corev1.LabelMetadataName: c.namespace}},
				ResourceRules: []admissionv1.NamedRuleWithOperations{{
					Operations: []admissionv1.OperationType{admissionv1.Create},
					APIGroups:  []string{""}, APIVersions: []string{"v1"}, Resources: []string{"pods"}, Scope: &all}},
			},
			Mutations: []admissionv1.Mutation{{
				PatchType: admissionv1.PatchTypeJSONPatch, JSONPatch: &admissionv1.JSONPatch{Expression: addSidecar},
			}},
		},
	}
	binding := &admissionv1.MutatingAdmissionPolicyBinding{
		Name: policy.Name, Spec: admissionv1.MutatingAdmissionPolicyBindingSpec{PolicyName: policy.Name},
	}
	for _, o := range []client.Object{policy, binding} {
		c.Expect(testbed.Create(c.ctx, o)).To(gomega.Succeed())
		c.t.Cleanup(func() {
			if err := testbed.Delete(context.Background(), o); err != nil {
				c.t.Errorf("delete %s: %v", o.GetName(), err)
			}
		})
	}
	c.await("new Pods get the container", func() {
		pod := &corev1.Pod{Namespace: c.namespace, Name: "probe"}
		pod.Spec.SecurityContext = &corev1.PodSecurityContext{
			RunAsNonRoot: new(true), RunAsUser: new(int64(1000)),
			SeccompProfile: &corev1.SeccompProfile{Type: corev1.SeccompProfileTypeRuntimeDefault},
		}
		pod.Spec.Containers = []corev1.Container{{Name: "probe", Image: sidecarImage, SecurityContext: &corev1.SecurityContext{
			AllowPrivilegeEscalation: new(false), Capabilities: &corev1.Capabilities{Drop: []corev1.Capability{"ALL"}},
		}}}
		c.Expect(testbed.Create(c.ctx, pod, client.DryRunAll)).To(gomega.Succeed())
		c.Expect(hasSidecar(pod)).To(gomega.BeTrue())
	})
}

func hasSidecar(p *corev1.Pod) bool {
	return slices.ContainsFunc(p.Spec.Containers, func(c corev1.Container) bool { return c.Name == "mesh" })
}

// limitContainers gives containers without limits very small ones.
func (c *cluster) limitContainers() {
	c.t.Helper()
	c.Expect(testbed.Create(c.ctx, &corev1.LimitRange{
		Namespace: c.namespace, Name: "tenant",
		Spec: corev1.LimitRangeSpec{Limits: []corev1.LimitRangeItem{{
			Type:    corev1.LimitTypeContainer,
			Default: corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("50m"), corev1.ResourceMemory: resource.MustParse("64Mi")},
		}}},
	})).To(gomega.Succeed())
}

// taintNodes taints every node until the test ends.
func taintNodes(t *testing.T, key string) {
	t.Helper()
	if _, err := testbed.Kubectl(t, "taint", "nodes", "--all", key+"=etcd:NoSchedule"); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if _, err := testbed.Kubectl(t, "taint", "nodes", "--all", key+"-"); err != nil {
			t.Error(err)
		}
	})
}

// TestClusterLivesInARestrictedNamespace creates, saves, heals, upgrades and restores a cluster in the namespace of a tenant, which
// has a quota on requests and limits, a LimitRange, the Pod security standard "restricted", and a policy that adds a container to
// every Pod. All nodes have a taint, so the test is not parallel.
func TestClusterLivesInARestrictedNamespace(t *testing.T) {
	const taint = "e2e.test/dedicated"
	tenant := &cluster{Gomega: gomega.NewWithT(t), t: t, ctx: t.Context(), namespace: testbed.Namespace(t), name: "main"}
	tenant.setQuota(corev1.ResourceList{
		corev1.ResourceRequestsCPU: resource.MustParse("2"), corev1.ResourceRequestsMemory: resource.MustParse("4Gi"),
		corev1.ResourceLimitsCPU: resource.MustParse("8"), corev1.ResourceLimitsMemory: resource.MustParse("8Gi"),
	})
	tenant.limitContainers()
	tenant.injectSidecar()
	taintNodes(t, taint)
	suited := func(o *v1alpha2.EtcdCluster) {
		o.Spec.Resources.Limits = corev1.ResourceList{
			corev1.ResourceCPU: resource.MustParse("500m"), corev1.ResourceMemory: resource.MustParse("256Mi"),
		}
		o.Spec.Tolerations = []corev1.Toleration{{Key: taint, Operator: corev1.TolerationOpExists}}
	}

	c := newClusterIn(t, tenant.namespace, "main", replicas(3), suited)
	c.awaitReady(3)
	w := &busyCluster{c, c.startLoad()}
	for _, p := range w.pods() {
		w.Expect(hasSidecar(&p)).To(gomega.BeTrue(), p.Name)
	}
	w.put("saved", "yes")
	store := w.newBucket()
	w.writeStoreSecret(store, nil)
	w.createSnapshot("now", store.Location("db", false), nil)
	w.awaitComplete("now")
	w.verifySnapshot("now", "Verified")

	lost := follower(w.cluster)
	w.expectReplacement(lost, v1alpha2.FailureDataLost, func() { w.harmVolume(lost, bed.Wipe) })
	w.changeVersion("3.7.5")
	w.stopAndVerify(w.load)

	restored := newClusterIn(t, tenant.namespace, "copy", replicas(1), suited, restoredFromSnapshot("now"))
	restored.awaitReady(1)
	restored.Expect(restored.value("saved")).To(gomega.Equal("yes"))
}
