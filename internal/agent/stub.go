package agent

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/launcher"
	"github.com/cozystack/etcd-operator/internal/snapshot/database"
	"github.com/cozystack/etcd-operator/internal/snapshot/memberdata"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// This file has the agent's part of a restore through a stub, which package database explains. etcdutl exists only in etcd's image.
// So a Fetch leaves a copy of the agent, and the launcher runs it there, before and after etcdutl.

// minStubBytes is about the size of the agent. etcdutl restores a smaller database in the time that copying the agent takes.
const minStubBytes = 64 << 20

func stubCommands() []*cobra.Command {
	return []*cobra.Command{{
		Use: "write-stub DATABASE STUB ETCDUTL", Short: "Write the part of a database that etcdutl changes", Args: cobra.ExactArgs(3),
		RunE: func(cmd *cobra.Command, args []string) error {
			return writeStub(cmd.Context(), args[0], args[1], args[2])
		},
	}, {
		Use: "replace-stub DATABASE RESTORED", Short: "Replace a restored stub by the whole database", Args: cobra.ExactArgs(2),
		RunE: func(_ *cobra.Command, args []string) error { return replaceStub(args[0], args[1]) },
	}}
}

// fetchForRestore fetches the data, and installs the agent if the restore uses a stub.
func (a *Agent) fetchForRestore(ctx context.Context, t task.Task) (task.Report, error) {
	if t.InstallTo == "" || hasData(t.DataDir) {
		return a.fetchAny(ctx, t)
	}
	// The stub of an earlier attempt belongs to other data.
	err := errors.Join(os.RemoveAll(t.File+launcher.StubSuffix), os.RemoveAll(t.InstallTo), os.MkdirAll(filepath.Dir(t.File), 0o750))
	if err != nil {
		return task.Report{}, scratchError(err)
	}
	report, err := a.fetchAny(ctx, t)
	databases := []string{t.File}
	if t.MemberData { // the replay may replace db by a *.snap.db from the leader
		databases, _ = filepath.Glob(filepath.Join(filepath.Dir(memberdata.DatabasePath(t.File)), "*db"))
	}
	if err != nil || !slices.ContainsFunc(databases, func(db string) bool { return usesStub(t, db) }) {
		return report, err
	}
	return report, scratchError(launcher.Install(t.InstallTo))
}

func usesStub(t task.Task, db string) bool {
	info, err := os.Stat(db)
	return t.InstallTo != "" && err == nil && info.Size() >= minStubBytes
}

// writeStub writes a stub, but only for a minor version of etcdutl whose results the contract tests compare.
func writeStub(ctx context.Context, db, stub, etcdutl string) error {
	cmd := exec.CommandContext(ctx, etcdutl, "version")
	cmd.Env = []string{}
	out, err := cmd.Output()
	if err != nil {
		return fmt.Errorf("get the version of etcdutl: %w", err)
	}
	var reported string
	_, _ = fmt.Sscanf(string(out), "etcdutl version: %s", &reported)
	version, _ := etcdversion.ParseReported(reported)
	if _, isKnown := etcdversion.FindMinor(version); !isKnown {
		return fmt.Errorf("etcdutl has the unknown version %q", reported)
	}
	return database.WriteStub(db, stub)
}

// replaceStub replaces the restored stub by the whole database. db stays for a retry, but may have etcdutl's changes too.
func replaceStub(db, restored string) error {
	whole := restored + ".whole"
	if err := linkOrCopy(db, whole); err != nil {
		return err
	}
	if err := errors.Join(os.Chmod(whole, 0o600), database.ApplyStub(whole, restored)); err != nil {
		return err
	}
	return os.Rename(whole, restored)
}

// linkOrCopy copies a file only if it is on another file system, or if that has no hard links.
func linkOrCopy(from, to string) error {
	from, err := filepath.EvalSymlinks(from) // Link would not follow it
	if err != nil || os.Link(from, to) == nil {
		return err
	}
	return launcher.CopyFile(from, to, 0o600)
}
