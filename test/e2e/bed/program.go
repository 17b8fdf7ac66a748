package bed

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// Program is an application that runs on this machine, and resolves names as a Pod does.
type Program struct {
	cmd   *exec.Cmd
	log   string
	ended chan struct{}
}

// StartProgram runs a command until the test ends. It resolves names as Pods of the namespace do. It has its own mounts, shared memory
// and process IDs, so that it leaves nothing behind. Its output goes to .testbed/logs/e2e/<test>/<namespace>/.
func (b *Bed) StartProgram(t testing.TB, namespace, name string, command ...string) (*Program, error) {
	t.Helper()
	resolver := filepath.Join(t.TempDir(), "resolv.conf")
	text := fmt.Sprintf("nameserver %s\nsearch %s.svc.cluster.local svc.cluster.local cluster.local\noptions ndots:5\n", host, namespace)
	if err := os.WriteFile(resolver, []byte(text), 0o644); err != nil {
		return nil, fmt.Errorf("start %s: %w", name, err)
	}
	dir := b.logFolder(t, namespace)
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, fmt.Errorf("start %s: %w", name, err)
	}
	log, err := os.CreateTemp(dir, name+"-*.log")
	if err != nil {
		return nil, fmt.Errorf("start %s: %w", name, err)
	}
	defer log.Close()
	// The shell stays process 1. When it is killed, the kernel kills all others, also those that have changed their user or session.
	const script = `mount --bind "$0" /etc/resolv.conf && mount -t tmpfs tmpfs /dev/shm && "$@"; exit $?`
	args := append([]string{
		"--pdeathsig=KILL", "unshare", "--pid", "--ipc", "--mount-proc", "--kill-child", "sh", "-c", script, resolver,
	}, command...)
	p := &Program{cmd: exec.Command("setpriv", args...), log: log.Name(), ended: make(chan struct{})}
	p.cmd.Stdout, p.cmd.Stderr, p.cmd.Dir, p.cmd.Env = log, log, "/", []string{"PATH=/usr/sbin:/usr/bin:/sbin:/bin"}
	if err := p.cmd.Start(); err != nil {
		return nil, fmt.Errorf("start %s: %w", name, err)
	}
	go func() {
		_ = p.cmd.Wait() // its output has the reason
		close(p.ended)
	}()
	t.Cleanup(p.Kill)
	return p, nil
}

// Kill ends the program.
func (p *Program) Kill() {
	_ = p.cmd.Process.Kill() // it may have ended already
	<-p.ended
}

// Output returns what the program has written so far. It ends the test if the program no longer runs.
func (p *Program) Output(t testing.TB) string {
	t.Helper()
	text, err := os.ReadFile(p.log)
	if err != nil {
		t.Fatal(err)
	}
	select {
	case <-p.ended:
		t.Fatalf("the program has ended; %s ends with:\n%s", p.log, text[max(0, len(text)-2000):])
	default:
	}
	return string(text)
}

// FreePort returns a port of 127.0.0.1 on which nothing listens.
func FreePort(t testing.TB) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatalf("find a free port: %v", err)
	}
	defer l.Close()
	return strings.TrimPrefix(l.Addr().String(), "127.0.0.1:")
}
