package identity

import (
	"encoding/json"
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// scheduleOrigin is the content of AnnotationOrigin on an EtcdSnapshotSchedule. It omits the UID, because after a disaster a copy in the
// same namespace replaces the original. It omits the endpoint, because an object store can have several host names.
type scheduleOrigin struct {
	Namespace string `json:"namespace"`
	URI       string `json:"uri"`
}

func ownOrigin(s *v1alpha2.EtcdSnapshotSchedule) scheduleOrigin {
	return scheduleOrigin{Namespace: s.Namespace, URI: task.URI(task.FolderOf(s.Spec.Destination))}
}

// PrefixConflictMessage returns a message if s was copied from another namespace and still points to the original's prefix. Nothing may be
// written there. Otherwise the result is empty.
func PrefixConflictMessage(s *v1alpha2.EtcdSnapshotSchedule) string {
	var origin scheduleOrigin
	if !task.InBucket(s.Spec.Destination) || json.Unmarshal([]byte(s.Annotations[v1alpha2.AnnotationOrigin]), &origin) != nil {
		return ""
	}
	if origin.Namespace == s.Namespace || origin.URI != ownOrigin(s).URI {
		return ""
	}
	return fmt.Sprintf("EtcdSnapshotSchedule %s was copied from the namespace %.63q, whose backups are in %s, so nothing is written there: "+
		"choose another prefix in spec.destination; if the original no longer exists, run: kubectl -n %s annotate etcdsnapshotschedule %s %s-",
		s.Name, origin.Namespace, origin.URI, s.Namespace, s.Name, v1alpha2.AnnotationOrigin)
}

// IsNewSchedule reports whether no operator has reported on s yet. A schedule that Velero has restored only lacks its status.
func IsNewSchedule(s *v1alpha2.EtcdSnapshotSchedule) bool {
	return s.Status.ObservedGeneration <= 0 && !isRestoredByVelero(s)
}

// RecordScheduleOrigin updates AnnotationOrigin, unless s still points to the original's prefix. A PVC destination needs no annotation,
// because other namespaces cannot write to it.
func RecordScheduleOrigin(s *v1alpha2.EtcdSnapshotSchedule) {
	if task.InBucket(s.Spec.Destination) && PrefixConflictMessage(s) == "" {
		metav1.SetMetaDataAnnotation(&s.ObjectMeta, v1alpha2.AnnotationOrigin, EncodeJSON(ownOrigin(s)))
	}
}
