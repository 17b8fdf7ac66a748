package cgroup

import (
	"fmt"
	"strings"
	"testing"
)

func TestCheckRefusesOnlyTreesInWhichNoKubeletRuns(t *testing.T) {
	type files map[string]string
	const all = "cpuset cpu io memory pids"
	for name, tc := range map[string]struct {
		files files
		want  string
	}{
		"v1":                {files{"cpu,cpuacct/tasks": "", "cpuset/tasks": "", "devices/tasks": "", "memory/tasks": ""}, "<nil>"},
		"v1 in part":        {files{"cpu/tasks": "", "cpuacct/tasks": "", "devices/tasks": ""}, "controllers cpuset, memory:"},
		"v2":                {files{"cgroup.controllers": all, "cgroup.procs": "1"}, "<nil>"},
		"v2 in part":        {files{"cgroup.controllers": "cpuset pids"}, "controllers cpu, memory:"},
		"container":         {files{"cgroup.controllers": all, "cgroup.type": "domain", "cgroup.procs": "1"}, "--cgroupns=host"},
		"emptied container": {files{"cgroup.controllers": all, "cgroup.type": "domain", "cgroup.procs": ""}, "<nil>"},
		"not mounted":       {nil, "mount -t cgroup2"},
	} {
		tree := Tree{Root: t.TempDir()}
		for file, content := range tc.files {
			put(t, content, tree.Root, file)
		}
		if got := fmt.Sprint(tree.Check()); !strings.Contains(got, tc.want) {
			t.Errorf("%s: got %q, want %q", name, got, tc.want)
		}
	}
}
