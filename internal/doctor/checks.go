package doctor

import "github.com/cozystack/etcd-operator/internal/observe"

// Checks lists all checks by severity: problems first, then warnings, then advice. Each entry has a name, a severity, the remediation that
// users see below the finding, and the function that looks for the risk.
var Checks = []Check{
	{"Unavailable", Problem, "See `kubectl etcd explain CLUSTER`", unavailable},
	{"AvailabilityUnknown", Problem, "The cluster may still serve. Check the connection: `kubectl etcd status CLUSTER`", availabilityUnknown},
	{"MemberDown", Problem, "See `kubectl etcd explain CLUSTER`", memberDown},
	{"OutsideMemberDown", Problem, "Start it again, unless you have stopped it to finish the join.", externalMemberDown},
	{"AlarmRaised", Problem, "For NOSPACE, follow the advice of `kubectl etcd usage CLUSTER`. For CORRUPT, wait for the operator.",
		alarmRaised},
	{"OperatorAbsent", Problem, "Start the operator. Until then, nothing heals the cluster.", operatorAbsent},
	{"NotSelected", Problem, "Correct its labels, or start the shard that selects them. Until then, nothing heals the cluster.", notSelected},
	{"SpecNotMet", Problem, "See `kubectl etcd explain CLUSTER`", specNotMet},
	{"CertificatesNotReady", Problem, "See the condition `TLSReady`.", certificatesNotReady},
	{"BackupFailing", Problem, "See `kubectl describe etcdsnapshotschedule`", backupFailing},
	{"ArchiveFailing", Problem, "See the condition `Archiving`: `kubectl describe etcdsnapshotschedule`", archiveFailing},
	{"StandbyBehind", Problem, "Fix the cause. A failover now would lose the writes that the standby lacks.", standbyBehind},
	{"StandbyUnfit", Problem, "Apply the change in the finding. Until then, the standby is not ready for a failover.", standbyUnfit},
	{"TwoPrimaries", Problem, "Split brain: the data of the two clusters is diverging. Pause one of them.", twoPrimaries},
	{"Recovering", Problem, "The operator replaces the members. Follow it: `kubectl etcd status CLUSTER -w`",
		requestIs(observe.RequestRunning)},

	{"WriteRefused", Warning, "Correct the quota, policy, webhook or permission. Until then, repairs and changes may not finish.",
		writeRefused},
	{"ClusterMissing", Warning, "Correct the cluster's name in these objects, or delete them. " +
		"Under Kustomize, use `kustomize-references.yaml`.", clusterMissing},
	{"DowngradeNotAllowed", Warning, "Make the manifest agree with the members. A cluster that is recreated from it cannot read their data.",
		downgradeNotAllowed},
	{OldServiceAstray, Warning, "Stop the tool that changed the Service, and run `etcd-migrate join --to NAMESPACE/CLUSTER --finish --apply`",
		oldServiceAstray},
	{"RecoveryPending", Warning, "A request will replace the data. If you do not want that: `kubectl etcd recover CLUSTER --cancel`",
		requestIs(observe.RequestWaiting)},
	{"RecoveryRefused", Warning, "Remove the obstacle, or cancel the request: `kubectl etcd recover CLUSTER --cancel`",
		requestIs(observe.RequestNoEffect)},
	{"RecoveryFailed", Warning, "The data was not replaced. Make a new request, or remove `spec.recovery`.", requestIs(observe.RequestFailed)},
	{"CleanupDeferred", Warning, "Give the members an SELinux level: `kubectl etcd restart CLUSTER`. " +
		"If the new Pods have none either, let your admission policy allow or set `seLinuxOptions.level`.", cleanupDeferred},
	{"AccessKept", Warning, "Until you update `spec.auth`, a restore from the bucket brings back the declared users and passwords.",
		accessKept},
	{"JoinOpen", Warning, "Finish or undo the join with `etcd-migrate join`. It blocks snapshots, rollouts and user changes.", joinOpen},
	{"CertificateEnds", Warning, "Renew the certificates. With `auto` or `certManager`, see the condition `TLSReady`.", certificateExpires},
	{"CAEnds", Warning, "Replace the CA early, so that clients have time to trust the new one. " +
		"If it is replaced already, make sure that no client still has a certificate of it.", caExpires},
	{"OneMember", Warning, "Set `replicas` to 3. With one member, each restart is an outage, and the data has only one copy.", oneMember},
	{"TwoMembers", Warning, "Set `replicas` to 3. Two members tolerate no failure, and block the drain of their nodes.", twoMembers},
	{"SharedNode", Warning, "Add nodes, or correct `affinity` and `topologySpreadConstraints`. The operator then moves members.", sharedNode},
	{"SharedZone", Warning, "Add nodes in other zones. The operator then moves members.", sharedZone},
	{"InMemory", Warning, "Use volumes, unless you can afford to lose the data. It is gone when a majority restarts together.", inMemory},
	{"NoBackup", Warning, "Take snapshots regularly: `kubectl etcd schedule set CLUSTER --every 6h --keep-for 72h`", noBackup},
	{"NoEtcdutl", Warning, "Use an image with `/usr/local/bin/etcdutl`. Without it, every restore and recovery fails.", noEtcdutl},
	{"BackupOld", Warning, "Check the schedule, if there is one. Take a snapshot: `kubectl etcd snapshot create CLUSTER`", backupOld},
	{"SourceNotArchived", Warning, "Set `spec.bootstrap.restore.source` to the destination of a continuous schedule.", sourceNotArchived},
	{"ArchiveGaps", Warning, "Raise the compaction retention, to prevent further gaps. " +
		"See what can be restored: `kubectl etcd archive CLUSTER`", archiveGaps},
	{"OperatorDisabled", Warning, "Remove the annotation `etcd-operator.cozystack.io/reconcile`.", operatorDisabled},
	{"ManualReplacement", Warning, "Set `memberReplacement.mode` to `Automatic`, or watch the condition `Stalled`.", manualReplacement},
	{"NoRoomToHeal", Warning, "Raise the ResourceQuota. The operator needs one more Pod, volume and certificate to replace a member.",
		noRoomToHeal},
	{"DataUnclear", Warning, "Members may have different data. Compare them now: `kubectl etcd verify CLUSTER`. " +
		"The warning stays until the operator's next comparison.", dataUnclear},
	{"QuotaNearVolume", Warning, "Lower `options.quotaBackendBytes`, or enlarge `storage.size`.", quotaNearVolume},
	{"SmallVolume", Warning, "Enlarge `storage.size`.", smallVolume},
	{"VolumeGrowthBlocked", Warning, "See the condition `VolumeGrowthBlocked`.", volumeGrowthBlocked},
	{"LogNearVolume", Warning, "Set a lower `options.snapshotCount`, or increase `storage.size`. " +
		"If `snapshotCount` is unset, it is recalculated from the volume size when members restart.", logNearVolume},
	{"LogNearMemory", Warning, "Raise the memory limit, or set `options.snapshotCatchUpEntries` (to etcd's 5000 if your writes are smaller).",
		logNearMemory},
	{"DataNearMemory", Warning, "Raise `resources.limits.memory` above `storage.size`.", dataNearMemory},
	{"DatabaseAboveMemory", Warning, "Raise `resources.requests.memory` and any limit above the size of the database. Without that page " +
		"cache, starts and restores take several times as long.", databaseAboveMemory},
	{"DatabaseNearQuota", Warning, "Raise `options.quotaBackendBytes`, or reduce the keys, leases or history that take the space: " +
		"`kubectl etcd usage CLUSTER`", databaseNearQuota},
	{"NoCompaction", Warning, "Set `options.autoCompactionRetention`. Old values fill the quota, and etcd's hash check never runs.",
		noCompaction},
	{"RetentionTooLong", Warning, "Lower `options.autoCompactionRetention`, or raise `options.quotaBackendBytes` and `storage.size`. " +
		"A full database rejects writes.", retentionTooLong},
	{"SuspiciousValue", Warning, "Correct each value as the finding says. It is valid, but probably not what you meant.", suspiciousValue},
	{"CPULimit", Warning, "Raise `resources.limits.cpu`, or find the busy client: `kubectl etcd top CLUSTER --clients`", atCPULimit},
	{"Overloaded", Warning, "Raise `resources.requests.cpu`, or find the busy client: `kubectl etcd top CLUSTER --clients`", overloaded},
	{"SlowDisk", Warning, "Use faster storage, or nodes whose disks are less busy. Each write waits for the disks of a majority.", slowDisk},
	{"SlowDatabase", Warning, "Use faster storage, or write less at a time.", slowDatabase},
	{"SlowNetwork", Warning, "Keep members in one region, or raise `options.heartbeatIntervalMilliseconds`, " +
		"and `options.electionTimeoutMilliseconds` with it, at most threefold at a time. " +
		"etcd advises about one round trip; three avoid this warning.", slowNetwork},
	{"LeaderChanges", Warning, "Check for slow disks, a slow network, or too little CPU. Writes stall during each election.", leaderChanges},
	{"ClocksApart", Warning, "Synchronize the clocks of the nodes. Certificates may count as expired, or as not valid yet.", clocksApart},
	{"RemedyFailed", Warning, "The operator tries again after a change of limits, quota, members or data.", remedyFailed},
	{"Restarts", Warning, "See why the container exited: `kubectl describe pod`", manyRestarts},
	{"FaultyVersion", Warning, "Update to the newest patch: `kubectl etcd upgrade CLUSTER --to VERSION`", faultyVersion},
	{"NetworkPolicyNotReady", Warning, "See the condition `NetworkPolicyReady`.", networkPolicyNotReady},
	{"ProtectionPending", Warning, "See what the conditions `TLSReady` and `AuthReady` wait for: `kubectl etcd explain CLUSTER`",
		protectionPending},
	{"PlainClients", Warning, "Set `tls.client` without `acceptPlaintext`. Anyone on the network can read and change the data.", plainClients},
	{"PlainPeers", Warning, "Set `tls.peer`, and remove `tls.plaintextPeers`. Anyone on the network can read and change the data.",
		plainPeers},
	{"NoAuthentication", Warning, "Require client certificates, or turn on `auth`. Both need `tls.client`.", noAuthentication},

	{"NoReadySpare", Advice, "A spare needs a node without a voter. Until it is ready, replacing a lost voter takes minutes.", noReadySpare},
	{"InvisibleInPassword", Advice, "Write only the password into the Secret, as `--from-literal` does. This changes it in etcd, " +
		"so restart the clients that read the Secret.", invisibleInPassword},
	{"LeftoverCA", Advice, "Remove the CA there. If it is the last one of `additionalCASecretRef`, remove that field. " +
		"No client loses access. Members may restart, one at a time.", leftoverCAs},
	{"EvenSize", Advice, "Set `replicas` to an odd number. A cluster with one member less tolerates as many failures.", evenSize},
	{"NoFirstSnapshot", Advice, "Wait for the schedule, or skip its queue: `kubectl etcd snapshot create CLUSTER`", noFirstSnapshot},
	{"BackupNotVerified", Advice, "Set `verify` in the schedule that took it, or verify now: " +
		"`kubectl etcd snapshot verify SNAPSHOT`", backupNotVerified},
	{"ArchiveGrows", Advice, "Set a retention: `kubectl etcd schedule set CLUSTER --keep-for 168h`. The credentials must allow deletes.",
		archiveGrows},
	{"WriteSizeLimited", Advice, "For larger writes, raise the memory limit or lower `options.snapshotCatchUpEntries`.", writeSizeLimited},
	{"FrequentRaftSnapshots", Advice, "Set `storage.size` to at least that size. Once the volumes have it, members need a restart: " +
		"`kubectl etcd restart CLUSTER`", frequentRaftSnapshots},
	{"Fragmented", Advice, "Return the free space to the volumes: `kubectl etcd defrag CLUSTER`", fragmented},
	{"AutoscalerWithoutEffect", Advice, "Set `verticalAutoscaling: true`, or give the autoscaler the `updateMode` Off.",
		autoscalerWithoutEffect},
	{"NotAutoscaled", Advice, "Give the cluster one VerticalPodAutoscaler, with a `maxAllowed` that fits the nodes and quotas.",
		notAutoscaled},
	{"NoMemoryRequest", Advice, "Set `resources.requests.memory`. Pods above their request are evicted first. etcd keeps the last " +
		"5000 writes in memory, whatever their size (`options.snapshotCatchUpEntries`).", noMemoryRequest},
}
