package resource

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// The CRD rejects the same flags and variables as this file. The operator checks again, because the installed CRDs may be older.

const featureGates = "feature-gates"

// flagClass matches a group of flags that users must not set, and the equivalent ETCD_ environment variables.
type flagClass struct {
	why            string
	flag, variable *regexp.Regexp
}

func newFlagClass(why string, names ...string) flagClass {
	pattern := "(" + experimental + ")?(" + strings.Join(names, "|") + ")$"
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
	newFlagClass("has a field in spec.options", typedFlags()...),
}

var (
	flagName         = regexp.MustCompile(`^[a-z][a-z0-9-]{0,127}$`)
	variableName     = regexp.MustCompile(`^[A-Za-z_]\w*$`)
	managedGates     = regexp.MustCompile(`(Hash|Corrupt)Check|All[AB]`)
	reservedVariable = regexp.MustCompile(
		`^(PATH|GOTRACEBACK|POD_IP|(RECORDED_)?POD_UID|MEMBER_(ID|ROLE)|(ETCDCTL|LD|GOFAIL)_.*|(ETCD|BBOLT)_VERIFY|(?i:https?_proxy))$`)
)

func typedFlags() (names []string) {
	for _, o := range options {
		names = append(names, o.flag)
	}
	return names
}

// FlagRefusal returns why extraArgs must not have this entry, or an empty string.
func FlagRefusal(name, value string) string {
	if !flagName.MatchString(name) {
		return "is not the name of a flag"
	}
	if name == featureGates && managedGates.MatchString(value) {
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
	if reservedVariable.MatchString(name) || name == variableOf(featureGates) {
		return "is reserved"
	}
	for _, class := range refusedFlags {
		if class.variable.MatchString(name) {
			return class.why
		}
	}
	return ""
}

// firstRefusal describes the first forbidden flag or variable, or returns an empty string.
func firstRefusal(own v1alpha2.Customization) string {
	for _, name := range slices.Sorted(maps.Keys(own.ExtraArgs)) {
		if why := FlagRefusal(name, own.ExtraArgs[name]); why != "" {
			return fmt.Sprintf("%q in extraArgs %s", name, why)
		}
	}
	for _, v := range own.Env {
		if why := VariableRefusal(v.Name); why != "" {
			return fmt.Sprintf("%q in env %s", v.Name, why)
		}
	}
	return ""
}
