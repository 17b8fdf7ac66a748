package simulation

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// recoveryEvents happen before, during and after a recovery.
var recoveryEvents = []func(*history, *v1alpha2.EtcdMember){
	(*history).resize, (*history).pause, (*history).changeSettings, (*history).changeVersion, (*history).requestReplacement,
	(*history).deletePodOf, (*history).killProcess, (*history).wipeVolumeOf, (*history).deleteEtcdMember, (*history).failWrite,
	(*history).addSecondOperator, (*history).hideFromOperator, (*history).isolate, (*history).healNetwork, (*history).rejectKind,
	(*history).advanceOneHour, (*history).cordonNodeOf, (*history).restorePresent, (*history).restorePrevious, (*history).restoreSnapshot,
	(*history).withdraw, (*history).deletePodOfRecovery, (*history).deletePodOfRecovery, (*history).deleteClaimUnderPod, (*history).fillNodes,
	(*history).rebootNode,
}

// TestRecoveriesAmongRandomEvents requires two things. A cluster that served before a request serves again without a person. Every lost
// write lies in the window that the status announces. HISTORIES and SIMULATION_SEED choose other histories.
func TestRecoveriesAmongRandomEvents(t *testing.T) {
	count, first := seedRange(t, 12, 1000)
	for seed := first; seed < first+count; seed++ {
		t.Run(strconv.Itoa(seed), func(t *testing.T) {
			t.Parallel()
			h := newRecoveryHistory(t, seed)
			lostID := h.cluster().Status.ClusterID
			if seed%3 == 0 {
				h.loseQuorum()
			} else {
				lostID = "none"
				h.runRecoveryEvent()
				[]func(*v1alpha2.EtcdMember){h.restorePresent, h.restoreSnapshot}[seed%3-1](nil)
			}
			for range 4 + h.rng.IntN(5) {
				h.runRecoveryEvent()
			}
			h.endFaults()
			h.storage.claimQuota = 0
			for i := range 3 {
				h.addNode(fmt.Sprintf("spare-%d", i), "zone-a")
			}
			h.waitFor("the cluster that has lost its quorum is replaced", func() bool {
				isLost := h.cluster().Status.ClusterID == lostID
				if isLost {
					h.acceptLoss() // again, if an event has ended the request
				}
				return !isLost
			})
			h.runTurns(20)
			h.awaitRecovery()
		})
	}
}

func newRecoveryHistory(t *testing.T, seed int) *history {
	t.Helper()
	h := &history{world: newWorld(t, uint64(seed)), inMemory: seed%7 == 6}
	t.Cleanup(h.logIfFailed)
	h.useStorage(storageKinds[seed%len(storageKinds)])
	h.writer.ackedAt, h.canSave = map[string]time.Time{}, func() bool { return h.countServing() > 0 }
	size, medium := []int32{1, 2, 3, 3}[h.rng.IntN(4)], v1alpha2.StorageMediumDefault
	if h.inMemory {
		medium = v1alpha2.StorageMediumMemory
	}
	h.createAndSettle(size, medium)
	h.requestSnapshot("saved")
	h.runTurns(40)
	h.storage.claimQuota = len(h.claims()) + []int{0, 1, 100}[h.rng.IntN(3)]
	h.logf("created with %d members on %s, in memory: %t, quota for claims: %d", size, h.storage.kind, h.inMemory, h.storage.claimQuota)
	return h
}

func (h *history) logIfFailed() {
	if h.t.Failed() {
		h.t.Log(strings.Join(h.log, "\n"))
	}
}

// runRecoveryEvent waits, at most until shortly after the next phase has begun. Then a random event happens.
func (h *history) runRecoveryEvent() {
	phase := func() v1alpha2.RecoveryPhase {
		if r := h.cluster().Status.Recovery; r != nil {
			return r.Phase
		}
		return ""
	}
	for left := []int{3, 30, 150, 150}[h.rng.IntN(4)]; left > 0; left-- {
		before := phase()
		h.turn()
		if h.runOldOperator(); phase() != before {
			h.logf("%s: %s", phase(), h.message())
			left = h.rng.IntN(20)
		}
	}
	if members := h.members(); len(members) > 0 {
		recoveryEvents[h.rng.IntN(len(recoveryEvents))](h, &members[h.rng.IntN(len(members))])
	}
}

// requestSnapshot creates an EtcdSnapshot, and a file share for it.
func (w *world) requestSnapshot(name string) *v1alpha2.EtcdSnapshot {
	share := bareClaim("backups-" + name)
	share.Spec.AccessModes = []corev1.PersistentVolumeAccessMode{corev1.ReadWriteMany}
	w.must(w.store.Create(w.t.Context(), share))
	s := &v1alpha2.EtcdSnapshot{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name}}
	s.Spec.ClusterRef.Name, s.Spec.Destination.PVC = demo.Name, &v1alpha2.PVCLocation{ClaimName: share.Name}
	w.must(w.store.Create(w.t.Context(), s))
	return s
}

// acceptLoss requests the recovery that the status offers after a permanent loss of quorum, and reports whether it has.
func (w *world) acceptLoss() bool {
	c := w.cluster()
	loss := c.Status.QuorumLoss
	if loss == nil || !loss.Permanent || loss.Data == nil || resource.ActiveRecovery(c) != nil {
		return false
	}
	if c.Spec.Recovery == nil || c.Spec.Recovery.Token != loss.Token {
		w.change(func(s *v1alpha2.EtcdClusterSpec) { s.Recovery = &v1alpha2.RecoverySpec{Token: loss.Token} })
	}
	return true
}

// loseQuorum destroys the data of a quorum, and requests the recovery. The member that is left may lag behind.
func (h *history) loseQuorum() {
	members := h.members()
	if h.rng.IntN(2) == 0 {
		h.isolate(&members[len(members)-1])
		h.runTurns(40)
	}
	for _, m := range members[:(len(members)+1)/2] {
		h.logf("%s loses its data", m.Name)
		if h.stopPod(m.Name); !h.inMemory {
			h.deleteUnusedClaimOf(m.Name)
		}
	}
	h.waitFor("a recovery is requested", h.acceptLoss)
}

func (h *history) requestRestore(r v1alpha2.RecoverySpec) {
	if resource.NamesData(r) {
		r.Token = resource.RecoveryToken(resource.RestoreToken, h.cluster().UID, h.clock.Now().Unix())
		h.logf("a restore is requested: volumes %v, snapshot %v", r.Volumes, r.SnapshotRef)
		h.change(func(s *v1alpha2.EtcdClusterSpec) { s.Recovery = &r })
	}
}

func (h *history) restorePresent(*v1alpha2.EtcdMember) {
	var r v1alpha2.RecoverySpec
	for _, m := range h.members() {
		if m.Status.IsVoter && !h.inMemory {
			r.Volumes = append(r.Volumes, resource.ClaimNameOf(&m))
		}
	}
	h.requestRestore(r)
}

func (h *history) restorePrevious(*v1alpha2.EtcdMember) {
	names, _ := resource.PreviousData(h.claims())
	h.requestRestore(v1alpha2.RecoverySpec{Volumes: names})
}

func (h *history) restoreSnapshot(*v1alpha2.EtcdMember) {
	h.requestRestore(v1alpha2.RecoverySpec{SnapshotRef: &corev1.LocalObjectReference{Name: "saved"}})
}

func (h *history) withdraw(*v1alpha2.EtcdMember) {
	h.logf("spec.recovery is removed")
	h.change(func(s *v1alpha2.EtcdClusterSpec) { s.Recovery = nil })
}

// deletePodOfRecovery spares a successor in memory after the point of no return: it may have the only copy of the data.
func (h *history) deletePodOfRecovery(*v1alpha2.EtcdMember) {
	pods := slices.DeleteFunc(h.livePods(), func(p corev1.Pod) bool { return !resource.IsOfRecovery(&p) })
	if r := h.cluster().Status.Recovery; len(pods) == 0 || h.inMemory && r != nil && resource.IsFinal(r) {
		return
	}
	pod := &pods[h.rng.IntN(len(pods))]
	h.logf("the Pod %s is deleted", pod.Name)
	h.must(client.IgnoreNotFound(h.store.Delete(h.t.Context(), pod)))
}

// rebootNode switches the node of a random Pod off for a while.
func (h *history) rebootNode(*v1alpha2.EtcdMember) {
	pods := slices.DeleteFunc(h.livePods(), func(p corev1.Pod) bool { return p.Spec.NodeName == "" })
	if len(pods) == 0 || h.inMemory {
		return
	}
	pod := pods[h.rng.IntN(len(pods))]
	h.logf("the node of %s, %s, is off", pod.Name, pod.Spec.NodeName)
	h.powerOff(pod.Spec.NodeName)
	h.runTurns([]int{5, 40, 200}[h.rng.IntN(3)])
	h.logf("the node is back")
	h.powerOn(pod.Spec.NodeName)
}

func TestRecoveriesAmongChangesOfTLS(t *testing.T) {
	events := []func(*accessHistory){(*accessHistory).changeTLS, (*accessHistory).replaceCA, (*accessHistory).renewCertificate}
	count, first := seedRange(t, 2, 200)
	for seed := first; seed < first+count; seed++ {
		t.Run(strconv.Itoa(seed), func(t *testing.T) {
			t.Parallel()
			e := &accessHistory{history: &history{world: newWorld(t, uint64(seed))}}
			t.Cleanup(e.logIfFailed)
			e.createCluster()
			for i := range 4 {
				if i == 2 {
					e.restorePresent(nil)
				} else {
					events[e.rng.IntN(len(events))](e)
				}
				e.runTurns([]int{3, 20, 100}[e.rng.IntN(3)])
			}
			e.endFaults()
			e.awaitRecovery()
		})
	}
}
