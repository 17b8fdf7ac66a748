//go:build e2e

package e2e

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
)

// fault is a failure that a test causes at one member. reason is the reason for which the operator must replace the member.
type fault struct {
	name   string
	reason string
	harm   func(w *busyCluster, victim string)
}

// runFaults causes the faults one after another in the same cluster, alternately at a follower and at the leader.
func (w *busyCluster) runFaults(faults []fault) {
	w.t.Helper()
	for i, f := range faults {
		victim := w.leader()
		if i%2 == 0 {
			victim = follower(w.cluster)
		}
		w.t.Logf("fault: %s", f.name)
		w.expectReplacement(victim, f.reason, func() { f.harm(w, victim) })
		w.verify(w.load)
	}
}

func harmVolume(change func(volume string) error) func(w *busyCluster, victim string) {
	return func(w *busyCluster, victim string) { w.harmVolume(victim, change) }
}

// TestMemberWithAnEmptiedVolumeIsReplaced empties a volume right after the leader was killed. Then it requests the replacement of a
// healthy member.
func TestMemberWithAnEmptiedVolumeIsReplaced(t *testing.T) {
	parallel(t, 4)
	w := newBusyCluster(t, 3)
	w.killLeader()
	names := w.memberNames()
	w.expectReplacement(names[0], v1alpha2.FailureDataLost, func() { w.harmVolume(names[0], bed.Wipe) })
	w.verify(w.load)
	w.expectReplacement(names[1], v1alpha2.FailureRequested, func() { w.requestReplacement(names[1]) })
	w.stopAndVerify(w.load)
}

// killLeader kills etcd in the leading member, and waits until the cluster is Ready again.
func (w *busyCluster) killLeader() {
	w.t.Helper()
	p := w.pod(w.recentLeader())
	w.Expect(bed.Signal(p, "etcd", syscall.SIGKILL)).To(gomega.Succeed())
	w.await(p.Name+" has restarted", func() {
		is := w.pod(p.Name).Status.ContainerStatuses[0]
		w.Expect(is.RestartCount).To(gomega.BeNumerically(">", p.Status.ContainerStatuses[0].RestartCount))
		w.Expect(is.Ready).To(gomega.BeTrue())
	})
	w.awaitReady(3)
}

// TestMemberWithADeletedPVCIsReplaced also covers other ways to lose a volume's data: a deleted write-ahead log, a deleted
// PersistentVolume, and the data of another member.
func TestMemberWithADeletedPVCIsReplaced(t *testing.T) {
	parallel(t, 3)
	w := newBusyCluster(t, 3, manyReplacements)
	w.runFaults([]fault{
		{
			name: "claim deleted", reason: v1alpha2.FailureVolumeMissing,
			harm: func(w *busyCluster, victim string) {
				w.withoutPod(victim, func() { w.Expect(testbed.DeleteByHand(w.ctx, w.claim(victim))).To(gomega.Succeed()) })
			},
		},
		{
			name: "claim deleted while the Pod runs", reason: v1alpha2.FailureVolumeTerminating,
			harm: func(w *busyCluster, victim string) {
				w.Expect(testbed.DeleteByHand(w.ctx, w.claim(victim))).To(gomega.Succeed())
			},
		},
		{
			name: "write-ahead log deleted", reason: v1alpha2.FailureDataLost,
			harm: harmVolume(func(volume string) error { return os.RemoveAll(filepath.Join(volume, "data", "member", "wal")) }),
		},
		{
			name: "PersistentVolume deleted", reason: v1alpha2.FailureVolumeLost,
			harm: func(w *busyCluster, victim string) {
				w.Expect(testbed.RemovePersistentVolume(w.ctx, w.namespace, "data-"+victim)).To(gomega.Succeed())
				w.await("the claim's phase is Lost", func() { w.Expect(w.claim(victim).Status.Phase).To(gomega.Equal(corev1.ClaimLost)) })
				w.Expect(testbed.Delete(w.ctx, w.pod(victim), client.GracePeriodSeconds(0))).To(gomega.Succeed())
			},
		},
		{
			name: "another member's data", reason: v1alpha2.FailureForeignData,
			harm: func(w *busyCluster, victim string) {
				other := w.leader()
				if other == victim {
					other = follower(w.cluster)
				}
				theirs := w.volumeDir(other)
				w.harmVolume(victim, func(volume string) error {
					shell(w.t, `rm -rf "$1"/* && cp -a "$2"/* "$1"`, volume, theirs)
					return nil
				})
			},
		},
	})
	w.stopAndVerify(w.load)
}

func TestMemberWithDamagedFilesIsReplaced(t *testing.T) {
	parallel(t, 3)
	w := newBusyCluster(t, 3, manyReplacements)
	w.awaitAcks(w.load, 200) // the log and the database need some content to damage
	w.runFaults([]fault{
		{name: "record in the write-ahead log flipped", reason: v1alpha2.FailureCorruptLog, harm: harmVolume(bed.FlipLog)},
		{name: "meta pages of the database scrambled", reason: v1alpha2.FailureCorruptDatabase, harm: harmVolume(bed.ScrambleDatabase)},
		{name: "all other pages of the database scrambled", reason: v1alpha2.FailureCorruptDatabase, harm: harmVolume(bed.ScramblePages)},
		{
			name: "first page of every file overwritten", reason: v1alpha2.FailureForeignData,
			harm: harmVolume(func(volume string) error {
				shell(t, `find "$1" -type f -exec dd if=/dev/urandom of={} bs=4096 count=1 conv=notrunc status=none \;`, volume)
				return nil
			}),
		},
		{
			name: "database truncated", reason: v1alpha2.FailureDataLost,
			harm: harmVolume(func(volume string) error { return bed.TruncateDatabase(volume, 16<<10) }),
		},
	})
	w.stopAndVerify(w.load)
}

const recognizableValue = "this value is unique and is in the database once or twice"

// corruptValue writes a value and flips a bit of it in the database of one member. It first writes other keys, because etcd would
// overwrite a page that is still changing.
func (w *busyCluster) corruptValue(victim string) {
	w.t.Helper()
	w.put("rot", recognizableValue)
	w.awaitAcks(w.load, 300)
	w.Expect(bed.FlipValue(w.volumeDir(victim), []byte(recognizableValue))).To(gomega.Succeed())
	w.awaitAcks(w.load, 50)
	w.Expect(bed.Holds(w.volumeDir(victim), []byte(recognizableValue))).To(gomega.BeFalse(), "etcd has overwritten the flipped bit")
}

// compact compacts etcd's history up to the current revision.
func (w *busyCluster) compact() {
	w.t.Helper()
	etcdClient := w.dialAll()
	got, err := etcdClient.Get(w.callContext(), "rot")
	w.Expect(err).NotTo(gomega.HaveOccurred())
	_, err = etcdClient.Compact(w.callContext(), got.Header.Revision)
	w.Expect(err).NotTo(gomega.HaveOccurred())
}

// TestMemberWithCorruptDataIsReplacedAndTheAlarmDisarmed flips a bit while the member runs. Comparing the members' data finds it,
// at the latest after the next compaction. The alarm must then be disarmed, because etcd rejects writes until then.
func TestMemberWithCorruptDataIsReplacedAndTheAlarmDisarmed(t *testing.T) {
	for _, version := range []string{"3.5.35", "3.6.16", "3.7.5"} {
		t.Run(version, func(t *testing.T) {
			parallel(t, 3)
			w := newBusyCluster(t, 3, manyReplacements, withVersion(version))
			victim := follower(w.cluster)
			w.expectReplacement(victim, v1alpha2.FailureDataDiverged, func() {
				w.corruptValue(victim)
				w.compact()
			})
			w.expectNoAlarm()
			w.awaitAcks(w.load, 20)
			w.stopAndVerify(w.load)
		})
	}
}

func TestMemberWithCorruptDataIsReplacedBeforeItIsCopied(t *testing.T) {
	parallel(t, 4)
	w := newBusyCluster(t, 3, manyReplacements)
	leader, requested := w.leader(), follower(w.cluster)
	w.corruptValue(leader)
	w.requestReplacement(requested)
	w.await("both members are replaced", func() {
		w.Expect(w.memberNames()).NotTo(gomega.ContainElement(gomega.BeElementOf(leader, requested)))
	})
	w.awaitReady(3)
	for _, name := range w.memberNames() {
		w.await(name+" has the right value", func() {
			w.Expect(bed.Holds(w.volumeDir(name), []byte(recognizableValue))).To(gomega.BeTrue())
		})
	}
	w.stopAndVerify(w.load)
}

func TestMemberWithDataCorruptedWhileItWasDownIsReplaced(t *testing.T) {
	parallel(t, 3)
	w := newBusyCluster(t, 3, manyReplacements)
	victim := follower(w.cluster)
	w.put("rot", recognizableValue)
	w.expectReplacement(victim, v1alpha2.FailureDataDiverged, func() {
		w.await("the value has reached the database file", func() {
			w.Expect(bed.Holds(w.volumeDir(victim), []byte(recognizableValue))).To(gomega.BeTrue())
		})
		w.harmVolume(victim, func(volume string) error { return bed.FlipValue(volume, []byte(recognizableValue)) })
		w.await("all members are healthy", func() {
			for _, line := range w.get().Status.Members {
				w.Expect(line.Healthy).To(gomega.BeTrue())
			}
		})
		w.compact()
	})
	w.expectNoAlarm()
	w.stopAndVerify(w.load)
}

func (w *busyCluster) expectNoAlarm() {
	w.t.Helper()
	w.await("no alarm is raised", func() {
		alarms, err := w.dialAll().AlarmList(w.callContext())
		w.Expect(err).NotTo(gomega.HaveOccurred())
		w.Expect(alarms.Alarms).To(gomega.BeEmpty())
	})
}
