package bed

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"sync"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// processPoll is how soon the start or the end of a process is noticed.
const processPoll = 250 * time.Millisecond

// HangDisk lets no sync of a Pod's etcd return, until that process or the test ends.
func HangDisk(t testing.TB, pod *corev1.Pod) error {
	t.Helper()
	pids, err := Processes(pod, "etcd")
	if err != nil || len(pids) == 0 {
		return fmt.Errorf("hang the disk of Pod %s: %w", pod.Name, cmp.Or(err, errNotRunning))
	}
	inBackground(t, func(ctx context.Context) { delaySyncs(ctx, t, pids[0], time.Hour) })
	return nil
}

// SlowDisk delays each sync of a member, also in its later processes and Pods, until repair is called or the test ends.
func (b *Bed) SlowDisk(t testing.TB, member client.ObjectKey, delay time.Duration) (repair func()) {
	t.Helper()
	slowProcess := func(ctx context.Context) {
		var pod corev1.Pod
		if b.Get(ctx, member, &pod) != nil {
			return // it is being restarted
		}
		if pids, _ := Processes(&pod, "etcd"); len(pids) > 0 {
			delaySyncs(ctx, t, pids[0], delay)
		}
	}
	return inBackground(t, func(ctx context.Context) { wait.UntilWithContext(ctx, slowProcess, processPoll) })
}

// delaySyncs returns when the process or the context has ended. All volumes share one disk, so it delays system calls and not the device.
func delaySyncs(ctx context.Context, t testing.TB, pid int, delay time.Duration) {
	tracing, detach := context.WithCancel(ctx)
	defer detach()
	go wait.Until(func() {
		if hasEnded(pid) { // strace would hold the delayed threads of a killed process, and so keep its Pod from ending
			detach()
		}
	}, processPoll, tracing.Done())
	inject := fmt.Sprintf("--inject=fdatasync:delay_enter=%dms", delay.Milliseconds())
	out, err := exec.CommandContext(tracing, "setpriv", "--pdeathsig=KILL", "nice", "--adjustment=-20", // every system call waits for strace
		"strace", "--follow-forks", "--output=/dev/null", "--trace=fdatasync", inject, "--attach="+strconv.Itoa(pid)).CombinedOutput()
	if err != nil && ctx.Err() == nil && !hasEnded(pid) {
		t.Errorf("delay the syncs of process %d: %v: %s", pid, err, out)
		<-ctx.Done() // another attempt would fail too
	}
}

// pendingKill matches the status of a process whose pending signals include SIGKILL, which is the bit 0x100.
var pendingKill = regexp.MustCompile(`(?m)^ShdPnd:.*[13579bdf]..$`)

// hasEnded also holds for a killed process whose main thread strace delays. That one keeps its executable.
func hasEnded(pid int) bool {
	_, err := os.Readlink(fmt.Sprintf("/proc/%d/exe", pid))
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	return err != nil || pendingKill.Match(status)
}

// inBackground runs do until stop is called or the test ends.
func inBackground(t testing.TB, do func(context.Context)) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { do(ctx) })
	stop = func() {
		cancel()
		running.Wait()
	}
	t.Cleanup(stop)
	return stop
}
