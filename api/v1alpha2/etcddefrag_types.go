package v1alpha2

import (
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// EtcdDefrag defragments the databases of a cluster once. This returns the space of deleted data to the volumes.
//
// The operator defragments one member at a time, the leader last, and only while all members are healthy and nothing
// else changes.
//
// +kubebuilder:object:root=true
// +kubebuilder:resource:shortName=etcdd,categories={etcd-operator}
// +kubebuilder:subresource:status
// +kubebuilder:printcolumn:name="Cluster",type=string,JSONPath=`.spec.clusterRef.name`
// +kubebuilder:printcolumn:name="Phase",type=string,JSONPath=`.status.phase`
// +kubebuilder:printcolumn:name="Defragmented",type=integer,JSONPath=`.status.defragmented`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
// +kubebuilder:printcolumn:name="Message",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].message`
type EtcdDefrag struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// Spec defines which members to defragment.
	Spec EtcdDefragSpec `json:"spec"`
	// Status is the progress, and how much space each member got back.
	// +optional
	Status EtcdDefragStatus `json:"status,omitzero"`
}

// EtcdDefragList is a list of EtcdDefrags.
//
// +kubebuilder:object:root=true
type EtcdDefragList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []EtcdDefrag `json:"items"`
}

// EtcdDefragSpec defines which members to defragment. Only ttlSecondsAfterFinished can be changed later.
//
// +kubebuilder:validation:XValidation:rule="self.clusterRef == oldSelf.clusterRef && has(self.rule) == has(oldSelf.rule) && (!has(self.rule) || self.rule == oldSelf.rule) && has(self.startingDeadlineSeconds) == has(oldSelf.startingDeadlineSeconds) && (!has(self.startingDeadlineSeconds) || self.startingDeadlineSeconds == oldSelf.startingDeadlineSeconds)",message="an EtcdDefrag runs once: only ttlSecondsAfterFinished can be changed; create another EtcdDefrag instead"
type EtcdDefragSpec struct {
	// ClusterRef names the EtcdCluster, in the same namespace.
	//
	// +kubebuilder:validation:XValidation:rule="has(self.name) && self.name.size() > 0",message="clusterRef.name must name an EtcdCluster"
	ClusterRef corev1.LocalObjectReference `json:"clusterRef"`

	// Rule selects the members. Unset selects those with more than 200 MiB of free space in their database.
	// +optional
	Rule *DefragRule `json:"rule,omitempty"`

	// Members limits the rule to the members with these names.
	//
	// +kubebuilder:validation:MaxItems=32
	// +kubebuilder:validation:items:MaxLength=253
	// +kubebuilder:validation:XValidation:rule="self == oldSelf",message="members cannot be changed"
	// +listType=set
	// +optional
	Members []string `json:"members,omitempty"`

	// StartingDeadlineSeconds is how long after its creation the EtcdDefrag may begin to defragment a member. Members that
	// have not started by then are skipped. Unset means no limit.
	//
	// +kubebuilder:validation:Minimum=1
	// +optional
	StartingDeadlineSeconds *int64 `json:"startingDeadlineSeconds,omitempty"`

	// TTLSecondsAfterFinished is how long the EtcdDefrag is kept after it has finished. Unset means forever.
	//
	// +kubebuilder:validation:Minimum=0
	// +optional
	TTLSecondsAfterFinished *int32 `json:"ttlSecondsAfterFinished,omitempty"`
}

// DefragRule selects the members whose databases are worth a defragmentation.
//
// +kubebuilder:validation:XValidation:rule="!(has(self.all) && self.all) || !(has(self.freeSpaceAbove) || has(self.freeShareAbove) || has(self.quotaUsageAbove) || has(self.minReclaim))",message="all selects every member: remove it, or the other fields"
// +kubebuilder:validation:XValidation:rule="!has(self.freeSpaceAbove) || isQuantity(string(self.freeSpaceAbove)) && quantity(string(self.freeSpaceAbove)).isGreaterThan(quantity('0'))",message="freeSpaceAbove must be greater than 0; units such as Mi and Gi have no B"
// +kubebuilder:validation:XValidation:rule="!has(self.minReclaim) || isQuantity(string(self.minReclaim)) && quantity(string(self.minReclaim)).isGreaterThan(quantity('0'))",message="minReclaim must be greater than 0; units such as Mi and Gi have no B"
// +kubebuilder:validation:XValidation:rule="!has(self.minReclaim) || has(self.quotaUsageAbove) || has(self.freeShareAbove)",message="minReclaim needs quotaUsageAbove or freeShareAbove"
type DefragRule struct {
	// All selects every member.
	// +optional
	All bool `json:"all,omitempty"`

	// FreeSpaceAbove selects members with more free space in their database than this. Default: 200Mi.
	// +optional
	FreeSpaceAbove *resource.Quantity `json:"freeSpaceAbove,omitempty"`

	// FreeShareAbove also selects members if a larger part of their database than this is free, for example "45%".
	//
	// +kubebuilder:validation:Pattern=`^[1-9][0-9]?%$`
	// +optional
	FreeShareAbove string `json:"freeShareAbove,omitempty"`

	// QuotaUsageAbove also selects members whose database uses more of its quota than this, for example "80%".
	//
	// +kubebuilder:validation:Pattern=`^[1-9][0-9]?%$`
	// +optional
	QuotaUsageAbove string `json:"quotaUsageAbove,omitempty"`

	// MinReclaim is the free space that a database needs at least before freeShareAbove or quotaUsageAbove selects its
	// member. Default: 32Mi.
	// +optional
	MinReclaim *resource.Quantity `json:"minReclaim,omitempty"`
}

// EtcdDefragPhase is the phase of an EtcdDefrag.
type EtcdDefragPhase string

// Phases of an EtcdDefrag.
const (
	// EtcdDefragPhasePending: it waits for its cluster, or for an earlier EtcdDefrag.
	EtcdDefragPhasePending EtcdDefragPhase = "Pending"
	// EtcdDefragPhaseRunning: status.members lists the selected members.
	EtcdDefragPhaseRunning EtcdDefragPhase = "Running"
	// EtcdDefragPhaseComplete: all selected members are defragmented.
	EtcdDefragPhaseComplete EtcdDefragPhase = "Complete"
	// EtcdDefragPhaseFailed: at least one member could not be defragmented.
	EtcdDefragPhaseFailed EtcdDefragPhase = "Failed"
)

// DefragOutcome is the result of an EtcdDefrag for one member.
type DefragOutcome string

// Outcomes for a member.
const (
	DefragOutcomePending      DefragOutcome = "Pending"
	DefragOutcomeSkipped      DefragOutcome = "Skipped"
	DefragOutcomeDefragmented DefragOutcome = "Defragmented"
	DefragOutcomeFailed       DefragOutcome = "Failed"
)

// EtcdDefragStatus is the progress of an EtcdDefrag, and how much space each member got back.
type EtcdDefragStatus struct {
	// ObservedGeneration is the generation of the spec that this status describes.
	// +optional
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`

	// Phase is Pending, Running, Complete or Failed. Complete and Failed are final.
	// +optional
	Phase EtcdDefragPhase `json:"phase,omitempty"`

	// StartedAt is when the members were selected.
	// +optional
	StartedAt *metav1.Time `json:"startedAt,omitempty"`
	// CompletedAt is when the phase became Complete or Failed.
	// +optional
	CompletedAt *metav1.Time `json:"completedAt,omitempty"`

	// Defragmented is the number of members that have been defragmented.
	// +optional
	Defragmented int32 `json:"defragmented,omitempty"`

	// Members lists all members, in the order in which they are defragmented.
	//
	// +listType=map
	// +listMapKey=name
	// +optional
	Members []MemberDefragStatus `json:"members,omitempty"`

	// Conditions are Ready (True once Complete), Reconciling and Stalled, which follow kstatus.
	//
	// +listType=map
	// +listMapKey=type
	// +optional
	Conditions []metav1.Condition `json:"conditions,omitempty"`
}

// MemberDefragStatus is the progress and the result of an EtcdDefrag for one member.
type MemberDefragStatus struct {
	// Name of the EtcdMember.
	Name string `json:"name"`
	// Role is the role that the member had when the members were selected: leader or follower.
	// +optional
	Role string `json:"role,omitempty"`
	// Outcome is Pending, Skipped, Defragmented or Failed.
	// +optional
	Outcome DefragOutcome `json:"outcome,omitempty"`
	// Reason explains the outcome in one word, if it is Skipped or Failed.
	// +optional
	Reason string `json:"reason,omitempty"`
	// Message explains the outcome in a sentence.
	// +optional
	Message string `json:"message,omitempty"`
	// DBSizeBefore is the size of the database before the defragmentation, in bytes.
	// +optional
	DBSizeBefore int64 `json:"dbSizeBefore,omitempty"`
	// DBSizeAfter is the size of the database after the defragmentation, in bytes.
	// +optional
	DBSizeAfter int64 `json:"dbSizeAfter,omitempty"`
	// ReclaimedBytes is the difference between dbSizeBefore and dbSizeAfter.
	// +optional
	ReclaimedBytes int64 `json:"reclaimedBytes,omitempty"`
	// FinishedAt is when the outcome was known.
	// +optional
	FinishedAt *metav1.Time `json:"finishedAt,omitempty"`
}
