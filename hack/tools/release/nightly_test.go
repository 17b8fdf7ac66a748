package main

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestTheNightlyRunHasEverySuite(t *testing.T) {
	suites := sourceFile(t, "hack/suites.txt") + "kube-1.99; make e2e; ^$; It works\n"
	var names []string
	for line := range strings.Lines(suites) {
		name, _, ok := strings.Cut(line, ";")
		if !ok || strings.HasPrefix(name, "#") {
			continue
		}
		if slices.Contains(names, name) || strings.Count(line, ";") != 3 {
			t.Errorf("the suite %s needs exactly one line with four columns", name)
		}
		names = append(names, name)
	}
	steps := jobsOf(t, "nightly.yaml")["suites"].Steps
	got := newRepository(t, map[string]string{"hack/suites.txt": suites}).
		run("bash", "-ec", "GITHUB_OUTPUT=output\n"+steps[len(steps)-1].Run+"\ncat output")
	if want := `names=["` + strings.Join(names, `","`) + "\"]\n"; got != want {
		t.Errorf("got %swant %s", got, want)
	}
}

// testJobs returns the jobs that run "make test" and the suites, by workflow.
func testJobs(t *testing.T) map[string]workflowJob {
	t.Helper()
	jobs := map[string]workflowJob{}
	for file, name := range map[string]string{"check.yaml": "test", "nightly.yaml": "suite"} {
		jobs[file] = jobsOf(t, file)[name]
		if shared, ok := strings.CutPrefix(jobs[file].Uses, "./.github/workflows/"); ok {
			jobs[file] = jobsOf(t, shared)["run"]
		}
	}
	return jobs
}

// Neither GitHub's runners nor the image of Go provide these by default.
func TestTheJobsMeetTheNeedsOfTheTests(t *testing.T) {
	const testbed = "test/testbed/internal/"
	for _, need := range []struct{ file, uses, setUp string }{
		{testbed + "build/compile.go", `"npm"`, `actions/setup-node@.*node-version:2\d`},
		{testbed + "preflight/preflight.go", "br_netfilter", `(?s)/lib/modules:/lib/modules.* kmod\b.*modprobe br_netfilter`},
		{testbed + "preflight/preflight.go", "free some space", `(?s):/unused/.*rm -rf /unused/`},
		{testbed + "cgroup/check.go", "--cgroupns=host", "--privileged --cgroupns=host"},
		{"internal/launcher/join_test.go", "syscall.Kill(pid, 0)", `--init\b`},
		{"Makefile", "--ipv6", "disable_ipv6=0"},
		{"hack/unpack-release.sh", "git archive", `fetch-depth:0\b`},
		{"hack/unpack-patroni.sh", "Debian 12", "-bookworm"},
	} {
		if !strings.Contains(sourceFile(t, need.file), need.uses) {
			t.Errorf("%s no longer has %q: correct this table and the workflow", need.file, need.uses)
		}
		for workflow, job := range testJobs(t) {
			if !regexp.MustCompile(need.setUp).MatchString(job.setUp()) {
				t.Errorf("%s has %q, so the job of %s needs %s", need.file, need.uses, workflow, need.setUp)
			}
		}
	}
}

func TestTheJobsHaveEveryProgramThatMakeDemands(t *testing.T) {
	for _, demand := range regexp.MustCompile(`type -P (\S+) >/dev/null \|\|`).FindAllStringSubmatch(sourceFile(t, "Makefile"), -1) {
		installs := func(s workflowStep) bool { return strings.Contains(s.Uses+s.Run, demand[1]) }
		if !slices.ContainsFunc(testJobs(t)["nightly.yaml"].Steps, installs) {
			t.Errorf("no step installs %s", demand[1])
		}
	}
}
