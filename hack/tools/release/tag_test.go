package main

import (
	"strings"
	"testing"
)

// newTagRepository returns a repository with hack/tag-release.sh and the files that it changes.
func newTagRepository(t *testing.T) repository {
	t.Helper()
	return newRepository(t, map[string]string{
		"bin/tools/release":       "#!/bin/sh\n", // accepts every version
		"dist/kustomization.yaml": "images:\n- name: localhost/etcd-operator\n  newName: a\n  newTag: dev\n",
		"CHANGELOG.md":            "# Changelog\n\n## [Unreleased]\n\nRead this.\n",
	}, "tag-release.sh")
}

func (r repository) tag(version string) (string, error) {
	return r.try("env", "VERSION="+version, "hack/tag-release.sh")
}

// TestReleaseHasTheNotesOfItsCandidates tags a release candidate, and then the release. The notes belong to the release, because users who
// skip the candidate have not read them.
func TestReleaseHasTheNotesOfItsCandidates(t *testing.T) {
	r := newTagRepository(t)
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
	r := newTagRepository(t)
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
