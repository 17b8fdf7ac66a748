package migrate

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"regexp"
	"slices"
	"time"

	"github.com/spf13/pflag"
	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/upload"
	"github.com/cozystack/etcd-operator/internal/etcd"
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

var versionFormat = regexp.MustCompile(`^[0-9]+\.[0-9]+\.[0-9]+$`)

func checkVersion(version string) error {
	if version != "" && !versionFormat.MatchString(version) {
		return fmt.Errorf("--version %q is not a version such as 3.6.17", version)
	}
	return nil
}

// save takes a snapshot of the cluster before the first change.
func (c *command) save(ctx context.Context, s *Source) error {
	if c.backup.skip {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, c.backup.timeout)
	defer cancel()
	name := fmt.Sprintf("%s-%s-%s", s.namespace(), s.name(), c.now().UTC().Format("20060102-150405"))
	if at := c.backup.location(); at != (v1alpha2.SnapshotLocation{}) {
		return c.saveToStore(ctx, s, at, name)
	}
	target, err := c.reader.target(ctx, s)
	if err != nil {
		return err
	}
	file := filepath.Join(c.backup.directory, name+".db")
	if err := saveSnapshot(ctx, c.reader.dialer, target, file); err != nil {
		return err
	}
	_, err = fmt.Fprintf(c.Out, "  saved a snapshot to %s\n", file)
	return err
}

// saveSnapshot saves the data of one member to a new file on this machine.
func saveSnapshot(ctx context.Context, dialer etcd.Dialer, target etcd.Target, file string) error {
	member, err := dialer.Dial(target)
	if err != nil {
		return fmt.Errorf("connect to %s: %w", target, err)
	}
	defer func() { _ = member.Close() }()
	saver, ok := etcd.SaverOf(member)
	if !ok {
		return errors.New("the etcd client of this program cannot take snapshots")
	}
	reading, cancel := context.WithTimeout(ctx, answerTimeout)
	defer cancel()
	if err := saver.Read(reading); err != nil { // the snapshot of a lagging follower would miss acknowledged writes
		return fmt.Errorf("wait until %s has caught up with the leader: %w", target, err)
	}
	snapshot, err := saver.Snapshot(ctx)
	if err != nil {
		return fmt.Errorf("request a snapshot from %s: %w", target, err)
	}
	if err := upload.WriteFile(file, io.Reader(snapshot), snapshot.Bytes); err != nil {
		return fmt.Errorf("save a snapshot: %w", err)
	}
	return nil
}

// snapshotPath returns the path for a snapshot of the old etcd. The file is named after the new cluster.
func (c *command) snapshotPath(directory string, of *v1alpha2.EtcdCluster) string {
	return filepath.Join(directory, fmt.Sprintf("%s-%s-%s.db", of.Namespace, of.Name, c.now().UTC().Format("20060102-150405")))
}
