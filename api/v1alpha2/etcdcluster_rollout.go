package v1alpha2

import (
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// UpdateStrategyType defines whether the operator or a user restarts members that need new settings.
//
// +kubebuilder:validation:Enum=RollingUpdate;OnDelete
type UpdateStrategyType string

const (
	// UpdateRolling: the operator restarts one member at a time.
	UpdateRolling UpdateStrategyType = "RollingUpdate"
	// UpdateOnDelete: members get new settings when a user deletes their Pod, or requests their replacement.
	UpdateOnDelete UpdateStrategyType = "OnDelete"
)

// UpdateStrategy defines how members get new settings that need a restart.
type UpdateStrategy struct {
	// Type is RollingUpdate or OnDelete.
	//
	// With RollingUpdate, the operator restarts one member at a time, the leader last. With OnDelete, members get new
	// settings when you delete their Pods.
	//
	// Some changes need new members instead of a restart: another storage class, for example, or any such change of an
	// in-memory cluster. With OnDelete, these wait until you annotate each EtcdMember with
	// etcd-operator.cozystack.io/replace. Changes of TLS are always rolled out by the operator.
	//
	// +kubebuilder:default=RollingUpdate
	// +optional
	Type UpdateStrategyType `json:"type,omitempty"`

	// Patches updates a cluster to the newest patch of its minor version on a schedule. spec.version is then the oldest
	// allowed patch. EtcdMembers ignore it.
	// +optional
	Patches *PatchSchedule `json:"patches,omitempty"`
}

// MemberTemplate is the part of a cluster's spec that members get when they are restarted or replaced. A member may fail
// to start with these settings, and then they are rolled back. TLS settings are not included: they change with the certificates.
type MemberTemplate struct {
	// Version of etcd.
	Version string `json:"version"`
	// Storage of the member.
	// +optional
	Storage MemberStorage `json:"storage,omitzero"`
	// Resources of the etcd container.
	// +optional
	Resources corev1.ResourceRequirements `json:"resources,omitzero"`
	// SignedTokens is auth.signedTokens.
	// +optional
	SignedTokens *SignedTokens `json:"signedTokens,omitempty"`
	// Affinity of the member's Pod.
	// +optional
	Affinity *corev1.Affinity `json:"affinity,omitempty"`
	// TopologySpreadConstraints of the member's Pod.
	// +optional
	TopologySpreadConstraints []corev1.TopologySpreadConstraint `json:"topologySpreadConstraints,omitempty"`
	// Tolerations of the member's Pod.
	// +optional
	Tolerations []corev1.Toleration `json:"tolerations,omitempty"`
	// PriorityClassName of the member's Pod.
	// +optional
	PriorityClassName string `json:"priorityClassName,omitempty"`
	// ServiceAccountName of the member's Pod.
	// +optional
	ServiceAccountName string `json:"serviceAccountName,omitempty"`
	// NodeSelector of the member's Pod.
	// +optional
	NodeSelector map[string]string `json:"nodeSelector,omitempty"`
	// SchedulerName of the member's Pod.
	// +optional
	SchedulerName string `json:"schedulerName,omitempty"`
	// Options are settings of etcd itself.
	// +optional
	Options *EtcdOptions `json:"options,omitempty"`
	// ImagePullSecrets of the member's Pod.
	// +optional
	ImagePullSecrets []corev1.LocalObjectReference `json:"imagePullSecrets,omitempty"`

	Customization `json:",inline"`

	// RestartedAt is the value of the annotation kubectl.kubernetes.io/restartedAt on the EtcdCluster, which requests a
	// restart.
	// +optional
	RestartedAt string `json:"restartedAt,omitempty"`
}

// MemberStorage is the part of StorageSpec that defines a member's volume.
type MemberStorage struct {
	// Size of the volume.
	// +optional
	Size resource.Quantity `json:"size,omitzero"`
	// Medium is "" for a PersistentVolumeClaim, or Memory for a tmpfs.
	// +optional
	Medium StorageMedium `json:"medium,omitempty"`
	// StorageClassName of the PersistentVolumeClaim. Unset means the default class.
	// +optional
	StorageClassName *string `json:"storageClassName,omitempty"`
}

// RolloutStatus is the progress of rolling out the spec to the members.
type RolloutStatus struct {
	// Failed is the template that a member failed to start with. It is not retried until the spec changes.
	// +optional
	Failed *FailedRollout `json:"failed,omitempty"`

	// Checks are the conditions that must be met before members get another version.
	//
	// +listType=map
	// +listMapKey=name
	// +optional
	Checks []RolloutCheck `json:"checks,omitempty"`

	// Downgrade is a downgrade of etcd that has begun and is not finished. It is recorded here before etcd starts it.
	// +optional
	Downgrade *DowngradeStatus `json:"downgrade,omitempty"`

	// Rehearsal is the result of the last startup check: etcd is started once with the new settings, in a Pod of its own
	// and without data, before any member is restarted.
	// +optional
	Rehearsal *RehearsalStatus `json:"rehearsal,omitempty"`
}

// FailedRollout is a template that a member failed to start with.
type FailedRollout struct {
	// Template is the hash of the template.
	// Internal: the operator's record, not an API.
	Template string `json:"template"`
	// Member is the name of the member that failed to start.
	Member string `json:"member"`
	// Reason is the kind of failure, in one word.
	Reason string `json:"reason"`
	// Message is the last message of the member.
	// +optional
	Message string `json:"message,omitempty"`
	// Time is when the operator decided to roll back.
	Time metav1.Time `json:"time"`
	// RetryTime is when the template is retried. It is set if Kubernetes rejected the template, and no member was stopped
	// for it.
	// +optional
	RetryTime *metav1.Time `json:"retryTime,omitempty"`
}

// RolloutCheck is one condition that must be met before members get another version.
type RolloutCheck struct {
	// Name of the check, for example NoAlarm.
	Name string `json:"name"`
	// OK is true if the condition is met.
	OK bool `json:"ok"`
	// Message describes the result.
	// +optional
	Message string `json:"message,omitempty"`
}

// RehearsalResult is the result of a startup check.
type RehearsalResult string

const (
	// RehearsalPassed: etcd started and served.
	RehearsalPassed RehearsalResult = "Passed"
	// RehearsalFailed: etcd did not start, and would fail again.
	RehearsalFailed RehearsalResult = "Failed"
	// RehearsalPrevented: the check could not be completed, because the image could not be pulled, the Pod was not
	// admitted, or etcd did not serve in time. It is retried.
	RehearsalPrevented RehearsalResult = "Prevented"
)

// RehearsalStatus is the result of a startup check: etcd started once with new settings, in a Pod of its own and
// without data.
type RehearsalStatus struct {
	// Template is the hash of the settings that were checked: the version, the options, the limits, the source of the
	// image, and the last requested restart.
	// Internal: the operator's record, not an API.
	Template string `json:"template"`
	// Image is the etcd image that was checked, if it comes from the value etcdImages of the operator's chart.
	// +optional
	Image string `json:"image,omitempty"`
	// ImageFailed is true if the kubelet could not pull or start Image.
	// Internal: the operator's record, not an API.
	// +optional
	ImageFailed bool `json:"imageFailed,omitempty"`
	// Result is Passed, Failed or Prevented.
	Result RehearsalResult `json:"result"`
	// Message describes why the check failed or was skipped.
	// +optional
	Message string `json:"message,omitempty"`
	// Time is when the check ended.
	// +optional
	Time metav1.Time `json:"time,omitzero"`
}

// DowngradePhase is the phase of a downgrade.
type DowngradePhase string

// Phases of a downgrade. Package internal/plan decides when the phase changes.
const (
	// DowngradeEnabling: the downgrade is enabled in etcd, and every member converts its data for the older version.
	DowngradeEnabling DowngradePhase = "Enabling"
	// DowngradeLowering: members are restarted with the older version, one after the other.
	DowngradeLowering DowngradePhase = "Lowering"
	// DowngradeCancelling: the downgrade is cancelled in etcd, and members return to the newer version.
	DowngradeCancelling DowngradePhase = "Cancelling"
)

// DowngradeStatus is the progress of a downgrade of etcd.
type DowngradeStatus struct {
	// Target is the minor version that the cluster is downgraded to, for example 3.6.
	Target string `json:"target"`
	// Phase is Enabling, Lowering or Cancelling.
	Phase DowngradePhase `json:"phase"`
}
