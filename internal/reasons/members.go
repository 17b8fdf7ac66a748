package reasons

// members explains the reasons in the conditions, failures and Events of an EtcdMember.
var members = []Reason{
	// Conditions.
	// +api: ReasonMemberServing
	{"Serving", "The member serves clients.", ""},
	// +api: FailureNotServing ReasonMemberNotServing
	{"NotServing", "etcd runs, but cannot serve linearizable reads. If a majority serves without the member, the operator " +
		"restarts it, and replaces it if that does not help.",
		"See the conditions `Available` and `Ready` of the EtcdCluster. They name the cause."},
	// +api: ReasonMemberStarting
	{"Starting", "The member is starting.", ""},
	// +api: ReasonMemberDormant
	{"Dormant", "The cluster is paused, and the member's Pod is stopped.", ""},
	// +api: ReasonMemberLeaving
	{"Leaving", "The member is being removed.", ""},
	// +api: ReasonMemberVoter
	{"Voter", "The member is a voter, and the operator has recorded its member ID and its volume.", ""},
	// +api: ReasonMemberNotYetVoter
	{"NotYetVoter", "The member is a learner, or has not joined yet.", ""},
	// +api: ReasonMemberVersionAsDesired
	{"AsDesired", "The member runs the version of the spec.", ""},
	// +api: ReasonMemberVersionDiffers
	{"Differs", "The member's version differs from the one in its spec. Members restart one by one.", ""},

	// The Pod is pending.
	// +api: ReasonAwaitingNode
	{"AwaitingNode", "An autoscaler adds a node for the Pod.", ""},
	// +api: ReasonAwaitingBinding
	{"AwaitingBinding", "The Pod waits for the scheduler, or until its volume is provisioned.",
		"If this continues, see the Events of the PersistentVolumeClaim."},
	// +api: ReasonAwaitingKubelet
	{"AwaitingKubelet", "The node attaches and mounts the Pod's volumes, or pulls its images.",
		"If this continues, correct the cause that the message quotes."},
	// +api: ReasonSandboxFailed
	{"SandboxFailed", "The node cannot create the sandbox of the Pod, which includes its network.",
		"Correct the cause that the message quotes."},

	// Events.
	{"PodCreated", "The operator created the member's Pod.", ""},
	{"PodDeleted", "The operator deleted the member's Pod. The message gives the cause.", ""},
	{"PersistentVolumeClaimCreated", "The operator created the member's volume.", ""},
	{"PersistentVolumeClaimDeleted", "The operator deleted the member's volume. The message gives the cause.", ""},

	// The volume grows.
	// +api: FailureRequested ReasonExpansionRequested
	{"Requested", "In `status.failure`: a replacement of the member was requested with the annotation `etcd-operator.cozystack.io/replace`." +
		" In the conditions `VolumeExpanding` and `VolumeModifying`: the change of the volume was requested.", ""},
	// +api: ReasonExpansionResizing
	{"Resizing", "The storage enlarges the volume.", ""},
	// +api: ReasonExpansionPendingOnNode
	{"FileSystemResizePending", "The node still has to enlarge the file system.", ""},
	// +api: ReasonExpansionRefused
	{"Refused", "Kubernetes refuses to enlarge or modify the volume.", "Correct the cause that the message quotes."},
	// +api: ReasonExpansionFailed
	{"Failed", "The storage or the node failed to enlarge or modify the volume.",
		"See the message, and the Events of the PersistentVolumeClaim."},
	{"VolumeExpanded", "The volume has its new size.", ""},
	{"VolumeExpansionRefused", "Kubernetes refuses to enlarge the volume.", "Correct the cause that the message quotes."},
	{"VolumeExpansionFailed", "The storage or the node failed to enlarge the volume.", "See the Events of the PersistentVolumeClaim."},

	// The data is gone or damaged: the operator replaces the member.
	// +api: FailureVolumeMissing
	{
		"VolumeMissing", "The PersistentVolumeClaim was deleted, or replaced by another one with the same name.",
		"Do not restore it from a backup: a new member copies the data from the others.",
	},
	// +api: FailureVolumeTerminating
	{
		"VolumeTerminating", "The PersistentVolumeClaim was deleted, but exists as long as the Pod does.",
		"Do not delete the Pod: the operator first adds a new member.",
	},
	// +api: FailureVolumeLost
	{"VolumeLost", "The PersistentVolume behind the PVC is gone.", ""},
	// +api: FailureMemoryLost
	{"MemoryLost", "The Pod that held the data in memory is gone.", ""},
	// +api: FailureDataLost
	{"DataLost", "The volume is empty or lacks the WAL, although the member has run on it.", "Find out what changed the volume."},
	// +api: FailureForeignData
	{"ForeignData", "The volume holds the data of another member or cluster.", "Find out what changed the volume."},
	// +api: FailureCorruptLog
	{"CorruptLog", "etcd cannot read its WAL.", "If this happens again, check the disk of the node."},
	// +api: FailureCorruptDatabase
	{"CorruptDatabase", "etcd cannot read its database.", "If this happens again, check the disk of the node."},
	// +api: FailureDataInconsistent
	{"DataInconsistent", "When the member started, it found that its data differs from that of its peers.",
		"If this happens again, check the disk of the node."},
	// +api: FailureDataDiverged
	{"DataDiverged", "The member's data differs from that of the majority.", "If this happens again, check the disk of the node."},
	// +api: FailureMembershipMoved
	{"MembershipMoved", "Members joined or left before this one started for the first time, so its configuration is outdated.", ""},
	// +api: FailurePeerURLMismatch
	{"PeerURLMismatch", "etcd lists the new member under another peer URL.", ""},
	// +api: FailureRemovedFromEtcd
	{"RemovedFromEtcd", "etcd reports that the member was removed.", ""},

	// The node or the network.
	// +api: FailureNodeLost
	{"NodeLost", "The node is gone or down, and no other node can access the data of the member.",
		"Repair the node, or start one in the volume's zone. Otherwise the member is replaced after `nodeLossGracePeriodSeconds`."},
	// +api: FailureNodeDown
	{"NodeDown", "The node is down. The member can move to another node, but only after you confirm that this one is off.",
		"If the node is off, taint it with `node.kubernetes.io/out-of-service=nodeshutdown:NoExecute`."},
	// +api: FailureUnreachable
	{"Unreachable", "etcd runs, but neither the operator nor the leader reaches it.", "Check the network of the node, and network policies."},

	// The environment: the member continues when it is repaired.
	// +api: FailureCrashing
	{"Crashing", "etcd exits repeatedly.", "See the message, and `kubectl logs --previous`."},
	// +api: FailureDataUnreadable
	{"DataUnreadable", "The volume cannot be read or written.", "Give it the owner and mode that the message names, or check mount and disk."},
	{"NoRoom", "The volume has too little free space for the data of a recovery. If it is an old member's volume, another one is tried.", ""},
	// +api: FailureDiskFull
	{"DiskFull", "The database and the WAL have filled the volume.",
		"Raise `spec.storage.size`. With large values, also lower `options.snapshotCount`."},
	// +api: FailureOutOfMemory
	{"OutOfMemory", "The container was OOM-killed at its memory limit.",
		"Raise the memory limit in `spec.resources`. With large values, also lower `options.snapshotCatchUpEntries`."},
	// +api: FailureAddressInUse
	{"AddressInUse", "Another process uses one of etcd's ports.",
		"Find that process. It must run in the member's Pod, because members do not use the host network."},
	// +api: FailureVersionRefused
	{
		"VersionRefused", "This version of etcd cannot read the data directory, which another version wrote.",
		"Set `spec.version` to the version that the message names.",
	},
	// +api: FailureConfigurationRefused
	{"ConfigurationRefused", "etcd does not accept its flags.", "Correct the option that the message names."},
	// +api: FailureUnschedulable
	{
		"Unschedulable", "No node accepts the Pod.",
		"See the scheduler's explanation in the message: resources, affinity, taints or the zone of the volume.",
	},
	// +api: FailureImage
	{"ImageUnavailable", "The image cannot be pulled.", "Check the registry, the image's name and `spec.imagePullSecrets`."},
	// +api: FailureContainerNotCreated
	{
		"ContainerNotCreated", "The node cannot create or start a container of the Pod.",
		"Correct the cause that the message quotes, such as a missing Secret.",
	},
	// +api: FailureSidecarFailing
	{
		"SidecarFailing", "A container that something else has added to the Pod fails, such as the proxy of a service mesh. " +
			"The Service routes no clients to this member.",
		"See the logs of the container that the message names.",
	},
	// +api: FailureWebhookUnavailable
	{
		"WebhookUnavailable", "Kubernetes cannot create the Pod or the volume, because an admission webhook does not respond.",
		"Repair the webhook that the message names.",
	},
	// +api: FailurePodRefused
	{
		"PodRefused", "Kubernetes refuses the Pod or the volume, for example because of a quota or a policy.",
		"Correct the cause that the message quotes.",
	},
	// +api: FailureNameTaken
	{
		"NameTaken", "The member needs an object whose name is already used by an object that does not belong to it.",
		"Check what uses the object that the message names. Then delete it.",
	},
}
