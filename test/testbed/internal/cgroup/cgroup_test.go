package cgroup

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func put(t *testing.T, content string, path ...string) {
	t.Helper()
	file := filepath.Join(path...)
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(file, []byte(content), 0o644); err != nil {
		t.Fatal(err)
	}
}

func get(t *testing.T, path ...string) string {
	t.Helper()
	raw, err := os.ReadFile(filepath.Join(path...))
	if err != nil {
		t.Fatal(err)
	}
	return strings.TrimSpace(string(raw))
}

func TestMakeV1(t *testing.T) {
	root := t.TempDir()
	put(t, "", root, "memory", "tasks")
	put(t, "0-1", root, "cpuset", "cpuset.cpus")
	put(t, "0", root, "cpuset", "cpuset.mems")
	// The kernel creates these files, without a value, in each new cgroup.
	for _, dir := range []string{"etcd-operator-testbed", "etcd-operator-testbed/node1"} {
		put(t, "\n", root, "cpuset", dir, "cpuset.cpus")
		put(t, "\n", root, "cpuset", dir, "cpuset.mems")
	}
	tree := Tree{Root: root}
	if tree.V2() {
		t.Error("mistaken for v2")
	}
	if err := tree.Make("node1"); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(filepath.Join(root, "memory", Path("node1"))); err != nil {
		t.Error(err)
	}
	if got := get(t, root, "cpuset", Path("node1"), "cpuset.cpus"); got != "0-1" {
		t.Errorf("the node's processors are %q", got)
	}
}

func TestMakeV2EnablesControllersAtEveryLevel(t *testing.T) {
	root := t.TempDir()
	dirs := []string{"", "etcd-operator-testbed", "etcd-operator-testbed/node1"}
	for _, dir := range dirs {
		put(t, "cpu memory pids", root, dir, "cgroup.controllers")
		put(t, "cpu", root, dir, "cgroup.subtree_control")
	}
	put(t, "", root, "etcd-operator-testbed", "cpuset.cpus")
	tree := Tree{Root: root}
	if !tree.V2() {
		t.Error("mistaken for v1")
	}
	if err := tree.Make("node1"); err != nil {
		t.Fatal(err)
	}
	for _, dir := range dirs {
		// The kernel would add each value to the list, but a plain file has only the last one.
		if got := get(t, root, dir, "cgroup.subtree_control"); got != "+pids" {
			t.Errorf("%q enables %q", dir, got)
		}
	}
	if got := get(t, root, "etcd-operator-testbed", "cpuset.cpus"); got != "" {
		t.Errorf("the processors were set to %q, but in v2 an empty value inherits those of the parent", got)
	}
}

func TestRemove(t *testing.T) {
	root := t.TempDir()
	for _, dir := range []string{"cpu", "memory"} {
		if err := os.MkdirAll(filepath.Join(root, dir, Path("node1"), "kubepods", "pod1"), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	tree := Tree{Root: root}
	if err := tree.Remove("node1"); err != nil {
		t.Fatal(err)
	}
	if err := tree.Remove("node2"); err != nil {
		t.Errorf("remove missing cgroups: %v", err)
	}
	if err := tree.RemoveAll(); err != nil {
		t.Fatal(err)
	}
	left, err := filepath.Glob(filepath.Join(root, "*", "*"))
	if err != nil || len(left) > 0 {
		t.Errorf("cgroups remain: %v", left)
	}
}

func TestARefusedControllerIsAnErrorIfTheKubeletRequiresIt(t *testing.T) {
	for controller, required := range map[string]bool{"cpu": true, "cpuset": true, "hugetlb": true, "memory": true, "rdma": false} {
		tree := Tree{Root: t.TempDir()}
		put(t, controller, tree.Root, "cgroup.controllers")
		// Even root can only read this file.
		if err := os.Symlink("/proc/self/statm", filepath.Join(tree.Root, "cgroup.subtree_control")); err != nil {
			t.Fatal(err)
		}
		if err := tree.delegate(tree.Root); (err != nil) != required {
			t.Errorf("%s: got %v", controller, err)
		}
	}
}
