package resource

import (
	"strconv"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// etcdOptions keeps the lines of the table short.
type etcdOptions = v1alpha2.EtcdOptions

// option is a setting that users choose, with its flag of etcd. Version 3.5 knows some flags only with the prefix
// "experimental-", 3.6 accepts both names, and 3.7 only the final one.
type option struct {
	field      string // JSON name in EtcdOptions
	flag       string // name of the flag since 3.6
	prefixIn35 string // prefix of the flag in 3.5, or the constant absent if 3.5 does not have the flag
	value      func(*v1alpha2.EtcdOptions) string
}

const (
	experimental = "experimental-"
	absent       = "-"
)

// options maps each field of spec.options to its flag, in the order of the API. watchProgressNotifyInterval defaults to 5 s, as in
// kubeadm, instead of etcd's 10 min: API servers that use this etcd can then serve consistent lists from their watch cache.
var options = []option{
	{"quotaBackendBytes", "quota-backend-bytes", "", func(o *etcdOptions) string { return formatNumber(o.QuotaBackendBytes) }},
	{"autoCompactionMode", "auto-compaction-mode", "", func(o *etcdOptions) string { return string(o.AutoCompactionMode) }},
	{"autoCompactionRetention", "auto-compaction-retention", "", func(o *etcdOptions) string { return o.AutoCompactionRetention }},
	{"snapshotCount", "snapshot-count", "", func(o *etcdOptions) string { return formatNumber(o.SnapshotCount) }},
	{"heartbeatIntervalMilliseconds", "heartbeat-interval", "", func(o *etcdOptions) string {
		return formatNumber(o.HeartbeatIntervalMilliseconds)
	}},
	{"electionTimeoutMilliseconds", "election-timeout", "", func(o *etcdOptions) string {
		return formatNumber(o.ElectionTimeoutMilliseconds)
	}},
	{"logLevel", "log-level", "", func(o *etcdOptions) string { return string(o.LogLevel) }},
	{"maxRequestBytes", "max-request-bytes", "", func(o *etcdOptions) string { return formatNumber(o.MaxRequestBytes) }},
	{"maxTxnOps", "max-txn-ops", "", func(o *etcdOptions) string { return formatNumber(o.MaxTxnOps) }},
	{"maxConcurrentStreams", "max-concurrent-streams", "", func(o *etcdOptions) string { return formatNumber(o.MaxConcurrentStreams) }},
	{"authTokenTTLSeconds", "auth-token-ttl", "", func(o *etcdOptions) string { return formatNumber(o.AuthTokenTTLSeconds) }},
	{"snapshotCatchUpEntries", "snapshot-catchup-entries", experimental, func(o *etcdOptions) string {
		return formatNumber(o.SnapshotCatchUpEntries)
	}},
	{"maxSnapshots", "max-snapshots", "", func(o *etcdOptions) string { return formatNumber(o.MaxSnapshots) }},
	{"maxWALs", "max-wals", "", func(o *etcdOptions) string { return formatNumber(o.MaxWALs) }},
	{"compactionBatchLimit", "compaction-batch-limit", experimental, func(o *etcdOptions) string {
		return formatNumber(o.CompactionBatchLimit)
	}},
	{"compactionSleepInterval", "compaction-sleep-interval", experimental, func(o *etcdOptions) string {
		return formatDuration(o.CompactionSleepInterval)
	}},
	{"backendBatchInterval", "backend-batch-interval", "", func(o *etcdOptions) string { return formatDuration(o.BackendBatchInterval) }},
	{"backendBatchLimit", "backend-batch-limit", "", func(o *etcdOptions) string { return formatNumber(o.BackendBatchLimit) }},
	{"grpcKeepAliveMinTime", "grpc-keepalive-min-time", "", func(o *etcdOptions) string { return formatDuration(o.GRPCKeepAliveMinTime) }},
	{"grpcKeepAliveInterval", "grpc-keepalive-interval", "", func(o *etcdOptions) string { return formatDuration(o.GRPCKeepAliveInterval) }},
	{"grpcKeepAliveTimeout", "grpc-keepalive-timeout", "", func(o *etcdOptions) string { return formatDuration(o.GRPCKeepAliveTimeout) }},
	{"watchProgressNotifyInterval", "watch-progress-notify-interval", experimental, func(o *etcdOptions) string {
		if o.WatchProgressNotifyInterval == nil {
			return "5s"
		}
		return formatDuration(o.WatchProgressNotifyInterval)
	}},
	{"warningApplyDuration", "warning-apply-duration", experimental, func(o *etcdOptions) string {
		return formatDuration(o.WarningApplyDuration)
	}},
	{"warningUnaryRequestDuration", "warning-unary-request-duration", absent, func(o *etcdOptions) string {
		return formatDuration(o.WarningUnaryRequestDuration)
	}},
	{"compactHashCheckTime", "compact-hash-check-time", experimental, func(o *etcdOptions) string {
		return formatDuration(o.CompactHashCheckTime)
	}},
	{"corruptCheckTime", "corrupt-check-time", experimental, func(o *etcdOptions) string { return formatDuration(o.CorruptCheckTime) }},
	{"metrics", "metrics", "", func(o *etcdOptions) string { return o.Metrics }},
	{"tlsMinVersion", "tls-min-version", "", func(o *etcdOptions) string { return o.TLSMinVersion }},
	{"cipherSuites", "cipher-suites", "", func(o *etcdOptions) string { return strings.Join(ptr.Deref(o.CipherSuites, nil), ",") }},
	{"bcryptCost", "bcrypt-cost", "", func(o *etcdOptions) string { return formatNumber(o.BcryptCost) }},
}

// firstPatches are the first patches of etcd 3.5 that know the flag of an option. Older ones would not start with it.
var firstPatches = map[string]int{
	"maxConcurrentStreams": 5, "compactHashCheckTime": 5, "snapshotCatchUpEntries": 14, "compactionSleepInterval": 16, "tlsMinVersion": 8,
}

// optionFlags returns the flags for the users' options, with their names in this version of etcd.
func optionFlags(o *v1alpha2.EtcdOptions, version string) []string {
	if o == nil {
		o = &v1alpha2.EtcdOptions{}
	}
	var flags []string
	for _, option := range options {
		value := option.value(o)
		if value == "" {
			continue
		}
		if name := option.name(version); name != "" {
			flags = append(flags, "--"+name+"="+value)
		}
	}
	return flags
}

// name returns the name of the flag in a version of etcd, or an empty string if that version does not have it.
func (o option) name(version string) string {
	switch {
	case isOlder35(version, firstPatches[o.field]):
		return ""
	case minorOf(version) != "3.5" || o.prefixIn35 == "":
		return o.flag
	case o.prefixIn35 == absent:
		return ""
	}
	return o.prefixIn35 + o.flag
}

func formatNumber[T int32 | int64](n *T) string {
	if n == nil {
		return ""
	}
	return strconv.FormatInt(int64(*n), 10)
}

func formatDuration(d *metav1.Duration) string {
	if d == nil {
		return ""
	}
	return d.Duration.String()
}
