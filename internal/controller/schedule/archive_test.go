package schedule

import (
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

var caughtUp = task.ArchiverState{CaughtUp: true, Stored: 9}

func TestArchiveBeginsWithOneArchiverAndOneSnapshotWhicheverWriteFails(t *testing.T) {
	whole, _ := followingWorld(t)
	for i := range 2 * len(whole.writes.Log) {
		w := newArchiveWorld(t)
		w.writes.FailAt, w.writes.TakesEffect = i/2+1, i%2 == 0
		w.begin()
	}
}

func TestFollowingArchiveCausesNoRequests(t *testing.T) {
	w, archiver := followingWorld(t)
	w.writes.Log = nil
	w.APIReader = kubetest.RefuseIf(w.store, func(r kubetest.Request) error { t.Errorf("read past the cache: %+v", r); return nil })
	clear(w.responses) // as after a restart of the operator
	for i := range int64(5) {
		w.expect("Following", 1)
		w.answer(archiver, task.ArchiverState{CaughtUp: true, Stored: 100 * i, Lag: time.Duration(i) * time.Second, SpooledBytes: i % 2})
	}
	w.Expect(w.writes.Log).To(BeEmpty())
	w.Expect(w.gauge("lag_seconds")).To(Equal(3.0))
}

func TestOldArchiverStaysUntilTheNewOneHasCaughtUp(t *testing.T) {
	w, old := followingWorld(t)
	accepting := w.Client
	w.Client = kubetest.Refuse[*corev1.Pod](accepting, kubetest.Create, kubetest.Forbidden("pods", "exceeded quota"))
	w.archives.Agent.OperatorImage = "newer"
	w.expect("ArchiverRefused", 1)
	w.Client = accepting
	w.expect("Following", 2)
	next := w.newest().Name
	w.answer(next, task.ArchiverState{})
	w.expect("Following", 2)
	w.answer(old, task.ArchiverState{CaughtUp: true, Lag: time.Hour, SpooledBytes: 1, Reason: task.StoreUnreachable})
	w.expect("StoreUnreachable", 2)
	w.answer(next, caughtUp)
	w.expect("Following", 1)
	w.Expect(w.newest().Name).To(Equal(next))
}

func TestSilentArchiverGetsASecondOneButNoThird(t *testing.T) {
	w, first := followingWorld(t)
	w.responses[first] = Observation{State: w.responses[first].State, At: w.now.Add(-8 * time.Second), Unreachable: true}
	w.expect("Following", 1)
	w.expect("ArchiverSilent", 2)
	second := w.newest().Name
	w.responses[second] = Observation{At: w.now, Unreachable: true}
	w.now = w.now.Add(time.Hour)
	w.expect("ArchiverSilent", 2)
	w.Expect(w.gauge("lag_seconds")).To(BeNumerically(">", 3600))
	w.answer(second, caughtUp)
	w.expect("Following", 1)
	w.Expect(w.newest().Name).To(Equal(second))
}

func TestRunningArchiverLearnsOfMembersAndKeys(t *testing.T) {
	w, archiver := followingWorld(t)
	first := w.key
	w.rotateKey()
	w.addVoter("d")
	w.expect("Following", 1)
	w.Expect(w.newest().Name).To(Equal(archiver))
	w.Expect(resource.OrdersOf(w.newest())).To(And(HaveField("PublicKey", w.key), HaveField("Endpoints", HaveLen(4))))

	w.now = w.now.Add(25 * time.Hour)
	w.run(10 * time.Second)
	w.settle()
	w.Expect(w.schedule().Status.NeededKeys).To(ConsistOf(first[:62], w.key[:62]))
	w.Expect(w.store.Delete(t.Context(), &w.snapshots()[0])).To(Succeed())
	w.settle()
	w.Expect(w.schedule().Status.NeededKeys).To(ConsistOf(w.key[:62]))

	w.Expect(w.store.Delete(t.Context(), &corev1.Secret{Namespace: "ns", Name: "keys"})).To(Succeed())
	w.expect(v1alpha2.ReasonSecretMissing, 1)
	w.Expect(resource.OrdersOf(w.newest()).PublicKey).To(Equal(w.key))
}

func TestGapIsClosedByOneSnapshot(t *testing.T) {
	w, archiver := followingWorld(t)
	w.now, w.revision = w.now.Add(time.Hour), 50
	gaps := []v1alpha2.ArchiveGap{{After: v1alpha2.ArchivePoint{Revision: 20}, ResumedAt: 50}}
	w.answer(archiver, task.ArchiverState{CaughtUp: true, Stored: 60, NeedsSnapshot: 50, Gaps: gaps})
	w.Expect(w.expect("GapOpen", 1).End.Revision).To(BeEquivalentTo(20))
	w.Expect(w.gauge("snapshot_needed")).To(Equal(1.0))
	w.run(2 * time.Minute)
	w.settle() // the archiver has not noticed the snapshot yet
	w.answer(archiver, caughtUp)
	w.Expect(w.expect("Following", 1).Gaps).To(ConsistOf(HaveField("ClosedAt", Not(BeNil()))))
	w.Expect(w.listSnapshots()).To(Equal("08:00CV 09:00C"))
}

func TestRecoveryBeginsATimelineAndLetsTheOldOneEnd(t *testing.T) {
	w, old := followingWorld(t)
	w.answer(old, task.ArchiverState{CaughtUp: true, Stored: 9, SpooledBytes: 1})
	w.changeCluster("QuorumLost", func(*v1alpha2.EtcdCluster) {})
	w.Expect(w.expect("Following", 1).End).To(And(HaveField("Timeline", "1"), HaveField("Revision", int64(9))))
	w.changeCluster("QuorumHealthy", func(c *v1alpha2.EtcdCluster) {
		data := &v1alpha2.RecoveryData{Kind: v1alpha2.DataOnVolume, ClusterID: "1", Revision: 8}
		c.Status.ClusterID, c.Status.Recovery = "2", &v1alpha2.RecoveryStatus{Phase: v1alpha2.RecoveryComplete, Data: data}
	})
	w.Expect(w.expect("ArchiverStarting", 2)).To(And(HaveField("End", BeNil()), HaveField("RestorableSince", BeNil())))
	w.Expect(w.taskOf(w.newest()).Archive.Parent).To(Equal(&v1alpha2.ArchivePoint{Timeline: "1", Revision: 8}))
	w.answer(old, caughtUp)
	w.answer(w.newest().Name, caughtUp)
	w.expect("SnapshotNeeded", 1)
	w.Expect(w.snapshots()).To(HaveLen(2))
}

func scaleTo(replicas int32) func(*v1alpha2.EtcdCluster) {
	return func(c *v1alpha2.EtcdCluster) { c.Spec.Replicas, c.Generation = &replicas, c.Generation+1 }
}

func TestPauseEndsWithARecordThatTheVolumesProve(t *testing.T) {
	w, archiver := followingWorld(t)
	w.changeCluster("QuorumHealthy", scaleTo(0))
	w.settle()
	w.Expect(resource.NotesOf(w.newest()).Synced).To(BeEmpty())
	w.answer(archiver, task.ArchiverState{CaughtUp: true, Stored: 9, Synced: resource.OrdersOf(w.newest()).Sync})
	w.settle()
	w.Expect(resource.NotesOf(w.newest()).Synced).To(HavePrefix("pause-"))
	w.Expect(w.pods(resource.IsFinalRevisionPod)).To(BeEmpty())

	w.changeCluster(v1alpha2.ReasonPaused, func(*v1alpha2.EtcdCluster) {})
	for i, revision := range []int64{8, 10, 9} { // only one member has the last entry
		w.expect("Sealing", 1)
		w.Expect(resource.OrdersOf(w.newest()).EndAt).To(BeZero())
		w.end(w.pods(resource.IsFinalRevisionPod)[i], task.Report{Succeeded: true, Member: &task.MemberData{ClusterID: "1", Revision: revision}})
	}
	w.settle()
	w.Expect(resource.OrdersOf(w.newest()).EndAt).To(BeEquivalentTo(9))
	w.Expect(w.pods(resource.IsFinalRevisionPod)).To(BeEmpty())
	w.answer(archiver, task.ArchiverState{Stored: 9, Ended: true})
	w.Expect(w.expect("Sealed", 1).Sealed).To(BeTrue())
	w.Expect(w.gauge("lag_seconds")).To(Equal(-1.0))

	w.answer(archiver, caughtUp) // from before the order is taken back, so it proves nothing
	w.changeCluster("QuorumLost", scaleTo(3))
	w.settle()
	w.settle()
	w.Expect(resource.OrdersOf(w.newest()).EndAt).To(BeZero())
	w.Expect(resource.NotesOf(w.newest()).Sealed).To(BeTrue())
	w.answer(archiver, caughtUp)
	w.Expect(w.expect("Following", 1).Sealed).To(BeFalse())
	w.Expect(resource.NotesOf(w.newest()).Sealed).To(BeFalse())
}

func TestVolumesAreReadAgainForEachPause(t *testing.T) {
	w, _ := followingWorld(t)
	w.changeCluster(v1alpha2.ReasonPaused, scaleTo(0))
	w.settle()
	for _, pod := range w.pods(resource.IsFinalRevisionPod) {
		w.end(pod, task.Report{Succeeded: true, Member: &task.MemberData{ClusterID: "1", Revision: 1}})
	}
	w.changeCluster("QuorumHealthy", scaleTo(3))
	w.changeCluster(v1alpha2.ReasonPaused, scaleTo(0))
	w.expect("Sealing", 1)
	w.Expect(resource.OrdersOf(w.newest()).EndAt).To(BeZero())
	w.Expect(w.pods(resource.IsFinalRevisionPod)).To(HaveLen(3))
}

func TestPruningWaitsForARestoreAndIsRepeatedUntilItWorks(t *testing.T) {
	w, _ := followingWorld(t)
	scheduled := w.snapshots()[0]
	delete(scheduled.Annotations, v1alpha2.AnnotationExtraBase)
	w.Expect(w.store.Update(t.Context(), &scheduled)).To(Succeed())
	restored := &v1alpha2.EtcdCluster{Namespace: "ns", Name: "copy"}
	source := w.schedule().Spec.Destination
	source.S3.Key += "/"
	restored.Spec.Bootstrap = &v1alpha2.BootstrapSpec{Restore: &v1alpha2.RestoreSpec{Source: &source, Until: &v1alpha2.ArchiveTarget{}}}
	w.create(restored)
	w.change(func(spec *v1alpha2.EtcdSnapshotScheduleSpec) { spec.Retention = keepLast(1) })
	w.settle()
	w.Expect(w.pods(resource.IsPruner)).To(BeEmpty())
	w.Expect(w.store.Delete(t.Context(), restored)).To(Succeed())
	w.settle()
	w.end(w.pods(resource.IsPruner)[0], task.Report{Message: "access denied"})
	w.expect("PruningFailed", 1)
	w.now = w.now.Add(5 * time.Minute)
	w.expect("Following", 1)
	w.end(w.pods(resource.IsPruner)[0], task.Report{Succeeded: true})
	w.settle()
	w.Expect(w.pods(resource.IsPruner)).To(BeEmpty())
}

func TestHelperPodOnADeadNodeIsReplaced(t *testing.T) {
	for name, tc := range map[string]struct {
		begin func(*archiveWorld)
		is    func(*corev1.Pod) bool
	}{
		"pruner": {is: resource.IsPruner, begin: func(w *archiveWorld) {
			w.change(func(spec *v1alpha2.EtcdSnapshotScheduleSpec) {
				spec.Retention = &v1alpha2.SnapshotRetention{KeepFor: &metav1.Duration{Duration: time.Hour}}
			})
		}},
		"inspection": {is: resource.IsFinalRevisionPod, begin: func(w *archiveWorld) { w.changeCluster(v1alpha2.ReasonPaused, scaleTo(0)) }},
	} {
		t.Run(name, func(t *testing.T) {
			w, _ := followingWorld(t)
			tc.begin(w)
			w.settle()
			pod := w.pods(tc.is)[0]
			pod.Spec.NodeName = kubetest.DeadNode
			w.Expect(w.store.Update(t.Context(), pod)).To(Succeed())
			w.Client = kubetest.EvictFromDeadNode(w.Client, w.now.Add(-time.Minute))
			w.APIReader = w.Client
			w.settle()
			w.Expect(w.pods(tc.is)[0]).To(And(HaveField("Name", pod.Name), HaveField("Spec.NodeName", "")))
		})
	}
}

func TestArchiveIsErasedOnlyAfterItsLastSnapshot(t *testing.T) {
	w, _ := followingWorld(t)
	w.change(func(spec *v1alpha2.EtcdSnapshotScheduleSpec) {
		spec.Suspend, spec.DeletionPolicy = true, v1alpha2.SnapshotDelete
	})
	w.expect("Suspended", 0)
	w.Expect(w.gauge("lag_seconds")).To(Equal(-1.0))
	w.change(func(spec *v1alpha2.EtcdSnapshotScheduleSpec) { spec.Continuous = nil })
	w.expect("TurnedOff", 0)
	w.Expect(w.store.Delete(t.Context(), w.schedule())).To(Succeed())
	w.expect("Deleting", 0)
	w.Expect(w.pods(resource.IsPruner)).To(BeEmpty())
	w.playSnapshotController()
	w.expect("Deleting", 0)
	pruner := w.pods(resource.IsPruner)[0]
	w.Expect(w.taskOf(pruner).Archive.Erase).To(BeTrue())
	w.end(pruner, task.Report{Succeeded: true})
	w.settle()
	w.Expect(w.store.Get(t.Context(), nightly, &v1alpha2.EtcdSnapshotSchedule{})).NotTo(Succeed())
}
