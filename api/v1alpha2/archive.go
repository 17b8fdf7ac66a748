package v1alpha2

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// ArchiveTarget selects a point in the archive of a continuous backup. Without time and revision, it is the end of the archive.
//
// +kubebuilder:validation:XValidation:rule="!has(self.time) || !has(self.revision)",message="until needs at most one of time and revision"
type ArchiveTarget struct {
	// Time selects the last revision that the archiver had seen at that time, for example 2026-12-27T09:41:07Z.
	// +optional
	Time *metav1.Time `json:"time,omitempty"`

	// Revision is the last revision to restore.
	//
	// +kubebuilder:validation:Minimum=1
	// +optional
	Revision int64 `json:"revision,omitempty"`

	// Timeline is the etcd cluster ID to restore from; each recovery or restore starts a new timeline. It is needed only if several timelines
	// match. "kubectl etcd archive" lists them.
	//
	// +kubebuilder:validation:MaxLength=16
	// +kubebuilder:validation:XValidation:rule="self.matches('^[0-9a-f]+$')",message="timeline must be a cluster ID in hexadecimal, such as 5e73a2b78ca5c273"
	// +optional
	Timeline string `json:"timeline,omitempty"`
}

// ArchivePoint is a point in an archive that can be restored.
type ArchivePoint struct {
	// Timeline is the ID of the etcd cluster that had this revision. Each recovery or restore starts a new timeline.
	Timeline string `json:"timeline"`
	// Revision is the last revision that the point contains.
	Revision int64 `json:"revision"`
	// Time is a time at which the cluster had this revision.
	// +optional
	Time metav1.Time `json:"time,omitzero"`
}

// ContinuousBackup archives every change between the snapshots of a schedule.
type ContinuousBackup struct {
	// Period is how long the archiver collects changes before it stores them: from 1s to 5m. Default 2s.
	//
	// +kubebuilder:validation:XValidation:rule="duration(self) >= duration('1s') && duration(self) <= duration('5m')",message="continuous.period must be between 1s and 5m"
	// +optional
	Period *metav1.Duration `json:"period,omitempty"`
}

// ContinuousStatus describes the archive of a schedule.
type ContinuousStatus struct {
	// Timeline is the cluster ID under which changes are archived now.
	// +optional
	Timeline string `json:"timeline,omitempty"`
	// RestorableSince is the earliest time of this timeline that can be restored. It is unset until a snapshot is complete.
	// +optional
	RestorableSince *metav1.Time `json:"restorableSince,omitempty"`
	// Gaps are the newest periods that cannot be restored.
	//
	// +listType=atomic
	// +optional
	Gaps []ArchiveGap `json:"gaps,omitempty"`
	// End is the newest point that is known to be restorable. It is set only while archiving is interrupted, for example after
	// quorum loss or during a pause.
	// +optional
	End *ArchivePoint `json:"end,omitempty"`
	// Sealed is true if the cluster is paused, and an end record in the archive proves that no change is missing.
	// +optional
	Sealed bool `json:"sealed,omitempty"`
	// Keys are the encryption keys of the archive.
	// Internal: the operator's record, not an API.
	//
	// +listType=atomic
	// +optional
	Keys []ArchiveKey `json:"keys,omitempty"`
	// PrunedFor is a digest of the snapshots that were the oldest at the last pruning. The archive is pruned again when it changes.
	// Internal: the operator's record, not an API.
	// +optional
	PrunedFor string `json:"prunedFor,omitempty"`
	// Proof is the last conclusive verification of the archive against a snapshot.
	// +optional
	Proof *ArchiveProof `json:"proof,omitempty"`
}

// ArchiveKey is an encryption key of a timeline.
type ArchiveKey struct {
	// PublicKey is the age public key.
	PublicKey string `json:"publicKey"`
	// Timeline is the cluster ID of the changes that this key encrypts.
	Timeline string `json:"timeline"`
	// UsedUntil is when the last archiver with this key had stopped. It is unset while one runs.
	// +optional
	UsedUntil *metav1.Time `json:"usedUntil,omitempty"`
}

// ArchiveProof says whether replaying the archive on an earlier snapshot reproduces a later snapshot.
type ArchiveProof struct {
	// Outcome is Verified (the data is equal), Failed (it differs, or the archive is damaged) or Inconclusive.
	Outcome VerificationOutcome `json:"outcome"`
	// Time is when the comparison ended.
	// +optional
	Time metav1.Time `json:"time,omitzero"`
	// Message describes the result.
	// +optional
	Message string `json:"message,omitempty"`
}

// ArchiveGap is a range of revisions that the archiver has missed.
type ArchiveGap struct {
	// After is the last point before the gap.
	After ArchivePoint `json:"after"`
	// ResumedAt is the revision from which changes are archived again. A snapshot of this revision or a later one closes the gap.
	ResumedAt int64 `json:"resumedAt"`
	// ClosedAt is the time of that snapshot. It is unset while the gap is open.
	// +optional
	ClosedAt *metav1.Time `json:"closedAt,omitempty"`
}

// ConditionArchiving of an EtcdSnapshotSchedule is True while the newest changes can be restored from the archive.
const ConditionArchiving = "Archiving"

// AnnotationArchiveBase with the value "true" registers an EtcdSnapshot as a base snapshot of the archive at its destination. A
// point-in-time restore replays changes on a base snapshot. Schedules with spec.continuous set it.
const AnnotationArchiveBase = "etcd-operator.cozystack.io/archive-base"

// AnnotationExtraBase with the value "true" marks an unscheduled base snapshot that a schedule took for its archive. It does not count
// towards retention.keepLast.
const AnnotationExtraBase = "etcd-operator.cozystack.io/extra-base"
