package v1alpha2

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// RecoverySpec is a one-time request to rebuild the cluster from one copy of its data.
//
// The operator prepares a new member with that data, and stops the current members last. The cluster keeps its name, Services,
// certificates and users, and gets new members and a new cluster ID. The previous data is set aside: unused, and deleted later.
// To cancel the request, remove it before the phase is Replacing.
//
// +kubebuilder:validation:XValidation:rule="[has(self.snapshotRef), has(self.source), has(self.volumes)].filter(x, x).size() <= 1",message="recovery needs at most one of snapshotRef, source and volumes"
// +kubebuilder:validation:XValidation:rule="!self.token.startsWith('restore-') || has(self.snapshotRef) || has(self.source) || has(self.volumes)",message="a token that begins with restore- needs the data to restore: snapshotRef, source or volumes"
// +kubebuilder:validation:XValidation:rule="!has(self.until) || has(self.source) && !has(self.source.pvc)",message="until needs the bucket with the archive in source"
type RecoverySpec struct {
	// Token permits one recovery of one cluster, so that an old manifest never starts another one.
	//
	// After quorum loss, it is status.quorumLoss.token. To replace the data of a cluster at any other time, it is restore-<uid>-<number>,
	// with the UID of the EtcdCluster and a higher number than in the last token, such as the seconds since 1970.
	//
	// +kubebuilder:validation:MaxLength=128
	// +kubebuilder:validation:XValidation:rule="self.matches('^(quorum|restore)-[0-9a-zA-Z-]+-[0-9]{1,18}$')",message="token must be status.quorumLoss.token, or restore-<UID of the EtcdCluster>-<number>"
	Token string `json:"token"`

	// SnapshotRef names the EtcdSnapshot with the data, in the same namespace.
	//
	// +kubebuilder:validation:XValidation:rule="has(self.name) && self.name.size() > 0",message="snapshotRef.name must name an EtcdSnapshot"
	// +optional
	SnapshotRef *corev1.LocalObjectReference `json:"snapshotRef,omitempty"`

	// Source is the exact location of a snapshot with the data.
	// +optional
	Source *SnapshotLocation `json:"source,omitempty"`

	// Until restores a point in time from a continuous backup. Source must be the schedule's destination. {} means the latest point.
	// +optional
	Until *ArchiveTarget `json:"until,omitempty"`

	// Volumes are PersistentVolumeClaims of current or earlier members of this cluster. The one with the newest data is used. If
	// snapshotRef, source and volumes are unset, the operator uses the data in status.quorumLoss, or newer data.
	// <pvc>/<directory> names data that was set aside on a volume that a later member uses.
	//
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=16
	// +listType=set
	// +optional
	Volumes []string `json:"volumes,omitempty"`

	// NodesOff are nodes that you know to be powered off, although Kubernetes only sees that they do not respond. The
	// recovery does not wait for members on them to stop. Be sure: a member that still ran there would serve old data.
	//
	// +kubebuilder:validation:MaxItems=64
	// +listType=set
	// +optional
	NodesOff []string `json:"nodesOff,omitempty"`

	// Force recovers a cluster even if enough members could still come back. Data that only they have is then lost.
	// It also stops the members early if no node has capacity for one more, and stops in-memory members whose data cannot be saved.
	// +optional
	Force bool `json:"force,omitempty"`

	// TimeoutSeconds is how long the request is valid until the members begin to stop. If unset, it is 1800, and 900 more for
	// each GiB of quota above 2 GiB.
	//
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=86400
	// +optional
	TimeoutSeconds *int32 `json:"timeoutSeconds,omitempty"`

	// Cancel cancels the recovery with this token, as removing spec.recovery does.
	// +optional
	Cancel bool `json:"cancel,omitempty"`
}

// QuorumLossStatus describes quorum loss: the remaining members, and the data that a recovery can save.
type QuorumLossStatus struct {
	// Token is the value for spec.recovery.token that permits a recovery from this quorum loss. It changes after use, and when a
	// recovery would lose more data than before.
	Token string `json:"token"`
	// Since is when the operator noticed the loss.
	Since metav1.Time `json:"since"`
	// Permanent is true if the data of a majority is gone, so that the cluster cannot come back by itself.
	// +optional
	Permanent bool `json:"permanent,omitempty"`
	// Members are the voters, and the state of each.
	//
	// +listType=map
	// +listMapKey=name
	// +optional
	Members []RemainingMember `json:"members,omitempty"`
	// Data is the copy that a recovery would use now. It is unset if no copy can be used.
	// +optional
	Data *RecoveryData `json:"data,omitempty"`
	// Others are the copies besides the one in data, including the newest snapshots. Those that cannot be used have the field problem.
	// +optional
	Others []RecoveryData `json:"others,omitempty"`
	// Preparation is the progress of restoring the data in advance. It is present after a permanent loss, until a recovery is requested.
	// +optional
	Preparation *RecoveryPreparation `json:"preparation,omitempty"`
}

// PreparationState is the progress of a preparation.
//
// +kubebuilder:validation:Enum=Waiting;Running;Complete;Failed
type PreparationState string

const (
	// PreparationWaiting: the operator does not restore the data now.
	PreparationWaiting PreparationState = "Waiting"
	// PreparationRunning: a new Pod restores the data.
	PreparationRunning PreparationState = "Running"
	// PreparationComplete: etcd has opened the restored data.
	PreparationComplete PreparationState = "Complete"
	// PreparationFailed: the operator tries again when a recovery is requested.
	PreparationFailed PreparationState = "Failed"
)

// RecoveryPreparation is the part of a recovery that needs no request: a Pod that serves no clients restores the data on a new volume.
// A recovery can be requested in every state.
type RecoveryPreparation struct {
	// State is Waiting, Running, Complete or Failed.
	State PreparationState `json:"state"`
	// Message describes the state.
	// +optional
	Message string `json:"message,omitempty"`
	// Successor is the first new member. It moves to status.recovery when a recovery is requested.
	// Internal: the operator's record, not an API.
	// +optional
	Successor *RecoverySuccessor `json:"successor,omitempty"`
	// ProvenSettings is true if that member uses the last known good configuration, status.template, instead of the spec.
	// +optional
	ProvenSettings bool `json:"provenSettings,omitempty"`
}

// RemainingState is the state of a voter after quorum loss.
//
// +kubebuilder:validation:Enum=Running;Startable;Lost
type RemainingState string

const (
	// MemberRunning: the member responds.
	MemberRunning RemainingState = "Running"
	// MemberStartable: the member has its data, and can serve again once its problem is repaired.
	MemberStartable RemainingState = "Startable"
	// MemberLost: the data of the member is gone.
	MemberLost RemainingState = "Lost"
)

// RemainingMember is a voter after quorum loss.
type RemainingMember struct {
	// Name of the member.
	Name string `json:"name"`
	// State is Running, Startable or Lost.
	State RemainingState `json:"state"`
	// Message describes the problem of the member.
	// +optional
	Message string `json:"message,omitempty"`
}

// RecoveryDataKind says where a copy of the data is.
type RecoveryDataKind string

const (
	// DataOnVolume: on the volume of a current or earlier member.
	DataOnVolume RecoveryDataKind = "Volume"
	// DataInSnapshot: in a snapshot.
	DataInSnapshot RecoveryDataKind = "Snapshot"
	// DataInArchive: in the archive of a continuous backup.
	DataInArchive RecoveryDataKind = "Archive"
	// DataInMember: in a running member that loses it when it stops, such as an in-memory member.
	DataInMember RecoveryDataKind = "Member"
)

// RecoveryData is a copy of the data from which the cluster can be re-bootstrapped.
type RecoveryData struct {
	// Name of the PersistentVolumeClaim or the member, or the name or location of the snapshot.
	Name string `json:"name"`
	// Kind is Volume, Snapshot, Archive or Member.
	// +optional
	Kind RecoveryDataKind `json:"kind,omitempty"`
	// ClusterID of the etcd cluster that wrote the copy.
	// +optional
	ClusterID string `json:"clusterID,omitempty"`
	// Revision is the newest revision that the copy is known to contain.
	// +optional
	Revision int64 `json:"revision,omitempty"`
	// WrittenAt is when the copy last had every acknowledged write. It is unset if that is unknown.
	// +optional
	WrittenAt *metav1.Time `json:"writtenAt,omitempty"`
	// Complete is true if the data certainly has every acknowledged write. Otherwise, writes since writtenAt may be missing.
	// +optional
	Complete bool `json:"complete,omitempty"`
	// Trust is what comparisons with other members have shown: Trusted, Disputed (no majority), or, for wrong data, GivenUp, Outvoted or
	// CopyOfWrong. It is unset if the data is unverified.
	// +optional
	Trust DataTrust `json:"trust,omitempty"`

	// Group names the members that had the same data as this copy. It is set only if the data is disputed or wrong.
	// +optional
	Group string `json:"group,omitempty"`

	// Problem says why the copy cannot be used.
	// +optional
	Problem string `json:"problem,omitempty"`
}

// RecoveryPhase is the progress of a recovery.
//
// +kubebuilder:validation:Enum=Checking;Stopping;Replacing;Forming;Growing;Complete;Failed
type RecoveryPhase string

const (
	// RecoveryChecking: the operator prepares the new member and its data. The members keep running.
	RecoveryChecking RecoveryPhase = "Checking"
	// RecoveryStopping: all members pause. They resume if the recovery fails or is canceled.
	RecoveryStopping RecoveryPhase = "Stopping"
	// RecoveryReplacing: the previous members never start again, and their volumes are set aside.
	RecoveryReplacing RecoveryPhase = "Replacing"
	// RecoveryForming: the cluster is re-bootstrapped from one member that has the data.
	RecoveryForming RecoveryPhase = "Forming"
	// RecoveryGrowing: the cluster serves again, and gets its other members.
	RecoveryGrowing RecoveryPhase = "Growing"
	// RecoveryComplete: the cluster has all its members again.
	RecoveryComplete RecoveryPhase = "Complete"
	// RecoveryFailed: the recovery has failed, has expired or was canceled. The cluster has its previous members and data.
	RecoveryFailed RecoveryPhase = "Failed"
)

// RecoveryStatus is the progress of the last recovery.
type RecoveryStatus struct {
	// Request is the copy of spec.recovery that the operator carries out.
	Request RecoverySpec `json:"request"`
	// Phase is the progress.
	Phase RecoveryPhase `json:"phase"`
	// Obstacle is NoEffect while the operator refuses the request, NoUsableData while it recommends another restore, and otherwise None.
	// +optional
	Obstacle RecoveryObstacle `json:"obstacle,omitempty"`
	// StartedAt is when the operator accepted the request.
	StartedAt metav1.Time `json:"startedAt"`
	// ExpiresAt is when the operator aborts the recovery, unless it has reached its next phase.
	// +optional
	ExpiresAt *metav1.Time `json:"expiresAt,omitempty"`
	// FollowsSpec is unused. A stored status may have it.
	// Internal: the operator's record, not an API.
	// +optional
	FollowsSpec bool `json:"followsSpec,omitempty"`
	// StoppedAt is when all previous members were gone. Every lost write lies between data.writtenAt and this time.
	// +optional
	StoppedAt *metav1.Time `json:"stoppedAt,omitempty"`
	// ServingSince is when the re-bootstrapped cluster began to serve.
	// +optional
	ServingSince *metav1.Time `json:"servingSince,omitempty"`
	// Data is the data source: first the copy that the user confirmed, and from the phase Replacing on, the copy that was used.
	// +optional
	Data *RecoveryData `json:"data,omitempty"`
	// Restore is how the first member gets this data.
	// Internal: the operator's record, not an API.
	// +optional
	Restore *MemberRestore `json:"restore,omitempty"`
	// Successor is the first new member.
	// Internal: the operator's record, not an API.
	// +optional
	Successor *RecoverySuccessor `json:"successor,omitempty"`
	// ProvenSettings is true while the first new member uses the last known good configuration, status.template, instead of the spec.
	// +optional
	ProvenSettings bool `json:"provenSettings,omitempty"`
	// Origin is the data source of an earlier recovery. The cluster keeps that data if this recovery fails.
	// +optional
	Origin *RecoveryData `json:"origin,omitempty"`
	// LeaderVolume is the PersistentVolumeClaim of the last leader, which has all of the previous data.
	// +optional
	LeaderVolume string `json:"leaderVolume,omitempty"`
	// ReusesVolumes is true if new members take over the volumes of the previous ones, because no others are available.
	// +optional
	ReusesVolumes bool `json:"reusesVolumes,omitempty"`
	// PreviousClusterID is etcd's cluster ID before the recovery.
	// +optional
	PreviousClusterID string `json:"previousClusterID,omitempty"`
	// LostSince is when the quorum was lost. It is unset if the cluster served until the recovery.
	// +optional
	LostSince *metav1.Time `json:"lostSince,omitempty"`
	// Message says why the recovery failed.
	// +optional
	Message string `json:"message,omitempty"`
}

// RecoverySuccessor is the member that the new cluster is bootstrapped from. Its Pod gets the data before its EtcdMember exists.
type RecoverySuccessor struct {
	// Ordinal is the number from which the member's name is derived.
	Ordinal int64 `json:"ordinal"`
	// Since is when the operator chose the member.
	Since metav1.Time `json:"since"`
	// Speculative is true if the member copies the data before the previous members stop. It is replaced if the copy fails or is outdated.
	// +optional
	Speculative bool `json:"speculative,omitempty"`
	// Beside names the PVC of a previous member on which this member gets a directory, next to the previous data. It is unset if the member
	// has its own PVC.
	// +optional
	Beside string `json:"beside,omitempty"`
	// Tried are volumes that had too little free space.
	// +optional
	Tried []string `json:"tried,omitempty"`
	// Grant permits the first start of etcd, in one Pod and on the volume with the restored data.
	// +optional
	Grant *StartGrant `json:"grant,omitempty"`
}

// The annotations, the label value, the condition and its reasons that recoveries use.
const (
	// AnnotationSuccessor on the Pod of the first new member describes that member and its data, as JSON.
	AnnotationSuccessor = "etcd-operator.cozystack.io/successor"
	// AnnotationSender on that Pod names the Pod that sends it the data of a volume, as JSON.
	AnnotationSender = "etcd-operator.cozystack.io/sender"
	// AnnotationSubdirectory on a volume is spec.subdirectory of its member.
	AnnotationSubdirectory = "etcd-operator.cozystack.io/subdirectory"
	// AnnotationUnusedData on a volume lists its data directories that no member uses, as JSON.
	AnnotationUnusedData = "etcd-operator.cozystack.io/unused-data"
	// AnnotationClusterToken on a volume that was set aside is the cluster token of its member. Each recovery changes that token.
	AnnotationClusterToken = "etcd-operator.cozystack.io/cluster-token" //nolint:gosec // the name of an annotation
	// AnnotationRecovery on an inspection Pod is the token of the recovery that it was created for. It is
	// empty before a recovery.
	AnnotationRecovery = "etcd-operator.cozystack.io/recovery"
	// SetAsideRecovered is the value of LabelSetAside on the volumes of members that a recovery has replaced.
	SetAsideRecovered = "Recovered"

	// ConditionRecovering is True from a request in spec.recovery until the cluster serves again, and says what the recovery does or
	// waits for. It is False while spec.recovery has a request that has failed or has no effect, and absent otherwise.
	ConditionRecovering = "Recovering"
)

// RecoveryObstacle is why a recovery needs manual action.
type RecoveryObstacle string

// The values of RecoveryObstacle.
const (
	RecoveryUnhindered  RecoveryObstacle = "None"
	RecoveryHasNoEffect RecoveryObstacle = "NoEffect"
	RecoveryLacksData   RecoveryObstacle = "NoUsableData"
)
