package plan

import (
	"testing"

	"github.com/cozystack/etcd-operator/internal/plan/copies"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

// The rule of this test checks nothing. Each step is safe in the first cluster, and unsafe after the change.
func TestGateRefusesEachKindOfEffect(t *testing.T) {
	wrong := copies.Mark{Trust: copies.Outvoted}
	loseQuorum := func(c *model.Cluster) { c.HasMemberList = false }
	loseVoter := func(c *model.Cluster) { c.Members[1].Health = model.Silent }
	wrongLeader := func(c *model.Cluster) { c.Members[0].Data = wrong }
	wrongLearner := func(c *model.Cluster) { c.Members[3].Data = wrong }
	wrongSource := func(c *model.Cluster) { c.Recovery.Sources[0].Mark = wrong }
	const learner, unlisted = "d learner recorded healthy caughtup", "d unlisted"
	refused := map[model.EffectKind]bool{}
	for _, tc := range []struct {
		step      model.Step
		fourth    string
		change    func(*model.Cluster)
		invariant string
	}{
		{model.AddLearner{Name: "d"}, unlisted, loseVoter, "QuorumWithOneMore"},
		{model.AddLearner{Name: "d"}, unlisted, wrongLeader, "NotWrong"},
		{model.AdmitMember{Member: model.Ref{Name: "d"}}, learner, wrongLeader, "NotWrong"},
		{model.EnlistSpare{Name: "d"}, learner, wrongLearner, "NotWrong"},
		{model.Promote{Member: model.Ref{Name: "d"}}, learner, loseVoter, "QuorumWithoutLearner"},
		{model.Promote{Member: model.Ref{Name: "d"}}, learner, wrongLearner, "NotWrong"},
		{model.Remove{Member: model.Ref{Name: "c"}}, unlisted, loseVoter, "QuorumAfterwards"},
		{model.RemoveUnknownMember{ID: 9}, unlisted, loseQuorum, "MemberListKnown"},
		{model.UpdateMember{Name: "c"}, unlisted, loseVoter, "QuorumWithoutIt"},
		{model.Defragment{Member: model.Ref{Name: "c"}}, unlisted, loseVoter, "AllVotersHealthy"},
		{model.StopPreviousMember{Name: "x"}, unlisted, func(c *model.Cluster) {
			c.Recovery.Successor.State = model.SuccessorStarting
		}, "SuccessorProven"},
		{model.ConfirmRemoval{Name: "d"}, unlisted, loseQuorum, "NewestCopyStays"},
		{model.RetireMember{Name: "d"}, unlisted, loseQuorum, "NewestCopyStays"},
		{model.DropVolume{Volume: "data-x"}, unlisted, loseQuorum, "NewestCopyStays"},
		{model.SweepData{Volume: "data-x", Directory: "data"}, unlisted, loseQuorum, "NewestCopyStays"},
		{model.DeleteLeftover{Kind: model.LeftoverPVC, Name: "data-x"}, unlisted, loseQuorum, "NewestCopyStays"},
		{model.SendData{Source: "data-a"}, unlisted, wrongSource, "NotWrong"},
		{model.CreateSuccessorPod{Source: "data-a"}, unlisted, wrongSource, "NotWrong"},
		{model.ConnectSuccessor{Source: "data-a"}, unlisted, wrongSource, "NotWrong"},
		{model.ChooseData{Source: "data-a"}, unlisted, wrongSource, "NotWrong"},
	} {
		c := clusterOf(t, "a well leader", "b well", "c well", tc.fourth)
		c.Recovery.Sources = []model.DataSource{{Name: "data-a", State: model.Read}}
		c.Recovery.Successor.State = model.SuccessorFetching
		if _, isUnknown := tc.step.(model.RemoveUnknownMember); isUnknown {
			c.UnknownMembers = []model.UnknownMember{{ID: 9, Learner: true}}
		}
		careless := []rule{{name: "careless", does: repairs, interrupts: model.Restart | model.FullDefrag | model.HandOver,
			decide: func(model.Cluster) (model.Decision, bool) {
				return model.TakeStep(tc.step, "Test", "test")
			}}}
		if d := firstDecision(c, careless); d.Step != tc.step {
			t.Errorf("%s is refused although it is safe: %s", describe(tc.step), d.Message)
		}
		tc.change(&c)
		if d := firstDecision(c, careless); d.IsStep() || d.Refusal.Invariant != tc.invariant || d.Reason == "" {
			t.Errorf("%s: got %s (%s), want a wait for %s", describe(tc.step), describe(d.Step), d.Refusal, tc.invariant)
		}
		refused[model.EffectOf(tc.step).Kind] = true
	}
	for kind := model.Harmless + 1; kind <= model.CopiesData; kind++ {
		if !refused[kind] {
			t.Errorf("no case has the effect %d", kind)
		}
	}
}
