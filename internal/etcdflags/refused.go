// Package etcdflags knows the flags and variables of etcd that only the operator may set.
//
// The CRD rejects the same ones. The operator checks again, because the installed CRDs may be older. The launcher checks last, because
// admission may add variables to a Pod.
package etcdflags

import (
	"regexp"
	"slices"
	"strings"
)

// Flags that extraArgs treats specially.
const (
	FeatureGates = "feature-gates"
	LogLevel     = "log-level"
)

// flagClass matches a group of flags that users must not set, and the equivalent ETCD_ environment variables.
type flagClass struct {
	why            string
	flag, variable *regexp.Regexp
}

func newFlagClass(why string, names ...string) flagClass {
	pattern := "(experimental-)?(" + strings.Join(names, "|") + ")$"
	return flagClass{why, regexp.MustCompile("^" + pattern), regexp.MustCompile("^" + variableOf(pattern))}
}

func variableOf(flag string) string {
	return "ETCD_" + strings.ToUpper(strings.ReplaceAll(flag, "-", "_"))
}

var refusedFlags = []flagClass{
	newFlagClass("is managed by the operator",
		"name", "data-dir", "wal-dir", "config-file", "version", "help", "h", "listen-.*", ".*advertise-.*", "initial-cluster.*",
		"discovery.*", "proxy.*", "(peer-)?(client-)?(cert|key|crl|trusted-ca)-file", "(peer-)?client-cert-auth", "(peer-)?auto-tls",
		"self-signed-cert-validity", "auth-token", "max-learners", "compact-hash-check-enabled", "logger", "log-outputs", "log-format",
		".*log-rotation.*",
	),
	newFlagClass("endangers the data or can lock members out",
		"force-.*", "unsafe-.*", "strict-reconfig-check", "pre-vote", "initial-corrupt-check", "memory-mlock", "bootstrap-defrag-.*",
		"enable-v2.*", "v2-deprecation", ".*-cert-allowed-.*", "host-whitelist", "tls-max-version",
	),
	newFlagClass("has a field in spec.options",
		"quota-backend-bytes", "auto-compaction-(mode|retention)", "snapshot-(count|catchup-entries)", "heartbeat-interval",
		"election-timeout", LogLevel, "max-(request-bytes|txn-ops|concurrent-streams|snapshots|wals)",
		"compaction-(batch-limit|sleep-interval)", "backend-batch-(interval|limit)", "grpc-keepalive-(min-time|interval|timeout)",
		"watch-progress-notify-interval", "warning-(apply|unary-request)-duration", "(compact-hash|corrupt)-check-time", "metrics",
		"tls-min-version", "cipher-suites", "bcrypt-cost", "auth-token-ttl",
	),
}

var (
	flagName         = regexp.MustCompile(`^[a-z][a-z0-9-]{0,127}$`)
	variableName     = regexp.MustCompile(`^[A-Za-z_]\w*$`)
	managedGates     = regexp.MustCompile(`(Hash|Corrupt)Check|All[AB]`)
	ownVariable      = regexp.MustCompile(`^(PATH|GOTRACEBACK|POD_IP|(RECORDED_)?POD_UID|MEMBER_(ID|ROLE))$`)
	proxyVariable    = regexp.MustCompile(`^(?i:https?_proxy)$`)
	reservedVariable = regexp.MustCompile(`^((ETCDCTL|LD|GOFAIL)_.*|(ETCD|BBOLT)_VERIFY|ETCD_FEATURE_GATES)$`)
)

// IsTranslated reports whether extraArgs accepts an entry that etcd does not get as it is. The log level becomes an option. The operator's
// own comparisons stand in for the check at the start, which also keeps an intact member down if a peer is corrupt.
func IsTranslated(name, value string) bool {
	isLevel := name == LogLevel && slices.Contains([]string{"debug", "info", "warn", "error"}, value)
	return isLevel || (name == "experimental-initial-corrupt-check" && value == "true")
}

// FlagRefusal returns why extraArgs must not have this entry, or an empty string.
func FlagRefusal(name, value string) string {
	if IsTranslated(name, value) {
		return ""
	}
	if !flagName.MatchString(name) {
		return "is not the name of a flag"
	}
	if name == FeatureGates && managedGates.MatchString(value) {
		return "names a gate that the operator manages"
	}
	for _, class := range refusedFlags {
		if class.flag.MatchString(name) {
			return class.why
		}
	}
	return ""
}

// VariableRefusal returns why env must not have this variable, or an empty string.
func VariableRefusal(name string) string {
	if !variableName.MatchString(name) {
		return "is not the name of a variable"
	}
	if ownVariable.MatchString(name) || IsProxy(name) || reservedVariable.MatchString(name) {
		return "is reserved"
	}
	for _, class := range refusedFlags {
		if class.variable.MatchString(name) {
			return class.why
		}
	}
	return ""
}

// IsProxy reports whether a variable names a proxy.
func IsProxy(name string) bool { return proxyVariable.MatchString(name) }

// IsInjected reports whether a variable of a container comes from neither the operator nor env, and could change how etcd runs.
func IsInjected(name string) bool {
	return variableName.MatchString(name) && !ownVariable.MatchString(name) && VariableRefusal(name) != ""
}
