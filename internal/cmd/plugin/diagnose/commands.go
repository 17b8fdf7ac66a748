// Package diagnose has the commands "doctor" and "support-bundle". The checks themselves are in internal/doctor.
package diagnose

import (
	"cmp"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/doctor"
)

// Commands returns the commands of this package.
func Commands(s *cli.Session) []*cobra.Command {
	return []*cobra.Command{doctorCommand(s), supportBundleCommand(s)}
}

func doctorCommand(s *cli.Session) *cobra.Command {
	var selector cli.Selector
	var output string
	var all, live bool
	cmd := &cobra.Command{
		Use:   "doctor [CLUSTER]",
		Short: "Check a cluster for problems and risks",
		Long: fmt.Sprintf(`Check a cluster for problems and risks: %d checks of its members, nodes, disks, network, certificates, versions and
backups. Without a name, check all clusters of the namespace, and group the findings by check. For more than %d clusters, use
the recorded status instead of querying the members. Also list the PVCs of deleted clusters, with the command that
deletes them, and the objects that name a cluster which does not exist.

Exit codes:
  0  no problem and no warning
  1  error, or the members of a cluster could not be reached
  2  at least one problem or warning`, len(doctor.Checks), maxLive),
		Example: `  kubectl etcd doctor demo
  kubectl etcd doctor -A
  kubectl etcd doctor demo -o json | jq '.items[].findings[].check'`,
		Annotations: cli.RequiresPermissions(cli.ReadPermissions + "; without a name, `list` on `etcdclusters`. Without these permissions, " +
			"some checks are skipped: `list` on `etcdsnapshotschedules`, `etcddefragpolicies`, " +
			"and core `resourcequotas`, `nodes` and `secrets`, and `get` on core `persistentvolumeclaims`"),
		Args: cobra.MaximumNArgs(1), ValidArgsFunction: s.CompleteCluster,
		RunE: func(cmd *cobra.Command, args []string) error {
			list, err := examineAll(cmd.Context(), s, args, &selector, all, live)
			if err != nil {
				return err
			}
			if err := s.Print(cli.Result{Text: list.Text, Object: list}, output); err != nil {
				return err
			}
			return list.exit()
		},
	}
	cli.OutputFlag(cmd, &output, "text", "json", "yaml")
	cmd.Flags().BoolVarP(&all, "all-namespaces", "A", false, "Check the clusters of all namespaces")
	selector.AddFlag(cmd, "clusters")
	cmd.Flags().BoolVar(&live, "live", false, "Query the members of every cluster, however many clusters there are")
	return cmd
}

func supportBundleCommand(s *cli.Session) *cobra.Command {
	var file string
	cmd := &cobra.Command{
		Use:   "support-bundle CLUSTER",
		Short: "Collect diagnostics of a cluster into one file",
		Long: `Collect diagnostics of a cluster into one file: objects, Events, logs, metrics, and the operator's current decision.

The bundle contains no Secret values. etcd keys and values are redacted from the logs, as are the values of spec.env and
spec.extraArgs, and credentials and query strings in URLs. It does contain names, addresses and Pod manifests.
Its README.txt lists the contents. Review it before sharing.`,
		Example: `  kubectl etcd support-bundle demo`,
		Annotations: cli.RequiresPermissions(cli.ReadPermissions + ". Optional, for a fuller bundle: `get` on core `pods/log`, `list` on core " +
			"`events`, `secrets`, `configmaps`, `persistentvolumeclaims`, `services`, `resourcequotas` and `limitranges`"),
		Args: cobra.ExactArgs(1), ValidArgsFunction: s.CompleteCluster,
		RunE: func(cmd *cobra.Command, args []string) error {
			key, err := s.ClusterKey(args[0])
			if err != nil {
				return err
			}
			file = cmp.Or(file, fmt.Sprintf("%s-support-%s.tar.gz", key.Name, s.Clock.Now().UTC().Format("20060102-150405")))
			to, err := s.CreateFile(cmd.Context(), file, false)
			if err != nil {
				return err
			}
			defer to.Close()
			b := &bundle{Session: s, key: key}
			if err := b.collect(cmd.Context()); err != nil {
				return err
			}
			return b.save(file, to)
		},
	}
	cmd.Flags().StringVarP(&file, "file", "f", "", `Name of the file, or "-" for stdout (default CLUSTER-support-<date>-<time>.tar.gz)`)
	return cmd
}
