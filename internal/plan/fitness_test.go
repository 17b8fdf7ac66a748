package plan

import (
	"fmt"
	"slices"
	"time"

	"github.com/cockroachdb/datadriven"

	"github.com/cozystack/etcd-operator/internal/plan/fitness"
	"github.com/cozystack/etcd-operator/internal/plan/lifecycle"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

func parseFitness(c *model.Cluster, a datadriven.CmdArg) bool {
	switch a.Key {
	case "tried":
		c.Remediations = append(c.Remediations, parseAttempt(a.Vals))
	case "new-limits":
		c.LimitsHash = "new"
	case "replaced-stuck": // on which node, and "followed" if a member was created since
		c.RecentReplacements = append(c.RecentReplacements, model.RecentReplacement{
			Member: "x", Reason: "NotServing", Ago: 10 * time.Minute, Node: a.Vals[0], HasSuccessor: len(a.Vals) > 1,
		})
	case "learner-failed-on":
		c.RecentReplacements = append(c.RecentReplacements, model.RecentReplacement{Reason: "LearnerStuck", Ago: time.Minute, Node: a.Vals[0]})
	default:
		return false
	}
	return true
}

func stuckFor(d time.Duration) func(*model.Member) {
	return func(m *model.Member) {
		m.Health, m.Ready, m.UpFor = model.Responds, false, time.Hour
		m.Stuck, m.StuckNow, m.StuckFor = fitness.NoLeader, true, d
	}
}

func slowFor(d time.Duration) func(*model.Member) {
	return func(m *model.Member) {
		m.Slow, m.OutlierFor, m.Delays.LogSync = fitness.SlowDisk, d, 60*time.Millisecond
	}
}

func freed(ago time.Duration) func(*model.Member) {
	return func(m *model.Member) { m.StuckRestarts, m.SinceDisconnect, m.UpFor = 1, ago, ago }
}

// fitnessWords are the words for a member that is slow or stuck.
var fitnessWords = map[string]func(*model.Member){
	"just-stuck":    stuckFor(time.Second),
	"stuck-2m":      stuckFor(2 * time.Minute),
	"stuck-5m":      stuckFor(5 * time.Minute),
	"excused":       func(m *model.Member) { m.StuckNow = false },
	"freed-30s":     freed(30 * time.Second),
	"freed-90s":     freed(90 * time.Second),
	"freed-10m":     freed(10 * time.Minute),
	"freed-5-times": func(m *model.Member) { m.StuckRestarts = 5 },
	"slow":          slowFor(0),
	"throttled":     func(m *model.Member) { m.Slow = fitness.CPULimit },
	"overloaded":    func(m *model.Member) { m.Slow = fitness.Overloaded },
	"like-majority": func(m *model.Member) { m.LikeMajority = true },
	"slowest":       func(m *model.Member) { m.Delays.LogSync = time.Second },
	"outlier-20s":   slowFor(fitness.SlowAfter),
	"outlier-1m":    slowFor(fitness.StaysSlow),
	"withheld":      func(m *model.Member) { m.WithheldReason, m.WithheldFor = string(fitness.SlowDisk), time.Second },
	"withheld-1h":   func(m *model.Member) { m.WithheldReason, m.WithheldFor = string(fitness.SlowDisk), time.Hour },
	"left-out":      func(m *model.Member) { m.OutOfService = true },
}

func describeFitness(c model.Cluster, d model.Decision) (text string) {
	if slow := lifecycle.MembersSlow(c); slow.Holds {
		text = slow.Reason + ": " + slow.Message + "\n"
	}
	namesNode := func(r model.RecentReplacement) bool { return r.Node != "" }
	if slices.ContainsFunc(c.RecentReplacements, namesNode) && d.Step == model.Step(model.CreateMember{}) {
		text += fmt.Sprintf("avoids %+v\n", lifecycle.DomainsToAvoid(c))
	}
	return text + describeRemedies(c)
}
