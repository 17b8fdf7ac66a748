package plan

import (
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"

	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/plan/upgrade"
)

func TestOnlyAClusterThatCannotWorkIsHeldUp(t *testing.T) {
	waits, _ := model.WaitFor("", "", 0)
	stalls, _ := model.Stall("", "")
	creates, _ := model.TakeStep(model.CreateMember{}, "", "")
	const never = time.Hour
	for _, tc := range []struct {
		members  string
		decision model.Decision
		after    time.Duration
	}{
		{"learner down just-unschedulable", waits, progress.ObstacleGrace},
		{"learner refused-by-quota", waits, progress.ObstacleGrace},
		{"well pod-refused", waits, progress.ObstacleGrace},
		{"well expansion-refused", waits, progress.ObstacleGrace},
		{"voter node-down", waits, progress.ObstacleGrace},
		{"learner node-down", waits, progress.ObstacleGrace},
		{"well", stalls, progress.ObstacleGrace},
		{"well", AwaitRepair(creates, "exceeded quota"), progress.ObstacleGrace},
		{"learner pending", waits, progress.SlowStartGrace},
		{"well expanding", waits, progress.SlowStartGrace},
		{"voter lost node-lost, learner pending", waits, progress.SlowStartGrace},
		{"voter node-down, learner starting", waits, never},
		{"voter leaving unschedulable pending", waits, never},
		{"voter starting", waits, never},
		{"voter node-down", creates, never},
		{"well pod-refused", model.Decision{Step: model.Nothing{}, Status: progress.Ready}, never},
	} {
		var c model.Cluster
		for i, words := range strings.Split(tc.members, ",") {
			c.Members = append(c.Members, parseMember(t, nil, i, "m "+words))
		}
		for _, idle := range []time.Duration{0, progress.ObstacleGrace, progress.SlowStartGrace} {
			c.SinceLastStep = idle
			if got := IsBlocked(c, tc.decision); got != (idle >= tc.after) {
				t.Errorf("%s, %s: held up after %s: %t", tc.members, tc.decision.Status, idle, got)
			}
		}
	}
}

func TestWhichChangesOfTheVersionHoldAPlace(t *testing.T) {
	for name, tc := range map[string]struct {
		change func(*model.Versions)
		holds  bool
	}{
		"an upgrade":                         {func(*model.Versions) {}, true},
		"an upgrade that waits for a person": {func(v *model.Versions) { v.FullestDB = upgrade.MaxQuotaUsage }, false},
		"a downgrade that has begun, whatever the checks say by now": {func(v *model.Versions) {
			v.Wanted = "3.5.36"
			v.Downgrade.Target = "3.5"
			v.FullestDB = upgrade.MaxQuotaUsage
		}, true},
	} {
		c := parseCluster(t, &datadriven.TestData{
			CmdArgs: []datadriven.CmdArg{{Key: "versions", Vals: []string{"3.6.16", "3.7.4", "3.6.0"}}},
			Input:   "a well leader recorded-template\nb well recorded-template\nc well recorded-template",
		})
		tc.change(&c.Versions)
		c.HasRolloutSlot = true
		if holds := rollingOut(c, model.Decision{Status: progress.Waiting}).Holds; holds != tc.holds {
			t.Errorf("%s holds a place: %t", name, holds)
		}
	}
}
