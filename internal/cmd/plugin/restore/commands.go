// Package restore has the commands "restore", "recover" and "promote". Each shows a preview, submits a request to the operator,
// and reports the progress. Help texts call the preview "the plan"; it is unrelated to package plan.
package restore

import (
	"cmp"
	"time"

	"github.com/spf13/cobra"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/backup"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
)

// Commands returns the commands of this package.
func Commands(s *cli.Session) []*cobra.Command {
	return []*cobra.Command{restoreCommand(s), recoverCommand(s), promoteCommand(s)}
}

func restoreCommand(s *cli.Session) *cobra.Command {
	r := &restoreOptions{Session: s}
	cmd := &cobra.Command{
		Use:   "restore (NEW | CLUSTER --in-place) [--from SNAPSHOT] [--until TIME]",
		Short: "Restore a snapshot or a point in time into a new cluster, or with --in-place into an existing one",
		Long: `Restore a snapshot into a new cluster. The command prints the manifest of the new cluster; with --apply, it creates the
cluster instead.

SNAPSHOT is an EtcdSnapshot, as NAME or NAMESPACE/NAME, the exact location of a snapshot, as s3://bucket/key or
pvc://claim/file, or a file on this machine, as ./old.db. A file is sent to the first member through the port forwarding
of the API server; it can come from "kubectl etcd snapshot save" or "etcdctl snapshot save".

The new cluster gets the spec of the cluster that the snapshot was taken from, if that still exists, or of the one in
--like. Without either, its clients need certificates. An existing cluster that is waiting for its initial data, for
example after a backup tool has recreated it, keeps its spec and bootstraps from the snapshot.

` + volumesHelp + "\n\n" + archiveHelp + "\n\n" + inPlaceHelp,
		Example: restoreExamples,
		Annotations: cli.RequiresPermissions("`get` on `etcdsnapshots` and `etcdclusters`; with `--apply` also `create` on `etcdclusters`, " +
			"or `patch` on `etcdclusters` for a cluster that waits for initial data; " +
			"for volumes also `patch` on `etcdclusters`, `list` on `etcdmembers` and core `persistentvolumeclaims`; " +
			seLinuxPermissions + "; to copy the access of a cluster without authentication `list` on `networkpolicies`; " +
			"for a file also `list` on core `pods` and `create` on core `pods/portforward`; with `--in-place` `patch` on `etcdclusters`, " +
			"`create` and `list` on `etcdsnapshots`, `list` on `etcdsnapshotschedules`, `etcdmembers` and core `persistentvolumeclaims`; " +
			"for an archive the permissions of `archive`, and `create` on core `secrets` for missing passwords"),
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			r.apply = (r.apply || r.yes) && !s.DryRun
			if err := cmp.Or(r.point.check(cmd), r.checkFlags()); err != nil {
				return err
			}
			key, err := s.ClusterKey(args[0])
			if err != nil {
				return err
			}
			if r.kube, err = s.Kubernetes(); err != nil {
				return err
			}
			r.cluster = &v1alpha2.EtcdCluster{
				APIVersion: v1alpha2.GroupVersion.String(), Kind: "EtcdCluster",
				Namespace: key.Namespace, Name: key.Name,
			}
			return r.dispatch(cmd.Context())
		},
	}
	r.AddFlags(cmd)
	flags := cmd.Flags()
	flags.BoolVar(&r.inPlace, "in-place", false, "Replace the data of an existing cluster")
	flags.StringVar(&r.from, "from", "", "Data to restore: an EtcdSnapshot or a location (s3://, az://, gs://, pvc://); "+
		"also volume/PVC; without --in-place also ./file or volumes; with it also previous or present")
	flags.StringVar(&r.likeCluster, "like", "", "EtcdCluster to copy the spec from, as [NAMESPACE/]NAME (default: that of the snapshot)")
	flags.StringVar(&r.version, "version", "", "Version of etcd (default: that of the copied spec, or of the snapshot)")
	flags.BoolVar(&r.apply, "apply", false, "Create the cluster instead of printing its manifest; with --in-place, replace the data")
	flags.BoolVarP(&r.yes, "yes", "y", false, "Like --apply, and skip the confirmations: of a spec from an archive, and of retained PVCs")
	s.DryRunFlag(cmd)
	s.TimeoutFlag(cmd)
	cli.OutputFlag(cmd, &r.output, "yaml", "json")
	r.confirmation.addFlags(cmd)
	r.point.addFlags(cmd)
	_ = cmd.RegisterFlagCompletionFunc("from", backup.CompleteSnapshot(s))
	return cmd
}

const restoreExamples = `  kubectl etcd restore demo-2 --from nightly-20261121-020000
  kubectl etcd restore demo-2 --from nightly-20261121-020000 --apply
  kubectl etcd restore demo -n elsewhere --from prod/nightly-20261121-020000 > demo.yaml
  kubectl etcd restore demo --from ./old.db --apply
  kubectl etcd restore demo --from volumes --apply
  kubectl etcd restore demo --in-place --from nightly-20261121-020000 --apply
  kubectl etcd restore demo --in-place --cancel
  kubectl etcd restore demo --from s3://backup/demo/now.db --endpoint https://s3.example.com:9000 --credentials s3 --version 3.6.18
  kubectl etcd restore demo-old --like demo --until "10m ago" --apply
  kubectl etcd restore demo --in-place --until-revision 48211 --apply
  kubectl etcd restore demo --from s3://backup/demo/ --region eu-west-1 --credentials s3 --encryption backup-keys --apply`

const inPlaceHelp = `With --in-place, the command shows a plan to replace the data of an existing cluster, and --apply executes it. The
cluster keeps its name, Services, certificates and users, and is unavailable for some seconds. "--from previous" undoes
the last restore. "--from present" keeps the current data, and resets etcd's root password to the one that the operator
knows. Both need persistent volumes: for an in-memory cluster, only a snapshot can undo a restore.

A file on this machine cannot be restored in place. Restore it into a new cluster, or copy it to a bucket or a PVC first.

After Ctrl-C, the request stays active until --valid-for expires. --cancel cancels it, and fails if it is too late. A
second restore replaces one that can still be cancelled. --cancel, --expect, --force, --node-off and --valid-for need
--in-place.`

func recoverCommand(s *cli.Session) *cobra.Command {
	r, drill := &recoverOptions{Session: s}, false
	cmd := &cobra.Command{
		Use:   "recover CLUSTER",
		Short: "Recover a cluster from quorum loss, or preview the plan",
		Long: `Show the members of a cluster that has lost its quorum, and the recovery plan: the data source, the possible data loss,
and the other copies of the data. With --yes, recover the cluster, or wait for a recovery that is already running.

The operator prepares a new member with the newest data, stops the old members, and bootstraps the cluster again. The
cluster keeps its name, Services, certificates and users. The old PVCs are retained for a while. If a member may have
newer data, the command uses a snapshot only if --expect or --from names it.

After Ctrl-C, the request stays active until --valid-for expires. --cancel cancels it, and fails if it is too late.
With -o json or yaml, --yes, --cancel and --drill print status.recovery when they succeed, and their text goes to stderr.
Fields that the API reference leaves out are the operator's own records, and may change.

A cluster whose members can still come back is not recovered: repair them instead. If you know that a node is powered
off, name it with --node-off. Only --force abandons members that could come back, and any data that only they have.

--drill tests the recovery on a copy of an available cluster. It creates the copy from a snapshot, deletes the PVCs of a
majority, recovers the copy, compares its data, and deletes it. The copy needs as much capacity as the cluster itself.`,
		Example: `  kubectl etcd recover demo
  kubectl etcd recover demo --yes
  kubectl etcd recover demo --yes --node-off worker-2 --node-off worker-3
  kubectl etcd recover demo --yes --from nightly-20261121-020000
  kubectl etcd recover demo --cancel
  kubectl etcd recover demo --drill`,
		Annotations: cli.RequiresPermissions("`get` on `etcdclusters`, with `--from` also on `etcdsnapshots`; with `--yes` or `--cancel` " +
			"also `patch` on `etcdclusters`; " + seLinuxPermissions + ". With `--drill`, the permissions of `snapshot save` and of " +
			"`restore` with a file; also `patch` and `delete` on `etcdclusters`, `get`, `patch` and `delete` on core `persistentvolumeclaims`, " +
			"and `delete` on core `pods`"),
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: s.CompleteCluster,
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			if r.key, err = s.ClusterKey(args[0]); err != nil {
				return err
			}
			if r.kube, err = s.Kubernetes(); err != nil {
				return err
			}
			if drill {
				if !r.timeout.isSet {
					r.timeout.Duration = drillTimeout
				}
				return r.withResult(cmd.Context(), r.drill)
			}
			r.yes = r.yes && !s.DryRun
			if r.yes || r.cancel {
				return r.withResult(cmd.Context(), r.run)
			}
			return r.run(cmd.Context())
		},
	}
	flags := cmd.Flags()
	flags.BoolVar(&drill, "drill", false, "Test a recovery on a copy of the cluster")
	flags.BoolVarP(&r.yes, "yes", "y", false, "Recover the cluster")
	s.DryRunFlag(cmd)
	flags.StringVar(&r.from, "from", "", "EtcdSnapshot, or volume or archive that the plan lists, to use instead of the newest data")
	r.addFlags(cmd)
	r.timeout.Duration = 10 * time.Minute
	flags.Var(&r.timeout, "timeout",
		"How long to wait until the cluster serves again; with --drill, the limit for each wait, 30m unless set"+growsWithQuota)
	cli.OutputFlag(cmd, &r.output, "text", "json", "yaml")
	_ = cmd.RegisterFlagCompletionFunc("from", backup.CompleteSnapshot(s))
	return cmd
}
