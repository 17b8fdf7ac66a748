package cli

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/cozystack/etcd-operator/internal/cmd/deadline"
)

// Exit codes of the plugin.
const (
	ExitHealthy     = 0
	ExitError       = 1
	ExitDegraded    = 2
	ExitUnavailable = 3
)

// Exit is the exit code of a command that has already printed its output.
type Exit int

// Error implements error.
func (e Exit) Error() string { return fmt.Sprintf("exit code %d", int(e)) }

// CodeOf returns the exit code for err, and whether err still has to be reported.
func CodeOf(err error) (code int, report bool) {
	var exit Exit
	switch {
	case err == nil:
		return ExitHealthy, false
	case errors.As(err, &exit):
		return int(exit), false
	}
	return ExitError, true
}

// Describe returns the text of an error for the terminal. ctx is the one that Ctrl-C cancels.
func Describe(ctx context.Context, err error) string {
	text := deadline.Describe(ctx, err)
	if text == deadline.Interrupted {
		return text + ": the operator goes on with what was already requested"
	}
	return strings.ReplaceAll(text, "\n\t", "\n  ") // cobra indents its suggestions with a tab, which would be escaped
}

func exitWith(code int) error {
	if code != ExitHealthy {
		return Exit(code)
	}
	return nil
}
