package preflight

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

type files map[string]string

const (
	passes = `^<nil> \[\]$`
	warns  = `^<nil> \[.*`
	fails  = `(?s)^this machine cannot.*`
	prints = "#!/bin/sh\necho "
)

func expect(t *testing.T, r Report, pattern string) {
	t.Helper()
	if got := fmt.Sprint(r.Err(), r.Warnings); !regexp.MustCompile(pattern).MatchString(got) {
		t.Errorf("got %q, want %s", got, pattern)
	}
}

// machineWith writes files into a directory, and makes it the whole PATH.
func machineWith(t *testing.T, all files) string {
	t.Helper()
	dir := t.TempDir()
	t.Setenv("PATH", dir)
	for name, content := range all {
		path := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(content+"\n"), 0o755)); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func TestAllMissingFeaturesOfTheKernelAreNamedTogether(t *testing.T) {
	for _, tc := range []struct{ failing, code, want string }{
		{"^$", "1", passes},
		{"nft", "127", passes},
		{"veth|numgen|upperdir", "1", fails + "- the file system of /data .*\n  - .*`modprobe -a veth nft_numgen`"},
		{"overlay", "1", "testbed:\n  - the kernel lacks .*`modprobe -a overlay`"},
		{".", "1", fails + `--privileged \[\]$`},
	} {
		var r Report
		r.CheckKernel(t.Context(), func(ctx context.Context, script string) error {
			if regexp.MustCompile(tc.failing).MatchString(script) {
				return exec.CommandContext(ctx, "/bin/sh", "-c", "exit "+tc.code).Run()
			}
			return nil
		}, "/data")
		expect(t, r, tc.want)
	}
}

func TestOnlyADiskOnWhichKubeletsEvictIsRefused(t *testing.T) {
	for free, want := range map[uint64]string{1: fails + "1024 MiB free.* below 2048 MiB", 2: warns + "2048 MiB free", 12: passes} {
		var r Report
		r.checkSpace("/data", free<<30, 200<<30)
		expect(t, r, want)
	}
	config, err := os.ReadFile("../node/config/kubelet.yaml")
	if err != nil || !strings.Contains(string(config), "nodefs.available: 1%, imagefs.available: 1%") {
		t.Errorf("the kubelets have another threshold: %v", err)
	}
}

func TestRiskySettingsAreWarnings(t *testing.T) {
	const (
		filter  = "net/bridge/bridge-nf-call-iptables"
		inotify = "fs/inotify/max_user_instances"
		docker  = prints + "-P FORWARD DROP"
	)
	for _, tc := range []struct {
		files files
		want  string
	}{
		{files{filter: "1", inotify: "512"}, passes},
		{files{inotify: "128"}, warns + "modprobe br_netfilter.*max_user_instances=512"},
		{files{filter: "1", "iptables": docker}, warns + "-i kt0 -o kt0 -j ACCEPT"},
		{files{filter: "1", "iptables": docker + "; echo -A FORWARD -i kt0 -o kt0 -j ACCEPT"}, passes},
		{files{filter: "0", "iptables": docker}, passes},
	} {
		var r Report
		dir := machineWith(t, tc.files)
		r.CheckBridges(t.Context(), dir)
		r.CheckInotify(dir)
		expect(t, r, tc.want)
	}
}

func TestAzureNeedsNodeJS(t *testing.T) {
	for _, tc := range []struct {
		files     files
		installed bool
		want      string
	}{
		{files{"node": prints + "v26.1.0", "npm": ""}, false, passes},
		{files{"node": prints + "v27.1.0"}, true, passes},
		{files{"node": prints + "v24.1.0"}, true, warns + "Node.js 24"},
		{nil, false, fails + "needs npm.*needs node"},
	} {
		var r Report
		machineWith(t, tc.files)
		r.CheckNodeJS(t.Context(), tc.installed)
		expect(t, r, tc.want)
	}
}
