package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/cmd/remote"
)

func listCommand(s *cli.Session) *cobra.Command {
	var v cli.ListFlags
	cmd := &cobra.Command{
		Use:     "list [CLUSTER]",
		Aliases: []string{"ls"},
		Short:   "List snapshots, newest first, and their schedules",
		Example: `  kubectl etcd snapshot list demo
  kubectl etcd snapshot list -A
  kubectl etcd snapshot list demo -o json | jq '.items[0].uri'`,
		Annotations:       cli.RequiresPermissions("`list` on `etcdsnapshots` and `etcdsnapshotschedules`; with `-l` also on `etcdclusters`"),
		Args:              cobra.MaximumNArgs(1),
		ValidArgsFunction: s.CompleteCluster,
		RunE: func(cmd *cobra.Command, args []string) error {
			if v.All && len(args) > 0 {
				return errors.New("--all-namespaces lists the snapshots of all clusters: remove the name, or use -n")
			}
			if err := v.Selector.CheckWith(args); err != nil {
				return err
			}
			p, err := snapshotsView(s, args, v.All, &v.Selector)
			if err != nil {
				return err
			}
			return s.ShowOrWatch(cmd.Context(), p, v)
		},
	}
	v.AddFlags(cmd, "snapshots")
	return cmd
}

func snapshotsView(s *cli.Session, args []string, all bool, selector *cli.Selector) (cli.View, error) {
	kube, err := s.Kubernetes()
	if err != nil {
		return nil, err
	}
	namespace, err := s.Namespace()
	if err != nil {
		return nil, err
	}
	cluster := ""
	if len(args) > 0 {
		if cluster, err = cli.ClusterName(args[0]); err != nil {
			return nil, err
		}
	}
	if all {
		namespace = ""
	}
	return func(ctx context.Context) (cli.Result, error) {
		list, err := listSnapshots(ctx, kube, namespace, cluster)
		if err == nil && selector.IsSet() {
			err = list.keepSelected(ctx, kube, namespace, selector)
		}
		if err != nil {
			return cli.Result{}, err
		}
		text := func(p ui.Page) string {
			switch {
			case len(list.Items)+len(list.Schedules) > 0:
			case selector.IsSet():
				return "No cluster that matches " + selector.String() + " has a snapshot.\n"
			default:
				return p.ScopeCommands(noSnapshotsMessage(namespace, cluster))
			}
			return list.Text(p, s.Clock.Now(), all)
		}
		return cli.Result{Text: text, Object: list}, nil
	}, nil
}

// keepSelected drops the snapshots and schedules of the clusters that a selector does not match.
func (l *SnapshotList) keepSelected(ctx context.Context, from client.Reader, namespace string, selector *cli.Selector) error {
	clusters, err := remote.ListClusters(ctx, from, namespace, selector)
	selected := map[client.ObjectKey]bool{}
	for i := range clusters {
		selected[client.ObjectKeyFromObject(&clusters[i])] = true
	}
	l.Items = slices.DeleteFunc(l.Items, func(s Snapshot) bool { return !selected[client.ObjectKey{Namespace: s.Namespace, Name: s.Cluster}] })
	l.Schedules = slices.DeleteFunc(l.Schedules, func(s Schedule) bool {
		return !selected[client.ObjectKey{Namespace: s.Namespace, Name: s.Cluster}]
	})
	return err
}

func noSnapshotsMessage(namespace, cluster string) string {
	switch {
	case cluster != "":
		return fmt.Sprintf("There is no snapshot of %[1]s in namespace %[2]q. Take snapshots regularly with: "+ScheduleHint+"\n",
			cluster, namespace)
	case namespace != "":
		return fmt.Sprintf("There is no EtcdSnapshot in namespace %q; use -A for all namespaces.\n", namespace)
	}
	return "There is no EtcdSnapshot.\n"
}

// listSnapshots lists the snapshots of a cluster, or all if cluster is empty.
func listSnapshots(ctx context.Context, from client.Reader, namespace, cluster string) (SnapshotList, error) {
	list := SnapshotList{APIVersion: cli.Schema, Kind: "SnapshotList", Items: []Snapshot{}, Schedules: []Schedule{}}
	var snapshots v1alpha2.EtcdSnapshotList
	if err := from.List(ctx, &snapshots, client.InNamespace(namespace)); err != nil {
		return list, fmt.Errorf("list EtcdSnapshots: %w", err)
	}
	for i := range snapshots.Items {
		if o := &snapshots.Items[i]; cluster == "" || o.Spec.ClusterRef.Name == cluster {
			list.Items = append(list.Items, SnapshotOf(o))
			list.Items[len(list.Items)-1].TypeMeta = metav1.TypeMeta{}
		}
	}
	sortSnapshots(list.Items)
	schedules, err := SchedulesOf(ctx, from, namespace, cluster)
	if err != nil {
		return list, err
	}
	for i := range schedules {
		list.Schedules = append(list.Schedules, scheduleOf(&schedules[i]))
	}
	return list, nil
}

// SchedulesOf returns the schedules of a cluster, or all if cluster is empty, sorted by name.
func SchedulesOf(ctx context.Context, from client.Reader, namespace, cluster string) ([]v1alpha2.EtcdSnapshotSchedule, error) {
	var schedules v1alpha2.EtcdSnapshotScheduleList
	if err := from.List(ctx, &schedules, client.InNamespace(namespace)); err != nil {
		return nil, fmt.Errorf("list EtcdSnapshotSchedules: %w", err)
	}
	all := slices.DeleteFunc(schedules.Items, func(o v1alpha2.EtcdSnapshotSchedule) bool {
		return cluster != "" && o.Spec.ClusterRef.Name != cluster
	})
	slices.SortFunc(all, func(a, b v1alpha2.EtcdSnapshotSchedule) int {
		return cmp.Or(cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Name, b.Name))
	})
	return all, nil
}
