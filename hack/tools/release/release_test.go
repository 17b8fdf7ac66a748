package main

import (
	"archive/tar"
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

const changelog = `# Changelog

## [Unreleased]

Read [this](docs/a.md#b), [that](https://example.com) and [more](#below).

## [1.0.0] - 2026-12-22

First.
`

func TestNotesAreTheSectionOfTheVersion(t *testing.T) {
	for version, want := range map[string]string{"1.0.0": "First.\n", "1.0": "", "2.0.0": ""} {
		if got := section(changelog, version); got != want {
			t.Errorf("%s: got %q, want %q", version, got, want)
		}
	}
}

func TestLinksInNotesAreAbsolute(t *testing.T) {
	r := release{version: "1.0.0", repository: "https://git.example/etcd"}
	got := r.linkAbsolutely(section(changelog, "Unreleased"))
	want := "Read [this](https://git.example/etcd/blob/v1.0.0/docs/a.md#b), [that](https://example.com) and [more](#below).\n"
	if got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestVersionAndRegistryAreChecked(t *testing.T) {
	for args, want := range map[string]string{
		"1.0.0 registry.example/team": "", "1.1.0-rc.1 registry.example:5000/a/b": "",
		"v1.0.0 registry.example/team": "VERSION", "1.0 registry.example/team": "VERSION", "1.0.0+a registry.example/team": "VERSION",
		"1.0.0 https://registry.example/team": "REGISTRY", "1.0.0 registry.example/team/": "REGISTRY", "1.0.0 registry.example/Team": "REGISTRY",
	} {
		version, registry, _ := strings.Cut(args, " ")
		_, err := parse([]string{"--check", "--version", version, "--registry", registry})
		if (err == nil) != (want == "") || err != nil && !strings.HasPrefix(err.Error(), want+" is ") {
			t.Errorf("%s: got %v, want an error about %q", args, err, want)
		}
	}
}

func TestArchivesDependOnlyOnTheirFiles(t *testing.T) {
	commit := time.Date(2026, 12, 22, 10, 0, 0, 0, time.UTC)
	files := []file{{name: "program", content: []byte("x"), executable: true}, {name: "alias", link: "program"}}
	first, err := packTar(files, commit)
	if err != nil {
		t.Fatal(err)
	}
	second, err := packTar(files, commit.In(time.FixedZone("elsewhere", 3600)))
	if err != nil || !bytes.Equal(first, second) {
		t.Errorf("the same files result in other bytes (%v)", err)
	}
	header, err := tar.NewReader(bytes.NewReader(first)).Next()
	if err != nil || header.Mode != 0o755 || !header.ModTime.Equal(commit) {
		t.Errorf("got %+v, %v", header, err)
	}
}

func TestFilesHaveTheTimeOfTheCommit(t *testing.T) {
	r := release{out: t.TempDir(), date: time.Date(2026, 12, 22, 10, 0, 0, 0, time.UTC)}
	if err := r.write("chart.tgz", nil); err != nil {
		t.Fatal(err)
	}
	info, err := os.Stat(filepath.Join(r.out, "chart.tgz"))
	if err != nil || !info.ModTime().Equal(r.date) {
		t.Errorf("got %v, %v", info, err)
	}
}

func TestChartsOfAReleaseTellHowToInstallFromItsRegistry(t *testing.T) {
	r := release{version: "1.0.0", registry: "registry.example/team", out: t.TempDir()}
	t.Chdir("../../..")
	if err := r.writeCharts(); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"etcd-operator", "etcd-cluster"} {
		readme, err := exec.Command("tar", "-xzOf", filepath.Join(r.out, name+"-1.0.0.tgz"), name+"/README.md").Output()
		want := " oci://registry.example/team/charts/" + name + " --version 1.0.0"
		if text := string(readme); err != nil || !strings.Contains(text, want) || strings.Contains(text, "checkout") {
			t.Errorf("the README of %s needs a checkout, or lacks %q: %v", name, want, err)
		}
	}
}
