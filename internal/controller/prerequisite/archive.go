package prerequisite

import (
	"strings"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// IsBaseAt reports whether a snapshot belongs to the archive under a prefix.
func IsBaseAt(s *v1alpha2.EtcdSnapshot, prefix v1alpha2.SnapshotLocation) bool {
	uri := func(at v1alpha2.SnapshotLocation) string { return strings.TrimRight(task.URI(task.Source(at)), "/") }
	return s.Annotations[v1alpha2.AnnotationArchiveBase] == "true" && task.InBucket(prefix) && uri(s.Spec.Destination) == uri(prefix)
}

// readsArchiveOf reports whether c is being restored from the archive that s belongs to. A standby does not count, because it never ends.
func readsArchiveOf(c *v1alpha2.EtcdCluster, spec *v1alpha2.RestoreSpec, s *v1alpha2.EtcdSnapshot) bool {
	if c.Spec.Standby {
		return false
	}
	if spec.Source != nil {
		return IsBaseAt(s, *spec.Source)
	}
	r := resource.ActiveRecovery(c)
	return r != nil && r.Data != nil && r.Data.Kind == v1alpha2.DataInArchive && r.Data.ClusterID == clusterIDOf(s)
}

func clusterIDOf(s *v1alpha2.EtcdSnapshot) string {
	if s.Status.Artifact == nil {
		return ""
	}
	return s.Status.Artifact.ClusterID
}
