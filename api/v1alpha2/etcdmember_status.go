package v1alpha2

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// EtcdMemberStatus is the state of a member as the operator last saw it.
type EtcdMemberStatus struct {
	// ObservedGeneration is the generation of the spec that this status describes.
	// +optional
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`

	// Conditions are Ready, Joined, VersionDrifted and PodPending. VolumeExpanding and VolumeModifying are True while the volume
	// lacks the size or the VolumeAttributesClass of the spec.
	//
	// +listType=map
	// +listMapKey=type
	// +optional
	Conditions []metav1.Condition `json:"conditions,omitempty"`

	// MemberID is etcd's member ID in hexadecimal.
	// +optional
	MemberID string `json:"memberID,omitempty"`

	// IsVoter is true once the member votes, and the operator has recorded its member ID and its volume.
	// +optional
	IsVoter bool `json:"isVoter,omitempty"`

	// Incarnation binds the member ID to the volume that holds the member's Raft state. It is recorded once, before the member
	// can vote on writes of clients.
	// Internal: the operator's record, not an API.
	// +optional
	Incarnation *MemberIncarnation `json:"incarnation,omitempty"`

	// Grant is the single permission to start etcd on an empty volume. It is recorded as used before the Pod with this
	// permission can start.
	// Internal: the operator's record, not an API.
	// +optional
	Grant *StartGrant `json:"grant,omitempty"`

	// Failure is the reason why the member cannot serve. It is absent if there is no problem.
	// +optional
	Failure *MemberFailure `json:"failure,omitempty"`

	// Defragmentation is the last defragmentation of the member that an EtcdDefrag requested.
	// Internal: the operator's record, not an API.
	// +optional
	Defragmentation *MemberDefragmentation `json:"defragmentation,omitempty"`

	// PodName is the name of the member's Pod.
	// +optional
	PodName string `json:"podName,omitempty"`
	// PodUID is the UID of the member's Pod.
	// +optional
	PodUID string `json:"podUID,omitempty"`
	// NodeName is the node on which etcd has started in the member's last Pod. The next Pod prefers it.
	// +optional
	NodeName string `json:"nodeName,omitempty"`
	// PVCName is the name of the member's PersistentVolumeClaim.
	// +optional
	PVCName string `json:"pvcName,omitempty"`
	// VolumeUID is the UID of the PersistentVolumeClaim; with medium Memory, the UID of the Pod.
	// Internal: the operator's record, not an API.
	// +optional
	VolumeUID string `json:"volumeUID,omitempty"`

	// Version of etcd that the Pod runs.
	// +optional
	Version string `json:"version,omitempty"`

	// Replicas is 1 if the Pod exists.
	// +optional
	Replicas int32 `json:"replicas"`
	// Selector matches the Pod of the member.
	// +optional
	Selector string `json:"selector,omitempty"`
}

// MemberIncarnation binds a member ID to the volume that holds the member's Raft state.
type MemberIncarnation struct {
	// MemberID is etcd's member ID in hexadecimal.
	MemberID string `json:"memberID"`
	// VolumeUID is the UID of the PersistentVolumeClaim; with medium Memory, the UID of the Pod.
	VolumeUID string `json:"volumeUID"`
}

// GrantState is the state of a StartGrant.
type GrantState string

const (
	// GrantOpen: no Pod with the grant has been released to the scheduler.
	GrantOpen GrantState = "Open"
	// GrantUsed: the Pod with PodUID may have started etcd on the empty volume.
	GrantUsed GrantState = "Used"
)

// StartGrant is the single permission to start etcd on an empty volume.
//
// The Pod with the grant is created behind a scheduling gate. The operator then records the grant as used, and only
// then removes the gate. Therefore, no Pod has ever started with an open grant.
type StartGrant struct {
	// State is Open or Used.
	State GrantState `json:"state"`
	// PodUID is the UID of the Pod that the grant was used for.
	// +optional
	PodUID string `json:"podUID,omitempty"`
	// VolumeUID is the UID of the volume that the grant is for; with medium Memory, the UID of the Pod.
	// +optional
	VolumeUID string `json:"volumeUID,omitempty"`
}

// MemberFailure is the reason why a member cannot serve.
type MemberFailure struct {
	// Reason is the kind of failure in one word, for example DataLost.
	Reason string `json:"reason"`
	// Message describes the failure.
	// +optional
	Message string `json:"message,omitempty"`
	// Since is when this failure was first seen. Grace periods count from it.
	// +optional
	Since *metav1.Time `json:"since,omitempty"`
	// Times is how often in a row the etcd container has exited for this reason. It is 0 if the failure is not a container exit.
	// +optional
	Times int32 `json:"times,omitempty"`
	// Proven is true if etcd itself has found that its data cannot be used. The operator then does not wait for the failure to
	// repeat before it replaces the member.
	// Internal: the operator's record, not an API.
	// +optional
	Proven bool `json:"proven,omitempty"`
	// RestartCount of the etcd container when Times was last updated.
	// Internal: the operator's record, not an API.
	// +optional
	RestartCount int32 `json:"restartCount,omitempty"`
	// ExitCode of the etcd container, if it exited.
	// +optional
	ExitCode *int32 `json:"exitCode,omitempty"`
	// NodeOff is true if the member's data is only on nodes that were deleted or are shut down.
	// Internal: the operator's record, not an API.
	// +optional
	NodeOff bool `json:"nodeOff,omitempty"`
	// EmptyVolumeUID is the UID of the volume if the launcher found no data on it at all.
	// Internal: the operator's record, not an API.
	// +optional
	EmptyVolumeUID string `json:"emptyVolumeUID,omitempty"`
}
