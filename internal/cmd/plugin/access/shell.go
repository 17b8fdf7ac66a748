package access

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/cmd/printable"
	"github.com/cozystack/etcd-operator/internal/textfile"
)

func shellCommand(s *cli.Session) *cobra.Command {
	r := &runner{Session: s, AnyUser: true}
	return &cobra.Command{
		Use:   "shell CLUSTER",
		Short: "Run etcdctl commands interactively",
		Long: `Run etcdctl commands interactively. Each one runs in a healthy member, as with "kubectl etcd exec". "exit" or Ctrl-D
exits the shell, and Ctrl-C interrupts the running command. Commands can also come from a file, one per line. If one
fails, the others still run, and the exit code is 1.

A line that begins with # is a comment. So is " # text" after a complete command. Any other # is data, as in "put colour #fff".

Quote words that contain spaces or & ; | < >. For commands that read stdin, such as txn, use "kubectl etcd exec".`,
		Example: `  kubectl etcd shell demo
  kubectl etcd shell demo < commands.txt`,
		Annotations: cli.RequiresPermissions(cli.ReadPermissions + "; also `create` on core `pods/exec`"),
		Args:        cobra.ExactArgs(1), ValidArgsFunction: s.CompleteCluster,
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			if r.recent, err = r.Find(cmd.Context(), args); err != nil {
				return err
			}
			return r.runLines(cmd.Context(), args)
		},
	}
}

// runLines runs each line of the input.
func (r *runner) runLines(ctx context.Context, args []string) error {
	interactive := r.IsInteractive()
	var failed error
	read := lineReader(r.Session, args[0]+"> ")
	for interactive || ctx.Err() == nil {
		line, err := read()
		if errors.Is(err, io.EOF) {
			return failed
		}
		if errors.Is(err, bufio.ErrTooLong) {
			return fmt.Errorf("a line has more than %d MiB, so it and the following lines were not run", maxCommand>>20)
		}
		if err != nil {
			return fmt.Errorf("read a command: %w", err)
		}
		err = r.runLine(ctx, args, line)
		code := cli.Exit(0)
		switch {
		case errors.Is(err, errEndOfShell):
			return failed
		case err == nil, interactive && errors.Is(err, context.Canceled): // by Ctrl-C
			continue
		case !errors.As(err, &code): // an Exit comes from etcdctl, which has printed its error already
			_, _ = fmt.Fprintln(r.ErrOut, "error:", err)
		}
		if !interactive {
			failed = cli.Exit(cli.ExitError)
		}
	}
	return ctx.Err()
}

// maxCommand is the longest line of a file with commands, in bytes. It is longer than the largest request that etcd accepts by default.
const maxCommand = 16 << 20

// observationLife is how long lines go to the same member without a new look at the cluster, which takes many round trips.
const observationLife = 3 * time.Second

var errEndOfShell = errors.New("the user has left the shell")

// runLine runs one line of the shell.
func (r *runner) runLine(ctx context.Context, args []string, line string) error {
	words, err := splitLine(line)
	if err != nil {
		return err
	}
	if len(words) == 0 {
		return nil
	}
	if words[0] == "exit" || words[0] == "quit" {
		return errEndOfShell
	}
	if readsInput(words) { // etcdctl would consume the following lines as its input
		return fmt.Errorf("etcdctl reads stdin for this command: use \"kubectl etcd exec %s -- %s ...\"", args[0], words[0])
	}
	ctx, end := untilInterrupt(ctx, r.Session)
	defer end()
	o := r.recent
	r.recent = nil // unless this command succeeds
	if o == nil || r.Clock.Since(o.At) > observationLife {
		if o, err = r.Find(ctx, args); err != nil {
			return err
		}
	}
	pod, err := r.healthyPod(o)
	if err == nil {
		err = r.runEtcdctl(ctx, o, pod, words)
	}
	if err == nil {
		r.recent = o
	}
	return err
}

// untilInterrupt returns the context for one command. On a terminal, Ctrl-C must cancel only that command. The signal also cancels the
// process context, so the returned context is detached from it.
func untilInterrupt(ctx context.Context, s *cli.Session) (context.Context, context.CancelFunc) {
	if !s.IsInteractive() {
		return ctx, func() {}
	}
	return signal.NotifyContext(context.WithoutCancel(ctx), os.Interrupt, syscall.SIGTERM)
}

// lineReader returns a function that reads the next line, with a prompt and a history on a terminal.
func lineReader(s *cli.Session, prompt string) func() (string, error) {
	file, _ := s.In.(*os.File)
	if !s.IsInteractive() {
		return fileReader(s.In)
	}
	screen := term.NewTerminal(struct {
		io.Reader
		io.Writer
	}{s.In, printable.Unwrap(s.Out)}, prompt)
	return func() (string, error) { // raw mode only while a line is read: commands need the terminal in its usual mode
		before, err := term.MakeRaw(int(file.Fd()))
		if err != nil {
			return "", err
		}
		line, err := screen.ReadLine()
		return line, errors.Join(err, term.Restore(int(file.Fd()), before))
	}
}

// fileReader returns a function that reads the next line of a file or pipe.
func fileReader(from io.Reader) func() (string, error) {
	lines := bufio.NewScanner(textfile.NewReader(from))
	lines.Buffer(nil, maxCommand)
	return func() (string, error) {
		if !lines.Scan() {
			return "", cmp.Or(lines.Err(), io.EOF)
		}
		return lines.Text(), nil
	}
}
