package v1alpha2

// Labels and annotations of snapshots.
const (
	// LabelSnapshot is the name of the EtcdSnapshot that a Job and its Pod work for.
	LabelSnapshot = "etcd-operator.cozystack.io/snapshot"
	// LabelSchedule is the name of the EtcdSnapshotSchedule that created an EtcdSnapshot.
	LabelSchedule = "etcd-operator.cozystack.io/schedule"
	// LabelBeforeVersion on an EtcdSnapshot means that the operator took it before a change of the cluster's version. The
	// value is the new version.
	LabelBeforeVersion = "etcd-operator.cozystack.io/before-version"
	// AnnotationScheduledAt on an EtcdSnapshot of a schedule is the time when it was due, in RFC 3339.
	AnnotationScheduledAt = "etcd-operator.cozystack.io/scheduled-at"
	// AnnotationFirstSnapshot with the value "true" marks the snapshot that a schedule took as soon as its cluster had data. It does
	// not count for keepLast.
	AnnotationFirstSnapshot = "etcd-operator.cozystack.io/first-snapshot"
	// AnnotationDefaultRetention with the value "true" marks a snapshot that a schedule took while it had the default retention. The
	// default retention deletes only snapshots with this annotation.
	AnnotationDefaultRetention = "etcd-operator.cozystack.io/default-retention"
	// AnnotationCondemnedAt on an EtcdSnapshot of a schedule is the time when its deletionPolicy was set to Delete,
	// because retention or the deletion of the schedule removes it. If the EtcdSnapshot is not deleted after that, its
	// policy is set back to Retain.
	AnnotationCondemnedAt = "etcd-operator.cozystack.io/condemned-at"
	// AnnotationAgentResources on a Job has the resource requests and limits that the operator set for its container.
	// The Pod template of the Job is no reliable record, because admission policies may change it.
	AnnotationAgentResources = "etcd-operator.cozystack.io/agent-resources"
	// AnnotationOrigin on an EtcdSnapshot repeats its UID and its result as JSON, because backup tools drop both. An EtcdSnapshot that
	// such a tool recreates then refers to the stored snapshot, instead of taking a new one. On an EtcdSnapshotSchedule, the annotation
	// has the namespace and the prefix.
	AnnotationOrigin = "etcd-operator.cozystack.io/origin"
	// AnnotationVerify on an EtcdSnapshot requests a verification. Each new value requests another one.
	AnnotationVerify = "etcd-operator.cozystack.io/verify"
	// FinalizerSnapshot keeps an EtcdSnapshot until its stored data is deleted. It is set only with the deletion policy
	// Delete.
	FinalizerSnapshot = "etcd-operator.cozystack.io/snapshot"
	// FinalizerSchedule keeps an EtcdSnapshotSchedule until its snapshots are deleted. It is set only with the deletion
	// policy Delete.
	FinalizerSchedule = "etcd-operator.cozystack.io/snapshot-schedule"
)

// Condition types of EtcdSnapshot, in addition to the kstatus conditions.
const (
	ConditionComplete = "Complete"
	ConditionFailed   = "Failed"
	// ConditionVerified is the result of verifications of the stored snapshot. A verification that cannot be completed
	// does not change it.
	ConditionVerified = "Verified"
	// ConditionUnavailable is present while the store does not give the snapshot back: it is gone, cold, or may not be read.
	ConditionUnavailable = "Unavailable"
	// ConditionDrilling is present while a verification is running, or waits to begin.
	ConditionDrilling = "Drilling"
	// ConditionQueued is present while an attempt to save waits for a concurrency slot. That time does not count towards the deadline.
	ConditionQueued = "Queued"
)

// Labels of the Jobs of an EtcdSnapshot and of their Pods, in addition to LabelSnapshot.
const (
	// LabelSnapshotTask is the task of the Job: save, delete or drill (a verification).
	LabelSnapshotTask = "etcd-operator.cozystack.io/snapshot-task"
	// LabelAttempt is the number of the attempt.
	LabelAttempt = "etcd-operator.cozystack.io/attempt"
)
