//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
)

// This test is not parallel, because it stops the API server. etcd must keep serving without it.
func TestNoMemberIsReplacedAfterAnAPIServerOutage(t *testing.T) {
	const outage = 5 * time.Minute
	w := newBusyCluster(t, 3, nodeGrace(shortGrace))
	before, all, began := w.identity(), w.pods(), time.Now()
	w.Expect(testbed.StopComponent(w.ctx, "kube-apiserver")).To(gomega.Succeed())
	back := sync.OnceFunc(func() {
		if err := testbed.StartComponent(context.Background(), "kube-apiserver"); err != nil {
			t.Error(err)
		}
	})
	t.Cleanup(back)
	for time.Since(began) < outage {
		w.awaitAcks(w.load, 20) // during the whole outage
	}
	back()
	w.await("the API server is available again", func() {
		w.Expect(testbed.Get(w.ctx, client.ObjectKeyFromObject(w.get()), &v1alpha2.EtcdCluster{})).To(gomega.Succeed())
	})
	w.expectNoReplacement(pastShortGrace, w.namesOnly(), nil)
	w.awaitOperatorAndReady(3)
	w.Expect(w.identity()).To(gomega.Equal(before))
	for i := range all {
		w.Expect(w.pod(all[i].Name).UID).To(gomega.Equal(all[i].UID), "its Pod was recreated")
	}
	// Verify that the operator works again.
	victim := follower(w.cluster)
	// The kubelet may report the failure only after this test's grace period, and then the member counts as unreachable.
	w.expectReplacement(victim, v1alpha2.FailureDataLost+"|"+v1alpha2.FailureUnreachable, func() { w.harmVolume(victim, bed.Wipe) })
	w.stopAndVerify(w.load)
}

// awaitOperatorAndReady waits until n members are ready and an operator is the leader. The operator lost its Lease during the outage of the
// API server, so status may be outdated.
func (w *busyCluster) awaitOperatorAndReady(n int32) {
	w.t.Helper()
	w.await(fmt.Sprintf("%d members are ready", n), func() {
		o := w.get()
		w.Expect(condition(o, v1alpha2.ConditionReady)).To(gomega.HavePrefix("True"))
		w.Expect(o.Status.ReadyMembers).To(gomega.Equal(n))
		_, _, err := testbed.Leader(w.ctx)
		w.Expect(err).NotTo(gomega.HaveOccurred())
	})
}

// TestTwoOperatorsReplaceALostMemberOnlyOnce runs a second operator without leader election, like an operator that has lost its
// Lease without noticing.
func TestTwoOperatorsReplaceALostMemberOnlyOnce(t *testing.T) {
	parallel(t, 3)
	w := newBusyCluster(t, 3, manyReplacements)
	w.startSecondOperator()
	w.expectKept(func() func() { // a deleted Pod must cause no replacement, and needs no repair
		name := follower(w.cluster)
		w.deletePod(name, true)
		return func() {}
	})
	for range 2 {
		victim := follower(w.cluster)
		w.expectReplacement(victim, v1alpha2.FailureDataLost, func() { w.harmVolume(victim, bed.Wipe) })
	}
	w.Expect(w.replacements()).To(gomega.HaveLen(2))
	w.stopAndVerify(w.load)
}

// startSecondOperator starts an operator for this namespace only. It runs until the test ends.
func (w *busyCluster) startSecondOperator() {
	w.t.Helper()
	leader, _, err := testbed.Leader(w.ctx)
	w.Expect(err).NotTo(gomega.HaveOccurred())
	second := &corev1.Pod{Namespace: leader.Namespace, GenerateName: "second-operator-", Spec: leader.Spec}
	second.Spec.NodeName, second.Spec.Hostname = "", ""
	second.Spec.Volumes = nil
	for i := range second.Spec.Containers {
		c := &second.Spec.Containers[i]
		c.VolumeMounts = nil
		c.Args = []string{"manager", "--leader-elect=false", "--watch-namespace=" + w.namespace, "--metrics-bind-address=0"}
	}
	w.Expect(testbed.Create(w.ctx, second)).To(gomega.Succeed())
	w.t.Cleanup(func() { _ = testbed.Delete(context.Background(), second) })
	w.await("the second operator is ready", func() {
		w.Expect(testbed.Get(w.ctx, client.ObjectKeyFromObject(second), second)).To(gomega.Succeed())
		w.Expect(second.Status.ContainerStatuses).To(gomega.ContainElement(gomega.HaveField("Ready", true)))
	})
}

// TestNoMemberIsReplacedWhileWritesConflict changes all objects continuously, so that most writes of the operator fail with a conflict.
// The operator must replace no healthy member, and a member that loses its data exactly once.
func TestNoMemberIsReplacedWhileWritesConflict(t *testing.T) {
	parallel(t, 3)
	w := newBusyCluster(t, 3, manyReplacements)
	before := w.identity()
	stop := w.startConflicts()
	w.expectNoReplacement(8*time.Second, before, nil)
	victim := follower(w.cluster)
	w.expectReplacement(victim, v1alpha2.FailureDataLost, func() { w.harmVolume(victim, bed.Wipe) })
	if n := stop(); n < 100 {
		t.Errorf("only %d objects were changed, which is too few for this test", n)
	}
	w.Expect(w.replacements()).To(gomega.HaveLen(1))
	w.stopAndVerify(w.load)
}

// startConflicts changes an annotation on every object of the cluster in turn, until the returned function is called. That
// function returns the number of changes.
func (w *busyCluster) startConflicts() (stop func() int) {
	w.t.Helper()
	ctx, cancel := context.WithCancel(w.ctx)
	var running sync.WaitGroup
	changes := 0
	running.Go(func() {
		for ctx.Err() == nil {
			for _, list := range []client.ObjectList{&v1alpha2.EtcdClusterList{}, &v1alpha2.EtcdMemberList{}, &corev1.PodList{},
				&corev1.PersistentVolumeClaimList{}} {
				if testbed.List(ctx, list, client.InNamespace(w.namespace)) != nil {
					continue
				}
				_ = eachItem(list, func(o client.Object) {
					patch := fmt.Sprintf(`{"metadata":{"annotations":{"e2e.test/storm":"%d"}}}`, changes)
					if testbed.Patch(ctx, o, client.RawPatch("application/merge-patch+json", []byte(patch))) == nil {
						changes++
					}
				})
			}
		}
	})
	stop = func() int {
		cancel()
		running.Wait()
		return changes
	}
	w.t.Cleanup(func() { stop() })
	return stop
}
