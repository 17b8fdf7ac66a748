package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// repeatFailingPart runs hack/repeat.sh with a variable set, in a repository whose simulation fails unless that variable is passed on.
// It returns the output and the recorded results.
func repeatFailingPart(t *testing.T, variable string) (out, results string) {
	t.Helper()
	r := newRepository(t)
	script, err := os.ReadFile("../../repeat.sh")
	if err != nil {
		t.Fatal(err)
	}
	if err := os.MkdirAll(filepath.Join(r.folder, "test/results"), 0o755); err != nil {
		t.Fatal(err)
	}
	for name, content := range map[string]string{
		"hack/repeat.sh": strings.ReplaceAll(string(script), "]=100", "]=1"),
		"Makefile":       "test-simulation:\n\ttest -n '$(ARGS)$(MORE)$(SUITE)$(CONTRACT_VERSIONS)'\n",
		".gitignore":     ".testbed\n",
	} {
		if err := os.WriteFile(filepath.Join(r.folder, name), []byte(content), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	r.run("git", "add", ".")
	r.run("git", "commit", "--quiet", "--message", "Second")
	out, err = r.try("env", "ARGS=", "MORE=", "SUITE=", "CONTRACT_VERSIONS=", "MINUTES=", "PARTS=simulation", variable, "hack/repeat.sh")
	if err == nil {
		t.Errorf("with %s, the script succeeds: %s", variable, out)
	}
	recorded, _ := os.ReadFile(filepath.Join(r.folder, "test/results/repeats.txt")) // missing after a refusal
	return out, string(recorded)
}

func TestRepeatRefusesASelectionOfTests(t *testing.T) {
	for _, name := range []string{"ARGS", "MORE", "SUITE", "CONTRACT_VERSIONS"} {
		if out, results := repeatFailingPart(t, name+"=some"); !strings.Contains(out, "unset "+name) || results != "" {
			t.Errorf("with %s, the output is %q, and the results are %q", name, out, results)
		}
	}
}

func TestRepeatCountsAFailureThatMakeShouldIgnore(t *testing.T) {
	if _, results := repeatFailingPart(t, "MAKEFLAGS=i"); !strings.HasSuffix(results, " 0 of 1\n") {
		t.Errorf("the results are %q, want no passes", results)
	}
}
