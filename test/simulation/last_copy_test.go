package simulation

import (
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/storage"
)

// preparedBesideSnapshot returns a prepared recovery, and the member whose data it has copied. An older snapshot exists.
func preparedBesideSnapshot(t *testing.T, disks storageKind) (w *world, survivor, pvc string) {
	w = runningOn(t, disks)
	w.saveAndChange("older", func(*v1alpha2.EtcdSnapshotStatus) {})
	w.runTurns(200)
	survivor = w.prepare()
	return w, survivor, identity.PVCName(intent.SuccessorName(w.cluster()))
}

func (w *world) request(r v1alpha2.RecoverySpec) {
	r.Token = w.status().QuorumLoss.Token
	w.change(func(s *clusterSpec) { s.Recovery = &r })
}

func TestLastCopyOutlivesHarmlessEvents(t *testing.T) {
	for name, event := range map[string]func(w *world, pod *corev1.Pod){
		"missed heartbeats": func(w *world, pod *corev1.Pod) {
			w.setNodeReady(pod.Spec.NodeName, corev1.ConditionUnknown)
			w.runFor(5 * time.Second)
			w.setNodeReady(pod.Spec.NodeName, corev1.ConditionTrue)
		},
		"a restart of its container": func(w *world, pod *corev1.Pod) {
			memberpod.EtcdStatus(pod).State = corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: "ContainerCreating"}}
			w.must(w.store.Status().Update(w.t.Context(), pod))
		},
		"the deletion of its Pod": func(w *world, pod *corev1.Pod) { w.deletePod(pod.Name) },
		"a pause": func(w *world, _ *corev1.Pod) {
			w.scale(0)
			w.runFor(time.Minute)
			w.scale(3)
		},
		"a mistyped request": func(w *world, _ *corev1.Pod) {
			w.request(v1alpha2.RecoverySpec{SnapshotRef: &corev1.LocalObjectReference{Name: "mistyped"}})
			w.awaitPhase(v1alpha2.RecoveryFailed)
		},
		"a cancelled request": func(w *world, pod *corev1.Pod) {
			w.request(v1alpha2.RecoverySpec{SnapshotRef: &corev1.LocalObjectReference{Name: "older"}})
			w.waitFor("the request has a successor", func() bool {
				return intent.ActiveRecovery(w.cluster()) != nil && intent.SuccessorName(w.cluster()) != pod.Name
			})
			w.change(func(s *clusterSpec) { s.Recovery.Cancel = true })
			w.awaitPhase(v1alpha2.RecoveryFailed)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w, survivor, pvc := preparedBesideSnapshot(t, networkDisks)
			pod := w.podOf(intent.SuccessorName(w.cluster()))
			w.loseVolumeOf(survivor)
			w.deletePod(resource.PreviewPodName(w.cluster(), identity.PVCName(survivor)))
			event(w, pod) // before the operator has seen the loss
			w.runFor(3 * time.Minute)
			if offered := w.status().QuorumLoss.Data; offered.Name != pvc || offered.WrittenAt == nil {
				t.Fatalf("the status offers %+v, want %s", offered, pvc)
			}
			if claim := w.claimNamed(pvc); !storage.IsRetainedVolume(claim) {
				t.Errorf("%s would be deleted with the cluster: %+v", pvc, claim.ObjectMeta)
			}
			w.insistOnRecovery()
		})
	}
}

// The disk of the survivor may have failed although its PVC exists.
func TestPreparedCopyOutlivesItsCluster(t *testing.T) {
	w, _, pvc := preparedBesideSnapshot(t, networkDisks)
	w.runTurns(20)
	if claim := w.claimNamed(pvc); !storage.IsRetainedVolume(claim) || storage.ClusterNameOf(claim) != demo.Name {
		t.Errorf("%s would be deleted with the cluster: %+v", pvc, claim.ObjectMeta)
	}
	w.insistOnRecovery()
}

func TestLastCopyCanBeNamed(t *testing.T) {
	w, survivor, pvc := preparedBesideSnapshot(t, networkDisks)
	w.loseOriginal(survivor)
	w.request(v1alpha2.RecoverySpec{Volumes: []string{pvc}})
	w.awaitPhase(v1alpha2.RecoveryComplete)
	w.verify()
}

func TestRecoveryThatLosesItsSourceDoesNotAdviseOlderData(t *testing.T) {
	w, survivor, _ := preparedBesideSnapshot(t, networkDisks)
	w.acceptLoss()
	w.awaitPhase(v1alpha2.RecoveryChecking)
	w.loseVolumeOf(survivor)
	w.waitFor("the request ends", func() bool { return intent.ActiveRecovery(w.cluster()) == nil })
	if message := w.status().Recovery.Message; strings.Contains(message, "--from older") {
		t.Errorf("the status says: %s", message)
	}
	w.insistOnRecovery()
}

func TestLastCopyIsRecoveredWithoutAnotherVolume(t *testing.T) {
	w, survivor, _ := preparedBesideSnapshot(t, networkDisks)
	w.storage.claimQuota = 1
	w.loseOriginal(survivor)
	w.waitFor("one member serves", func() bool { return !w.acceptLoss() && w.countServing() > 0 })
	w.writer.verify(w)
}

func TestRestoreOfOlderDataKeepsTheLastCopyAsPreviousData(t *testing.T) {
	w, survivor, pvc := preparedBesideSnapshot(t, networkDisks)
	w.loseOriginal(survivor)
	w.request(v1alpha2.RecoverySpec{SnapshotRef: &corev1.LocalObjectReference{Name: "older"}})
	w.awaitPhase(v1alpha2.RecoveryComplete)
	if names, _ := storage.PreviousData(w.claims()); len(names) != 1 || names[0] != pvc {
		t.Errorf("the previous data is on %v, want %s", names, pvc)
	}
}

// The revisions of two clusters say nothing about each other.
func TestLastCopyOutlivesARequestForAnotherClustersSnapshot(t *testing.T) {
	w := runningOn(t, networkDisks)
	w.saveAndChange("foreign", func(st *v1alpha2.EtcdSnapshotStatus) {
		st.Artifact.ClusterID = "abcdef"
		st.Artifact.Revision = 1 << 60
	})
	w.runTurns(200)
	w.loseOriginal(w.prepare())
	w.request(v1alpha2.RecoverySpec{SnapshotRef: &corev1.LocalObjectReference{Name: "foreign"}})
	w.waitFor("the request has a Pod", func() bool {
		r := intent.ActiveRecovery(w.cluster())
		return r != nil && r.Successor != nil && r.Successor.Grant != nil && !r.Successor.Speculative
	})
	w.change(func(s *clusterSpec) { s.Recovery.Cancel = true })
	w.awaitPhase(v1alpha2.RecoveryFailed)
	w.insistOnRecovery()
}

func TestLastCopyWithoutARecordOutlivesItsPod(t *testing.T) {
	w, survivor, pvc := preparedBesideSnapshot(t, networkDisks)
	w.loseVolumeOf(survivor)
	w.deletePod(resource.PreviewPodName(w.cluster(), identity.PVCName(survivor)))
	w.deletePod(intent.SuccessorName(w.cluster()))
	claim := w.claimNamed(pvc)
	storage.SetDataRecord(claim, storage.DataRecord{})
	w.must(w.store.Update(t.Context(), claim))
	w.syncCache()
	w.runFor(3 * time.Minute)
	if offered := w.status().QuorumLoss.Data; offered.Name != pvc {
		t.Fatalf("the status offers %+v, want %s", offered, pvc)
	}
	w.insistOnRecovery()
}

// A request takes over a successor that a preparation has only begun.
func TestCopyOfAnotherClustersSnapshotIsNeverOffered(t *testing.T) {
	for name, hasVolume := range map[string]bool{"before its PVC": false, "before its Pod": true} {
		t.Run(name, func(t *testing.T) {
			w := runningOn(t, networkDisks)
			w.saveAndChange("foreign", func(st *v1alpha2.EtcdSnapshotStatus) { st.Artifact.ClusterID = "abcdef" })
			voters := w.members()
			w.loseVolumeOf(voters[1].Name)
			w.loseVolumeOf(voters[2].Name)
			pvc := func() *corev1.PersistentVolumeClaim {
				return w.claimNamed(identity.PVCName(intent.SuccessorName(w.cluster())))
			}
			w.waitFor("a successor", func() bool { return intent.HasSpeculativeSuccessor(w.cluster()) && (pvc() != nil) == hasVolume })
			w.request(v1alpha2.RecoverySpec{SnapshotRef: &corev1.LocalObjectReference{Name: "foreign"}})
			w.waitFor("its Pod is recorded", func() bool { return intent.SuccessorOf(w.cluster()).Grant != nil })
			if record := storage.DataRecordOf(pvc()); record.IsRestored() {
				t.Errorf("the PVC counts as a copy of the cluster's data: %+v", record)
			}
		})
	}
}
