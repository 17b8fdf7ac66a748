package cli

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"
	"sigs.k8s.io/controller-runtime/pkg/client"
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

// TimeoutFlag adds --timeout to a command that does long work. The end of that time has the effect of Ctrl-C.
func (s *Session) TimeoutFlag(cmd *cobra.Command) {
	cmd.Flags().DurationVar(&s.Timeout, "timeout", 0, "Time after which the command stops, as with Ctrl-C")
	run := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if s.Timeout == 0 {
			return run(cmd, args)
		}
		ctx, end := context.WithTimeout(cmd.Context(), s.Timeout)
		defer end()
		cmd.SetContext(ctx)
		err := run(cmd, args)
		if err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) {
			return fmt.Errorf("not finished within %s: %w", s.Timeout, err)
		}
		return err
	}
}
