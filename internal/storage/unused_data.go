package storage

import (
	"cmp"
	"encoding/json"
	"fmt"
	"path"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
)

// UnusedData is a data directory that no member uses. If a recovery gets no new volumes, its members reuse the old ones:
//
//	member.json, data/                    the previous member: unused, and deleted later
//	member-4/member.json, member-4/data/  the new member
type UnusedData struct {
	Directory string `json:"directory"` // relative to the root of the volume
	// SetAsideAt is when its member left. It is zero for the data of a new member that has never served.
	SetAsideAt   time.Time  `json:"setAsideAt,omitzero"`
	ClusterToken string     `json:"clusterToken,omitempty"`
	MemberID     string     `json:"memberID,omitempty"` // empty if its member has never responded
	Record       DataRecord `json:"record,omitzero"`
}

// UnusedDataOf returns the unused data directories on a volume, the oldest first. The list never has the directory of the volume's member,
// whatever the annotation says.
func UnusedDataOf(pvc metav1.Object) (all []UnusedData) {
	if json.Unmarshal([]byte(pvc.GetAnnotations()[v1alpha2.AnnotationUnusedData]), &all) != nil {
		return nil
	}
	return slices.DeleteFunc(all, func(d UnusedData) bool { return path.Clean(d.Directory) == DirectoryOf(pvc) })
}

// SetUnusedData records the unused data directories on a volume.
func SetUnusedData(pvc *corev1.PersistentVolumeClaim, all []UnusedData) {
	delete(pvc.Annotations, v1alpha2.AnnotationUnusedData)
	if len(all) > 0 {
		metav1.SetMetaDataAnnotation(&pvc.ObjectMeta, v1alpha2.AnnotationUnusedData, identity.EncodeJSON(all))
	}
}

// DataRecordIn returns the record of a data directory on a volume.
func DataRecordIn(pvc metav1.Object, directory string) DataRecord {
	for _, d := range UnusedDataOf(pvc) {
		if d.Directory == directory {
			return d.Record
		}
	}
	return DataRecordOf(pvc)
}

// HasPreviousData reports whether a volume has an earlier member's data in addition to the current member's.
func HasPreviousData(pvc metav1.Object) bool {
	return slices.ContainsFunc(UnusedDataOf(pvc), func(d UnusedData) bool { return !d.SetAsideAt.IsZero() })
}

// DirectoryOf returns the data directory of a volume's member, relative to the root of the volume.
func DirectoryOf(pvc metav1.Object) string {
	annotations := pvc.GetAnnotations()
	return path.Join(annotations[v1alpha2.AnnotationSubdirectory], cmp.Or(annotations[v1alpha2.AnnotationDataDirectory], path.Base(DataDir)))
}

// Subdirectory returns the name of the data directory of the member with this ordinal, on a reused volume.
func Subdirectory(ordinal int64) string { return fmt.Sprintf("member-%d", ordinal) }

// SharedDirectory returns the data directory of the member with this ordinal, on a reused volume.
func SharedDirectory(ordinal int64) string {
	return path.Join(Subdirectory(ordinal), path.Base(DataDir))
}

// AwaitsReassignment reports whether m reuses a PVC that still has the labels of a previous member.
func AwaitsReassignment(m *v1alpha2.EtcdMember, pvc metav1.Object) bool {
	return m.Spec.Subdirectory != "" && IsSetAside(pvc) && pvc.GetLabels()[v1alpha2.LabelMember] != m.Name
}

// SetAsideData describes the data of the last member of a volume that was set aside.
func SetAsideData(pvc *corev1.PersistentVolumeClaim) UnusedData {
	return UnusedData{
		Directory:    DirectoryOf(pvc),
		SetAsideAt:   SetAsideAt(pvc),
		ClusterToken: pvc.Annotations[v1alpha2.AnnotationClusterToken],
		MemberID:     pvc.Annotations[v1alpha2.AnnotationMemberID],
		Record:       DataRecordOf(pvc),
	}
}

// maxVolumes is the maximum length of spec.recovery.volumes.
const maxVolumes = 16

// PreviousData returns the data that the last recovery has replaced, as names for spec.recovery.volumes, and when it was set aside.
func PreviousData(pvcs []corev1.PersistentVolumeClaim) (names []string, setAsideAt time.Time) {
	type namedData struct {
		name string
		UnusedData
	}
	var all []namedData
	for i := range pvcs {
		pvc := &pvcs[i]
		if pvc.DeletionTimestamp != nil {
			continue
		}
		if pvc.Labels[v1alpha2.LabelSetAside] == v1alpha2.SetAsideRecovered {
			all = append(all, namedData{pvc.Name, SetAsideData(pvc)})
		}
		for _, d := range UnusedDataOf(pvc) {
			all = append(all, namedData{pvc.Name + "/" + d.Directory, d})
		}
	}
	all = slices.DeleteFunc(all, func(d namedData) bool { return d.MemberID == "" && !d.Record.Restored.Opened })
	slices.SortFunc(all, func(a, b namedData) int { return b.SetAsideAt.Compare(a.SetAsideAt) })
	for _, d := range all {
		if d.ClusterToken == all[0].ClusterToken && len(names) < maxVolumes {
			names = append(names, d.name)
			setAsideAt = all[0].SetAsideAt
		}
	}
	slices.Sort(names)
	return names, setAsideAt
}

// DataRoot is where a member's container mounts its volume.
const DataRoot = "/var/lib/etcd"

// DataDir is the usual data directory of etcd.
const DataDir = DataRoot + "/data"
