//go:build e2e

package e2e

import (
	"github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
)

// spread and apart are values for spec.topologySpreadConstraints and spec.affinity, as JSON.
const spread = `[{"maxSkew":1,"topologyKey":"kubernetes.io/hostname","whenUnsatisfiable":"ScheduleAnyway",` +
	`"labelSelector":{"matchLabels":{"tried":"true"}}}]`

const apart = `{"podAntiAffinity":{"preferredDuringSchedulingIgnoredDuringExecution":[{"weight":7,"podAffinityTerm":` +
	`{"topologyKey":"kubernetes.io/hostname","labelSelector":{"matchLabels":{"tried":"true"}}}}]}}`

// fieldTests says for every mutable field of the spec how it is tested on a running cluster. An entry names another test, or has a new
// value and a check for TestEveryFieldOfTheSpecIsChangedOnARunningCluster.
var fieldTests = map[string]fieldTest{
	"join.stage":                              {test: "TestRunningEtcdIsJoined"},
	"recovery.token":                          {test: "TestClusterRecoversFromOneOfThreeVolumes"},
	"recovery.snapshotRef":                    {test: "TestRestoreInPlaceShowsNoOldObjects"},
	"recovery.volumes":                        {test: "TestRestoreInPlaceShowsNoOldObjects"},
	"recovery.nodesOff":                       {test: "TestClusterRecoversAfterTwoNodesAreDestroyed"},
	"recovery.cancel":                         {test: "TestWithdrawnRestoreKeepsMembersAndWrites"},
	"recovery.timeoutSeconds":                 {test: "TestRestoreInPlaceShowsNoOldObjects"},
	"deletionProtection":                      {test: "TestClusterFromABackupToolWaitsForADecision"},
	"recovery.force":                          {test: "TestOnlyForceGivesUpMembersThatCouldComeBack"},
	"recovery.source.s3.endpoint":             {test: "TestRestoreInPlaceFromAnS3Store"},
	"recovery.source.s3.bucket":               {test: "TestRestoreInPlaceFromAnS3Store"},
	"recovery.source.s3.key":                  {test: "TestRestoreInPlaceFromAnS3Store"},
	"recovery.source.s3.credentialsSecretRef": {test: "TestRestoreInPlaceFromAnS3Store"},
	"recovery.source.s3.serviceAccountName":   {test: "TestRestoreInPlaceFromAnS3Store"},
	"recovery.source.s3.caSecretRef":          {test: "TestRestoreInPlaceFromAnS3Store"},
	"recovery.source.s3.region":               {test: "TestRestoreInPlaceFromAnS3Store"},
	"recovery.source.s3.forcePathStyle":       {test: "TestRestoreInPlaceFromAnS3Store"},
	"recovery.source.pvc.claimName":           {test: "TestRestoreInPlaceShowsNoOldObjects"},
	"recovery.source.pvc.subPath":             {test: "TestRestoreInPlaceShowsNoOldObjects"},
	"recovery.until.time":                     {test: "TestDeletedObjectsAndADeletedNamespaceComeBackFromTheArchive"},
	"recovery.until.timeline":                 {test: "TestDeletedObjectsAndADeletedNamespaceComeBackFromTheArchive"},
	"recovery.until.revision":                 {test: "TestClusterWithoutVolumesRecoversFromTheArchive"},
	"recovery.source.encryptionSecretRef":     {test: "TestDeletedObjectsAndADeletedNamespaceComeBackFromTheArchive"},
	"recovery.source.requireEncryption":       {test: "TestDeletedObjectsAndADeletedNamespaceComeBackFromTheArchive"},
	"standby":                                 {test: "TestStandbyTakesOverAsPlannedAndAfterALoss"},
	"replicas":                                {test: "TestScaleAndPauseLoseNoWrite"},
	"version":                                 {test: "TestUpgradeExerciseOfTheEtcdCourse"},

	"recovery.source.s3.serverSideEncryption.algorithm":         {test: "TestRestoreInPlaceFromAnS3Store"},
	"recovery.source.s3.serverSideEncryption.kmsKeyID":          {test: "TestRestoreInPlaceFromAnS3Store"},
	"recovery.source.azure.endpoint":                            {test: "TestEachStoreSavesVerifiesExpiresAndRestoresAPoint"},
	"recovery.source.azure.container":                           {test: "TestEachStoreSavesVerifiesExpiresAndRestoresAPoint"},
	"recovery.source.azure.key":                                 {test: "TestEachStoreSavesVerifiesExpiresAndRestoresAPoint"},
	"recovery.source.azure.credentialsSecretRef":                {test: "TestEachStoreSavesVerifiesExpiresAndRestoresAPoint"},
	"recovery.source.azure.workloadIdentity.serviceAccountName": {test: "TestEachStoreSavesVerifiesExpiresAndRestoresAPoint"},
	"recovery.source.azure.workloadIdentity.tenantID":           {test: "TestEachStoreSavesVerifiesExpiresAndRestoresAPoint"},
	"recovery.source.azure.workloadIdentity.clientID":           {test: "TestEachStoreSavesVerifiesExpiresAndRestoresAPoint"},
	"recovery.source.gcs.endpoint":                              {test: "TestEachStoreSavesVerifiesExpiresAndRestoresAPoint"},
	"recovery.source.gcs.bucket":                                {test: "TestEachStoreSavesVerifiesExpiresAndRestoresAPoint"},
	"recovery.source.gcs.key":                                   {test: "TestEachStoreSavesVerifiesExpiresAndRestoresAPoint"},
	"recovery.source.gcs.credentialsSecretRef":                  {test: "TestEachStoreSavesVerifiesExpiresAndRestoresAPoint"},
	"recovery.source.gcs.workloadIdentity.serviceAccountName":   {test: "TestEachStoreSavesVerifiesExpiresAndRestoresAPoint"},
	"recovery.source.gcs.workloadIdentity.provider":             {test: "TestEachStoreSavesVerifiesExpiresAndRestoresAPoint"},

	"clientService.type":                     {test: "TestRunningClusterIsOpenedToClientsOutside"},
	"clientService.hosts":                    {test: "TestRunningClusterIsOpenedToClientsOutside"},
	"clientService.port":                     {test: "TestRunningClusterIsOpenedToClientsOutside"},
	"clientService.nodePort":                 {test: "TestRunningClusterIsOpenedToClientsOutside"},
	"clientService.annotations":              {test: "TestRunningClusterIsOpenedToClientsOutside"},
	"clientService.loadBalancerClass":        {test: "TestRunningClusterIsOpenedToClientsOutside"},
	"clientService.loadBalancerSourceRanges": {test: "TestRunningClusterIsOpenedToClientsOutside"},

	"exposeWithoutAuthentication": {test: "TestNewClusterWithoutAuthenticationAdmitsOnlyItsNamespace"},

	"networkPolicy.clients[].namespace":       {test: "TestNetworkPolicyIsTurnedOnAndOffUnderLoad"},
	"networkPolicy.clients[].namespaceLabels": {test: "TestNetworkPolicyIsTurnedOnAndOffUnderLoad"},
	"networkPolicy.clients[].podLabels":       {test: "TestNetworkPolicyIsTurnedOnAndOffUnderLoad"},
	"networkPolicy.clients[].cidr":            {test: "TestNetworkPolicyIsTurnedOnAndOffUnderLoad"},
	"networkPolicy.metrics[].namespace":       {test: "TestNetworkPolicyIsTurnedOnAndOffUnderLoad"},
	"networkPolicy.metrics[].namespaceLabels": {test: "TestNetworkPolicyIsTurnedOnAndOffUnderLoad"},
	"networkPolicy.metrics[].podLabels":       {test: "TestNetworkPolicyIsTurnedOnAndOffUnderLoad"},
	"networkPolicy.metrics[].cidr":            {test: "TestNetworkPolicyIsTurnedOnAndOffUnderLoad"},
	"networkPolicy.stores[].namespace":        {test: "TestNetworkPolicyIsTurnedOnAndOffUnderLoad"},
	"networkPolicy.stores[].namespaceLabels":  {test: "TestNetworkPolicyIsTurnedOnAndOffUnderLoad"},
	"networkPolicy.stores[].podLabels":        {test: "TestNetworkPolicyIsTurnedOnAndOffUnderLoad"},
	"networkPolicy.stores[].cidr":             {test: "TestNetworkPolicyIsTurnedOnAndOffUnderLoad"},

	"storage.size":                     {test: "TestVolumesGrowWhileMembersRun"},
	"storage.medium":                   {test: "TestMembersAreReplacedIfTheirVolumesCannotChange"},
	"storage.storageClassName":         {test: "TestMembersAreReplacedIfTheirVolumesCannotChange"},
	"storage.maxSize":                  {test: "TestVolumeGrowsByItselfUpToTheLimit"},
	"storage.replacedVolumeTTLSeconds": {test: "TestVolumeOfAReplacedMemberStaysUntilTheReplacementVotes"},

	"serviceAccountName":                {test: "TestClusterRunsWithAServiceAccountAndThePolicyOfTheManual"},
	"storage.volumeAttributesClassName": {test: "TestClusterRunsWithAServiceAccountAndThePolicyOfTheManual"},

	"storage.persistentVolumeClaimRetentionPolicy.whenDeleted": podSetting(`"Delete"`, func(w *busyCluster, p *corev1.Pod) {
		w.Expect(w.claim(p.Name).OwnerReferences).NotTo(gomega.BeEmpty())
	}),
	"storage.persistentVolumeClaimRetentionPolicy.whenScaled": {test: "TestRetainedVolumesAreNotUsedByTheNextCluster"},

	"verticalAutoscaling": {test: "TestRecommenderChangesTheRequestsOfALoadedCluster"},
	"resources": podSetting(`{"requests":{"cpu":"11m","memory":"33Mi"}}`, func(w *busyCluster, p *corev1.Pod) {
		w.Expect(p.Spec.Containers[0].Resources.Requests.Memory().String()).To(gomega.Equal("33Mi"))
	}),
	"affinity": podSetting(apart, func(w *busyCluster, p *corev1.Pod) {
		w.Expect(p.Spec.Affinity.PodAntiAffinity.PreferredDuringSchedulingIgnoredDuringExecution[0].Weight).To(gomega.BeEquivalentTo(7))
	}),
	"topologySpreadConstraints": podSetting(spread, func(w *busyCluster, p *corev1.Pod) {
		w.Expect(p.Spec.TopologySpreadConstraints).To(gomega.ContainElement(gomega.HaveField("LabelSelector.MatchLabels",
			gomega.HaveKeyWithValue("tried", "true"))))
	}),
	"tolerations": podSetting(`[{"key":"tried","operator":"Exists"}]`, func(w *busyCluster, p *corev1.Pod) {
		w.Expect(p.Spec.Tolerations).To(gomega.ContainElement(corev1.Toleration{Key: "tried", Operator: corev1.TolerationOpExists}))
	}),
	"priorityClassName": podSetting(`"system-cluster-critical"`, func(w *busyCluster, p *corev1.Pod) {
		w.Expect(p.Spec.PriorityClassName).To(gomega.Equal("system-cluster-critical"))
	}),
	"imagePullSecrets": podSetting(`[{"name":"tried"}]`, func(w *busyCluster, p *corev1.Pod) {
		w.Expect(p.Spec.ImagePullSecrets).To(gomega.ConsistOf(corev1.LocalObjectReference{Name: "tried"}))
	}),
	"additionalMetadata.labels": podSetting(`{"tried":"true"}`, func(w *busyCluster, p *corev1.Pod) {
		w.Expect(p.Labels).To(gomega.HaveKeyWithValue("tried", "true"))
		w.Expect(w.member(p.Name).Labels).To(gomega.HaveKeyWithValue("tried", "true"))
	}),
	"additionalMetadata.annotations": podSetting(`{"tried":"by settings_test"}`, func(w *busyCluster, p *corev1.Pod) {
		w.Expect(w.member(p.Name).Annotations).To(gomega.HaveKeyWithValue("tried", "by settings_test"))
	}),

	"imageRepository":                   {test: "TestOwnImageFlagsAndVariablesAreCheckedAndRolledOut"},
	"imageTagSuffix":                    {test: "TestOwnImageFlagsAndVariablesAreCheckedAndRolledOut"},
	"env[].name":                        {test: "TestOwnImageFlagsAndVariablesAreCheckedAndRolledOut"},
	"env[].value":                       {test: "TestOwnImageFlagsAndVariablesAreCheckedAndRolledOut"},
	"options.tlsMinVersion":             {test: "TestOwnImageFlagsAndVariablesAreCheckedAndRolledOut"},
	"options.cipherSuites":              {test: "TestOwnImageFlagsAndVariablesAreCheckedAndRolledOut"},
	"clientService.trafficDistribution": {test: "TestOwnImageFlagsAndVariablesAreCheckedAndRolledOut"},
	"schedulerName":                     {test: "TestOwnImageFlagsAndVariablesAreCheckedAndRolledOut"},

	"extraArgs":          etcdFlag(`{"enable-pprof":"true"}`, "--enable-pprof=true"),
	"options.bcryptCost": etcdFlag(`11`, "--bcrypt-cost=11"),
	"nodeSelector": podSetting(`{"kubernetes.io/os":"linux"}`, func(w *busyCluster, p *corev1.Pod) {
		w.Expect(p.Spec.NodeSelector).To(gomega.HaveKeyWithValue("kubernetes.io/os", "linux"))
	}),

	"options.quotaBackendBytes":             etcdFlag(`1000000000`, "--quota-backend-bytes=1000000000"),
	"options.autoCompactionMode":            etcdFlag(`"revision"`, "--auto-compaction-mode=revision"),
	"options.autoCompactionRetention":       etcdFlag(`"5000"`, "--auto-compaction-retention=5000"),
	"options.snapshotCount":                 etcdFlag(`5000`, "--snapshot-count=7000"), // the test changes it again during the rollout
	"options.heartbeatIntervalMilliseconds": etcdFlag(`150`, "--heartbeat-interval=150"),
	"options.electionTimeoutMilliseconds":   etcdFlag(`1500`, "--election-timeout=1500"),
	"options.logLevel":                      etcdFlag(`"warn"`, "--log-level=warn"),
	"options.maxRequestBytes":               etcdFlag(`1600000`, "--max-request-bytes=1600000"),
	"options.maxTxnOps":                     etcdFlag(`130`, "--max-txn-ops=130"),
	"options.maxConcurrentStreams":          etcdFlag(`1000`, "--max-concurrent-streams=1000"),
	"options.authTokenTTLSeconds":           etcdFlag(`3600`, "--auth-token-ttl=3600"),
	"options.snapshotCatchUpEntries":        etcdFlag(`6000`, "--snapshot-catchup-entries=6000"),
	"options.maxSnapshots":                  etcdFlag(`4`, "--max-snapshots=4"),
	"options.maxWALs":                       etcdFlag(`4`, "--max-wals=4"),
	"options.compactionBatchLimit":          etcdFlag(`900`, "--compaction-batch-limit=900"),
	"options.compactionSleepInterval":       etcdFlag(`"12ms"`, "--compaction-sleep-interval=12ms"),
	"options.backendBatchInterval":          etcdFlag(`"90ms"`, "--backend-batch-interval=90ms"),
	"options.backendBatchLimit":             etcdFlag(`9000`, "--backend-batch-limit=9000"),
	"options.grpcKeepAliveMinTime":          etcdFlag(`"4s"`, "--grpc-keepalive-min-time=4s"),
	"options.grpcKeepAliveInterval":         etcdFlag(`"1h"`, "--grpc-keepalive-interval=1h0m0s"),
	"options.grpcKeepAliveTimeout":          etcdFlag(`"15s"`, "--grpc-keepalive-timeout=15s"),
	"options.watchProgressNotifyInterval":   etcdFlag(`"6s"`, "--watch-progress-notify-interval=6s"),
	"options.warningApplyDuration":          etcdFlag(`"110ms"`, "--warning-apply-duration=110ms"),
	"options.warningUnaryRequestDuration":   etcdFlag(`"310ms"`, "--warning-unary-request-duration=310ms"),
	"options.compactHashCheckTime":          etcdFlag(`"50s"`, "--compact-hash-check-time=50s"),
	"options.corruptCheckTime":              etcdFlag(`"1h"`, "--corrupt-check-time=1h0m0s"),
	"options.metrics":                       etcdFlag(`"extensive"`, "--metrics=extensive"),

	"progressDeadlineSeconds":                      podSetting(`1`, func(*busyCluster, *corev1.Pod) {}),
	"memberReplacement.mode":                       {test: "TestManualModeReplacesMembersOnlyOnRequest"},
	"memberReplacement.nodeLossGracePeriodSeconds": {test: "TestMembersOfALostNodeAreReplacedOnlyAfterTheGracePeriod"},
	"memberReplacement.moveOnDrain":                {test: "TestDrainOfALocalDiskWaitsForAMoveOrEvicts"},
	"memberReplacement.spare":                      {test: "TestSpareTakesThePlaceOfALostVoter"},
	"memberReplacement.spareGracePeriodSeconds":    {test: "TestSpareTakesThePlaceOfALostVoter"},
	"memberReplacement.maxPerHour":                 {test: "TestReplacementsWaitAtTheHourlyLimit"},

	"updateStrategy.type": {test: "TestOnDeleteUpdatesMembersWhenTheirPodsAreDeleted"},

	"updateStrategy.patches.schedule": {test: "TestOnlyTheClusterWithAScheduleIsPatched"},
	"updateStrategy.patches.timeZone": {test: "TestOnlyTheClusterWithAScheduleIsPatched"},

	"tls.client.serverSecretRef":                           {test: "TestUserCertificatesAreCheckedRenewedAndReplacedUnderLoad"},
	"tls.client.operatorClientSecretRef":                   {test: "TestUserCertificatesAreCheckedRenewedAndReplacedUnderLoad"},
	"tls.client.additionalCASecretRef.name":                {test: "TestFurtherCAIssuesUsersWithoutPasswords"},
	"tls.client.additionalCASecretRef.key":                 {test: "TestFurtherCAIssuesUsersWithoutPasswords"},
	"tls.client.acceptPlaintext":                           {test: "TestTLSIsTurnedOnAndOffUnderLoad"},
	"tls.client.certManager.serverIssuerRef.name":          {test: "TestClusterFormsOnceCertManagerIsInstalledAndRenewsWithoutARestart"},
	"tls.client.certManager.serverIssuerRef.kind":          {test: "TestClusterFormsOnceCertManagerIsInstalledAndRenewsWithoutARestart"},
	"tls.client.certManager.serverIssuerRef.group":         {test: "TestCertManagerSettingsChangeOnARunningCluster"},
	"tls.client.certManager.operatorClientIssuerRef.name":  {test: "TestClusterFormsOnceCertManagerIsInstalledAndRenewsWithoutARestart"},
	"tls.client.certManager.operatorClientIssuerRef.kind":  {test: "TestClusterFormsOnceCertManagerIsInstalledAndRenewsWithoutARestart"},
	"tls.client.certManager.operatorClientIssuerRef.group": {test: "TestCertManagerSettingsChangeOnARunningCluster"},
	"tls.client.certManager.duration":                      {test: "TestCertManagerSettingsChangeOnARunningCluster"},
	"tls.client.certManager.renewBefore":                   {test: "TestCertManagerSettingsChangeOnARunningCluster"},
	"tls.client.certManager.privateKey.algorithm":          {test: "TestCertManagerSettingsChangeOnARunningCluster"},
	"tls.client.certManager.privateKey.size":               {test: "TestCertManagerSettingsChangeOnARunningCluster"},
	"tls.client.auto.clientAuthentication":                 {test: "TestCertificateSettingsAreApplied"},
	"tls.client.auto.certificateDuration":                  {test: "TestCertificateSettingsAreApplied"},
	"tls.client.auto.applications[].namespace":             {test: "TestApplicationInAnotherNamespaceFollowsARenewalAndIsNotRoot"},
	"tls.client.auto.applications[].commonName":            {test: "TestApplicationInAnotherNamespaceFollowsARenewalAndIsNotRoot"},
	"tls.client.auto.caDuration":                           {test: "TestCertificateSettingsAreApplied"},
	"tls.plaintextPeers":                                   {test: "TestTLSIsTurnedOnAndOffUnderLoad"},
	"tls.peer.secretRef":                                   {test: "TestUserCertificatesAreCheckedRenewedAndReplacedUnderLoad"},
	"tls.peer.certManager.issuerRef.name":                  {test: "TestClusterFormsOnceCertManagerIsInstalledAndRenewsWithoutARestart"},
	"tls.peer.certManager.issuerRef.kind":                  {test: "TestClusterFormsOnceCertManagerIsInstalledAndRenewsWithoutARestart"},
	"tls.peer.certManager.issuerRef.group":                 {test: "TestCertManagerSettingsChangeOnARunningCluster"},
	"tls.peer.certManager.duration":                        {test: "TestCertManagerSettingsChangeOnARunningCluster"},
	"tls.peer.certManager.renewBefore":                     {test: "TestCertManagerSettingsChangeOnARunningCluster"},
	"tls.peer.certManager.privateKey.algorithm":            {test: "TestCertManagerSettingsChangeOnARunningCluster"},
	"tls.peer.certManager.privateKey.size":                 {test: "TestCertManagerSettingsChangeOnARunningCluster"},
	"tls.peer.auto.certificateDuration":                    {test: "TestCertificateSettingsAreApplied"},
	"tls.peer.auto.caDuration":                             {test: "TestCertificateSettingsAreApplied"},

	"auth.enabled":                      {test: "TestUsersAndRolesFollowTheSpec"},
	"auth.rootCredentialsSecretRef":     {test: "TestUsersAndRolesFollowTheSpec"},
	"auth.users[].name":                 {test: "TestUsersAndRolesFollowTheSpec"},
	"auth.users[].passwordSecretRef":    {test: "TestUsersAndRolesFollowTheSpec"},
	"auth.users[].roles":                {test: "TestUsersAndRolesFollowTheSpec"},
	"auth.roles[].name":                 {test: "TestUsersAndRolesFollowTheSpec"},
	"auth.roles[].permissions[].key":    {test: "TestUsersAndRolesFollowTheSpec"},
	"auth.roles[].permissions[].prefix": {test: "TestUsersAndRolesFollowTheSpec"},
	"auth.roles[].permissions[].access": {test: "TestUsersAndRolesFollowTheSpec"},
	"auth.signedTokens.lifetime":        {test: "TestOneLoginOutlastsRestartsAndReplacements"},
	"auth.signedTokens.keyVersion":      {test: "TestOneLoginOutlastsRestartsAndReplacements"},
}
