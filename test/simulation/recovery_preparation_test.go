package simulation

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/controller/cluster"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/storage"
)

func (w *world) preparation() v1alpha2.RecoveryPreparation { return intent.PreparationOf(w.status()) }

func isPrepared(w *world) bool { return w.preparation().State == v1alpha2.PreparationComplete }

func (w *world) awaitPreparation(state v1alpha2.PreparationState) {
	w.t.Helper()
	w.waitFor("the preparation is "+string(state), func() bool { return w.preparation().State == state })
}

// verifyPreparedRecovery requires that a recovery uses the prepared successor, and keeps all writes.
func (w *world) verifyPreparedRecovery() {
	w.t.Helper()
	w.awaitPreparation(v1alpha2.PreparationComplete)
	prepared := intent.SuccessorName(w.cluster())
	w.acceptLoss()
	w.waitFor("the cluster is recovered", func() bool { return isRecovered(w) })
	if got := w.status().InitialMembers[0]; got != prepared {
		w.t.Errorf("the cluster starts from %s, although %s was prepared", got, prepared)
	}
	w.verify()
}

func (w *world) hasSuccessorObjects() bool {
	return slices.ContainsFunc(w.claims(), func(c corev1.PersistentVolumeClaim) bool { return identity.IsSuccessor(&c) }) ||
		slices.ContainsFunc(w.livePods(), func(p corev1.Pod) bool { return resource.IsRecoveryPod(&p) && !memberpod.HasEnded(&p) })
}

// shutDown powers nodes off, and tells Kubernetes so. The data on their local disks counts as gone, but returns with them.
func (w *world) shutDown(nodes ...string) {
	w.powerOff(nodes...)
	for _, node := range nodes {
		w.setNodeReady(node, corev1.ConditionUnknown, corev1.Taint{Key: corev1.TaintNodeOutOfService, Effect: corev1.TaintEffectNoExecute})
	}
}

// stopClusterController lasts until startOperator.
func (w *world) stopClusterController() {
	w.controllers["cluster"] = reconcile.Func(func(context.Context, reconcile.Request) (reconcile.Result, error) {
		return reconcile.Result{}, nil
	})
}

func TestPreparedDataDoesNotOutliveAQuorumThatReturns(t *testing.T) {
	for name, tc := range map[string]struct {
		container  string // of the successor, after which the quorum returns
		isObserved bool
	}{
		"during the preparation":            {memberpod.FetchContainer, true},
		"after the preparation":             {memberpod.DataContainer, true},
		"during the preparation, unnoticed": {memberpod.FetchContainer, false},
		"after the preparation, unnoticed":  {memberpod.DataContainer, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			x := newSequence(t, localDisks)
			x.startThree(manual)
			x.addNode("node-d", "zone-d")
			x.shutDown("node-b", "node-c")
			x.waitFor("the data is copied", func() bool {
				return slices.ContainsFunc(x.livePods(), func(p corev1.Pod) bool { return kube.ResultOf(&p, tc.container).Succeeded() })
			})
			if !tc.isObserved {
				x.stopClusterController()
			}
			before := len(x.writer.acked)
			x.powerOn("node-b", "node-c")
			x.waitFor("the cluster takes writes", func() bool { return len(x.writer.acked) > before+20 })
			x.waitFor("the preparation is deleted", func() bool { return !tc.isObserved || !x.hasSuccessorObjects() })
			acked := slices.Clone(x.writer.acked)
			x.runTurns(20)
			x.addNode("node-e", "zone-e")
			x.shutDown("node-b", "node-c")
			x.runFor(time.Minute)
			x.startOperator()
			x.runTurns(20)
			x.awaitPreparation(v1alpha2.PreparationComplete)
			x.recoverWith(acked)
		})
	}
}

func TestPreparedRecoveryWithTwoSurvivors(t *testing.T) {
	w := newWorld(t, 1)
	running(4, "")(w)
	w.runTurns(50)
	for _, m := range w.members()[:2] {
		w.loseVolumeOf(m.Name)
	}
	w.verifyPreparedRecovery()
	if data := w.status().Recovery.Data; !data.Complete {
		t.Errorf("two of four logs do not count as complete: %+v", data)
	}
}

func TestPreparedRecoveryFromASpare(t *testing.T) {
	x := newSequence(t, zonalFirstConsumer)
	x.startThree()
	x.addSpare()
	acked := slices.Clone(x.writer.acked)
	for _, m := range x.stayingVoters() {
		x.loseVolumeOf(m)
	}
	x.awaitPreparation(v1alpha2.PreparationComplete)
	prepared := intent.SuccessorName(x.cluster())
	x.recoverWith(acked)
	if got := x.status().InitialMembers[0]; got != prepared {
		t.Errorf("the cluster starts from %s, although %s was prepared", got, prepared)
	}
}

func TestPreparationWaitsForASlotAndOccupiesItWhileItWorks(t *testing.T) {
	w := runningOn(t, networkDisks)
	isOccupied := func() bool {
		work, err := cluster.RunningReplacements(t.Context(), w.store, kube.OwnerOf(w.cluster()))
		w.must(err)
		return len(work) > 0
	}
	w.fleetBusy = true
	loseMajority(w)
	w.runFor(time.Minute)
	if p := w.preparation(); w.hasSuccessorObjects() || !strings.Contains(p.Message, "limits.replacements") {
		t.Fatalf("the preparation does not wait: %+v", p)
	}
	w.fleetBusy = false
	w.waitFor("the slot is occupied", isOccupied)
	w.awaitPreparation(v1alpha2.PreparationComplete)
	if isOccupied() {
		t.Error("a complete preparation occupies a slot")
	}
}

func TestPreparationWithoutAFreeDiskLeavesTheSurvivorAlone(t *testing.T) {
	w := runningOn(t, localDisks)
	w.storage.claimQuota = 1
	loseMajority(w)
	w.awaitPreparation(v1alpha2.PreparationFailed)
	w.waitFor("nothing is left", func() bool { return !w.hasSuccessorObjects() })
	if unused := storage.UnusedDataOf(&w.claims()[0]); len(unused) > 0 {
		t.Errorf("the survivor's volume has %+v", unused)
	}
	w.storage.claimQuota = 3
	w.acceptLoss()
	w.verifyRecovery()
}

// The volume of a silent survivor is inspected again after the request. That Pod and the sender compete for the last place on its node.
func TestRecoveryNeedsRoomForOnlyOnePodBesideTheSurvivor(t *testing.T) {
	for name, delay := range map[string]time.Duration{"at once": 0, "prepared": time.Minute} {
		t.Run(name, func(t *testing.T) {
			x := newSequence(t, zonalFirstConsumer)
			x.startThree()
			acked := x.loseMajority()
			for _, p := range x.kubelet.processes {
				x.etcd.Hide(p.url, true)
			}
			x.kubelet.room = 2
			x.runFor(delay)
			x.waitFor("a recovery is offered", x.acceptLoss)
			x.requireRecovered(acked)
		})
	}
}

func TestPreparedCopyIsOfferedWhenTheSurvivorIsLostToo(t *testing.T) {
	for name, lose := range map[string]func(*world, string){
		"its PVC is deleted": (*world).loseVolumeOf,
		"its disk is wiped": func(w *world, member string) {
			volume := w.claimOf(member).UID
			w.deletePod(member)
			w.etcd.Wipe(string(volume))
			delete(w.kubelet.markers, volume)
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := runningOn(t, networkDisks)
			w.requestSnapshot("older")
			w.runTurns(100)
			loseMajority(w)
			w.awaitPreparation(v1alpha2.PreparationComplete)
			w.clock.Step(time.Hour)
			prepared := identity.PVCName(intent.SuccessorName(w.cluster()))
			lose(w, strings.TrimPrefix(w.status().QuorumLoss.Data.Name, "data-"))
			w.runFor(3 * time.Minute)
			if offered := w.status().QuorumLoss.Data; offered.Name != prepared {
				t.Errorf("the status offers %+v, want %s", offered, prepared)
			}
			w.waitFor("the cluster is recovered", func() bool { return !w.acceptLoss() && isRecovered(w) })
			w.verify()
		})
	}
}
