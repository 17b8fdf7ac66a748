package cli

import (
	"errors"
	"fmt"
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

func exitWith(code int) error {
	if code != ExitHealthy {
		return Exit(code)
	}
	return nil
}
