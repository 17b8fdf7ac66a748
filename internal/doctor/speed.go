package doctor

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan/fitness"
)

// maxClockDifference allows for imprecision: members report their time in whole seconds, and not at the same moment.
const maxClockDifference = 5 * time.Second

// measuredMember is a voter, with what the operator has measured in the last minutes.
type measuredMember struct {
	name string
	fitness.Verdict
}

// measuredVoters returns the voters in the status. A paused cluster has none, because its measurements are old.
func (s *Subject) measuredVoters() (voters []measuredMember) {
	for _, m := range s.Cluster.Status.Members {
		if m.Role == v1alpha2.MemberRoleVoter && s.PlannerInput.Want > 0 {
			voters = append(voters, measuredMember{m.Name, observe.RecordedVerdict(m)})
		}
	}
	return voters
}

func (s *Subject) recommended() fitness.Delays {
	heartbeat, _ := intent.Timers(s.Cluster.Spec.Options)
	return fitness.Settings{Heartbeat: heartbeat}.Recommended()
}

// slowMembers describes the voters that have a high latency, or are slow for the given cause. It begins with the worst one.
func (s *Subject) slowMembers(what string, cause fitness.Cause, delay func(fitness.Delays) time.Duration) string {
	hasCause := func(m measuredMember) bool { return cause != "" && m.Slow == cause }
	voters := len(s.measuredVoters())
	slow := slices.DeleteFunc(s.measuredVoters(), func(m measuredMember) bool { return delay(m.Delays) == 0 && !hasCause(m) })
	if len(slow) == 0 {
		return ""
	}
	weight := func(m measuredMember) time.Duration {
		if hasCause(m) {
			return cmp.Or(delay(m.Delays), 5*delay(s.recommended())) // the verdict implies at least this latency
		}
		return delay(m.Delays)
	}
	slices.SortStableFunc(slow, func(a, b measuredMember) int { return cmp.Compare(weight(b), weight(a)) })
	figure := "are slow"
	if took := delay(slow[0].Delays); took > 0 {
		figure = fmt.Sprintf("took about %s in the last minutes", took)
	}
	worst := fmt.Sprintf("%s of %s %s; at most %s is recommended", what, slow[0].name, figure, delay(s.recommended()))
	return worst + alsoSlow(slow[1:], voters)
}

func alsoSlow(others []measuredMember, voters int) string {
	switch len(others) {
	case 0:
		return ""
	case voters - 1:
		return fmt.Sprintf("; all %d voters are slow", voters)
	}
	var names []string
	for _, m := range others {
		names = append(names, m.name)
	}
	return "; also slow: " + strings.Join(names, ", ")
}

// starvedMembers describes the voters that lack CPU for the cause.
func (s *Subject) starvedMembers(cause fitness.Cause) string {
	slow := slices.DeleteFunc(s.measuredVoters(), func(m measuredMember) bool { return m.Slow != cause })
	if len(slow) == 0 {
		return ""
	}
	return slow[0].name + " has " + cause.Explain() + alsoSlow(slow[1:], len(s.measuredVoters()))
}

func atCPULimit(s *Subject) string { return s.starvedMembers(fitness.CPULimit) }

func overloaded(s *Subject) string { return s.starvedMembers(fitness.Overloaded) }

func slowDisk(s *Subject) string {
	return s.slowMembers("WAL fsyncs", fitness.SlowDisk, func(d fitness.Delays) time.Duration { return d.LogSync })
}

func slowDatabase(s *Subject) string {
	return s.slowMembers("backend commits", "", func(d fitness.Delays) time.Duration { return d.Commit })
}

func slowNetwork(s *Subject) string {
	return s.slowMembers("the shortest round trips", fitness.SlowNetwork, func(d fitness.Delays) time.Duration { return d.RoundTrip })
}

func leaderChanges(s *Subject) string {
	var worst measuredMember
	for _, m := range s.measuredVoters() {
		if m.Delays.Elections > worst.Delays.Elections {
			worst = m
		}
	}
	if worst.name == "" {
		return ""
	}
	return fmt.Sprintf("%s has seen %d leader changes in about 15 minutes; fewer than %d are normal",
		worst.name, worst.Delays.Elections, s.recommended().Elections)
}

func clocksApart(s *Subject) string {
	for _, name := range slices.Sorted(maps.Keys(s.Measurements)) {
		for _, other := range slices.Sorted(maps.Keys(s.Measurements)) {
			a := s.Measurements[name].Clock
			b := s.Measurements[other].Clock
			if ahead := a.Sub(b); !a.IsZero() && !b.IsZero() && ahead > maxClockDifference {
				return fmt.Sprintf("the clock of %s is %s ahead of that of %s", name, ahead, other)
			}
		}
	}
	return ""
}
