package simulation

import (
	"slices"
	"strconv"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/observe"
)

func runningWithSpare(w *world) {
	w.useStorage(networkDisks)
	w.addNode("node-d", "zone-d")
	w.addNode("node-e", "zone-e")
	running(3, "")(w)
	w.change(func(s *v1alpha2.EtcdClusterSpec) { s.MemberReplacement.Spare = true })
	w.waitFor("the spare is ready", w.hasReadySpare)
}

func (w *world) hasReadySpare() bool {
	return w.ready() && meta.IsStatusConditionTrue(w.cluster().Status.Conditions, v1alpha2.ConditionSpareReady)
}

func (w *world) powerOffNodeOf(member string) { w.powerOff(w.podOf(member).Spec.NodeName) }

func (w *world) runFor(d time.Duration) {
	for began := w.clock.Now(); w.clock.Since(began) < d; {
		w.turn()
	}
}

var spareScenario = scenario{
	name: "lose a node beside a spare", setup: runningWithSpare,
	begin: func(w *world) { w.powerOffNodeOf(w.cluster().Status.Leader) },
	done:  func(w *world) bool { return len(w.cluster().Status.Replacements) == 1 && w.hasReadySpare() },
	after: (*world).verify,
}

func TestSpareVotesAfterItsGracePeriodAndNotBefore(t *testing.T) {
	w := newWorld(t, 1)
	runningWithSpare(w)
	w.change(func(s *v1alpha2.EtcdClusterSpec) { s.MemberReplacement.SpareGracePeriodSeconds = new(int32(40)) })
	spare := w.cluster().Status.Spare.Name
	w.powerOffNodeOf(w.stayingVoters()[0])
	for _, votes := range []bool{false, true} {
		if w.runFor(35 * time.Second); slices.Contains(w.stayingVoters(), spare) != votes {
			t.Fatalf("the spare should vote: %t; %s", votes, w.describe())
		}
	}
	w.verify()
}

func TestSpareStaysIfNoVoterIsLost(t *testing.T) {
	for name, disturb := range map[string]func(*world, *v1alpha2.EtcdMember){
		"slow restart": func(w *world, m *v1alpha2.EtcdMember) {
			w.kubelet.startDelay = time.Minute
			w.must(w.store.Delete(w.t.Context(), w.podOf(m.Name)))
		},
		"operator cut off from one": func(w *world, m *v1alpha2.EtcdMember) { w.etcd.Hide(observe.ClientURL(m), true) },
		"operator cut off from all": func(w *world, _ *v1alpha2.EtcdMember) {
			for _, m := range w.members() {
				w.etcd.Hide(observe.ClientURL(&m), true)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, 1)
			runningWithSpare(w)
			w.recordIdentities()
			members := w.members()
			disturb(w, &members[slices.IndexFunc(members, func(m v1alpha2.EtcdMember) bool {
				return m.Status.IsVoter && m.Name != w.cluster().Status.Leader
			})])
			w.runFor(90 * time.Second)
			for _, m := range members {
				w.etcd.Hide(observe.ClientURL(&m), false)
			}
			w.waitFor("all is well", w.hasReadySpare)
			w.verifySameMembers()
		})
	}
}

func TestRecoveryEndsWithANewSpare(t *testing.T) {
	for _, lost := range []int{2, 3} { // with all three, only the spare has the data
		t.Run(strconv.Itoa(lost)+" volumes lost", func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, 1)
			w.writer.ackedAt = map[string]time.Time{}
			runningWithSpare(w)
			for _, name := range w.stayingVoters()[:lost] {
				w.loseVolumeOf(name)
			}
			w.waitFor("a recovery is offered", w.acceptLoss)
			w.waitFor("the cluster has a spare again", func() bool { return isRecovered(w) && w.hasReadySpare() })
			w.verify()
		})
	}
}

// As a voter's, its log would count towards the promise that a recovery loses no write.
func TestVolumeOfASpareNeverPassesForThatOfAVoter(t *testing.T) {
	w := newWorld(t, 1)
	runningWithSpare(w)
	w.runTurns(20)
	w.watchdog.membersDeleted = true
	spare := &v1alpha2.EtcdMember{}
	spare.Namespace, spare.Name = namespace, w.cluster().Status.Spare.Name
	for _, name := range w.stayingVoters()[:2] {
		w.powerOffNodeOf(name)
	}
	w.must(w.store.Delete(t.Context(), spare))
	if w.runFor(time.Minute); slices.Contains(w.stayingVoters(), spare.Name) {
		t.Errorf("the spare is recorded as a voter: %s", w.describe())
	}
}
