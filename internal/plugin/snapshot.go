package plugin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

func snapshotCommand(s *cli) *cobra.Command {
	m, force := &maintenance{cli: s}, false
	cmd := &cobra.Command{
		Use:     "snapshot [FILE --pod MEMBER]",
		Aliases: []string{"snapshots", "snap"},
		Short:   "Take, list, verify and delete snapshots, or save one to this machine",
		Long: `Take, list, verify and delete snapshots, or save one to this machine.

The operator takes an EtcdSnapshot, and stores it in an S3 store or on a PersistentVolumeClaim. It is Complete only
after the stored data was read back with the right checksum. "save" needs neither the operator nor a store: it copies
the data from a member to a file. "snapshot FILE --pod MEMBER" does the same with a certain member.`,
		Args: cobra.ArbitraryArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			switch {
			case len(args) == 0 && m.pod == "":
				return cmd.Help()
			case m.pod == "" || len(args) > 1:
				return fmt.Errorf(`unknown command %q: use "snapshot create CLUSTER" for a store, or "snapshot save CLUSTER FILE"`, args[0])
			case len(args) == 0:
				return errors.New("name the file: snapshot FILE --pod MEMBER")
			}
			return m.saveFromPod(cmd.Context(), args[0], force)
		},
	}
	cmd.Flags().BoolVar(&force, "force", false, "Overwrite an existing file")
	cmd.Flags().StringVarP(&m.pod, "pod", "p", "", "Save the data of this member, by the name of its Pod")
	cmd.AddCommand(createCommand(s), listCommand(s), describeCommand(s), verifyCommand(s), deleteCommand(s), saveCommand(s))
	return cmd
}

func listCommand(s *cli) *cobra.Command {
	var v outputOptions
	cmd := &cobra.Command{
		Use:     "list [CLUSTER]",
		Aliases: []string{"ls"},
		Short:   "List snapshots, newest first, and their schedules",
		Example: `  kubectl etcd snapshot list demo
  kubectl etcd snapshot list -A
  kubectl etcd snapshot list demo -o json | jq '.items[0].uri'`,
		Annotations:       requiresRights("`list` on `etcdsnapshots` and `etcdsnapshotschedules`"),
		Args:              cobra.MaximumNArgs(1),
		ValidArgsFunction: s.completeCluster,
		RunE: func(cmd *cobra.Command, args []string) error {
			if v.all && len(args) > 0 {
				return errors.New("--all-namespaces lists the snapshots of all clusters: remove the name, or use -n")
			}
			p, err := s.snapshotsView(args, v.all)
			if err != nil {
				return err
			}
			return s.showOrWatch(cmd.Context(), p, v)
		},
	}
	v.addFlags(cmd, "snapshots")
	return cmd
}

func (s *cli) snapshotsView(args []string, all bool) (viewFunc, error) {
	kube, _, _, err := s.connect()
	if err != nil {
		return nil, err
	}
	namespace, err := s.namespace()
	if err != nil {
		return nil, err
	}
	cluster := ""
	if len(args) > 0 {
		if cluster, err = clusterName(args[0]); err != nil {
			return nil, err
		}
	}
	if all {
		namespace = ""
	}
	return func(ctx context.Context) (rendering, error) {
		list, err := listSnapshots(ctx, kube, namespace, cluster)
		if err != nil {
			return rendering{}, err
		}
		text := func(p page) string {
			if len(list.Items)+len(list.Schedules) == 0 {
				return p.commands(noSnapshotsMessage(namespace, cluster))
			}
			return snapshotListText(list, p, s.Clock.Now(), all)
		}
		return rendering{text: text, object: list, health: Healthy}, nil
	}, nil
}

func noSnapshotsMessage(namespace, cluster string) string {
	switch {
	case cluster != "":
		return fmt.Sprintf("There is no snapshot of %[1]s in namespace %[2]q. Take snapshots regularly with: "+setSchedule+"\n",
			cluster, namespace)
	case namespace != "":
		return fmt.Sprintf("There is no EtcdSnapshot in namespace %q; use -A for all namespaces.\n", namespace)
	}
	return "There is no EtcdSnapshot.\n"
}

// listSnapshots lists the snapshots of a cluster, or all if cluster is empty.
func listSnapshots(ctx context.Context, from client.Reader, namespace, cluster string) (SnapshotList, error) {
	list := SnapshotList{TypeMeta: metav1.TypeMeta{APIVersion: Schema, Kind: "SnapshotList"}, Items: []Snapshot{}, Schedules: []Schedule{}}
	var snapshots v1alpha2.EtcdSnapshotList
	if err := from.List(ctx, &snapshots, client.InNamespace(namespace)); err != nil {
		return list, fmt.Errorf("list EtcdSnapshots: %w", err)
	}
	for i := range snapshots.Items {
		if o := &snapshots.Items[i]; cluster == "" || o.Spec.ClusterRef.Name == cluster {
			list.Items = append(list.Items, snapshotOf(o))
			list.Items[len(list.Items)-1].TypeMeta = metav1.TypeMeta{}
		}
	}
	sortSnapshots(list.Items)
	schedules, err := schedulesOf(ctx, from, namespace, cluster)
	if err != nil {
		return list, err
	}
	for i := range schedules {
		list.Schedules = append(list.Schedules, scheduleOf(&schedules[i]))
	}
	return list, nil
}

// schedulesOf returns the schedules of a cluster, or all if cluster is empty, sorted by name.
func schedulesOf(ctx context.Context, from client.Reader, namespace, cluster string) ([]v1alpha2.EtcdSnapshotSchedule, error) {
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

func describeCommand(s *cli) *cobra.Command {
	var output string
	cmd := &cobra.Command{
		Use:               "describe NAME",
		Short:             "Show one snapshot: its location, its content, and whether it was verified",
		Example:           `  kubectl etcd snapshot describe nightly-20261121-020000`,
		Annotations:       requiresRights("`get` on `etcdsnapshots`"),
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: s.completeSnapshot,
		RunE: func(cmd *cobra.Command, args []string) error {
			_, o, err := s.snapshot(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			described := snapshotOf(o)
			text := func(p page) string { return snapshotText(described, p, s.Clock.Now()) }
			return s.print(rendering{text: text, object: described}, output)
		},
	}
	outputFlag(cmd, &output, "text", "json", "yaml")
	return cmd
}

// snapshot gets the EtcdSnapshot with this name, and returns the client that has read it.
func (s *cli) snapshot(ctx context.Context, name string) (client.Client, *v1alpha2.EtcdSnapshot, error) {
	kube, _, _, err := s.connect()
	if err != nil {
		return nil, nil, err
	}
	namespace, err := s.namespace()
	if err != nil {
		return nil, nil, err
	}
	o, err := getSnapshot(ctx, kube, types.NamespacedName{Namespace: namespace, Name: name})
	return kube, o, err
}

func getSnapshot(ctx context.Context, from client.Reader, key types.NamespacedName) (*v1alpha2.EtcdSnapshot, error) {
	o := &v1alpha2.EtcdSnapshot{}
	err := from.Get(ctx, key, o)
	if apierrors.IsNotFound(err) {
		return nil, fmt.Errorf("no EtcdSnapshot %q in namespace %q: list them with kubectl etcd snapshot list", key.Name, key.Namespace)
	}
	if err != nil {
		return nil, fmt.Errorf("get EtcdSnapshot: %w", err)
	}
	return o, nil
}

// completeSnapshot completes the first argument with the names of the snapshots in the namespace.
func (s *cli) completeSnapshot(cmd *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
	if len(args) > 0 {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	kube, _, _, err := s.connect()
	if err != nil {
		return nil, cobra.ShellCompDirectiveError
	}
	namespace, err := s.namespace()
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
