package plugin

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

func statusCommand(s *cli) *cobra.Command {
	var v outputOptions
	cmd := &cobra.Command{
		Use:   "status [CLUSTER]",
		Short: "Show the state of a cluster, or a line for each cluster",
		Long: `Show the state of a cluster: its members, as they answer now, and what the operator does and why. Without a name, show
a line for each cluster, from the status that the operator has written.

LAG is how many entries of the leader's log a member has not applied yet. The line "Expected" appears if the operator
should have reported something else by now, according to its own rules. "kubectl etcd explain" shows the details.

` + exitCodes,
		Example: `  kubectl etcd status demo
  kubectl etcd status demo -w
  kubectl etcd status -A
  kubectl etcd status demo -o json | jq .health`,
		Annotations: requiresRights(readRights + "; without a name, or for completion, `list` on `etcdclusters`. To show when the " +
			"first snapshot comes, `list` on `etcdsnapshotschedules`"),
		Args:              cobra.MaximumNArgs(1),
		ValidArgsFunction: s.completeCluster,
		RunE: func(cmd *cobra.Command, args []string) error {
			p, err := s.statusView(args, v.all)
			if err != nil {
				return err
			}
			return s.showOrWatch(cmd.Context(), p, v)
		},
	}
	v.addFlags(cmd, "clusters")
	return cmd
}

func explainCommand(s *cli) *cobra.Command {
	var output string
	cmd := &cobra.Command{
		Use:   "explain CLUSTER",
		Short: "Explain what the operator does with a cluster, and which changes it refuses",
		Long: `Explain what the operator does with a cluster and why, and which changes it refuses.

The plugin runs the operator's own rules on what it sees. So it also shows what the operator would do while it is not
running, and whether the decision that the operator last reported differs from the plugin's result.`,
		Example:           `  kubectl etcd explain demo`,
		Annotations:       requiresRights(readRights),
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: s.completeCluster,
		RunE: func(cmd *cobra.Command, args []string) error {
			key, err := s.key(args[0])
			if err != nil {
				return err
			}
			obs, err := s.newObserver()
			if err != nil {
				return err
			}
			o, err := obs.observe(cmd.Context(), key)
			if err != nil {
				return err
			}
			e := buildExplanation(o)
			return s.print(rendering{text: func(p page) string { return explanationText(e, p) }, object: e}, output)
		},
	}
	outputFlag(cmd, &output, "text", "json", "yaml")
	return cmd
}

func (s *cli) statusView(args []string, all bool) (viewFunc, error) {
	obs, err := s.newObserver()
	if err != nil {
		return nil, err
	}
	if len(args) == 0 {
		namespace, err := s.namespace()
		if err != nil {
			return nil, err
		}
		return s.listView(obs, namespace, all), nil
	}
	if all {
		return nil, errors.New("--all-namespaces lists all clusters: remove the name, or use -n")
	}
	key, err := s.key(args[0])
	return s.clusterView(obs, key), err
}

func (s *cli) clusterView(obs *observer, key types.NamespacedName) viewFunc {
	return func(ctx context.Context) (rendering, error) {
		o, err := obs.observe(ctx, key)
		if err != nil {
			return rendering{}, err
		}
		status := statusOf(o)
		status.findFirstSnapshot(ctx, obs.reader, o.at)
		return rendering{text: func(p page) string { return statusText(status, p) }, object: status, health: status.Health}, nil
	}
}

func (s *cli) listView(obs *observer, namespace string, all bool) viewFunc {
	if all {
		namespace = ""
	}
	return func(ctx context.Context) (rendering, error) {
		found, err := listClusters(ctx, obs.reader, namespace)
		if err != nil {
			return rendering{}, err
		}
		list := ClusterStatusList{
			TypeMeta: metav1.TypeMeta{APIVersion: Schema, Kind: "ClusterStatusList"},
			Items:    make([]ClusterStatus, len(found)),
		}
		worst := Healthy
		for i := range found {
			list.Items[i] = recordedStatus(&found[i], s.Clock.Now())
			if h := list.Items[i].Health; h.ExitCode() > worst.ExitCode() {
				worst = h
			}
		}
		text := func(p page) string { return listText(list, p, all) }
		if len(found) == 0 {
			text = func(page) string { return noClustersMessage(namespace) }
		}
		return rendering{text: text, object: list, health: worst}, nil
	}
}

func noClustersMessage(namespace string) string {
	if namespace == "" {
		return "There is no EtcdCluster.\n"
	}
	return fmt.Sprintf("There is no EtcdCluster in namespace %q; use -A for all namespaces.\n", namespace)
}
