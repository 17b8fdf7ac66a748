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

// metricsOf returns the URL of a server that answers each request with the next of these samples, and then repeats the last sample.
func metricsOf(t *testing.T, samples ...joinProgress) string {
	var served atomic.Int64
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		p := samples[min(int(served.Add(1)), len(samples))-1]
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

// Each case lists the samples of metrics that the launcher reads, in order. A member is stuck after 4 stuck samples in a row (joinChecks).
// A sample without data, or with data left to apply, restarts the count. The first sample of a serving member ends the watch with false.
func TestOnlyAMemberThatHasItsDataAndIsNotPublishedIsStuck(t *testing.T) {
	stuck, serving := stuckProgress, servingProgress
	applying, behind := joinProgress{committed: 9, applied: 9, applying: 1, pending: 1}, joinProgress{committed: 9, applied: 8, pending: 1}
	for claim, tc := range map[string]struct {
		metrics []joinProgress
		want    bool
	}{
		"all data, but not published":         {[]joinProgress{{}, {pending: 1}, stuck}, true},
		"published after one stuck sample":    {[]joinProgress{{}, {pending: 1}, stuck, serving, stuck}, false},
		"no data yet":                         {[]joinProgress{{}, {}, {}, {}, {}, serving}, false},
		"the snapshot is still being applied": {[]joinProgress{applying, applying, applying, applying, serving}, false},
		"entries are still being applied":     {[]joinProgress{behind, behind, behind, behind, serving}, false},
		"only 3 stuck samples in a row":       {[]joinProgress{stuck, stuck, stuck, behind, stuck, serving}, false},
		"stuck after a large snapshot":        {[]joinProgress{stuck, applying, stuck, stuck, stuck, stuck}, true},
	} {
		t.Run(claim, func(t *testing.T) {
			t.Parallel()
			if got := isStuckJoining(t.Context(), metricsOf(t, tc.metrics...)); got != tc.want {
				t.Errorf("stuck is %v, want %v", got, tc.want)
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
		again           bool // Join asks for a restart of etcd
		code            int  // exit code in the error of Join; 0 without an error, -1 after a signal
	}{
		"stuck":          {forever, stuck, true, 0},
		"serves":         {"sleep 1", serving, false, 0},
		"ends by itself": {"exit 3", serving, false, 3},
		"is killed":      {"kill -9 $$", serving, false, -1},
	} {
		t.Run(claim, func(t *testing.T) {
			t.Parallel()
			command, _ := shellCommand(t, tc.script)
			again, err := Join(t.Context(), command, tc.metrics, 0)
			code := 0
			if end, ok := errors.AsType[*exec.ExitError](err); ok {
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

// The launcher itself is stopped while the metrics show a stuck member. However etcd then ends, Join reports no error and no restart.
func TestAMemberThatIsStoppedIsNotRestarted(t *testing.T) {
	for claim, ending := range map[string]string{
		"etcd exits with 0":                forever,
		"etcd is killed by SIGTERM":        "trap - TERM; " + forever,
		"etcd ignores SIGTERM for a while": "trap '' TERM; sleep 1; exit 0",
		"etcd exits with 1":                "trap 'exit 1' TERM; " + forever,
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
			if again, err := Join(ctx, command, metricsOf(t, stuckProgress), 0); again || err != nil {
				t.Errorf("again %v: %v", again, err)
			}
		})
	}
}

// The test binary starts itself as the launcher, with LAUNCHER_JOINS set to a file for the process ID of the fake etcd. The test kills
// that launcher, and waits for the fake etcd to end. If it does not end, the test times out.
func TestEtcdDoesNotOutliveTheLauncher(t *testing.T) {
	if os.Getenv("LAUNCHER_JOINS") != "" {
		command, _ := shellCommand(t, "echo $$ > "+os.Getenv("LAUNCHER_JOINS")+"; "+forever)
		_, _ = Join(t.Context(), command, metricsOf(t, joinProgress{}), 0)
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

func TestEtcdServesOnUntilTheServiceHasLetGo(t *testing.T) {
	t.Parallel()
	ctx, stop := context.WithCancel(t.Context())
	command, begun := shellCommand(t, forever)
	stopped := make(chan time.Time, 1)
	go func() {
		for _, err := os.Stat(begun); err != nil; _, err = os.Stat(begun) {
			time.Sleep(time.Millisecond)
		}
		stopped <- time.Now()
		stop()
	}()
	if err := Run(ctx, command, 0); err != nil || time.Since(<-stopped) < shutdownDelay {
		t.Errorf("etcd got the signal at once: %v", err)
	}
}
