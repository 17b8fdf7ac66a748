package main

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"
)

type workflowJob struct {
	Uses, Needs string
	With        struct{ Command string }
	Container   any
	Steps       []workflowStep
}

// setUp returns the container and the steps as text, without comments.
func (j workflowJob) setUp() string { return fmt.Sprint(j.Container, j.Steps) }

type workflowStep struct {
	Uses, Run string
	With      map[string]any
}

// sourceFile returns a file of this repository.
func sourceFile(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile("../../../" + path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func jobsOf(t *testing.T, file string) map[string]workflowJob {
	t.Helper()
	var workflow struct{ Jobs map[string]workflowJob }
	if err := yaml.Unmarshal([]byte(sourceFile(t, ".github/workflows/"+file)), &workflow); err != nil {
		t.Fatal(err)
	}
	return workflow.Jobs
}

func TestAReleaseWaitsForTheTests(t *testing.T) {
	jobs := jobsOf(t, "release.yaml")
	if before := jobs[jobs["release"].Needs].Uses; before != "./.github/workflows/check.yaml" {
		t.Errorf("the release waits for %q, want check.yaml", before)
	}
	if jobsOf(t, "check.yaml")["test"].With.Command != "make test" {
		t.Error(`check.yaml does not run "make test"`)
	}
}

// With the version of go.mod, setup-go would install exactly that patch, without the later security fixes.
func TestAReleaseIsBuiltWithTheNewestPatchOfTheTestedGo(t *testing.T) {
	tested := regexp.MustCompile(`\d+\.\d+`).FindString(fmt.Sprint(testJobs(t)["check.yaml"].Container))
	if !slices.ContainsFunc(jobsOf(t, "release.yaml")["release"].Steps, func(s workflowStep) bool {
		latest, _ := s.With["check-latest"].(bool)
		return strings.HasPrefix(s.Uses, "actions/setup-go@") && s.With["go-version"] == tested && latest
	}) {
		t.Errorf("release.yaml needs setup-go with go-version %q and check-latest", tested)
	}
}

// The linker silently ignores a variable that does not exist.
func TestTheDockerfileSetsTheVersion(t *testing.T) {
	stamp := regexp.MustCompile(`(?s)\nARG VERSION\b.* -X github\.com/cozystack/etcd-operator/internal/version\.(\w+)=\$VERSION`).
		FindStringSubmatch(sourceFile(t, "Dockerfile"))
	if stamp == nil {
		t.Fatal("the Dockerfile does not pass its argument VERSION to the linker")
	}
	if !regexp.MustCompile(`\nvar .*\b` + stamp[1] + `\b`).MatchString(sourceFile(t, "internal/version/version.go")) {
		t.Errorf("package version has no variable %s", stamp[1])
	}
}
