package v1alpha2

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// EtcdDefragPolicy creates an EtcdDefrag whenever its rule selects members of a cluster: at any time, or only in
// scheduled time windows.
//
// +kubebuilder:object:root=true
// +kubebuilder:resource:shortName=etcddp,categories={etcd-operator},path=etcddefragpolicies
// +kubebuilder:subresource:status
// +kubebuilder:printcolumn:name="Cluster",type=string,JSONPath=`.spec.clusterRef.name`
// +kubebuilder:printcolumn:name="Schedule",type=string,JSONPath=`.spec.schedule`
// +kubebuilder:printcolumn:name="Suspend",type=boolean,JSONPath=`.spec.suspend`
// +kubebuilder:printcolumn:name="Last success",type=date,JSONPath=`.status.lastSuccessfulTime`
// +kubebuilder:printcolumn:name="Ready",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].reason`
// +kubebuilder:printcolumn:name="Message",type=string,priority=1,JSONPath=`.status.conditions[?(@.type=="Ready")].message`
// +kubebuilder:validation:XValidation:rule="self.metadata.name.size() <= 47 || oldSelf.hasValue()",optionalOldSelf=true,message="metadata.name must have at most 47 characters: EtcdDefrags are named <policy>-<time>"
type EtcdDefragPolicy struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// Spec defines which members of which cluster to defragment, and when.
	Spec EtcdDefragPolicySpec `json:"spec"`
	// Status is the state of the policy.
	// +optional
	Status EtcdDefragPolicyStatus `json:"status,omitzero"`
}

// EtcdDefragPolicyList is a list of EtcdDefragPolicies.
//
// +kubebuilder:object:root=true
type EtcdDefragPolicyList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []EtcdDefragPolicy `json:"items"`
}

// EtcdDefragPolicySpec defines which members of which cluster to defragment, and when.
//
// +kubebuilder:validation:XValidation:rule="has(dyn(self).schedule) || !has(self.rule) || !has(self.rule.all) || !self.rule.all",message="rule.all needs a schedule: otherwise members would be defragmented again and again"
// +kubebuilder:validation:XValidation:rule="has(dyn(self).schedule) || !has(self.timeZone) && !has(self.startingDeadlineSeconds)",message="timeZone and startingDeadlineSeconds need a schedule"
type EtcdDefragPolicySpec struct {
	// ClusterRef names the EtcdCluster, in the same namespace.
	//
	// +kubebuilder:validation:XValidation:rule="has(self.name) && self.name.size() > 0",message="clusterRef.name must name an EtcdCluster"
	ClusterRef corev1.LocalObjectReference `json:"clusterRef"`

	// The next field is untyped in the CRD (see crd-compat), so CEL rules need dyn to find it, and cannot read it. A pattern cannot have
	// an error message, so the second half of the pattern serves as one.

	// Schedule is when members may be defragmented, for example "0 2 * * *". It has the same form as the schedule of an
	// EtcdSnapshotSchedule. There is at most one EtcdDefrag for each scheduled time.
	//
	// Unset means at any time, but at most once an hour, or once a day after a failure.
	//
	// The form of version 0.5.5 works too: an object with the fields cron and timezone.
	//
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=256
	// +kubebuilder:validation:Pattern=`^[^=]*$|^name the time zone in timeZone, not in schedule$`
	// +optional
	Schedule string `json:"schedule,omitempty"`

	// TimeZone is a name of the IANA database, for example Europe/Berlin. Default: UTC.
	// +optional
	TimeZone string `json:"timeZone,omitempty"`

	// StartingDeadlineSeconds is how long after a scheduled time the operator may begin to defragment a member. So it is the
	// length of the window. Unset or 0 means one hour.
	//
	// +kubebuilder:validation:Minimum=0
	// +optional
	StartingDeadlineSeconds *int64 `json:"startingDeadlineSeconds,omitempty"`

	// Suspend stops the creation of EtcdDefrags. Existing ones continue.
	// +optional
	Suspend bool `json:"suspend,omitempty"`

	// ConcurrencyPolicy defines what happens if an earlier EtcdDefrag of the policy is unfinished: Forbid waits until it finishes,
	// Allow creates the next EtcdDefrag, which then waits for the earlier one.
	//
	// +kubebuilder:validation:Enum=Allow;Forbid
	// +kubebuilder:default=Forbid
	// +optional
	ConcurrencyPolicy string `json:"concurrencyPolicy,omitempty"`

	// Rule selects the members. Unset selects those with more than 200 MiB of free space in their database.
	// +optional
	Rule *DefragRule `json:"rule,omitempty"`

	// HistoryLimit is how many finished EtcdDefrags are kept. If the last one has failed, it is always kept.
	//
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:default=3
	// +optional
	HistoryLimit *int32 `json:"historyLimit,omitempty"`

	// TTLSecondsAfterFinished is how long each EtcdDefrag is kept after it has ended. A failed one is kept for at least a
	// day. Unset means no limit.
	//
	// +kubebuilder:validation:Minimum=0
	// +optional
	TTLSecondsAfterFinished *int32 `json:"ttlSecondsAfterFinished,omitempty"`
}

// EtcdDefragPolicyStatus is the state of a policy.
type EtcdDefragPolicyStatus struct {
	// ObservedGeneration is the generation of the spec that this status describes.
	// +optional
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`

	// LastScheduleTime is the scheduled time of the last EtcdDefrag; without a schedule, the time of its creation.
	// +optional
	LastScheduleTime *metav1.Time `json:"lastScheduleTime,omitempty"`
	// LastSuccessfulTime is when an EtcdDefrag of the policy was last complete.
	// +optional
	LastSuccessfulTime *metav1.Time `json:"lastSuccessfulTime,omitempty"`

	// Active names the unfinished EtcdDefrags.
	//
	// +listType=atomic
	// +optional
	Active []corev1.LocalObjectReference `json:"active,omitempty"`

	// Conditions are Ready, Reconciling and Stalled, which follow kstatus.
	//
	// +listType=map
	// +listMapKey=type
	// +optional
	Conditions []metav1.Condition `json:"conditions,omitempty"`
}
