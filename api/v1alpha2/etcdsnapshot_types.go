package v1alpha2

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

// EtcdSnapshot is one snapshot of a cluster. It is Complete only after the stored snapshot was read back with the right checksum.
//
// +kubebuilder:object:root=true
// +kubebuilder:resource:shortName=etcds,categories={etcd-operator}
// +kubebuilder:subresource:status
// +kubebuilder:printcolumn:name="Cluster",type=string,JSONPath=`.spec.clusterRef.name`
// +kubebuilder:printcolumn:name="Phase",type=string,JSONPath=`.status.phase`
// +kubebuilder:printcolumn:name="Reason",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].reason`
// +kubebuilder:printcolumn:name="Verified",type=string,JSONPath=`.status.conditions[?(@.type=="Verified")].status`
// +kubebuilder:printcolumn:name="Size",type=integer,JSONPath=`.status.artifact.sizeBytes`
// +kubebuilder:printcolumn:name="Revision",type=integer,JSONPath=`.status.artifact.revision`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
// +kubebuilder:printcolumn:name="Unavailable",type=string,JSONPath=`.status.conditions[?(@.type=="Unavailable")].reason`
// +kubebuilder:printcolumn:name="URI",type=string,priority=1,JSONPath=`.status.artifact.uri`
// +kubebuilder:printcolumn:name="Message",type=string,priority=1,JSONPath=`.status.conditions[?(@.type=="Ready")].message`
type EtcdSnapshot struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// Spec defines which cluster to save, and where.
	Spec EtcdSnapshotSpec `json:"spec"`
	// Status is the progress and the result of the snapshot.
	// +optional
	Status EtcdSnapshotStatus `json:"status,omitzero"`
}

// EtcdSnapshotList is a list of EtcdSnapshots.
//
// +kubebuilder:object:root=true
type EtcdSnapshotList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []EtcdSnapshot `json:"items"`
}

// EtcdSnapshotSpec defines which cluster to save, and where. Only deletionPolicy and resources can be changed
// later, and how the destination is reached, such as the names of its Secrets.
//
// +kubebuilder:validation:XValidation:rule="self.clusterRef == oldSelf.clusterRef && self.compression == oldSelf.compression && self.activeDeadlineSeconds == oldSelf.activeDeadlineSeconds",message="a snapshot is taken once: only deletionPolicy and resources can be changed, and how its destination is reached; create another EtcdSnapshot instead"
type EtcdSnapshotSpec struct {
	// ClusterRef names the EtcdCluster to save, in the same namespace.
	//
	// +kubebuilder:validation:XValidation:rule="has(self.name) && self.name.size() > 0",message="clusterRef.name must name an EtcdCluster"
	ClusterRef corev1.LocalObjectReference `json:"clusterRef"`

	// Destination is where the snapshot is stored, as <prefix>/<name>.db; a compressed snapshot also ends in .zst. An
	// existing object that does not belong to this EtcdSnapshot is never overwritten.
	//
	// +kubebuilder:validation:XValidation:rule="has(self.s3) == has(oldSelf.s3) && (!has(self.s3) || self.s3.endpoint == oldSelf.s3.endpoint && self.s3.bucket == oldSelf.s3.bucket && has(self.s3.key) == has(oldSelf.s3.key) && (!has(self.s3.key) || self.s3.key == oldSelf.s3.key))",message="a snapshot is taken once: its location and encryption are immutable, and only its access settings can be changed; create another EtcdSnapshot instead"
	// +kubebuilder:validation:XValidation:rule="has(self.azure) == has(oldSelf.azure) && (!has(self.azure) || self.azure.endpoint == oldSelf.azure.endpoint && self.azure.container == oldSelf.azure.container && has(self.azure.key) == has(oldSelf.azure.key) && (!has(self.azure.key) || self.azure.key == oldSelf.azure.key))",message="a snapshot is taken once: its location and encryption are immutable, and only its access settings can be changed; create another EtcdSnapshot instead"
	// +kubebuilder:validation:XValidation:rule="has(self.gcs) == has(oldSelf.gcs) && (!has(self.gcs) || has(self.gcs.endpoint) == has(oldSelf.gcs.endpoint) && (!has(self.gcs.endpoint) || self.gcs.endpoint == oldSelf.gcs.endpoint) && self.gcs.bucket == oldSelf.gcs.bucket && has(self.gcs.key) == has(oldSelf.gcs.key) && (!has(self.gcs.key) || self.gcs.key == oldSelf.gcs.key))",message="a snapshot is taken once: its location and encryption are immutable, and only its access settings can be changed; create another EtcdSnapshot instead"
	// +kubebuilder:validation:XValidation:rule="has(self.pvc) == has(oldSelf.pvc) && (!has(self.pvc) || self.pvc == oldSelf.pvc) && has(self.encryptionSecretRef) == has(oldSelf.encryptionSecretRef)",message="a snapshot is taken once: its location and encryption are immutable, and only its access settings can be changed; create another EtcdSnapshot instead"
	Destination SnapshotLocation `json:"destination"`

	// Compression of the stored snapshot: None or Zstd.
	//
	// +kubebuilder:default=None
	// +optional
	Compression SnapshotCompression `json:"compression,omitempty"`

	// DeletionPolicy defines whether the stored snapshot is deleted together with the EtcdSnapshot: Retain keeps it,
	// Delete deletes it.
	//
	// +kubebuilder:default=Retain
	// +optional
	DeletionPolicy SnapshotDeletionPolicy `json:"deletionPolicy,omitempty"`

	// ActiveDeadlineSeconds is how long the operator tries to take the snapshot, counted from status.acceptedAt.
	//
	// +kubebuilder:default=3600
	// +kubebuilder:validation:Minimum=30
	// +optional
	ActiveDeadlineSeconds *int64 `json:"activeDeadlineSeconds,omitempty"`

	// Resources are the requests and limits of the Pods that save, verify and delete the snapshot. Default: small requests,
	// and limits that fit the work if the members of the cluster have limits.
	//
	// +optional
	Resources corev1.ResourceRequirements `json:"resources,omitzero"`
}

// SnapshotCompression is the compression of a stored snapshot.
//
// +kubebuilder:validation:Enum=None;Zstd
type SnapshotCompression string

// Compressions of a stored snapshot.
const (
	CompressionNone SnapshotCompression = "None"
	CompressionZstd SnapshotCompression = "Zstd"
)

// SnapshotDeletionPolicy defines whether a stored snapshot is deleted together with its EtcdSnapshot.
//
// +kubebuilder:validation:Enum=Retain;Delete
type SnapshotDeletionPolicy string

// Deletion policies of a snapshot.
const (
	SnapshotRetain SnapshotDeletionPolicy = "Retain"
	SnapshotDelete SnapshotDeletionPolicy = "Delete"
)

// SnapshotPhase is the phase of a snapshot.
//
// +kubebuilder:validation:Enum=Pending;Started;Complete;Failed
type SnapshotPhase string

// Phases of a snapshot. Complete and Failed are final.
const (
	SnapshotPending  SnapshotPhase = "Pending"
	SnapshotStarted  SnapshotPhase = "Started"
	SnapshotComplete SnapshotPhase = "Complete"
	SnapshotFailed   SnapshotPhase = "Failed"
)

// EtcdSnapshotStatus is the progress and the result of a snapshot.
type EtcdSnapshotStatus struct {
	// ObservedGeneration is the generation of the spec that this status describes.
	// +optional
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`

	// Phase is Pending, Started, Complete or Failed. Complete and Failed are final.
	// +optional
	Phase SnapshotPhase `json:"phase,omitempty"`

	// AcceptedAt is when the operator first saw the EtcdSnapshot, by the operator's own clock. activeDeadlineSeconds counts from it. It
	// moves forward by the time spent waiting for the operator's limit on concurrent snapshots.
	// +optional
	AcceptedAt *metav1.Time `json:"acceptedAt,omitempty"`

	// ClusterUID is the UID of the EtcdCluster to save. A later EtcdCluster of the same name is not saved.
	// Internal: the operator's record, not an API.
	// +optional
	ClusterUID types.UID `json:"clusterUID,omitempty"`

	// ServiceAccountName is that of the EtcdCluster. It is used to verify or delete the snapshot once the cluster is gone.
	// +optional
	ServiceAccountName string `json:"serviceAccountName,omitempty"`

	// StartedAt is when the first attempt began.
	// +optional
	StartedAt *metav1.Time `json:"startedAt,omitempty"`
	// CompletedAt is when the phase became Complete or Failed.
	// +optional
	CompletedAt *metav1.Time `json:"completedAt,omitempty"`

	// Attempts is the number of attempts that were started.
	// +optional
	Attempts int32 `json:"attempts,omitempty"`

	// LastAttemptEndedAt is when the last attempt failed. The wait before the next one gets longer each time.
	// Internal: the operator's record, not an API.
	// +optional
	LastAttemptEndedAt *metav1.Time `json:"lastAttemptEndedAt,omitempty"`

	// HeldUp is true while a snapshot Job is blocked on a node, a disk or a quota. Meanwhile, it does not count towards the operator's
	// limit on concurrent snapshots.
	// +optional
	HeldUp bool `json:"heldUp,omitempty"`

	// LastProblem is why a snapshot Job last waited or failed. It is unset while the first attempt works, and after a
	// success.
	// +optional
	LastProblem *SnapshotProblem `json:"lastProblem,omitempty"`

	// Progress of the running attempt.
	// +optional
	Progress *SnapshotProgress `json:"progress,omitempty"`

	// Artifact describes the stored snapshot. It is set once the snapshot is Complete.
	// +optional
	Artifact *SnapshotArtifact `json:"artifact,omitempty"`

	// PrefixKeys are the age public keys that the snapshots under the same prefix were encrypted for when this one was saved.
	// Internal: the operator's record, not an API.
	//
	// +listType=atomic
	// +optional
	PrefixKeys []string `json:"prefixKeys,omitempty"`

	// Verification is the last verification of the snapshot. The condition Verified has the authoritative result.
	// +optional
	Verification *SnapshotVerification `json:"verification,omitempty"`

	// Conditions describe the state of the snapshot. Ready (True once Complete), Reconciling and Stalled follow kstatus.
	//
	//   - Complete, Failed: the snapshot has ended.
	//   - Queued: an attempt to save waits for a concurrency slot.
	//   - Drilling: a verification is running, or waits to begin.
	//   - Unavailable: the store no longer has the snapshot, or does not give it back.
	//   - Verified: the result of verifications. True if the restored data matched, False if it did not. A later
	//     verification that cannot be completed does not change it.
	//
	// +listType=map
	// +listMapKey=type
	// +optional
	Conditions []metav1.Condition `json:"conditions,omitempty"`
}

// SnapshotProblem is why a snapshot Job waited or failed.
type SnapshotProblem struct {
	// Job is the name of the Job.
	Job string `json:"job"`
	// Message describes the problem.
	Message string `json:"message"`
}

// SnapshotProgress is the progress of an attempt.
type SnapshotProgress struct {
	// Step is Connecting, Streaming or Verifying.
	Step string `json:"step"`
	// Member is the etcd member that the snapshot is taken from.
	// +optional
	Member string `json:"member,omitempty"`
	// Bytes that were processed in this step.
	Bytes int64 `json:"bytes"`
	// TotalBytes to process in this step, or 0 if unknown.
	// +optional
	TotalBytes int64 `json:"totalBytes,omitempty"`
}

// SnapshotArtifact describes a stored snapshot.
type SnapshotArtifact struct {
	// URI is s3://<bucket>/<key>, az://<container>/<key>, gs://<bucket>/<key> or pvc://<pvc>/<path>.
	URI string `json:"uri"`
	// SizeBytes is the size of etcd's snapshot before compression, including the SHA-256 checksum at its end.
	SizeBytes int64 `json:"sizeBytes"`
	// StoredBytes is the size of the stored object.
	// +optional
	StoredBytes int64 `json:"storedBytes,omitempty"`
	// Checksum of the stored object: "sha256:" and the hexadecimal digest.
	Checksum string `json:"checksum"`
	// EncryptedFor is the age public key that the stored object is encrypted for. It is empty without encryption.
	// +optional
	EncryptedFor string `json:"encryptedFor,omitempty"`
	// EtcdVersion is the version of the member that the snapshot was taken from.
	// +optional
	EtcdVersion string `json:"etcdVersion,omitempty"`
	// Revision of etcd that the snapshot contains.
	// +optional
	Revision int64 `json:"revision,omitempty"`
	// CompactRevision is the revision of the last compaction that the snapshot contains.
	// +optional
	CompactRevision int64 `json:"compactRevision,omitempty"`
	// TotalKeys is the number of keys at this revision, as counted by the member. It is unset if the member had already
	// compacted the revision.
	// +optional
	TotalKeys *int64 `json:"totalKeys,omitempty"`
	// HashKV is etcd's hash of the data at this revision, in hexadecimal. It is empty if a compaction was running.
	// +optional
	HashKV string `json:"hashKV,omitempty"`
	// ClusterID is etcd's cluster ID in hexadecimal.
	// +optional
	ClusterID string `json:"clusterID,omitempty"`
	// Member is the name of the member that the snapshot was taken from.
	// +optional
	Member string `json:"member,omitempty"`
	// Duration of the successful attempt, including reading the snapshot back.
	// +optional
	Duration *metav1.Duration `json:"duration,omitempty"`
}

// SnapshotVerification is one verification of a snapshot: it is restored into a temporary member, whose data is
// compared with the recorded revision, number of keys and hash.
type SnapshotVerification struct {
	// Request is the value of the annotation that requested the verification.
	// +optional
	Request string `json:"request,omitempty"`
	// StartedAt is when the verification began.
	// +optional
	StartedAt *metav1.Time `json:"startedAt,omitempty"`
	// CompletedAt is when the verification ended.
	// +optional
	CompletedAt *metav1.Time `json:"completedAt,omitempty"`
	// Outcome is Verified (the data matches), Failed (the data does not match) or Inconclusive (the verification could not be
	// completed).
	// +optional
	Outcome VerificationOutcome `json:"outcome,omitempty"`
	// Message describes the result.
	// +optional
	Message string `json:"message,omitempty"`
	// Proof says whether replaying the archive of a continuous backup on an earlier snapshot reproduces this one. It does not change the
	// outcome.
	// +optional
	Proof *ArchiveProof `json:"proof,omitempty"`
}

// VerificationOutcome is the result of a verification.
//
// +kubebuilder:validation:Enum=Verified;Failed;Inconclusive
type VerificationOutcome string

// Results of a verification.
const (
	VerificationVerified     VerificationOutcome = "Verified"
	VerificationFailed       VerificationOutcome = "Failed"
	VerificationInconclusive VerificationOutcome = "Inconclusive"
)
