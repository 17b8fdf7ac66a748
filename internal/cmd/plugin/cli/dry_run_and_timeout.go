package cli

import (
	"github.com/spf13/cobra"

	"github.com/cozystack/etcd-operator/internal/cmd/deadline"
	"github.com/cozystack/etcd-operator/internal/cmd/dryrun"
)

// DryRunFlag adds --dry-run. Every command that changes a cluster has it.
func (s *Session) DryRunFlag(cmd *cobra.Command) {
	const usage = "Show what the command would do, and change nothing: none, client, or server to let the API server check the writes"
	dryrun.AddFlag(cmd, usage, func(mode dryrun.Mode) {
		s.DryRunMode = mode
		s.DryRun = mode != dryrun.None
	})
}

// PrintDryRun prints the result of a dry run: "Would <action>. Nothing was changed."
func (s *Session) PrintDryRun(format string, args ...any) error {
	return s.Fprintf(s.Out, "Would "+format+". Nothing was changed.\n", args...)
}

// CheckOnServer calls write only with --dry-run=server. write must use the client from Kubernetes, and must not write to etcd.
func (s *Session) CheckOnServer(write func() error) error {
	if s.DryRunMode != dryrun.Server {
		return nil
	}
	return write()
}

// TimeoutFlag adds --timeout to a long-running command.
func (s *Session) TimeoutFlag(cmd *cobra.Command) { deadline.AddFlag(cmd, &s.Timeout) }
