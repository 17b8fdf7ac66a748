package reasons

// snapshots explains the reasons in the conditions and Events of an EtcdSnapshot.
var snapshots = []Reason{
	// +api: ReasonSnapshotSaving
	{"Saving", "A Job saves the snapshot, or reads the stored one for an EtcdSnapshot that a backup tool has restored.", ""},
	// +api: ReasonSnapshotComplete
	{"Complete", "The snapshot is stored, and was read back.", ""},
	{"DeadlineExceeded", "The snapshot was not complete within `spec.activeDeadlineSeconds`.",
		"The end of the message says why the last attempt failed, or why none began. If it was still working, set a longer deadline."},
	// +api: ReasonClusterMissing
	{"ClusterMissing", "The EtcdCluster does not exist, or is being deleted.", "Correct `spec.clusterRef`."},
	// +api: ReasonClusterNotReady
	{"ClusterNotReady", "No snapshot can be taken now: the cluster has not formed, is paused, or does not serve.", "See the EtcdCluster."},
	{"AwaitingTurn", "The snapshot is queued: all concurrency slots are in use. The wait does not count towards the deadline.",
		"Wait, or raise `limits.snapshots` in the operator's chart."},
	// +api: ReasonJobRefused
	{"JobRefused", "Kubernetes refuses the Job or its Pod, for example because of a quota or a policy.",
		"Correct the cause that the message quotes."},
	{"NameTaken", "The name of the Job is already used by a Job that does not belong to the snapshot.",
		"Delete that Job, or give the snapshot another name."},
	{"SecretMissing", "A Secret that the destination names does not exist, or lacks a key.", "Create or correct it."},
	// +api: ReasonClaimMissing
	{"ClaimMissing", "The PersistentVolumeClaim that the destination names does not exist.",
		"Create it, or correct the name. A schedule without a destination creates its own."},
	// +api: ReasonStoreUnreadable
	{"StoreUnreadable", "The Secret or PVC for the store cannot be read.", "See the message."},

	// Causes of failed attempts. The operator retries until the deadline, unless the entry says otherwise.
	{"NoHealthyMember", "No member could provide a snapshot.", "See the EtcdCluster."},
	{
		"StreamBroken", "The stream from the member ended early, or its checksum was wrong.",
		"See whether the member restarted, and whether its database is damaged.",
	},
	{
		"EtcdAccessDenied", "etcd rejected the credentials.",
		"See the condition `AuthReady` of the EtcdCluster, and correct root's password in the Secret of `spec.auth.rootCredentialsSecretRef`.",
	},
	{"StoreUnreachable", "The object store is unreachable.", "Check the endpoint, `caSecretRef` and network policies."},
	{
		"StoreAccessDenied", "The store rejects the credentials, or they lack a permission.",
		"Correct the credentials or their policy: see [object stores](../operations/stores.md).",
	},
	{"StoreMissing", "The bucket does not exist.",
		"Create it, or correct the schedule. A manual snapshot keeps its bucket: set its `deletionPolicy` to `Retain`, and delete it."},
	{"StoreFull", "The store has no space left.", "Free space, or keep fewer snapshots."},
	{"StoreFailed", "The store returned another error.", "See the message and the store's logs."},
	{"ForeignObject", "Another object or file is already stored under the snapshot's name. The operator neither overwrites it nor retries.",
		"Choose another name or prefix, or use `generateName`. The object may be a backup: `kubectl etcd restore --from` accepts its URI."},
	{"ReadBackDiffers", "The stored data differs from the data that was sent.", "Check the store and the network: one of them changes data."},
	{"SnapshotMissing", "The object or file of the snapshot is no longer in the store.",
		"That is normal after a lifecycle rule, or if a backup tool has recreated an expired EtcdSnapshot. " +
			"Otherwise find out what deletes data."},
	{"SnapshotCold", "The object is in a cold storage class, such as Glacier or Azure's archive tier, and cannot be read.",
		"Restore it in the store, then run `kubectl etcd snapshot verify`. " +
			"Keep such lifecycle rules away from backups that you may need at once."},
	{"ObjectLocked", "A retention policy or a hold of the bucket forbids the deletion.",
		"Wait until the lock ends. Make the schedule's retention longer than the lock."},
	{"SnapshotDamaged", "The stored data is incomplete or damaged.", "Do not rely on this snapshot. Take another one."},
	{"ChecksumMissing", "The stored file is a plain copy of a database, without the checksum that a snapshot ends with.",
		"[Add its checksum](../operations/backup.md#restore-a-copy-of-a-database-file)."},
	{"PointUnavailable", "The requested time or revision is outside the archive, in a gap, or after a damaged segment.",
		"Restore one of the points that the message names."},
	{"KeyMissing", "The stored data is encrypted, and no private key decrypts it.",
		"Put the key into the Secret of [`encryptionSecretRef`](../operations/stores.md#encryption)."},
	{"SnapshotTooNew", "The snapshot comes from a newer minor version of etcd.", "Use an etcd of that minor or a newer one."},
	{"ScratchFull", "The node, or in a restore the member's volume, has no space for a copy of the database, or its disk fails.",
		"Free space there, or repair the disk. A snapshot needs the size of the database, and a verification up to twice as much."},
	{
		"DrillFailed", "The data of the restored snapshot differs from the data that was saved.",
		"Do not rely on this snapshot. Take another one.",
	},
	{"Interrupted", "The Pod was stopped before it had finished.", ""},
	{"BadTask", "The Job cannot process the task that it got from the operator. It is not retried.",
		"Correct the mistake that the message names, in a new EtcdSnapshot. If it names none, report it as a bug."},
	{"PrefixOfOriginal", "The cluster is a copy from another namespace, and the destination has the backups of its original.",
		"[Choose another prefix](../operations/velero.md#copy-a-namespace), and create another snapshot."},

	// Verification.
	{"Verified", "The snapshot was restored into a temporary member, and its data is correct.", ""},
	{"UnderWay", "The verification is running.", ""},
	{"Waiting", "The verification cannot begin yet.", "See the message."},
	{"Inconclusive", "The verification had no result. An earlier result remains valid.", "See the message."},

	// Deletion.
	{"Deleting", "The stored data is being deleted.", ""},
	{"DeletionStopped", "`deletionPolicy` was changed to `Retain`: the operator stops deleting the stored data.", ""},
	// +api: ReasonInUse
	{"InUse", "A new cluster is being created from the snapshot. The stored data is deleted after that.", ""},

	// Events.
	{"SnapshotStarted", "The first attempt has begun.", ""},
	{"SnapshotRetried", "An attempt failed, and another one follows.", "See the cause in the message."},
	{"SnapshotComplete", "The snapshot is stored.", ""},
	{"SnapshotFailed", "The snapshot failed, and is not retried.", "See the cause in the message."},
	{"SnapshotWaiting", "The snapshot cannot be taken yet.", "See the message."},
	{"SnapshotDeleted", "The stored data was deleted.", ""},
	{"SnapshotLeftBehind", "A failed attempt may have left an object in the store that could not be deleted.",
		"See the message for its location."},
	{"SnapshotDrillWaiting", "A verification cannot begin yet.", "See the message."},
	{"SnapshotVerified", "A verification succeeded.", ""},
	{"SnapshotDrillFailed", "A verification failed.", "Do not rely on this snapshot. See the message."},
	{"SnapshotDrillInconclusive", "A verification could not be completed.", "See the message."},
}

// schedules explains the reasons in the conditions and Events of an EtcdSnapshotSchedule.
var schedules = []Reason{
	{"SnapshotComplete", "The last snapshot is complete.", ""},
	{"NoSnapshotYet", "No snapshot is complete yet. The first one is taken as soon as the cluster has data.", ""},
	{"Suspended", "`spec.suspend` is true.", ""},
	{"ClusterPaused", "The cluster is paused, so no snapshots are taken.", ""},
	{"AccessRefused", "A promoted standby does not start: the operator could not authenticate to it.", "Apply the change in the message."},
	{"ClusterStandby", "The cluster is a standby. Snapshots begin when it is promoted.", ""},
	{"ClusterMissing", "The EtcdCluster does not exist.", "Create it. To save another cluster, create another EtcdSnapshotSchedule."},
	{"InvalidSchedule", "`spec.schedule` or `spec.timeZone` is invalid.", "Correct it as the message says."},
	{"PrefixOfOriginal", "The schedule was copied from another namespace, and still has the original's prefix. Nothing is written there.",
		"[Choose another prefix](../operations/velero.md#copy-a-namespace)."},
	{"NeverDue", "`spec.schedule` names a time that never comes, such as 31 February.", "Correct it."},
	{"SecretMissing", "A Secret that the destination names does not exist, or lacks a key.", "Create or correct it."},
	{"SnapshotRefused", "Kubernetes refuses to create the EtcdSnapshot, or the PersistentVolumeClaim for snapshots.",
		"Correct the cause that the message quotes."},
	{"SnapshotFailed", "The last snapshot failed.", "See the cause in the message."},
	{"SnapshotOverdue", "A snapshot was due, but none has been completed since then.", "See the newest EtcdSnapshot of the schedule."},
	{"SnapshotNotDeleted", "An old snapshot could not be deleted from the store.", "See the EtcdSnapshot that the message names."},
	{"VerificationFailed", "A verification found that the stored data differs from the data that was saved.",
		"Do not rely on that snapshot. See the message."},
	{"VerificationInconclusive", "The last verification had no result.", "See the message."},
	{"Deleting", "The schedule and its snapshots are being deleted.", ""},

	// Events.
	{"ClaimCreated", "A PersistentVolumeClaim for the snapshots was created, because `spec.destination` is unset.", ""},
	{"SnapshotCreated", "An EtcdSnapshot was created because it was due.", ""},
	{"SnapshotDeleted", "An EtcdSnapshot was deleted because no retention rule requires it.", ""},
	{"DrillRequested", "A verification of the newest snapshot was requested.", ""},
	{"RunLeftOut", "A snapshot was due, but was skipped.", "See the cause in the message."},
	{"ClockSetBack", "The clock was set back. The schedule now follows the new time.", ""},
}
