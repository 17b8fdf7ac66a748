//go:build e2e

package e2e

import (
	"testing"

	"github.com/onsi/gomega"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

func TestNewClusterUsesNothingOfAPreviousOneWithItsName(t *testing.T) {
	parallel(t, 3)
	c := newCluster(t, deletedWithVolumes)
	c.awaitReady(3)
	c.put("of", "the first")
	first, names := c.identity(), c.memberNames()

	c.Expect(testbed.Delete(c.ctx, c.get(), client.PropagationPolicy(metav1.DeletePropagationBackground))).To(gomega.Succeed())
	c.create()
	c.awaitReady(3)
	second := c.identity()
	c.Expect(second.ClusterID).NotTo(gomega.Equal(first.ClusterID))
	for _, name := range c.memberNames() {
		c.Expect(names).NotTo(gomega.ContainElement(name))
	}
	for name, id := range second.Members {
		c.Expect(first.Members).NotTo(gomega.ContainElement(id), name)
	}
	for name, uid := range second.Volumes {
		c.Expect(first.Volumes).NotTo(gomega.ContainElement(uid), name)
	}
	c.Expect(c.value("of")).To(gomega.BeEmpty())
	c.put("of", "the second")
	c.Expect(c.value("of")).To(gomega.Equal("the second"))
	c.await("only the volumes of the second cluster are left", func() {
		c.Expect(c.claims()).To(gomega.HaveLen(3))
		dirs, err := testbed.VolumeDirs(c.namespace)
		c.Expect(err).NotTo(gomega.HaveOccurred())
		c.Expect(dirs).To(gomega.HaveLen(3))
	})
}
