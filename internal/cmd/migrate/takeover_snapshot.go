package migrate

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/pflag"
	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// backupFlags say where to save the snapshot that is taken before a migration changes anything. The default is a file on this machine.
type backupFlags struct {
	skip             bool
	directory, image string
	timeout          time.Duration
	s3               v1alpha2.S3Location
	credentials      string
	pvc              v1alpha2.PVCLocation
}

func (b *backupFlags) add(f *pflag.FlagSet) {
	f.BoolVar(&b.skip, "skip-backup", false, "Take no snapshot before the first change")
	f.StringVar(&b.directory, "backup-dir", ".", "Directory on this machine for the snapshots")
	f.StringVar(&b.s3.Endpoint, "backup-s3-endpoint", "", "URL of an S3 store for the snapshots, instead of --backup-dir")
	f.StringVar(&b.s3.Bucket, "backup-s3-bucket", "", "S3 bucket for the snapshots")
	f.StringVar(&b.credentials, "backup-s3-credentials-secret", "",
		"Secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, in the namespace of each cluster")
	f.StringVar(&b.s3.Key, "backup-s3-key", "", "Prefix for the names of the snapshots in the bucket")
	f.StringVar(&b.s3.Region, "backup-s3-region", "", "Region of the bucket")
	f.BoolVar(&b.s3.ForcePathStyle, "backup-s3-force-path-style", false, "Put the bucket into the path of the URL instead of the host name")
	f.StringVar(&b.s3.ServerSideEncryption.Algorithm, "backup-s3-sse", "", "Server-side encryption to request: AES256 or aws:kms")
	f.StringVar(&b.s3.ServerSideEncryption.KMSKeyID, "backup-s3-sse-kms-key-id", "", "ID or ARN of the key for aws:kms")
	f.StringVar(&b.pvc.ClaimName, "backup-pvc-claim", "",
		"PersistentVolumeClaim for the snapshots, in the namespace of each cluster, instead of --backup-dir")
	f.StringVar(&b.pvc.SubPath, "backup-pvc-subpath", "", "Directory on the volume of --backup-pvc-claim")
	f.StringVar(&b.image, "agent-image", "", "Image that saves snapshots to S3 or a PVC (default: the image of --new-controller)")
	f.DurationVar(&b.timeout, "backup-timeout", 30*time.Minute, "How long a snapshot may take")
}

// location returns the store, or an empty location for this machine.
func (b *backupFlags) location() v1alpha2.SnapshotLocation {
	switch {
	case b.pvc.ClaimName != "":
		return v1alpha2.SnapshotLocation{PVC: &b.pvc}
	case b.s3.Bucket != "":
		at := b.s3
		at.CredentialsSecretRef = &corev1.LocalObjectReference{Name: b.credentials}
		return v1alpha2.SnapshotLocation{S3: &at}
	}
	return v1alpha2.SnapshotLocation{}
}

func (b *backupFlags) check() error {
	hasS3 := b.s3 != (v1alpha2.S3Location{}) || b.credentials != ""
	hasPVC := b.pvc != (v1alpha2.PVCLocation{})
	switch {
	case b.skip && (hasS3 || hasPVC):
		return errors.New("--skip-backup cannot be combined with --backup-s3-* or --backup-pvc-*")
	case hasS3 && hasPVC:
		return errors.New("use either --backup-s3-* or --backup-pvc-*, not both")
	case hasS3 && slices.Contains([]string{b.s3.Endpoint, b.s3.Bucket, b.credentials}, ""):
		return errors.New("an S3 store needs --backup-s3-endpoint, --backup-s3-bucket and --backup-s3-credentials-secret")
	case hasPVC && b.pvc.ClaimName == "":
		return errors.New("--backup-pvc-subpath needs --backup-pvc-claim")
	}
	return nil
}

// saveSafetySnapshot takes a snapshot of the cluster before the first change.
func (c *command) saveSafetySnapshot(ctx context.Context, s *Source) error {
	if c.backup.skip {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, c.backup.timeout)
	defer cancel()
	name := fmt.Sprintf("%s-%s-%s", s.namespace(), s.name(), c.now().UTC().Format("20060102-150405"))
	if at := c.backup.location(); at != (v1alpha2.SnapshotLocation{}) {
		return c.saveToStore(ctx, s, at, name)
	}
	target, err := c.api.target(ctx, s)
	if err != nil {
		return err
	}
	file := filepath.Join(c.backup.directory, name+".db")
	if err := saveSnapshot(ctx, c.api.dialer, target, file); err != nil {
		return err
	}
	_, err = fmt.Fprintf(c.Out, "  saved a snapshot to %s\n", file)
	return err
}
