//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"slices"
	"testing"

	"github.com/onsi/gomega"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
)

// killNode stops a node like a power loss. The returned function starts it again; it runs at the latest when the test ends.
func killNode(t *testing.T, node string) (restore func()) {
	t.Helper()
	g := gomega.NewWithT(t)
	g.Expect(testbed.KillNode(t.Context(), node)).To(gomega.Succeed())
	done := false
	restore = func() {
		if done {
			return
		}
		done = true
		ctx := context.Background()
		g.Expect(testbed.RestoreNode(ctx, node)).To(gomega.Succeed())
		g.Eventually(func() (bool, error) { return testbed.NodeReady(ctx, node) }, waitLimit, "500ms").
			Should(gomega.BeTrue(), node+" is ready again")
		g.Expect(testbed.UntaintOutOfService(ctx, node)).To(gomega.Succeed())
		g.Eventually(func() (bool, error) { return testbed.NodeFree(ctx, node) }, waitLimit, "100ms").
			Should(gomega.BeTrue(), node+" has no taints")
	}
	t.Cleanup(restore)
	return restore
}

// memberOn returns the name of a member that runs on a node.
func (c *cluster) memberOn(node string) string {
	c.t.Helper()
	for _, p := range c.pods() {
		if p.Spec.NodeName == node {
			return p.Name
		}
	}
	c.t.Fatalf("no member of %s is on %s", c.name, node)
	return ""
}

// TestMembersOfALostNodeAreReplacedOnlyAfterTheGracePeriod is not parallel, because it stops a node. Two clusters have a grace period of 5
// s and must replace their member on that node. The third has the default period and must keep its member until the node is back.
func TestMembersOfALostNodeAreReplacedOnlyAfterTheGracePeriod(t *testing.T) {
	short := newBusyCluster(t, 3, nodeGrace(5))
	long := newBusyCluster(t, 3)
	memory := newBusyCluster(t, 3, memory, nodeGrace(5))
	before, kept := short.identity(), long.identity()
	memoryBefore := memory.identity()
	victim, keptMember, memoryVictim := short.memberOn("node3"), long.memberOn("node3"), memory.memberOn("node3")
	restore := killNode(t, "node3")

	long.awaitFailure(keptMember, v1alpha2.FailureNodeLost)
	short.awaitReplaced(victim, v1alpha2.FailureNodeLost)
	memory.awaitReplaced(memoryVictim, v1alpha2.FailureNodeLost)
	short.awaitReady(3)
	memory.awaitReady(3)
	short.expectSurvivors(before, victim)
	memory.expectSurvivors(memoryBefore, memoryVictim)
	short.Expect(short.claim(victim).Labels).To(gomega.HaveKey(v1alpha2.LabelSetAside))

	long.Expect(long.replacements()).To(gomega.BeEmpty())
	restore()
	long.awaitReady(3)
	long.Expect(long.identity()).To(gomega.Equal(kept))
	for _, w := range []*busyCluster{short, long, memory} {
		w.stopAndVerify(w.load)
	}
}

// TestReinstalledNodeDoesNotStartMembersWithoutData is not parallel, because it stops a node. The node returns with empty disks, and its
// kubelet starts the same Pods again. Only their first start may be without data. etcd itself refuses a second such start only for initial
// members, so the test uses members that joined later.
func TestReinstalledNodeDoesNotStartMembersWithoutData(t *testing.T) {
	disk, ram := newBusyCluster(t, 1), newBusyCluster(t, 1, memory)
	initialNodes := []string{disk.pods()[0].Spec.NodeName, ram.pods()[0].Spec.NodeName}
	node := "node1"
	for n := 2; slices.Contains(initialNodes, node); n++ {
		node = fmt.Sprintf("node%d", n)
	}
	victims, before := map[*busyCluster]string{disk: "", ram: ""}, map[*busyCluster]clusterIdentity{}
	for w := range victims {
		w.scale(3)
		w.awaitReady(3)
		victims[w], before[w] = w.memberOn(node), w.identity()
		w.makeLeader(victims[w])
	}
	volume := disk.volumeDir(victims[disk])
	restore := killNode(t, node)
	disk.Expect(bed.Wipe(volume)).To(gomega.Succeed())
	disk.Expect(testbed.ReinstallNode(t.Context(), node)).To(gomega.Succeed())
	restore()
	for w, victim := range victims {
		w.awaitReplaced(victim, v1alpha2.FailureDataLost)
		w.awaitReady(3)
		w.expectSurvivors(before[w], victim)
		w.stopAndVerify(w.load)
	}
}

// withSharedVolumes uses volumes that every node can mount, like network storage.
func withSharedVolumes(t *testing.T, n int) option {
	t.Helper()
	class, err := testbed.SharedVolumes(t, n)
	if err != nil {
		t.Fatal(err)
	}
	return func(o *v1alpha2.EtcdCluster) { o.Spec.Storage.StorageClassName = &class }
}

// This test is not parallel, because it stops a node. The data survives the loss of the node, so the member is not replaced. It
// starts on another node as soon as it is certain that the old node no longer runs it.
func TestMemberOfADeadNodeMovesIfItsDataSurvives(t *testing.T) {
	for name, way := range map[string]func(ctx context.Context, node string) error{
		"out-of-service": testbed.TaintOutOfService, "deleted": testbed.DeleteNode,
	} {
		t.Run(name, func(t *testing.T) {
			w := newBusyCluster(t, 3, withSharedVolumes(t, 3), nodeGrace(shortGrace))
			before, victim := w.identity(), w.memberOn("node3")
			pod := w.pod(victim)
			restore := killNode(t, "node3")
			w.awaitFailure(victim, v1alpha2.FailureNodeDown)
			w.expectNoReplacement(pastShortGrace, w.namesOnly(), nil)
			w.Expect(w.pod(victim).UID).To(gomega.Equal(pod.UID), "the Pod must stay until it is certain that it no longer runs")

			w.Expect(way(w.ctx, "node3")).To(gomega.Succeed())
			w.awaitReady(3)
			w.Expect(w.pod(victim).Spec.NodeName).NotTo(gomega.Equal("node3"))
			w.Expect(w.identity()).To(gomega.Equal(before))
			w.Expect(w.replacements()).To(gomega.BeEmpty())
			restore()
			w.stopAndVerify(w.load)
		})
	}
}

// This test is not parallel, because it disconnects a node from the API server. The members still reach each other.
func TestMemberOnANodeWithoutControlPlaneIsNotReplaced(t *testing.T) {
	w := newBusyCluster(t, 3, nodeGrace(shortGrace))
	before, recorded := w.identity(), w.replacements()
	w.Expect(testbed.CutNodeFromHost(w.ctx, "node3")).To(gomega.Succeed())
	t.Cleanup(func() {
		if err := testbed.HealNode(context.Background(), "node3"); err != nil {
			t.Error(err)
		}
	})
	w.await("the node is not ready", func() {
		ready, err := testbed.NodeReady(w.ctx, "node3")
		w.Expect(err).NotTo(gomega.HaveOccurred())
		w.Expect(ready).To(gomega.BeFalse())
	})
	w.expectNoReplacement(pastShortGrace, w.namesOnly(), recorded)
	w.Expect(testbed.HealNode(w.ctx, "node3")).To(gomega.Succeed())
	w.awaitReady(3)
	w.Expect(w.identity()).To(gomega.Equal(before))
	w.stopAndVerify(w.load)
}
