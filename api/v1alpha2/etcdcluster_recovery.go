package v1alpha2

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// RecoverySpec asks the operator, once, to form the cluster again from one copy of its data.
//
// All members stop first. The cluster keeps its name, its Services, its certificates and its users. It gets new members
// with new volumes, and a new cluster ID. The volumes of the previous members are set aside: unused, and deleted later.
//
// +kubebuilder:validation:XValidation:rule="[has(self.snapshotRef), has(self.source), has(self.volumes)].filter(x, x).size() <= 1",message="recovery needs at most one of snapshotRef, source and volumes"
// +kubebuilder:validation:XValidation:rule="!self.token.startsWith('restore-') || has(self.snapshotRef) || has(self.source) || has(self.volumes)",message="a token that begins with restore- needs the data to restore: snapshotRef, source or volumes"
type RecoverySpec struct {
	// Token permits one recovery of one cluster, so that an old manifest never starts another one.
	//
	// After a loss of quorum, it is status.quorumLoss.token. To replace the data of a cluster at any other time, it is
	// restore-<UID of the EtcdCluster>-<number>, with a higher number than the last token, such as the seconds since 1970.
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

	// Volumes are PersistentVolumeClaims of present or earlier members of this cluster. The one with the newest data is used. If
	// snapshotRef, source and volumes are unset, the operator uses the volumes of the current members, or else the last snapshot.
	//
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=16
	// +listType=set
	// +optional
	Volumes []string `json:"volumes,omitempty"`

	// NodesOff are nodes that you know to be switched off, although Kubernetes only sees that they do not respond. The
	// recovery does not wait for members on them to stop. Be sure: a member that still ran there would serve old data.
	//
	// +kubebuilder:validation:MaxItems=64
	// +listType=set
	// +optional
	NodesOff []string `json:"nodesOff,omitempty"`

	// Force recovers a cluster even if enough members could still come back. Data that only they have is then lost.
	// +optional
	Force bool `json:"force,omitempty"`
}

// QuorumLossStatus describes a loss of quorum: the remaining members, and the data that a recovery can save.
type QuorumLossStatus struct {
	// Token permits the recovery from this loss, as spec.recovery.token.
	Token string `json:"token"`
	// Since is when the operator noticed the loss. The cluster has acknowledged no writes since then.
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
	// Data is the copy that a recovery would use now. It is unset if there is no volume that could be read, and no snapshot.
	// +optional
	Data *RecoveryData `json:"data,omitempty"`
}

// RemainingState is the state of a voter after a loss of quorum.
//
// +kubebuilder:validation:Enum=Running;Startable;Lost
type RemainingState string

const (
	// MemberRunning: the member answers.
	MemberRunning RemainingState = "Running"
	// MemberStartable: the member has its data, and can serve again once its problem is repaired.
	MemberStartable RemainingState = "Startable"
	// MemberLost: the data of the member is gone.
	MemberLost RemainingState = "Lost"
)

// RemainingMember is a voter after a loss of quorum.
type RemainingMember struct {
	// Name of the member.
	Name string `json:"name"`
	// State is Running, Startable or Lost.
	State RemainingState `json:"state"`
	// Message describes the problem of the member.
	// +optional
	Message string `json:"message,omitempty"`
}

// RecoveryData is a copy of the data from which the cluster can form again.
type RecoveryData struct {
	// Name of the PersistentVolumeClaim, or the name or location of the snapshot.
	Name string `json:"name"`
	// Revision is the newest revision that the copy is known to contain.
	// +optional
	Revision int64 `json:"revision,omitempty"`
	// WrittenAt is when the copy was last written.
	// +optional
	WrittenAt *metav1.Time `json:"writtenAt,omitempty"`
	// Complete is true if the data certainly has every write that was acknowledged before the loss of quorum. Otherwise,
	// writes between writtenAt and the loss may be missing.
	// +optional
	Complete bool `json:"complete,omitempty"`
}

// RecoveryPhase is the progress of a recovery.
//
// +kubebuilder:validation:Enum=Checking;Stopping;Replacing;Forming;Growing;Complete;Failed
type RecoveryPhase string

const (
	// RecoveryChecking: the operator checks that the requested data can be read. The members keep running.
	RecoveryChecking RecoveryPhase = "Checking"
	// RecoveryStopping: all members stop. Then the operator chooses the newest data.
	RecoveryStopping RecoveryPhase = "Stopping"
	// RecoveryReplacing: the volumes of the previous members are set aside.
	RecoveryReplacing RecoveryPhase = "Replacing"
	// RecoveryForming: the cluster forms again, with one member that has the data.
	RecoveryForming RecoveryPhase = "Forming"
	// RecoveryGrowing: the cluster serves again, and gets its other members.
	RecoveryGrowing RecoveryPhase = "Growing"
	// RecoveryComplete: the cluster has all its members again.
	RecoveryComplete RecoveryPhase = "Complete"
	// RecoveryFailed: the requested data cannot be used. The members were not stopped.
	RecoveryFailed RecoveryPhase = "Failed"
)

// RecoveryStatus is the progress of the last recovery.
type RecoveryStatus struct {
	// Request is the part of the spec that the operator carries out. Later changes of the spec do not affect it.
	Request RecoverySpec `json:"request"`
	// Phase is the progress.
	Phase RecoveryPhase `json:"phase"`
	// StartedAt is when the operator accepted the request.
	StartedAt metav1.Time `json:"startedAt"`
	// ServingSince is when the cluster had formed again.
	// +optional
	ServingSince *metav1.Time `json:"servingSince,omitempty"`
	// Data is the copy that the operator has chosen.
	// +optional
	Data *RecoveryData `json:"data,omitempty"`
	// Restore is how the first member gets this data.
	// +optional
	Restore *MemberRestore `json:"restore,omitempty"`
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

// The annotation, the label value and the condition reasons that recoveries use.
const (
	// AnnotationRecovery on a Pod that reads a copy of the data is the token of the recovery that it was created for. It is
	// empty before a recovery.
	AnnotationRecovery = "etcd-operator.cozystack.io/recovery"
	// SetAsideRecovered is the value of LabelSetAside on the volumes of members that a recovery has replaced.
	SetAsideRecovered = "Recovered"

	// ReasonRecovering: the cluster forms again from one copy of its data.
	ReasonRecovering = "Recovering"
	// ReasonRecoveryFailed: the data that spec.recovery names cannot be used.
	ReasonRecoveryFailed = "RecoveryFailed"
	// ReasonNoUsableData: no volume of a member can be read, and there is no snapshot.
	ReasonNoUsableData = "NoUsableData"
	// ReasonSingleCopy: after a recovery, only one member has the data until another one has joined.
	ReasonSingleCopy = "SingleCopy"
)
