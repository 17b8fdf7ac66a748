package task

import (
	"fmt"
	"path"
	"regexp"
	"strings"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// StoredAt returns where the data of the EtcdSnapshot with this name is stored: in NAME.db, or NAME.db.zst, under the
// S3 prefix or the directory that the destination names.
func StoredAt(name string, destination v1alpha2.SnapshotLocation, c v1alpha2.SnapshotCompression) v1alpha2.SnapshotLocation {
	file := name + ".db"
	if c == v1alpha2.CompressionZstd {
		file += ".zst"
	}
	at := tidy(destination)
	switch {
	case at.S3 != nil && at.S3.Key != "":
		at.S3.Key = strings.TrimSuffix(at.S3.Key, "/") + "/" + file
	case at.S3 != nil:
		at.S3.Key = file
	case at.PVC != nil:
		at.PVC.SubPath = path.Join(at.PVC.SubPath, file)
	}
	return at
}

// beforeBucket matches what the tools of stores show before the name of a bucket.
var beforeBucket = regexp.MustCompile(`(?i)^((s3a?|gs)://|arn:[a-z-]+:s3:::|/)`)

// tidy returns a location as its store understands it. Users sometimes enter a bucket as a URL, such as s3://backups/prod/, or with
// a line break at its end. Stores reject such bucket names, so correcting them cannot move the place of an existing snapshot.
func tidy(at v1alpha2.SnapshotLocation) v1alpha2.SnapshotLocation {
	at = *at.DeepCopy()
	if at.S3 == nil {
		return at
	}
	at.S3.Endpoint = strings.TrimSpace(at.S3.Endpoint)
	bucket, prefix, _ := strings.Cut(beforeBucket.ReplaceAllString(strings.TrimSpace(at.S3.Bucket), ""), "/")
	at.S3.Bucket = bucket
	if prefix = strings.Trim(prefix, "/"); prefix != "" {
		at.S3.Key = strings.TrimSuffix(prefix+"/"+at.S3.Key, "/")
	}
	return at
}

// Source returns the exact place of a snapshot that a user names for a restore. Instead of a key or path, it also
// accepts the whole URI from the snapshot's status.
func Source(at v1alpha2.SnapshotLocation) v1alpha2.SnapshotLocation {
	original := at
	at = tidy(at)
	switch {
	case at.S3 != nil:
		at.S3.Key = strings.TrimSpace(at.S3.Key)
		if key, isURI := strings.CutPrefix(strings.TrimSpace(original.S3.Key), s3Scheme+at.S3.Bucket+"/"); isURI {
			at.S3.Key = key // the URI already includes any prefix that was entered with the bucket
		}
	case at.PVC != nil:
		at.PVC.SubPath = strings.TrimPrefix(strings.TrimSpace(at.PVC.SubPath), pvcScheme+at.PVC.ClaimName+"/")
		at.PVC.SubPath = strings.TrimPrefix(at.PVC.SubPath, inheritedVolume)
	}
	return at
}

// DestinationOf returns where the snapshots of a schedule are stored. The operator provides a claim if the schedule names no destination.
func DestinationOf(s *v1alpha2.EtcdSnapshotSchedule) (at v1alpha2.SnapshotLocation, operatorProvides bool) {
	if at = s.Spec.Destination; at.S3 != nil || at.PVC != nil {
		return at, false
	}
	return v1alpha2.SnapshotLocation{PVC: &v1alpha2.PVCLocation{ClaimName: s.Name + "-snapshots"}}, true
}

// MaxS3Key is the longest key that S3 accepts, in bytes.
const MaxS3Key = 1024

// Exact returns the exact place of the data of an EtcdSnapshot.
func Exact(s *v1alpha2.EtcdSnapshot) v1alpha2.SnapshotLocation {
	return StoredAt(s.Name, s.Spec.Destination, s.Spec.Compression)
}

const (
	s3Scheme  = "s3://"
	pvcScheme = "pvc://"
	// inheritedVolume is how version 0.5 of the operator began the URI of a snapshot on a claim.
	inheritedVolume = "file:///snapshot/data/"
)

// URI returns a place as text: s3://<bucket>/<key> or pvc://<claim>/<path>.
func URI(at v1alpha2.SnapshotLocation) string {
	switch at = tidy(at); {
	case at.S3 != nil:
		return fmt.Sprintf(s3Scheme+"%s/%s", at.S3.Bucket, at.S3.Key)
	case at.PVC != nil:
		return fmt.Sprintf(pvcScheme+"%s/%s", at.PVC.ClaimName, at.PVC.SubPath)
	}
	return ""
}
