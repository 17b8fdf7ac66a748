// Package deadline has the flag --timeout of the plugin and of etcd-migrate.
package deadline

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"
)

// AddFlag adds --timeout to a command that does long work. The end of that time has the effect of Ctrl-C. Without the flag, there is none.
func AddFlag(cmd *cobra.Command, timeout *time.Duration) {
	cmd.Flags().DurationVar(timeout, "timeout", 0, "Time after which the command stops, as with Ctrl-C")
	run := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		switch {
		case !cmd.Flags().Changed("timeout"):
			return run(cmd, args)
		case *timeout <= 0: // for the commands that wait for the operator, 0 means "do not wait"
			return fmt.Errorf("--timeout is %s: it must be positive; leave it out for no limit", *timeout)
		}
		ctx, end := context.WithTimeout(cmd.Context(), *timeout)
		defer end()
		cmd.SetContext(ctx)
		err := run(cmd, args)
		if err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) {
			return fmt.Errorf("not finished within %s: %w", *timeout, err)
		}
		return err
	}
}

// ReadLine reads the answer to a question. If ctx ends first, the read stays pending, so the command has to end.
func ReadLine(ctx context.Context, in io.Reader) (string, error) {
	var line string
	done := make(chan error, 1)
	go func() {
		var err error
		line, err = bufio.NewReader(in).ReadString('\n')
		done <- err
	}()
	select {
	case err := <-done:
		return line, err
	case <-ctx.Done():
		return "", ctx.Err()
	}
}
