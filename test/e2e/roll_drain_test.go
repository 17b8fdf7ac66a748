//go:build e2e

package e2e

import (
	"testing"
	"time"

	"github.com/onsi/gomega"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// TestRolloutWaitsForADrainedNode drains a member's node while another member restarts with a new version. No other member may
// restart until the node is available again, and the rollout must not fail. The test is not parallel, because it drains a node.
func TestRolloutWaitsForADrainedNode(t *testing.T) {
	c := newCluster(t, allNodes(t).requireSpread)
	c.awaitReady(3)
	w := &busyCluster{c, c.startLoad()}
	before, stopped := w.identity(), w.watchStopped()
	w.change(withVersion("3.7.5"))
	var first string
	w.await("the first member gets the new version", func() {
		for _, m := range w.members() {
			if m.Spec.Version == "3.7.5" {
				first = m.Name
			}
		}
		w.Expect(first).NotTo(gomega.BeEmpty())
	})
	var drained string
	for _, name := range w.memberNames() {
		if name != first {
			drained = name
		}
	}
	node := w.pod(drained).Spec.NodeName
	t.Cleanup(func() {
		if _, err := testbed.Kubectl(t, "uncordon", node); err != nil {
			t.Error(err)
		}
	})
	_, err := testbed.Kubectl(t, "drain", node, "--pod-selector="+v1alpha2.LabelCluster+"="+w.name, "--delete-emptydir-data", "--timeout=120s")
	w.Expect(err).NotTo(gomega.HaveOccurred())
	w.await(drained+" waits for a node", func() { w.Expect(isUnschedulable(w.pod(drained))).To(gomega.BeTrue()) })
	starts := w.podUIDs()
	w.expectNoReplacement(10*time.Second, before, nil)
	for name, uid := range w.podUIDs() {
		w.Expect(starts).To(gomega.HaveKeyWithValue(name, uid), name+" was restarted while "+drained+" was stopped")
	}
	w.await("the condition Ready names "+drained, func() {
		w.Expect(condition(w.get(), v1alpha2.ConditionReady)).To(gomega.ContainSubstring(drained))
	})

	_, err = testbed.Kubectl(t, "uncordon", node)
	w.Expect(err).NotTo(gomega.HaveOccurred())
	w.awaitVersion("3.7.5", 3)
	w.Expect(stopped()).To(gomega.BeNumerically("<=", 1), "highest number of members that were stopped at once")
	w.expectSurvivors(before)
	w.stopAndVerify(w.load)
}
