// Package status has the commands "status", "explain" and "history". It turns an observation into models, which are also the
// documented JSON output. The files that end in _text.go render these models, and are pure.
package status

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/cmd/remote"
	"github.com/cozystack/etcd-operator/internal/kube"
)

// Commands returns the commands of this package.
func Commands(s *cli.Session) []*cobra.Command {
	return []*cobra.Command{statusCommand(s), explainCommand(s), historyCommand(s)}
}

var errNameWithAll = errors.New("--all-namespaces lists all clusters: remove the name, or use -n")

const exitCodes = `Exit codes:
  0  healthy, or paused or a standby as requested
  1  error
  2  degraded: it serves, but a member has failed or is slow, an alarm is raised, or the spec needs your attention
  3  forming, starting or unavailable: it does not serve; or unknown: too few members are reachable
With several clusters, the worst one counts.`

func statusCommand(s *cli.Session) *cobra.Command {
	var v cli.ListFlags
	var pod string
	cmd := &cobra.Command{
		Use:   "status [CLUSTER]",
		Short: "Show the state of a cluster, or a line for each cluster",
		Long: `Show the state of a cluster: the live state of its members, and what the operator is doing and why. Without a name,
list the clusters from their recorded status, worst first.

RPO is the age of the newest point that can be restored, with a "!" if that is more than the schedules have promised.
RISKS counts the warnings of "kubectl etcd doctor". For an audit of backups, JSON and YAML also have the recovery
window, the last test restore and the encryption.

LAG is the number of Raft entries that a member has not applied yet, compared with the leader. "Expected" appears if the
operator's rules give a different decision than the operator last reported. "kubectl etcd explain" shows the details.

` + exitCodes,
		Example: `  kubectl etcd status demo
  kubectl etcd status demo -w
  kubectl etcd status -A -l tier=prod
  kubectl etcd status -A -o json | jq '.items[] | {namespace, name, backup}'
  kubectl etcd status demo -o json | jq .health`,
		Annotations: cli.RequiresPermissions(cli.ReadPermissions + "; without a name, or for completion, `list` on `etcdclusters`. " +
			"To show when the first snapshot is due, `list` on `etcdsnapshotschedules`; for the audit also on `etcdsnapshots`"),
		Args:              cobra.MaximumNArgs(1),
		ValidArgsFunction: s.CompleteCluster,
		RunE: func(cmd *cobra.Command, args []string) error {
			p, err := statusView(cmd.Context(), s, args, pod, &v)
			if err != nil {
				return err
			}
			return s.ShowOrWatch(cmd.Context(), p, v)
		},
	}
	v.AddFlags(cmd, "clusters")
	cmd.Flags().StringVarP(&pod, "pod", "p", "", "Show the cluster of this member, if no cluster is named")
	return cmd
}

func explainCommand(s *cli.Session) *cobra.Command {
	var output string
	cmd := &cobra.Command{
		Use:   "explain CLUSTER",
		Short: "Explain what the operator does with a cluster, and which changes it refuses",
		Long: `Explain what the operator does with a cluster and why, and which changes it refuses.

The plugin evaluates the operator's rules on its own observation. So it works while the operator is down, and shows
whether the operator's last reported decision differs.`,
		Example:           `  kubectl etcd explain demo`,
		Annotations:       cli.RequiresPermissions(cli.ReadPermissions),
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: s.CompleteCluster,
		RunE: func(cmd *cobra.Command, args []string) error {
			key, err := s.ClusterKey(args[0])
			if err != nil {
				return err
			}
			obs, err := s.NewObserver()
			if err != nil {
				return err
			}
			o, err := obs.Observe(cmd.Context(), key)
			if err != nil {
				return err
			}
			e := Explain(o)
			return s.Print(cli.Result{Text: e.Text, Object: e}, output)
		},
	}
	cli.OutputFlag(cmd, &output, "text", "json", "yaml")
	return cmd
}

func statusView(ctx context.Context, s *cli.Session, args []string, pod string, v *cli.ListFlags) (cli.View, error) {
	if err := v.Selector.CheckWith(append(args, strings.Fields(pod)...)); err != nil {
		return nil, err
	}
	obs, err := s.NewObserver()
	if err != nil {
		return nil, err
	}
	if len(args) == 0 && pod != "" {
		key, err := s.ClusterOf(ctx, obs.Reader, pod)
		return clusterView(obs, key, v), err
	}
	if len(args) == 0 {
		namespace, err := s.Namespace()
		if err != nil {
			return nil, err
		}
		return listView(s, obs, namespace, v), nil
	}
	if v.All {
		return nil, errNameWithAll
	}
	key, err := s.ClusterKey(args[0])
	return clusterView(obs, key, v), err
}

func clusterView(obs *remote.Observer, key types.NamespacedName, v *cli.ListFlags) cli.View {
	return func(ctx context.Context) (cli.Result, error) {
		o, err := obs.Observe(ctx, key)
		if err != nil {
			return cli.Result{}, err
		}
		c := Of(o)
		c.ReadSchedules(ctx, obs.Reader, o.At)
		if v.IsMachineReadable() {
			c.audit(ctx, obs.Reader, o.Cluster)
		}
		return cli.Result{Text: c.Text, Object: c, Code: c.Health.ExitCode()}, nil
	}
}

func listView(s *cli.Session, obs *remote.Observer, namespace string, v *cli.ListFlags) cli.View {
	if v.All {
		namespace = ""
	}
	return func(ctx context.Context) (cli.Result, error) {
		found, err := remote.ListClusters(ctx, obs.Reader, namespace, &v.Selector)
		if err != nil {
			return cli.Result{}, err
		}
		list := ClusterList{
			APIVersion: cli.Schema, Kind: "ClusterStatusList",
			Items: make([]Cluster, len(found)),
		}
		lists := remote.ShareLists(obs.Reader, namespace)
		worst, absences := Healthy, map[string]time.Duration{}
		for i := range found {
			list.Items[i] = Recorded(&found[i], s.Clock.Now())
			if v.IsMachineReadable() {
				list.Items[i].ReadSchedules(ctx, lists, s.Clock.Now())
				list.Items[i].audit(ctx, lists, &found[i])
			}
			shard := kube.OwnerOf(&found[i])
			if _, known := absences[shard]; !known {
				absences[shard] = remote.OperatorAbsence(ctx, obs.Reader, &found[i], s.Clock.Now())
			}
			if absences[shard] > 0 {
				list.Items[i].Operator.Behind = absenceText(absences[shard])
			}
			if h := list.Items[i].Health; h.ExitCode() > worst.ExitCode() {
				worst = h
			}
		}
		slices.SortStableFunc(list.Items, worstFirst)
		text := func(p ui.Page) string { return list.Text(p, v.All) }
		if len(found) == 0 {
			text = func(ui.Page) string { return noClustersMessage(namespace, &v.Selector) }
		}
		return cli.Result{Text: text, Object: list, Code: worst.ExitCode()}, nil
	}
}

func noClustersMessage(namespace string, selector *cli.Selector) string {
	if selector.IsSet() {
		return selector.NoMatch()
	}
	if namespace == "" {
		return "There is no EtcdCluster.\n"
	}
	return fmt.Sprintf("There is no EtcdCluster in namespace %q; use -A for all namespaces.\n", namespace)
}
