//go:build e2e

package e2e

import (
	"context"
	"slices"
	"testing"

	"github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// losePod deletes a Pod in a cluster of three, and verifies that its member comes back with the same identity.
func (c *cluster) losePod(name string) {
	c.t.Helper()
	before := c.identity()
	c.deletePod(name, true)
	c.awaitReady(3)
	c.Expect(c.identity()).To(gomega.Equal(before))
}

// This test is not parallel, because it drains a node.
func TestDrainOfASecondNodeIsRefusedWhileAMemberIsDown(t *testing.T) {
	c := newCluster(t, allNodes(t).requireSpread)
	c.awaitReady(3)
	load := c.startLoad()
	pods := c.pods()
	first, second := pods[0], pods[1]
	t.Cleanup(func() {
		if _, err := testbed.Kubectl(t, "uncordon", first.Spec.NodeName); err != nil {
			t.Error(err)
		}
	})

	_, err := testbed.Kubectl(t, "drain", first.Spec.NodeName, "--pod-selector="+v1alpha2.LabelCluster+"="+c.name,
		"--delete-emptydir-data", "--timeout="+waitLimit.String())
	c.Expect(err).NotTo(gomega.HaveOccurred())
	c.await("the drained member has no node, and status counts 2 ready members", func() {
		c.Expect(isUnschedulable(c.pod(first.Name))).To(gomega.BeTrue())
		c.Expect(c.get().Status.ReadyMembers).To(gomega.BeEquivalentTo(2))
	})
	c.Expect(apierrors.IsTooManyRequests(evict(c.ctx, &second))).To(gomega.BeTrue(), "the PodDisruptionBudget must refuse a second eviction")
	c.awaitAcks(load, 20)

	_, err = testbed.Kubectl(t, "uncordon", first.Spec.NodeName)
	c.Expect(err).NotTo(gomega.HaveOccurred())
	c.awaitReady(3)
	c.await("the second Pod can be evicted", func() { c.Expect(evict(c.ctx, &second)).To(gomega.Succeed()) })
	c.await("the evicted Pod is recreated", func() { c.Expect(c.pod(second.Name).UID).NotTo(gomega.Equal(second.UID)) })
	c.awaitReady(3)
	c.stopAndVerify(load)
}

// allNodes returns a set of all three nodes of the testbed, to which a test can restrict its members.
func allNodes(t *testing.T) *nodeSet {
	t.Helper()
	p := newNodeSet(t)
	p.add("node1", "node2", "node3")
	return p
}

func evict(ctx context.Context, p *corev1.Pod) error {
	return testbed.SubResource("eviction").Create(ctx, p, &policyv1.Eviction{})
}

// TestSimultaneousDrainAndRestartStopOnlyOneMember tries to evict another member whenever the operator restarts one. That is a race: the
// PodDisruptionBudget counts an evicted Pod at once, but a Pod that the operator deletes only a moment later. Still, two members must
// never be stopped at once.
func TestSimultaneousDrainAndRestartStopOnlyOneMember(t *testing.T) {
	parallel(t, 3)
	w := newBusyCluster(t, 3)
	stopped := w.watchStopped()
	for _, asked := range []string{"first", "second", "third"} {
		w.change(func(o *v1alpha2.EtcdCluster) {
			metav1.SetMetaDataAnnotation(&o.ObjectMeta, v1alpha2.AnnotationRestartedAt, asked)
		})
		names, restarted := w.memberNames(), sets.New[string]()
		w.await("all members are restarted", func() {
			for _, m := range w.members() {
				if m.Spec.RestartedAt != asked || restarted.Has(m.Name) {
					continue
				}
				restarted.Insert(m.Name)
				other := w.pod(names[(slices.Index(names, m.Name)+1)%len(names)])
				if err := evict(w.ctx, other); err != nil && !apierrors.IsTooManyRequests(err) {
					t.Error(err)
				}
			}
			w.Expect(restarted).To(gomega.HaveLen(3))
		})
		w.awaitReady(3)
	}
	w.Expect(stopped()).To(gomega.Equal(1), "highest number of members that were stopped at once")
	w.stopAndVerify(w.load)
}
