package v1alpha2

// ConditionCustomizationIgnored is True while members do not get the image, extraArgs or env of the spec. Otherwise it is absent.
const ConditionCustomizationIgnored = "CustomizationIgnored"

// Customization is a custom image, flags and variables for etcd. Members get them only if the operator was installed with the
// value allowCustomization. A startup check tries each change before the members restart.
type Customization struct {
	// ImageRepository is the image of etcd without its tag. Default: that of the operator. It needs allowCustomization in the
	// operator's chart.
	//
	// +kubebuilder:validation:MaxLength=255
	// +kubebuilder:validation:XValidation:rule="self.matches('^([A-Za-z0-9][A-Za-z0-9.-]*(:[0-9]+)?/)?[a-z0-9]+(([._/]|__|-+)[a-z0-9]+)*$')",message="imageRepository must be the name of an image without tag or digest, for example registry.example/team/etcd"
	// +optional
	ImageRepository string `json:"imageRepository,omitempty"`

	// ImageTagSuffix follows the version in the image's tag, as -fips does in v3.6.16-fips. It needs allowCustomization.
	//
	// +kubebuilder:validation:MaxLength=64
	// +kubebuilder:validation:XValidation:rule="self.matches('^-[A-Za-z0-9_.-]+$')",message="imageTagSuffix must begin with a hyphen, followed by letters, digits, '.', '_' or '-'"
	// +optional
	ImageTagSuffix string `json:"imageTagSuffix,omitempty"`

	// ExtraArgs are further flags of etcd, by their names without leading dashes. They need allowCustomization.
	//
	// +kubebuilder:validation:MaxProperties=64
	// +kubebuilder:validation:XValidation:rule="self.all(f, f.matches('^[a-z][a-z0-9-]{0,127}$'))",message="a key of extraArgs is the name of a flag in lower case, without leading dashes or a value, for example enable-pprof"
	// +kubebuilder:validation:XValidation:rule="self.all(f, !f.matches('^(experimental-)?(name|data-dir|wal-dir|config-file|version|help|h|listen-.*|.*advertise-.*|initial-cluster.*|discovery.*|proxy.*|(peer-)?(client-)?(cert|key|crl|trusted-ca)-file|(peer-)?client-cert-auth|(peer-)?auto-tls|self-signed-cert-validity|auth-token|max-learners|compact-hash-check-enabled|logger|log-outputs|log-format|.*log-rotation.*)$'))",message="extraArgs has a flag that the operator manages: names, directories, addresses, membership, certificates, tokens, log output, or config-file"
	// +kubebuilder:validation:XValidation:rule="self.all(f, f == 'experimental-initial-corrupt-check' && self[f] == 'true' || !f.matches('^(experimental-)?(force-.*|unsafe-.*|strict-reconfig-check|pre-vote|initial-corrupt-check|memory-mlock|bootstrap-defrag-.*|enable-v2.*|v2-deprecation|.*-cert-allowed-.*|host-whitelist|tls-max-version)$'))",message="extraArgs has a flag that endangers the data or can lock members out, such as force-new-cluster, unsafe-no-fsync or tls-max-version"
	// +kubebuilder:validation:XValidation:rule="self.all(f, f == 'log-level' && self[f] in ['debug', 'info', 'warn', 'error'] || !f.matches('^(experimental-)?(quota-backend-bytes|auto-compaction-(mode|retention)|snapshot-(count|catchup-entries)|heartbeat-interval|election-timeout|log-level|max-(request-bytes|txn-ops|concurrent-streams|snapshots|wals)|compaction-(batch-limit|sleep-interval)|backend-batch-(interval|limit)|grpc-keepalive-(min-time|interval|timeout)|watch-progress-notify-interval|warning-(apply|unary-request)-duration|(compact-hash|corrupt)-check-time|metrics|tls-min-version|cipher-suites|bcrypt-cost|auth-token-ttl)$'))",message="extraArgs has a flag that has a field in spec.options: use that field"
	// +kubebuilder:validation:XValidation:rule="!('feature-gates' in self) || !self['feature-gates'].matches('(Hash|Corrupt)Check|All[AB]')",message="feature-gates must not name CompactHashCheck, InitialCorruptCheck, AllAlpha or AllBeta: the operator manages the checks of the data"
	// +optional
	ExtraArgs map[string]string `json:"extraArgs,omitempty"`

	// Env are further environment variables of etcd, such as GOMEMLIMIT. They need allowCustomization.
	//
	// +kubebuilder:validation:MaxItems=64
	// +listType=map
	// +listMapKey=name
	// +optional
	Env []EnvVar `json:"env,omitempty"`
}

// EnvVar is an environment variable of etcd. It cannot refer to another object, whose change would reach members without a check.
type EnvVar struct {
	// Name of the variable.
	//
	// +kubebuilder:validation:MaxLength=128
	// +kubebuilder:validation:Pattern=`^[A-Za-z_][A-Za-z0-9_]*$`
	// +kubebuilder:validation:XValidation:rule="!self.matches('^(PATH|GOTRACEBACK|POD_IP|(RECORDED_)?POD_UID|MEMBER_(ID|ROLE)|(ETCDCTL|LD|GOFAIL)_.*|(ETCD|BBOLT)_VERIFY|(?i:https?_proxy))$')",message="this variable is reserved: it changes how members start, check their data or reach each other"
	// +kubebuilder:validation:XValidation:rule="!self.matches('^ETCD_(EXPERIMENTAL_)?(NAME|DATA_DIR|WAL_DIR|CONFIG_FILE|VERSION|HELP|H|LISTEN_.*|.*ADVERTISE_.*|INITIAL_CLUSTER.*|DISCOVERY.*|PROXY.*|(PEER_)?(CLIENT_)?(CERT|KEY|CRL|TRUSTED_CA)_FILE|(PEER_)?CLIENT_CERT_AUTH|(PEER_)?AUTO_TLS|SELF_SIGNED_CERT_VALIDITY|AUTH_TOKEN|MAX_LEARNERS|COMPACT_HASH_CHECK_ENABLED|LOGGER|LOG_OUTPUTS|LOG_FORMAT|.*LOG_ROTATION.*)$')",message="this variable sets a flag that the operator manages"
	// +kubebuilder:validation:XValidation:rule="!self.matches('^ETCD_(EXPERIMENTAL_)?(FORCE_.*|UNSAFE_.*|STRICT_RECONFIG_CHECK|PRE_VOTE|INITIAL_CORRUPT_CHECK|MEMORY_MLOCK|BOOTSTRAP_DEFRAG_.*|ENABLE_V2.*|V2_DEPRECATION|.*_CERT_ALLOWED_.*|HOST_WHITELIST|TLS_MAX_VERSION)$')",message="this variable sets a flag that endangers the data or can lock members out"
	// +kubebuilder:validation:XValidation:rule="!self.matches('^ETCD_(EXPERIMENTAL_)?(QUOTA_BACKEND_BYTES|AUTO_COMPACTION_(MODE|RETENTION)|SNAPSHOT_(COUNT|CATCHUP_ENTRIES)|HEARTBEAT_INTERVAL|ELECTION_TIMEOUT|LOG_LEVEL|MAX_(REQUEST_BYTES|TXN_OPS|CONCURRENT_STREAMS|SNAPSHOTS|WALS)|COMPACTION_(BATCH_LIMIT|SLEEP_INTERVAL)|BACKEND_BATCH_(INTERVAL|LIMIT)|GRPC_KEEPALIVE_(MIN_TIME|INTERVAL|TIMEOUT)|WATCH_PROGRESS_NOTIFY_INTERVAL|WARNING_(APPLY|UNARY_REQUEST)_DURATION|(COMPACT_HASH|CORRUPT)_CHECK_TIME|METRICS|TLS_MIN_VERSION|CIPHER_SUITES|BCRYPT_COST|AUTH_TOKEN_TTL)$')",message="this variable sets a flag that has a field in spec.options: use that field"
	// +kubebuilder:validation:XValidation:rule="self != 'ETCD_FEATURE_GATES'",message="set feature-gates in extraArgs: etcd does not accept this variable together with the operator's flag"
	Name string `json:"name"`

	// Value of the variable. $(NAME) is not expanded.
	//
	// +kubebuilder:validation:MaxLength=4096
	// +optional
	Value string `json:"value,omitempty"`
}
