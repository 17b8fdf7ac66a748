//go:build e2e

package e2e

import (
	"maps"
	"testing"
	"time"

	"github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	apiresource "k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
)

func (c *cluster) saveSnapshot() {
	c.t.Helper()
	claim := resource.PVC(&c.members()[0])
	claim.ObjectMeta, claim.Spec.StorageClassName = metav1.ObjectMeta{Namespace: c.namespace, Name: "backups"}, nil
	c.Expect(testbed.Create(c.ctx, claim)).To(gomega.Succeed())
	c.runPlugin("snapshot", "create", c.name, "--name", "saved", "--to", "pvc://backups", "--wait")
}

// restoreFrom restores the cluster in place, and waits until it has all its members again.
func (w *busyCluster) restoreFrom(source string) {
	w.t.Helper()
	w.load.Journal.TakeGap()
	w.t.Log(w.runPlugin("restore", w.name, "--in-place", "--from", source, "--apply"))
	w.awaitAcks(w.load, 20)
	w.t.Logf("the restore from %s interrupted writes for %s", source, w.load.Journal.TakeGap().Took)
	w.awaitReady(*w.get().Spec.Replicas)
}

// TestRestoreAndRecoveryWorkOnEveryKindOfStorage goes back to a snapshot, takes the previous data back, and then loses the quorum.
func TestRestoreAndRecoveryWorkOnEveryKindOfStorage(t *testing.T) {
	t.Parallel()
	kinds := maps.Clone(storageKinds)
	kinds["one-more-volume"] = kinds["zonal-first-consumer"]
	for kind, newClass := range kinds {
		t.Run(kind, func(t *testing.T) {
			parallel(t, 3)
			c := newCluster(t, onStorage(newClass(t)))
			c.awaitReady(3)
			testbed.ForbidMultiAttach(t, c.namespace)
			w := &busyCluster{c, c.startLoad()}
			w.saveSnapshot()
			if kind == "one-more-volume" {
				testbed.LeaveRoomForVolumes(t, w.namespace, 1)
			}
			w.restoreFrom("saved")
			w.expectKeys(w.promisedKeys())
			previous := w.load.Journal.AckedOutside(w.get().Status.Recovery.StoppedAt.Add(-time.Second), time.Now().Add(time.Hour))
			w.restoreFrom("previous")
			w.expectKeys(previous)

			names := w.memberNames()
			w.breakVolumes(map[string]func(string) error{names[0]: bed.Wipe, names[1]: bed.Wipe})
			w.awaitQuorumLoss()
			t.Log(w.runPlugin("recover", w.name, "--yes"))
			w.awaitAcks(w.load, 20)
			w.awaitReady(3)
			w.expectKeys(append(previous, w.load.Journal.AckedOutside(time.Time{}, w.get().Status.Recovery.StoppedAt.Time)...))
		})
	}
}

// TestWithdrawnRestoreKeepsMembersAndWrites holds a restore in each phase that has a way back, and withdraws it there. After the point of
// no return, a withdrawal has no effect.
func TestWithdrawnRestoreKeepsMembersAndWrites(t *testing.T) {
	parallel(t, 3)
	w := newBusyCluster(t, 3)
	before, names := w.memberIDs(), w.memberNames()
	ask := func(source *v1alpha2.SnapshotLocation, volumes ...string) {
		w.change(func(c *v1alpha2.EtcdCluster) {
			token := intent.RecoveryToken(intent.RestoreToken, c.UID, intent.LastRecoveryNumber(c)+1)
			c.Spec.Recovery = &v1alpha2.RecoverySpec{Token: token, Source: source, Volumes: volumes}
		})
	}
	revert := func() { w.change(func(c *v1alpha2.EtcdCluster) { c.Spec.Recovery = nil }) }
	setFinalizers := func(o client.Object, list string) {
		patch := client.RawPatch(types.MergePatchType, []byte(`{"metadata":{"finalizers":`+list+`}}`))
		w.Expect(testbed.Patch(w.ctx, o, patch)).To(gomega.Succeed())
	}
	present := []string{"data-" + names[0], "data-" + names[1], "data-" + names[2]}

	ask(&v1alpha2.SnapshotLocation{PVC: &v1alpha2.PVCLocation{ClaimName: "absent", SubPath: "saved.db"}})
	w.await("the condition names the obstacle", func() {
		w.Expect(meta.FindStatusCondition(w.get().Status.Conditions, v1alpha2.ConditionRecovering)).
			To(gomega.HaveField("Message", gomega.ContainSubstring(`"absent" not found`)))
	})
	revert()
	w.awaitRecoveryPhase(v1alpha2.RecoveryFailed)

	setFinalizers(w.pod(names[0]), `["example.com/hold"]`)
	ask(nil, present...)
	w.await("the members have stopped", func() {
		w.Expect(w.pods()).To(gomega.ConsistOf(gomega.HaveField("Status.Phase", gomega.Not(gomega.Equal(corev1.PodRunning)))))
	})
	t.Log(w.runPlugin("restore", w.name, "--in-place", "--cancel"))
	setFinalizers(w.pod(names[0]), "null")
	w.awaitReady(3)
	w.Expect(w.memberIDs()).To(gomega.Equal(before))
	w.verify(w.load)

	setFinalizers(w.member(names[0]), `["example.com/hold"]`)
	ask(nil, present...)
	w.cancelTooLate(v1alpha2.RecoveryReplacing)
	w.limitMembers("0")
	setFinalizers(w.member(names[0]), "null")
	w.cancelTooLate(v1alpha2.RecoveryForming)
	w.limitMembers("1")
	w.cancelTooLate(v1alpha2.RecoveryGrowing)
	w.limitMembers("3")
	w.awaitRecoveryPhase(v1alpha2.RecoveryComplete)
	w.Expect(w.get().Status.Recovery.Data.Complete).To(gomega.BeTrue())
	w.stopAndVerify(w.load)
}

func (c *cluster) awaitRecoveryPhase(phase v1alpha2.RecoveryPhase) {
	c.t.Helper()
	c.await("the phase "+string(phase), func() { c.Expect(c.get().Status.Recovery).To(gomega.HaveField("Phase", phase)) })
}

func (c *cluster) cancelTooLate(phase v1alpha2.RecoveryPhase) {
	c.t.Helper()
	c.awaitRecoveryPhase(phase)
	output, err := c.tryPlugin("restore", c.name, "--in-place", "--cancel")
	c.Expect(err).To(gomega.MatchError(gomega.ContainSubstring("too late")), output)
	c.Expect(c.get().Status.Recovery.Phase).To(gomega.Equal(phase))
}

func (c *cluster) limitMembers(count string) {
	c.t.Helper()
	c.setQuota(corev1.ResourceList{"count/etcdmembers.etcd-operator.cozystack.io": apiresource.MustParse(count)})
}

// TestClusterInMemoryIsRestoredAndRecoveredFromItsSurvivor has members that cannot pause.
func TestClusterInMemoryIsRestoredAndRecoveredFromItsSurvivor(t *testing.T) {
	parallel(t, 3)
	w := newBusyCluster(t, 3, autoTLS, func(c *v1alpha2.EtcdCluster) { c.Spec.Storage.Medium = v1alpha2.StorageMediumMemory })
	names := w.memberNames()
	for _, name := range names[:2] {
		w.Expect(testbed.Delete(w.ctx, w.pod(name))).To(gomega.Succeed())
	}
	w.Expect(w.awaitQuorumLoss().Data.Name).To(gomega.Equal(names[2]))
	t.Log(w.runPlugin("recover", w.name, "--yes"))
	w.awaitReady(3)
	promised := w.promisedKeys()
	w.saveSnapshot()
	w.restoreFrom("saved")
	w.expectKeys(promised)
	w.Expect(w.runPlugin("snapshot", "list", w.name)).To(gomega.ContainSubstring("before-restore"))
}
