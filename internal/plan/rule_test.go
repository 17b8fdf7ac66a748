package plan

import (
	"strings"
	"testing"

	"github.com/cozystack/etcd-operator/internal/plan/lifecycle"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
)

func joinRules() (names []string) {
	for _, r := range rules {
		if r.join == onlyInJoin {
			names = append(names, r.name)
		}
	}
	return names
}

var rowOf = func() map[string]*rule {
	rows := map[string]*rule{"steady": {}}
	for _, active := range [][]rule{rulesDuringJoin, ordinaryRules} {
		for i := range active {
			rows[active[i].name] = &active[i]
		}
	}
	return rows
}()

// undeclared returns what a decision does although the row of its rule does not say so. Scenarios and the enumeration ask it.
func undeclared(d model.Decision) string {
	r := rowOf[d.Rule]
	switch {
	case d.IsStep() && r.does == 0:
		return "the row of " + d.Rule + " names no kind of step"
	case !d.IsStep() && r.blocks == 0 && r.laterWork != 0:
		return "the row of " + d.Rule + " does not say what its wait holds back"
	case d.Refusal.Invariant == "DeclaredByRule":
		return "the row of " + d.Rule + " names no interruption"
	}
	return ""
}

func clusterOf(t *testing.T, members ...string) model.Cluster {
	t.Helper()
	c := model.Cluster{Want: 3, ClusterID: 1, HasMemberList: true, OrdinalsRecorded: true}
	for i, line := range members {
		c.Members = append(c.Members, parseMember(t, nil, i, line))
	}
	return c
}

// The rules of this test check nothing themselves.
func TestNextEnforcesWhatARowDeclares(t *testing.T) {
	takes := func(s model.Step) func(model.Cluster) (model.Decision, bool) {
		return func(model.Cluster) (model.Decision, bool) { return model.TakeStep(s, "Test", "test") }
	}
	waits := func(holds work) rule {
		return rule{name: "wait", blocks: holds, decide: func(model.Cluster) (model.Decision, bool) {
			return model.WaitFor("Test", "test", progress.IdleDelay)
		}}
	}
	restart := func(member string, by model.Interruption) rule {
		return rule{name: "restart", decide: takes(model.UpdateMember{Name: member}), does: rollouts, blocks: spares, interrupts: by}
	}
	spare := rule{name: "spare", decide: takes(model.CreateSpare{}), does: spares}
	move := rule{name: "move", decide: takes(model.RecordReplacement{}), does: upkeep, slot: model.MoveSlot}
	for name, tc := range map[string]struct {
		rules []rule
		want  string
	}{
		"a harmless restart":          {[]rule{restart("c", model.Restart)}, "restart UpdateMember"},
		"an undeclared restart":       {[]rule{restart("c", 0)}, "restart Nothing"},
		"a restart without a quorum":  {[]rule{restart("b", model.Restart), spare}, "restart Nothing"},
		"a step without its turn":     {[]rule{move}, "steady Nothing"},
		"a wait for other work":       {[]rule{waits(rollouts), spare}, "spare CreateSpare"},
		"a second wait":               {[]rule{waits(rollouts), waits(spares), spare}, "wait Nothing"},
		"a held step that goes first": {[]rule{waits(rollouts), restart("c", model.Restart), spare}, "wait Nothing"},
	} {
		c := clusterOf(t, "a well leader", "b well", "c voter down")
		c.NoSlot = map[model.Slot]string{model.MoveSlot: "others come first"}
		d := firstDecision(c, rulesExcept(tc.rules, onlyInJoin))
		if got := d.Rule + " " + model.StepName(d.Step); got != tc.want {
			t.Errorf("%s: got %s, want %s", name, got, tc.want)
		}
	}
}

func TestNothingWaitsForASpareThatKubernetesRefuses(t *testing.T) {
	c := clusterOf(t, "a well leader", "b well", "c well")
	c.Spare.Wanted = true
	c, goesOn := WithoutStep(c, Next(c), model.StepFailure{Why: "exceeded quota"})
	if d := Next(c); !goesOn || d.Status != progress.Ready || d.RequeueAfter > progress.RepairDelay {
		t.Errorf("the pass goes on: %t, with %+v", goesOn, d)
	}
	if got := lifecycle.SpareReady(c).Message; !strings.Contains(got, "exceeded quota") {
		t.Errorf("the condition says %q", got)
	}
}
