package plugin

import (
	"errors"

	"github.com/spf13/cobra"

	"github.com/cozystack/etcd-operator/internal/cmd/plugin/access"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/archive"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/backup"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/diagnose"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/maintain"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/restore"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/status"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/upgrade"
	"github.com/cozystack/etcd-operator/internal/version"
)

// Command returns the command kubectl-etcd.
func Command(s *cli.Session) *cobra.Command {
	root := &cobra.Command{
		Use:   "kubectl-etcd",
		Short: "Inspect, upgrade, back up and restore etcd clusters",
		Long: `Show the state of etcd clusters and what the operator is doing. Upgrade and restart clusters, take snapshots,
and restore them. Defragment databases, and run etcdctl.

The argument is the name of a cluster, not of a Pod: NAME or etcdcluster/NAME.`,
		Example: `  kubectl etcd status demo
  kubectl etcd doctor demo
  kubectl etcd exec demo -- get hello`,
		Version:       version.Get().String(),
		Annotations:   map[string]string{cobra.CommandDisplayNameAnnotation: "kubectl etcd"},
		SilenceUsage:  true,
		SilenceErrors: true,
	}
	s.Bind(root)
	root.AddCommand(status.Commands(s)...)
	root.AddCommand(diagnose.Commands(s)...)
	root.AddCommand(upgrade.Commands(s)...)
	root.AddCommand(backup.Commands(s)...)
	root.AddCommand(archive.Commands(s)...)
	root.AddCommand(restore.Commands(s)...)
	root.AddCommand(access.Commands(s)...)
	root.AddCommand(maintain.Commands(s)...)
	root.AddCommand(replacedCommands()...)
	root.SetFlagErrorFunc(addUsage)
	acceptSpellings(root)
	addUsageToArgs(root)
	addScope(s, root)
	width, _, _ := ui.TerminalSize(s.Out)
	organizeHelp(root, width)
	return root
}

// replacedCommands returns hidden commands for adding and removing members by hand, which would work against the operator. Each of them
// only fails, with a message that says what to do instead.
func replacedCommands() (all []*cobra.Command) {
	for use, instead := range map[string]string{
		"add-member": "the operator adds members: raise spec.replicas, for example with \"kubectl scale etcdcluster CLUSTER --replicas=5\"",
		"leave": "the operator would replace a member that leaves: to scale down, lower spec.replicas, for example with " +
			"\"kubectl scale etcdcluster CLUSTER --replicas=3\"",
		"remove-member": "the operator would replace a removed member: to replace a member, use " +
			"\"kubectl annotate etcdmember MEMBER etcd-operator.cozystack.io/replace=true\"; to scale down, lower spec.replicas",
	} {
		all = append(all, &cobra.Command{
			Use: use, Hidden: true, DisableFlagParsing: true, RunE: func(*cobra.Command, []string) error { return errors.New(instead) },
		})
	}
	return all
}
