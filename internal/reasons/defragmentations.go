package reasons

// defragmentations explains the reasons of EtcdDefrags and EtcdDefragPolicies.
var defragmentations = []Reason{
	// +api: ReasonDefragmenting
	{"Defragmenting", "Members are being defragmented.", ""},
	// +api: ReasonDefragmented
	{"Defragmented", "The selected members were defragmented.", ""},
	// +api: ReasonNothingToReclaim
	{"NothingToReclaim", "No database has enough free space for `spec.rule` to select its member.",
		"If keys were deleted, compact first: `kubectl etcd compact CLUSTER`."},
	// +api: ReasonAwaitingDefrag
	{"AwaitingDefrag", "An earlier EtcdDefrag of the same cluster is unfinished.", ""},
	{"ClusterMissing", "The EtcdCluster does not exist.", "Correct `spec.clusterRef`."},
	{"ClusterNotReady", "Not all members are healthy.", "See the EtcdCluster."},
	{"CorruptAlarm", "etcd has raised CORRUPT, so no member is defragmented.", "See the EtcdCluster."},
	// +api: ReasonDefragFailed
	{"DefragFailed", "At least one member was not defragmented, or Kubernetes refuses new EtcdDefrags.", "See the message."},

	// Policies.
	// +api: ReasonOutsideWindow
	{"OutsideWindow", "The policy waits for the next time of `spec.schedule`. Without a schedule, it waits until an hour after its last " +
		"EtcdDefrag.", ""},
	{"Paused", "The cluster is paused.", ""},
	{"DeadlineExceeded", "The defragmentation of some members could not begin within `spec.startingDeadlineSeconds`.",
		"See what the EtcdCluster was waiting for."},
	// +api: ReasonSuspended
	{"Suspended", "`spec.suspend` is true.", ""},
	// +api: ReasonInvalidSchedule
	{"InvalidSchedule", "`spec.schedule` or `spec.timeZone` is invalid.", "Correct it as the message says."},

	// Members.
	// +api: ReasonBelowThreshold
	{"BelowThreshold", "`rule` of the EtcdDefrag does not select the member. Without a rule, members with more than 200 MiB of free " +
		"space are selected.", ""},
	// +api: ReasonNotNamed
	{"NotNamed", "`members` of the EtcdDefrag does not name the member.", ""},
	// +api: ReasonMemberGone
	{"MemberGone", "The member has left the cluster in the meantime.", ""},
	// +api: ReasonInterrupted
	{"Interrupted", "The etcd container restarted before the defragmentation was done. The database is unchanged.",
		"See why it restarted, then create another EtcdDefrag. With large values, it may need more memory."},
	// +api: ReasonRefusedByEtcd
	{"RefusedByEtcd", "etcd returned an error, and the database is unchanged.", "See the message."},
	// +api: ReasonFaultyVersion
	{"FaultyVersion", "etcd before 3.5.6 can damage its data if it crashes while it is defragmented.", "Update `spec.version`."},
	// +api: ReasonNoRoomForCopy
	{"NoRoomForCopy", "The volume lacks the free space for the temporary copy of the database.", "Raise `spec.storage.size`."},
}
