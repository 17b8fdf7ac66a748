package launcher

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"sync/atomic"
	"syscall"
	"testing"
	"time"
)

// metricsOf serves these metrics one after the other, and then the last ones again and again.
func metricsOf(t *testing.T, looks ...joinProgress) string {
	var served atomic.Int64
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		p := looks[min(int(served.Add(1)), len(looks))-1]
		fmt.Fprintf(w, "# HELP etcd_server_proposals_applied_total x\netcd_server_proposals_applied_total %g\n"+
			"etcd_server_proposals_committed_total %g\netcd_server_snapshot_apply_in_progress_total %g\netcd_server_proposals_pending %g\n",
			p.applied, p.committed, p.applying, p.pending)
	}))
	t.Cleanup(server.Close)
	return server.URL
}

// stuckProgress holds the metrics of a joining member that has all data, but still waits for the log entry that publishes its name.
// servingProgress holds those of a member that serves.
var (
	stuckProgress   = joinProgress{committed: 1.2e6, applied: 1.2e6, pending: 1}
	servingProgress = joinProgress{committed: 266, applied: 266}
)

func TestOnlyAMemberThatHasItsDataAndIsNotPublishedIsStuck(t *testing.T) {
	stuck, serving := stuckProgress, servingProgress
	applying, behind := joinProgress{committed: 9, applied: 9, applying: 1, pending: 1}, joinProgress{committed: 9, applied: 8, pending: 1}
	for claim, tc := range map[string]struct {
		metrics []joinProgress
		want    bool
	}{
		"all data, but not published":         {[]joinProgress{{}, {pending: 1}, stuck}, true},
		"published":                           {[]joinProgress{{}, {pending: 1}, stuck, serving, stuck}, false},
		"no data yet":                         {[]joinProgress{{}, {}, {}, {}, {}, serving}, false},
		"the snapshot is still being applied": {[]joinProgress{applying, applying, applying, applying, serving}, false},
		"entries are still being applied":     {[]joinProgress{behind, behind, behind, behind, serving}, false},
		"stuck for too short":                 {[]joinProgress{stuck, stuck, stuck, behind, stuck, serving}, false},
		"stuck after a large snapshot":        {[]joinProgress{stuck, applying, stuck, stuck, stuck, stuck}, true},
	} {
		t.Run(claim, func(t *testing.T) {
			t.Parallel()
			if got := isStuckJoining(t.Context(), metricsOf(t, tc.metrics...)); got != tc.want {
				t.Errorf("got %v", got)
			}
		})
	}
	t.Run("no metrics", func(t *testing.T) {
		t.Parallel()
		ctx, cancel := context.WithTimeout(t.Context(), 10*joinInterval)
		defer cancel()
		server := httptest.NewServer(http.NotFoundHandler())
		defer server.Close()
		if isStuckJoining(ctx, server.URL) {
			t.Error("it is reported as stuck")
		}
	})
}

// shellCommand returns a command that ends at SIGTERM as etcd does, and the file that it creates when it has started.
func shellCommand(t *testing.T, script string) (command []string, begun string) {
	begun = filepath.Join(t.TempDir(), "begun")
	return []string{"/bin/sh", "-c", "trap 'exit 0' TERM; touch " + begun + "; " + script}, begun
}

const forever = "while :; do sleep 0.01; done"

func TestAJoiningMemberIsRestartedOnlyIfItIsStuck(t *testing.T) {
	stuck, serving := metricsOf(t, stuckProgress), metricsOf(t, servingProgress)
	for claim, tc := range map[string]struct {
		script, metrics string
		again           bool
		code            int
	}{
		"stuck":          {forever, stuck, true, 0},
		"serves":         {"sleep 1", serving, false, 0},
		"ends by itself": {"exit 3", serving, false, 3},
		"is killed":      {"kill -9 $$", serving, false, -1},
	} {
		t.Run(claim, func(t *testing.T) {
			t.Parallel()
			command, _ := shellCommand(t, tc.script)
			again, err := Join(t.Context(), command, tc.metrics)
			code := 0
			if end := (*exec.ExitError)(nil); errors.As(err, &end) {
				code = end.ExitCode()
			} else if err != nil {
				t.Fatal(err)
			}
			if again != tc.again || code != tc.code {
				t.Errorf("again %v, exit code %d", again, code)
			}
		})
	}
}

func TestAMemberThatIsStoppedIsNotRestarted(t *testing.T) {
	for claim, ending := range map[string]string{
		"it ends properly":           forever,
		"it is killed by the signal": "trap - TERM; " + forever,
		"it is stuck":                "trap '' TERM; sleep 1; exit 0",
		"it ends with an error":      "trap 'exit 1' TERM; " + forever,
	} {
		t.Run(claim, func(t *testing.T) {
			t.Parallel()
			ctx, stop := context.WithCancel(t.Context())
			defer stop()
			command, begun := shellCommand(t, ending)
			go func() {
				for _, err := os.Stat(begun); err != nil; _, err = os.Stat(begun) {
					time.Sleep(time.Millisecond)
				}
				stop()
			}()
			if again, err := Join(ctx, command, metricsOf(t, stuckProgress)); again || err != nil {
				t.Errorf("again %v: %v", again, err)
			}
		})
	}
}

func TestEtcdDoesNotOutliveTheLauncher(t *testing.T) {
	if os.Getenv("LAUNCHER_JOINS") != "" {
		command, _ := shellCommand(t, "echo $$ > "+os.Getenv("LAUNCHER_JOINS")+"; "+forever)
		_, _ = Join(t.Context(), command, metricsOf(t, joinProgress{}))
		return
	}
	pidFile := filepath.Join(t.TempDir(), "pid")
	launcher := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
	launcher.Env = append(os.Environ(), "LAUNCHER_JOINS="+pidFile, "TMPDIR="+filepath.Dir(pidFile))
	if err := launcher.Start(); err != nil {
		t.Fatal(err)
	}
	var pid int
	for pid == 0 {
		if text, err := os.ReadFile(pidFile); err == nil {
			_, _ = fmt.Sscan(string(text), &pid)
		}
		time.Sleep(10 * time.Millisecond)
	}
	_ = launcher.Process.Kill()
	_ = launcher.Wait()
	for alive := true; alive; time.Sleep(10 * time.Millisecond) {
		alive = syscall.Kill(pid, 0) == nil
	}
}

func TestNeverStartedIsTrueFromAdmissionUntilEtcdHasRun(t *testing.T) {
	d := newDisk(t)
	if d.Volume.NeverStarted() {
		t.Error("true before the volume was admitted")
	}
	d.Grant = GrantEmpty
	if err := d.Admit(); err != nil || !d.Volume.NeverStarted() {
		t.Errorf("false after the volume was admitted: %v", err)
	}
	d.startFirst(GrantEmpty)
	if d.Volume.NeverStarted() {
		t.Error("true for a volume with a log")
	}
}
