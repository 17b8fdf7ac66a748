package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

func TestEtcdIsFoundInAnotherDirectoryOfThePath(t *testing.T) {
	binary, _, _ := asNobody(t)
	programs := t.TempDir()
	if err := os.WriteFile(filepath.Join(programs, "etcd"), []byte("#!/bin/sh\necho etcd has run\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	cmd := exec.Command(binary, "start", "--token=t", "--member=m", "--volume=v", "--grant=empty", "--data-dir="+dir+"/data",
		"--marker="+dir+"/member.json", "--state-dir="+dir, "--", dir+"/usr/local/bin/etcd")
	cmd.Env = []string{"PATH=" + programs}
	if out, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(out), "etcd has run") {
		t.Errorf("%v: %s", err, out)
	}
}
