package v1alpha2

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// MemberDefragmentation is a defragmentation of a member's database that an EtcdDefrag requested.
type MemberDefragmentation struct {
	// Request is the name and the UID of the EtcdDefrag, as "name/uid".
	Request string `json:"request"`
	// StartedAt is when etcd got the request. It is unset until then.
	// +optional
	StartedAt *metav1.Time `json:"startedAt,omitempty"`
	// DBSizeBefore is the size of the database before the defragmentation, in bytes.
	DBSizeBefore int64 `json:"dbSizeBefore"`
	// FinishedAt is when the member responded again.
	// +optional
	FinishedAt *metav1.Time `json:"finishedAt,omitempty"`
	// DBSizeAfter is the size of the database after the defragmentation, in bytes.
	// +optional
	DBSizeAfter int64 `json:"dbSizeAfter,omitempty"`
	// Reason is why the database was not defragmented, in one word. It is empty if it was.
	// +optional
	Reason string `json:"reason,omitempty"`
	// Message explains the reason.
	// +optional
	Message string `json:"message,omitempty"`
}
