package backup

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/bytesize"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/cmd/printable"
	"github.com/cozystack/etcd-operator/internal/cmd/remote"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// createOptions holds the flags and clients of "snapshot create".
type createOptions struct {
	*cli.Session
	LocationFlags
	kube     client.Client
	cluster  types.NamespacedName
	name     string
	to, like string
	compress bool
	wait     bool
	timeout  time.Duration
	output   string
}

func createCommand(s *cli.Session) *cobra.Command {
	c := &createOptions{Session: s}
	cmd := &cobra.Command{
		Use:     "create CLUSTER",
		Aliases: []string{"take"},
		Short:   "Take a snapshot of a cluster",
		Long: `Take a snapshot of a cluster. The operator stores it in a bucket or on a PersistentVolumeClaim.

Without --to, the location is that of the cluster's schedule, or else that of the cluster's last complete snapshot.
With --wait, the command exits after the stored data was read back with the right checksum. If that fails, the exit
code is 1.`,
		Example: `  kubectl etcd snapshot create demo --wait
  kubectl etcd snapshot create demo --to s3://backup/demo --endpoint https://s3.example.com:9000 --credentials s3 --ca s3-ca
  kubectl etcd snapshot create demo --to pvc://backup/demo --name before-upgrade`,
		Annotations: cli.RequiresPermissions("`get` on `etcdclusters`, `create` on `etcdsnapshots`; without `--to` also `list` on " +
			"`etcdsnapshots` and `etcdsnapshotschedules`, with `--wait` also `get` on `etcdsnapshots`"),
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: s.CompleteCluster,
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			if c.cluster, err = s.ClusterKey(args[0]); err != nil {
				return err
			}
			if c.kube, err = s.Kubernetes(); err != nil {
				return err
			}
			return c.run(cmd.Context())
		},
	}
	c.addUploadFlags(cmd)
	flags := cmd.Flags()
	flags.StringVar(&c.name, "name", "", "Name of the EtcdSnapshot (default CLUSTER-<date>-<time>)")
	flags.StringVar(&c.to, "to", "",
		"Where to store it: s3://bucket/prefix, az://container/prefix, gs://bucket/prefix or pvc://claim/directory")
	flags.StringVar(&c.like, "like", "", "EtcdSnapshotSchedule whose location and compression are used")
	flags.BoolVar(&c.compress, "compress", false, "Compress the stored data (zstd)")
	flags.BoolVar(&c.wait, "wait", false, "Wait until the snapshot is complete, or has failed")
	flags.DurationVar(&c.timeout, "timeout", time.Hour, "How long to wait with --wait")
	cli.OutputFlag(cmd, &c.output, "text", "json", "yaml")
	cli.ExclusiveFlags(cmd, "to", "like")
	s.DryRunFlag(cmd)
	return cmd
}

func (c *createOptions) run(ctx context.Context) error {
	cluster, err := remote.GetCluster(ctx, c.kube, c.cluster)
	if err != nil {
		return err
	}
	spec, err := c.spec(ctx)
	if err != nil {
		return err
	}
	o := &v1alpha2.EtcdSnapshot{Namespace: c.cluster.Namespace, Name: c.name, Spec: spec}
	if o.Name == "" {
		o.Name = c.cluster.Name + "-" + c.Clock.Now().UTC().Format("20060102-150405")
	}
	if c.compress {
		o.Spec.Compression = v1alpha2.CompressionZstd
	}
	err = c.kube.Create(ctx, o)
	if apierrors.IsAlreadyExists(err) && c.name == "" { // a schedule or another user has taken a snapshot in this second
		o.GenerateName = o.Name + "-"
		o.Name = ""
		err = c.kube.Create(ctx, o)
	}
	if err != nil {
		return fmt.Errorf("create EtcdSnapshot %s: %w", o.Name, err)
	}
	if c.DryRun {
		return c.preview(ctx, cluster, o)
	}
	if c.wait {
		if o, err = AwaitSnapshot(ctx, c.Session, c.kube, o, c.timeout); err != nil {
			return err
		}
	}
	made := SnapshotOf(o)
	return c.Print(cli.Result{Text: func(p ui.Page) string { return p.ScopeCommands(createdText(made)) }, Object: made}, c.output)
}

// preview prints the result of a dry run, including anything that would block the snapshot.
func (c *createOptions) preview(ctx context.Context, cluster *v1alpha2.EtcdCluster, o *v1alpha2.EtcdSnapshot) error {
	if err := warnOfMissingSecrets(ctx, c.Session, c.kube, o.Namespace, o.Spec.Destination); err != nil {
		return err
	}
	if cli.IsMachineReadable(c.output) {
		return c.PrintManifestAs(c.kube, o, c.output)
	}
	when := ""
	switch pvc := missingPVC(ctx, c.kube, o.Namespace, o.Spec.Destination); {
	case pvc != "":
		when = ", as soon as the PersistentVolumeClaim " + pvc + " exists"
	case meta.IsStatusConditionFalse(cluster.Status.Conditions, v1alpha2.ConditionAvailable):
		when = ", as soon as " + cluster.Name + " is available"
	}
	return c.PrintDryRun("store %s at %s%s", o.Name, printable.Line(SnapshotOf(o).URI), when)
}

func createdText(s Snapshot) string {
	if s.Artifact == nil {
		return fmt.Sprintf("%[1]s is requested, and will be stored at %[2]s.\nFollow it with: kubectl etcd snapshot describe %[1]s\n",
			s.Name, printable.Line(s.URI))
	}
	took := ""
	if s.Artifact.Duration != nil {
		took = " after " + ui.Duration(s.Artifact.Duration.Duration)
	}
	text := fmt.Sprintf("%s is complete%s: %s, revision %s, stored at %s and read back\n", s.Name, took, bytesize.Format(s.Artifact.SizeBytes),
		ui.Number(s.Artifact.Revision), printable.Line(s.URI))
	if s.Doubt != "" {
		text += "Warning: its values may be wrong: " + printable.Line(s.Doubt) + ".\n"
	}
	return text
}

// DefaultSpec returns the spec of the EtcdSnapshot that "snapshot create" makes without flags.
func DefaultSpec(ctx context.Context, kube client.Client, cluster types.NamespacedName) (v1alpha2.EtcdSnapshotSpec, error) {
	return (&createOptions{kube: kube, cluster: cluster}).spec(ctx)
}

// spec returns the spec of the new EtcdSnapshot. Its location comes from --to, or else from the schedule in --like, the cluster's only
// schedule, or the cluster's last complete snapshot, in this order.
func (c *createOptions) spec(ctx context.Context) (spec v1alpha2.EtcdSnapshotSpec, err error) {
	spec.ClusterRef.Name = c.cluster.Name
	if c.to != "" {
		spec.Destination, err = c.Parse(c.to, nil)
		return spec, err
	}
	if err := c.CheckUnused(); err != nil {
		return spec, err
	}
	schedules, err := SchedulesOf(ctx, c.kube, c.cluster.Namespace, "")
	if err != nil {
		return spec, err
	}
	var found []v1alpha2.EtcdSnapshotSchedule
	for i := range schedules {
		o := &schedules[i]
		isDefault := c.like == "" && o.Spec.ClusterRef.Name == c.cluster.Name
		if c.like == o.Name || isDefault {
			found = append(found, *o)
		}
	}
	switch {
	case len(found) > 1:
		return spec, fmt.Errorf("%s has several schedules: add --like %s, or --to", c.cluster.Name, namesOf(found, " or --like "))
	case len(found) == 1:
		from := &found[0].Spec
		spec.Destination, _ = task.DestinationOf(&found[0])
		spec.Compression = from.Compression
		spec.ActiveDeadlineSeconds = from.ActiveDeadlineSeconds
		return spec, nil
	case c.like != "":
		return spec, fmt.Errorf("no EtcdSnapshotSchedule %q in namespace %q", c.like, c.cluster.Namespace)
	}
	return spec, c.copyLastLocation(ctx, &spec)
}

func namesOf(schedules []v1alpha2.EtcdSnapshotSchedule, between string) string {
	all := make([]string, len(schedules))
	for i := range schedules {
		all[i] = schedules[i].Name
	}
	return strings.Join(all, between)
}

func (c *createOptions) copyLastLocation(ctx context.Context, spec *v1alpha2.EtcdSnapshotSpec) error {
	var all v1alpha2.EtcdSnapshotList
	if err := c.kube.List(ctx, &all, client.InNamespace(c.cluster.Namespace)); err != nil {
		return fmt.Errorf("list EtcdSnapshots: %w", err)
	}
	var last *v1alpha2.EtcdSnapshot
	for i := range all.Items {
		o := &all.Items[i]
		complete := o.Spec.ClusterRef.Name == c.cluster.Name && o.Status.Phase == v1alpha2.SnapshotComplete
		if complete && !identity.IsStoredWithOriginal(o) && (last == nil || o.CreationTimestamp.After(last.CreationTimestamp.Time)) {
			last = o
		}
	}
	if last == nil {
		return fmt.Errorf("no location for the snapshot: add --to s3://bucket/prefix or --to pvc://claim/directory, because %[1]s has no "+
			"schedule and no complete snapshot of its own. Or create a schedule, which gets its own volume: "+ScheduleHint, c.cluster.Name)
	}
	from := &last.Spec
	spec.Destination = from.Destination
	spec.Compression = from.Compression
	spec.ActiveDeadlineSeconds = from.ActiveDeadlineSeconds
	return nil
}

// AwaitSnapshot waits until a snapshot is complete, and returns its latest state. A failed snapshot is an error.
func AwaitSnapshot(
	ctx context.Context, session *cli.Session, kube client.Reader, o *v1alpha2.EtcdSnapshot, timeout time.Duration,
) (*v1alpha2.EtcdSnapshot, error) {
	line := ui.NewProgress(session.ErrOut)
	defer line.End()
	err := session.Await(ctx, timeout, func() (done bool, err error) {
		current, err := GetSnapshot(ctx, kube, client.ObjectKeyFromObject(o))
		if err != nil {
			return false, err
		}
		o = current
		s := SnapshotOf(o)
		switch o.Status.Phase {
		case v1alpha2.SnapshotComplete:
			return true, nil
		case v1alpha2.SnapshotFailed:
			return false, fmt.Errorf("%s has failed: %s", o.Name, s.Sentence())
		default:
		}
		activity, figures := waitingFor(s)
		line.Update(activity, figures)
		return false, nil
	}, func() error {
		state := cmp.Or(SnapshotOf(o).Sentence(), "the operator has not begun")
		return fmt.Errorf("%s did not complete within %s, and continues in the background: %s", o.Name, timeout, state)
	})
	return o, err
}

// waitingFor returns the two parts of the progress line for a snapshot, such as "demo-1: streaming from demo-a" and "50%  1 GiB of 2 GiB".
func waitingFor(s Snapshot) (activity, figures string) {
	switch {
	case s.Progress != nil:
		activity = s.Name + ": " + strings.ToLower(s.Progress.Step)
		if s.Progress.Member != "" && s.Progress.Step != "Verifying" {
			activity += " from " + s.Progress.Member
		}
		if s.Progress.TotalBytes > 0 {
			return activity, fmt.Sprintf("%s  %s of %s", ui.Percent(s.Progress.Bytes, s.Progress.TotalBytes), bytesize.Format(s.Progress.Bytes),
				bytesize.Format(s.Progress.TotalBytes))
		}
		return activity, ""
	case s.Sentence() != "":
		return s.Name + ": " + s.Sentence(), ""
	}
	return s.Name + ": waiting for the operator", ""
}
