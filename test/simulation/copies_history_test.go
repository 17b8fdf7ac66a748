package simulation

import (
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/test/features"
)

// recoverClumsily loses the quorum, perhaps beside a member with wrong data, and then the last member's volume. Requests are mistyped and
// cancelled, and Pods and nodes come and go. In the end, the user accepts each offer.
func (r *randomHistory) recoverClumsily() {
	r.inMemory = false
	r.set = slices.DeleteFunc(slices.Clone(r.set), func(f features.Name) bool { return f != features.TLS && f != features.Spare })
	r.begin(features.New, 3, nil)
	r.writer.ackedAt = map[string]time.Time{}
	r.change(manual)
	r.runTurns(100)
	voters := r.stayingVoters()
	r.rng.Shuffle(len(voters), func(i, j int) { voters[i], voters[j] = voters[j], voters[i] })
	if r.seed%2 == 0 {
		r.logf("a value changes in the database of %s, which then stops", voters[1])
		r.processOf(voters[1]).Corrupt()
		r.expectWithin(26*time.Hour, "the verdict", func() bool { return r.verdict() == v1alpha2.ConsistencyDiverged })
		r.tryToMoveLeader(voters[1])
		r.loseVolumeOf(voters[2])
		r.runTurns(50) // the wrong member leads until the end, so no other log is longer
		r.kubelet.stoppedMember = voters[1]
		r.stopPod(voters[1])
	} else {
		r.loseVolumeOf(voters[1])
		r.loseVolumeOf(voters[2])
	}
	r.within(5*time.Minute, func() bool { return isPrepared(r.world) })
	if isPrepared(r.world) && r.rng.IntN(4) > 0 {
		r.logf("%s loses its data", voters[0])
		r.loseVolumeOf(voters[0])
	}
	for range 4 + r.rng.IntN(6) {
		r.runEvent([]event{r.mistypeRestore, r.cancelRestore, r.pauseBriefly, r.deletePodOfRecovery, r.missHeartbeats})
	}
	r.withdraw(nil)
	r.expectWithin(2*time.Hour, "the cluster is recovered", func() bool { return !r.acceptLoss() && isRecovered(r.world) })
	if used := r.status().Recovery.Data; used.Kind != v1alpha2.DataOnVolume {
		r.t.Errorf("the cluster was recovered from %+v, although a volume had newer data", used)
	}
	if _, damaged := r.votersByData(); len(damaged) > 0 {
		r.t.Errorf("%v serve the changed value", damaged)
	}
	r.verify()
}

func (w *world) verdict() v1alpha2.ConsistencyVerdict {
	if check := w.status().Consistency; check != nil {
		return check.Verdict
	}
	return ""
}

func (h *history) mistypeRestore(*v1alpha2.EtcdMember) {
	h.requestRestore(oneOf(h.rng,
		v1alpha2.RecoverySpec{SnapshotRef: &corev1.LocalObjectReference{Name: "mistyped"}},
		v1alpha2.RecoverySpec{Volumes: []string{"mistyped"}},
		v1alpha2.RecoverySpec{Source: &v1alpha2.SnapshotLocation{PVC: &v1alpha2.PVCLocation{ClaimName: "backups-saved", SubPath: "mistyped"}}}))
}

// cancelRestore requests the older snapshot, and cancels as soon as a Pod restores it.
func (r *randomHistory) cancelRestore(*v1alpha2.EtcdMember) {
	r.restoreSnapshot(nil)
	r.within(10*time.Second, func() bool {
		return slices.ContainsFunc(r.livePods(), func(pod corev1.Pod) bool {
			given, _ := resource.SuccessorPlanOf(&pod)
			return given.Source == "saved"
		})
	})
	r.logf("the request is cancelled")
	r.change(func(s *clusterSpec) { s.Recovery.Cancel = true })
}

func (h *history) pauseBriefly(*v1alpha2.EtcdMember) {
	h.pause(nil)
	h.runTurns(oneOf(h.rng, 5, 40, 100))
	h.scale(3)
}

// missHeartbeats lets the node of a recovery's Pod be not ready for some seconds. Its Pods keep running.
func (h *history) missHeartbeats(*v1alpha2.EtcdMember) {
	pods := slices.DeleteFunc(h.livePods(), func(p corev1.Pod) bool { return !resource.IsRecoveryPod(&p) || p.Spec.NodeName == "" })
	if len(pods) == 0 {
		return
	}
	node := oneOf(h.rng, pods...).Spec.NodeName
	h.logf("%s misses its heartbeats", node)
	h.setNodeReady(node, corev1.ConditionUnknown)
	h.runFor(5 * time.Second)
	h.setNodeReady(node, corev1.ConditionTrue)
}
