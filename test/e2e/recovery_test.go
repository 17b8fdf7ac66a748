//go:build e2e

package e2e

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
)

// breakVolumes damages the volumes of members at the same moment, while clients write.
func (w *busyCluster) breakVolumes(harm map[string]func(volume string) error) {
	w.t.Helper()
	dirs := map[string]string{}
	for name := range harm {
		dirs[name] = w.volumeDir(name)
		w.Expect(bed.Signal(w.pod(name), "etcd", syscall.SIGSTOP)).To(gomega.Succeed())
	}
	for name, change := range harm {
		w.Expect(change(dirs[name])).To(gomega.Succeed())
		w.Expect(bed.Signal(w.pod(name), "etcd", syscall.SIGKILL)).To(gomega.Succeed())
	}
}

// awaitQuorumLoss waits until the operator reports a permanent loss of quorum, and names the data from which a recovery would start.
func (w *busyCluster) awaitQuorumLoss() *v1alpha2.QuorumLossStatus {
	w.t.Helper()
	var loss *v1alpha2.QuorumLossStatus
	w.await("the status describes the loss of quorum", func() {
		loss = w.get().Status.QuorumLoss
		w.Expect(loss).NotTo(gomega.BeNil())
		w.Expect(loss.Permanent).To(gomega.BeTrue())
		w.Expect(loss.Data).NotTo(gomega.BeNil())
	})
	return loss
}

// recover runs "kubectl etcd recover", and verifies that all acknowledged writes survive, except those in the period for which the status
// announces a possible loss.
func (w *busyCluster) recover(size int32, args ...string) {
	w.t.Helper()
	began := time.Now()
	w.t.Log(w.runPlugin(append([]string{"recover", w.name, "--yes"}, args...)...))
	w.t.Logf("%s serves again %.1f s after the recover command began", w.name, time.Since(began).Seconds())
	w.awaitAcks(w.load, 20)
	w.awaitReady(size)
	w.Expect(w.get().Status.Recovery.Phase).To(gomega.Equal(v1alpha2.RecoveryComplete))
	w.Expect(w.load.Stop()).To(gomega.Succeed())
	w.expectKeys(w.promisedKeys())
}

// promisedKeys returns the acknowledged writes outside the window of loss that the last recovery has announced.
func (w *busyCluster) promisedKeys() []string {
	w.t.Helper()
	recovery := w.get().Status.Recovery
	if recovery.Data.Complete {
		return w.load.Journal.Acked()
	}
	w.Expect(recovery.Data.WrittenAt).NotTo(gomega.BeNil())
	return w.load.Journal.AckedOutside(recovery.Data.WrittenAt.Time, recovery.StoppedAt.Time)
}

func (w *busyCluster) expectKeys(mustSurvive []string) {
	w.t.Helper()
	w.await("every member has the writes", func() {
		all, err := w.endpoints(w.ctx)
		w.Expect(err).NotTo(gomega.HaveOccurred())
		for _, e := range all {
			w.failOnVerdict(w.load.VerifyKeys(w.ctx, e, mustSurvive), "journal on "+e)
		}
	})
	w.t.Logf("%d writes acknowledged, %d of them outside the announced window", w.load.Journal.Acks(), len(mustSurvive))
}

// killInEachPhase kills the leading operator a moment after the recovery has entered a phase, once for each phase. The returned function
// stops that and returns the phases. Kills after every single write are left to the simulation tests.
func (w *busyCluster) killInEachPhase() (stop func() []v1alpha2.RecoveryPhase) {
	w.t.Helper()
	var phases []v1alpha2.RecoveryPhase
	ctx, cancel := context.WithCancel(w.ctx)
	ended, source := make(chan struct{}), newRandom(w.t)
	go func() {
		defer close(ended)
		for ; ctx.Err() == nil; time.Sleep(50 * time.Millisecond) {
			var c v1alpha2.EtcdCluster
			if testbed.Get(ctx, client.ObjectKey{Namespace: w.namespace, Name: w.name}, &c) != nil || c.Status.Recovery == nil ||
				slices.Contains(phases, c.Status.Recovery.Phase) {
				continue
			}
			time.Sleep(time.Duration(source.Int64N(int64(time.Second))))
			if name, err := testbed.KillOperator(ctx); err == nil {
				phases = append(phases, c.Status.Recovery.Phase)
				w.t.Logf("killed %s in phase %s", name, c.Status.Recovery.Phase)
			}
		}
	}()
	return func() []v1alpha2.RecoveryPhase {
		cancel()
		<-ended
		return phases
	}
}

// TestClusterRecoversFromOneOfThreeVolumes empties two of three volumes of a cluster with TLS and authentication, and recovers it from the
// third. It kills the operator in each phase of the recovery.
func TestClusterRecoversFromOneOfThreeVolumes(t *testing.T) {
	c := newClusterWithAuth(t, autoTLS, authenticated, manyReplacements, func(o *v1alpha2.EtcdCluster) {
		o.Spec.Storage.Size.Set(1 << 30)
	})
	c.awaitReady(3)
	c.awaitAuth("True")
	c.writeMiBAs(account{"app", "app-first"}, "/app/large", 70)
	w := &busyCluster{c, c.startLoad()}
	names := w.memberNames()
	w.breakVolumes(map[string]func(string) error{names[0]: bed.Wipe, names[1]: bed.Wipe})
	loss := w.awaitQuorumLoss()
	w.Expect(loss.Data.Name).To(gomega.Equal("data-" + names[2]))
	w.Expect(w.runPlugin("recover", w.name)).To(gomega.And(gomega.ContainSubstring("lost"), gomega.ContainSubstring(loss.Data.Name)))
	prepared := w.awaitPrepared()
	w.expectNoService(prepared)
	w.expectNoReplacement(3*time.Second, w.namesOnly(), nil)

	stop := w.killInEachPhase()
	w.recover(3)
	w.expectStartedFrom(prepared)
	w.Expect(len(stop())).To(gomega.BeNumerically(">=", 3))
	w.awaitAuth("True")
	w.Expect(w.doAs(account{"app", "app-first"}, putKey("/app/a"))).To(gomega.Succeed())
	w.expectSetAside("data-" + names[2])
	w.expectRestoredThroughStub()
}

// expectRestoredThroughStub verifies that etcdutl has not restored the whole database.
func (c *cluster) expectRestoredThroughStub() {
	c.t.Helper()
	logs, err := testbed.Kubectl(c.t, "logs", "--namespace="+c.namespace, "--all-containers", c.get().Status.InitialMembers[0])
	c.Expect(err).NotTo(gomega.HaveOccurred())
	c.Expect(logs).To(gomega.ContainSubstring(".stub"))
	c.Expect(logs).NotTo(gomega.ContainSubstring("restores the whole database"))
}

// expectSetAside verifies that a PVC still exists, and has the label with which a recovery marks the volumes that it no longer uses.
func (c *cluster) expectSetAside(name string) {
	c.t.Helper()
	claim := &corev1.PersistentVolumeClaim{}
	c.Expect(testbed.Get(c.ctx, client.ObjectKey{Namespace: c.namespace, Name: name}, claim)).To(gomega.Succeed())
	c.Expect(claim.Labels).To(gomega.HaveKeyWithValue(v1alpha2.LabelSetAside, v1alpha2.SetAsideRecovered))
}

// TestClusterRecoversFromTwoOfFourVolumesWithoutLoss loses half of the members. Each acknowledged write is in three of four logs, so at
// least one of the two remaining members has it.
func TestClusterRecoversFromTwoOfFourVolumesWithoutLoss(t *testing.T) {
	parallel(t, 4)
	w := newBusyCluster(t, 4)
	names := w.memberNames()
	w.breakVolumes(map[string]func(string) error{names[0]: bed.Wipe, names[1]: bed.FlipLog})
	prepared := w.awaitPrepared()
	w.recover(4)
	w.expectStartedFrom(prepared)
	w.Expect(w.get().Status.Recovery.Data.Complete).To(gomega.BeTrue())
}

func TestClusterRecoversFromTwoOfFiveVolumes(t *testing.T) {
	parallel(t, 5)
	w := newBusyCluster(t, 5, autoTLS)
	names := w.memberNames()
	w.breakVolumes(map[string]func(string) error{names[0]: bed.Wipe, names[1]: bed.FlipLog, names[2]: bed.ScrambleDatabase})
	w.awaitQuorumLoss()
	w.recover(5)
}

// TestClusterRecoversFromItsLastSnapshot loses all volumes. Passwords have changed since the snapshot.
func TestClusterRecoversFromItsLastSnapshot(t *testing.T) {
	parallel(t, 3)
	c := newClusterWithAuth(t, encryptedOnly, authenticated)
	c.awaitReady(3)
	app := account{"app", "app-first"}
	c.Expect(c.doAs(app, putKey("/app/a"))).To(gomega.Succeed())
	c.runPlugin("schedule", "set", c.name, "--every", "12h", "--keep", "3")
	c.await("the schedule has taken a first snapshot", func() { c.Expect(c.get().Status.LastSnapshot).NotTo(gomega.BeNil()) })
	c.runPlugin("snapshot", "create", c.name, "--name", "last", "--wait")
	c.await("the status has the snapshot", func() { c.Expect(c.get().Status.LastSnapshot).To(gomega.HaveField("Name", "last")) })
	c.writePassword("root", "root-second")
	c.writePassword("app", "app-second")
	c.awaitAuth("True")
	c.await("the new password works", func() {
		c.Expect(c.tryAs(account{"app", "app-second"}, putKey("/app/b"))).To(gomega.Succeed())
	})
	w := &busyCluster{c, nil}
	harm := map[string]func(string) error{}
	for _, name := range c.memberNames() {
		harm[name] = bed.Wipe
	}
	w.breakVolumes(harm)
	w.awaitQuorumLoss()
	w.await("no volume is left", func() { w.Expect(w.get().Status.QuorumLoss.Data).To(gomega.HaveField("Name", "last")) })
	prepared := c.awaitPrepared()
	t.Log(c.runPlugin("recover", c.name, "--yes"))
	c.expectStartedFrom(prepared)
	c.awaitReady(3)
	c.awaitAuth("True")
	c.Expect(c.doAs(account{"app", "app-second"}, putKey("/app/c"))).To(gomega.Succeed())
}

// TestOnlyForceGivesUpMembersThatCouldComeBack makes the data of two of three members unreadable. They could start again later, so the
// plugin must refuse a recovery without --force.
func TestOnlyForceGivesUpMembersThatCouldComeBack(t *testing.T) {
	parallel(t, 3)
	w := newBusyCluster(t, 3)
	hide := func(volume string) error { return os.Chmod(filepath.Join(volume, "data", "member"), 0) }
	names := w.memberNames()
	w.breakVolumes(map[string]func(string) error{names[0]: hide, names[1]: hide})
	w.await("the operator reports a loss of quorum that may be temporary", func() {
		w.Expect(w.get().Status.QuorumLoss).To(gomega.HaveField("Permanent", false))
	})
	output, err := w.tryPlugin("recover", w.name, "--yes")
	w.Expect(err).To(gomega.MatchError(gomega.ContainSubstring("the quorum returns once they start")), output)
	w.Expect(w.get().Spec.Recovery).To(gomega.BeNil())
	w.recover(3, "--force")
}

// TestClusterRecoversAfterTwoNodesAreDestroyed is not parallel, because it stops nodes. At first the operator cannot know that the nodes
// are off. Later one of them comes back with its old member.
func TestClusterRecoversAfterTwoNodesAreDestroyed(t *testing.T) {
	w := newBusyCluster(t, 3, nodeGrace(shortGrace))
	lead, _, err := testbed.Leader(w.ctx)
	w.Expect(err).NotTo(gomega.HaveOccurred())
	var off []string
	for _, node := range []string{"node1", "node2", "node3"} {
		if node != lead.Spec.NodeName {
			off = append(off, node)
		}
	}
	returning := w.pod(w.memberOn(off[0]))
	w.Expect(testbed.CutNode(w.ctx, off[0])).To(gomega.Succeed()) // its member keeps running
	t.Cleanup(func() { w.Expect(testbed.HealNode(context.Background(), off[0])).To(gomega.Succeed()) })
	killNode(t, off[1])
	w.await("the operator reports a loss of quorum that may be temporary", func() {
		loss := w.get().Status.QuorumLoss
		w.Expect(loss).NotTo(gomega.BeNil())
		w.Expect(loss.Permanent).To(gomega.BeFalse())
		w.Expect(loss.Members).To(gomega.ContainElement(gomega.HaveField("Message", gomega.ContainSubstring("the node "+off[0]+" is down"))))
		w.Expect(loss.Members).To(gomega.ContainElement(gomega.HaveField("Message", gomega.ContainSubstring("the node "+off[1]+" is down"))))
	})
	output, err := w.tryPlugin("recover", w.name, "--yes")
	w.Expect(err).To(gomega.MatchError(gomega.ContainSubstring("the quorum returns once they start")), output)
	w.Expect(w.get().Spec.Recovery).To(gomega.BeNil())

	w.t.Log(w.runPlugin("recover", w.name, "--yes", "--node-off", off[0], "--node-off", off[1]))
	w.awaitAcks(w.load, 20)
	recovered := w.get().Status.ClusterID
	w.Expect(bed.Processes(returning, "etcd")).NotTo(gomega.BeEmpty(), "the old member still runs")
	w.expectNoService(returning)
	w.Expect(testbed.HealNode(w.ctx, off[0])).To(gomega.Succeed())
	w.await("the old member ends", func() {
		w.expectNoService(returning)
		w.Expect(bed.Processes(returning, "etcd")).To(gomega.BeEmpty())
	})
	w.Expect(w.get().Status.ClusterID).To(gomega.Equal(recovered))
	w.Expect(w.memberNames()).NotTo(gomega.ContainElement(returning.Name))
	w.awaitAcks(w.load, 20)
	w.Expect(w.load.Stop()).To(gomega.Succeed())
}

// expectNoService verifies that no Service leads to a Pod, not even one that publishes members that are not ready.
func (c *cluster) expectNoService(pod *corev1.Pod) {
	var services discoveryv1.EndpointSliceList
	c.Expect(testbed.List(c.ctx, &services, client.InNamespace(c.namespace))).To(gomega.Succeed())
	c.Expect(services.Items).NotTo(gomega.BeEmpty())
	for _, s := range services.Items {
		for _, e := range s.Endpoints {
			c.Expect(e.Addresses).NotTo(gomega.ContainElement(pod.Status.PodIP), s.Name)
		}
	}
}
