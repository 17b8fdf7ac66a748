package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// repository is a Git repository with the files that hack/tag-release.sh changes.
type repository struct {
	t      *testing.T
	folder string
}

func newRepository(t *testing.T) repository {
	t.Helper()
	r := repository{t, filepath.Join(t.TempDir(), "a folder")}
	script, err := os.ReadFile("../../tag-release.sh")
	if err != nil {
		t.Fatal(err)
	}
	for name, content := range map[string]string{
		"hack/tag-release.sh":     string(script),
		"bin/tools/release":       "#!/bin/sh\n", // accepts every version
		"dist/kustomization.yaml": "images:\n- name: localhost/etcd-operator\n  newName: a\n  newTag: dev\n",
		"CHANGELOG.md":            "# Changelog\n\n## [Unreleased]\n\nRead this.\n",
	} {
		path := filepath.Join(r.folder, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(content), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	r.run("git", "init", "--quiet")
	r.run("git", "add", ".")
	r.run("git", "commit", "--quiet", "--message", "First")
	return r
}

func (r repository) try(args ...string) (string, error) {
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Dir = r.folder
	cmd.Env = append(os.Environ(), "GIT_AUTHOR_NAME=a", "GIT_AUTHOR_EMAIL=a@example.com",
		"GIT_COMMITTER_NAME=a", "GIT_COMMITTER_EMAIL=a@example.com")
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func (r repository) run(args ...string) string {
	r.t.Helper()
	out, err := r.try(args...)
	if err != nil {
		r.t.Fatalf("%q: %v: %s", args, err, out)
	}
	return out
}

func (r repository) tag(version string) (string, error) {
	return r.try("env", "VERSION="+version, "hack/tag-release.sh")
}

// TestReleaseHasTheNotesOfItsCandidates tags a release candidate, and then the release. The notes belong to the release, because users who
// skip the candidate have not read them.
func TestReleaseHasTheNotesOfItsCandidates(t *testing.T) {
	r := newRepository(t)
	for _, version := range []string{"1.1.0-rc.1", "1.1.0"} {
		if out, err := r.tag(version); err != nil {
			t.Fatalf("%s: %v: %s", version, err, out)
		}
	}
	if got := section(r.run("cat", "CHANGELOG.md"), "1.1.0"); got != "Read this.\n" {
		t.Errorf("the notes are %q", got)
	}
}

// TestTagIsMadeOnce requires that tagging an existing version changes nothing, and that an interrupted run can be repeated.
func TestTagIsMadeOnce(t *testing.T) {
	r := newRepository(t)
	for _, version := range []string{"1.0.0", "1.1.0"} {
		if out, err := r.tag(version); err != nil {
			t.Fatalf("%s: %v: %s", version, err, out)
		}
	}
	head := r.run("git", "rev-parse", "HEAD")
	if out, err := r.tag("1.0.0"); err == nil || !strings.Contains(out, "v1.0.0 exists already") {
		t.Errorf("got %v: %s", err, out)
	}
	if r.run("git", "rev-parse", "HEAD") != head {
		t.Error("there is a new commit")
	}
	r.run("git", "tag", "--delete", "v1.1.0")
	if out, err := r.tag("1.1.0"); err != nil {
		t.Errorf("after an interruption: %v: %s", err, out)
	}
}
