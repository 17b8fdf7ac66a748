//go:build e2e

package e2e

import (
	"testing"
	"time"

	"github.com/onsi/gomega"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
)

// expectRefusedRestore requires that a restore fails with these words, and that no member has stopped for it.
func (w *busyCluster) expectRefusedRestore(source, words string) {
	w.t.Helper()
	before := w.podUIDs()
	output, err := w.tryPlugin("restore", w.name, "--in-place", "--from", source, "--apply")
	w.Expect(err).To(gomega.MatchError(gomega.ContainSubstring(words)), output)
	w.t.Log(err)
	w.awaitReady(int32(len(before)))
	w.Expect(w.podUIDs()).To(gomega.Equal(before))
	w.verify(w.load)
}

// TestForcedRecoveryWaitsForASlowAttachment withholds the only volume that is left for longer than force waits for others.
func TestForcedRecoveryWaitsForASlowAttachment(t *testing.T) {
	parallel(t, 3)
	w := newBusyCluster(t, 3, onStorage(storageKinds["zonal-first-consumer"](t)))
	testbed.ForbidMultiAttach(t, w.namespace)
	w.saveSnapshot()
	w.awaitAcks(w.load, 20)
	names := w.memberNames()
	handOver := testbed.WithholdVolume(t, w.namespace, "data-"+names[2])
	w.breakVolumes(map[string]func(string) error{names[0]: bed.Wipe, names[1]: bed.Wipe})
	w.awaitQuorumLoss()
	defer time.AfterFunc(100*time.Second, handOver).Stop()
	w.recover(3, "--force")
	w.Expect(w.get().Status.Recovery.Data.Name).To(gomega.Equal("data-" + names[2]))
}

// TestRestoreWithoutRoomStopsNoMember has no free disk, and disks that are too small for two members.
func TestRestoreWithoutRoomStopsNoMember(t *testing.T) {
	parallel(t, 3)
	w := newBusyCluster(t, 3, withStorageClass(testbed.LocalVolumes(t, "320Mi"), "320Mi"))
	w.saveSnapshot()
	w.expectRefusedRestore("saved", "MiB free, and the restored data needs")
}

// TestVolumeOfANewerVersionIsRestoredOnlyWithThatVersion goes back to data from before a downgrade.
func TestVolumeOfANewerVersionIsRestoredOnlyWithThatVersion(t *testing.T) {
	parallel(t, 2)
	w := newBusyCluster(t, 1, withVersion("3.7.5"))
	previous := w.load.Journal.Acked()
	w.restoreFrom("present")
	w.changeVersion(etcdVersion)
	w.expectRefusedRestore("previous", "it is from etcd 3.7")
	w.changeVersion("3.7.5")
	w.restoreFrom("previous")
	w.expectKeys(previous)
}

// TestRestoreGivesTheAccessOfTheSpec restores a snapshot with a user who was removed since, and then into a cluster without passwords.
func TestRestoreGivesTheAccessOfTheSpec(t *testing.T) {
	parallel(t, 3)
	c := newClusterWithAuth(t, replicas(1), encryptedOnly, authenticated)
	c.awaitReady(1)
	app := account{"app", "app-first"}
	c.Expect(c.doAs(app, putKey("/app/a"))).To(gomega.Succeed())
	c.saveSnapshot()
	c.change(func(o *v1alpha2.EtcdCluster) { o.Spec.Auth.Users, o.Spec.Auth.Roles = nil, nil })
	c.await("the user is removed", func() { c.Expect(c.doAs(app, putKey("/app/a"))).NotTo(gomega.Succeed()) })
	c.awaitReady(1)
	c.runPlugin("restore", c.name, "--in-place", "--from", "saved", "--apply")
	c.Expect(c.doAs(app, putKey("/app/a"))).NotTo(gomega.Succeed())
	c.awaitReady(1)
	log, err := testbed.Kubectl(t, "logs", "--namespace", c.namespace, c.memberNames()[0], "--container", "etcd")
	c.Expect(log, err).To(gomega.ContainSubstring("deleted a role"))
	c.Expect(log).NotTo(gomega.ContainSubstring("deleted a user"), "the user has to be gone before etcd starts")

	staging := newClusterIn(t, c.namespace, "staging", replicas(1))
	staging.awaitReady(1)
	staging.runPlugin("restore", staging.name, "--in-place", "--from", "saved", "--apply")
	staging.awaitReady(1)
	staging.Expect(staging.value("/app/a")).NotTo(gomega.BeEmpty())
}
