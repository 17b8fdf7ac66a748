package prerequisite

import (
	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// IsBaseAt reports whether a snapshot is a base snapshot of the archive under a prefix.
func IsBaseAt(s *v1alpha2.EtcdSnapshot, prefix v1alpha2.SnapshotLocation) bool {
	return intent.IsBaseSnapshot(s) && IsStoredAt(s, prefix)
}

// IsStoredAt reports whether a snapshot is stored directly under the prefix of a bucket.
func IsStoredAt(s *v1alpha2.EtcdSnapshot, prefix v1alpha2.SnapshotLocation) bool {
	return task.InBucket(prefix) && task.SameLocation(task.Source(s.Spec.Destination), task.Source(prefix))
}

// readsArchiveOf reports whether c is being restored from the archive that s belongs to. A standby does not count, because its restore
// never finishes.
func readsArchiveOf(c *v1alpha2.EtcdCluster, spec *v1alpha2.RestoreSpec, s *v1alpha2.EtcdSnapshot) bool {
	if intent.IsStandby(c) {
		return false
	}
	if spec.Source != nil {
		directory := func(at v1alpha2.SnapshotLocation) string { return task.URI(task.FolderOf(task.Source(at))) } // ignores the endpoint
		mightBeRead := intent.IsBaseSnapshot(s) || spec.Until != nil
		return mightBeRead && task.InBucket(*spec.Source) && directory(s.Spec.Destination) == directory(*spec.Source)
	}
	r := intent.ActiveRecovery(c)
	return r != nil && r.Data != nil && r.Data.Kind == v1alpha2.DataInArchive && r.Data.ClusterID == clusterIDOf(s)
}

func clusterIDOf(s *v1alpha2.EtcdSnapshot) string {
	if s.Status.Artifact == nil {
		return ""
	}
	return s.Status.Artifact.ClusterID
}
