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
	at := normalize(destination)
	if key := fieldsOf(at).key; *key != "" {
		*key = strings.TrimSuffix(*key, "/") + "/"
	}
	return at
}

// bucketPrefix matches the prefixes that consoles and CLIs print before a bucket name.
var bucketPrefix = regexp.MustCompile(`(?i)^((s3a?|gs)://|arn:[a-z-]+:s3:::|/)`)

// normalize cleans up an S3 location. Users sometimes enter a bucket as a URL, such as s3://backups/prod/, or with a trailing newline.
// Stores reject such bucket names, so correcting them cannot change the location of an existing snapshot.
func normalize(at v1alpha2.SnapshotLocation) v1alpha2.SnapshotLocation {
	at = *at.DeepCopy()
	if at.S3 == nil {
		return at
	}
	at.S3.Endpoint = strings.TrimSpace(at.S3.Endpoint)
	bucket, prefix, _ := strings.Cut(bucketPrefix.ReplaceAllString(strings.TrimSpace(at.S3.Bucket), ""), "/")
	at.S3.Bucket = bucket
	prefix = strings.Trim(prefix, "/")
	if prefix != "" {
		at.S3.Key = strings.TrimSuffix(prefix+"/"+at.S3.Key, "/")
	}
	return at
}

// Source returns the exact location of a snapshot that a user names for a restore. Instead of a key or path, it also
// accepts the whole URI from the snapshot's status.
func Source(at v1alpha2.SnapshotLocation) v1alpha2.SnapshotLocation {
	typed := strings.TrimSpace(KeyOf(at))
	at = normalize(at)
	key, isURI := strings.CutPrefix(typed, rootURI(at)) // the URI already includes any prefix that was entered with the bucket
	if !isURI {
		key = strings.TrimSpace(KeyOf(at))
	}
	if at.PVC != nil {
		key = strings.TrimPrefix(key, legacyVolumePrefix)
	}
	return WithKey(at, key)
}

// DestinationOf returns where the snapshots of a schedule are stored. The operator provides a PVC if the schedule names no destination.
func DestinationOf(s *v1alpha2.EtcdSnapshotSchedule) (at v1alpha2.SnapshotLocation, operatorProvides bool) {
	at = s.Spec.Destination
	if CountStores(at) > 0 {
		return at, false
	}
	return v1alpha2.SnapshotLocation{PVC: &v1alpha2.PVCLocation{ClaimName: s.Name + "-snapshots"}}, true
}

// MaxS3Key is the longest key that S3 and the other stores accept, in bytes.
const MaxS3Key = 1024

// LocationOf returns the exact location of the data of an EtcdSnapshot.
func LocationOf(s *v1alpha2.EtcdSnapshot) v1alpha2.SnapshotLocation {
	return StoredAt(s.Name, s.Spec.Destination, s.Spec.Compression)
}

// legacyVolumePrefix is the URI prefix that operator 0.5 used for snapshots on a PVC.
const legacyVolumePrefix = "file:///snapshot/data/"

// URI formats a location as <scheme>://<bucket>/<key>, for example s3://backups/prod/a.db.
func URI(at v1alpha2.SnapshotLocation) string {
	at = normalize(at)
	return rootURI(at) + KeyOf(at)
}

// rootURI returns the URI without the key, or "" for an empty location.
func rootURI(at v1alpha2.SnapshotLocation) string {
	scheme := StoreOf(at).Scheme
	if scheme == "" {
		return ""
	}
	return scheme + "://" + *fieldsOf(at).bucket + "/"
}

// SameLocation reports whether two locations name the same object or folder. The URI is not enough: two stores can have the same bucket.
func SameLocation(a, b v1alpha2.SnapshotLocation) bool {
	return strings.TrimSuffix(URI(a), "/") == strings.TrimSuffix(URI(b), "/") && HostOf(a) == HostOf(b)
}

// HostOf returns the endpoint of a store without its scheme and default port. It is empty for a volume.
func HostOf(at v1alpha2.SnapshotLocation) string {
	scheme, rest, _ := strings.Cut(strings.ToLower(EndpointOf(normalize(at))), "://")
	defaultPort := map[string]string{"http": ":80", "https": ":443"}[scheme]
	return strings.TrimSuffix(strings.TrimSuffix(rest, "/"), defaultPort)
}

// WithAccessOf returns at with the credentials and connection settings of model, which must be in the same bucket. Encryption is unchanged.
func WithAccessOf(at, model v1alpha2.SnapshotLocation) v1alpha2.SnapshotLocation {
	to := WithKey(model, KeyOf(at))
	to.EncryptionSecretRef = at.EncryptionSecretRef.DeepCopy()
	to.RequireEncryption = at.RequireEncryption
	*fieldsOf(to).endpoint = *fieldsOf(at).endpoint // model may spell these two differently
	*fieldsOf(to).bucket = *fieldsOf(at).bucket
	return to
}
