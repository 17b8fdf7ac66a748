//go:build robustness

package robustness

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// The simulated kubelet restarts a container immediately, then after backOff, then after twice that, up to backOffMax. Once a container has
// run for backOffReset, the delay is zero again. A real kubelet uses 10 s, 5 min and 10 min.
const (
	backOff      = time.Second
	backOffMax   = 16 * time.Second
	backOffReset = 10 * time.Second
)

// process is one run of the etcd container.
type process struct {
	cmd     *exec.Cmd
	log     string
	started time.Time
	ended   chan struct{}
	end     time.Time   // valid after ended is closed
	frozen  atomic.Bool // stopped by a signal or disconnected, so queries skip it

	tracer atomic.Pointer[os.Process] // delays its syncs
}

func (p *process) hasEnded() bool {
	select {
	case <-p.ended:
		return true
	default:
		return false
	}
}

// createFileSystem creates the root file system of the containers.
func (r *podRunner) createFileSystem() error {
	for _, dir := range []string{"/var/lib/etcd", "/launcher", "/run/etcd-launcher", "/usr/local/bin", "/dev", "/etc", "/tmp", "/proc",
		task.ScratchRoot} {
		if err := os.MkdirAll(r.root+dir, 0o755); err != nil {
			return err
		}
	}
	for _, dir := range []string{"/launcher", "/run/etcd-launcher", task.ScratchRoot} {
		if err := os.Chown(r.root+dir, nobodyUser, nobodyUser); err != nil {
			return err
		}
	}
	image := r.currentPod().Spec.Containers[0].Image
	version := image[strings.LastIndex(image, ":v")+2:]
	err := errors.Join(
		os.Link(etcdBinary(version), r.root+"/usr/local/bin/etcd"),
		os.Link(etcdBinary(version)+"utl", r.root+"/usr/local/bin/etcdutl"),
		os.WriteFile(r.root+os.DevNull, nil, 0o644), // the input of the programs that the launcher runs
		os.Link(launcherBinary, r.root+"/etcd-launcher"),
		os.WriteFile(r.root+"/etc/resolv.conf", []byte("nameserver "+hostIP+"\noptions timeout:1 attempts:2\n"), 0o644),
		os.Symlink("../run/etcd-launcher/hosts", r.root+"/etc/hosts"),
		syscall.Mount(r.dataDir, r.root+"/var/lib/etcd", "", syscall.MS_BIND, ""),
		syscall.Mount("/proc", r.root+"/proc", "", syscall.MS_BIND, ""),
	)
	r.mounted = err == nil
	return err
}

func (r *podRunner) command(argv, env []string) *exec.Cmd {
	cmd := exec.Command(argv[0], argv[1:]...)
	cmd.Dir, cmd.Env = "/", env
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Chroot: r.root, Setpgid: true, Credential: &syscall.Credential{Uid: nobodyUser, Gid: nobodyUser, NoSetGroups: true},
	}
	return cmd
}

// expand returns the command and the variables of a container.
func (r *podRunner) expand(c *corev1.Container) (argv, env []string) {
	var references []string
	for _, e := range c.Env {
		value := e.Value
		if from := e.ValueFrom; from != nil && from.SecretKeyRef != nil {
			var secret corev1.Secret // it is optional
			_ = r.k.w.h.kube.Get(r.k.w.ctx, client.ObjectKey{Namespace: r.k.w.ns, Name: from.SecretKeyRef.Name}, &secret)
			value = string(secret.Data[from.SecretKeyRef.Key])
		} else if from != nil {
			value = r.fieldValue(from.FieldRef)
		}
		env, references = append(env, e.Name+"="+value), append(references, "$("+e.Name+")", value)
	}
	argv = append(argv, c.Command...)
	for _, a := range c.Args {
		argv = append(argv, strings.NewReplacer(references...).Replace(a))
	}
	return argv, env
}

func (r *podRunner) runInitContainers() error {
	for _, c := range r.currentPod().Spec.InitContainers {
		if err := r.runToEnd(r.command(r.expand(&c))); err != nil {
			return fmt.Errorf("run %s: %w", c.Name, err)
		}
	}
	return nil
}

func (r *podRunner) runToEnd(cmd *exec.Cmd) error {
	var out bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &out
	if err := r.network.start(cmd); err != nil {
		return err
	}
	if err := cmd.Wait(); err != nil {
		return fmt.Errorf("%w: %s", err, &out)
	}
	return nil
}

// runContainer keeps the etcd container running until the Pod ends.
func (r *podRunner) runContainer(ctx context.Context) {
	wait := time.Duration(0)
	for !r.isEnding() && ctx.Err() == nil {
		if r.k.isHeld(r.name) || r.k.isOff(r.node()) {
			if !r.wait(ctx, 50*time.Millisecond) {
				return
			}
			continue
		}
		r.refreshVolumes(ctx)
		p, err := r.startContainer()
		if err != nil {
			r.k.w.logf("kubelet: start %s: %v", r.name, err)
			return
		}
		r.catchAilment()
		r.reportStatus(ctx)
		r.probeContainer(ctx, p)
		if !p.hasEnded() {
			return // the Pod is ending, and ends the process
		}
		if time.Since(p.started) > backOffReset {
			wait = 0
		}
		r.recordEnd(p)
		r.reportStatus(ctx)
		if wait > 0 {
			r.status.LastTerminationState = r.status.State
			r.status.State = corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: "CrashLoopBackOff", Message: "back-off"}}
			r.reportStatus(ctx)
			for until := time.Now().Add(wait); time.Now().Before(until) && !r.isEnding(); {
				if !r.wait(ctx, min(time.Until(until), 500*time.Millisecond)) {
					return
				}
			}
		}
		wait = min(max(wait*2, backOff), backOffMax)
	}
}

// startContainer starts the process that the Pod describes.
func (r *podRunner) startContainer() (*process, error) {
	pod := r.currentPod()
	argv, env := r.expand(&pod.Spec.Containers[0])
	last := r.root + "/dev/termination-log"
	if err := errors.Join(os.WriteFile(last, nil, 0o666), os.Chmod(last, 0o666)); err != nil {
		return nil, err
	}
	log, err := os.OpenFile(r.k.w.podLog(r.name), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return nil, err
	}
	defer log.Close()
	fmt.Fprintf(log, "--- %s start in Pod %s\n", time.Now().Format("15:04:05.000"), pod.UID)
	cmd := r.command(argv, env)
	cmd.Stdout, cmd.Stderr = log, log
	if err := r.network.start(cmd); err != nil {
		return nil, err
	}
	p := &process{cmd: cmd, log: log.Name(), ended: make(chan struct{}), started: time.Now()}
	go func() {
		_ = cmd.Wait() // the result is in ProcessState
		p.end = time.Now()
		close(p.ended)
	}()
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.current != nil {
		r.status.RestartCount++
		if r.status.State.Terminated != nil {
			r.status.LastTerminationState = r.status.State
		}
	}
	r.current, r.podReady = p, false
	r.status.Started = new(false)
	r.status.State = corev1.ContainerState{Running: &corev1.ContainerStateRunning{StartedAt: metav1.NewTime(p.started)}}
	return p, nil
}

// probeContainer probes the process until it or the Pod ends.
func (r *podRunner) probeContainer(ctx context.Context, p *process) {
	c := r.currentPod().Spec.Containers[0]
	startup, live, ready := newProber(c.StartupProbe), newProber(c.LivenessProbe), newProber(c.ReadinessProbe)
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for first := time.After(200 * time.Millisecond); ; {
		select {
		case <-ctx.Done():
			return
		case <-p.ended:
			return
		case <-r.changed:
			if r.isEnding() {
				return
			}
			r.refreshVolumes(ctx)
			continue
		case <-first:
		case <-tick.C:
		}
		if !*r.status.Started {
			if !startup.probe(r.address()) {
				continue
			}
			r.mu.Lock()
			r.status.Started = new(true)
			r.mu.Unlock()
			r.reportStatus(ctx)
		}
		if live.due() && !live.probe(r.address()) && live.failed >= int(live.FailureThreshold) {
			r.k.w.logf("kubelet: %s fails its liveness probe", r.name)
			r.signal(syscall.SIGKILL)
		}
		r.probeReadiness(ctx, ready)
	}
}

// probeReadiness updates the readiness of the Pod.
func (r *podRunner) probeReadiness(ctx context.Context, ready *prober) {
	ok := ready.probe(r.address())
	now := ok || r.isReady() && ready.failed < int(ready.FailureThreshold)
	r.mu.Lock()
	changed := now != r.podReady
	r.podReady = now
	r.mu.Unlock()
	if changed {
		r.reportStatus(ctx)
	}
}

type prober struct {
	*corev1.Probe
	failed int
	last   time.Time
}

func newProber(p *corev1.Probe) *prober { return &prober{Probe: p, last: time.Now()} }

func (p *prober) due() bool { return time.Since(p.last) >= time.Duration(p.PeriodSeconds)*time.Second }

func (p *prober) probe(address string) bool {
	p.last = time.Now()
	web := http.Client{Timeout: time.Duration(p.TimeoutSeconds) * time.Second, Transport: &http.Transport{DisableKeepAlives: true}}
	response, err := web.Get("http://" + address + ":2381" + p.HTTPGet.Path)
	if err != nil {
		p.failed++
		return false
	}
	_ = response.Body.Close()
	if response.StatusCode >= 400 {
		p.failed++
		return false
	}
	p.failed = 0
	return true
}

// recordEnd writes the end of a process into the container status, as the kubelet does.
func (r *podRunner) recordEnd(p *process) {
	r.mu.Lock()
	defer r.mu.Unlock()
	end := &corev1.ContainerStateTerminated{
		Reason: "Completed", StartedAt: metav1.NewTime(p.started), FinishedAt: metav1.Now(), ContainerID: "run://" + string(r.uid),
	}
	ws := p.cmd.ProcessState.Sys().(syscall.WaitStatus)
	switch {
	case ws.Signaled() && r.reportOOM:
		end.ExitCode, end.Reason = 137, "OOMKilled"
		r.reportOOM = false
	case ws.Signaled():
		end.ExitCode, end.Reason = int32(128+ws.Signal()), "Error"
	case ws.ExitStatus() != 0:
		end.ExitCode, end.Reason = int32(ws.ExitStatus()), "Error"
	}
	end.Message = r.terminationMessage(p, end.ExitCode)
	r.k.w.logf("kubelet: %s ended with %d %s: %.300s", r.name, end.ExitCode, end.Reason, end.Message)
	r.podReady = false
	r.status.Started = new(false)
	if r.status.State.Terminated != nil {
		r.status.LastTerminationState = r.status.State
	}
	r.status.State = corev1.ContainerState{Terminated: end}
}

// terminationMessage returns the content of the termination log. If that is empty, it returns the end of the container's log, at most 2048
// bytes and 80 lines.
func (r *podRunner) terminationMessage(p *process, code int32) string {
	if text, err := os.ReadFile(r.root + "/dev/termination-log"); err == nil && len(text) > 0 {
		return string(text)
	}
	if code == 0 {
		return ""
	}
	text, err := os.ReadFile(p.log)
	if err != nil {
		return ""
	}
	if at := bytes.LastIndex(text, []byte("\n--- ")); at >= 0 {
		_, text, _ = bytes.Cut(text[at+1:], []byte("\n"))
	} else if bytes.HasPrefix(text, []byte("--- ")) {
		_, text, _ = bytes.Cut(text, []byte("\n"))
	}
	const most, lines = 2048, 80
	if len(text) > most {
		text = text[len(text)-most:]
	}
	all := strings.SplitAfter(string(text), "\n")
	return strings.Join(all[max(0, len(all)-lines-1):], "")
}

// hasLog reports whether a data volume has a write-ahead log.
func hasLog(dir string) bool {
	logs, _ := filepath.Glob(dir + "/data/member/wal/*.wal")
	return len(logs) > 0
}
