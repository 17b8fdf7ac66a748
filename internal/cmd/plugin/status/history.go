package status

import (
	"context"
	"slices"
	"time"

	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/cmd/remote"
	"github.com/cozystack/etcd-operator/internal/history"
)

// History is the output of "history".
type History struct {
	metav1.TypeMeta `json:",inline"`
	// Items are the entries of all clusters, the oldest first.
	Items []HistoryEntry `json:"items"`
}

// HistoryEntry is an entry of status.history, with its cluster.
type HistoryEntry struct {
	Namespace             string `json:"namespace"`
	Cluster               string `json:"cluster"`
	v1alpha2.HistoryEntry `json:",inline"`
}

func historyCommand(s *cli.Session) *cobra.Command {
	var v cli.ListFlags
	cmd := &cobra.Command{
		Use:   "history [CLUSTER]",
		Short: "Show the last outages, replacements, rollouts and restores, with their causes",
		Long: `Show the last 20 outages, replacements, rollouts and restores of a cluster, the oldest first. Without a name, show
those of all clusters in one list.

The history is in the status of the EtcdCluster, so it outlasts Events and members. Its times are those at which the
operator saw each change. It lacks what began and ended while no operator ran.`,
		Example: `  kubectl etcd history demo
  kubectl etcd history -A | tail -20`,
		Annotations: cli.RequiresPermissions("`get` on `etcdclusters`; without a name `list`"),
		Args:        cobra.MaximumNArgs(1), ValidArgsFunction: s.CompleteCluster,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := v.Selector.CheckWith(args); err != nil {
				return err
			}
			if v.All && len(args) > 0 {
				return errNameWithAll
			}
			namespace, err := s.Namespace()
			if err != nil {
				return err
			}
			if v.All {
				namespace = ""
			}
			return s.ShowOrWatch(cmd.Context(), func(ctx context.Context) (cli.Result, error) {
				clusters, err := findClusters(ctx, s, namespace, args, &v.Selector)
				h := historyOf(clusters)
				text := func(p ui.Page) string { return h.text(p, s.Clock.Now(), len(args) == 0, v.All) }
				if len(clusters) == 0 {
					text = func(ui.Page) string { return noClustersMessage(namespace, &v.Selector) }
				}
				return cli.Result{Object: h, Text: text}, err
			}, v)
		},
	}
	v.AddFlags(cmd, "clusters")
	return cmd
}

func findClusters(ctx context.Context, s *cli.Session, namespace string, args []string, l *cli.Selector) ([]v1alpha2.EtcdCluster, error) {
	kube, err := s.Kubernetes()
	if err != nil {
		return nil, err
	}
	if len(args) == 0 {
		return remote.ListClusters(ctx, kube, namespace, l)
	}
	key, err := s.ClusterKey(args[0])
	if err != nil {
		return nil, err
	}
	c, err := remote.GetCluster(ctx, kube, key)
	if err != nil {
		return nil, err
	}
	return []v1alpha2.EtcdCluster{*c}, nil
}

func historyOf(clusters []v1alpha2.EtcdCluster) History {
	h := History{APIVersion: cli.Schema, Kind: "History", Items: []HistoryEntry{}}
	for i := range clusters {
		for _, e := range clusters[i].Status.History {
			h.Items = append(h.Items, HistoryEntry{clusters[i].Namespace, clusters[i].Name, e})
		}
	}
	slices.SortStableFunc(h.Items, func(a, b HistoryEntry) int { return a.StartedAt.Compare(b.StartedAt.Time) })
	return h
}

func (h History) text(p ui.Page, now time.Time, withNames, withNamespaces bool) string {
	if len(h.Items) == 0 {
		return "No outage, replacement, rollout or restore is recorded.\n"
	}
	t := ui.Table{Fold: true, Columns: []ui.Column{
		{Head: "STARTED"}, {Head: "CLUSTER"}, {Head: "TOOK", Right: true}, {Head: "KIND"}, {Head: "WHAT HAPPENED"},
	}}
	paints := map[v1alpha2.HistoryKind]ui.Paint{v1alpha2.HistoryOutage: ui.Red, v1alpha2.HistoryQuorumGone: ui.Red}
	for _, e := range h.Items {
		name := e.Cluster
		if withNamespaces {
			name = e.Namespace + "/" + name
		}
		t.Add(ui.Cell{Text: ui.Time(e.StartedAt.Time)}, ui.Cell{Text: name}, e.tookCell(now),
			ui.Cell{Text: string(e.Kind), Paint: paints[e.Kind]}, ui.Cell{Text: history.Describe(e.HistoryEntry)})
	}
	if !withNames {
		t.RemoveColumn(1)
	}
	return t.Render(p)
}

func (e HistoryEntry) tookCell(now time.Time) ui.Cell {
	switch {
	case e.EndedAt == nil:
		return ui.Cell{Text: ui.Between(e.StartedAt.Time, now) + " so far", Paint: ui.Yellow}
	case e.Result == "":
		return ui.Cell{Text: "-"}
	}
	return ui.Cell{Text: ui.Between(e.StartedAt.Time, e.EndedAt.Time)}
}
