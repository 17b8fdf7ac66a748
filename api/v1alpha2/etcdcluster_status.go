package v1alpha2

import (
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// EtcdClusterStatus is the state of a cluster as the operator last saw it, and the facts that the operator has recorded
// about it.
type EtcdClusterStatus struct {
	// ObservedGeneration is the generation of the spec that this status describes. -1 means that the operator has not seen
	// the cluster yet.
	// +optional
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`

	// Conditions describe the state of the cluster. Ready, Reconciling and Stalled follow kstatus. Available is True while
	// the cluster serves, Progressing while it changes, and Degraded while it tolerates fewer failures than it should.
	// Features and warnings add further types, such as TLSReady and AtRisk. Many of them are present only while they apply.
	//
	// +listType=map
	// +listMapKey=type
	// +optional
	Conditions []metav1.Condition `json:"conditions,omitempty"`

	// ReadyMembers is the number of voters whose Pod is ready.
	// +optional
	ReadyMembers int32 `json:"readyMembers"`

	// UpdatedMembers is the number of members that have the desired configuration. A member without a Pod, as in a paused
	// cluster, counts if it will start with it.
	// +optional
	UpdatedMembers int32 `json:"updatedMembers"`

	// BrokenMembers is the number of members whose data cannot be used.
	// +optional
	BrokenMembers int32 `json:"brokenMembers"`

	// LastReplicas is the last value of spec.replicas above 0. If a pause would lose data, the cluster keeps running at
	// this size.
	// Internal: the operator's record, not an API.
	// +optional
	LastReplicas int32 `json:"lastReplicas,omitempty"`

	// Selector matches exactly the Pods of the members. The scale subresource uses it.
	// +optional
	Selector string `json:"selector,omitempty"`

	// ClusterID is etcd's cluster ID in hexadecimal. It is recorded when the cluster has bootstrapped. Only a recovery changes it.
	// +optional
	ClusterID string `json:"clusterID,omitempty"`

	// ClusterToken is etcd's initial cluster token: <namespace>-<cluster>-<uid>, and after a recovery also a number. Only a
	// recovery changes it.
	// +optional
	ClusterToken string `json:"clusterToken,omitempty"`

	// InitialMembers are the names of the members that bootstrap the cluster. They are recorded before the first of them is
	// created. Only a recovery changes them.
	// Internal: the operator's record, not an API.
	// +optional
	InitialMembers []string `json:"initialMembers,omitempty"`

	// SpreadWithNodeAffinity is true if a node affinity alone does not disable the default spreading of members. It is set when the cluster
	// is created. A stored cluster may lack it.
	// +optional
	SpreadWithNodeAffinity bool `json:"spreadWithNodeAffinity,omitempty"`

	// DefaultNetworkPolicy is true if the cluster admits only its own namespace whenever clients need neither a certificate nor a password.
	// It is set at the bootstrap. Clusters that were taken over or have joined start without it, and a stored one may.
	// +optional
	DefaultNetworkPolicy bool `json:"defaultNetworkPolicy,omitempty"`

	// PeerTLSByDefault is true if members use mutual TLS with each other even without spec.tls.peer, unless spec.tls.plaintextPeers is
	// set. It is set when a new cluster bootstraps. Clusters that join or inherit members do not get it.
	// Internal: the operator's record, not an API.
	// +optional
	PeerTLSByDefault bool `json:"peerTLSByDefault,omitempty"`

	// LastOrdinal is the highest member number that was assigned. Numbers are never reused.
	// Internal: the operator's record, not an API.
	// +optional
	LastOrdinal int64 `json:"lastOrdinal,omitempty"`

	// AuthEnabled is true if etcd's authentication is on.
	// +optional
	AuthEnabled bool `json:"authEnabled,omitempty"`

	// Auth is what the operator has recorded about authentication.
	// +optional
	Auth *AuthStatus `json:"auth,omitempty"`

	// AuthHistory keeps removed users and roles from coming back with a restore.
	// Internal: the operator's record, not an API.
	// +optional
	AuthHistory *AuthHistory `json:"authHistory,omitempty"`

	// TLS is the state of the certificates, and the progress of their changes.
	// +optional
	TLS *TLSStatus `json:"tls,omitempty"`

	// WantedVersion is spec.version. If the spec has no version, it is the last one that a member has run, or the one that the
	// operator chose. A scheduled patch overrides it.
	//
	// +kubebuilder:validation:MaxLength=32
	// +optional
	WantedVersion string `json:"wantedVersion,omitempty"`

	// Version is the lowest version of etcd among the running members.
	//
	// +kubebuilder:validation:MaxLength=32
	// +optional
	Version string `json:"version,omitempty"`

	// ClusterVersion is the minor version that the members have last agreed on, for example 3.6. It is recorded because an
	// older etcd does not start on their data, which matters even when no member responds any more.
	//
	// +kubebuilder:validation:MaxLength=32
	// +optional
	ClusterVersion string `json:"clusterVersion,omitempty"`

	// OldestClusterVersion is the lowest clusterVersion that the operator has seen. The members' WALs may still have entries
	// of that version, which some newer versions of etcd cannot read.
	//
	// +kubebuilder:validation:MaxLength=32
	// +optional
	OldestClusterVersion string `json:"oldestClusterVersion,omitempty"`

	// Leader is the name of the leader.
	// +optional
	Leader string `json:"leader,omitempty"`

	// DBSize is the size of the largest database of a member, on disk. It is updated when it has changed noticeably.
	// +optional
	DBSize *resource.Quantity `json:"dbSize,omitempty"`

	// VolumeSize is the capacity of the largest volume of a member. It is unset while there is no volume.
	// +optional
	VolumeSize *resource.Quantity `json:"volumeSize,omitempty"`

	// GrownVolumeSize is the size to which volumes have grown automatically. New volumes get at least this size.
	// +optional
	GrownVolumeSize *resource.Quantity `json:"grownVolumeSize,omitempty"`

	// Members describes each member, from the information of both etcd and Kubernetes.
	//
	// +listType=map
	// +listMapKey=name
	// +optional
	Members []MemberSummary `json:"members,omitempty"`
	// Spare is the learner of memberReplacement.spare. Its unhealthySince is also set while it lags.
	// +optional
	Spare *MemberSummary `json:"spare,omitempty"`

	// Replacements are the replacements of members that began within the last hour. Each is recorded before its first
	// step.
	//
	// +optional
	Replacements []ReplacementRecord `json:"replacements,omitempty"`

	// History has the last 20 outages, replacements, rollouts and restores, the oldest first.
	// +listType=atomic
	// +optional
	History []HistoryEntry `json:"history,omitempty"`

	// Remedies has the last remediation of each kind, and whether it helped.
	// +optional
	Remedies []RemedyRecord `json:"remedies,omitempty"`

	// ContainerRestart is set while the operator restarts the container of a member, until the member is ready again.
	// Internal: the operator's record, not an API.
	// +optional
	ContainerRestart *ContainerRestart `json:"containerRestart,omitempty"`

	// LastHandover is the last attempt to transfer leadership away from a slow member.
	// Internal: the operator's record, not an API.
	// +optional
	LastHandover *Handover `json:"lastHandover,omitempty"`

	// Consistency is the result of the last comparison of the members' data.
	// +optional
	Consistency *ConsistencyCheck `json:"consistency,omitempty"`

	// CopiedFrom maps the ID of a member to the IDs of those whose database it may have copied. When the members' data is compared, a copy
	// and its source count as one vote, until consistency.verdict is Agreed.
	// +optional
	CopiedFrom map[string][]string `json:"copiedFrom,omitempty"`

	// CorruptSince is when the operator first saw etcd's alarm CORRUPT. It is unset while the alarm is not raised. Only a
	// later comparison of the data clears the alarm.
	// Internal: the operator's record, not an API.
	// +optional
	CorruptSince *metav1.Time `json:"corruptSince,omitempty"`

	// Compaction is the last compaction that the operator has planned or done to free space in the database. It is unset
	// while the database is well below its quota.
	// Internal: the operator's record, not an API.
	// +optional
	Compaction *HistoryCompaction `json:"compaction,omitempty"`

	// Template is the last known good configuration: all members were healthy with it. Members that are added or repaired use it
	// while the spec cannot be applied.
	// +optional
	Template *MemberTemplate `json:"template,omitempty"`

	// Image is the last known good etcd image. It is set once the value etcdImages of the operator's chart has listed the version.
	// +optional
	Image string `json:"image,omitempty"`

	// Rollout is the progress of rolling out the spec to the members.
	// +optional
	Rollout *RolloutStatus `json:"rollout,omitempty"`

	// Requests keeps the annotations restartedAt, skip-patches and allow-downgrade in force if they are removed.
	// Internal: the operator's record, not an API.
	// +optional
	Requests *RecordedRequests `json:"requests,omitempty"`

	// Patches is the state of updateStrategy.patches.
	// +optional
	Patches *PatchStatus `json:"patches,omitempty"`

	// Autoscaling is the state of spec.verticalAutoscaling.
	// +optional
	Autoscaling *AutoscalingStatus `json:"autoscaling,omitempty"`

	// HeldUp is true while a change is blocked on a node, a disk, a quota or manual action. Meanwhile, it does not count towards the
	// operator's limits on concurrent rollouts and replacements.
	// +optional
	HeldUp bool `json:"heldUp,omitempty"`

	// Risks are the checks of "kubectl etcd doctor" that cause the condition AtRisk.
	//
	// +listType=atomic
	// +optional
	Risks []string `json:"risks,omitempty"`

	// LastSnapshot is the newest complete EtcdSnapshot of the cluster.
	// +optional
	LastSnapshot *LastSnapshot `json:"lastSnapshot,omitempty"`

	// Backup has the newest point that can be restored. Its age is the cluster's RPO.
	// +optional
	Backup *BackupStatus `json:"backup,omitempty"`

	// ProtectedObjects lists the Secrets and PVCs that spec.deletionProtection covers by name, such as secrets/s3.
	// +listType=atomic
	// +optional
	ProtectedObjects []string `json:"protectedObjects,omitempty"`

	// QuorumLoss is present while the cluster has lost its quorum. It names the remaining members, and the data that a recovery can save.
	// +optional
	QuorumLoss *QuorumLossStatus `json:"quorumLoss,omitempty"`

	// Recovery is the progress of the last recovery.
	// +optional
	Recovery *RecoveryStatus `json:"recovery,omitempty"`

	// RestoredFrom is the point of an archive, or the snapshot, from which the current cluster ID began.
	// +optional
	RestoredFrom *ArchivePoint `json:"restoredFrom,omitempty"`

	// Ancestors are the points of earlier timelines from which the one in restoredFrom was restored, directly or indirectly, newest first.
	// Internal: the operator's record, not an API.
	//
	// +listType=atomic
	// +optional
	Ancestors []ArchivePoint `json:"ancestors,omitempty"`

	// Standby says how far a standby has followed its archive.
	// +optional
	Standby *StandbyStatus `json:"standby,omitempty"`

	// Promotion is set once a standby is promoted.
	// +optional
	Promotion *PromotionStatus `json:"promotion,omitempty"`

	// FirstDataChosen is true if a user has chosen the initial data of the cluster.
	// Internal: the operator's record, not an API.
	// +optional
	FirstDataChosen bool `json:"firstDataChosen,omitempty"`

	// FirstData is the choice in the annotation start-with, as it was when the cluster began to bootstrap.
	// +optional
	FirstData *FirstData `json:"firstData,omitempty"`

	// RestoredVolumes is set if the cluster has bootstrapped from the volumes of a previous cluster with its name.
	// Internal: the operator's record, not an API.
	// +optional
	RestoredVolumes *RestoredVolumesStatus `json:"restoredVolumes,omitempty"`

	// HighestRevision is an upper bound of the cluster's revisions so far, in steps of a million, or 1 before the first key.
	// After a recovery, all revisions are above it, so that clients never mistake old data for new.
	// Internal: the operator's record, not an API.
	// +optional
	HighestRevision int64 `json:"highestRevision,omitempty"`

	// TakeOver is the progress of adopting a cluster that version 0.5 of the operator created, and what its members ran
	// with. It is unset for all other clusters.
	// +optional
	TakeOver *TakeOverStatus `json:"takeOver,omitempty"`

	// Join is the progress of spec.join.
	// +optional
	Join *JoinStatus `json:"join,omitempty"`

	// ExternalEndpoints are the addresses and ports at which clients outside Kubernetes reach the cluster, as in
	// spec.clientService.
	//
	// +listType=atomic
	// +optional
	ExternalEndpoints []string `json:"externalEndpoints,omitempty"`

	// Observed is a copy of the part of the spec that the operator is working towards, with defaults filled in. All members
	// are ready when readyMembers equals observed.replicas.
	//
	// +kubebuilder:validation:Schemaless
	// +kubebuilder:pruning:PreserveUnknownFields
	// +optional
	Observed *ObservedClusterSpec `json:"observed,omitempty"`

	// LastProgressTime is when the operator last took a step, or had nothing left to do. progressDeadlineSeconds counts
	// from it.
	// Internal: the operator's record, not an API.
	// +optional
	LastProgressTime *metav1.Time `json:"lastProgressTime,omitempty"`

	// Shard is the operator installation that manages the cluster. It is absent for the default installation.
	// +optional
	Shard *ShardStatus `json:"shard,omitempty"`
}

// HistoryCompaction is a compaction by the operator.
type HistoryCompaction struct {
	// Revision is the newest revision when the compaction was planned. The compaction removes keys that were deleted before
	// then from the database.
	Revision int64 `json:"revision"`
	// Time is when the compaction was planned or done.
	Time metav1.Time `json:"time"`
	// BytesInUse is how much of the database was in use at that revision.
	// +optional
	BytesInUse int64 `json:"bytesInUse,omitempty"`
	// Done is true once the compaction is complete.
	// +optional
	Done bool `json:"done,omitempty"`
}

// ObservedClusterSpec is the part of a cluster's spec that the operator is working towards, with the defaults of fields
// that are not set. Version 0.5 of the operator creates members from it, so it has every field that version 0.5 reads.
type ObservedClusterSpec struct {
	// Replicas is the number of members. 0 means that the cluster is paused.
	Replicas int32 `json:"replicas"`
	// Version of etcd.
	Version string `json:"version"`
	// Storage of each member.
	Storage StorageSpec `json:"storage"`
	// Resources of the etcd container.
	// +optional
	Resources corev1.ResourceRequirements `json:"resources,omitzero"`
	// Affinity of the members' Pods.
	// +optional
	Affinity *corev1.Affinity `json:"affinity,omitempty"`
	// TopologySpreadConstraints of the members' Pods.
	// +optional
	TopologySpreadConstraints []corev1.TopologySpreadConstraint `json:"topologySpreadConstraints,omitempty"`
	// AdditionalMetadata is added to the objects of the cluster.
	// +optional
	AdditionalMetadata *AdditionalMetadata `json:"additionalMetadata,omitempty"`
	// Options are settings of etcd itself.
	// +optional
	Options *EtcdOptions `json:"options,omitempty"`
	// ImagePullSecrets of the members' Pods.
	// +optional
	ImagePullSecrets []corev1.LocalObjectReference `json:"imagePullSecrets,omitempty"`
}

// TakeOverPhase is the progress of adopting a cluster.
//
// +kubebuilder:validation:Enum=Preparing;Settling;Complete
type TakeOverPhase string

const (
	// TakeOverPreparing means that the members get the records and labels of this operator.
	TakeOverPreparing TakeOverPhase = "Preparing"
	// TakeOverSettling means that all members have these records and labels, and that Services pick up the new labels of the Pods.
	TakeOverSettling TakeOverPhase = "Settling"
	// TakeOverComplete means that the operator manages the cluster like any other.
	TakeOverComplete TakeOverPhase = "Complete"
)

// TakeOverStatus is the progress of adopting a cluster that version 0.5 of the operator created.
type TakeOverStatus struct {
	// Phase is the progress. Until it is Complete, only the steps of the adoption change the cluster.
	Phase TakeOverPhase `json:"phase"`
	// Since is when the phase began.
	Since metav1.Time `json:"since"`
	// Options are settings that members ran with under version 0.5, but that spec.options does not set. Members keep them
	// until spec.options sets other values. Otherwise the quota, for example, could drop below the size of the database.
	// +optional
	Options *EtcdOptions `json:"options,omitempty"`
	// Customization is the custom image and flags that members ran with. They keep them without allowCustomization.
	// +optional
	Customization Customization `json:"customization,omitzero"`
}

// LastSnapshot is the newest complete snapshot of a cluster.
type LastSnapshot struct {
	// Name of the EtcdSnapshot.
	Name string `json:"name"`
	// CompletedAt is when the snapshot was complete.
	CompletedAt metav1.Time `json:"completedAt"`
	// Revision of etcd that the snapshot contains.
	Revision int64 `json:"revision,omitempty"`
	// SizeBytes is the size of the snapshot before compression.
	SizeBytes int64 `json:"sizeBytes"`
	// Verified is true once the snapshot was restored into a temporary member and had the expected data.
	// +optional
	Verified bool `json:"verified,omitempty"`
}

// BackupStatus says how much a restore would lose, and how much the schedules allow.
type BackupStatus struct {
	// RestorableUntil is the newest point of all snapshots and archives. It is unset if there is none, or while archivePeriodSeconds is set.
	// +optional
	RestorableUntil *metav1.Time `json:"restorableUntil,omitempty"`
	// ArchivePeriodSeconds is set while an archive keeps up with the cluster. It is about the age of the newest point that can be restored.
	// +optional
	ArchivePeriodSeconds int64 `json:"archivePeriodSeconds,omitempty"`
	// PromisedSeconds is the RPO of the strictest EtcdSnapshotSchedule, even a suspended one: how old the newest restorable point may get.
	// It stays after the last schedule is deleted.
	// +optional
	PromisedSeconds int64 `json:"promisedSeconds,omitempty"`
}

// ReplacementRecord is the replacement of one member.
type ReplacementRecord struct {
	// Member is the name of the replaced member.
	Member string `json:"member"`
	// Reason is the failure that led to it, or why the member moves.
	Reason string `json:"reason"`
	// Time is when the operator decided on the replacement.
	Time metav1.Time `json:"time"`
	// Node is where the member ran.
	// +optional
	Node string `json:"node,omitempty"`
	// LastOrdinal is status.lastOrdinal at that time: the new member gets the next one.
	// Internal: the operator's record, not an API.
	// +optional
	LastOrdinal int64 `json:"lastOrdinal,omitempty"`
	// GivenUp says why the operator aborted the member's move to another node. The member then stays where it is.
	// +optional
	GivenUp string `json:"givenUp,omitempty"`
}
