package main

import (
	"strings"
	"testing"
)

// newSuitesRepository returns a repository with hack/suites.sh and hack/test.sh. Its suites and "make build" run the variable ACTION.
func newSuitesRepository(t *testing.T) repository {
	t.Helper()
	return newRepository(t, map[string]string{
		"hack/suites.txt":       "heal; make suite; ^plan/; Members heal\nslow; make suite; ^$; Time passes\n",
		"test/e2e/suites.go":    "\t\"heal\": {\n\t\t\"TestHeal\",\n\t},\n",
		"test/e2e/heal_test.go": "func TestHeal() {}\n",
		"plan/next.go":          "package plan\n",
		"Makefile":              "suite build:\n\t@sh -c \"$$ACTION\"\n%:\n\t@:\n",
	}, "suites.sh", "test.sh", "test-environment.sh")
}

func TestAChangeSelectsItsSuites(t *testing.T) {
	for change, want := range map[string]string{
		"true":                         "The changes since HEAD need no suite",
		"echo >>plan/next.go":          "heal is needed for plan/next.go",
		"git mv plan/next.go .":        "heal is needed for plan/next.go",
		"touch plan/é.go":              "heal is needed for plan/é.go",
		"echo >>test/e2e/heal_test.go": "heal is needed for test/e2e/heal_test.go",
	} {
		if out := newSuitesRepository(t).run("sh", "-c", change+"; BASE=HEAD DRY=1 hack/suites.sh change"); !strings.HasPrefix(out, want) {
			t.Errorf("after %q, the output is %q, want %q", change, out, want)
		}
	}
}

func TestTheTableOfSuitesNeedsThePurposeOfEach(t *testing.T) {
	r := newSuitesRepository(t)
	if out := r.run("hack/suites.sh", "table"); !strings.HasSuffix(out, "| `heal` | Members heal |\n| `slow` | Time passes |\n") {
		t.Errorf("the table is %q", out)
	}
	out, err := r.try("sh", "-c", "echo 'new; make suite; ^$' >>hack/suites.txt; hack/suites.sh table")
	if err == nil || !strings.Contains(out, "what the suite new proves") {
		t.Errorf("the result is %v, and the output %q", err, out)
	}
}

func TestNoVariableHidesTheFailureOfASuite(t *testing.T) {
	for variables, want := range map[string]bool{
		"ACTION=true":              true,
		"ACTION=false":             false,
		"MAKEFLAGS=i ACTION=false": false,
		`ARGS=a KUBECONFIG=b ACTION='test -n "$ARGS$KUBECONFIG"'`: false,
	} {
		out, err := newSuitesRepository(t).try("sh", "-c", variables+" ONLY=heal hack/suites.sh all")
		if passed := err == nil; passed != want {
			t.Errorf("%s: passed is %t, want %t: %s", variables, passed, want, out)
		}
	}
}

func TestASuiteFindsNothingThatAnotherLeftInTheTestbed(t *testing.T) {
	for keep, want := range map[string]string{"": "heal passed", "1": "failed: heal"} {
		r := newRepository(t, map[string]string{
			"hack/suites.txt":    "release; mkdir cluster; ^$\nheal; make e2e; ^$\n",
			"test/e2e/suites.go": "",
			"Makefile":           "testbed-empty:\n\trmdir cluster\ne2e:\n\ttest ! -e cluster\n%:\n\t@:\n",
		}, "suites.sh", "test-environment.sh")
		if out, _ := r.try("env", "KEEP="+keep, "ONLY=", "hack/suites.sh", "all"); !strings.Contains(out, want) {
			t.Errorf("with KEEP=%s, the output is %q, want %q", keep, out, want)
		}
	}
}

func TestAnUnknownSuiteIsRefused(t *testing.T) {
	if out, err := newSuitesRepository(t).try("env", "ONLY=hael", "hack/suites.sh", "all"); err == nil || !strings.Contains(out, "heal slow") {
		t.Errorf("the result is %v, and the output %q does not list the suites", err, out)
	}
}

func TestAnInterruptedRunOfAllTestsIsReportedAsFailed(t *testing.T) {
	// After exec, hack/test.sh has the process ID that ACTION sends the signal to.
	out, _ := newSuitesRepository(t).try("sh", "-c", `ACTION="kill -TERM $$" exec hack/test.sh`)
	if !strings.Contains(out, "== FAILED") {
		t.Errorf("the output is %q", out)
	}
}

func TestAllTestsRunWithoutASelection(t *testing.T) {
	for _, name := range []string{"ARGS", "MORE", "SUITE", "CONTRACT_VERSIONS", "CHART_ARGS", "KUBECONFIG", "PACKAGES", "KUBE"} {
		out, err := newSuitesRepository(t).try("env", name+"=some", `ACTION=test -z "$`+name+`"`, "hack/test.sh")
		if err != nil {
			t.Errorf("%s reaches the tests: %v: %s", name, err, out)
		}
	}
}

func TestARunWithoutTestsFails(t *testing.T) {
	r := newRepository(t, map[string]string{}, "require-tests.sh")
	if out, err := r.try("env", "TESTS_TOTAL=0", "TESTS_ERRORS=0", "hack/require-tests.sh"); err == nil || !strings.Contains(out, "no test") {
		t.Errorf("the result is %v, and the output %q", err, out)
	}
	r.run("env", "TESTS_TOTAL=1", "TESTS_ERRORS=0", "hack/require-tests.sh")
	r.run("env", "TESTS_TOTAL=0", "TESTS_ERRORS=1", "hack/require-tests.sh") // The compiler's message is the cause, not the pattern.
}
