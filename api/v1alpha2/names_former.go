package v1alpha2

// Go programs that were written for version 0.5 of the operator use the names in this file. New programs use the names on the right.

// Types.
//
// +kubebuilder:object:generate=false
type (
	AutoCompactionMode      = CompactionMode
	EtcdSnapshotStatusPhase = SnapshotPhase
	S3SnapshotLocation      = S3Location
	PVCSnapshotLocation     = PVCLocation
)

// Condition types.
const (
	MemberReady          = ConditionReady
	MemberJoined         = ConditionJoined
	MemberVersionDrifted = ConditionVersionDrifted
	SnapshotReady        = ConditionReady
)

// Values of fields.
const (
	AutoCompactionModePeriodic = CompactionPeriodic
	AutoCompactionModeRevision = CompactionRevision

	EtcdSnapshotStatusPhasePending  = SnapshotPending
	EtcdSnapshotStatusPhaseStarted  = SnapshotStarted
	EtcdSnapshotStatusPhaseComplete = SnapshotComplete
	EtcdSnapshotStatusPhaseFailed   = SnapshotFailed
)

// Messages with which the API server rejects spec.auth. The last two no longer appear in any error, because spec.auth can now be changed.
const (
	MsgAuthRequiresClientTLS      = "auth.enabled and auth.users need tls.client"
	MsgAuthRequiresCredentialsRef = "auth.enabled needs auth.rootCredentialsSecretRef" //nolint:gosec // a message
	MsgAuthAddRemove              = "auth cannot be added or removed"
	MsgAuthImmutable              = "auth cannot be changed"
)
