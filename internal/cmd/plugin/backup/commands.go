// Package backup has the commands "snapshot" and "schedule". They create objects that the operator acts on.
// Only "snapshot save" streams directly from a member.
package backup

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
)

// Commands returns the commands of this package.
func Commands(s *cli.Session) []*cobra.Command {
	return []*cobra.Command{snapshotCommand(s), scheduleCommand(s)}
}

func snapshotCommand(s *cli.Session) *cobra.Command {
	m, force := &cli.Target{Session: s}, false
	cmd := &cobra.Command{
		Use:        "snapshot [FILE --pod MEMBER]",
		Aliases:    []string{"snapshots", "snap"},
		SuggestFor: []string{"backup", "backups"},
		Short:      "Take, list, verify and delete snapshots, or save one to this machine",
		Long: `Take, list, verify and delete snapshots, or save one to this machine.

The operator takes an EtcdSnapshot, and stores it in a bucket or on a PersistentVolumeClaim. It is Complete only
after the stored data was read back with the right checksum. "save" needs neither the operator nor a store: it copies
the data from a member to a file. "snapshot FILE --pod MEMBER" does the same with a specific member.`,
		Args: cobra.ArbitraryArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			switch {
			case len(args) == 0 && m.Pod == "":
				return cmd.Help()
			case m.Pod == "" || len(args) > 1:
				return fmt.Errorf(`unknown command %q: use "snapshot create CLUSTER" for a store, or "snapshot save CLUSTER FILE"`, args[0])
			case len(args) == 0:
				return errors.New("name the file: snapshot FILE --pod MEMBER")
			}
			return saveFromPod(cmd.Context(), m, args[0], force)
		},
	}
	cmd.Flags().BoolVar(&force, "force", false, "Overwrite an existing file")
	cmd.Flags().StringVarP(&m.Pod, "pod", "p", "", "Save the data of this member, by the name of its Pod")
	cmd.AddCommand(createCommand(s), listCommand(s), describeCommand(s), verifyCommand(s), deleteCommand(s), saveCommand(s))
	return cmd
}

// CompleteSnapshot completes the first argument with the names of the snapshots in the namespace.
func CompleteSnapshot(s *cli.Session) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
		if len(args) > 0 {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		kube, err := s.Kubernetes()
		if err != nil {
			return nil, cobra.ShellCompDirectiveError
		}
		namespace, err := s.Namespace()
		if err != nil {
			return nil, cobra.ShellCompDirectiveError
		}
		list, err := listSnapshots(cmd.Context(), kube, namespace, "")
		if err != nil {
			return nil, cobra.ShellCompDirectiveError
		}
		names := make([]string, len(list.Items))
		for i := range list.Items {
			names[i] = list.Items[i].Name
		}
		return names, cobra.ShellCompDirectiveNoFileComp
	}
}
