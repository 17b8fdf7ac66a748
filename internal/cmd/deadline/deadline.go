// Package deadline implements --timeout for the plugin and etcd-migrate, and reports Ctrl-C.
package deadline

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"
)

// AddFlag adds --timeout to a long-running command. The timeout cancels the command like Ctrl-C. By default there is no timeout.
// It wraps cmd.RunE, so set that first.
func AddFlag(cmd *cobra.Command, timeout *time.Duration) {
	cmd.Flags().DurationVar(timeout, "timeout", 0, "Time after which the command stops, as with Ctrl-C")
	run := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		switch {
		case !cmd.Flags().Changed("timeout"):
			return run(cmd, args)
		case *timeout <= 0: // for the commands that wait for the operator, 0 means "do not wait"
			return fmt.Errorf("--timeout is %s: it must be positive; omit it for no limit", *timeout)
		}
		ctx, cancel := context.WithTimeout(cmd.Context(), *timeout)
		defer cancel()
		cmd.SetContext(ctx)
		err := run(cmd, args)
		if err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) {
			return fmt.Errorf("not finished within %s: %w", *timeout, err)
		}
		return err
	}
}
