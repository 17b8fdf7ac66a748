package plan

import (
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/copies"
)

// The rule of this test checks nothing. Each step is safe in the first cluster, and unsafe after the change.
func TestGateRefusesEachKindOfEffect(t *testing.T) {
	wrong := copies.Mark{Trust: copies.Outvoted}
	loseQuorum := func(c *Cluster) { c.HasMemberList = false }
	loseVoter := func(c *Cluster) { c.Members[1].Health = Silent }
	wrongLeader := func(c *Cluster) { c.Members[0].Data = wrong }
	wrongLearner := func(c *Cluster) { c.Members[3].Data = wrong }
	wrongSource := func(c *Cluster) { c.Recovery.Sources[0].Mark = wrong }
	const learner, unlisted = "d learner recorded healthy caughtup", "d unlisted"
	refused := map[effectKind]bool{}
	for _, tc := range []struct {
		step      Step
		fourth    string
		change    func(*Cluster)
		invariant string
	}{
		{AddLearner{"d"}, unlisted, loseVoter, "QuorumWithOneMore"},
		{AddLearner{"d"}, unlisted, wrongLeader, "NotWrong"},
		{AdmitMember{Ref{Name: "d"}}, learner, wrongLeader, "NotWrong"},
		{EnlistSpare{"d"}, learner, wrongLearner, "NotWrong"},
		{Promote{Ref{Name: "d"}}, learner, loseVoter, "QuorumWithoutLearner"},
		{Promote{Ref{Name: "d"}}, learner, wrongLearner, "NotWrong"},
		{Remove{Ref{Name: "c"}}, unlisted, loseVoter, "QuorumAfterwards"},
		{RemoveUnknownMember{9}, unlisted, loseQuorum, "MemberListKnown"},
		{UpdateMember{Name: "c"}, unlisted, loseVoter, "QuorumWithoutIt"},
		{Defragment{Ref{Name: "c"}}, unlisted, loseVoter, "AllVotersHealthy"},
		{StopPreviousMember{"x"}, unlisted, func(c *Cluster) { c.Recovery.Successor.State = SuccessorStarting }, "SuccessorProven"},
		{ConfirmRemoval{"d"}, unlisted, loseQuorum, "NewestCopyStays"},
		{RetireMember{"d"}, unlisted, loseQuorum, "NewestCopyStays"},
		{DropVolume{"data-x"}, unlisted, loseQuorum, "NewestCopyStays"},
		{SweepData{"data-x", "data"}, unlisted, loseQuorum, "NewestCopyStays"},
		{DeleteLeftover{LeftoverPVC, "data-x"}, unlisted, loseQuorum, "NewestCopyStays"},
		{SendData{"data-a"}, unlisted, wrongSource, "NotWrong"},
		{CreateSuccessorPod{"data-a"}, unlisted, wrongSource, "NotWrong"},
		{ConnectSuccessor{"data-a"}, unlisted, wrongSource, "NotWrong"},
		{ChooseData{"data-a"}, unlisted, wrongSource, "NotWrong"},
	} {
		c := clusterOf(t, "a well leader", "b well", "c well", tc.fourth)
		c.Recovery.Sources = []DataSource{{Name: "data-a", State: Read}}
		c.Recovery.Successor.State = SuccessorFetching
		if _, isUnknown := tc.step.(RemoveUnknownMember); isUnknown {
			c.UnknownMembers = []UnknownMember{{ID: 9, Learner: true}}
		}
		careless := []rule{{name: "careless", does: repairs, interrupts: Restart | FullDefrag | HandOver, decide: func(Cluster) (Decision, bool) {
			return takeStep(tc.step, "Test", "test")
		}}}
		if d := firstDecision(c, careless); d.Step != tc.step {
			t.Errorf("%s is refused although it is safe: %s", describe(tc.step), d.Message)
		}
		tc.change(&c)
		if d := firstDecision(c, careless); d.isStep() || d.Refusal.Invariant != tc.invariant || d.Reason == "" {
			t.Errorf("%s: got %s (%s), want a wait for %s", describe(tc.step), describe(d.Step), d.Refusal, tc.invariant)
		}
		refused[EffectOf(tc.step).kind] = true
	}
	for kind := noEffect + 1; kind <= copiesData; kind++ {
		if !refused[kind] {
			t.Errorf("no case has the effect %d", kind)
		}
	}
}

// The conditions and the plugin read the result of Assess, so Next must not judge a member again.
func TestAssessJudgesStuckMembers(t *testing.T) {
	for stuckFor, wantLost := range map[time.Duration]bool{time.Second: false, time.Hour: true} {
		c := clusterOf(t, "a well leader", "b well", "c voter")
		c.NodeLossGrace = time.Minute
		m := &c.Members[2]
		m.Stuck, m.StuckNow, m.StuckFor, m.UpFor = "Silent", true, stuckFor, time.Hour
		m.Lost = !wantLost
		if got := Assess(Facts(c)).Members[2].Lost; got != wantLost {
			t.Errorf("after %s, the member is lost: %t", stuckFor, got)
		}
	}
}
