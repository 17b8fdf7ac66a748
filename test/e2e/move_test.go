//go:build e2e

package e2e

import (
	"fmt"
	"slices"
	"testing"

	"github.com/onsi/gomega"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// nodesOf returns the nodes of all members.
func (c *cluster) nodesOf() sets.Set[string] {
	c.t.Helper()
	nodes := sets.New[string]()
	for _, p := range c.pods() {
		nodes.Insert(p.Spec.NodeName)
	}
	return nodes
}

// TestReplacementsKeepMembersOnDifferentNodes replaces the oldest of three members seven times. Each new member starts while all three
// nodes have a member, and its local volume then ties it to its node. So it must start on the node of the member that it replaces.
func TestReplacementsKeepMembersOnDifferentNodes(t *testing.T) {
	parallel(t, 4)
	w := newBusyCluster(t, 3)
	w.Expect(w.nodesOf()).To(gomega.HaveLen(3))
	for n := range 7 {
		victim := w.memberNames()[0]
		w.requestReplacement(victim)
		w.awaitGone(victim)
		o := w.awaitReady(3)
		w.Expect(w.nodesOf()).To(gomega.HaveLen(3), "nodes with members after replacement %d", n+1)
		w.Expect(condition(o, v1alpha2.ConditionReady)).To(gomega.HaveSuffix("1 may fail"))
	}
	w.Expect(w.replacements()).To(gomega.HaveLen(7), "the operator needed additional replacements to spread the members")
	w.stopAndVerify(w.load)
}

// drain drains a node of the members of this cluster, and uncordons it when the test ends.
func (c *cluster) drain(node string) {
	c.t.Helper()
	c.t.Cleanup(func() {
		if _, err := testbed.Kubectl(c.t, "uncordon", node); err != nil {
			c.t.Error(err)
		}
	})
	_, err := testbed.Kubectl(c.t, "drain", node, "--pod-selector="+v1alpha2.LabelClusterUID+"="+string(c.get().UID),
		"--delete-emptydir-data", "--timeout="+waitLimit.String())
	c.Expect(err).NotTo(gomega.HaveOccurred())
}

// This test is not parallel, because it drains nodes. A cluster of one or two members needs all of them for its quorum, so no Pod can be
// evicted before its member has moved.
func TestDrainMovesMembersOfSmallClusters(t *testing.T) {
	for _, size := range []int32{1, 2} {
		t.Run(fmt.Sprint(size), func(t *testing.T) {
			w := newBusyCluster(t, size)
			node := w.pod(w.leader()).Spec.NodeName
			w.drain(node)
			w.awaitReady(size)
			w.Expect(w.nodesOf()).NotTo(gomega.HaveKey(node))
			w.Expect(w.replacements()).To(gomega.ConsistOf(gomega.HaveSuffix(" NodeCordoned")))
			w.awaitAcks(w.load, 20)
			w.stopAndVerify(w.load)
		})
	}
}

// This test is not parallel, because it drains nodes. The first drain finds the fourth node. The second finds none without a member.
func TestDrainOfALocalDiskWaitsForAMoveOrEvicts(t *testing.T) {
	testbed.UseFourNodes(t)
	c := newCluster(t, func(o *v1alpha2.EtcdCluster) { o.Spec.MemberReplacement.MoveOnDrain = true })
	c.awaitReady(3)
	w := &busyCluster{c, c.startLoad()}
	first := w.pod(w.leader())
	w.Expect(apierrors.IsTooManyRequests(evict(w.ctx, first))).To(gomega.BeTrue(), "the PDB must refuse an eviction")
	w.drain(first.Spec.NodeName)
	w.Expect(w.get().Status.ReadyMembers).To(gomega.BeNumerically(">=", 3))
	w.awaitGone(first.Name)
	w.awaitReady(3)
	w.Expect(w.nodesOf()).To(gomega.And(gomega.HaveLen(3), gomega.Not(gomega.HaveKey(first.Spec.NodeName))))

	second := w.pods()[0]
	w.drain(second.Spec.NodeName)
	w.await("the evicted member waits for its node", func() { w.Expect(isUnschedulable(w.pod(second.Name))).To(gomega.BeTrue()) })
	_, err := testbed.Kubectl(t, "uncordon", second.Spec.NodeName)
	w.Expect(err).NotTo(gomega.HaveOccurred())
	w.awaitReady(3)
	w.Expect(w.replacements()).To(gomega.ConsistOf(first.Name + " NodeCordoned"))
	w.stopAndVerify(w.load)
}

// This test is not parallel, because it cordons all nodes.
func TestMemberStaysIfNoOtherNodeTakesIt(t *testing.T) {
	w := newBusyCluster(t, 1)
	before, own := w.identity(), w.pods()[0].Spec.NodeName
	others := slices.DeleteFunc([]string{"node1", "node2", "node3"}, func(node string) bool { return node == own })
	open := cordonNodes(t, append(others, own)...) // the member's node last, or the member would move
	w.await("Ready says why the node cannot be drained", func() {
		w.Expect(condition(w.get(), v1alpha2.ConditionReady)).To(gomega.And(
			gomega.HavePrefix("True"), gomega.ContainSubstring("is cordoned"), gomega.ContainSubstring("no other node is available")))
	})
	open()
	w.await("Ready no longer mentions the cordon", func() {
		w.Expect(condition(w.get(), v1alpha2.ConditionReady)).NotTo(gomega.ContainSubstring("cordoned"))
	})
	w.Expect(w.identity()).To(gomega.Equal(before))
	w.stopAndVerify(w.load)
}
