package v1alpha2

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// AnnotationSkipPatches on an EtcdCluster lists versions that updateStrategy.patches must skip, such as "3.6.16,3.6.18". A cluster that was
// patched to one of them leaves it. The list stays in force if the annotation is removed. An empty value clears it.
const AnnotationSkipPatches = "etcd-operator.cozystack.io/skip-patches"

// PatchSchedule defines when a cluster gets the newest patch of its minor version.
type PatchSchedule struct {
	// Schedule has the same form as in an EtcdSnapshotSchedule, for example "0 3 * * 2".
	//
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=256
	// +kubebuilder:validation:XValidation:rule="!self.contains('TZ=')",message="name the time zone in timeZone, not in schedule"
	Schedule string `json:"schedule"`

	// TimeZone is a name of the IANA database. Default: UTC.
	//
	// +kubebuilder:validation:MaxLength=64
	// +optional
	TimeZone string `json:"timeZone,omitempty"`
}

// PatchStatus is the state of updateStrategy.patches.
type PatchStatus struct {
	// Version is the etcd version that the schedule has chosen. It overrides spec.version if that is an older patch of the same minor
	// version.
	// +optional
	Version string `json:"version,omitempty"`
	// SpecVersion is the last value that spec.version had while updateStrategy.patches was set.
	// Internal: the operator's record, not an API.
	// +optional
	SpecVersion string `json:"specVersion,omitempty"`
	// NextRun is when the schedule is due next. It is in the past while a due run waits to start.
	// +optional
	NextRun metav1.Time `json:"nextRun,omitzero"`
	// Target is the patch being rolled out.
	// +optional
	Target string `json:"target,omitempty"`
	// StartedAt is when a run chose the target.
	// +optional
	StartedAt metav1.Time `json:"startedAt,omitzero"`
	// Failed is the last patch that failed.
	// +optional
	Failed string `json:"failed,omitempty"`
	// RolledBackAt is when the failed patch was rolled back. It is set only if the patch failed on a member.
	// +optional
	RolledBackAt metav1.Time `json:"rolledBackAt,omitzero"`
	// DeferredUntil is the time until which the patch is postponed, because another cluster has rolled it back.
	// +optional
	DeferredUntil metav1.Time `json:"deferredUntil,omitzero"`
	// Overdue is true if a run was skipped because it did not start within an hour, although the cluster was ready for it.
	// +optional
	Overdue bool `json:"overdue,omitempty"`
	// Message describes the last run.
	// +optional
	Message string `json:"message,omitempty"`
}
