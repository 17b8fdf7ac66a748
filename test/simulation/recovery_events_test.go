package simulation

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/storage"
)

// requestSnapshot creates an EtcdSnapshot, and a file share for it.
func (w *world) requestSnapshot(name string) *v1alpha2.EtcdSnapshot {
	share := barePVC("backups-" + name)
	share.Spec.AccessModes = []corev1.PersistentVolumeAccessMode{corev1.ReadWriteMany}
	w.must(w.store.Create(w.t.Context(), share))
	s := &v1alpha2.EtcdSnapshot{Namespace: namespace, Name: name}
	s.Spec.ClusterRef.Name, s.Spec.Destination.PVC = demo.Name, &v1alpha2.PVCLocation{ClaimName: share.Name}
	w.must(w.store.Create(w.t.Context(), s))
	return s
}

// acceptLoss requests the recovery that the status offers after a permanent loss of quorum, and reports whether it has.
func (w *world) acceptLoss() bool {
	c := w.cluster()
	loss := c.Status.QuorumLoss
	if loss == nil || !loss.Permanent || loss.Data == nil || intent.ActiveRecovery(c) != nil {
		return false
	}
	if c.Spec.Recovery == nil || c.Spec.Recovery.Token != loss.Token {
		w.change(func(s *v1alpha2.EtcdClusterSpec) { s.Recovery = &v1alpha2.RecoverySpec{Token: loss.Token} })
	}
	return true
}

func (h *history) requestRestore(r v1alpha2.RecoverySpec) {
	if intent.HasDataSource(r) {
		r.Token = intent.RecoveryToken(intent.RestoreToken, h.cluster().UID, h.clock.Now().Unix())
		h.logf("a restore is requested: volumes %v, snapshot %v", r.Volumes, r.SnapshotRef)
		h.change(func(s *v1alpha2.EtcdClusterSpec) { s.Recovery = &r })
	}
}

func (h *history) restorePresent(*v1alpha2.EtcdMember) {
	var r v1alpha2.RecoverySpec
	for _, m := range h.members() {
		if m.Status.IsVoter && !h.inMemory {
			r.Volumes = append(r.Volumes, identity.PVCNameOf(&m))
		}
	}
	h.requestRestore(r)
}

func (h *history) restorePrevious(*v1alpha2.EtcdMember) {
	names, _ := storage.PreviousData(h.claims())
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
	pods := slices.DeleteFunc(h.livePods(), func(p corev1.Pod) bool { return !resource.IsRecoveryPod(&p) })
	if r := h.cluster().Status.Recovery; len(pods) == 0 || h.inMemory && r != nil && intent.IsIrreversible(r) {
		return
	}
	pod := &pods[h.rng.IntN(len(pods))]
	h.logf("the Pod %s is deleted", pod.Name)
	h.must(client.IgnoreNotFound(h.store.Delete(h.t.Context(), pod)))
}

// rebootNode switches the node of a random Pod off for a while.
func (h *history) rebootNode(*v1alpha2.EtcdMember) {
	pods := slices.DeleteFunc(h.livePods(), func(p corev1.Pod) bool { return h.nodeNamed(p.Spec.NodeName) == nil })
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
