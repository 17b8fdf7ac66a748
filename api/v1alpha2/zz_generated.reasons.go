// Code generated from the lists in internal/reasons by "make generate". DO NOT EDIT.

package v1alpha2

// Reasons of conditions and Events. The constants that begin with Failure are values of MemberFailure.Reason.
// docs/reference/reasons.md has all reasons, and says what to do. docs/reference/evidence.md says when a member is replaced.
const (
	// FailureAddressInUse: Another process uses one of etcd's ports.
	FailureAddressInUse = "AddressInUse"
	// FailureConfigurationRefused: etcd does not accept its flags.
	FailureConfigurationRefused = "ConfigurationRefused"
	// FailureContainerNotCreated: The node cannot create or start a container of the Pod.
	FailureContainerNotCreated = "ContainerNotCreated"
	// FailureCorruptDatabase: etcd cannot read its database.
	FailureCorruptDatabase = "CorruptDatabase"
	// FailureCorruptLog: etcd cannot read its WAL.
	FailureCorruptLog = "CorruptLog"
	// FailureCrashing: etcd exits repeatedly.
	FailureCrashing = "Crashing"
	// FailureDataDiverged: The member's data differs from that of the majority.
	FailureDataDiverged = "DataDiverged"
	// FailureDataInconsistent: When the member started, it found that its data differs from that of its peers.
	FailureDataInconsistent = "DataInconsistent"
	// FailureDataLost: The volume is empty or lacks the WAL, although the member has run on it.
	FailureDataLost = "DataLost"
	// FailureDataUnreadable: The volume cannot be read or written.
	FailureDataUnreadable = "DataUnreadable"
	// FailureDiskFull: The database and the WAL have filled the volume.
	FailureDiskFull = "DiskFull"
	// FailureForeignData: The volume holds the data of another member or cluster.
	FailureForeignData = "ForeignData"
	// FailureImage: The image cannot be pulled.
	FailureImage = "ImageUnavailable"
	// FailureMembershipMoved: Members joined or left before this one started for the first time, so its configuration is outdated.
	FailureMembershipMoved = "MembershipMoved"
	// FailureMemoryLost: The Pod that held the data in memory is gone.
	FailureMemoryLost = "MemoryLost"
	// FailureNameTaken: The member needs an object whose name is already used by an object that does not belong to it.
	FailureNameTaken = "NameTaken"
	// FailureNodeDown: The node is down. The member can move to another node, but only after you confirm that this one is off.
	FailureNodeDown = "NodeDown"
	// FailureNodeLost: The node is gone or down, and no other node can access the data of the member.
	FailureNodeLost = "NodeLost"
	// FailureNotServing: etcd runs, but cannot serve linearizable reads. If a majority serves without the member, the operator restarts
	// it, and replaces it if that does not help.
	FailureNotServing = "NotServing"
	// FailureOutOfMemory: The container was OOM-killed at its memory limit.
	FailureOutOfMemory = "OutOfMemory"
	// FailurePeerURLMismatch: etcd lists the new member under another peer URL.
	FailurePeerURLMismatch = "PeerURLMismatch"
	// FailurePodRefused: Kubernetes refuses the Pod or the volume, for example because of a quota or a policy.
	FailurePodRefused = "PodRefused"
	// FailureRemovedFromEtcd: etcd reports that the member was removed.
	FailureRemovedFromEtcd = "RemovedFromEtcd"
	// FailureRequested: In status.failure: a replacement of the member was requested with the annotation
	// etcd-operator.cozystack.io/replace. In the conditions VolumeExpanding and VolumeModifying: the change of the volume was requested.
	FailureRequested = "Requested"
	// FailureRestore: The snapshot cannot be restored.
	FailureRestore = "RestoreFailed"
	// FailureSidecarFailing: A container that something else has added to the Pod fails, such as the proxy of a service mesh. The
	// Service routes no clients to this member.
	FailureSidecarFailing = "SidecarFailing"
	// FailureSnapshotTooNew: The snapshot comes from a newer minor version of etcd than spec.version.
	FailureSnapshotTooNew = "SnapshotTooNew"
	// FailureUnreachable: etcd runs, but neither the operator nor the leader reaches it.
	FailureUnreachable = "Unreachable"
	// FailureUnschedulable: No node accepts the Pod.
	FailureUnschedulable = "Unschedulable"
	// FailureVersionRefused: This version of etcd cannot read the data directory, which another version wrote.
	FailureVersionRefused = "VersionRefused"
	// FailureVolumeLost: The PersistentVolume behind the PVC is gone.
	FailureVolumeLost = "VolumeLost"
	// FailureVolumeMissing: The PersistentVolumeClaim was deleted, or replaced by another one with the same name.
	FailureVolumeMissing = "VolumeMissing"
	// FailureVolumeTerminating: The PersistentVolumeClaim was deleted, but exists as long as the Pod does.
	FailureVolumeTerminating = "VolumeTerminating"
	// FailureWebhookUnavailable: Kubernetes cannot create the Pod or the volume, because an admission webhook does not respond.
	FailureWebhookUnavailable = "WebhookUnavailable"
	// ReasonAccessKept: After a promotion, some users, roles or passwords are as on the former primary, and not as spec.auth declares
	// them.
	ReasonAccessKept = "AccessKept"
	// ReasonAllMembersHealthy: No member is broken.
	ReasonAllMembersHealthy = "AllMembersHealthy"
	// ReasonAsDesired: The cluster matches its spec.
	ReasonAsDesired = "AsDesired"
	// ReasonAuthConflict: A user or role of spec.auth already exists in etcd, and the operator did not create it.
	ReasonAuthConflict = "AuthConflict"
	// ReasonAuthRequired: etcd requires a password, and the operator has none that works.
	ReasonAuthRequired = "AuthRequiredNotConfigured"
	// ReasonAwaitingBinding: The Pod waits for the scheduler, or until its volume is provisioned.
	ReasonAwaitingBinding = "AwaitingBinding"
	// ReasonAwaitingDefrag: An earlier EtcdDefrag of the same cluster is unfinished.
	ReasonAwaitingDefrag = "AwaitingDefrag"
	// ReasonAwaitingKubelet: The node attaches and mounts the Pod's volumes, or pulls its images.
	ReasonAwaitingKubelet = "AwaitingKubelet"
	// ReasonAwaitingNode: An autoscaler adds a node for the Pod.
	ReasonAwaitingNode = "AwaitingNode"
	// ReasonAwaitingTLS: A member serves clients without TLS, and the operator does not send passwords unencrypted.
	ReasonAwaitingTLS = "AwaitingTLS"
	// ReasonAwaitingWholeCluster: Authentication is enabled once all members are healthy.
	ReasonAwaitingWholeCluster = "AwaitingWholeCluster"
	// ReasonBelowThreshold: rule of the EtcdDefrag does not select the member. Without a rule, members with more than 200 MiB of free
	// space are selected.
	ReasonBelowThreshold = "BelowThreshold"
	// ReasonBootstrapFailed: The initial members did not form a cluster within spec.progressDeadlineSeconds.
	ReasonBootstrapFailed = "BootstrapFailed"
	// ReasonBootstrapping: The initial members are being created or started.
	ReasonBootstrapping = "Bootstrapping"
	// ReasonCertManagerMissing: The spec names an issuer of cert-manager, which is not installed.
	ReasonCertManagerMissing = "CertManagerNotInstalled"
	// ReasonCertificateInvalid: A certificate, key or CA in a Secret cannot be used. Members keep their current certificates.
	ReasonCertificateInvalid = "CertificateInvalid"
	// ReasonCertificatePending: Certificates have not been issued yet.
	ReasonCertificatePending = "CertificatePending"
	// ReasonCertificatesValid: All members use valid, current certificates.
	ReasonCertificatesValid = "CertificatesValid"
	// ReasonChangingTransport: TLS is being turned on or off, one member at a time.
	ReasonChangingTransport = "ChangingTransport"
	// ReasonClaimMissing: The PersistentVolumeClaim that the destination names does not exist.
	ReasonClaimMissing = "ClaimMissing"
	// ReasonClusterMissing: The EtcdCluster does not exist, or is being deleted.
	ReasonClusterMissing = "ClusterMissing"
	// ReasonClusterNotReady: No snapshot can be taken now: the cluster has not formed, is paused, or does not serve.
	ReasonClusterNotReady = "ClusterNotReady"
	// ReasonClusterUnreachable: The operator cannot reach the members. While a majority of their Pods is ready, clients may be served,
	// and Available and Degraded are Unknown.
	ReasonClusterUnreachable = "ClusterUnreachable"
	// ReasonCorruptAlarm: etcd found members with different data and refuses writes.
	ReasonCorruptAlarm = "CorruptAlarm"
	// ReasonCredentialsMissing: A Secret that spec.auth names does not exist, or holds no password that etcd accepts.
	ReasonCredentialsMissing = "CredentialsMissing"
	// ReasonCustomizationNotAllowed: The spec sets a custom image, flags or variables, and the operator does not allow them.
	ReasonCustomizationNotAllowed = "CustomizationNotAllowed"
	// ReasonCustomizationRefused: extraArgs or env has an entry that the operator manages, or that endangers the data.
	ReasonCustomizationRefused = "CustomizationRefused"
	// ReasonDeadlineExceeded: The cluster has made no progress for longer than spec.progressDeadlineSeconds.
	ReasonDeadlineExceeded = "DeadlineExceeded"
	// ReasonDefragFailed: At least one member was not defragmented, or Kubernetes refuses new EtcdDefrags.
	ReasonDefragFailed = "DefragFailed"
	// ReasonDefragmented: The selected members were defragmented.
	ReasonDefragmented = "Defragmented"
	// ReasonDefragmenting: Members are being defragmented.
	ReasonDefragmenting = "Defragmenting"
	// ReasonEvenSizeGainsNothing: spec.replicas is even. Such a cluster tolerates no more failures than one with one member fewer.
	ReasonEvenSizeGainsNothing = "EvenSizeGainsNothing"
	// ReasonExpansionFailed: The storage or the node failed to enlarge or modify the volume.
	ReasonExpansionFailed = "Failed"
	// ReasonExpansionPendingOnNode: The node still has to enlarge the file system.
	ReasonExpansionPendingOnNode = "FileSystemResizePending"
	// ReasonExpansionRefused: Kubernetes refuses to enlarge or modify the volume.
	ReasonExpansionRefused = "Refused"
	// ReasonExpansionRequested: In status.failure: a replacement of the member was requested with the annotation
	// etcd-operator.cozystack.io/replace. In the conditions VolumeExpanding and VolumeModifying: the change of the volume was requested.
	ReasonExpansionRequested = "Requested"
	// ReasonExpansionResizing: The storage enlarges the volume.
	ReasonExpansionResizing = "Resizing"
	// ReasonFaultyVersion: etcd before 3.5.6 can damage its data if it crashes while it is defragmented.
	ReasonFaultyVersion = "FaultyVersion"
	// ReasonFormerPrimaryRuns: Split brain: a promoted cluster and its former primary are both running.
	ReasonFormerPrimaryRuns = "FormerPrimaryRuns"
	// ReasonGrowthNeedsRestart: In a cluster of one or two members, a member needs a restart to use its larger volume.
	ReasonGrowthNeedsRestart = "GrowthNeedsRestart"
	// ReasonInUse: A new cluster is being created from the snapshot. The stored data is deleted after that.
	ReasonInUse = "InUse"
	// ReasonInterrupted: The etcd container restarted before the defragmentation was done. The database is unchanged.
	ReasonInterrupted = "Interrupted"
	// ReasonInvalidSchedule: spec.schedule or spec.timeZone is invalid.
	ReasonInvalidSchedule = "InvalidSchedule"
	// ReasonJobRefused: Kubernetes refuses the Job or its Pod, for example because of a quota or a policy.
	ReasonJobRefused = "JobRefused"
	// ReasonMadeByEarlierOperator: Operator 0.5 created this cluster, and this version cannot adopt it, for example because it is
	// unknown which members form it. The operator changes nothing.
	ReasonMadeByEarlierOperator = "MadeByEarlierOperator"
	// ReasonMemberDormant: The cluster is paused, and the member's Pod is stopped.
	ReasonMemberDormant = "Dormant"
	// ReasonMemberGone: The member has left the cluster in the meantime.
	ReasonMemberGone = "MemberGone"
	// ReasonMemberLeaving: The member is being removed.
	ReasonMemberLeaving = "Leaving"
	// ReasonMemberNotServing: etcd runs, but cannot serve linearizable reads. If a majority serves without the member, the operator
	// restarts it, and replaces it if that does not help.
	ReasonMemberNotServing = "NotServing"
	// ReasonMemberNotYetVoter: The member is a learner, or has not joined yet.
	ReasonMemberNotYetVoter = "NotYetVoter"
	// ReasonMemberServing: The member serves clients.
	ReasonMemberServing = "Serving"
	// ReasonMemberStarting: The member is starting.
	ReasonMemberStarting = "Starting"
	// ReasonMemberVersionAsDesired: The member runs the version of the spec.
	ReasonMemberVersionAsDesired = "AsDesired"
	// ReasonMemberVersionDiffers: The member's version differs from the one in its spec. Members restart one by one.
	ReasonMemberVersionDiffers = "Differs"
	// ReasonMemberVoter: The member is a voter, and the operator has recorded its member ID and its volume.
	ReasonMemberVoter = "Voter"
	// ReasonMembersBroken: At least one member is lost or cannot use its data.
	ReasonMembersBroken = "MembersBroken"
	// ReasonNameTaken: The operator needs an object for certificates whose name is already used by an object that does not belong to the
	// cluster.
	ReasonNameTaken = "NameTaken"
	// ReasonNoMembers: All members and their volumes are gone.
	ReasonNoMembers = "NoMembers"
	// ReasonNoRoomForCopy: The volume lacks the free space for the temporary copy of the database.
	ReasonNoRoomForCopy = "NoRoomForCopy"
	// ReasonNoRoomForLog: The smallest volume cannot hold the WAL and a full database, or the memory limit is too low for a Raft log of
	// large writes.
	ReasonNoRoomForLog = "NoRoomForLog"
	// ReasonNoSpaceAlarm: A database has reached its quota. Clients can read and delete, but not write.
	ReasonNoSpaceAlarm = "NoSpaceAlarm"
	// ReasonNoUsableData: A recovery has already removed the previous members, and the new member cannot restore the chosen data.
	ReasonNoUsableData = "NoUsableData"
	// ReasonNotNamed: members of the EtcdDefrag does not name the member.
	ReasonNotNamed = "NotNamed"
	// ReasonNothingToReclaim: No database has enough free space for spec.rule to select its member.
	ReasonNothingToReclaim = "NothingToReclaim"
	// ReasonOutsideWindow: The policy waits for the next time of spec.schedule. Without a schedule, it waits until an hour after its
	// last EtcdDefrag.
	ReasonOutsideWindow = "OutsideWindow"
	// ReasonPaused: spec.replicas is 0: all Pods are stopped, and all volumes are kept.
	ReasonPaused = "Paused"
	// ReasonPoliciesCurrent: The NetworkPolicies match the spec. Without spec.networkPolicy, the message says who may connect.
	ReasonPoliciesCurrent = "PoliciesCurrent"
	// ReasonPoliciesNotAllowed: The operator may not apply spec.networkPolicy.
	ReasonPoliciesNotAllowed = "PoliciesNotAllowed"
	// ReasonPoliciesPending: The operator has not written all NetworkPolicies yet.
	ReasonPoliciesPending = "PoliciesPending"
	// ReasonPoliciesStillNeeded: The spec has no policies, but without those of the operator, everyone could connect, or the members
	// might be isolated.
	ReasonPoliciesStillNeeded = "PoliciesStillNeeded"
	// ReasonPolicyRefused: Kubernetes rejects a request for a NetworkPolicy. Existing policies stay as they are.
	ReasonPolicyRefused = "PolicyRefused"
	// ReasonQuorumAvailable: A majority of the voters is healthy, and clients can read and write. At least one voter is not healthy.
	ReasonQuorumAvailable = "QuorumAvailable"
	// ReasonQuorumHealthy: All voters are healthy.
	ReasonQuorumHealthy = "QuorumHealthy"
	// ReasonQuorumLost: A majority of the voters is unreachable. Clients can neither read nor write, and the operator changes nothing.
	ReasonQuorumLost = "QuorumLost"
	// ReasonQuotaBelowDatabase: spec.options.quotaBackendBytes is too small for the database. Members keep their quota, because etcd
	// would refuse all writes with the new one.
	ReasonQuotaBelowDatabase = "QuotaBelowDatabase"
	// ReasonQuotaLeavesNoRoom: The quota of the database is more than 80 % of the smallest volume.
	ReasonQuotaLeavesNoRoom = "QuotaLeavesNoRoom"
	// ReasonReconciled: The operator has nothing left to change.
	ReasonReconciled = "Reconciled"
	// ReasonReconcilingDisabled: An annotation of the EtcdCluster stops the operator from changing it.
	ReasonReconcilingDisabled = "ReconcilingDisabled"
	// ReasonRecovering: The cluster is being rebuilt from one copy of its data: a volume or a snapshot.
	ReasonRecovering = "Recovering"
	// ReasonRecoveryFailed: The recovery has failed, has expired or was canceled. The cluster has its previous members and data.
	ReasonRecoveryFailed = "RecoveryFailed"
	// ReasonRecoveryPending: A recovery or restore is being prepared. No member has stopped yet.
	ReasonRecoveryPending = "RecoveryPending"
	// ReasonRecoveryRefused: spec.recovery has no effect, for example because its token is outdated.
	ReasonRecoveryRefused = "RecoveryRefused"
	// ReasonRefusedByEtcd: etcd returned an error, and the database is unchanged.
	ReasonRefusedByEtcd = "RefusedByEtcd"
	// ReasonRehearsalFailed: Startup check: etcd does not start with the new settings. No member gets them.
	ReasonRehearsalFailed = "RehearsalFailed"
	// ReasonRehearsalPassed: Startup check: etcd starts with the new settings.
	ReasonRehearsalPassed = "RehearsalPassed"
	// ReasonRehearsing: Startup check: etcd starts once in a separate Pod with the new settings, before members get them.
	ReasonRehearsing = "Rehearsing"
	// ReasonRestoring: The first member is being created from the snapshot in spec.bootstrap.
	ReasonRestoring = "Restoring"
	// ReasonRisksFound: The cluster has risks that may cause an outage or a loss of data later: for example, two of three members are on
	// one node, a certificate expires soon, or there is no backup. The message names the checks that have found them.
	ReasonRisksFound = "RisksFound"
	// ReasonRootRefused: Authentication is on, and no known password of root works.
	ReasonRootRefused = "RootRefused"
	// ReasonRootWithoutPassword: The spec names a password for root, but root was created without one.
	ReasonRootWithoutPassword = "RootWithoutPassword"
	// ReasonSandboxFailed: The node cannot create the sandbox of the Pod, which includes its network.
	ReasonSandboxFailed = "SandboxFailed"
	// ReasonSecretMissing: A Secret that the spec names, or that the members still need, does not exist.
	ReasonSecretMissing = "SecretMissing"
	// ReasonSecretRefused: Kubernetes refuses the Secret for the operator's own credentials.
	ReasonSecretRefused = "SecretRefused"
	// ReasonSingleCopy: The cluster serves again after a recovery, but so far only one member has the data.
	ReasonSingleCopy = "SingleCopy"
	// ReasonSnapshotComplete: The snapshot is stored, and was read back.
	ReasonSnapshotComplete = "Complete"
	// ReasonSnapshotSaving: A Job saves the snapshot, or reads the stored one for an EtcdSnapshot that a backup tool has restored.
	ReasonSnapshotSaving = "Saving"
	// ReasonStandby: The cluster follows an archive, and serves no clients until it is promoted.
	ReasonStandby = "Standby"
	// ReasonStandbyBehind: A standby has not been able to follow its archive for a minute.
	ReasonStandbyBehind = "StandbyBehind"
	// ReasonStandbyUnfit: If promoted, the standby could not serve the primary's clients. Or spec.standby was removed, and the promotion
	// could lose writes.
	ReasonStandbyUnfit = "StandbyUnfit"
	// ReasonStoreUnreadable: The Secret or PVC for the store cannot be read.
	ReasonStoreUnreadable = "StoreUnreadable"
	// ReasonSuspended: spec.suspend is true.
	ReasonSuspended = "Suspended"
	// ReasonTimersTooFarApart: The new heartbeat interval or election timeout does not work together with that of the existing members.
	ReasonTimersTooFarApart = "TimersTooFarApart"
	// ReasonToleranceReduced: The cluster serves, but tolerates fewer failures than its size allows.
	ReasonToleranceReduced = "ToleranceReduced"
	// ReasonVolumeCannotGrow: The StorageClass does not allow expansion, or an expansion was refused or has taken ten minutes.
	ReasonVolumeCannotGrow = "VolumeCannotGrow"
	// ReasonVolumeLimitReached: Volumes have grown to their limit, and may need more space.
	ReasonVolumeLimitReached = "VolumeLimitReached"
	// ReasonVolumeNotModified: The change of a volume's VolumeAttributesClass was refused, has failed, or has taken ten minutes.
	ReasonVolumeNotModified = "VolumeNotModified"
)
