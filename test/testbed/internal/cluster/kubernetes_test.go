package cluster

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cozystack/etcd-operator/test/testbed/internal/build"
	"github.com/cozystack/etcd-operator/test/testbed/internal/profile"
)

func fakeKubernetes(t *testing.T, version string) (folder string) {
	t.Helper()
	folder = t.TempDir()
	for _, name := range build.KubePrograms {
		if err := os.WriteFile(filepath.Join(folder, name), []byte("#!/bin/sh\necho Kubernetes "+version), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	return folder
}

func TestAReadyMadeKubernetesStaysUntilTheWipe(t *testing.T) {
	c, folder := stopped(t), fakeKubernetes(t, "v1.34.3")
	for _, given := range []string{folder, "", folder} {
		if err := c.useKubernetes(t.Context(), given); err != nil || c.Layout.Kubernetes() != folder {
			t.Fatalf("with %q, Kubernetes is in %s: %v", given, c.Layout.Kubernetes(), err)
		}
		if err := c.saveSettings(1, nil, profile.Fast); err != nil {
			t.Fatal(err)
		}
	}
	if err := c.wipe(); err != nil || c.Layout.Kubernetes() != c.Layout.Bin() {
		t.Errorf("after the wipe, Kubernetes is in %s: %v", c.Layout.Kubernetes(), err)
	}
	if err := checkKubernetes(t.Context(), folder); err != nil {
		t.Errorf("the wipe has changed the user's folder: %v", err)
	}
}

func TestAnUnusableKubernetesIsRefused(t *testing.T) {
	c := stopped(t)
	if err := c.saveSettings(1, nil, profile.Fast); err != nil {
		t.Fatal(err)
	}
	for want, folder := range map[string]string{
		"not executable: kube-apiserver": t.TempDir(),
		"use 1.30 or later":              fakeKubernetes(t, "v1.29.9"),
		"Kubernetes unknown":             fakeKubernetes(t, "unknown"),
		"down --wipe":                    fakeKubernetes(t, "v1.34.3"),
	} {
		if err := c.useKubernetes(t.Context(), folder); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestADeletedKubernetesIsExplained(t *testing.T) {
	c, folder := stopped(t), fakeKubernetes(t, "v1.34.3")
	if err := errors.Join(c.useKubernetes(t.Context(), folder), os.RemoveAll(folder)); err != nil {
		t.Fatal(err)
	}
	if err := c.useKubernetes(t.Context(), ""); err == nil || !strings.Contains(err.Error(), "down --wipe") {
		t.Errorf("got %v, want advice", err)
	}
}
