package node

import (
	"errors"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cozystack/etcd-operator/test/testbed/internal/layout"
)

func TestACrashLoopIsReportedUntilTheProgramIsStable(t *testing.T) {
	n := Node{Number: 1, Layout: layout.Layout{Root: t.TempDir()}}
	err := errors.Join(n.Layout.Make(), os.MkdirAll(n.Dir(crashLoops), 0o755), os.WriteFile(n.log("kubelet"), []byte("unknown gate"), 0o644))
	if err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		crashes := 0
		for i, run := range []struct {
			lasts time.Duration
			loops bool
		}{{0, false}, {0, false}, {0, true}, {time.Second, true}, {time.Minute, false}, {0, false}} {
			crashes = n.countCrashes("kubelet", crashes, func() error {
				time.Sleep(run.lasts)
				return errors.New("exit code 1")
			})
			if err := n.CrashLoop(); (err != nil) != run.loops || run.loops && !strings.Contains(err.Error(), "unknown gate") {
				t.Errorf("after run %d: %v", i, err)
			}
		}
	})
}
