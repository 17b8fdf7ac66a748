package main

import (
	"strings"
	"testing"
)

func TestRepeatCountsAFailureThatAVariableWouldHide(t *testing.T) {
	for _, variable := range []string{"ARGS=some", "MORE=some", "SUITE=some", "CONTRACT_VERSIONS=some", "MAKEFLAGS=i"} {
		r := newRepository(t, map[string]string{
			"Makefile":                 "test-simulation:\n\ttest -n '$(ARGS)$(MORE)$(SUITE)$(CONTRACT_VERSIONS)'\n",
			".gitignore":               ".testbed\n",
			"test/results/repeats.txt": "",
		}, "repeat.sh", "test-environment.sh")
		out, err := r.try("env", "MINUTES=", "PARTS=simulation", variable, "hack/repeat.sh")
		if results := r.run("cat", "test/results/repeats.txt"); err == nil || !strings.HasSuffix(results, " 0 of 100\n") {
			t.Errorf("with %s, the result is %v, and %q is recorded: %s", variable, err, results, out)
		}
	}
}
