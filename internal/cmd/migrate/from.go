package migrate

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"path/filepath"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/remote"
	"github.com/cozystack/etcd-operator/internal/cmd/upload"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// copier is the command "etcd-migrate from". It copies the data of any etcd into a new cluster.
type copier struct {
	*command
	to, manifest, directory, version string
	apply                            bool
	access                           etcdAccess

	source         etcd.Target // the first endpoint that responds
	authentication bool        // authentication is enabled
	status         etcd.Status
	draft
}

func fromCommand(c *command) *cobra.Command {
	f := &copier{command: c}
	cmd := &cobra.Command{
		Use:   "from ENDPOINT... --to NAMESPACE/CLUSTER",
		Short: "Copy the data of any etcd (3.2 or later) into a new cluster",
		Long: `Copy the data of any etcd (3.2 or later) into a new cluster. The command takes a snapshot, creates the cluster
from it, and compares all keys that have no lease. Keys that are written after the snapshot are missing: stop the writers
first. The command says whether clients can switch to the new cluster. It changes nothing in the old etcd.

An endpoint is a URL that this machine can reach, or that of a Pod: http://POD.SERVICE.NAMESPACE.svc:2379.

Without --apply, the command only shows what it would do. If it is interrupted, run it again.`,
		Example: `  etcd-migrate from https://10.0.0.5:2379 --cacert ca.crt --cert client.crt --key client.key --to shop/etcd --apply
  etcd-migrate from http://etcd-0.etcd-headless.legacy.svc:2379 --to shop/etcd --file new-cluster.yaml --apply`,
		Args: cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error { return f.run(cmd.Context(), args) },
	}
	flags := cmd.Flags()
	flags.StringVar(&f.to, "to", "", "The new cluster, as NAMESPACE/CLUSTER")
	flags.StringVarP(&f.manifest, "file", "f", "", fileUsage)
	flags.StringVar(&f.version, "version", "", "Version of etcd in the new cluster (default: from --file, or the nearest to the old etcd's)")
	flags.StringVar(&f.directory, "backup-dir", ".", "Directory on this machine for the snapshot")
	flags.BoolVar(&f.apply, "apply", false, "Create the cluster")
	flags.BoolVarP(&f.apply, "yes", "y", false, "The same as --apply")
	c.addSharedFlags(cmd, &f.apply)
	f.access.addFlags(flags)
	_ = cmd.MarkFlagRequired("to") // fails only for a flag that does not exist
	return cmd
}

func (f *copier) run(ctx context.Context, endpoints []string) error {
	key, err := parseTarget(f.to)
	if err := errors.Join(err, checkVersion(f.version)); err != nil {
		return err
	}
	if err := f.connect(); err != nil {
		return err
	}
	f.api.dialer = etcd.Adapter{Connect: f.dial}
	return f.execute(ctx, key, endpoints)
}

func (f *copier) execute(ctx context.Context, key types.NamespacedName, endpoints []string) error {
	if err := f.findSource(ctx, endpoints); err != nil {
		return err
	}
	existing := &v1alpha2.EtcdCluster{}
	if err := f.api.Get(ctx, key, existing); err == nil {
		return f.resume(ctx, existing)
	} else if !apierrors.IsNotFound(err) {
		return fmt.Errorf("get EtcdCluster %s: %w", key, err)
	}
	if err := f.draftCluster(ctx, key); err != nil {
		return err
	}
	if err := f.printPlan(); err != nil || !f.apply {
		return err
	}
	return f.copy(ctx)
}

// findSource chooses the first endpoint that responds, and checks whether a snapshot of it would be usable.
func (f *copier) findSource(ctx context.Context, endpoints []string) error {
	target, err := f.access.target()
	if err != nil {
		return err
	}
	f.access.printWarnings(f.ErrOut)
	var failures []error
	for _, endpoint := range f.access.urls(endpoints) {
		target.Endpoint = endpoint
		if target.TLS == nil && identity.IsSecure(endpoint) {
			target.TLS = &tls.Config{MinVersion: tls.VersionTLS12}
		}
		source := target
		source.Password = f.api.choosePassword(ctx, target)
		if f.status, err = f.probe(ctx, source); err == nil {
			f.source = source
			break
		}
		failures = append(failures, fmt.Errorf("%s: %w", endpoint, err))
	}
	version, known := etcdversion.Parse(f.status.Version)
	switch {
	case f.source.Endpoint == "" && len(failures) == 0:
		return errors.New("specify at least one endpoint")
	case f.source.Endpoint == "":
		return f.access.explainFailure(errors.Join(failures...))
	case !known || version.LessMinor(etcdversion.Version{Major: 3, Minor: 2}):
		return fmt.Errorf("%s runs etcd %q, but only the data of 3.2 and later can be copied", f.source.Endpoint, f.status.Version)
	case f.status.Learner || f.status.Leader == 0:
		return fmt.Errorf("%s has no leader or is a learner, so its data may be stale: use another endpoint", f.source.Endpoint)
	}
	return nil
}

func (f *copier) probe(ctx context.Context, target etcd.Target) (status etcd.Status, err error) {
	err = f.api.call(ctx, target, func(ctx context.Context, member etcd.Client) (err error) {
		if f.authentication, err = checkAccess(ctx, member); err == nil {
			status, err = member.Status(ctx)
		}
		return err
	})
	return status, err
}

// copy saves a snapshot of the old etcd, creates the new cluster from it, and compares the keys of both. It fails if the old etcd got
// writes after the snapshot.
func (f *copier) copy(ctx context.Context) error {
	path := f.snapshotPath(f.directory, f.cluster)
	if err := saveSnapshot(ctx, f.api.dialer, f.source, path); err != nil {
		return err
	}
	file, err := upload.Describe(path)
	if err != nil {
		return err
	}
	fmt.Fprintf(f.Out, "saved a snapshot of revision %d to %s\n", file.Revision, path)
	return f.restore(ctx, file)
}

// annotationCopying marks an EtcdCluster whose copy is not verified yet. Its value is the old etcd's cluster ID.
const annotationCopying = "etcd-operator.cozystack.io/copying-from"

// resume continues a copy that was interrupted after it had created the EtcdCluster.
func (f *copier) resume(ctx context.Context, c *v1alpha2.EtcdCluster) error {
	from := ptr.Deref(ptr.Deref(c.Spec.Bootstrap, v1alpha2.BootstrapSpec{}).Restore, v1alpha2.RestoreSpec{}).Upload
	if from == nil || c.Annotations[annotationCopying] != observe.FormatID(f.status.ClusterID) {
		return fmt.Errorf("EtcdCluster %s exists: use another name, or delete it first", f.to)
	}
	file, err := upload.Describe(filepath.Join(f.directory, filepath.Base(from.File)))
	if err == nil && file.Checksum != from.Checksum {
		err = fmt.Errorf("%s has changed", file.Path)
	}
	if err != nil {
		return fmt.Errorf("continue the interrupted copy: %w; specify the snapshot's directory with --backup-dir, or delete EtcdCluster %s",
			err, f.to)
	}
	fmt.Fprintf(f.Out, "The copy to %s was interrupted, and continues with %s.\n", f.to, file.Path)
	f.cluster = c
	if !f.apply {
		return printUnchanged(f.Out)
	}
	return f.restore(ctx, file)
}

// create creates the Secrets and the EtcdCluster, unless an earlier run has done so.
func (f *copier) create(ctx context.Context, file upload.File) error {
	if f.cluster.Annotations[annotationCopying] != "" {
		return nil
	}
	if err := f.createSecrets(ctx, f.api); err != nil {
		return err
	}
	metav1.SetMetaDataAnnotation(&f.cluster.ObjectMeta, annotationCopying, observe.FormatID(f.status.ClusterID))
	f.cluster.Spec.Bootstrap = &v1alpha2.BootstrapSpec{Restore: &v1alpha2.RestoreSpec{Upload: &file.SnapshotUpload}}
	if err := f.api.Create(ctx, f.cluster); err != nil {
		return fmt.Errorf("create EtcdCluster %s: %w", f.to, err)
	}
	return remote.ConfirmInitialData(ctx, f.api, f.cluster)
}

// restore starts the new cluster from the snapshot, and compares it with the old etcd.
func (f *copier) restore(ctx context.Context, file upload.File) error {
	key := client.ObjectKeyFromObject(f.cluster)
	original, err := f.api.dialer.Dial(f.source)
	if err != nil {
		return fmt.Errorf("connect to %s: %w", f.source.Endpoint, err)
	}
	defer func() { _ = original.Close() }()
	want, _, err := digest(ctx, original, file.Revision, f.report) // read first: the old etcd may soon compact this revision
	if err != nil {
		return fmt.Errorf("read the keys of the old etcd at revision %d: %w", file.Revision, err)
	}
	if err := f.create(ctx, file); err != nil {
		return err
	}
	sender := upload.Sender{Kube: f.api, Connect: f.forwarder.Connect, Report: func(activity string, _, _ int64) { f.report(activity) }}
	if err := sender.Send(ctx, key, file); err != nil {
		return err
	}
	if err := f.awaitCluster(ctx, key); err != nil {
		return err
	}
	if err := f.compare(ctx, key, want); err != nil {
		return err
	}
	written, err := wasWritten(ctx, original, want, file.Revision, f.report)
	if err != nil {
		return fmt.Errorf("read the current keys of the old etcd: %w", err)
	}
	if written {
		return fmt.Errorf("the old etcd received writes after the snapshot, which the new cluster lacks: stop the writers, delete "+
			"EtcdCluster %s, and run this command again", f.to)
	}
	if err := patchObject(ctx, f.api, f.cluster, func(c *v1alpha2.EtcdCluster) { delete(c.Annotations, annotationCopying) }); err != nil {
		return err
	}
	return f.printAddresses(ctx, key)
}

// awaitCluster waits until all members of the new cluster serve. That may take long: they join one after the other, and copy all data.
func (f *copier) awaitCluster(ctx context.Context, key types.NamespacedName) error {
	c := &v1alpha2.EtcdCluster{}
	err := everySecond.Await(ctx, func() (bool, error) {
		if err := f.api.Get(ctx, key, c); err != nil {
			if kube.IsOutage(err) {
				f.report("waiting for the API server: " + err.Error())
			}
			return false, err
		}
		if meta.IsStatusConditionTrue(c.Status.Conditions, v1alpha2.ConditionAvailable) &&
			c.Status.ReadyMembers >= ptr.Deref(c.Spec.Replicas, 1) {
			return true, nil
		}
		if ready := meta.FindStatusCondition(c.Status.Conditions, v1alpha2.ConditionReady); ready != nil {
			f.report("waiting until all members serve: " + ready.Message)
		}
		return false, nil
	})
	if err != nil {
		return fmt.Errorf("wait until %s serves: %w", f.to, err)
	}
	return nil
}

// compare returns an error if the new cluster has other keys than the old etcd had at the snapshot.
func (f *copier) compare(ctx context.Context, key types.NamespacedName, want etcd.KeyDigest) error {
	copied, err := remote.DialVoter(ctx, f.api, f.forwarder, key, f.now)
	if err != nil {
		return err
	}
	defer func() { _ = copied.Close() }()
	got, _, err := digest(ctx, copied, 0, f.report)
	if err != nil {
		return fmt.Errorf("read the keys of the new cluster: %w", err)
	}
	if got != want {
		return fmt.Errorf("the data of the new cluster (%d keys) differs from that of the old etcd (%d keys): do not use the new cluster",
			got.Keys, want.Keys)
	}
	_, err = fmt.Fprintf(f.Out, "all %d keys without a lease are equal\n", got.Keys)
	return err
}

func (f *copier) printAddresses(ctx context.Context, key types.NamespacedName) error {
	addresses := &corev1.ConfigMap{}
	if err := f.api.get(ctx, key.Namespace, identity.ConnectionName(key.Name), addresses); err != nil {
		return err
	}
	_, err := fmt.Fprintf(f.Out, "nothing was written to the old etcd after the snapshot: clients can move to %s\n",
		addresses.Data[resource.ConnectionService])
	return err
}
