//go:build e2e

package e2e

import (
	"testing"

	"github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
)

// These tests are for the production profile of the testbed, which "make e2e SUITE=production" selects. Their clusters have the default
// version of etcd, the default StorageClass and the default grace periods.

func TestDefaultClusterIsCreatedHealedAndRolled(t *testing.T) {
	parallel(t, 4)
	w := newBusyCluster(t, 3, withVersion(""))
	w.await("the default version runs", func() { w.Expect(w.get().Status.Version).To(gomega.Equal(etcdversion.Newest())) })
	w.expectSlowVolumes()

	victim := w.memberNames()[0]
	w.expectReplacement(victim, v1alpha2.FailureDataLost, func() { w.harmVolume(victim, bed.Wipe) })

	before, mostStopped := w.identity(), w.watchStopped()
	w.change(func(o *v1alpha2.EtcdCluster) {
		o.Spec.Resources.Requests = corev1.ResourceList{corev1.ResourceMemory: resource.MustParse("48Mi")} // only a new Pod can drop CPU
	})
	w.await("all Pods have the new request", func() {
		w.Expect(w.pods()).To(gomega.HaveLen(3))
		for _, p := range w.pods() {
			w.Expect(p.Spec.Containers[0].Resources.Requests.Memory().String()).To(gomega.Equal("48Mi"))
		}
	})
	w.awaitReady(3)
	w.Expect(mostStopped()).To(gomega.Equal(1), "members that were stopped at the same time")
	w.expectSlowVolumes()
	w.expectSurvivors(before)
	w.stopAndVerify(w.load)
}

func TestDefaultClusterIsRestoredInPlace(t *testing.T) {
	parallel(t, 4)
	c := newCluster(t, withVersion(""))
	c.awaitReady(3)
	c.put("state", "saved")
	c.runPlugin("schedule", "set", c.name, "--every", "12h", "--keep", "5")
	c.runPlugin("snapshot", "create", c.name, "--name", "saved", "--wait", "--timeout", waitLimit.String())
	c.put("state", "later")
	t.Log(c.runPlugin("restore", c.name, "--in-place", "--from", "saved", "--apply"))
	c.awaitReady(3)
	c.Expect(c.value("state")).To(gomega.Equal("saved"))
	c.put("state", "restored")
}

// expectSlowVolumes verifies that the profile has its effect: no Pod has started before its volume could attach.
func (c *cluster) expectSlowVolumes() {
	c.t.Helper()
	c.t.Logf("volumes attach after %s", testbed.AttachDelay())
	for _, p := range c.pods() {
		attached := p.CreationTimestamp.Add(testbed.AttachDelay())
		c.Expect(p.Status.Conditions).To(gomega.ContainElement(gomega.And(
			gomega.HaveField("Type", corev1.PodInitialized),
			gomega.HaveField("LastTransitionTime.Time", gomega.BeTemporally(">=", attached)),
		)), p.Name)
	}
}
