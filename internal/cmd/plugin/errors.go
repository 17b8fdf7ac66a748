package plugin

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/permission"
)

// addUsageToArgs appends the usage line to errors about wrong arguments, for cmd and all its subcommands.
func addUsageToArgs(cmd *cobra.Command) {
	if check := cmd.Args; check != nil {
		cmd.Args = func(cmd *cobra.Command, args []string) error { return addUsage(cmd, check(cmd, args)) }
	}
	for _, sub := range cmd.Commands() {
		addUsageToArgs(sub)
	}
}

func addUsage(cmd *cobra.Command, err error) error {
	if err == nil {
		return nil
	}
	var names []string
	for _, sub := range cmd.Commands() {
		names = append(names, sub.Name())
	}
	if cmd.HasParent() && len(names) > 0 {
		return fmt.Errorf("%w; usage: %s %s", err, cmd.CommandPath(), strings.Join(names, "|"))
	}
	return fmt.Errorf("%w; usage: %s", err, cmd.UseLine())
}

// scopedError wraps an error whose text may suggest a command. Its own text adds the scope of the current call to that command: the flags
// --kubeconfig, --context and --namespace. For example, "kubectl etcd status demo" becomes "kubectl etcd -n team status demo".
type scopedError struct {
	error
	text string
}

func (e scopedError) Error() string { return e.text }
func (e scopedError) Unwrap() error { return e.error }

// addScope wraps the errors of cmd and all its subcommands in scopedError, so that the commands that they suggest work when pasted.
// It also explains permission errors of the local file system.
func addScope(s *cli.Session, cmd *cobra.Command) {
	if run := cmd.RunE; run != nil {
		cmd.RunE = func(cmd *cobra.Command, args []string) error {
			err := permission.Explain(run(cmd, args))
			if err == nil {
				return nil
			}
			return scopedError{err, s.Page(false).ScopeCommands(err.Error())}
		}
	}
	for _, sub := range cmd.Commands() {
		addScope(s, sub)
	}
}
