//go:build robustness

package robustness

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/cozystack/etcd-operator/test/robustness/report"
)

type result = report.Result

// save writes the results so far. It runs after each fault, so that an interrupted run leaves results, too.
func (run *session) save() error {
	if *flagResults == "" {
		return nil
	}
	results := slices.SortedStableFunc(slices.Values(run.results), func(a, b result) int { return int(int64(a.Seed) - int64(b.Seed)) })
	s := report.Run{
		Began: run.began.UTC().Format(time.RFC3339), Seconds: int(time.Since(run.began).Seconds()), Worlds: *flagWorlds, Commit: run.commit,
		Seed: *flagSeed, Each: *flagEach, Count: len(run.results), Kinds: map[string]string{}, Results: results,
	}
	for _, f := range catalogue() {
		s.Kinds[f.name] = f.doc
	}
	return report.Save(*flagResults, fmt.Sprintf("%s-seed%d", run.began.UTC().Format("20060102T150405"), *flagSeed), s)
}

// summarize prints which faults were run. It fails the test if one is missing, for example because its cluster did not become ready.
func (run *session) summarize(blocks []block) {
	played, failed := map[string]bool{}, 0
	for _, r := range run.results {
		if r.Fault != creating {
			played[r.Fault] = true
		}
		if r.Error != "" {
			failed++
		}
	}
	took := time.Since(run.began)
	fmt.Printf("robustness: %d faults of %d kinds in %s (%.0f an hour), %d failed\n", len(run.results), len(played), took.Round(time.Second),
		float64(len(run.results))/took.Hours(), failed)
	fmt.Printf("robustness: kinds that ran: %s\n", strings.Join(slices.Sorted(maps.Keys(played)), ", "))
	for _, b := range blocks {
		for _, fault := range b.faults {
			if !played[fault.name] {
				run.t.Errorf("%s was never run", fault.name)
			}
		}
	}
}
