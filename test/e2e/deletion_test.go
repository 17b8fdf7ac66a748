//go:build e2e

package e2e

import (
	"strings"
	"testing"

	"github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

func TestDeletionLeavesNothingBehind(t *testing.T) {
	parallel(t, 3)
	expectNothingLeft(t, metav1.DeletePropagationBackground)
}

func TestForegroundDeletionLeavesNothingBehind(t *testing.T) {
	parallel(t, 3)
	expectNothingLeft(t, metav1.DeletePropagationForeground)
}

// expectNothingLeft creates a cluster with whenDeleted: Delete, and deletes it with this propagation policy. The namespace must then have
// the same objects as before, and no volume may remain.
func expectNothingLeft(t *testing.T, cascade metav1.DeletionPropagation) {
	t.Helper()
	namespace := testbed.Namespace(t)
	g := gomega.NewWithT(t)
	g.Eventually(func() []string { return inventory(t, namespace) }, waitLimit).Should(gomega.ContainElement("configmap/kube-root-ca.crt"))
	before := inventory(t, namespace)
	c := newClusterIn(t, namespace, "main", deletedWithVolumes)
	c.awaitReady(3)
	c.Expect(len(inventory(t, namespace))).To(gomega.BeNumerically(">", len(before)+9), "the inventory must contain the cluster's objects")

	c.Expect(testbed.Delete(c.ctx, c.get(), client.PropagationPolicy(cascade))).To(gomega.Succeed())
	c.await("everything of the cluster is deleted", func() {
		c.Expect(inventory(t, namespace)).To(gomega.Equal(before))
		var volumes corev1.PersistentVolumeList
		c.Expect(testbed.List(c.ctx, &volumes)).To(gomega.Succeed())
		for _, v := range volumes.Items {
			c.Expect(v.Spec.ClaimRef).NotTo(gomega.HaveField("Namespace", namespace))
		}
		dirs, err := testbed.VolumeDirs(namespace)
		c.Expect(err).NotTo(gomega.HaveOccurred())
		c.Expect(dirs).To(gomega.BeEmpty())
	})
}

// inventory lists all objects of a namespace except Events.
func inventory(t *testing.T, namespace string) []string {
	t.Helper()
	kinds, err := testbed.Kubectl(t, "api-resources", "--namespaced", "--verbs=list,delete", "--output=name")
	if err != nil {
		t.Fatal(err)
	}
	var wanted []string
	for kind := range strings.FieldsSeq(kinds) {
		if !strings.HasPrefix(kind, "events") && kind != "endpoints" { // kubectl would print that Endpoints are deprecated
			wanted = append(wanted, kind)
		}
	}
	out, err := testbed.Kubectl(t, "get", strings.Join(wanted, ","), "--namespace="+namespace, "--output=name", "--ignore-not-found")
	if err != nil {
		t.Fatal(err)
	}
	return strings.Fields(out)
}
