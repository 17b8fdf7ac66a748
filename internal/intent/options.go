package intent

import (
	"cmp"
	"encoding/json"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcdversion"
)

// etcdOptions keeps the lines of the table short.
type etcdOptions = v1alpha2.EtcdOptions

// Option is a setting that users choose, with its flag of etcd. Version 3.5 knows some flags only with the prefix
// "experimental-", 3.6 accepts both names, and 3.7 only the final one.
type Option struct {
	Field      string // JSON name in EtcdOptions
	Flag       string // name of the flag since 3.6
	prefixIn35 string // prefix of the flag in 3.5, or the constant absent if 3.5 does not have the flag
	value      func(*v1alpha2.EtcdOptions) string
}

const (
	// Experimental is the prefix that some flags have in etcd 3.5.
	Experimental = "experimental-"
	absent       = "-"
)

// Options maps each field of spec.options to its flag, in the order of the API. watchProgressNotifyInterval defaults to 5 s, as in
// kubeadm, instead of etcd's 10 min: API servers that use this etcd can then serve consistent lists from their watch cache.
var Options = []Option{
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
	{"snapshotCatchUpEntries", "snapshot-catchup-entries", Experimental, func(o *etcdOptions) string {
		return formatNumber(o.SnapshotCatchUpEntries)
	}},
	{"maxSnapshots", "max-snapshots", "", func(o *etcdOptions) string { return formatNumber(o.MaxSnapshots) }},
	{"maxWALs", "max-wals", "", func(o *etcdOptions) string { return formatNumber(o.MaxWALs) }},
	{"compactionBatchLimit", "compaction-batch-limit", Experimental, func(o *etcdOptions) string {
		return formatNumber(o.CompactionBatchLimit)
	}},
	{"compactionSleepInterval", "compaction-sleep-interval", Experimental, func(o *etcdOptions) string {
		return formatDuration(o.CompactionSleepInterval)
	}},
	{"backendBatchInterval", "backend-batch-interval", "", func(o *etcdOptions) string { return formatDuration(o.BackendBatchInterval) }},
	{"backendBatchLimit", "backend-batch-limit", "", func(o *etcdOptions) string { return formatNumber(o.BackendBatchLimit) }},
	{"grpcKeepAliveMinTime", "grpc-keepalive-min-time", "", func(o *etcdOptions) string { return formatDuration(o.GRPCKeepAliveMinTime) }},
	{"grpcKeepAliveInterval", "grpc-keepalive-interval", "", func(o *etcdOptions) string { return formatDuration(o.GRPCKeepAliveInterval) }},
	{"grpcKeepAliveTimeout", "grpc-keepalive-timeout", "", func(o *etcdOptions) string { return formatDuration(o.GRPCKeepAliveTimeout) }},
	{"watchProgressNotifyInterval", "watch-progress-notify-interval", Experimental, func(o *etcdOptions) string {
		if o.WatchProgressNotifyInterval == nil {
			return "5s"
		}
		return formatDuration(o.WatchProgressNotifyInterval)
	}},
	{"warningApplyDuration", "warning-apply-duration", Experimental, func(o *etcdOptions) string {
		return formatDuration(o.WarningApplyDuration)
	}},
	{"warningUnaryRequestDuration", "warning-unary-request-duration", absent, func(o *etcdOptions) string {
		return formatDuration(o.WarningUnaryRequestDuration)
	}},
	{"compactHashCheckTime", "compact-hash-check-time", Experimental, func(o *etcdOptions) string {
		return formatDuration(o.CompactHashCheckTime)
	}},
	{"corruptCheckTime", "corrupt-check-time", Experimental, func(o *etcdOptions) string { return formatDuration(o.CorruptCheckTime) }},
	{"metrics", "metrics", "", func(o *etcdOptions) string { return o.Metrics }},
	{"tlsMinVersion", "tls-min-version", "", func(o *etcdOptions) string { return o.TLSMinVersion }},
	{"cipherSuites", "cipher-suites", "", func(o *etcdOptions) string { return strings.Join(ptr.Deref(o.CipherSuites, nil), ",") }},
	{"bcryptCost", "bcrypt-cost", "", func(o *etcdOptions) string { return formatNumber(o.BcryptCost) }},
}

// firstPatches are the first patches of etcd 3.5 that know the flag of an option. Older ones would not start with it.
var firstPatches = map[string]int{
	"maxConcurrentStreams": 5, "compactHashCheckTime": 5, "snapshotCatchUpEntries": 14, "compactionSleepInterval": 16, "tlsMinVersion": 8,
}

// OptionFlags returns the flags for the users' options, with their names in this version of etcd.
func OptionFlags(o *v1alpha2.EtcdOptions, version string) []string {
	if o == nil {
		o = &v1alpha2.EtcdOptions{}
	}
	var flags []string
	for _, option := range Options {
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
func (o Option) name(version string) string {
	switch {
	case etcdversion.IsOlder35(version, firstPatches[o.Field]):
		return ""
	case etcdversion.MinorOf(version) != "3.5" || o.prefixIn35 == "":
		return o.Flag
	case o.prefixIn35 == absent:
		return ""
	}
	return o.prefixIn35 + o.Flag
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

// Timers returns the heartbeat interval and the election timeout that etcd uses with these options.
func Timers(o *v1alpha2.EtcdOptions) (heartbeat, election time.Duration) {
	if o == nil {
		o = &v1alpha2.EtcdOptions{}
	}
	milliseconds := func(n *int32, otherwise int32) time.Duration {
		return time.Duration(cmp.Or(ptr.Deref(n, 0), otherwise)) * time.Millisecond
	}
	return milliseconds(o.HeartbeatIntervalMilliseconds, v1alpha2.DefaultHeartbeatIntervalMilliseconds),
		milliseconds(o.ElectionTimeoutMilliseconds, v1alpha2.DefaultElectionTimeoutMilliseconds)
}

// MinPingInterval returns the shortest interval at which etcd allows gRPC keepalive pings with these options. Zero means etcd's
// default.
func MinPingInterval(o *v1alpha2.EtcdOptions) time.Duration {
	if o == nil || o.GRPCKeepAliveMinTime == nil {
		return 0
	}
	return o.GRPCKeepAliveMinTime.Duration
}

// TunedFlags returns the flags that follow from the version and from the users' options.
func TunedFlags(version string, o *v1alpha2.EtcdOptions) []string {
	flags := OptionFlags(o, version)
	// 3.5.0 to 3.5.4 would not start with this flag.
	if flag, known := minorFlags[etcdversion.MinorOf(version)]; known && !etcdversion.IsOlder35(version, 5) {
		flags = append(flags, flag)
	}
	return flags
}

// minorFlags hold, for each minor version of etcd, the flag that makes the leader compare the data of all members after a compaction.
// Members get it regardless of their options.
var minorFlags = map[string]string{
	"3.5": "--experimental-compact-hash-check-enabled=true",
	"3.6": "--feature-gates=CompactHashCheck=true",
	"3.7": "--feature-gates=CompactHashCheck=true",
}

// SetOption sets one field from the value of its flag. It reports whether that was possible, and changes nothing otherwise.
func SetOption(o *v1alpha2.EtcdOptions, field, value string) bool {
	if field == "cipherSuites" {
		return setCipherSuites(o, value)
	}
	if field == "bcryptCost" && !bcryptCosts.MatchString(value) {
		return false
	}
	quoted, err := json.Marshal(value)
	if err != nil {
		return false
	}
	for _, form := range []string{value, string(quoted)} {
		text := []byte(`{"` + field + `":` + form + `}`)
		if json.Unmarshal(text, &v1alpha2.EtcdOptions{}) == nil {
			return json.Unmarshal(text, o) == nil
		}
	}
	return false
}

// setCipherSuites leaves out the suites of TLS 1.3, which etcd offers whether or not they are listed.
func setCipherSuites(o *v1alpha2.EtcdOptions, value string) bool {
	suites := slices.DeleteFunc(strings.Split(value, ","), tls13Suites.MatchString)
	if !http2Suites.MatchString(value) || slices.ContainsFunc(suites, func(s string) bool { return !cipherSuites.MatchString(s) }) {
		return false
	}
	o.CipherSuites = &suites
	return true
}

// etcd accepts more values than the API does. These patterns match the CRD's validation.
var (
	bcryptCosts  = regexp.MustCompile(`^([4-9]|1[0-2])$`)
	http2Suites  = regexp.MustCompile(`TLS_ECDHE_(ECDSA|RSA)_WITH_AES_128_GCM_SHA256`)
	cipherSuites = regexp.MustCompile(
		`^TLS_((ECDHE_ECDSA|ECDHE_RSA|RSA)_WITH_AES_(128_GCM_SHA256|256_GCM_SHA384)|ECDHE_(ECDSA|RSA)_WITH_CHACHA20_POLY1305(_SHA256)?)$`)
	tls13Suites = regexp.MustCompile(`^TLS_(AES|CHACHA20)_`)
)
