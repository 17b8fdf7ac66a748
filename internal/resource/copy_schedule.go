package resource

import (
	"encoding/json"
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// scheduleOrigin is AnnotationOrigin on an EtcdSnapshotSchedule. It has no UID: after a disaster, a copy in the same namespace takes the
// place of the original. It has no endpoint, because a store may have two names.
type scheduleOrigin struct {
	Namespace string `json:"namespace"`
	URI       string `json:"uri"`
}

func ownOrigin(s *v1alpha2.EtcdSnapshotSchedule) scheduleOrigin {
	return scheduleOrigin{Namespace: s.Namespace, URI: task.URI(task.FolderOf(s.Spec.Destination))}
}

// PrefixOfOriginal returns why nothing may be written to the destination of a copied schedule, and what to do. It is empty for all others.
func PrefixOfOriginal(s *v1alpha2.EtcdSnapshotSchedule) string {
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

// RecordScheduleOrigin updates AnnotationOrigin, unless the prefix is that of the original. A PVC needs none: it belongs to one namespace.
func RecordScheduleOrigin(s *v1alpha2.EtcdSnapshotSchedule) {
	if task.InBucket(s.Spec.Destination) && PrefixOfOriginal(s) == "" {
		metav1.SetMetaDataAnnotation(&s.ObjectMeta, v1alpha2.AnnotationOrigin, encodeJSON(ownOrigin(s)))
	}
}
