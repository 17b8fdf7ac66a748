//go:build robustness

// Package robustness breaks etcd clusters on purpose, and requires that they recover without losing data. etcd runs as plain processes, and
// each Pod has its own network. The launcher, the planner, the controllers and the kube-apiserver are real. The kubelet is simulated.
package robustness

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"
)

const (
	insideVariable = "ROBUSTNESS_INSIDE"
	// overlayVariable names a go build overlay for the launcher. The tests with seeded bugs set it.
	overlayVariable = "ROBUSTNESS_OVERLAY"
	repository      = "../.."
)

var (
	flagFaults  = flag.String("faults", "", "kinds of faults, separated by commas; empty means all")
	flagSeed    = flag.Uint64("seed", 1, "seed of the first fault")
	flagCount   = flag.Uint64("n", 40, "number of random faults")
	flagEach    = flag.Bool("each", false, "run each kind once instead of random faults")
	flagPlain   = flag.Bool("plain", false, "draw no features for the clusters of random faults")
	flagWorlds  = flag.Int("worlds", max(1, 3*runtime.NumCPU()/2), "number of clusters at the same time")
	flagMinutes = flag.Uint("minutes", 0, "start random faults for this long, instead of a number of them")
	flagKeepAll = flag.Bool("keep-all", false, "also keep the logs of successful runs")
	flagKeep    = flag.String("keep", "", "folder for the logs of failures; empty means one in the temporary directory")
)

// Linux namespaces belong to a thread, and onThread changes them. Locking the main goroutine to the first thread keeps onThread away from
// it, so the process as a whole stays in its namespaces.
func init() { runtime.LockOSThread() }

// TestMain runs the tests as the first process in new Linux namespaces. When it ends, the kernel removes all processes, mounts, addresses
// and links.
func TestMain(m *testing.M) {
	flag.Parse()
	if os.Getenv(insideVariable) == "" {
		os.Exit(reexecInNamespaces())
	}
	if err := setUpNamespaces(); err != nil {
		fmt.Fprintln(os.Stderr, "robustness: set up the namespaces:", err)
		os.Exit(1)
	}
	os.Exit(m.Run())
}

// reexecInNamespaces starts this program again in new namespaces.
func reexecInNamespaces() int {
	if os.Geteuid() != 0 {
		fmt.Fprintln(os.Stderr, "robustness: NOT RUN: namespaces and mounts need root")
		return 1
	}
	cmd := exec.Command("/proc/self/exe", os.Args[1:]...)
	cmd.Env = append(os.Environ(), insideVariable+"=1")
	cmd.Stdin, cmd.Stdout, cmd.Stderr = os.Stdin, os.Stdout, os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags: syscall.CLONE_NEWNS | syscall.CLONE_NEWPID | syscall.CLONE_NEWNET,
		Pdeathsig:  syscall.SIGKILL,
	}
	signals := make(chan os.Signal, 8)
	signal.Notify(signals, syscall.SIGINT, syscall.SIGTERM, syscall.SIGQUIT)
	if err := cmd.Start(); err != nil {
		fmt.Fprintln(os.Stderr, "robustness: NOT RUN: create the namespaces:", err)
		return 1
	}
	go func() {
		for s := range signals {
			_ = cmd.Process.Signal(s)
		}
	}()
	err := cmd.Wait()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		return max(exit.ExitCode(), 1)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "robustness:", err)
		return 1
	}
	return 0
}

// workDir has all files of the tests. It is a tmpfs that only they see.
const workDir = "/mnt"

// keptLogs is the folder for the logs of failures.
var keptLogs string

func setUpNamespaces() error {
	for _, m := range []struct {
		source, target, kind string
		flags                uintptr
		data                 string
	}{
		{"", "/", "", syscall.MS_PRIVATE | syscall.MS_REC, ""},
		{"proc", "/proc", "proc", 0, ""},
		{"tmpfs", workDir, "tmpfs", 0, "size=16g,mode=1777"},
	} {
		if err := syscall.Mount(m.source, m.target, m.kind, m.flags, m.data); err != nil {
			return fmt.Errorf("mount %s: %w", m.target, err)
		}
	}
	if keptLogs = *flagKeep; keptLogs == "" {
		keptLogs = filepath.Join(os.TempDir(), "etcd-operator-robustness")
	}
	return errors.Join(os.MkdirAll(keptLogs, 0o755), os.Setenv("TMPDIR", workDir), createNetwork())
}

// assetsDir returns the folder with the programs that the testbed builds.
func assetsDir() string {
	if dir := os.Getenv("ROBUSTNESS_ASSETS"); dir != "" {
		return dir
	}
	return filepath.Join(repository, ".testbed", "bin")
}

func command(name string, args ...string) error {
	out, err := exec.Command(name, args...).CombinedOutput()
	if err != nil {
		return fmt.Errorf("%s %s: %w: %s", name, strings.Join(args, " "), err, out)
	}
	return nil
}
