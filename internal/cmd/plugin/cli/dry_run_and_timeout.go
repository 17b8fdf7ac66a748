package cli

import (
	"github.com/spf13/cobra"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/internal/cmd/deadline"
)

// DryRunFlag adds --dry-run. Every command that changes a cluster has it.
func (s *Session) DryRunFlag(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&s.DryRun, "dry-run", false, "Show what the command would do, and change nothing")
}

// PrintDryRun prints the result of a dry run: "Would <action>. Nothing was changed."
func (s *Session) PrintDryRun(format string, args ...any) error {
	return s.Fprintf(s.Out, "Would "+format+". Nothing was changed.\n", args...)
}

// Writer returns kube, or with --dry-run a client that makes every write a server-side dry run.
func (s *Session) Writer(kube client.Client) client.Client {
	if s.DryRun {
		return client.NewDryRunClient(kube)
	}
	return kube
}

// TimeoutFlag adds --timeout to a long-running command.
func (s *Session) TimeoutFlag(cmd *cobra.Command) { deadline.AddFlag(cmd, &s.Timeout) }
