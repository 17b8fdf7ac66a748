// Package diagnose has the commands "doctor" and "support-bundle". The checks themselves are in internal/doctor.
package diagnose

import (
	"cmp"
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/doctor"
)

// Commands returns the commands of this package.
func Commands(s *cli.Session) []*cobra.Command {
	return []*cobra.Command{doctorCommand(s), supportBundleCommand(s)}
}

func doctorCommand(s *cli.Session) *cobra.Command {
	var output string
	var all, live bool
	cmd := &cobra.Command{
		Use:   "doctor [CLUSTER]",
		Short: "Find what may go wrong with a cluster",
		Long: fmt.Sprintf(`Find what may go wrong with a cluster: %d checks of its members, nodes, disks, network, certificates, versions and
backups. Without a name, check all clusters of the namespace, and show the worst first. For more than %d clusters, use
what the operator has recorded instead of asking their members.

Exit codes:
  0  no problem and no warning
  1  error, or the members of a cluster could not be reached
  2  at least one problem or warning`, len(doctor.Checks), maxLive),
		Example: `  kubectl etcd doctor demo
  kubectl etcd doctor -A
  kubectl etcd doctor demo -o json | jq '.items[].findings[].check'`,
		Annotations: cli.RequiresRights(cli.ReadRights + "; without a name, `list` on `etcdclusters`. Without these rights, " +
			"some checks are left out: `list` on `etcdsnapshotschedules`, core `resourcequotas` and core `nodes`"),
		Args: cobra.MaximumNArgs(1), ValidArgsFunction: s.CompleteCluster,
		RunE: func(cmd *cobra.Command, args []string) error {
			list, err := examineAll(cmd.Context(), s, args, all, live)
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
	cmd.Flags().BoolVar(&live, "live", false, "Ask the members of every cluster, however many clusters there are")
	return cmd
}

func supportBundleCommand(s *cli.Session) *cobra.Command {
	var file string
	cmd := &cobra.Command{
		Use:   "support-bundle CLUSTER",
		Short: "Collect what others need to help you, in one file",
		Long: `Collect what others need to help you, in one file: objects, Events, logs and metrics of a cluster, and the decision of
the operator with its reason.

The file has no values of Secrets, and no keys or values of the data: those are cut out of etcd's logs. The values of
spec.env and spec.extraArgs, and the logins and queries of URLs, are cut out too. It has names and addresses, and the
manifests of Pods. README.txt in it lists the content. Read it before you pass it on.`,
		Example: `  kubectl etcd support-bundle demo`,
		Annotations: cli.RequiresRights(cli.ReadRights + ". Further rights add more to the file: `get` on core `pods/log`, `list` on core " +
			"`events`, `secrets`, `configmaps`, `persistentvolumeclaims`, `services`, `resourcequotas` and `limitranges`"),
		Args: cobra.ExactArgs(1), ValidArgsFunction: s.CompleteCluster,
		RunE: func(cmd *cobra.Command, args []string) error {
			key, err := s.ClusterKey(args[0])
			if err != nil {
				return err
			}
			file = cmp.Or(file, fmt.Sprintf("%s-support-%s.tar.gz", key.Name, s.Clock.Now().UTC().Format("20060102-150405")))
			if _, err := os.Lstat(file); err == nil {
				return fmt.Errorf("%s already exists: use another name", file)
			}
			b := &bundle{Session: s, key: key}
			if err := b.collect(cmd.Context()); err != nil {
				return err
			}
			return b.save(file)
		},
	}
	cmd.Flags().StringVarP(&file, "file", "f", "", "Name of the file (default CLUSTER-support-<date>-<time>.tar.gz)")
	return cmd
}
