package resource

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// ownFlags are the flags that the operator sets itself.
var ownFlags = []string{
	"name", "data-dir", "initial-advertise-peer-urls", "initial-cluster", "initial-cluster-state", "initial-cluster-token", "listen-peer-urls",
	"listen-client-urls", "listen-metrics-urls", "advertise-client-urls", "peer-auto-tls", "cert-file", "key-file", "trusted-ca-file",
	"client-cert-auth", "peer-cert-file", "peer-key-file", "peer-trusted-ca-file", "peer-client-cert-auth",
}

// ParseOptions converts the flags of the etcd in a Pod into spec.options. It also returns the flags that it cannot convert: those with
// an invalid value, and those that have no field in spec.options and are not in ownFlags.
func ParseOptions(pod *corev1.Pod) (*v1alpha2.EtcdOptions, []string) {
	parsed, other := &v1alpha2.EtcdOptions{}, []string(nil)
	for _, arg := range joinValues(etcdCommand(pod)[1:]) {
		name, value, _ := strings.Cut(strings.TrimLeft(arg, "-"), "=")
		i := slices.IndexFunc(options, func(o option) bool { return o.flag == strings.TrimPrefix(name, experimental) })
		switch {
		case i >= 0 && !setOption(parsed, options[i].field, value):
			other = append(other, arg+" (not understood)")
		case i < 0 && !slices.Contains(ownFlags, name):
			other = append(other, arg)
		}
	}
	return parsed, other
}

// joinValues turns a flag and its separate value into one argument: "--max-wals", "7" becomes "--max-wals=7".
func joinValues(args []string) (joined []string) {
	for _, arg := range args {
		last := len(joined) - 1
		if last >= 0 && !strings.HasPrefix(arg, "-") && !strings.Contains(joined[last], "=") {
			joined[last] += "=" + arg
		} else {
			joined = append(joined, arg)
		}
	}
	return joined
}

// setOption sets one field from the value of its flag. It reports whether that was possible, and changes nothing otherwise.
func setOption(o *v1alpha2.EtcdOptions, field, value string) bool {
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

// etcd accepts more values than the API does. These patterns match the CRD's validation.
var (
	bcryptCosts  = regexp.MustCompile(`^([4-9]|1[0-2])$`)
	http2Suites  = regexp.MustCompile(`TLS_ECDHE_(ECDSA|RSA)_WITH_AES_128_GCM_SHA256`)
	cipherSuites = regexp.MustCompile(
		`^TLS_((ECDHE_ECDSA|ECDHE_RSA|RSA)_WITH_AES_(128_GCM_SHA256|256_GCM_SHA384)|ECDHE_(ECDSA|RSA)_WITH_CHACHA20_POLY1305(_SHA256)?)$`)
	tls13Suites = regexp.MustCompile(`^TLS_(AES|CHACHA20)_`)
)

// setCipherSuites leaves out the suites of TLS 1.3, which etcd offers whether or not they are listed.
func setCipherSuites(o *v1alpha2.EtcdOptions, value string) bool {
	suites := slices.DeleteFunc(strings.Split(value, ","), tls13Suites.MatchString)
	if !http2Suites.MatchString(value) || slices.ContainsFunc(suites, func(s string) bool { return !cipherSuites.MatchString(s) }) {
		return false
	}
	o.CipherSuites = &suites
	return true
}
