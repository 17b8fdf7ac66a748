package simulation

import (
	"slices"
	"strings"
	"testing"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
)

// loseQuorumOutside stops all outside members, and removes spec.join as soon as the API would allow that.
func (w *world) loseQuorumOutside() (removed *v1alpha2.JoinSpec) {
	w.t.Helper()
	for i := range w.outside.size {
		w.outsider(i).Stop()
	}
	w.waitFor("the status has the loss of quorum", func() bool { return w.cluster().Status.QuorumLoss != nil })
	w.change(func(s *v1alpha2.EtcdClusterSpec) { removed, s.Join = s.Join, nil })
	w.runTurns(100)
	return removed
}

var openStages = []v1alpha2.JoinStage{v1alpha2.JoinLearn, v1alpha2.JoinVote, v1alpha2.JoinOwn}

// restingIn returns a join in a stage, with all three outside members.
func restingIn(t *testing.T, stage v1alpha2.JoinStage) *world {
	t.Helper()
	reached := stage
	if stage == v1alpha2.JoinOwn {
		reached = v1alpha2.JoinVote
	}
	w := joinedUpTo(t, 3, reached)
	w.setStage(stage)
	w.runTurns(200)
	return w
}

func TestClusterIsRecoveredAfterTheOutsideMembersAreLost(t *testing.T) {
	for _, stage := range openStages {
		t.Run(string(stage), func(t *testing.T) {
			w := restingIn(t, stage)
			w.loseQuorumOutside()
			w.recoverWithForce()
		})
	}
}

func (w *world) recoverWithForce() {
	w.t.Helper()
	token := w.cluster().Status.QuorumLoss.Token
	w.change(func(s *v1alpha2.EtcdClusterSpec) { s.Recovery = &v1alpha2.RecoverySpec{Token: token, Force: true} })
	w.waitFor("the cluster recovers", func() bool { return isRecovered(w) && intent.HasJoined(w.cluster()) })
	w.verify()
}

func TestLearnerThatRestartsDuringTheLossIsRecovered(t *testing.T) {
	w := restingIn(t, v1alpha2.JoinLearn)
	w.kubelet.processes[0].Stop()
	w.loseQuorumOutside()
	w.recoverWithForce()
}

func TestJoinGoesOnAfterTheOutsideMembersReturn(t *testing.T) {
	for _, stage := range openStages {
		t.Run(string(stage), func(t *testing.T) {
			w := restingIn(t, stage)
			removed := w.loseQuorumOutside()
			w.startOutside()
			w.waitFor("the status names the way on", func() bool { return strings.Contains(w.message(), "spec.join was removed: set it again") })
			w.runTurns(100)
			if list, _ := w.memberList(); intent.HasJoined(w.cluster()) || !slices.ContainsFunc(list.Members, isOutsider) {
				t.Fatal(w.describe())
			}
			w.change(func(s *v1alpha2.EtcdClusterSpec) { s.Join = removed })
			w.reachStage(v1alpha2.JoinOwn)
			w.verifySides(0, 3, 0)
		})
	}
}

func TestLearnerThatHearsItsLeaderIsNoLossOfQuorum(t *testing.T) {
	w := joinedUpTo(t, 3, v1alpha2.JoinLearn)
	w.outside.barred = ":2379"
	w.awaitObstacle("is not allowed")
	w.runTurns(200)
	if w.cluster().Status.QuorumLoss != nil {
		t.Error(w.describe())
	}
}
