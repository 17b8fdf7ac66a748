package doctor

import "github.com/cozystack/etcd-operator/internal/observe"

// Checks lists all checks by severity: problems first, then warnings, then advice. Each entry has a name, a severity, the remedy that
// users see below the finding, and the function that looks for the risk.
var Checks = []Check{
	{"Unavailable", Problem, "See `kubectl etcd explain CLUSTER`", unavailable},
	{"AvailabilityUnknown", Problem, "The cluster may still serve. Check the connection: `kubectl etcd status CLUSTER`", availabilityUnknown},
	{"MemberDown", Problem, "See `kubectl etcd explain CLUSTER`", memberDown},
	{"AlarmRaised", Problem, "For NOSPACE, delete keys or raise `options.quotaBackendBytes`. For CORRUPT, wait for the operator.",
		alarmRaised},
	{"OperatorAbsent", Problem, "Start the operator. Until then, nothing heals the cluster.", operatorAbsent},
	{"SpecNotMet", Problem, "See `kubectl etcd explain CLUSTER`", specNotMet},
	{"CertificatesNotReady", Problem, "See the condition `TLSReady`.", certificatesNotReady},
	{"BackupFailing", Problem, "See `kubectl describe etcdsnapshotschedule`", backupFailing},
	{"Recovering", Problem, "The operator replaces the members. Follow it: `kubectl etcd status CLUSTER -w`",
		requestIs(observe.RequestRunning)},

	{"RecoveryPending", Warning, "A request will replace the data. If you do not want that: `kubectl etcd recover CLUSTER --cancel`",
		requestIs(observe.RequestWaiting)},
	{"RecoveryRefused", Warning, "Remove the obstacle, or withdraw the request: `kubectl etcd recover CLUSTER --cancel`",
		requestIs(observe.RequestNoEffect)},
	{"RecoveryFailed", Warning, "The data was not replaced. Make a new request, or remove `spec.recovery`.", requestIs(observe.RequestFailed)},
	{"CertificateEnds", Warning, "Renew the certificates. With `auto` or `certManager`, see the condition `TLSReady`.", certificateEnds},
	{"CAEnds", Warning, "Replace the CA early, so that clients have time to trust the new one.", authorityEnds},
	{"OneMember", Warning, "Set `replicas` to 3. One member stops with each restart, and its volume is the only copy of the data.", oneMember},
	{"TwoMembers", Warning, "Set `replicas` to 3. Two members tolerate no failure, and block the drain of their nodes.", twoMembers},
	{"SharedNode", Warning, "Add nodes, or correct `affinity` and `topologySpreadConstraints`. The operator then moves members.", sharedNode},
	{"SharedZone", Warning, "Add nodes in other zones. The operator then moves members.", sharedZone},
	{"InMemory", Warning, "Use volumes, unless you can afford to lose the data. It is gone when a majority restarts together.", inMemory},
	{"NoBackup", Warning, "Take snapshots regularly: `kubectl etcd schedule set CLUSTER --every 30m --keep 3`", noBackup},
	{"BackupOld", Warning, "Look at the schedule, if there is one. Take a snapshot: `kubectl etcd snapshot create CLUSTER`", backupOld},
	{"OperatorDisabled", Warning, "Remove the annotation `etcd-operator.cozystack.io/reconcile`.", operatorDisabled},
	{"ManualReplacement", Warning, "Set `memberReplacement.mode` to `Automatic`, or watch the condition `Stalled`.", manualReplacement},
	{"NoRoomToHeal", Warning, "Raise the ResourceQuota. The operator needs one more Pod and volume to replace a member.", noRoomToHeal},
	{"QuotaNearVolume", Warning, "Lower `options.quotaBackendBytes`, or enlarge `storage.size`.", quotaNearVolume},
	{"SmallVolume", Warning, "Enlarge `storage.size`.", smallVolume},
	{"LogNearVolume", Warning, "Set `options.snapshotCount`, or enlarge `storage.size`. A restart fits the default to the volume.",
		logNearVolume},
	{"LogNearMemory", Warning, "Raise the limit, or set `options.snapshotCatchUpEntries`: to etcd's 5000 if your writes are smaller.",
		logNearMemory},
	{"DataNearMemory", Warning, "Raise `resources.limits.memory` above `storage.size`.", dataNearMemory},
	{"DatabaseNearQuota", Warning, "Raise `options.quotaBackendBytes`, set `options.autoCompactionRetention`, or find large keys: " +
		"`kubectl etcd usage CLUSTER`", databaseNearQuota},
	{"SlowDisk", Warning, "Use faster storage, or nodes whose disks are less busy. Each write waits for the disks of a majority.", slowDisk},
	{"SlowDatabase", Warning, "Use faster storage, or write less at a time.", slowDatabase},
	{"SlowNetwork", Warning, "Keep members in one region, or raise `options.electionTimeoutMilliseconds`.", slowNetwork},
	{"LeaderChanges", Warning, "Look for slow disks, a slow network, or too little CPU. Writes wait during each change.", leaderChanges},
	{"ClocksApart", Warning, "Synchronize the clocks of the nodes. Certificates may count as expired, or as not valid yet.", clocksApart},
	{"Restarts", Warning, "See why the container ended: `kubectl describe pod`", manyRestarts},
	{"FaultyVersion", Warning, "Update to the newest patch: `kubectl etcd upgrade CLUSTER --to VERSION`", faultyVersion},
	{"NetworkPolicyNotReady", Warning, "See the condition `NetworkPolicyReady`.", networkPolicyNotReady},
	{"PlainClients", Warning, "Set `tls.client` without `acceptPlaintext`. Anyone on the network can read and change the data.", plainClients},
	{"PlainPeers", Warning, "Set `tls.peer`. Anyone on the network can read and change the data.", plainPeers},
	{"NoAuthentication", Warning, "Require client certificates, or turn on `auth`.", noAuthentication},

	{"EvenSize", Advice, "Set `replicas` to an odd number. A cluster with one member less tolerates as many failures.", evenSize},
	{"BackupNotVerified", Advice, "Set `verify` in the schedule, or verify now: `kubectl etcd snapshot verify SNAPSHOT`", backupNotVerified},
	{"WriteSizeLimited", Advice, "For larger writes, raise the limit or lower `options.snapshotCatchUpEntries`.", writeSizeLimited},
	{"Fragmented", Advice, "Return the free space to the volumes: `kubectl etcd defrag CLUSTER`", fragmented},
	{"NoMemoryRequest", Advice, "Set `resources.requests.memory`. Pods above their request are evicted first. etcd keeps the last " +
		"5000 writes in memory, whatever their size (`options.snapshotCatchUpEntries`).", noMemoryRequest},
}
