//go:build e2e

package e2e

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
)

// TestOperatorUpgradeCompletesRecoveriesInEveryPhase lets a released operator begin restores in place and recoveries from a lost quorum,
// and holds each in another phase. The operator of this tree has to complete them without a new request.
func TestOperatorUpgradeCompletesRecoveriesInEveryPhase(t *testing.T) {
	deployRelease(t, releasedWithRecoveries)
	all := beginHeldRecoveries(t)
	deploy(t)
	all[0].await("the new operator leads", func() {
		all[0].Expect(testbed.Leader(t.Context())).Error().NotTo(gomega.HaveOccurred())
	})
	for _, r := range all {
		r.release()
	}
	for _, r := range all {
		r.awaitPhase(v1alpha2.RecoveryComplete)
		r.awaitReady(*r.get().Spec.Replicas)
		r.verifyData()
		r.Expect(r.doAs(anonymous, putKey("after"))).To(gomega.Succeed())
	}
}

// TestOperatorUpgradeKeepsSuccessorsAndPreparesRecoveries upgrades the releases that have successors. Only the second one prepares them
// before the request.
func TestOperatorUpgradeKeepsSuccessorsAndPreparesRecoveries(t *testing.T) {
	for _, commit := range []string{releasedWithPromotions, releasedWithPatches} {
		t.Run(commit, func(t *testing.T) { upgradeDuringRecoveries(t, commit) })
	}
}

func upgradeDuringRecoveries(t *testing.T, commit string) {
	deployRelease(t, commit)
	var all []*heldRecovery
	for _, phase := range []v1alpha2.RecoveryPhase{"", v1alpha2.RecoveryChecking, v1alpha2.RecoveryStopping, v1alpha2.RecoveryReplacing} {
		all = append(all, &heldRecovery{cluster: newCluster(t, replicas(2)), phase: phase, afterLoss: true})
	}
	for _, r := range all {
		r.awaitReady(2)
		r.loseSecondMember()
	}
	unrequested, held := all[0], all[1:]
	for _, r := range held {
		r.begin()
	}
	for _, r := range held {
		r.awaitPhase(r.phase)
	}
	var prepared *corev1.Pod
	if commit == releasedWithPatches {
		prepared = unrequested.awaitPrepared()
	}
	deploy(t)
	prepared = cmp.Or(prepared, unrequested.awaitPrepared())
	for _, r := range held {
		r.release()
	}
	unrequested.runPlugin("recover", unrequested.name, "--yes")
	unrequested.expectStartedFrom(prepared)
	for _, r := range all {
		r.awaitPhase(v1alpha2.RecoveryComplete)
		r.awaitReady(2)
		r.verifyData()
	}
}

// heldRecovery is a recovery that cannot get past a phase until its release.
type heldRecovery struct {
	*cluster
	phase      v1alpha2.RecoveryPhase
	afterLoss  bool   // it follows a loss of quorum; otherwise it restores a snapshot in place
	source     string // the PVC with the data
	release    func()
	verifyData func()
}

// beginHeldRecoveries takes all clusters through one stage after the other, so that their waits overlap.
func beginHeldRecoveries(t *testing.T) []*heldRecovery {
	t.Helper()
	snapshots := testbed.ZonalVolumes(t, storagev1.VolumeBindingImmediate, bed.OneZone)
	all := []*heldRecovery{{cluster: newCluster(t, replicas(1)), phase: v1alpha2.RecoveryChecking}} // only a restore has this phase
	for _, phase := range []v1alpha2.RecoveryPhase{v1alpha2.RecoveryStopping, v1alpha2.RecoveryReplacing, v1alpha2.RecoveryForming} {
		all = append(all, &heldRecovery{cluster: newCluster(t, replicas(1)), phase: phase},
			&heldRecovery{cluster: newCluster(t, replicas(2)), phase: phase, afterLoss: true})
	}
	for _, r := range all {
		r.awaitReady(*r.get().Spec.Replicas)
		if r.afterLoss {
			r.loseSecondMember()
		} else {
			r.saveSnapshot(snapshots)
		}
	}
	for _, r := range all {
		r.begin()
	}
	for _, r := range all {
		if r.phase == v1alpha2.RecoveryForming {
			r.moveOnToForming()
		}
	}
	for _, r := range all {
		r.awaitPhase(r.phase)
	}
	return all
}

// loseSecondMember empties one of two volumes. The other one has every acknowledged write.
func (r *heldRecovery) loseSecondMember() {
	w, names := &busyCluster{r.cluster, r.startLoad()}, r.memberNames()
	r.Expect(w.load.Stop()).To(gomega.Succeed())
	w.breakVolumes(map[string]func(string) error{names[1]: bed.Wipe})
	r.source, r.verifyData = "data-"+names[0], func() { r.verify(w.load) }
}

func (r *heldRecovery) saveSnapshot(class string) {
	saved := r.writeAndSnapshotDirectly(anonymous)
	r.source, r.verifyData = "backups", func() { r.expectRestored(saved) }
	r.Expect(testbed.Create(r.ctx, &corev1.PersistentVolumeClaim{
		Namespace: r.namespace, Name: r.source,
		Spec: corev1.PersistentVolumeClaimSpec{
			AccessModes: []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce}, StorageClassName: &class,
			Resources: corev1.VolumeResourceRequirements{Requests: corev1.ResourceList{corev1.ResourceStorage: resource.MustParse("1Gi")}},
		},
	})).To(gomega.Succeed())
	r.await("the snapshot is on its volume", func() {
		dir, err := testbed.VolumeDir(r.ctx, r.namespace, r.source)
		r.Expect(err).NotTo(gomega.HaveOccurred())
		r.storeFile(dir, "saved.db", saved.snapshot)
	})
}

// begin puts the obstacle in place, and requests the recovery with only the fields that the released operator knows.
func (r *heldRecovery) begin() {
	request := &v1alpha2.RecoverySpec{
		Token:  fmt.Sprintf("restore-%s-%d", r.get().UID, time.Now().Unix()),
		Source: &v1alpha2.SnapshotLocation{PVC: &v1alpha2.PVCLocation{ClaimName: r.source, SubPath: "saved.db"}},
	}
	if r.afterLoss {
		request = &v1alpha2.RecoverySpec{Token: (&busyCluster{cluster: r.cluster}).awaitQuorumLoss().Token}
	}
	switch first := r.memberNames()[0]; r.phase {
	case v1alpha2.RecoveryChecking:
		r.release = testbed.WithholdVolume(r.t, r.namespace, r.source)
	case v1alpha2.RecoveryStopping:
		r.release = r.delayDeletion(r.pod(first))
	default:
		r.release = r.delayDeletion(r.member(first))
	}
	r.change(func(o *v1alpha2.EtcdCluster) { o.Spec.Recovery = request })
}

// moveOnToForming withholds the source after it was read, so that the Pod of the first new member waits for it.
func (r *heldRecovery) moveOnToForming() {
	r.awaitPhase(v1alpha2.RecoveryReplacing)
	handOver := testbed.WithholdVolume(r.t, r.namespace, r.source)
	r.release()
	r.release = handOver
	r.await("the Pod of the first new member has a node", func() {
		r.Expect(r.pods()).To(gomega.ConsistOf(gomega.HaveField("Spec.NodeName", gomega.Not(gomega.BeEmpty()))))
	})
}

// delayDeletion gives an object its only finalizer, until release or the end of the test.
func (r *heldRecovery) delayDeletion(o client.Object) (release func()) {
	r.Expect(o.GetFinalizers()).To(gomega.BeEmpty())
	set := func(finalizers string) {
		patch := client.RawPatch(types.MergePatchType, []byte(`{"metadata":{"finalizers":`+finalizers+`}}`))
		r.Expect(client.IgnoreNotFound(testbed.Patch(context.Background(), o, patch))).To(gomega.Succeed())
	}
	set(`["example.com/held"]`)
	release = sync.OnceFunc(func() { set("null") })
	r.t.Cleanup(release)
	return release
}

func (r *heldRecovery) awaitPhase(want v1alpha2.RecoveryPhase) {
	r.t.Helper()
	what := fmt.Sprintf("the recovery from %s in %s, held in %s,", r.source, r.namespace, r.phase)
	r.await(fmt.Sprintf("%s is %s", what, want), func() {
		o := r.get()
		is := o.Status.Recovery
		r.Expect(is).NotTo(gomega.BeNil())
		if is.Phase != want && (is.Phase == v1alpha2.RecoveryFailed || is.Phase == v1alpha2.RecoveryComplete) {
			r.t.Fatalf("%s is %s, want %s: %s", what, is.Phase, want, is.Message)
		}
		r.Expect(is.Phase).To(gomega.Equal(want), condition(o, v1alpha2.ConditionReady))
	})
}
