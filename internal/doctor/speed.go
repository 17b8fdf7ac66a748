package doctor

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/internal/etcd"
)

const (
	// maxLogSync and maxCommit are the limits that etcd recommends for 99 % of the writes (see the FAQ of etcd).
	maxLogSync = 10 * time.Millisecond
	maxCommit  = 25 * time.Millisecond
	// maxRoundTrip is half of the usual interval between two heartbeats.
	maxRoundTrip = 50 * time.Millisecond
	// maxClockDifference leaves room for imprecision: members report their time in whole seconds, and not at the same moment.
	maxClockDifference = 5 * time.Second
	// maxLeaderChanges is how many changes of the leader in a day are not reported.
	maxLeaderChanges = 10
)

// slowMember describes the first member whose 99th percentile of a duration reaches the limit. It returns "" if there is none.
func (s *Subject) slowMember(what string, limit time.Duration, value func(etcd.Measurements) time.Duration) string {
	for _, name := range slices.Sorted(maps.Keys(s.Measurements)) {
		if took := value(s.Measurements[name]); took >= limit {
			return fmt.Sprintf("in %s, 1 %% of the %s take more than %s; at most %s is recommended", name, what, took, limit)
		}
	}
	return ""
}

func slowDisk(s *Subject) string {
	return s.slowMember("writes to the log", maxLogSync, func(m etcd.Measurements) time.Duration { return m.LogSync })
}

func slowDatabase(s *Subject) string {
	return s.slowMember("writes to the database", maxCommit, func(m etcd.Measurements) time.Duration { return m.Commit })
}

func slowNetwork(s *Subject) string {
	return s.slowMember("round trips to another member", maxRoundTrip, func(m etcd.Measurements) time.Duration { return m.RoundTrip })
}

func leaderChanges(s *Subject) string {
	for _, name := range slices.Sorted(maps.Keys(s.Measurements)) {
		m := s.Measurements[name]
		if days := max(s.Now.Sub(m.Started), day).Hours() / 24; float64(m.LeaderChanges)/days > maxLeaderChanges {
			return fmt.Sprintf("%s has seen %d changes of the leader since %s", name, m.LeaderChanges, m.Started.UTC().Format(time.DateTime))
		}
	}
	return ""
}

func clocksApart(s *Subject) string {
	for _, name := range slices.Sorted(maps.Keys(s.Measurements)) {
		for _, other := range slices.Sorted(maps.Keys(s.Measurements)) {
			a, b := s.Measurements[name].Clock, s.Measurements[other].Clock
			if ahead := a.Sub(b); !a.IsZero() && !b.IsZero() && ahead > maxClockDifference {
				return fmt.Sprintf("the clock of %s is %s ahead of that of %s", name, ahead, other)
			}
		}
	}
	return ""
}
