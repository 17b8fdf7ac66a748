package plan

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"

	"github.com/cozystack/etcd-operator/internal/plan/lifecycle"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

// patientStates are the states of a voter, in the words of the scenarios.
var patientStates = []string{
	"well",
	"well unready just-restarted",
	"well stopping",
	"well evicted",
	"well cannot-restart outlier-1m withheld left-out",
	"well slow",
	"well outlier-1m",
	"well outlier-1m withheld left-out",
	"well outlier-1m withheld left-out restart-planned",
	"well withheld-1h left-out",
	"well just-stuck",
	"well just-stuck cannot-restart",
	"well just-stuck healthy ready", // it has served one read
	"well stuck-5m freed-90s",
	"voter stuck-5m freed-90s excused pending unready-29m",
	"voter down unready-2m",
}

// eachSickCluster visits each multiset of up to five patientStates, with each member that serves as the leader.
func eachSickCluster(t *testing.T, visit func(c model.Cluster, scenario string)) {
	t.Helper()
	var choose func(lines []string, from int)
	choose = func(lines []string, from int) {
		scenario := strings.Join(lines, "\n")
		c := parseCluster(t, &datadriven.TestData{Input: scenario})
		c.Want = len(lines)
		for i, m := range c.Members {
			if m.Healthy() && c.Count(model.Member.Healthy) >= majority(c.Want) {
				c.Members[i].Health = model.Leads
				visit(c, scenario+"\nwith the leader "+m.Name)
				c.Members[i].Health = model.Serves
			}
		}
		for k := from; k < len(patientStates) && len(lines) < maxSize; k++ {
			choose(append(lines, fmt.Sprintf("%c %s", memberLetters[len(lines)], patientStates[k])), k)
		}
	}
	choose(nil, 0)
}

// TestNoRemedyIsUnsafe is TestNoStepIsUnsafe for clusters with slow and stuck members.
func TestNoRemedyIsUnsafe(t *testing.T) {
	taken := map[string]bool{}
	eachSickCluster(t, func(c model.Cluster, scenario string) {
		for _, c.ManualReplacement = range []bool{false, true} {
			c := c
			c.Members = lifecycle.WithStuckJudged(c)
			d := Next(c)
			taken[model.StepName(d.Step)] = true
			if why := remedyViolation(c, d.Step); why != "" {
				t.Fatalf("%s: %s %s; manual=%t\n%s", why, d.Rule, describe(d.Step), c.ManualReplacement, scenario)
			}
		}
	})
	want := []string{
		"BeginRestart", "FreeClients", "Nothing", "RecordReplacement", "RelieveLeader", "RequestRestart", "ReturnClients", "WithholdClients",
	}
	if got := slices.Sorted(maps.Keys(taken)); !slices.Equal(got, want) {
		t.Errorf("got the steps %v, want %v", got, want)
	}
}

// remedyViolation returns why a step must not be taken, or "". Like violation, it does not use the functions that decide.
func remedyViolation(c model.Cluster, step model.Step) string {
	n := len(c.Members)
	isSound := func(m model.Member) bool { return m.Healthy() && m.Stuck == "" }
	staysUp := func(m model.Member) bool {
		return isSound(m) && m.Presence == model.PodPresent && m.Container.Phase == model.NoRestart
	}
	isInService := func(m model.Member) bool { return m.Ready && m.WithheldReason == "" }
	others := func(name string, is func(model.Member) bool) int {
		return c.Count(func(m model.Member) bool { return m.Name != name && is(m) })
	}
	isAutomatic := unless(!c.ManualReplacement, "acts in the mode Manual")
	switch s := step.(type) {
	case model.FreeClients:
		m, _ := c.FindMember(s.Name)
		return first(isAutomatic,
			unless(m.Stuck != "", "replaces the Pod of a member that serves"),
			unless(!m.CannotRestart, "restarts a member whose data is in memory"),
			unless(m.StuckRestarts == 0, "restarts a member twice"),
			unless(others(m.Name, staysUp) >= majority(n), "restarts a member that the quorum needs"))
	case model.RequestRestart:
		m, _ := c.FindMember(s.Name)
		return first(isAutomatic,
			unless(m.OutOfService && !m.Leader(), "restarts a leader, or a member that new clients still reach"),
			unless(others(m.Name, staysUp) >= majority(n), "restarts a member that the quorum needs"))
	case model.WithholdClients:
		return first(isAutomatic, unless(others(s.Name, isInService) >= majority(n), "leaves less than a majority in the Service"))
	case model.RelieveLeader:
		to, _ := c.FindMember(s.To.Name)
		return first(isAutomatic, unless(staysUp(to) && to.Slow == "" && to.WithheldReason == "", "hands over to a member that is not well"))
	case model.RecordReplacement:
		m, _ := c.FindMember(s.Name)
		return first(isAutomatic,
			unless(m.Stuck != "" && m.StuckRestarts > 0, "replaces a member that no restart has failed to heal"),
			unless(others(m.Name, isSound) >= majority(n-1), "no majority is sound after the removal"))
	case model.Nothing:
		isEmpty := c.Count(isInService) == 0 && c.Count(func(m model.Member) bool { return m.WithheldReason != "" }) > 0
		return unless(!isEmpty, "leaves a member out of a Service that has no other")()
	}
	return ""
}
