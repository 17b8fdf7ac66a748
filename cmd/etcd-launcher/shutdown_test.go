package main

import (
	"os/exec"
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/internal/etcd/etcdtest"
)

// The script that stands in for etcd sends SIGTERM to its launcher, as the kubelet does.
func TestEtcdKeepsServingForTheExtraShutdownDelay(t *testing.T) {
	binary := etcdtest.BuildLauncher(t)
	for name, metrics := range map[string]string{"voter": "", "joining": "http://" + etcdtest.FreeAddress(t)} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			began := time.Now()
			out, err := exec.Command(binary, "start", "--extra-shutdown-delay=2s", "--watch-join="+metrics, "--hosts="+dir+"/hosts",
				"--peers="+dir+"/peers", "--token=t", "--member=m", "--volume=v", "--grant=empty", "--data-dir="+dir+"/data",
				"--marker="+dir+"/member.json", "--state-dir="+dir, "--", "/bin/sh", "-c", "kill $PPID; exec sleep 600").CombinedOutput()
			if took := time.Since(began); err != nil || took < 5*time.Second {
				t.Errorf("it exited after %s: %v\n%s", took, err, out)
			}
		})
	}
}
