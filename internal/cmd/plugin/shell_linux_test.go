package plugin

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"
	"golang.org/x/term"
)

// openTerminal returns a terminal, and the keyboard that types into it.
func openTerminal(t *testing.T) (keyboard, terminal *os.File) {
	t.Helper()
	keyboard, err := os.OpenFile("/dev/ptmx", os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = keyboard.Close() })
	if err := unix.IoctlSetPointerInt(int(keyboard.Fd()), unix.TIOCSPTLCK, 0); err != nil {
		t.Fatal(err)
	}
	number, err := unix.IoctlGetInt(int(keyboard.Fd()), unix.TIOCGPTN)
	if err != nil {
		t.Fatal(err)
	}
	if terminal, err = os.OpenFile(fmt.Sprintf("/dev/pts/%d", number), os.O_RDWR|unix.O_NOCTTY, 0); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = terminal.Close() })
	if _, err := term.MakeRaw(int(terminal.Fd())); err != nil { // otherwise the terminal alters input that is typed before the shell reads
		t.Fatal(err)
	}
	return keyboard, terminal
}

// SIGINT arrives during "watch a". The shell must go on with "get a". The fake etcdctl records a call without input as "... < nothing".
func TestInterruptEndsOnlyTheRunningCommand(t *testing.T) {
	keyboard, terminal := openTerminal(t)
	if _, err := keyboard.WriteString("watch a\rget a\rexit\r"); err != nil {
		t.Fatal(err)
	}
	e := &etcdctl{}
	e.during = func(ctx context.Context) {
		if len(e.calls) == 1 {
			if err := syscall.Kill(os.Getpid(), syscall.SIGINT); err != nil {
				t.Error(err)
			}
			<-ctx.Done()
		}
	}
	out, err := testEnv{state: demoState(3), in: terminal, attach: e.attach}.run(t, "shell", "demo")
	if want := []string{"etcdctl watch a < nothing", "etcdctl get a < nothing"}; err != nil || !slices.Equal(e.calls, want) {
		t.Errorf("the calls are %q, %v", e.calls, err)
	}
	if strings.Contains(out, "error") {
		t.Error(out)
	}
}
