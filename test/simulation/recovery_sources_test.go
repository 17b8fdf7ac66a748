package simulation

import (
	"fmt"
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/storage"
)

func (x *mixed) memberNamed(name string) *v1alpha2.EtcdMember {
	all := x.members()
	return &all[slices.IndexFunc(all, func(m v1alpha2.EtcdMember) bool { return m.Name == name })]
}

// loseQuorumBehind lets one voter miss some writes, and destroys the data of the others. The operator does not run meanwhile.
func (x *mixed) loseQuorumBehind(survivor string) (acked []string) {
	x.t.Helper()
	x.isolate(x.memberNamed(survivor))
	for missed := len(x.writer.acked) + 10; len(x.writer.acked) < missed; {
		x.clock.Step(100 * time.Millisecond)
		x.writer.write(x.world)
	}
	for _, m := range x.members() {
		if m.Name == survivor || !m.Status.IsVoter {
			continue
		}
		x.stopPod(m.Name)
		if x.findPVC(m.Name) != nil {
			x.deleteUnusedPVCOf(m.Name)
		}
	}
	x.healNetwork(nil)
	return slices.Clone(x.writer.acked)
}

func TestRecoveryUsesALearnerThatWasNeverRecorded(t *testing.T) {
	learners := map[string]func(*clusterSpec){
		"new member": func(s *clusterSpec) { s.Replicas = new(int32(4)) },
		"spare":      func(s *clusterSpec) { s.MemberReplacement.Spare = true },
	}
	for learner, ask := range learners {
		for where, medium := range map[string]func(*clusterSpec){"on a disk": func(*clusterSpec) {}, "in memory": inMemory} {
			t.Run(fmt.Sprint(learner, " ", where), func(t *testing.T) {
				t.Parallel()
				x := newSequence(t, zonalFirstConsumer)
				x.startThree(medium)
				survivor := x.follower()
				x.change(ask)
				x.waitFor("the learner runs", func() bool { return len(x.kubelet.processes) == 4 })
				acked := x.loseQuorumBehind(survivor)
				x.waitFor("a recovery is offered", x.acceptLoss)
				x.requireRecovered(acked)
			})
		}
	}
}

func TestRecoveryUsesTheVolumeOfANewLearnerThatCrashes(t *testing.T) {
	t.Parallel()
	x := newSequence(t, zonalFirstConsumer)
	x.startThree()
	survivor := x.follower()
	x.scale(4)
	x.waitFor("the learner runs", func() bool { return len(x.kubelet.processes) == 4 })
	learner := x.kubelet.processes[3]
	acked := x.loseQuorumBehind(survivor)
	x.kubelet.lacksMemory = func(p *corev1.Pod) bool { return p.UID == learner.pod }
	learner.Stop()
	x.waitFor("a recovery is offered", x.acceptLoss)
	x.requireRecovered(acked)
}

func TestRecoveryUsesTheVolumeOfANewLearnerWhoseNextPodDoesNotStart(t *testing.T) {
	t.Parallel()
	x := newSequence(t, zonalFirstConsumer)
	x.startThree()
	survivor := x.follower()
	x.scale(4)
	x.waitFor("the learner runs", func() bool { return len(x.kubelet.processes) == 4 })
	learner := x.podByUID(x.kubelet.processes[3].pod).Name
	acked := x.loseQuorumBehind(survivor)
	x.kubelet.stoppedMember = learner
	x.stopPod(learner)
	x.waitFor("a recovery is offered", x.acceptLoss)
	x.requireRecovered(acked)
}

func TestVolumeOfANewLearnerThatNeverAttachesDoesNotHoldARecoveryBack(t *testing.T) {
	t.Parallel()
	x := newSequence(t, zonalFirstConsumer)
	x.startThree()
	survivor := x.follower()
	learner := identity.MemberName(demo.Name, x.cluster().UID, 4)
	x.storage.withheld = map[string]bool{identity.PVCName(learner): true}
	x.scale(4)
	x.waitFor("the learner has a volume", func() bool { return x.findPVC(learner) != nil && x.findPVC(learner).Spec.VolumeName != "" })
	acked := slices.Clone(x.writer.acked)
	x.loseQuorumBehind(survivor)
	x.waitFor("a recovery is offered", x.acceptLoss)
	x.requireRecovered(acked)
}

func TestEmptyVolumeOfANewLearnerDoesNotHoldARecoveryBack(t *testing.T) {
	t.Parallel()
	x := newSequence(t, zonalFirstConsumer)
	x.startThree()
	survivor := x.follower()
	var learner string
	x.kubelet.lacksMemory = func(p *corev1.Pod) bool {
		if learner == "" && x.kubelet.find(p.UID) == nil {
			learner = p.Name
		}
		return p.Name == learner
	}
	x.scale(4)
	x.waitFor("the learner crashes", func() bool { return learner != "" })
	acked := slices.Clone(x.writer.acked)
	x.loseQuorumBehind(survivor)
	x.waitFor("a recovery is offered", x.acceptLoss)
	x.requireRecovered(acked)
}

func TestRecoveryKeepsToTheAgreedMemberInMemoryWhileThatIsSilent(t *testing.T) {
	t.Parallel()
	x := newSequence(t, zonalFirstConsumer)
	x.startThree(inMemory)
	x.addSpare()
	spare := x.memberNamed(x.status().Spare.Name)
	acked := x.loseQuorumBehind(x.follower())
	x.waitFor("a recovery is offered", x.acceptLoss)
	x.waitFor("it begins", func() bool { return x.status().Recovery != nil })
	x.etcd.Hide(observe.ClientURL(spare), true)
	x.requireRecovered(acked)
}

func TestSweeperDoesNotKeepADeletedVolume(t *testing.T) {
	t.Parallel()
	x := newSequence(t, zonalFirstConsumer)
	x.startThree()
	victim := x.follower()
	claim := x.claimOf(victim)
	directory := storage.SharedDirectory(9)
	storage.SetUnusedData(claim, []storage.UnusedData{{Directory: directory}})
	x.must(x.store.Update(t.Context(), claim))
	x.waitFor("a sweeper has the volume", func() bool {
		pod := x.findPod(resource.CleanupPodName(demo.Name, claim.Name, directory))
		return pod != nil && pod.Spec.NodeName != ""
	})
	x.deletePVCUnderPod(x.memberNamed(victim))
	x.waitFor("the volume is gone", func() bool { return x.findPVC(victim) == nil && x.ready() })
}
