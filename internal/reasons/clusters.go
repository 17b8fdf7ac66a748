package reasons

// seeObstacle is the advice for changes that would be unsafe now.
const seeObstacle = "The message says what the operator waits for. If that is a member that does not recover, repair it."

// clusters explains the reasons in the conditions and Events of an EtcdCluster.
var clusters = []Reason{
	// All is well.
	// +api: ReasonAsDesired
	{"AsDesired", "The cluster matches its spec.", ""},
	// +api: ReasonQuorumHealthy
	{"QuorumHealthy", "All voters are healthy.", ""},
	// +api: ReasonQuorumAvailable
	{"QuorumAvailable", "A majority of the voters is healthy, and clients can read and write. At least one voter is not healthy.",
		"See the message for the unhealthy members."},
	// +api: ReasonAllMembersHealthy
	{"AllMembersHealthy", "No member is broken.", ""},
	// +api: ReasonReconciled
	{"Reconciled", "The operator has nothing left to change.", ""},
	// +api: ReasonPaused
	{"Paused", "`spec.replicas` is 0: all Pods are stopped, and all volumes are kept.", "Set `spec.replicas` above 0 to resume."},
	// +api: ReasonEvenSizeGainsNothing
	{"EvenSizeGainsNothing", "`spec.replicas` is even. Such a cluster tolerates no more failures than one with one member fewer.",
		"Use 1, 3 or 5 members."},

	{"AddingSpare", "The operator adds the learner of `spec.memberReplacement.spare`.", ""},
	{"DroppingSpare", "The operator removes the spare. It adds a new one if the spec still enables the spare.", ""},
	{"SpareDropped", "The member is removed because it was a spare that failed or is no longer needed.", ""},
	{"EnlistingSpare", "The cluster needs a voter, and the spare is about to be promoted.", ""},
	{"SpareCaughtUp", "The spare can replace a lost voter immediately.", ""},
	{"SpareMissing", "The spec enables a spare, but the cluster has none.", "The message says what blocks it."},
	{"SpareNotReady", "The spare is unscheduled, unreachable or lagging. It blocks nothing.",
		"If it is unscheduled, add a node that runs no voter. The operator replaces a spare that has failed."},

	// +api: ReasonRisksFound
	{"RisksFound", "The cluster has risks that may cause an outage or a loss of data later: for example, two of three members are on one " +
		"node, a certificate expires soon, or there is no backup. The message names the checks that have found them.",
		"Run `kubectl etcd doctor`, which describes each risk and how to fix it. [Checks](../reference/checks.md) lists them all."},

	// The operator does not act.
	// +api: ReasonReconcilingDisabled
	{
		"ReconcilingDisabled", "An annotation of the EtcdCluster stops the operator from changing it.",
		"Remove the annotation that the message names.",
	},
	{"TakingOver", "Version 0.5 of cozystack/etcd-operator created this cluster. The operator records what it needs to manage it. Members " +
		"keep running meanwhile.", ""},
	// +api: ReasonMadeByEarlierOperator
	{"MadeByEarlierOperator", "Operator 0.5 created this cluster, and this version cannot adopt it, for " +
		"example because it is unknown which members form it. The operator changes nothing.",
		"Repair what the message names. [Taking over clusters](../operations/migrating.md#clusters-of-version-05) has examples."},
	{"NameTaken", "The cluster needs an object whose name is already used by an object that does not belong to it.",
		"Check what uses the object that the message names. Then delete it, or choose another name for the cluster."},
	{"AwaitingNamesake", "Objects of an earlier cluster with the same name still exist.",
		"If their deletion hangs, check their finalizers. The message names those without an owner, which Kubernetes never deletes: " +
			"save their data, and delete each by its name."},
	{"DeletingCopies", "Pods or EtcdMembers were created from a Kubernetes backup or from exported manifests. The operator " +
		"never used these copies, and deletes them.", ""},
	{"ClusterFromBackup", "The EtcdCluster was created from a backup or an export, which does not contain the data of etcd. No member starts.",
		"[Choose a snapshot, or start empty](../operations/velero.md#restore-a-namespace). The message has the commands."},
	{"VolumesRetained", "A new cluster has found volumes of a deleted cluster with its name. No member starts until a user " +
		"chooses the data.",
		"[Start with their data](../operations/storage.md#recover-data-from-a-retained-volume), or start empty with the command in the message."},
	{"VolumesFromBackup", "Volumes of an earlier cluster with the same name were restored from a backup. No member starts on them, because " +
		"their data may be old, and the new cluster does not start empty while they exist.",
		"[Start with the data of one of them](../operations/velero.md#volumes-from-a-backup), or start empty with the command in the message."},
	{"ObjectUnreadable", "The operator cannot decode a field of this object, and ignores the object. This can affect any resource.",
		"Correct or remove the field that the message names."},
	{"WriteRefused", "Kubernetes has refused a write of the operator for 20 seconds or more.",
		"Correct the quota, policy, webhook or permission that the message names."},
	{"ObjectRefused", "Kubernetes refuses an object that the cluster needs, for example because of a quota or a policy.",
		"Correct the cause that the message quotes."},

	// A new cluster.
	// +api: ReasonBootstrapping
	{"Bootstrapping", "The initial members are being created or started.", ""},
	// +api: ReasonBootstrapFailed
	{"BootstrapFailed", "The initial members did not form a cluster within `spec.progressDeadlineSeconds`.",
		"See the message for the problem of each member. Correct the spec, or delete the EtcdCluster and create it again: it holds no data yet."},
	{"Recording", "The operator records the cluster ID.", ""},
	{"RecordingMember", "The operator records a member's etcd member ID and its PVC in the status of the EtcdMember.", ""},
	{"ApplyingObjects", "The operator creates or corrects a Service or the PodDisruptionBudget, or the NetworkPolicy of a new cluster.", ""},
	{"ClientServiceMissing", "The client Service is created once the status records a majority of the voters.", ""},
	// +api: ReasonRestoring
	{"Restoring", "The first member is being created from the snapshot in `spec.bootstrap`.", ""},
	// +api: ReasonStandby
	{"Standby", "The cluster follows an archive, and serves no clients until it is [promoted](../operations/standby.md).", ""},
	// +api: ReasonStandbyBehind
	{"StandbyBehind", "A standby has not been able to follow its archive for a minute.", "Repair what the message names, or promote it."},
	// +api: ReasonStandbyUnfit
	{"StandbyUnfit", "If promoted, the standby could not serve the primary's clients. Or `spec.standby` was removed, " +
		"and the promotion could lose writes.", "Apply the change in the message."},
	// +api: ReasonAccessKept
	{"AccessKept", "After a promotion, some users, roles or passwords are as on the former primary, and not as `spec.auth` declares them.",
		"Update the spec and its Secrets. See [Access after a promotion](../operations/standby.md#access-after-a-promotion)."},
	// +api: ReasonFormerPrimaryRuns
	{"FormerPrimaryRuns", "Split brain: a promoted cluster and its former primary are both running.",
		"Keep clients away from one of them, and [pause it](../operations/standby.md#two-primaries)."},
	{"FormerPrimaryStopped", "No other cluster writes to the archive that a promoted cluster has followed.",
		"[Clean up](../operations/standby.md#clean-up) once the former primary is gone."},
	{"FormerArchiveUnknown", "A promoted cluster cannot tell yet whether its former primary runs.",
		"Repair what the message names, or make sure that the former primary is gone."},
	// +api: FailureRestore
	{
		"RestoreFailed", "The snapshot cannot be restored.",
		"Correct the cause that the message names, such as a missing Secret, or delete the EtcdCluster and create it again with another " +
			"snapshot in `spec.bootstrap`, which cannot be changed.",
	},
	// +api: FailureSnapshotTooNew
	{
		"SnapshotTooNew", "The snapshot comes from a newer minor version of etcd than `spec.version`.",
		"Set `spec.version` to that minor or a newer one.",
	},
	{"PlainDataRestored", "The restore source has encryption keys, but some of the restored data was not encrypted.",
		"If the objects in the message are newer than the [encryption](../operations/stores.md#plain-objects), find out who wrote them."},
	{"VolumesNotUsed", "Volumes of an earlier cluster with the same name exist. The new cluster does not use them.",
		"To access their data, see [storage](../operations/storage.md)."},

	// Members join and leave.
	{"Growing", "One more member is being added.", ""},
	{
		"GrowRefused", "Another member cannot be added safely now.",
		seeObstacle,
	},
	{"AddingLearner", "etcd adds the new member as a learner, which has no vote yet.", ""},
	{"JoinRefused", "etcd cannot add a learner safely now.", seeObstacle},
	{"AdmittingMember", "The operator permits a new member to start.", ""},
	{"LearnerStarting", "The operator waits for the learner to start.", ""},
	{"AwaitingComparison", "A comparison has to show that all voters have the same data: before a join continues, or before an empty " +
		"volume is deleted because a ResourceQuota blocks a new one. A planned replacement waits only for a limited time.", ""},
	{"LearnerCatchingUp", "The learner copies the data of the leader.", ""},
	{"LearnerStuck", "A learner did not start or catch up in the time that a database of this size needs. A new learner replaces it.", ""},
	{"FormerSettingsFail", "A learner did not start with the voters' configuration. The next learner gets the configuration in the spec.", ""},
	{"PromotingLearner", "The learner has all data and becomes a voter.", ""},
	{"PromotionRefused", "The learner cannot become a voter safely now.", seeObstacle},
	{"Shrinking", "The cluster has more members than `spec.replicas`, and one of them is being removed.", ""},
	{
		"ShrinkRefused", "No member can be removed safely now.",
		seeObstacle,
	},
	{"ScaledDown", "The member is removed because `spec.replicas` was lowered.", ""},
	{"Recovered", "The member is removed because a recovery has replaced it.", ""},
	{"Deleted", "The member is removed because its EtcdMember was deleted under version 0.5 of the operator.", ""},
	{"MovingLeader", "Leadership is transferred before the leader stops, or to stop a follower from repeatedly hashing its database.", ""},
	{"RemovingMember", "etcd removes the member from its list.", ""},
	{"RemovalRefused", "The member cannot be removed safely now.", seeObstacle},
	{"MemberRemoved", "etcd does not list the member any more. Its Pod and volume are deleted next.", ""},
	{"MemberGone", "The Pod and the volume of a removed member are deleted. Its EtcdMember is deleted next.", ""},
	{
		"CleaningUp", "Pods or volumes of removed members are still being deleted.",
		"If a Pod remains for minutes, its node probably does not respond: see the message.",
	},
	{"MemberExpelled", "A member was removed from etcd, but not by the operator. A new member replaces it.", "Find out what removed it."},
	{
		"UnknownMember", "etcd lists a member that has no EtcdMember.",
		"If you added it, remove it with `etcdctl member remove`. Otherwise see the message.",
	},
	{"RemovingStranger", "etcd lists a member without an EtcdMember and without a volume. The operator removes it.", ""},

	// Members are slow, or run without serving.
	{"SlowDisk", "A member's mean WAL fsync latency is 50 ms or more.",
		"Check the disk and the node of that member. `kubectl etcd top` shows the latencies. " +
			"On cloud disks, `spec.storage.volumeAttributesClassName` can add IOPS."},
	{"SlowNetwork", "A member's round-trip time to every peer is at least 250 ms and at least 2.5 heartbeat intervals.",
		"Check the network of that member's node."},
	{"CPULimit", "A member is throttled at its CPU limit. It is not restarted for that.",
		"Raise the CPU limit in `spec.resources`, or find the busy client with `kubectl etcd top CLUSTER --clients`."},
	{"Overloaded", "A member is slow while it uses all its cores, or far more CPU than another one. It is not restarted for that.",
		"Find the busy client with `kubectl etcd top CLUSTER --clients`, or raise the CPU request in `spec.resources`."},
	{"RelievingLeader", "Leadership is transferred away from a slow member.", "See the condition `MembersSlow`."},
	{"WithholdingClients", "A slow member is removed from the client Service. It remains a voter.", "See the condition `MembersSlow`."},
	{"FreeingClients", "A slow or stuck member is restarted, so that its clients connect to the others.",
		"Look for the cause that the message names."},
	{"RemedyFailed", "A remediation, such as a leadership transfer or a compaction, had no effect or caused an OOM kill.",
		"See `status.remedies`. The operator retries after a change of limits, quota, members or data."},
	{"ReturningClients", "A member is in the client Service again.", ""},

	// Members are replaced.
	{"ReplacingMember", "A new member replaces one that is lost, or whose replacement was requested.", ""},
	{"ReplacementRefused", "The lost member cannot be replaced safely now.", seeObstacle},
	{"ReplacementManual", "`spec.memberReplacement.mode` is `Manual`, so the operator waits for your decision.",
		"Repair the member, or annotate its EtcdMember with `etcd-operator.cozystack.io/replace=true`."},
	{"AwaitingTurn", "A replacement or a rollout is queued: other clusters use all concurrency slots.",
		"Wait, or raise `limits.replacements` or `limits.rollouts` in the operator's chart."},
	{"PatchStarted", "A run of `updateStrategy.patches` has chosen a newer patch.", ""},
	{"Patched", "All members run the patch that a run has chosen.", ""},
	{"PatchSkipped", "A run of `updateStrategy.patches` has not applied the newest patch.",
		"Fix the cause in the message, or wait for the next run."},
	{"PatchFailed", "A scheduled patch did not start. The cluster keeps its previous version.",
		"Fix the cause in the message, and retry with `kubectl etcd upgrade`."},
	{"RolloutBegun", "A rollout is in progress, and holds a concurrency slot.", ""},
	{"ShardChanged", "Another installation of the operator manages the cluster now.", ""},
	{"ShardReleased", "An installation of the operator does not select the cluster, and leaves it to another one.",
		"If `ShardChanged` does not follow, correct the labels of the cluster, or start its shard."},
	{"ShardsOverlap", "Two installations of the operator select the cluster. The current owner keeps it.",
		"Correct `shard.selector` in their charts, or the labels of the cluster."},
	{"ReplacementBudgetSpent", "The operator has replaced `spec.memberReplacement.maxPerHour` members within the last hour, and waits.",
		"Find out why members fail. To replace one anyway, annotate its EtcdMember with `etcd-operator.cozystack.io/replace=true`."},
	{"MovingMember", "A new member on another node replaces a healthy one: see [draining nodes](../operations/nodes.md#drain-a-node).", ""},
	{
		"MoveGivenUp", "The operator gave up moving a member to another node. The member stays, and its intended replacement is removed.",
		"See the message for why the replacement could not take over.",
	},
	{"NodeCordoned",
		"The member moved because its node is cordoned. Draining the node with the member on it would have interrupted the cluster, " +
			"or cost its fault tolerance.", ""},
	{"NodeCrowded", "The member moved because too many members were on its node or in its zone.", ""},
	{"AwaitingReplacement", "A new setting requires new members, and with `spec.updateStrategy` `OnDelete` you choose when.",
		"Annotate the EtcdMembers one by one with `etcd-operator.cozystack.io/replace=true`."},
	{"RenewingMembers", "A new setting, such as another storage class, needs more than a restart. New members replace the old ones.", ""},
	{"RenewalRefused", "The next member cannot be replaced safely now.", seeObstacle},
	{"Renewed", "The member is removed because a new one with the new settings has replaced it.", ""},
	{"RemovedFromEtcd", "The member is removed because etcd does not list it any more.", ""},
	// +api: ReasonMembersBroken
	{"MembersBroken", "At least one member is lost or cannot use its data.", "See the message, and `status.failure` of the EtcdMember."},
	// +api: ReasonToleranceReduced
	{
		"ToleranceReduced", "The cluster serves, but tolerates fewer failures than its size allows.",
		"Do not drain nodes until the operator has repaired the cluster.",
	},
	{
		"MemberFailing", "Members have failed.",
		"See the message for each member's problem. The operator replaces a member once it is certain that it will not recover.",
	},
	{"MemberBroken", "Members are lost or cannot use their data.", "See `status.failure` of the EtcdMember."},
	{"MemberNotReady", "Members are not ready yet.", "If this continues, see the message for each member's problem."},

	// There is no quorum.
	// +api: ReasonQuorumLost
	{"QuorumLost", "A majority of the voters is unreachable. Clients can neither read nor write, and the operator changes nothing.",
		"Repair the members that the message names. If their data is lost, use `kubectl etcd recover`: see " +
			"[Disaster recovery](../operations/recovery.md)."},
	// +api: ReasonClusterUnreachable
	{
		"ClusterUnreachable", "The operator cannot reach the members. While a majority of their Pods is ready, clients may be served, " +
			"and `Available` and `Degraded` are `Unknown`.",
		"Check the Pods, and whether a network policy blocks the operator's connections to ports 2379 and 2381.",
	},
	{"Starting", "Members are starting.", ""},
	// +api: ReasonNoMembers
	{"NoMembers", "All members and their volumes are gone.", "Run `kubectl etcd recover` to restore the last snapshot."},
	// +api: ReasonRecovering
	{"Recovering", "The cluster is being rebuilt from [one copy of its data](../operations/recovery.md): a volume or a snapshot.",
		"The message says what the operator waits for. If a node does not respond, delete it, or name it in `spec.recovery.nodesOff`."},
	// +api: ReasonRecoveryPending
	{"RecoveryPending", "A recovery or restore is being prepared. No member has stopped yet.",
		"The message says what the operator waits for. `kubectl etcd recover --cancel` cancels the request."},
	// +api: ReasonRecoveryRefused
	{"RecoveryRefused", "`spec.recovery` has no effect, for example because its token is outdated.",
		"Remove `spec.recovery`, or retry with a new token."},
	// +api: ReasonRecoveryFailed
	{"RecoveryFailed", "The recovery has failed, has expired or was canceled. The cluster has its previous members and data.",
		"Repair what the message names, and retry with a new token."},
	// +api: ReasonNoUsableData
	{"NoUsableData", "A recovery has already removed the previous members, and the new member cannot restore the chosen data.",
		"Repair what the message names, or choose other data with `kubectl etcd restore --in-place`."},
	// +api: ReasonSingleCopy
	{"SingleCopy", "The cluster serves again after a recovery, but so far only one member has the data.",
		"Wait until another member has joined. If none does, see the message of the condition `Ready`."},
	{"StatusLost", "The status of the EtcdCluster is empty, although members exist, and none of them responds.",
		"Repair one member. The operator then restores the status."},
	{
		"VolumesWithoutMembers", "The cluster has volumes, but neither members nor a status.",
		"Restore the status, or [save the data](../operations/storage.md#recover-data-from-a-retained-volume) before you delete anything.",
	},
	{"AdoptingVolume", "An EtcdMember was deleted, but its volume still exists. The operator creates the EtcdMember again.", ""},
	{"SettingVolumeAside", "A PVC without a member is set aside: it is retained unused for a while, and then deleted.", ""},
	{"Orphaned", "The volume was set aside because no member uses it.", ""},
	{"DeletingVolume", "The operator deletes a PVC that was set aside: its retention has expired, or it is empty and uses up quota.", ""},

	// Alarms of etcd.
	// +api: ReasonNoSpaceAlarm
	{"NoSpaceAlarm", "A database has reached its quota. Clients can read and delete, but not write.",
		"Follow the message, or raise `spec.options.quotaBackendBytes`: see [tuning](../operations/tuning.md#when-the-database-is-full)."},
	// +api: ReasonCorruptAlarm
	{
		"CorruptAlarm", "etcd found members with different data and refuses writes.",
		"Wait until the operator has compared the data. It then replaces a member whose data differs, or asks you to request that.",
	},
	{"ComparingData", "The operator compares the data of all members.", ""},
	{"CorruptionUnclear", "etcd has raised the alarm CORRUPT and refuses writes, but all members have the same data.",
		"If the data is right, disarm the alarm: `etcdctl alarm disarm`. Otherwise restore the cluster from a snapshot."},
	{"DataDiverged", "A member's data differs from that of the majority.", "The operator replaces the member."},
	{"DataUnclear", "The data of the members could not be compared completely, or the last result has expired.",
		"See the message. The operator repeats the comparison."},
	{"DataDisputed", "The members' data differs, and no independent majority shows which is right. No working member is removed.",
		"[Decide which data to keep](../operations/consistency.md#if-no-majority-decides)."},
	{"DisarmingAlarm", "The cause of an alarm is gone, and the operator disarms it.", ""},
	{
		"DroppingHistory",
		"The database is full or nearly so, and old values and deleted keys still use space. The operator compacts the history. " +
			"It also compacts two revisions if a restarted member lacks the hash of the last compaction. Current keys stay.", "",
	},
	{"Defragmenting", "The operator returns the free space of the databases to the volumes, one member at a time. Either an EtcdDefrag " +
		"has requested this, or a database was full and keys have been deleted since.", ""},

	// Settings.
	{"UpdatingMember", "A member is restarted with the new configuration.", ""},
	{"AdaptingMember", "A member is updated without a restart.", ""},
	{"ResizingPod", "A member's CPU or memory is resized in place.", ""},
	{"Autoscaling", "The operator applies the recommendation of a VerticalPodAutoscaler.", ""},
	{"RecommendationWithdrawn", "Members cannot get the recommended resources.", "Add capacity, or set `maxAllowed` in the autoscaler."},
	{"RestartingMember", "A member restarts with new settings.", "If this continues, see why its Pod does not start."},
	{
		"RestartRefused", "No member can be restarted safely now.",
		seeObstacle,
	},
	{"Settling", "A member has just restarted. The operator restarts the next one only after this member has caught up.", ""},
	{
		"AwaitingPodDeletion", "`spec.updateStrategy` is `OnDelete`: members get new settings when you delete their Pods.",
		"Delete the Pods one by one, and wait each time until the new Pod is ready.",
	},
	{"ChangingPeerURL", "The peer URL of a member is being changed in etcd's member list.", ""},
	{
		"RecordingTemplate", "All members are healthy with the same configuration. The operator records it, and rolls back to it " +
			"if a later one fails.",
		"",
	},
	{"RollingBack", "A member did not start with the new configuration. All members are being rolled back.", ""},
	{"NotReady", "In `status.rollout.failed`: a voter did not become ready with the new configuration.", "See the message."},
	{"RolloutFailed", "A member did not start with the new configuration. All members were rolled back.",
		"See `status.rollout.failed`, and correct the spec. To retry the same settings: `kubectl etcd restart`."},
	{"TryingAgain", "The operator retries settings that Kubernetes refused earlier.", ""},
	// +api: ReasonRehearsing
	{"Rehearsing", "Startup check: etcd starts once in a separate Pod with the new settings, before members get them.", ""},
	// +api: ReasonRehearsalPassed
	{"RehearsalPassed", "Startup check: etcd starts with the new settings.", ""},
	// +api: ReasonRehearsalFailed
	{
		"RehearsalFailed", "Startup check: etcd does not start with the new settings. No member gets them.",
		"Correct the option that the message names. If the image cannot be pulled, check `spec.version` and the registry.",
	},
	// +api: ReasonQuotaBelowDatabase
	{
		"QuotaBelowDatabase",
		"`spec.options.quotaBackendBytes` is too small for the database. Members keep their quota, because etcd would refuse all writes " +
			"with the new one.",
		"Set the quota that the message names, or make the database smaller.",
	},
	// +api: ReasonNoRoomForLog
	{
		"NoRoomForLog", "The smallest volume cannot hold the WAL and a full database, or the memory limit is too low " +
			"for a Raft log of large writes.",
		"Raise `spec.storage.size` to the size in the message. For memory, act only if your writes are as large as the message says.",
	},
	// +api: ReasonQuotaLeavesNoRoom
	{
		"QuotaLeavesNoRoom", "The quota of the database is more than 80 % of the smallest volume.",
		"Enlarge `spec.storage.size`, or lower the quota.",
	},
	// +api: ReasonCustomizationNotAllowed
	{"CustomizationNotAllowed", "The spec sets a custom image, flags or variables, and the operator does not allow them.",
		"Undo that change, or ask an administrator to set the chart value `allowCustomization`."},
	// +api: ReasonCustomizationRefused
	{"CustomizationRefused", "`extraArgs` or `env` has an entry that the operator manages, or that endangers the data.",
		"Remove the entry that the message names."},
	{"MemoryLimitTooSmall", "The memory limit is below 1 MiB, so no member gets it. `512m` means half a byte.", "Write `512Mi`."},
	// +api: ReasonTimersTooFarApart
	{"TimersTooFarApart", "The new heartbeat interval or election timeout does not work together with that of the existing members.",
		"Change the values in several smaller steps, as the message says."},

	// Volumes.
	{"ExpandingVolume", "A volume is being enlarged.", ""},
	{"GrowingVolume", "The operator changes the size of a volume within `spec.storage.maxSize`.", ""},
	// +api: ReasonVolumeLimitReached
	{"VolumeLimitReached", "Volumes have grown to their limit, and may need more space.",
		"Raise `spec.storage.maxSize`, or follow the advice of `kubectl etcd usage CLUSTER`."},
	// +api: ReasonVolumeCannotGrow
	{"VolumeCannotGrow", "The StorageClass does not allow expansion, or an expansion was refused or has taken ten minutes.",
		"Correct the cause that the message names, or lower `spec.storage.maxSize`."},
	// +api: ReasonVolumeNotModified
	{"VolumeNotModified", "The change of a volume's VolumeAttributesClass was refused, has failed, or has taken ten minutes.",
		"Correct the cause that the message names, or change `spec.storage.volumeAttributesClassName`."},
	// +api: ReasonGrowthNeedsRestart
	{"GrowthNeedsRestart", "In a cluster of one or two members, a member needs a restart to use its larger volume.",
		"Delete its Pod when a short outage is acceptable."},
	{"VolumeExpansionRefused", "Kubernetes or the storage refuses to enlarge a volume.", "Correct the cause that the message quotes."},
	{"VolumeExpansionImpossible", "The StorageClass of a volume does not exist any more, so volumes can be neither enlarged nor created.",
		"Create it again, or set another one in `spec.storage.storageClassName`."},
	{"VolumeFull", "The volume of a member is full and cannot be enlarged.", "Have the member replaced: use the command in the message."},
	{"RetainingVolume", "The operator removes the ownerReference from a PVC, so that the PVC is retained when the cluster is deleted.", ""},
	{"OwningVolume", "The operator adds an ownerReference to a PVC, so that the PVC is deleted together with the cluster.", ""},

	// Entries of the history.
	{"Outage", "The cluster has stopped serving, the cause has become clearer, or it serves again.", "See `kubectl etcd history`."},
	{"QuorumGone", "The data of a majority is gone, so the cluster cannot recover by itself.",
		"[Recover it](../operations/recovery.md#when-the-cluster-does-not-serve)."},
	{"Replacement", "The replacement of a member has begun or ended.", ""},
	{"Rollout", "A rollout has begun or ended.", ""},
	{"Restore", "A restore or a recovery has begun or ended.", ""},
	{"KeyRestore", "Somebody has run `kubectl etcd restore-keys`.", ""},

	// Versions.
	{"VersionRefused", "The cluster cannot change to `spec.version` in one step.", "Set the version that the message names."},
	{"DowngradeNotAllowed", "`spec.version` has an older minor version than the members, as after a rollback of a release. They keep theirs.",
		"Set `spec.version` to the members' version, or [allow the downgrade](../operations/upgrading.md#downgrade)."},
	{"PreflightFailed", "The version changes once all checks pass.",
		"See `status.rollout.checks`, or run `kubectl etcd upgrade` with `--dry-run`."},
	{"Ready", "All checks pass, and the version can change.", ""},
	{"Changing", "Members are getting the new version.", ""},
	{"TakingSnapshot", "A snapshot is taken before the minor version changes.", ""},
	{"AwaitingSnapshot", "The version changes once the snapshot is complete.", "See the message if the snapshot waits for something."},
	{
		"SnapshotFailed", "The snapshot before the change of the minor version failed.",
		"See the EtcdSnapshot that the message names. The operator takes another one.",
	},
	{"AwaitingClusterVersion", "All members run the new version. etcd takes some seconds to update the cluster version.", ""},
	{"EnablingDowngrade", "etcd prepares its data for the older minor version.", ""},
	{"Downgrading", "Members restart with the older minor version.", ""},
	{"AwaitingDowngrade", "All members run the older version. etcd takes some seconds to finish the downgrade.", ""},
	{"Downgraded", "The downgrade is complete.", ""},
	{"CancellingDowngrade", "The downgrade is cancelled.", ""},
	{"DowngradeCancelled", "The downgrade was cancelled, and all members run the newer version.", ""},

	// Pausing.
	{"Pausing", "Members are being stopped because `spec.replicas` is 0.", ""},
	{
		"CannotPause", "Data would be lost if all Pods stopped, so they keep running.",
		"See the message. Set `spec.replicas` above 0 again, or first replace the members that the message names.",
	},
	{"Resuming", "Members are being started again.", ""},

	// Access.
	{"AwaitingCertificates", "Certificates are missing or invalid. Members keep their current ones.", "See the condition `TLSReady`."},
	{"AuthPending", "Users, roles or passwords do not match `spec.auth` yet.", "See the condition `AuthReady`."},
	// +api: ReasonAuthRequired
	{"AuthRequiredNotConfigured", "etcd requires a password, and the operator has none that works.",
		"Set `spec.auth.rootCredentialsSecretRef` to a Secret with the password of user root."},
	{
		"CertificateRefused", "Members reject the operator's client certificate, because they trust another CA.",
		"See the message, and the condition `TLSReady`. Clients are not affected until the members restart with a new CA.",
	},

	// +api: ReasonDeadlineExceeded
	{"DeadlineExceeded", "The cluster has made no progress for longer than `spec.progressDeadlineSeconds`.", "See the message."},
}
