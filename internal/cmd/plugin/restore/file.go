package restore

import (
	"context"
	"errors"
	"fmt"
	"os"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/bytesize"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/cmd/remote"
	"github.com/cozystack/etcd-operator/internal/cmd/upload"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

// hintAtFile adds a hint to the error about an EtcdSnapshot if a file has its name. The snapshots of k3s and RKE2 have no extension.
func hintAtFile(err error, from string) error {
	if info, statErr := os.Stat(from); statErr == nil && !info.IsDir() {
		return fmt.Errorf("%w; for the file of this name, use --from %s", err, ui.ShellWord("./"+from))
	}
	return err
}

func (r *restoreOptions) describeFile() (*v1alpha2.RestoreSpec, error) {
	file, err := upload.Describe(r.from)
	if err != nil {
		return nil, err
	}
	r.file = &file
	switch {
	case r.DryRun:
		r.note("this manifest does not contain the snapshot: to send the file, use --apply instead of --dry-run")
	case !r.apply:
		r.note("this manifest does not contain the snapshot: to create the cluster and send the file, run the same command with --apply")
	}
	return &v1alpha2.RestoreSpec{Upload: &file.SnapshotUpload}, nil
}

// specForFile derives the spec from the file itself.
func (r *restoreOptions) specForFile(ctx context.Context) error {
	if r.version == "" && r.file.Revision == 0 {
		return errors.New("the version of etcd is unknown, because the snapshot is compressed: add --version VERSION, or " +
			"--like CLUSTER to copy the spec of a cluster")
	}
	r.cluster.Spec.Version = r.versionFor(ctx, r.file.ClusterVersion)
	upload.SizeCluster(&r.cluster.Spec, r.file.DatabaseBytes)
	return nil
}

// checkFileFits refuses a file that c could not write to. The agent would refuse it too, but only after the upload.
func (r *restoreOptions) checkFileFits(c *v1alpha2.EtcdCluster) error {
	if r.file == nil {
		return nil
	}
	quota := intent.Quota(intent.OptionsOf(c), intent.NewVolumeSize(c))
	if !model.FitsQuota(r.file.DatabaseBytes, quota) {
		return fmt.Errorf("%s has a database of %s, including its free pages, which is too much for a quota of %s: raise storage.size and "+
			"options.quotaBackendBytes", r.from, bytesize.Format(r.file.DatabaseBytes), bytesize.Format(quota))
	}
	return nil
}

// awaitsFile reports whether the cluster exists already, and still waits for this same file. That happens after an interrupted upload.
func (r *restoreOptions) awaitsFile(ctx context.Context) bool {
	existing := &v1alpha2.EtcdCluster{}
	if r.file == nil || r.kube.Get(ctx, client.ObjectKeyFromObject(r.cluster), existing) != nil || existing.Status.ClusterID != "" {
		return false
	}
	from := intent.RestoreOf(existing)
	return from != nil && from.Upload != nil && from.Upload.Checksum == r.file.Checksum
}

func (r *restoreOptions) sendFile(ctx context.Context) error {
	config, err := r.RESTConfig()
	if err != nil {
		return err
	}
	forwarder, err := remote.NewForwarder(config)
	if err != nil {
		return err
	}
	line, begun := ui.NewProgress(r.ErrOut), r.Clock.Now()
	defer line.End()
	sender := upload.Sender{Kube: r.kube, Connect: forwarder.Connect, Report: func(activity string, sent, total int64) {
		figures := ""
		if total > 0 {
			figures = ui.Bar(sent, total, r.Clock.Since(begun))
		}
		line.Update(activity, figures)
	}}
	return sender.Send(ctx, client.ObjectKeyFromObject(r.cluster), *r.file)
}
