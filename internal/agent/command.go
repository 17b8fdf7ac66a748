package agent

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math"
	"net"
	"os"
	"runtime"
	"runtime/debug"
	"strconv"

	"github.com/go-logr/logr"
	"github.com/spf13/cobra"
	"k8s.io/utils/clock"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/launcher"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// Command returns the command "etcd-operator snapshot".
func Command(getenv func(string) string) *cobra.Command {
	cmd := &cobra.Command{Use: "snapshot", Short: "Save, delete, fetch and verify snapshots (used in Pods that the operator starts)"}
	for kind, short := range map[task.Kind]string{
		task.Save:               "Stream a snapshot from a member to a store, and check the stored copy",
		task.Delete:             "Delete a stored snapshot",
		task.Fetch:              "Download a stored snapshot to a file, and check it",
		task.Inspect:            "Report the IDs and the last write in the data directory of a member, and change nothing",
		task.Send:               "Serve a snapshot or a member's data directory to the first new member of a recovery",
		task.Reach:              "Wait until the Pod that serves the data responds",
		task.Archive:            "Store every change of a cluster in an archive, until the process is stopped",
		task.SplitBrainDetector: "Report whether another cluster writes to an archive, until the process is stopped",
		task.Prune:              "Delete the parts of an archive that have expired",
		task.Cleanup:            "Delete a data directory that no member uses",
		task.Verify:             "Restore a stored snapshot into a temporary member, and compare the data",
	} {
		cmd.AddCommand(taskCommand(kind, short, getenv))
	}
	cmd.AddCommand(stubCommands()...)
	cmd.AddCommand(&cobra.Command{
		Use: "install FILE", Short: "Copy this program to a file", Args: cobra.ExactArgs(1),
		RunE: func(_ *cobra.Command, args []string) error { return launcher.Install(args[0]) },
	})
	return cmd
}

const (
	// defaultMemoryLimit is the memory limit of the garbage collector. Buffers take 18 MiB, and data in transit 8 MiB. The program itself (34
	// MiB) and the mapped part of a database (up to 10 MiB) do not count here.
	defaultMemoryLimit = 48 << 20
	// saveMemoryLimit allows for the larger upload parts of a large snapshot. Near its limit, the collector would run all the time.
	saveMemoryLimit = 72 << 20
	// gcPercent is low, so that little garbage accumulates between two collections.
	gcPercent = 30
)

// tuneRuntime sets no memory limit for an archiver, because one message of etcd can exceed it. An archiver mostly waits, and with a
// second processor Go would wake another thread for each event.
func tuneRuntime(kind task.Kind) {
	if kind == task.Archive {
		runtime.GOMAXPROCS(1)
		return
	}
	debug.SetMemoryLimit(defaultMemoryLimit)
	if kind == task.Save {
		debug.SetMemoryLimit(saveMemoryLimit)
	}
	debug.SetGCPercent(gcPercent)
}

func tuneForTask(t task.Task) {
	switch {
	case t.IsFromArchive(): // a merge tracks every key, and runs with the etcd container's memory limit
		debug.SetMemoryLimit(math.MaxInt64)
		debug.SetGCPercent(100)
	case t.MemberData: // each WAL entry becomes garbage immediately, so gcPercent would mean a collection for every megabyte
		debug.SetGCPercent(-1)
	}
}

func taskCommand(kind task.Kind, short string, getenv func(string) string) *cobra.Command {
	var text string
	cmd := &cobra.Command{
		Use: string(kind), Short: short, Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			tuneRuntime(kind)
			agent := &Agent{
				Roots: PodRoots(), Getenv: getenv, Dial: etcd.Adapter{}.DialSaver, Now: clock.RealClock{}.Now,
				Progress: &Progress{}, Uploads: NewUploads(clock.RealClock{}.Now),
				Log: newLogger(cmd.ErrOrStderr()), RetryTimeout: networkPolicyDelay,
			}
			report := agent.runText(cmd, kind, text)
			return writeReport(report, cmd.OutOrStdout())
		},
	}
	cmd.Flags().StringVar(&text, "task", "", "the snapshot to work on, its location and further settings, as JSON (the operator sets this)")
	return cmd
}

// runText parses the task from its JSON text and runs it. Meanwhile it serves the progress and accepts uploads.
func (a *Agent) runText(cmd *cobra.Command, kind task.Kind, text string) task.Report {
	var t task.Task
	if err := json.Unmarshal([]byte(text), &t); err != nil {
		return task.Report{Reason: task.BadTask, Message: fmt.Sprintf("parse --task: %v", err), EndedAt: a.Now()}
	}
	tuneForTask(t)
	// The progress is only for information, so the agent continues without the port.
	listener, err := net.Listen("tcp", ":"+strconv.Itoa(task.ProgressPort)) //nolint:gosec // the operator connects to the Pod's address
	if kind == task.Archive {
		a.Listener = listener
	} else if err == nil {
		go func() { _ = a.Progress.Serve(cmd.Context(), listener, a.Uploads) }()
	}
	return a.Run(cmd.Context(), kind, t)
}

// errReported makes the process exit with a nonzero code. The details are in the report.
var errReported = errors.New("the task failed")

// writeReport prints the report, and writes it to the termination log for the kubelet. Outside a Pod there is no termination log.
func writeReport(report task.Report, out io.Writer) error {
	text, err := report.Encode()
	if err != nil {
		return err
	}
	_, _ = fmt.Fprintf(out, "%s\n", text)
	if file, err := os.OpenFile(task.TerminationPath, os.O_WRONLY|os.O_TRUNC, 0); err == nil {
		_, err = file.Write(text)
		if err = errors.Join(err, file.Close()); err != nil {
			return fmt.Errorf("write the result to the termination log of the container: %w", err)
		}
	}
	if !report.Succeeded {
		return fmt.Errorf("%w: %s", errReported, report.Reason)
	}
	return nil
}

// newLogger returns a logger that writes one line of JSON for each message.
func newLogger(out io.Writer) logr.Logger { return logr.FromSlogHandler(slog.NewJSONHandler(out, nil)) }
