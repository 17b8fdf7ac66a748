package simulation

import (
	"context"
	"errors"
	"testing"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/storage"
)

// randomMember returns any member, including the leader.
func (w *world) randomMember() *v1alpha2.EtcdMember {
	var members v1alpha2.EtcdMemberList
	w.must(w.store.List(context.Background(), &members))
	return &members.Items[w.rng.IntN(len(members.Items))]
}

// claimNameOf returns the name of a member's PVC. After a recovery, it may come from an earlier member.
func (w *world) claimNameOf(member string) string {
	m := &v1alpha2.EtcdMember{}
	if w.store.Get(context.Background(), types.NamespacedName{Namespace: namespace, Name: member}, m) != nil {
		return identity.PVCName(member)
	}
	return identity.PVCNameOf(m)
}

func (w *world) claimOf(member string) *corev1.PersistentVolumeClaim {
	claim := &corev1.PersistentVolumeClaim{}
	w.must(w.store.Get(context.Background(), types.NamespacedName{Namespace: namespace, Name: w.claimNameOf(member)}, claim))
	return claim
}

// deletePod deletes the Pod of a member, which ends its process.
func (w *world) deletePod(member string) {
	pod := &corev1.Pod{}
	w.must(w.store.Get(context.Background(), types.NamespacedName{Namespace: namespace, Name: member}, pod))
	w.must(w.store.Delete(context.Background(), pod))
	w.kubelet.sync(context.Background())
}

// loseVolume deletes the PVC and the Pod of a random member.
func loseVolume(w *world) { w.loseVolumeOf(w.randomMember().Name) }

func (w *world) loseVolumeOf(m string) {
	w.deletePod(m)
	w.deleteUnusedPVCOf(m)
}

// deleteUnusedPVCOf deletes a PVC that no Pod uses. The test does this on purpose, so the watchdog must not report it.
func (w *world) deleteUnusedPVCOf(m string) {
	claim, before := w.claimOf(m), w.watchdog.disabled
	w.watchdog.disabled = true
	w.must(w.store.Delete(context.Background(), claim))
	w.watchdog.disabled = before
	w.etcd.Wipe(string(claim.UID))
}

// wipeVolume empties the volume of a random member, including the launcher's marker file, which says whose data it is.
func wipeVolume(w *world) {
	m := w.randomMember()
	claim := w.claimOf(m.Name)
	w.deletePod(m.Name)
	w.etcd.Wipe(string(claim.UID))
	delete(w.kubelet.markers, claim.UID)
}

// reinstallNode empties the volume of a random member while its Pod continues to exist, as if the node had been reinstalled with the same
// name.
func reinstallNode(w *world) {
	m := w.randomMember()
	pod := &corev1.Pod{}
	w.must(w.store.Get(context.Background(), client.ObjectKeyFromObject(m), pod))
	w.kubelet.find(pod.UID).Stop()
	claim := w.claimOf(m.Name)
	w.etcd.Wipe(string(claim.UID))
	delete(w.kubelet.markers, claim.UID)
}

// verifyVolumes requires all acknowledged writes and three volumes in use. A wiped volume is set aside, not deleted.
func (w *world) verifyVolumes() {
	w.t.Helper()
	w.verify()
	var claims corev1.PersistentVolumeClaimList
	w.must(w.store.List(context.Background(), &claims))
	used := 0
	for i := range claims.Items {
		if !storage.IsSetAside(&claims.Items[i]) {
			used++
		}
	}
	if used != 3 {
		w.t.Fatalf("%d of %d volumes are in use, want 3", used, len(claims.Items))
	}
}

// runningRecorded starts three members, and remembers their names, IDs and volumes for verifySameMembers.
func runningRecorded(w *world) {
	running(3, "")(w)
	for range 50 { // until the volumes are annotated with the IDs of their members
		w.turn()
	}
	w.recordIdentities()
}

// deleteMembers returns a function that deletes n random EtcdMembers, as a user might. Their Pods are deleted with them.
func deleteMembers(n int) func(*world) {
	return func(w *world) {
		w.watchdog.membersDeleted = true
		for range n {
			w.must(w.store.Delete(context.Background(), w.randomMember()))
		}
		w.collectGarbage(context.Background())
		w.kubelet.sync(context.Background())
	}
}

// areMembersAdopted reports whether all three EtcdMembers exist again, with their member IDs and volumes recorded, and are ready.
func areMembersAdopted(w *world) bool {
	var members v1alpha2.EtcdMemberList
	w.must(w.store.List(context.Background(), &members))
	for i := range members.Items {
		if members.Items[i].Status.Incarnation == nil {
			return false
		}
	}
	return len(members.Items) == 3 && len(w.kubelet.processes) == 3 && w.ready()
}

// fillQuota fills the database of a member up to its quota. Once the operator reports the alarm, the database shrinks again.
func fillQuota(w *world) {
	p := w.kubelet.processes[w.rng.IntN(len(w.kubelet.processes))]
	p.SetDBSize(v1alpha2.DefaultQuotaBackendBytes, 0)
	w.must(p.RaiseAlarm(etcd.AlarmNoSpace))
	w.waitFor("the status reports that etcd accepts no writes", func() bool {
		is := meta.FindStatusCondition(w.cluster().Status.Conditions, v1alpha2.ConditionAvailable)
		return is.Reason == v1alpha2.ReasonNoSpaceAlarm
	})
	p.SetDBSize(0, 0)
}

func isAvailable(w *world) bool {
	return w.ready() && meta.IsStatusConditionTrue(w.cluster().Status.Conditions, v1alpha2.ConditionAvailable)
}

// deleteUsedPVC deletes the PVC of a random member while its Pod runs. Kubernetes keeps the PVC until the Pod is gone.
func deleteUsedPVC(w *world) { w.deleteUsedPVCOf(w.randomMember().Name) }

func (w *world) deleteUsedPVCOf(m string) {
	claim := w.claimOf(m)
	claim.Finalizers = append(claim.Finalizers, claimProtection)
	w.must(w.store.Update(context.Background(), claim))
	w.watchdog.disabled = true
	w.must(w.store.Delete(context.Background(), claim))
	w.watchdog.disabled = false
}

const claimProtection = "kubernetes.io/pvc-protection"

func TestQuotaThatRefusesTheDisruptionBudgetDoesNotPreventReplacements(t *testing.T) {
	w := newWorld(t, 1)
	running(3, "")(w)
	w.validate = func(o client.Object) error {
		if _, budget := o.(*policyv1.PodDisruptionBudget); budget {
			return apierrors.NewForbidden(schema.GroupResource{Resource: "poddisruptionbudgets"}, o.GetName(), errors.New("exceeded quota"))
		}
		return nil
	}
	var budgets policyv1.PodDisruptionBudgetList
	w.must(w.store.List(context.Background(), &budgets))
	w.must(w.store.Delete(context.Background(), &budgets.Items[0]))
	loseVolume(w)
	w.waitFor("the member is replaced, and the status names the missing object", func() bool {
		is := meta.FindStatusCondition(w.cluster().Status.Conditions, v1alpha2.ConditionReady)
		return w.cluster().Status.ReadyMembers == 3 && len(w.watchdog.memberUIDs) == 4 && is.Reason == "ObjectRefused"
	})
	w.validate = nil
	w.waitFor("all objects exist", w.ready)
	w.verify()
}

func TestVolumesSetAsideAreDeletedAfterTheirTTL(t *testing.T) {
	w := newWorld(t, 1)
	running(3, "")(w)
	wipeVolume(w)
	w.waitFor("the member is replaced", func() bool { return isOneReplaced(w) })
	count := func() int {
		var claims corev1.PersistentVolumeClaimList
		w.must(w.store.List(context.Background(), &claims))
		return len(claims.Items)
	}
	if count() != 4 {
		t.Fatalf("%d volumes exist, want three in use and one set aside", count())
	}
	w.clock.Step(setAsideTTL)
	w.waitFor("the volume that was set aside is deleted", func() bool { return count() == 3 })
	w.verify()
}

const setAsideTTL = 86400e9 // the default of spec.storage.replacedVolumeTTLSeconds
