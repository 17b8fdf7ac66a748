//go:build robustness

package robustness

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/etcd-operator/test/features"
)

// result is the outcome of one fault.
type result struct {
	seed  uint64
	fault string
	cfg   config

	recovery time.Duration // from the end of the cause until the cluster had recovered
	gap      time.Duration // the longest time without an acknowledged write
	crash    string        // the write at which the operator crashed
	acked    int           // acknowledged writes since the previous fault
	lost     int           // acknowledged writes that etcd no longer has
	// undecided means that the check of linearizability ran out of time.
	undecided bool
	err       error
}

// clusterKinds are the rows of the summary.
var clusterKinds = []struct {
	name string
	has  func(config) bool
}{
	{"Plaintext, on volumes", func(c config) bool { return !c.Has(features.TLS) && !c.Has(features.InMemory) }},
	{"Plaintext, in memory", func(c config) bool { return !c.Has(features.TLS) && c.Has(features.InMemory) }},
	{"TLS, on volumes", func(c config) bool { return c.Has(features.TLS) && !c.Has(features.InMemory) }},
	{"TLS, in memory", func(c config) bool { return c.Has(features.TLS) && c.Has(features.InMemory) }},
	{"All", func(config) bool { return true }},
}

// summary returns the table for docs/reference/robustness.md.
func summary(results []result) string {
	var table strings.Builder
	table.WriteString("| Clusters | Faults | Kinds | Failed | Acknowledged writes | Lost writes |\n|---|--:|--:|--:|--:|--:|\n")
	for _, row := range clusterKinds {
		var faults, failed, acked, lost int
		kinds := sets.New[string]()
		for _, r := range results {
			if !row.has(r.cfg) {
				continue
			}
			if r.fault != creating {
				faults++
				kinds.Insert(r.fault)
			}
			if r.err != nil {
				failed++
			}
			acked, lost = acked+r.acked, lost+r.lost
		}
		fmt.Fprintf(&table, "| %s | %d | %d | %d | %d | %d |\n", row.name, faults, len(kinds), failed, acked, lost)
	}
	return table.String()
}

func printSummary(results []result, took time.Duration) {
	kinds, undecided := sets.New[string](), 0
	for _, r := range results {
		kinds.Insert(r.fault)
		if r.undecided {
			undecided++
		}
	}
	fmt.Printf("Kinds that ran: %s\n", strings.Join(sets.List(kinds.Delete(creating)), ", "))
	if undecided > 0 {
		fmt.Printf("The check of linearizability ran out of time after %d faults.\n", undecided)
	}
	fmt.Printf("\nSeed %d, %d clusters at a time, %s:\n\n%s\n", *flagSeed, *flagWorlds, took.Round(time.Second), summary(results))
}

func TestSummaryCountsEachKindOfCluster(t *testing.T) {
	got := summary([]result{
		{fault: "kill-all", acked: 10},
		{fault: "kill-all", cfg: config{Set: features.Set{features.TLS}}, acked: 20, lost: 3, err: errDead},
		{fault: creating, cfg: config{Set: features.Set{features.TLS, features.InMemory}}, err: errDead},
	})
	want := `| Plaintext, on volumes | 1 | 1 | 0 | 10 | 0 |
| Plaintext, in memory | 0 | 0 | 0 | 0 | 0 |
| TLS, on volumes | 1 | 1 | 1 | 20 | 3 |
| TLS, in memory | 0 | 0 | 1 | 0 | 0 |
| All | 2 | 1 | 2 | 30 | 3 |
`
	if !strings.HasSuffix(got, want) {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}
