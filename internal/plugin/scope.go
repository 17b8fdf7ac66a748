package plugin

import "github.com/spf13/cobra"

// scopedError wraps an error whose text may suggest a command. Its own text adds the scope of the current call to that command: the flags
// --kubeconfig, --context and --namespace. For example, "kubectl etcd status demo" becomes "kubectl etcd -n team status demo".
type scopedError struct {
	error
	text string
}

func (e scopedError) Error() string { return e.text }
func (e scopedError) Unwrap() error { return e.error }

// addScope wraps the errors of cmd and all its subcommands in scopedError, so that the commands that they suggest work when pasted.
func (s *cli) addScope(cmd *cobra.Command) {
	if run := cmd.RunE; run != nil {
		cmd.RunE = func(cmd *cobra.Command, args []string) error {
			err := run(cmd, args)
			if err == nil {
				return nil
			}
			return scopedError{err, s.page(false).commands(err.Error())}
		}
	}
	for _, sub := range cmd.Commands() {
		s.addScope(sub)
	}
}
