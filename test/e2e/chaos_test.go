//go:build e2e

package e2e

import (
	"context"
	"maps"
	"sync"
	"testing"
	"time"

	"github.com/onsi/gomega"
	"k8s.io/apimachinery/pkg/util/wait"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// TestOperatorCanBeKilledAtAnyTime kills the operator again and again while clusters are scaled, paused and repaired. It is not
// parallel, because other tests would have to wait for each new operator.
func TestOperatorCanBeKilledAtAnyTime(t *testing.T) {
	kills := killBetweenSteps(t)
	t.Run("lifecycle", func(t *testing.T) { // returns only when both parallel subtests have ended
		t.Run("of a cluster with volumes", runWithVolumes)
		t.Run("of a cluster in memory", runInMemory)
	})
	if n := kills(); n < 5 {
		t.Errorf("the operator was killed only %d times, which is too few for this test", n)
	}
}

// runWithVolumes scales, pauses and resumes a cluster, and deletes each of its Pods. No acknowledged write may be lost.
func runWithVolumes(t *testing.T) {
	parallel(t, 5)
	c := newCluster(t)
	c.awaitReady(3)
	load := c.startLoad()
	initial := c.identity()

	c.scale(5)
	c.awaitReady(5)
	c.verify(load)

	c.scale(0)
	c.awaitCondition(v1alpha2.ConditionReady, "True Paused")
	c.Expect(c.pods()).To(gomega.BeEmpty())
	c.scale(5)
	c.awaitReady(5)

	c.scale(3)
	c.awaitReady(3)
	c.verify(load)

	before := c.identity()
	for _, name := range c.memberNames() {
		c.losePod(name)
	}
	c.Expect(before.ClusterID).To(gomega.Equal(initial.ClusterID))
	c.stopAndVerify(load)
}

// runInMemory deletes the Pod of the leader of a cluster that keeps its data in memory. The member loses its data and must be replaced.
func runInMemory(t *testing.T) {
	parallel(t, 3)
	c := newCluster(t, memory)
	c.awaitReady(3)
	load := c.startLoad()
	victim := c.leader()
	c.deletePod(victim, false)
	c.await(victim+" is replaced", func() { c.Expect(c.memberNames()).NotTo(gomega.ContainElement(victim)) })
	c.awaitReady(3)
	c.stopAndVerify(load)
}

// killBetweenSteps kills the leading operator repeatedly until the returned function is called, which returns the number of
// kills. Each operator first gets the chance to write something, so that it is interrupted in the middle of its work.
func killBetweenSteps(t *testing.T) (stop func() int) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	var (
		running sync.WaitGroup
		killed  int
		source  = newRandom(t)
	)
	running.Go(func() {
		for seen := memberVersions(ctx); awaitOperatorWrite(ctx, seen) == nil; seen = memberVersions(ctx) {
			select {
			case <-ctx.Done():
				return
			case <-time.After(time.Duration(source.Int64N(int64(time.Second)))):
			}
			if name, err := testbed.KillOperator(ctx); err == nil {
				killed++
				t.Logf("%s: killed %s", time.Now().Format("15:04:05.000"), name)
			}
		}
	})
	stop = sync.OnceValue(func() int {
		cancel()
		running.Wait()
		return killed
	})
	t.Cleanup(func() { stop() })
	return stop
}

// memberVersions returns the resource versions of all EtcdMembers. Only the operator writes EtcdMembers, so a change shows that it has
// taken a step.
func memberVersions(ctx context.Context) map[string]string {
	var list v1alpha2.EtcdMemberList
	if testbed.List(ctx, &list) != nil {
		return nil
	}
	versions := map[string]string{}
	for _, m := range list.Items {
		versions[m.Namespace+"/"+m.Name] = m.ResourceVersion
	}
	return versions
}

// awaitOperatorWrite waits until an operator has changed an EtcdMember since the given versions were read.
func awaitOperatorWrite(ctx context.Context, since map[string]string) error {
	return wait.PollUntilContextCancel(ctx, 100*time.Millisecond, true, func(ctx context.Context) (bool, error) {
		now := memberVersions(ctx)
		return now != nil && !maps.Equal(now, since), nil
	})
}

// TestOperatorCanBeKilledBetweenTwoSteps kills the operator while a cluster grows, replaces a member and shrinks. Another operator
// has to complete the work. The test is not parallel, because other tests would have to wait for each new operator.
func TestOperatorCanBeKilledBetweenTwoSteps(t *testing.T) {
	w := newBusyCluster(t, 3)
	before, victim := w.identity(), w.memberNames()[0]
	seen := memberVersions(w.ctx)
	for _, change := range []func(){func() { w.scale(4) }, func() { w.requestReplacement(victim) }, func() { w.scale(3) }} {
		change()
		w.Expect(awaitOperatorWrite(w.ctx, seen)).To(gomega.Succeed())
		w.await("the operator is killed", func() { w.Expect(testbed.KillOperator(w.ctx)).NotTo(gomega.BeEmpty()) })
		seen = memberVersions(w.ctx)
	}
	w.awaitGone(victim)
	w.awaitReady(3)
	w.Expect(w.identity().ClusterID).To(gomega.Equal(before.ClusterID))
	w.stopAndVerify(w.load)
}
