package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestVariablesThatTheAPIRefusesReachNoCommand(t *testing.T) {
	binary, _, _ := asNobody(t)
	refused := []string{"ETCD_FORCE_NEW_CLUSTER=true", "ETCD_QUOTA_BACKEND_BYTES=1", "ETCDCTL_USER=a", "LD_BIND_NOW=1", "GOTRACEBACK=all"}
	proxies := []string{"HTTP_PROXY=http://127.0.0.1:9", "https_proxy=http://127.0.0.1:9"}
	allowed := []string{"GOMEMLIMIT=1GiB", "ETCD_ENABLE_PPROF=true", "PATH=" + os.Getenv("PATH")}
	const start = "start --token=t --member=m --volume=v --grant=empty --data-dir=DIR/data --marker=DIR/member.json --state-dir=DIR"
	for name, args := range map[string]string{
		"member": start, "fetch": start + " --install=launcher", "startup check": "rehearse --url=http://127.0.0.1:0 --version=3.7.5",
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			cmd := exec.Command(binary, append(strings.Fields(strings.ReplaceAll(args, "DIR", dir)), "--", "/bin/sh", "-c", "env >seen")...)
			cmd.Dir, cmd.Env = dir, slices.Concat(refused, proxies, allowed)
			out, _ := cmd.CombinedOutput() // the startup check fails, because nothing serves
			seen, err := os.ReadFile(filepath.Join(cmd.Dir, "seen"))
			if err != nil {
				t.Fatalf("%v: %s", err, out)
			}
			for _, variable := range cmd.Env {
				want := slices.Contains(allowed, variable) || (name == "fetch" && slices.Contains(proxies, variable))
				if slices.Contains(strings.Split(string(seen), "\n"), variable) != want {
					t.Errorf("%s should reach the command: %t", variable, want)
				}
			}
		})
	}
}
