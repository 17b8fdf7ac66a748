package cli

import (
	"github.com/spf13/cobra"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/internal/cmd/deadline"
)

// DryRunFlag adds --dry-run. Every command that changes a cluster has it.
func (s *Session) DryRunFlag(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&s.DryRun, "dry-run", false, "Say what the command would do, and change nothing")
}

// Would ends a dry run with what the command would do next.
func (s *Session) Would(format string, args ...any) error {
	return s.Say(s.Out, "Would "+format+". Nothing was changed.\n", args...)
}

// Writer returns kube. In a dry run, the API server only checks what that client writes.
func (s *Session) Writer(kube client.Client) client.Client {
	if s.DryRun {
		return client.NewDryRunClient(kube)
	}
	return kube
}

// TimeoutFlag adds --timeout to a command that does long work.
func (s *Session) TimeoutFlag(cmd *cobra.Command) { deadline.AddFlag(cmd, &s.Timeout) }
