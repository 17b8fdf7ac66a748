package agent

import (
	"bytes"
	"context"
	"encoding/json"
	"os"
	"os/exec"
	"os/signal"
	"syscall"
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// childVariable is the variable that turns the test binary into an agent, so that a test can kill the process. An agent is
// the program that saves, fetches, verifies or deletes a snapshot.
const childVariable = "SNAPSHOT_AGENT"

// childOrder is the task of such an agent.
type childOrder struct {
	Kind  task.Kind
	Task  task.Task
	Roots Roots
	Full  string // directory that gets a file system of only 4 MiB, to simulate a full disk
}

func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == "snapshot" { // the launcher runs the test binary as its agent
		cmd := Command(os.Getenv)
		cmd.SetArgs(os.Args[2:])
		if cmd.Execute() != nil {
			os.Exit(1)
		}
		return
	}
	text := os.Getenv(childVariable)
	if text == "" {
		// All agents of this process read the same credentials, so a test that changes them must not be parallel.
		_ = os.Setenv("AWS_ACCESS_KEY_ID", accessKey)
		_ = os.Setenv("AWS_SECRET_ACCESS_KEY", secretKey)
		os.Exit(m.Run())
	}
	var o childOrder
	if err := json.Unmarshal([]byte(text), &o); err != nil {
		panic(err)
	}
	if o.Full != "" {
		if err := syscall.Mount("tmpfs", o.Full, "tmpfs", 0, "size=4m"); err != nil {
			panic(err)
		}
	}
	tuneRuntime(o.Kind)
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	a := &Agent{
		Roots: o.Roots, Getenv: os.Getenv, Dial: etcd.Adapter{}.DialSaver, Now: time.Now, Progress: &Progress{}, Log: newLogger(os.Stderr),
	}
	_ = writeReport(a.Run(ctx, o.Kind, o.Task), os.Stdout)
}

// child is an agent in its own process.
type child struct {
	cmd         *exec.Cmd
	out, errors bytes.Buffer
}

// child starts an agent in its own process. If full names a directory, the process sees a file system of only 4 MiB there.
func (w *testAgent) child(t *testing.T, kind task.Kind, what task.Task, full string) *child {
	t.Helper()
	text, err := json.Marshal(childOrder{Kind: kind, Task: what, Roots: w.agent.Roots, Full: full})
	if err != nil {
		t.Fatal(err)
	}
	c := &child{cmd: exec.Command(os.Args[0])}
	c.cmd.Env = append(os.Environ(), childVariable+"="+string(text))
	c.cmd.Stdout, c.cmd.Stderr = &c.out, &c.errors
	if full != "" {
		c.cmd.SysProcAttr = &syscall.SysProcAttr{
			Cloneflags:  syscall.CLONE_NEWUSER | syscall.CLONE_NEWNS,
			UidMappings: []syscall.SysProcIDMap{{ContainerID: 0, HostID: os.Getuid(), Size: 1}},
			GidMappings: []syscall.SysProcIDMap{{ContainerID: 0, HostID: os.Getgid(), Size: 1}},
		}
	}
	if err := c.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.cmd.Process.Kill() })
	return c
}

// stop asks the agent to stop, as a kubelet does.
func (c *child) stop(t *testing.T) {
	t.Helper()
	if err := c.cmd.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
}

func (c *child) kill(t *testing.T) {
	t.Helper()
	if err := c.cmd.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = c.cmd.Wait()
}

// report waits for the end of the agent, and returns its report.
func (c *child) report(t *testing.T) task.Report {
	t.Helper()
	if err := c.cmd.Wait(); err != nil {
		t.Fatalf("the agent ended with %v: %s", err, c.errors.String())
	}
	return task.ParseReport(c.out.String())
}
