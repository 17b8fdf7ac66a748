package task

import (
	"path"
	"regexp"
	"strings"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// StoredAt returns where the data of the EtcdSnapshot with this name is stored: in NAME.db, under the prefix or the directory that
// the destination names. Compression adds .zst to the name, and encryption .age.
func StoredAt(name string, destination v1alpha2.SnapshotLocation, c v1alpha2.SnapshotCompression) v1alpha2.SnapshotLocation {
	file := name + ".db"
	if c == v1alpha2.CompressionZstd {
		file += ".zst"
	}
	if destination.EncryptionSecretRef != nil {
		file += ".age"
	}
	if destination.PVC != nil {
		return WithKey(destination, path.Join(destination.PVC.SubPath, file))
	}
	at := FolderOf(destination)
	return WithKey(at, KeyOf(at)+file)
}

// FolderOf returns a destination whose key is empty or ends in a slash.
func FolderOf(destination v1alpha2.SnapshotLocation) v1alpha2.SnapshotLocation {
	at := tidy(destination)
	if key := partsOf(at).key; *key != "" {
		*key = strings.TrimSuffix(*key, "/") + "/"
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
	typed := strings.TrimSpace(KeyOf(at))
	at = tidy(at)
	key, isURI := strings.CutPrefix(typed, partsOf(at).root) // the URI already includes any prefix that was entered with the bucket
	if !isURI {
		key = strings.TrimSpace(KeyOf(at))
	}
	if at.PVC != nil {
		key = strings.TrimPrefix(key, inheritedVolume)
	}
	return WithKey(at, key)
}

// DestinationOf returns where the snapshots of a schedule are stored. The operator provides a PVC if the schedule names no destination.
func DestinationOf(s *v1alpha2.EtcdSnapshotSchedule) (at v1alpha2.SnapshotLocation, operatorProvides bool) {
	if at = s.Spec.Destination; InBucket(at) || at.PVC != nil {
		return at, false
	}
	return v1alpha2.SnapshotLocation{PVC: &v1alpha2.PVCLocation{ClaimName: s.Name + "-snapshots"}}, true
}

// MaxS3Key is the longest key that S3 and the other stores accept, in bytes.
const MaxS3Key = 1024

// Exact returns the exact place of the data of an EtcdSnapshot.
func Exact(s *v1alpha2.EtcdSnapshot) v1alpha2.SnapshotLocation {
	return StoredAt(s.Name, s.Spec.Destination, s.Spec.Compression)
}

// inheritedVolume is how version 0.5 of the operator began the URI of a snapshot on a PVC.
const inheritedVolume = "file:///snapshot/data/"

// URI returns a place as text: s3://<bucket>/<key>, az://<container>/<key>, gs://<bucket>/<key> or pvc://<claim>/<path>.
func URI(at v1alpha2.SnapshotLocation) string {
	p := partsOf(tidy(at))
	return p.root + *p.key
}

// SamePlace reports whether two locations name the same object or folder. The URI is not enough: two stores can have the same bucket.
func SamePlace(a, b v1alpha2.SnapshotLocation) bool {
	return strings.TrimSuffix(URI(a), "/") == strings.TrimSuffix(URI(b), "/") && HostOf(a) == HostOf(b)
}

// HostOf returns the endpoint of a store without its scheme and default port. It is empty for a volume.
func HostOf(at v1alpha2.SnapshotLocation) string {
	scheme, rest, _ := strings.Cut(strings.ToLower(EndpointOf(tidy(at))), "://")
	defaultPort := map[string]string{"http": ":80", "https": ":443"}[scheme]
	return strings.TrimSuffix(strings.TrimSuffix(rest, "/"), defaultPort)
}

// ReachedAs returns the place at with the credentials and settings of another location in the same bucket. Its encryption stays.
func ReachedAs(at, model v1alpha2.SnapshotLocation) v1alpha2.SnapshotLocation {
	to := WithKey(model, KeyOf(at))
	to.EncryptionSecretRef = at.EncryptionSecretRef.DeepCopy()
	to.RequireEncryption = at.RequireEncryption
	switch {
	case at.S3 != nil:
		to.S3.Endpoint = at.S3.Endpoint
		to.S3.Bucket = at.S3.Bucket
	case at.Azure != nil:
		to.Azure.Endpoint = at.Azure.Endpoint
	case at.GCS != nil:
		to.GCS.Endpoint = at.GCS.Endpoint
	}
	return to
}
