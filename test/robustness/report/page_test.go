package report

import (
	"flag"
	"os"
	"strings"
	"testing"
)

var rewrite = flag.Bool("rewrite", false, "write the page again")

const (
	results  = "../results"
	pageFile = "../../../docs/reference/robustness.md"
)

func TestPageIsGeneratedFromTheResults(t *testing.T) {
	runs, err := Load(results)
	if err != nil {
		t.Fatal(err)
	}
	catches, err := LoadCatches(results + "/bugs.json")
	if err != nil {
		t.Fatal(err)
	}
	want := Page(runs, catches)
	if *rewrite {
		if err := os.WriteFile(pageFile, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	have, err := os.ReadFile(pageFile)
	if err != nil {
		t.Fatal(err)
	}
	if string(have) != want {
		t.Error("docs/reference/robustness.md does not match the results: run make robustness-report")
	}
}

func TestSavedResultsCanBeLoaded(t *testing.T) {
	dir := t.TempDir()
	in := Run{Began: "now", Seconds: 3600, Seed: 5, Count: 2, Kinds: map[string]string{"kill": "kill -9"}, Results: []Result{
		{Seed: 5, Fault: "kill", RecoveryMS: 1000, Crash: "before etcd Remove", Acked: 7},
		{Seed: 6, Fault: "kill", RecoveryMS: 3000, Error: "LOST WRITE: one | two\nmore"},
	}}
	if err := Save(dir, "a", in); err != nil {
		t.Fatal(err)
	}
	out, err := Load(dir)
	if err != nil {
		t.Fatal(err)
	}
	page := Page(out, []Catch{{Bug: "b", Said: "no"}})
	for _, line := range []string{
		"| processes | 2 faults of 1 kinds in 1h0m0s, 2 per hour |", "| failed | 1 |", "| acknowledged writes | 7 |",
		"| faults that lost an acknowledged write | 1 of 2 |",
		"| kill | kill -9 | 2 | 1.0 | 1.0 | 1.0 | 0.0 | 0.0 |",
		"| etcd Remove | 1 | 0 |", "| 6 | kill |  | LOST WRITE: one / two |", "| b |",
	} {
		if !strings.Contains(page, line) {
			t.Errorf("the page lacks %q:\n%s", line, page)
		}
	}
}

func TestPercentilesUseTheNearestRank(t *testing.T) {
	for percent, want := range map[int]string{50: "2.0", 95: "4.0", 100: "4.0", 1: "1.0"} {
		if got := percentile([]int64{4000, 1000, 3000, 2000}, percent); got != want {
			t.Errorf("percentile %[2]d: want %[1]s, got %[3]s", want, percent, got)
		}
	}
}
