package simulation

import (
	"crypto/x509"
	"encoding/pem"
	"strings"
	"time"

	policyv1 "k8s.io/api/policy/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/etcd/etcdfake"
)

// adviceCase is a way to a finding of "kubectl etcd doctor", and one way out that the finding advises.
type adviceCase struct {
	name            string // begins with the name of the check
	provoke, follow action
}

func (c adviceCase) check() string { return strings.Fields(c.name)[0] }

const (
	ownCertificates = "tls: {client: {serverSecretRef: {name: theirs}}}"
	serverTLS       = "tls: {client: {auto: {clientAuthentication: None}}}"
	rootLogin       = "{enabled: true, rootCredentialsSecretRef: {name: root}}"
	smallQuota      = "options: {quotaBackendBytes: 268435456}"
	largeQuota      = "options: {quotaBackendBytes: 1000000000}"
	otherArchive    = "until: {}, source: {s3: {endpoint: 'https://store', bucket: etcd, key: other}}"
)

var (
	yearlySchedule = kubectlEtcd("schedule set demo --name yearly --every 8760h --to s3://etcd/yearly --endpoint https://store " +
		"--credentials store")
	// The kubelets run no archiver, so this schedule waits for its credentials.
	continuousSchedule = kubectlEtcd("schedule set demo --name continuous --every 8760h --continuous --to s3://etcd/demo " +
		"--endpoint https://store --credentials missing")
	oneSnapshot = kubectlEtcd("snapshot create demo --wait --to s3://etcd/once --endpoint https://store --credentials store")
)

// adviceCases are in the order of doctor.Checks.
var adviceCases = []adviceCase{
	{"OutsideMemberDown", inOrder(joinAsVoters, func(a *admin) { a.outsider(1).Stop() }), does("Start it again", (*admin).startOutside)},
	{"AlarmRaised quota", given(smallQuota, keysTake(256), noSpace), sets("options.quotaBackendBytes", "536870912")},
	{"AlarmRaised keys", given(smallQuota, keysTake(256), noSpace), does("keys or leases to remove", databaseHas(256, 10))},
	{"StandbyUnfit", created("standby: true, bootstrap: {restore: {" + otherArchive + "}}, auth: " + rootLogin + ", " + serverTLS),
		sets("auth.enabled", "false")},

	{"WriteRefused", given("", refuseBudget), does("Correct the quota, policy", func(a *admin) { a.validate = nil })},
	{"DowngradeNotAllowed", inOrder(given("version: 3.7.5"), edit("version", "3.6.18")),
		does("agree with the members", edit("version", "3.7.5"))},
	{"RecoveryPending", given("", slowRestore), runs("recover")},
	{"RecoveryRefused", given("", edit("recovery.token", "quorum-other-1")), runs("recover")},
	{"RecoveryFailed remove", given("", failedRestore), sets("recovery", "null")},
	{"RecoveryFailed repeat", given("", failedRestore), does("Make a new request", func(a *admin) { restoreInPlace(a.world) })},
	{"CleanupDeferred", inOrder(seLinuxNodes, membersWithLevel(""), leaveUnusedData), runs("restart")},
	{"JoinOpen", joinAsVoters, does("Finish", func(a *admin) { a.reachStage(v1alpha2.JoinOwn) })},
	{"CertificateEnds", given(ownCertificates, daysPass(355)), does("Renew the certificates", func(a *admin) { a.user.issue("theirs") })},
	{"CAEnds", inOrder(daysPass(2980), func(a *admin) { a.user.issue("theirs") }, given(ownCertificates)),
		does("Replace the CA", func(a *admin) { a.replaceCA(nil) })},
	{"OneMember", given("replicas: 1"), sets("replicas", "3")},
	{"TwoMembers", given("replicas: 2"), sets("replicas", "3")},
	{"SharedNode nodes", inOrder(twoNodes, given("")), does("Add nodes", nodeIn("zone-c"))},
	{"SharedNode affinity", given("affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: " +
		"[{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [node, node-b]}]}]}}}"), sets("affinity", "null")},
	{"SharedNode Manual", inOrder(twoNodes, given("memberReplacement: {mode: Manual}")),
		inOrder(does("Add nodes", nodeIn("zone-c")), does(v1alpha2.AnnotationReplace+"=true", replaceCrowdedMember))},
	{"SharedZone", inOrder(twoNodes, nodeIn("zone-a"), given("")), does("Add nodes in other zones", nodeIn("zone-c"))},
	{"SharedZone OnDelete", inOrder(twoNodes, nodeIn("zone-a"), given("updateStrategy: {type: OnDelete}")),
		inOrder(does("Add nodes", nodeIn("zone-c")), does(v1alpha2.AnnotationReplace+"=true", replaceCrowdedMember))},
	{"InMemory", given("storage: {medium: Memory}"), does("Use volumes", edit("storage.medium", "null"))},
	{"NoBackup", given(""), runs("schedule set")},
	{"NoBackup suspended", given("", yearlySchedule, editSchedule("suspend", "true")),
		does("Remove `suspend` from the EtcdSnapshotSchedule yearly", editSchedule("suspend", "null"))},
	{"BackupOld", given("", oneSnapshot, daysPass(8)), runs("snapshot create")},
	{"BackupOld suspended", given("", yearlySchedule, oneSnapshot, editSchedule("suspend", "true"), editSchedule("schedule", "'@daily'"),
		daysPass(3)), does("Remove `suspend` from the EtcdSnapshotSchedule yearly", editSchedule("suspend", "null"))},
	{"BackupOld deleted", given("", yearlySchedule, oneSnapshot, editSchedule("schedule", "'@daily'"), (*admin).wait, func(a *admin) {
		a.must(a.store.Delete(a.t.Context(), stored[*v1alpha2.EtcdSnapshotSchedule](a.world)[0].DeepCopy()))
	}, daysPass(3)), runs("schedule set")},
	{"SourceNotArchived", given("", continuousSchedule, edit("bootstrap.restore", "{orEmpty: true, "+otherArchive+"}")),
		sets("bootstrap.restore.source", "{s3: {key: demo}}")},
	{"OperatorDisabled", given("", func(a *admin) { a.annotate(map[string]string{v1alpha2.AnnotationReconcile: "disabled"}) }),
		does("Remove the annotation `"+v1alpha2.AnnotationReconcile, func(a *admin) { a.annotate(nil) })},
	{"ManualReplacement", given("memberReplacement: {mode: Manual}"), sets("memberReplacement.mode", "Automatic")},
	{"NoRoomToHeal", given("", quotaOfPVCs(3)), does("Raise the ResourceQuota", quotaOfPVCs(4))},
	{"DataUnclear", given("", failedComparison), inOrder(runs("verify"), does("until the operator's next comparison", daysPass(1)))},
	{"QuotaNearVolume quota", given(largeQuota), sets("options.quotaBackendBytes", "536870912")},
	{"QuotaNearVolume size", given(largeQuota), sets("storage.size", "2Gi")},
	{"SmallVolume", given("storage: {size: 256Mi}"), setsAsAdvised("storage.size", `\d+Mi$`)},
	{"VolumeGrowthBlocked", given("storage: {maxSize: 1Gi}", keysTake(450)), sets("storage.maxSize", "4Gi")},
	{"LogNearVolume count", given("options: {maxRequestBytes: 8388608}"), sets("options.snapshotCount", "20")},
	{"LogNearVolume size", given("options: {maxRequestBytes: 8388608}"), sets("storage.size", "4Gi")},
	{"LogNearMemory limit", given(memoryLimit("128Mi")), does("Raise the memory limit", edit("resources.limits.memory", "1Gi"))},
	{"LogNearMemory entries", given(memoryLimit("128Mi")), sets("options.snapshotCatchUpEntries", "5000")},
	{"DataNearMemory", given("storage: {medium: Memory}, " + memoryLimit("1Gi")), sets("resources.limits.memory", "2Gi")},
	{"DatabaseAboveMemory request", given("", keysTake(200)), sets("resources.requests.memory", "1Gi")},
	{"DatabaseAboveMemory limit", given(memoryLimit("256Mi"), keysTake(300)), does("any limit", edit("resources.limits.memory", "1Gi"))},
	{"DatabaseNearQuota free", given(smallQuota, databaseHas(220, 120)), runs("defrag")},
	{"DatabaseNearQuota keys", given(smallQuota, keysTake(220)), sets("options.quotaBackendBytes", "536870912")},
	{"NoCompaction", given("", func(a *admin) { a.overwrite(1000) }, daysPass(1)), sets("options.autoCompactionRetention", "1h")},
	{"RetentionTooLong retention", given("options: {autoCompactionRetention: 1h}", clientsWrite(200)),
		setsAsAdvised("options.autoCompactionRetention", `\d+[hms]$`)},
	{"RetentionTooLong quota", given("options: {autoCompactionRetention: 30m}", clientsWrite(200)),
		inOrder(sets("storage.size", "2Gi"), sets("options.quotaBackendBytes", "1073741824"))},
	{"SuspiciousValue retention", given("options: {autoCompactionRetention: '1000'}"),
		does("set autoCompactionMode to revision", edit("options.autoCompactionMode", "revision"))},
	{"SuspiciousValue count", given("options: {snapshotCount: 7}"), sets("options.snapshotCount", "null")},
	{"CPULimit limit", given("resources: {limits: {cpu: 100m}}", busyClientConnects), sets("resources.limits.cpu", "4")},
	{"CPULimit client", given("resources: {limits: {cpu: 100m}}", busyClientConnects), does("find the busy client", causeEnds)},
	{"Overloaded", given("", busyClientConnects), does("find the busy client", causeEnds)},
	{"SlowDisk", given("", nodesHave(slowFollower.Ailment)), does("Use faster storage", causeEnds)},
	{"SlowDatabase", given("", nodesHave(slowFollower.Ailment)), does("Use faster storage", causeEnds)},
	{"SlowNetwork", given("", nodesHave(etcdfake.Ailment{RoundTrip: 100 * time.Millisecond})),
		inOrder(sets("options.electionTimeoutMilliseconds", "3000"), sets("options.heartbeatIntervalMilliseconds", "300"))},
	{"FaultyVersion", given(""), runs("upgrade", "--yes")},
	{"FaultyVersion 3.5", given("version: 3.5.21"), runs("upgrade", "--yes")},
	{"PlainClients", given(""), sets("tls.client", "{auto: {}}")},
	{"PlainClients accepted", given("tls: {client: {auto: {}, acceptPlaintext: true}}"), sets("tls.client", "{acceptPlaintext: null}")},
	{"PlainPeers", given("tls: {plaintextPeers: true}", func(a *admin) { a.forgetPeerDefault() }), sets("tls.peer", "{auto: {}}")},
	{"PlainPeers by choice", given("tls: {plaintextPeers: true}"),
		does("remove `tls.plaintextPeers`", edit("tls", "{plaintextPeers: null, peer: {auto: {}}}"))},
	{"NoAuthentication certificates", given(serverTLS),
		does("client certificates", edit("tls.client.auto.clientAuthentication", "Required"))},
	{"NoAuthentication auth", given(""), inOrder(sets("tls.client", "{auto: {clientAuthentication: None}}"), sets("auth", rootLogin))},

	{"NoReadySpare", given("memberReplacement: {spare: true}"), does("needs a node without a voter", nodeIn("zone-d"))},
	{"LeftoverCA", inOrder(bundleWithExpiredCA, given(ownCertificates)), does("Remove the CA", func(a *admin) { a.trust() })},
	{"InvisibleInPassword", given(serverTLS+", auth: {enabled: true, rootCredentialsSecretRef: {name: root}, "+
		"users: [{name: app, passwordSecretRef: {name: app}}]}", func(a *admin) {
		a.user.passwords["app"] += "\n"
		a.user.writePassword("app")
	}), does("Write only the password", func(a *admin) { a.user.setPassword("app") })},
	{"EvenSize", given("replicas: 4"), sets("replicas", "3")},
	{"NoFirstSnapshot", given("", func(a *admin) { a.queuesScheduled = true }, yearlySchedule), runs("snapshot create")},
	{"BackupNotVerified now", given("", oneSnapshot), runs("snapshot verify")},
	{"BackupNotVerified schedule", given("", yearlySchedule, editSchedule("schedule", "'@every 24h'"), daysPass(1)),
		does("Set `verify` in the schedule", editSchedule("verify", "{period: 24h}"))},
	{"ArchiveGrows", given("", continuousSchedule), runs("schedule set")},
	{"ArchiveGrows two schedules", given("", continuousSchedule, yearlySchedule), runs("schedule set")},
	{"WriteSizeLimited limit", given(memoryLimit("1Gi") + ", options: {maxRequestBytes: 131072}"),
		does("raise the memory limit", edit("resources.limits.memory", "2Gi"))},
	{"WriteSizeLimited entries", given(memoryLimit("1Gi")), sets("options.snapshotCatchUpEntries", "200")},
	{"FrequentRaftSnapshots", given("", clientsWrite(1500)), inOrder(setsAsAdvised("storage.size", `\d+Gi`), (*admin).wait, runs("restart"))},
	{"Fragmented", given("", databaseHas(200, 20)), runs("defrag")},
	{"AutoscalerWithoutEffect on", given("", autoscalerIn("Recreate")), sets("verticalAutoscaling", "true")},
	{"AutoscalerWithoutEffect off", given("", autoscalerIn("Recreate")), does("`updateMode` Off", autoscalerIn("Off"))},
	{"NotAutoscaled", given("verticalAutoscaling: true"), does("one VerticalPodAutoscaler", autoscalerIn("Recreate"))},
	{"NoMemoryRequest", given(""), sets("resources.requests.memory", "1Gi")},
}

// adviceFollowedEndToEnd names the functions in test/e2e that follow the advice, and wait until the status no longer has the finding.
var adviceFollowedEndToEnd = map[string]struct{ file, function string }{
	"OperatorAbsent":   {"shard_test.go", "TestAdviceForAClusterWithoutAnOperatorEndsItsFindings"},
	"NotSelected":      {"shard_test.go", "TestAdviceForAClusterWithoutAnOperatorEndsItsFindings"},
	"NoEtcdutl":        {"restore_volumes_test.go", "TestImageWithoutEtcdutlIsReported"},
	"OldServiceAstray": {"join_helm_test.go", "repairService"},
	"AccessKept":       {"standby_gitops_test.go", "TestStandbySwitchesThereAndBackUnderGitOps"},
	"TwoPrimaries":     {"standby_gitops_test.go", "TestStandbyTakesEverySettingAndKnowsOfOtherPrimaries"},
}

// adviceNotFollowed lists the other checks, by the reason.
var adviceNotFollowed = map[string][]string{
	"the advice only says where to look for the cause": {
		"Unavailable", "AvailabilityUnknown", "MemberDown", "SpecNotMet", "CertificatesNotReady", "BackupFailing", "ArchiveFailing",
		"StandbyBehind", "LeaderChanges", "Restarts", "NetworkPolicyNotReady", "ProtectionPending",
	},
	"the advice only says what the operator does":                    {"Recovering", "RemedyFailed"},
	"the advice prevents the next gap, and nothing fills a past one": {"ArchiveGaps"},
	"each case has a cluster":                                        {"ClusterMissing"},
	"all nodes share one clock":                                      {"ClocksApart"},
}

func memoryLimit(size string) string { return "resources: {limits: {memory: " + size + "}}" }

func daysPass(n int) action           { return func(a *admin) { a.clock.Step(days(n).Duration) } }
func nodeIn(zone string) action       { return func(a *admin) { a.addNode("new-in-"+zone, zone) } }
func quotaOfPVCs(n int) action        { return func(a *admin) { a.storage.claimQuota = n } }
func autoscalerIn(mode string) action { return func(a *admin) { a.sizes.recommend(mode, "1Gi") } }
func clientsWrite(rate int64) action  { return func(a *admin) { a.writesPerSecond = rate } }
func keysTake(mib int64) action       { return databaseHas(mib, mib) }

func refuseBudget(a *admin) { a.refuseAndDelete(&policyv1.PodDisruptionBudget{}, demo.Name) }

func twoNodes(a *admin) { a.must(a.store.Delete(a.t.Context(), newNode("node-c"))) }
func noSpace(a *admin)  { a.must(a.kubelet.processes[0].RaiseAlarm(etcd.AlarmNoSpace)) }

// replaceCrowdedMember chooses one of two members that share a zone.
func replaceCrowdedMember(a *admin) {
	a.annotateReplace("true", a.voterIn(a.voterZones()[1]))
}

func busyClientConnects(a *admin) { a.afflict(a.follower(), busyClient, ofClient) }

func causeEnds(a *admin) {
	a.cure(false)
	a.whileMeasured(never)
}

func databaseHas(fileMiB, inUseMiB int64) action {
	return func(a *admin) {
		for _, p := range a.kubelet.processes {
			p.SetDBSize(fileMiB<<20, inUseMiB<<20)
		}
	}
}

func nodesHave(fault etcdfake.Ailment) action {
	return func(a *admin) {
		for _, pod := range a.livePods() {
			a.kubelet.ailingNodes[pod.Spec.NodeName] = fault
			a.kubelet.setAilment(&pod, fault)
		}
	}
}

func joinAsVoters(a *admin) {
	a.join(outside{size: 3}, v1alpha2.JoinVote)
	a.reachStage(v1alpha2.JoinVote)
}

// slowRestore requests a restore whose Pods do not start.
func slowRestore(a *admin) {
	oneSnapshot(a)
	a.patience = time.Minute
	a.kubelet.startDelay = time.Hour
	a.requestRestore(v1alpha2.RecoverySpec{SnapshotRef: secretRef(stored[*v1alpha2.EtcdSnapshot](a.world)[0].Name)})
}

func failedRestore(a *admin) { a.requestRestore(v1alpha2.RecoverySpec{Volumes: []string{"missing"}}) }

// failedComparison lets no member respond to one comparison.
func failedComparison(a *admin) {
	a.comparesData = true
	a.patience = time.Minute
	a.etcd.Inject(func(c etcdfake.Call) (fault etcdfake.Fault) {
		if c.Method == "HashKV" {
			fault.Err = etcd.ErrUnreachable
		}
		return fault
	})
	a.expectWithin(2*time.Hour, "a comparison", func() bool { return a.status().Consistency != nil })
	a.etcd.Inject(a.faults.failCall)
}

func bundleWithExpiredCA(a *admin) {
	expired := a.user.ca.Certificate()
	a.clock.Step(expired.NotAfter.Sub(a.clock.Now()) + day)
	a.replaceCA(nil)
	a.trust(expired)
}

// trust writes ca.crt of the server's Secret: the present CA, and others.
func (a *admin) trust(others ...*x509.Certificate) {
	data := a.secret("theirs").Data
	data["ca.crt"] = nil
	for _, ca := range append(others, a.user.ca.Certificate()) {
		data["ca.crt"] = append(data["ca.crt"], pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: ca.Raw})...)
	}
	a.user.writeSecret("theirs", data)
}
