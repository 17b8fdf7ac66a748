package v1alpha2

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// CompactionMode is how etcd compacts its history automatically.
//
// +kubebuilder:validation:Enum=periodic;revision
type CompactionMode string

const (
	// CompactionPeriodic keeps the history of a period of time.
	CompactionPeriodic CompactionMode = "periodic"
	// CompactionRevision keeps a number of revisions.
	CompactionRevision CompactionMode = "revision"
)

// LogLevel is the lowest level of messages that etcd logs.
//
// +kubebuilder:validation:Enum=debug;info;warn;error
type LogLevel string

const (
	// LogLevelDebug logs everything.
	LogLevelDebug LogLevel = "debug"
	// LogLevelInfo is etcd's default.
	LogLevelInfo LogLevel = "info"
	// LogLevelWarn logs warnings and errors.
	LogLevelWarn LogLevel = "warn"
	// LogLevelError logs only errors.
	LogLevelError LogLevel = "error"
)

// Default timers of etcd, which apply where EtcdOptions set none.
const (
	DefaultHeartbeatIntervalMilliseconds = 100
	DefaultElectionTimeoutMilliseconds   = 1000
)

// DefaultQuotaBackendBytes is etcd's own default quota. It is also the largest quota that members get where EtcdOptions
// set none.
const DefaultQuotaBackendBytes int64 = 2 << 30

// EtcdOptions are settings of etcd itself.
//
// A change restarts the members, one after the other. Before that, a startup check starts etcd once with the new
// options in a Pod of its own, so that options that etcd rejects never reach a member.
//
// +kubebuilder:validation:XValidation:rule="!has(self.autoCompactionRetention) || self.autoCompactionRetention.matches('^[0-9]+$') || (!(has(self.autoCompactionMode) && self.autoCompactionMode == 'revision') && self.autoCompactionRetention.matches('^([0-9]+([.][0-9]+)?(ns|us|ms|s|m|h))+$'))",message="options.autoCompactionRetention must be an integer (revisions, or hours with mode periodic) or, with mode periodic, a duration such as 30m, or 24h for a day: the units are h, m and s"
// +kubebuilder:validation:XValidation:rule="self.?electionTimeoutMilliseconds.orValue(1000) >= 5 * self.?heartbeatIntervalMilliseconds.orValue(100)",message="options.electionTimeoutMilliseconds (default 1000) must be at least 5 times heartbeatIntervalMilliseconds (default 100): etcd does not start otherwise"
// +kubebuilder:validation:XValidation:rule="!has(self.cipherSuites) || !has(self.tlsMinVersion) || self.tlsMinVersion != 'TLS1.3'",message="options.cipherSuites apply only to TLS 1.2: etcd does not start with them and tlsMinVersion TLS1.3"
type EtcdOptions struct {
	// QuotaBackendBytes is the size of the database, in bytes, at which etcd stops accepting writes.
	//
	// Unset means half of storage.size, and at most 2 GiB. 0 means 2 GiB, etcd's own default, whatever the size of the
	// volume. Keep it below 80 % of the volume, because the WAL and snapshots need space too: above that, the condition
	// QuotaNearVolumeSize is True. If the database has nearly reached a new quota, members keep their old one. etcd advises
	// against more than 8 GiB.
	//
	// +kubebuilder:validation:Minimum=0
	// +optional
	QuotaBackendBytes *int64 `json:"quotaBackendBytes,omitempty"`

	// AutoCompactionMode defines whether etcd keeps its history by time (periodic, the default) or by number of revisions
	// (revision).
	// +optional
	AutoCompactionMode CompactionMode `json:"autoCompactionMode,omitempty"`

	// AutoCompactionRetention is how much history etcd keeps. With mode periodic, it is a duration such as 30m, or a
	// number of hours; with mode revision, it is a number of revisions. Unset or "0" turns etcd's compaction off.
	// If it is unset, the operator compacts when 70 % of the quota is in use.
	//
	// +kubebuilder:validation:MaxLength=64
	// +optional
	AutoCompactionRetention string `json:"autoCompactionRetention,omitempty"`

	// SnapshotCount is the number of committed transactions after which etcd writes a snapshot to disk, and truncates its Raft log. If it
	// is unset, the operator chooses between 100 and 10000, so that the WAL fits the volume even with the largest requests.
	//
	// +kubebuilder:validation:Minimum=1
	// +optional
	SnapshotCount *int64 `json:"snapshotCount,omitempty"`

	// HeartbeatIntervalMilliseconds is how often the leader sends heartbeats to the other members, in milliseconds. etcd advises about the
	// round-trip time between members; three times that avoids the warning SlowNetwork. Default 100.
	//
	// +kubebuilder:validation:Minimum=10
	// +kubebuilder:validation:Maximum=10000
	// +optional
	HeartbeatIntervalMilliseconds *int32 `json:"heartbeatIntervalMilliseconds,omitempty"`

	// ElectionTimeoutMilliseconds is how long a member waits for a heartbeat before it starts an election, in
	// milliseconds. It must be at least 5 times the heartbeat interval; 10 times is better. Default 1000.
	//
	// +kubebuilder:validation:Minimum=50
	// +kubebuilder:validation:Maximum=50000
	// +optional
	ElectionTimeoutMilliseconds *int32 `json:"electionTimeoutMilliseconds,omitempty"`

	// LogLevel is the lowest level of messages that etcd logs: debug, info (default), warn or error.
	// +optional
	LogLevel LogLevel `json:"logLevel,omitempty"`

	// MaxRequestBytes is the size of the largest request that etcd accepts, in bytes. Default 1572864 (1.5 MiB). etcd
	// advises against more than 10 MiB.
	//
	// +kubebuilder:validation:Minimum=1024
	// +kubebuilder:validation:Maximum=104857600
	// +optional
	MaxRequestBytes *int64 `json:"maxRequestBytes,omitempty"`

	// MaxTxnOps is the maximum number of operations in a transaction. Default 128.
	//
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=100000
	// +optional
	MaxTxnOps *int32 `json:"maxTxnOps,omitempty"`

	// MaxConcurrentStreams is the maximum number of streams that one client connection can have open. Default 4294967295.
	//
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=4294967295
	// +optional
	MaxConcurrentStreams *int64 `json:"maxConcurrentStreams,omitempty"`

	// AuthTokenTTLSeconds is how long an unused simple token stays valid. Default 300. It has no effect with
	// auth.signedTokens.
	//
	// +kubebuilder:validation:Minimum=10
	// +optional
	AuthTokenTTLSeconds *int32 `json:"authTokenTTLSeconds,omitempty"`

	// SnapshotCatchUpEntries is how many Raft entries etcd keeps after a snapshot, so that slow followers can catch up from
	// the Raft log. Default 5000.
	//
	// +kubebuilder:validation:Minimum=1
	// +optional
	SnapshotCatchUpEntries *int64 `json:"snapshotCatchUpEntries,omitempty"`

	// MaxSnapshots is how many snapshot files etcd keeps. 0 means all. Default 5.
	//
	// +kubebuilder:validation:Minimum=0
	// +optional
	MaxSnapshots *int32 `json:"maxSnapshots,omitempty"`

	// MaxWALs is how many WAL files etcd keeps. 0 means all. Default 5; 2 on volumes below 4Gi.
	//
	// +kubebuilder:validation:Minimum=0
	// +optional
	MaxWALs *int32 `json:"maxWALs,omitempty"`

	// CompactionBatchLimit is how many revisions a compaction deletes in one batch. Default 1000.
	//
	// +kubebuilder:validation:Minimum=1
	// +optional
	CompactionBatchLimit *int32 `json:"compactionBatchLimit,omitempty"`

	// CompactionSleepInterval is the pause between two batches of a compaction. Default 10ms.
	//
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:Pattern=`^([0-9]+([.][0-9]+)?(us|µs|ms|s|m|h))+$`
	// +kubebuilder:validation:XValidation:rule="duration(self) > duration('0s') && duration(self) <= duration('1m')",message="options.compactionSleepInterval must be above 0 and at most 1m"
	// +optional
	CompactionSleepInterval *metav1.Duration `json:"compactionSleepInterval,omitempty"`

	// BackendBatchInterval is the longest time for which etcd collects writes before it commits them to the database
	// together. They are in the WAL before that. Default 100ms.
	//
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:Pattern=`^([0-9]+([.][0-9]+)?(us|µs|ms|s|m|h))+$`
	// +kubebuilder:validation:XValidation:rule="duration(self) >= duration('1ms') && duration(self) <= duration('1m')",message="options.backendBatchInterval must be from 1ms to 1m"
	// +optional
	BackendBatchInterval *metav1.Duration `json:"backendBatchInterval,omitempty"`

	// BackendBatchLimit is how many writes etcd collects at most before it commits them to the database. Default 10000.
	//
	// +kubebuilder:validation:Minimum=1
	// +optional
	BackendBatchLimit *int32 `json:"backendBatchLimit,omitempty"`

	// GRPCKeepAliveMinTime is the shortest interval at which clients may send keepalive pings. Default 5s.
	//
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:Pattern=`^([0-9]+([.][0-9]+)?(us|µs|ms|s|m|h))+$`
	// +kubebuilder:validation:XValidation:rule="duration(self) >= duration('100ms')",message="options.grpcKeepAliveMinTime must be at least 100ms"
	// +optional
	GRPCKeepAliveMinTime *metav1.Duration `json:"grpcKeepAliveMinTime,omitempty"`

	// GRPCKeepAliveInterval is how often etcd pings an idle client to check the connection. Default 2h. If this or
	// grpcKeepAliveTimeout is 0s, etcd uses the defaults of both.
	//
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:Pattern=`^([0-9]+([.][0-9]+)?(us|µs|ms|s|m|h))+$`
	// +kubebuilder:validation:XValidation:rule="duration(self) == duration('0s') || duration(self) >= duration('1s')",message="options.grpcKeepAliveInterval must be 0s (the default) or at least 1s"
	// +optional
	GRPCKeepAliveInterval *metav1.Duration `json:"grpcKeepAliveInterval,omitempty"`

	// GRPCKeepAliveTimeout is how long etcd waits for the response to such a ping before it closes the connection. Default
	// 20s. If this or grpcKeepAliveInterval is 0s, etcd uses the defaults of both.
	//
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:Pattern=`^([0-9]+([.][0-9]+)?(us|µs|ms|s|m|h))+$`
	// +kubebuilder:validation:XValidation:rule="duration(self) == duration('0s') || duration(self) >= duration('1s')",message="options.grpcKeepAliveTimeout must be 0s (the default) or at least 1s"
	// +optional
	GRPCKeepAliveTimeout *metav1.Duration `json:"grpcKeepAliveTimeout,omitempty"`

	// WatchProgressNotifyInterval is how often watchers that request progress notifications get the current revision while
	// nothing changes. Default 5s, as Kubernetes sets it for its own etcd (etcd's own default is 10m).
	//
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:Pattern=`^([0-9]+([.][0-9]+)?(us|µs|ms|s|m|h))+$`
	// +kubebuilder:validation:XValidation:rule="duration(self) >= duration('100ms')",message="options.watchProgressNotifyInterval must be at least 100ms"
	// +optional
	WatchProgressNotifyInterval *metav1.Duration `json:"watchProgressNotifyInterval,omitempty"`

	// WarningApplyDuration is how long applying a request may take before etcd logs a warning. Default 100ms.
	//
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:Pattern=`^([0-9]+([.][0-9]+)?(us|µs|ms|s|m|h))+$`
	// +kubebuilder:validation:XValidation:rule="duration(self) > duration('0s')",message="options.warningApplyDuration must be above 0"
	// +optional
	WarningApplyDuration *metav1.Duration `json:"warningApplyDuration,omitempty"`

	// WarningUnaryRequestDuration is how long serving a request may take before etcd logs a warning. Default 300ms. etcd 3.5
	// does not support it.
	//
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:Pattern=`^([0-9]+([.][0-9]+)?(us|µs|ms|s|m|h))+$`
	// +kubebuilder:validation:XValidation:rule="duration(self) > duration('0s')",message="options.warningUnaryRequestDuration must be above 0"
	// +optional
	WarningUnaryRequestDuration *metav1.Duration `json:"warningUnaryRequestDuration,omitempty"`

	// CompactHashCheckTime is how often the leader compares hashes of the data that the members have compacted. Default
	// 1m.
	//
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:Pattern=`^([0-9]+([.][0-9]+)?(us|µs|ms|s|m|h))+$`
	// +kubebuilder:validation:XValidation:rule="duration(self) >= duration('1s')",message="options.compactHashCheckTime must be at least 1s"
	// +optional
	CompactHashCheckTime *metav1.Duration `json:"compactHashCheckTime,omitempty"`

	// CorruptCheckTime is how often the leader compares the complete data of all members. Each check reads the whole
	// database. Default 0s (never): the operator compares the data by itself, and compactHashCheckTime costs less.
	//
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:Pattern=`^([0-9]+([.][0-9]+)?(us|µs|ms|s|m|h))+$`
	// +kubebuilder:validation:XValidation:rule="duration(self) == duration('0s') || duration(self) >= duration('1m')",message="options.corruptCheckTime must be 0s (never) or at least 1m"
	// +optional
	CorruptCheckTime *metav1.Duration `json:"corruptCheckTime,omitempty"`

	// Metrics is the detail of etcd's metrics: basic (default), or extensive, which adds histograms of all calls.
	//
	// +kubebuilder:validation:Enum=basic;extensive
	// +optional
	Metrics string `json:"metrics,omitempty"`

	// TLSMinVersion is the oldest version of TLS that etcd accepts: TLS1.2 (default) or TLS1.3.
	//
	// +kubebuilder:validation:Enum="TLS1.2";"TLS1.3"
	// +optional
	TLSMinVersion string `json:"tlsMinVersion,omitempty"`

	// CipherSuites are the cipher suites that etcd accepts with TLS 1.2. Members and the operator use TLS 1.3, whose suites are fixed.
	//
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=16
	// +kubebuilder:validation:items:Enum=TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256;TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256;TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384;TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384;TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256;TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256;TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305;TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305;TLS_RSA_WITH_AES_128_GCM_SHA256;TLS_RSA_WITH_AES_256_GCM_SHA384
	// +kubebuilder:validation:XValidation:rule="'TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256' in self || 'TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256' in self",message="options.cipherSuites must include TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256 or TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256: HTTP/2 requires one of them"
	// +listType=atomic
	// +optional
	CipherSuites *[]string `json:"cipherSuites,omitempty"` // a pointer, so that programs can still compare options with ==

	// BcryptCost is the cost of hashing new passwords. Each step doubles the authentication time. Default 10.
	//
	// +kubebuilder:validation:Minimum=4
	// +kubebuilder:validation:Maximum=12
	// +optional
	BcryptCost *int32 `json:"bcryptCost,omitempty"`
}
