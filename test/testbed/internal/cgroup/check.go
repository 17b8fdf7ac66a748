package cgroup

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

// Check reports why kubelets could not run in this tree. It changes nothing.
func (t Tree) Check() error {
	roots, err := t.hierarchies()
	if err != nil {
		return fmt.Errorf("%w: run `mount -t cgroup2 none %s`", err, t.Root)
	}
	var errs []error
	if missing := t.missingControllers(roots); len(missing) > 0 {
		errs = append(errs, fmt.Errorf("%s lacks the controllers %s: boot a kernel that has them, without cgroup_disable",
			t.Root, strings.Join(missing, ", ")))
	}
	if isReadOnly(roots[0]) || t.isOccupied() {
		errs = append(errs, fmt.Errorf("%s is read-only, or only a container's own cgroup: start the container with --privileged --cgroupns=host",
			t.Root))
	}
	return errors.Join(errs...)
}

func (t Tree) missingControllers(roots []string) []string {
	required := []string{"cpu", "memory", "pids"}
	available := t.words("cgroup.controllers")
	if !t.V2() {
		required = []string{"cpu", "cpuacct", "cpuset", "devices", "memory"}
		for _, root := range roots {
			available = append(available, strings.Split(filepath.Base(root), ",")...)
		}
	}
	return slices.DeleteFunc(required, func(c string) bool { return slices.Contains(available, c) })
}

// isOccupied reports whether processes prevent the root from enabling the memory controller for children.
// The kernel exempts only the machine's real root, which has no cgroup.type.
func (t Tree) isOccupied() bool {
	return len(t.words("cgroup.type")) > 0 && len(t.words("cgroup.procs")) > 0
}

// words returns the content of a file of the root, or nothing if it is missing.
func (t Tree) words(file string) []string {
	raw, _ := os.ReadFile(filepath.Join(t.Root, file))
	return strings.Fields(string(raw))
}

func isReadOnly(dir string) bool {
	const write = 2
	return errors.Is(syscall.Access(dir, write), syscall.EROFS)
}
