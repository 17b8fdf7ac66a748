// Package upgrade has the commands "upgrade" and "restart". They show what the operator would do, and then request it in the EtcdCluster.
package upgrade

import (
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/intent"
)

// Commands returns the commands of this package.
func Commands(s *cli.Session) []*cobra.Command {
	return []*cobra.Command{upgradeCommand(s), restartCommand(s)}
}

const previewExitCodes = `Exit codes with --dry-run or --plan:
  0  the operator would begin now
  1  the change would be rejected, or an error
  2  the operator would have to wait for something first`

func upgradeCommand(s *cli.Session) *cobra.Command {
	r := &rolloutOptions{Session: s}
	var to string
	versions := newestVersions()
	previous, newest := versions[len(versions)-2], versions[len(versions)-1]
	cmd := &cobra.Command{
		Use:   "upgrade CLUSTER --to VERSION",
		Short: "Upgrade or downgrade etcd, or preview the plan",
		Long: `Upgrade or downgrade etcd: one minor version up, one minor version down, or to another patch.

The command first shows what the operator would do: the checks, the order of the members, and its first decision. With
--plan, it stops there. Otherwise it asks for confirmation and sets spec.version, and the operator updates the members.
If a member does not start with the new version, the operator rolls back. With --watch, the command waits for the
rollout to finish. Scripts need --yes to skip the confirmation. For a downgrade, the command also sets the annotation
that allows it.

` + previewExitCodes,
		Example: `  kubectl etcd upgrade demo --to ` + newest + ` --plan
  kubectl etcd upgrade demo --to ` + newest + ` --watch
  kubectl etcd upgrade demo --to ` + previous + ` --yes     # downgrade by a minor version`,
		Annotations:       cli.RequiresPermissions(cli.ReadPermissions + "; without `--plan` also `patch` on `etcdclusters`"),
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: s.CompleteCluster,
		RunE: func(cmd *cobra.Command, args []string) error {
			to = strings.TrimPrefix(to, "v")
			r.change = func(c *v1alpha2.EtcdCluster) { intent.RequestVersion(c, to) }
			r.question = "Change the version to " + to + "?"
			return r.run(cmd.Context(), args[0])
		},
	}
	r.addFlags(cmd)
	cmd.Flags().StringVar(&to, "to", "", "Version of etcd, for example "+newest)
	_ = cmd.MarkFlagRequired("to") // fails only for a flag that does not exist
	cli.CompleteFlag(cmd, "to", versions...)
	return cmd
}

// newestVersions returns the newest known version of each minor version.
func newestVersions() []string {
	all := make([]string, len(etcdversion.Minors))
	for i, r := range etcdversion.Minors {
		all[i] = fmt.Sprintf("%s.%d", r.Of.MinorString(), r.NewestPatch)
	}
	return all
}

func restartCommand(s *cli.Session) *cobra.Command {
	r := &rolloutOptions{Session: s}
	cmd := &cobra.Command{
		Use:   "restart CLUSTER",
		Short: "Restart the members of a cluster, one at a time",
		Long: `Restart the members of a cluster, one at a time and the leader last, while the others serve. The command sets
the annotation kubectl.kubernetes.io/restartedAt, as for a Deployment, and the operator restarts the members.

Use this command also to retry a failed rollout with the same settings. A cluster with one or two members is
unavailable during the restart, so the command asks for a confirmation.

` + previewExitCodes,
		Example: `  kubectl etcd restart demo --watch
  kubectl etcd restart demo --plan`,
		Annotations:       cli.RequiresPermissions(cli.ReadPermissions + "; without `--plan` also `patch` on `etcdclusters`"),
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: s.CompleteCluster,
		RunE: func(cmd *cobra.Command, args []string) error {
			r.options = append(r.options, cli.FieldOwner)
			at := s.Clock.Now().UTC().Format(time.RFC3339)
			r.change = func(c *v1alpha2.EtcdCluster) {
				metav1.SetMetaDataAnnotation(&c.ObjectMeta, v1alpha2.AnnotationRestartedAt, at)
			}
			return r.run(cmd.Context(), args[0])
		},
	}
	r.addFlags(cmd)
	return cmd
}

func (r *rolloutOptions) addFlags(cmd *cobra.Command) {
	flags := cmd.Flags()
	r.DryRunFlag(cmd)
	flags.BoolVar(&r.plan, "plan", false, "The same as --dry-run")
	flags.BoolVarP(&r.watch, "watch", "w", false, "Follow the rollout until it is finished, or has failed")
	flags.BoolVarP(&r.yes, "yes", "y", false, "Do not ask for a confirmation")
	flags.DurationVar(&r.timeout, "timeout", time.Hour, "How long to follow the rollout with --watch")
	cli.OutputFlag(cmd, &r.output, "text", "json", "yaml")
}
