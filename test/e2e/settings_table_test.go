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

// fieldTests are the settings that TestSettingsAreChangedOnARunningCluster changes. The simulation changes every field of the spec: see
// specChanges in test/simulation.
var fieldTests = map[string]fieldTest{
	"storage.persistentVolumeClaimRetentionPolicy.whenDeleted": podSetting(`"Delete"`, func(w *busyCluster, p *corev1.Pod) {
		w.Expect(w.claim(p.Name).OwnerReferences).NotTo(gomega.BeEmpty())
	}),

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

	"progressDeadlineSeconds": podSetting(`1`, func(*busyCluster, *corev1.Pod) {}),
}
