//go:build e2e

package e2e

import (
	"strings"
	"testing"

	"github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

func TestNewClusterServesAndReportsReady(t *testing.T) {
	parallel(t, 3)
	// The shortest valid spec: everything else has defaults.
	c := newCluster(t, func(o *v1alpha2.EtcdCluster) {
		o.Spec = v1alpha2.EtcdClusterSpec{Version: etcdVersion}
	})
	_, err := testbed.Kubectl(t, "wait", "--for=condition=Ready", "etcdcluster/"+c.name, "-n", c.namespace, "--timeout="+waitLimit.String())
	c.Expect(err).NotTo(gomega.HaveOccurred())

	c.await("status reports that everything is as desired", func() {
		o := c.get()
		c.Expect(*o.Spec.Replicas).To(gomega.BeEquivalentTo(3))
		c.Expect(o.Status.ReadyMembers).To(gomega.BeEquivalentTo(3))
		c.Expect(condition(o, v1alpha2.ConditionAvailable)).To(gomega.HavePrefix("True QuorumHealthy"))
		c.Expect(condition(o, v1alpha2.ConditionReconciling)).To(gomega.BeEmpty())
		c.Expect(condition(o, v1alpha2.ConditionStalled)).To(gomega.BeEmpty())
		c.Expect(condition(o, v1alpha2.ConditionQuotaNearVolumeSize)).To(gomega.BeEmpty())

		out, err := testbed.Kubectl(t, "get", "etcdcluster", c.name, "--namespace="+c.namespace)
		c.Expect(err).NotTo(gomega.HaveOccurred())
		lines := strings.Split(strings.TrimSpace(out), "\n")
		c.Expect(strings.Fields(lines[0])).To(gomega.Equal([]string{"NAME", "VERSION", "REPLICAS", "READY", "AVAILABLE", "STATUS", "AGE"}))
		c.Expect(lines[1]).To(gomega.MatchRegexp(`^main +3\.6\.16 +3 +3 +True +AsDesired +\d`))
	})

	// Clients can use the Service, as hosted control planes do.
	c.put("hello", "world")
	c.Expect(c.value("hello")).To(gomega.Equal("world"))
	c.await("the client Service has the addresses of the three voters", func() {
		c.Expect(c.serviceAddresses()).To(gomega.ConsistOf(c.podAddresses()))
	})
	for _, p := range c.pods() {
		c.Expect(p.Labels).To(gomega.HaveKeyWithValue(v1alpha2.LabelRole, v1alpha2.RoleVoter))
		c.Expect(p.Name).To(gomega.MatchRegexp(`^main-[a-z0-9]{5}$`))
	}
}

func (c *cluster) podAddresses() (all []string) {
	c.t.Helper()
	for _, p := range c.pods() {
		all = append(all, p.Status.PodIP)
	}
	return all
}

// serviceAddresses returns the ready addresses of the client Service.
func (c *cluster) serviceAddresses() (all []string) {
	var slices discoveryv1.EndpointSliceList
	c.Expect(testbed.List(c.ctx, &slices, client.InNamespace(c.namespace),
		client.MatchingLabels{discoveryv1.LabelServiceName: c.name + "-client"})).To(gomega.Succeed())
	for _, s := range slices.Items {
		for _, e := range s.Endpoints {
			if e.Conditions.Ready != nil && *e.Conditions.Ready {
				all = append(all, e.Addresses...)
			}
		}
	}
	return all
}

// TestClusterStartsAfterItsSpecIsCorrected corrects two mistakes in the spec of a new cluster: first no node has enough
// processors, then the image does not exist.
func TestClusterStartsAfterItsSpecIsCorrected(t *testing.T) {
	parallel(t, 3)
	processors := func(n string) option {
		return func(o *v1alpha2.EtcdCluster) {
			o.Spec.Resources.Requests = corev1.ResourceList{corev1.ResourceCPU: resource.MustParse(n)}
		}
	}
	c := newCluster(t, withVersion("3.6.99"), processors("1000"))
	awaitMessage := func(text string) {
		c.await("Ready reports "+text, func() {
			c.Expect(condition(c.get(), v1alpha2.ConditionReady)).To(gomega.And(
				gomega.HavePrefix("False Bootstrapping"), gomega.ContainSubstring(text)))
		})
	}
	awaitMessage(v1alpha2.FailureUnschedulable)
	names := c.memberNames()
	c.change(processors("10m"))
	awaitMessage(v1alpha2.FailureImage)
	c.change(withVersion(etcdVersion))
	c.awaitReady(3)
	c.Expect(c.memberNames()).To(gomega.Equal(names))
}

func isUnschedulable(p *corev1.Pod) bool {
	for _, c := range p.Status.Conditions {
		if c.Type == corev1.PodScheduled && c.Status == corev1.ConditionFalse && c.Reason == corev1.PodReasonUnschedulable {
			return true
		}
	}
	return false
}
