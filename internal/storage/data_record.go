package storage

import (
	"encoding/json"
	"maps"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// DataRecord is the content of AnnotationData: the facts about the data of a PVC, an EtcdMember or an EtcdSnapshot. The zero value
// stands for unverified data.
type DataRecord struct {
	Trust v1alpha2.DataTrust `json:"trust,omitempty"`
	Group string             `json:"group,omitempty"`
	// Restored is set on a PVC that a successor has restored data on. Its own WAL belongs to a cluster that has never served.
	Restored RestoredData `json:"restored,omitzero"`
}

// RestoredData is the position of the data that a successor has restored.
type RestoredData struct {
	From      string    `json:"from"` // the name of its source
	ClusterID string    `json:"clusterID"`
	Term      uint64    `json:"term,omitempty"`
	Index     uint64    `json:"index,omitempty"`
	Revision  int64     `json:"revision,omitempty"`
	CurrentAt time.Time `json:"currentAt,omitzero"`
	// Opened is true once etcd has opened the data. Until then, the position is a lower bound, and the PVC may be empty.
	Opened bool `json:"opened,omitempty"`
}

// IsRestored reports whether the record is that of a successor's PVC.
func (r DataRecord) IsRestored() bool { return r.Restored.ClusterID != "" }

// DataRecordOf returns the record of an object. A PVC without one may show by its label that its member was replaced for wrong data.
func DataRecordOf(o metav1.Object) (r DataRecord) {
	if json.Unmarshal([]byte(o.GetAnnotations()[v1alpha2.AnnotationData]), &r) == nil {
		return r
	}
	if reason := o.GetLabels()[v1alpha2.LabelSetAside]; reason == reasons.DataDiverged || reason == reasons.DataInconsistent {
		return DataRecord{Trust: v1alpha2.TrustOutvoted, Group: o.GetLabels()[v1alpha2.LabelMember]}
	}
	return DataRecord{}
}

// SetDataRecord changes the record of an object.
func SetDataRecord(o metav1.Object, r DataRecord) {
	annotations := identity.MergeMaps(o.GetAnnotations(), map[string]string{v1alpha2.AnnotationData: identity.EncodeJSON(r)})
	if r == (DataRecord{}) {
		delete(annotations, v1alpha2.AnnotationData)
	}
	o.SetAnnotations(annotations)
}

// RecordPrepared changes the record of a successor's PVC. Once etcd has opened the data, it may become the last copy without notice. So it
// follows the retention policy from then on.
func RecordPrepared(c *v1alpha2.EtcdCluster, pvc *corev1.PersistentVolumeClaim, r DataRecord) {
	SetDataRecord(pvc, r)
	if r.Restored.Opened && identity.IsSuccessor(pvc) && OutlivesCluster(pvc) != RetainsData(c) {
		identity.RecordUID(pvc, pvc.UID)
		SetRetained(c, pvc, RetainsData(c))
	}
}

// KeepSuccessorPVC gives the PVC of a discarded successor the labels of a member's, so that it can be set aside like one.
func KeepSuccessorPVC(c *v1alpha2.EtcdCluster, pvc *corev1.PersistentVolumeClaim, now time.Time) {
	maps.Copy(pvc.Labels, identity.MemberLabels(c.Name, c.UID, strings.TrimPrefix(pvc.Name, identity.PVCName("")), "0"))
	SetAside(pvc, v1alpha2.SetAsideRecovered, now)
	identity.RecordUID(pvc, pvc.UID)
	ApplyRetention(c, pvc)
}

// SnapshotData describes a snapshot as a recovery source. WrittenAt is the creation time of the EtcdSnapshot, because the snapshot has
// every write that was acknowledged before then. WrittenAt stays unset for a snapshot of another cluster ID.
func SnapshotData(c *v1alpha2.EtcdCluster, s *v1alpha2.EtcdSnapshot) v1alpha2.RecoveryData {
	record := DataRecordOf(s)
	data := v1alpha2.RecoveryData{Name: s.Name, Kind: v1alpha2.DataInSnapshot, Trust: record.Trust, Group: record.Group}
	if a := s.Status.Artifact; a != nil {
		data.ClusterID = a.ClusterID
		data.Revision = a.Revision
	}
	isCopy := s.Status.CompletedAt.Before(&s.CreationTimestamp) // a backup tool has created it again
	if data.ClusterID != "" && data.ClusterID == c.Status.ClusterID && !isCopy {
		data.WrittenAt = s.CreationTimestamp.DeepCopy()
	}
	return data
}
