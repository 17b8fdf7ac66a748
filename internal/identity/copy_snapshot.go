package identity

import (
	"encoding/json"
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// SnapshotOrigin is the content of AnnotationOrigin. It lets an EtcdSnapshot that a backup tool recreates find the original's data.
type SnapshotOrigin struct {
	UID types.UID `json:"uid"`
	URI string    `json:"uri"`
	// Namespace may be empty in a stored annotation.
	Namespace string `json:"namespace,omitempty"`
	// The other fields are set once the snapshot is complete.
	StartedAt   *metav1.Time              `json:"startedAt,omitempty"`
	CompletedAt *metav1.Time              `json:"completedAt,omitempty"`
	Artifact    v1alpha2.SnapshotArtifact `json:"artifact,omitzero"`
}

// OriginOf reports whether s is a copy, and returns what is known about the original. An export with another name or destination is no
// copy: it asks for a new snapshot.
func OriginOf(s *v1alpha2.EtcdSnapshot) (origin SnapshotOrigin, copied bool) {
	if json.Unmarshal([]byte(s.Annotations[v1alpha2.AnnotationOrigin]), &origin) != nil {
		return SnapshotOrigin{}, isRestoredByVelero(s)
	}
	if origin.UID == s.UID || origin.URI != task.URI(task.LocationOf(s)) {
		return SnapshotOrigin{}, false
	}
	return origin, true
}

// IsStoredWithOriginal reports whether s was copied from another namespace and is stored under the original's bucket prefix. New snapshots
// must not go there.
func IsStoredWithOriginal(s *v1alpha2.EtcdSnapshot) bool {
	origin, _ := OriginOf(s)
	return origin.Namespace != "" && origin.Namespace != s.Namespace && task.InBucket(s.Spec.Destination)
}

// RecordOrigin updates AnnotationOrigin. A copy keeps the original's annotation, because the original's UID is stored with the data.
func RecordOrigin(s *v1alpha2.EtcdSnapshot) error {
	if _, copied := OriginOf(s); copied {
		return nil
	}
	origin := SnapshotOrigin{UID: s.UID, Namespace: s.Namespace, URI: task.URI(task.LocationOf(s))}
	if s.Status.Artifact != nil {
		origin.StartedAt = s.Status.StartedAt
		origin.CompletedAt = s.Status.CompletedAt
		origin.Artifact = *s.Status.Artifact
	}
	text, err := json.Marshal(origin)
	if err != nil {
		return fmt.Errorf("encode the origin of EtcdSnapshot %s: %w", s.Name, err)
	}
	metav1.SetMetaDataAnnotation(&s.ObjectMeta, v1alpha2.AnnotationOrigin, string(text))
	return nil
}

// StoredOwner returns the UID whose stored data s may delete. A copy owns an adopted file on a PVC of its namespace. It never owns an
// object in S3, because the original may still rely on that, in another namespace or Kubernetes cluster.
func StoredOwner(s *v1alpha2.EtcdSnapshot) types.UID {
	if origin, _ := OriginOf(s); origin.UID != "" && s.Spec.Destination.PVC != nil && s.Status.Artifact != nil {
		return origin.UID
	}
	return s.UID
}
