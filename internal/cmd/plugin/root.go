package plugin

import (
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
	root.SetFlagErrorFunc(addUsage)
	acceptSpellings(root)
	addUsageToArgs(root)
	addScope(s, root)
	width, _, _ := ui.TerminalSize(s.Out)
	organizeHelp(root, width)
	return root
}
