package v1alpha2

// Labels and annotations that the operator sets or reads.
const (
	// LabelCluster is the name of the EtcdCluster that an object belongs to.
	LabelCluster = "etcd-operator.cozystack.io/cluster"
	// LabelClusterUID is the UID of that EtcdCluster. A cluster that is created again with the same name has another UID.
	LabelClusterUID = "etcd-operator.cozystack.io/cluster-uid"
	// LabelMember is the name of the EtcdMember that a Pod or volume belongs to.
	LabelMember = "etcd-operator.cozystack.io/member"
	// LabelOrdinal is the number of the member in its cluster. Numbers are never reused.
	LabelOrdinal = "etcd-operator.cozystack.io/ordinal"
	// LabelRole on a member Pod is "voter" or "learner". The client Service uses it to select voters.
	LabelRole = "etcd-operator.cozystack.io/role"
	// LabelTakesClients on a member Pod is "false" while it is excluded from the client Service, and otherwise "true".
	LabelTakesClients = "etcd-operator.cozystack.io/takes-clients"

	// RoleVoter marks the Pod of a member that votes, once the operator has recorded its member ID and its volume.
	RoleVoter = "voter"
	// RoleLearner marks the Pod of every other member.
	RoleLearner = "learner"

	// AnnotationReconcile with the value "disabled" on an EtcdCluster stops all changes of that cluster by the operator. The status is
	// still updated. Backups continue, but retention deletes none.
	AnnotationReconcile = "etcd-operator.cozystack.io/reconcile"
	// AnnotationRestartedAt on an EtcdCluster, with any new value, restarts its members one after the other, as on a
	// Deployment.
	AnnotationRestartedAt = "kubectl.kubernetes.io/restartedAt"
	// AnnotationMemberUID on a volume is the UID of the EtcdMember that it was created for.
	AnnotationMemberUID = "etcd-operator.cozystack.io/member-uid"
	// SetAsideScaledDown is the value of LabelSetAside on volumes that the policy whenScaled retains. The operator never
	// deletes them.
	SetAsideScaledDown = "ScaledDown"
	// SetAsideRestored is the value of LabelSetAside on the volumes of a deleted cluster that its successor was restored from.
	SetAsideRestored = "Restored"
	// AnnotationMemberID is etcd's member ID in hexadecimal.
	//
	//   - On a volume: the member whose Raft state the volume holds, as a voter or as a learner about to be promoted. The volume outlives
	//     its EtcdMember, so the operator can recreate an EtcdMember that was deleted by accident.
	//   - On a Pod: the member has run before. If its data is missing, it was lost.
	//   - On an EtcdMember: the ID that etcd assigned to a joining member, recorded before its first start.
	AnnotationMemberID = "etcd-operator.cozystack.io/member-id"
	// AnnotationDataDirectory on a volume is EtcdMemberSpec.DataDirectory, if that is set. With this annotation and the
	// next two, the operator can recreate a deleted EtcdMember from its volume.
	AnnotationDataDirectory = "etcd-operator.cozystack.io/data-directory"
	// AnnotationClaimName on a volume is EtcdMemberSpec.ClaimName, if that is set.
	AnnotationClaimName = "etcd-operator.cozystack.io/claim-name"
	// AnnotationHeadlessService on a volume is EtcdMemberSpec.HeadlessService, if that is set.
	AnnotationHeadlessService = "etcd-operator.cozystack.io/headless-service"
	// AnnotationPeerScheme on a volume is the scheme of its member's peer URL: http or https. A deleted EtcdMember is recreated with
	// this scheme, because etcd can change a peer URL only while it has a quorum.
	AnnotationPeerScheme = "etcd-operator.cozystack.io/peer-scheme"
	// AnnotationUID on a Pod or a volume of a member repeats the UID of that object. A copy, for example from a backup tool, gets
	// a new UID but keeps the annotation, and so can be recognized. etcd never starts in a copied Pod, and no member uses a copied
	// volume, because its data may be old. An EtcdCluster gets it once it has bootstrapped, and its copies wait for AnnotationStartWith.
	AnnotationUID = "etcd-operator.cozystack.io/uid"
	// AnnotationStartWith on an EtcdCluster chooses the initial data of a cluster that waits for that choice: "nothing-<uid>" to start
	// empty, "snapshot-<uid>" to start from spec.bootstrap, or JSON with the fields of status.firstData. <uid> is the UID of the
	// EtcdCluster, so the choice does not apply to a copy.
	AnnotationStartWith = "etcd-operator.cozystack.io/start-with"
	// LabelSetAside on a volume is the reason why it was taken out of use. Such a volume is never used again.
	LabelSetAside = "etcd-operator.cozystack.io/set-aside"
	// AnnotationSetAsideAt on such a volume is the time when it was set aside, in RFC 3339.
	// spec.storage.replacedVolumeTTLSeconds counts from it.
	AnnotationSetAsideAt = "etcd-operator.cozystack.io/set-aside-at"
	// AnnotationEmpty with the value "true" on such a volume means that the launcher found no data on it at all.
	AnnotationEmpty = "etcd-operator.cozystack.io/empty"
	// AnnotationStart on a member Pod is the value of EtcdMemberSpec.Start that the Pod was created with.
	AnnotationStart = "etcd-operator.cozystack.io/start"
	// AnnotationPeerAddresses on a member Pod has the addresses of the other members, as lines for /etc/hosts.
	AnnotationPeerAddresses = "etcd-operator.cozystack.io/peer-addresses"
	// AnnotationCertificates on a member Pod has the serial numbers of the certificates that the member should use.
	// When it changes, the kubelet updates the mounted certificates immediately instead of within a minute.
	AnnotationCertificates = "etcd-operator.cozystack.io/certificates"
	// AnnotationAddedLabels lists the labels that an object has from the spec of its cluster. The operator removes these, and no
	// others, when they leave the spec.
	AnnotationAddedLabels = "etcd-operator.cozystack.io/added-labels"
	// AnnotationAddedAnnotations is like AnnotationAddedLabels, for annotations.
	AnnotationAddedAnnotations = "etcd-operator.cozystack.io/added-annotations"
	// AnnotationAddedSettings is like AnnotationAddedLabels, for the fields of a Certificate of cert-manager.
	AnnotationAddedSettings = "etcd-operator.cozystack.io/added-settings"
	// AnnotationClientTrust on a Pod that version 0.5 of the operator created is the hash of the CA bundle that its member
	// trusts for clients. Without it, the member does not require certificates.
	AnnotationClientTrust = "etcd-operator.cozystack.io/client-trust"
	// AnnotationPeerTrust on such a Pod is the hash of the CA bundle that its member trusts for other members.
	AnnotationPeerTrust = "etcd-operator.cozystack.io/peer-trust"
	// AnnotationTemplate is a hash of settings.
	//
	//   - On a Pod: the settings that it was created with. This includes the Pod of a startup check.
	//   - On an EtcdMember: the settings that the member needs now. An older Pod with the same hash stays; it does not have
	//     to be replaced.
	AnnotationTemplate = "etcd-operator.cozystack.io/template"
	// AnnotationReplace on an EtcdMember requests its replacement, regardless of spec.memberReplacement.mode. Any value does, such as
	// "true", except "", "false", "no", "off", "0" and "cancel".
	AnnotationReplace = "etcd-operator.cozystack.io/replace"
	// AnnotationAllowDeletion with the value "true" on an EtcdMember or a data volume allows users to delete it.
	AnnotationAllowDeletion = "etcd-operator.cozystack.io/allow-deletion"
	// GateFirstStart is a scheduling gate. It holds a Pod back until the operator has recorded that this Pod uses the member's
	// StartGrant, the single permission to start on an empty volume.
	GateFirstStart = "etcd-operator.cozystack.io/first-start"
	// ReconcileDisabled is the only value of AnnotationReconcile that has an effect.
	ReconcileDisabled = "disabled"
)

// Condition types. Ready, Reconciling and Stalled follow kstatus.
const (
	// ConditionReady is True when the cluster matches its spec. This includes a paused cluster with replicas 0.
	ConditionReady = "Ready"
	// ConditionReconciling is present, and True, only while the operator makes changes or waits for something.
	ConditionReconciling = "Reconciling"
	// ConditionStalled is present, and True, only if the cluster cannot match its spec without manual action.
	ConditionStalled = "Stalled"
	// ConditionAvailable is True when the cluster serves linearizable reads and writes.
	ConditionAvailable = "Available"
	// ConditionProgressing is True while the cluster gets closer to its spec.
	ConditionProgressing = "Progressing"
	// ConditionDegraded is True when a member is broken, or when the cluster tolerates fewer failures than its size
	// allows.
	ConditionDegraded = "Degraded"
	// ConditionRollingOut is present while a rollout counts towards the operator's limit on concurrent rollouts. Its lastTransitionTime is
	// when that began.
	ConditionRollingOut = "RollingOut"
	// ConditionSpareReady is True when the spare could replace a lost voter at once. It needs memberReplacement.spare.
	ConditionSpareReady = "SpareReady"
	// ConditionMembersSlow is present while the disk or the network of a member is slow. It names the worst member.
	ConditionMembersSlow = "MembersSlow"
	// ConditionEvenSize is True when spec.replicas is even and above 0. Such a cluster tolerates no more failures than one
	// with one member less.
	ConditionEvenSize = "EvenSize"
	// ConditionQuotaNearVolumeSize is True when options.quotaBackendBytes is more than 80 % of the smallest volume.
	ConditionQuotaNearVolumeSize = "QuotaNearVolumeSize"
	// ConditionSmallVolume is True when the smallest volume cannot hold the WAL and a full database.
	ConditionSmallVolume = "SmallVolume"
	// ConditionWriteSizeLimited is True when the memory limit is too low for a Raft log of the largest writes that etcd accepts.
	ConditionWriteSizeLimited = "WriteSizeLimited"
	// ConditionWriteRefused is True while Kubernetes keeps refusing a write of the operator for this cluster.
	ConditionWriteRefused = "WriteRefused"
	// ConditionAtRisk is True while checks of "kubectl etcd doctor" warn about the cluster. Its message has their names.
	ConditionAtRisk = "AtRisk"
	// ConditionUpgradeReady is present while the spec requests another minor version of etcd. It is True when all checks
	// in status.rollout.checks have passed. If it is False, its message names the failed ones.
	ConditionUpgradeReady = "UpgradeReady"
	// ConditionAuthReady is True when authentication, users and roles match the spec. It is absent if the spec declares none of them. Its
	// reason is AuthRequiredNotConfigured if etcd requires credentials that the operator lacks.
	ConditionAuthReady = "AuthReady"
	// ConditionJoined (EtcdMember) is True once the member votes, and the operator has recorded its member ID and its volume.
	ConditionJoined = "Joined"
	// ConditionVersionDrifted (EtcdMember) is True when the Pod runs another version than the spec requests.
	ConditionVersionDrifted = "VersionDrifted"
	// ConditionVolumeExpanding (EtcdMember) is True while the member's volume is smaller than storage.size. Its reason is
	// the state of the expansion.
	ConditionVolumeExpanding = "VolumeExpanding"
	// ConditionPodPending (EtcdMember) is True while Kubernetes takes long to start the member's Pod.
	ConditionPodPending = "PodPending"
)

// Condition types of EtcdCluster with the names that existing Go programs use.
const (
	ClusterAvailable   = ConditionAvailable
	ClusterProgressing = ConditionProgressing
	ClusterDegraded    = ConditionDegraded
)
