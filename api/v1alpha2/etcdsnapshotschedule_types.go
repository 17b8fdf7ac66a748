package v1alpha2

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// EtcdSnapshotSchedule takes snapshots of a cluster regularly. It can also delete old ones, and verify that new ones
// can be restored.
//
// +kubebuilder:object:root=true
// +kubebuilder:resource:shortName=etcdss,categories={etcd-operator}
// +kubebuilder:subresource:status
// +kubebuilder:printcolumn:name="Cluster",type=string,JSONPath=`.spec.clusterRef.name`
// +kubebuilder:printcolumn:name="Schedule",type=string,JSONPath=`.spec.schedule`
// +kubebuilder:printcolumn:name="Suspend",type=boolean,JSONPath=`.spec.suspend`
// +kubebuilder:printcolumn:name="Last success",type=date,JSONPath=`.status.lastSuccessfulTime`
// +kubebuilder:printcolumn:name="Last verified",type=date,JSONPath=`.status.lastVerifiedTime`
// +kubebuilder:printcolumn:name="Next",type=string,JSONPath=`.status.nextScheduleTime`
// +kubebuilder:printcolumn:name="Ready",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].reason`
// +kubebuilder:printcolumn:name="Archiving",type=string,JSONPath=`.status.conditions[?(@.type=="Archiving")].reason`
// +kubebuilder:printcolumn:name="Message",type=string,priority=1,JSONPath=`.status.conditions[?(@.type=="Ready")].message`
// +kubebuilder:validation:XValidation:rule="self.metadata.name.size() <= 47 || oldSelf.hasValue()",optionalOldSelf=true,message="metadata.name must have at most 47 characters: snapshots are named <schedule>-<time>"
type EtcdSnapshotSchedule struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// Spec defines when to take snapshots, of which cluster, where to store them, and how long to keep them.
	Spec EtcdSnapshotScheduleSpec `json:"spec"`
	// Status is the state of the schedule, and the results of its snapshots.
	// +kubebuilder:default={observedGeneration:-1}
	Status EtcdSnapshotScheduleStatus `json:"status,omitzero"`
}

// EtcdSnapshotScheduleList is a list of EtcdSnapshotSchedules.
//
// +kubebuilder:object:root=true
type EtcdSnapshotScheduleList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []EtcdSnapshotSchedule `json:"items"`
}

// EtcdSnapshotScheduleSpec defines when to take snapshots, of which cluster, where to store them, and how long to keep
// them.
//
// +kubebuilder:validation:XValidation:rule="!has(self.continuous) || has(self.destination) && !has(self.destination.pvc)",message="continuous needs a bucket as destination: s3, azure or gcs"
type EtcdSnapshotScheduleSpec struct {
	// Schedule is when to take snapshots, for example "30 2 * * *".
	//
	// It has the five fields of cron, or is @hourly, @daily, @weekly, @monthly, @yearly, or @every with a duration of at
	// least 10s, such as "@every 6h", counted from the creation of the schedule. A first snapshot is taken as soon as
	// the cluster has data.
	//
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=256
	// +kubebuilder:validation:XValidation:rule="!self.contains('TZ=')",message="name the time zone in timeZone, not in schedule"
	Schedule string `json:"schedule"`

	// TimeZone is a name of the IANA database, for example Europe/Berlin. Default: UTC.
	//
	// When clocks change, a schedule still runs once for each time: a skipped time runs directly after the change, and a
	// repeated time runs only the first time. A schedule that runs in every hour follows the changed clock.
	//
	// +optional
	TimeZone string `json:"timeZone,omitempty"`

	// ClusterRef names the EtcdCluster to save, in the same namespace.
	//
	// +kubebuilder:validation:XValidation:rule="has(self.name) && self.name.size() > 0",message="clusterRef.name must name an EtcdCluster"
	// +kubebuilder:validation:XValidation:rule="self == oldSelf",message="clusterRef is immutable: create another EtcdSnapshotSchedule for another cluster"
	ClusterRef corev1.LocalObjectReference `json:"clusterRef"`

	// Destination is where snapshots are stored, as <prefix>/<name>.db; compressed snapshots also end in .zst.
	//
	// Unset means a PersistentVolumeClaim named <schedule>-snapshots. The operator creates it with capacity for the snapshots
	// that retention keeps, and enlarges it as the snapshots grow, if the StorageClass allows that. It stays when the
	// schedule or the cluster is deleted.
	//
	// +optional
	Destination SnapshotLocation `json:"destination,omitzero"`

	// Continuous also archives every change under <prefix>/archive/, for point-in-time recovery. {} turns it on with the defaults.
	//
	// +optional
	Continuous *ContinuousBackup `json:"continuous,omitempty"`

	// Compression of the stored snapshots: None or Zstd.
	//
	// +kubebuilder:default=None
	// +optional
	Compression SnapshotCompression `json:"compression,omitempty"`

	// Suspend stops new snapshots and archiving. Old ones are still deleted and verified. After the suspension, the last missed snapshot
	// is taken.
	//
	// +optional
	Suspend bool `json:"suspend,omitempty"`

	// StartingDeadlineSeconds is how late a snapshot may start. A snapshot that is later than this is skipped. Unset means
	// no limit. If several snapshots were missed, only the last one is taken.
	//
	// +kubebuilder:validation:Minimum=1
	// +optional
	StartingDeadlineSeconds *int64 `json:"startingDeadlineSeconds,omitempty"`

	// ConcurrencyPolicy defines what happens if a snapshot is due while another one is unfinished: Forbid skips the new
	// one if both have the same destination, Allow starts it, Replace deletes the unfinished one.
	//
	// +kubebuilder:default=Forbid
	// +optional
	ConcurrencyPolicy SnapshotConcurrency `json:"concurrencyPolicy,omitempty"`

	// ActiveDeadlineSeconds is how long the operator tries to take each snapshot.
	//
	// +kubebuilder:default=3600
	// +kubebuilder:validation:Minimum=30
	// +optional
	ActiveDeadlineSeconds *int64 `json:"activeDeadlineSeconds,omitempty"`

	// Resources are the requests and limits of the Pods that save, verify and delete new snapshots. Default: small
	// requests, and limits that fit the work if the members of the cluster have limits.
	//
	// +optional
	Resources corev1.ResourceRequirements `json:"resources,omitzero"`

	// Retention defines which snapshots are kept. Unset means all, or the last ten for a new schedule without a destination:
	// see status.defaultKeepLast.
	//
	// +optional
	Retention *SnapshotRetention `json:"retention,omitempty"`

	// Verify regularly restores the newest snapshot into a temporary member, to verify it. With continuous, it also verifies the
	// archive, and the default period is 24h.
	//
	// +optional
	Verify *SnapshotDrill `json:"verify,omitempty"`

	// DeletionPolicy defines whether the snapshots are deleted together with the schedule: Retain keeps them, Delete
	// deletes them, including the stored data.
	//
	// +kubebuilder:default=Retain
	// +optional
	DeletionPolicy SnapshotDeletionPolicy `json:"deletionPolicy,omitempty"`
}

// SnapshotConcurrency defines what happens if a snapshot is due while another one is unfinished.
//
// +kubebuilder:validation:Enum=Forbid;Allow;Replace
type SnapshotConcurrency string

// Concurrency policies of a schedule.
const (
	ConcurrencyForbid  SnapshotConcurrency = "Forbid"
	ConcurrencyAllow   SnapshotConcurrency = "Allow"
	ConcurrencyReplace SnapshotConcurrency = "Replace"
)

// SnapshotRetention defines which snapshots of a schedule are kept: those that match at least one of the rules. The
// others are deleted with their stored data, oldest first.
//
// The newest complete snapshot and the newest verified snapshot are always kept. A snapshot whose verification failed
// does not count for keepLast. To exclude a snapshot from retention, remove the label
// etcd-operator.cozystack.io/schedule from it.
//
// etcd's revision defines which snapshot is older. If the cluster was restored or recreated between two snapshots, their
// recorded times decide instead.
//
// +kubebuilder:validation:XValidation:rule="has(self.keepLast) || has(self.keepFor)",message="retention needs keepLast, keepFor or both"
// +kubebuilder:validation:XValidation:rule="!has(self.keepFor) || duration(self.keepFor) > duration('0s')",message="keepFor must be greater than zero, for example 168h for 7 days: the units are h, m and s"
type SnapshotRetention struct {
	// KeepLast is how many complete snapshots are kept.
	//
	// +kubebuilder:validation:Minimum=1
	// +optional
	KeepLast *int32 `json:"keepLast,omitempty"`
	// KeepFor is how long complete snapshots are kept, for example 168h.
	//
	// +optional
	KeepFor *metav1.Duration `json:"keepFor,omitempty"`
}

// SnapshotDrill defines how often the newest snapshot is verified.
type SnapshotDrill struct {
	// Period is the time from one verification to the next, for example 24h. At least 1m.
	//
	// +kubebuilder:validation:XValidation:rule="duration(self) >= duration('1m')",message="verify.period must be at least 1m, for example 24h: the units are h, m and s"
	Period metav1.Duration `json:"period"`
}

// EtcdSnapshotScheduleStatus is the state of a schedule, and the results of its snapshots.
type EtcdSnapshotScheduleStatus struct {
	// ObservedGeneration is the generation of the spec that this status describes. -1 means that the operator has not seen
	// the schedule yet.
	// +optional
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`

	// LastScheduleTime is the due time of the last snapshot that was taken or skipped.
	// +optional
	LastScheduleTime *metav1.Time `json:"lastScheduleTime,omitempty"`
	// NextScheduleTime is when the next snapshot is due.
	// +optional
	NextScheduleTime *metav1.Time `json:"nextScheduleTime,omitempty"`

	// ExpectedSince is the time since which snapshots have been expected without interruption. It is unset while the
	// schedule is suspended or the cluster is paused.
	// Internal: the operator's record, not an API.
	// +optional
	ExpectedSince *metav1.Time `json:"expectedSince,omitempty"`

	// Active are the names of the unfinished snapshots.
	//
	// +listType=set
	// +optional
	Active []string `json:"active,omitempty"`

	// LastSuccessfulTime is when lastSuccessfulSnapshot was complete.
	// +optional
	LastSuccessfulTime *metav1.Time `json:"lastSuccessfulTime,omitempty"`
	// LastSuccessfulSnapshot is the name of the newest complete snapshot.
	// +optional
	LastSuccessfulSnapshot string `json:"lastSuccessfulSnapshot,omitempty"`

	// LastVerifiedTime is when lastVerifiedSnapshot was complete.
	// +optional
	LastVerifiedTime *metav1.Time `json:"lastVerifiedTime,omitempty"`
	// LastVerifiedSnapshot is the name of the newest snapshot that was verified successfully.
	// +optional
	LastVerifiedSnapshot string `json:"lastVerifiedSnapshot,omitempty"`

	// ConsecutiveFailures is the number of snapshots that have failed since the last success.
	// +optional
	ConsecutiveFailures int32 `json:"consecutiveFailures,omitempty"`
	// LastFailure is the message of the last failed snapshot.
	// +optional
	LastFailure string `json:"lastFailure,omitempty"`

	// DefaultKeepLast is how many snapshots are kept although spec.retention is unset. It is set only for a schedule without a destination,
	// and not if the schedule has kept all snapshots so far, or has snapshots that were taken under another retention.
	// +optional
	DefaultKeepLast int32 `json:"defaultKeepLast,omitempty"`

	// Missed is the number of snapshots that were skipped since the schedule was created.
	// +optional
	Missed int64 `json:"missed,omitempty"`

	// Continuous describes the archive.
	// +optional
	Continuous *ContinuousStatus `json:"continuous,omitempty"`

	// NeededKeys are the age public keys whose private keys the stored data still needs.
	//
	// +listType=set
	// +optional
	NeededKeys []string `json:"neededKeys,omitempty"`

	// Conditions are Ready, Reconciling and Stalled, which follow kstatus. Ready is True if the last snapshot succeeded,
	// or none has ended yet, and if nothing prevents the next snapshot, verification or deletion. With spec.continuous, Archiving is
	// True while the newest changes can be restored.
	//
	// +listType=map
	// +listMapKey=type
	// +optional
	Conditions []metav1.Condition `json:"conditions,omitempty"`
}
