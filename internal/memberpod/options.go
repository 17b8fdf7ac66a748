package memberpod

import (
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
)

// ParseOptions converts the flags of the etcd in a Pod into spec.options. It also returns the flags that it cannot convert: those with
// an invalid value, and those that have no field in spec.options and are not in ownFlags.
func ParseOptions(pod *corev1.Pod) (*v1alpha2.EtcdOptions, []string) {
	parsed, other := &v1alpha2.EtcdOptions{}, []string(nil)
	for _, arg := range joinValues(etcdCommand(pod)[1:]) {
		name, value, _ := strings.Cut(strings.TrimLeft(arg, "-"), "=")
		i := slices.IndexFunc(intent.Options, func(o intent.Option) bool { return o.Flag == strings.TrimPrefix(name, intent.Experimental) })
		switch {
		case i >= 0 && !intent.SetOption(parsed, intent.Options[i].Field, value):
			other = append(other, arg+" (not understood)")
		case i < 0 && !slices.Contains(ownFlags, name):
			other = append(other, arg)
		}
	}
	return parsed, other
}

// ownFlags are the flags that the operator sets itself.
var ownFlags = []string{
	"name", "data-dir", "initial-advertise-peer-urls", "initial-cluster", "initial-cluster-state", "initial-cluster-token", "listen-peer-urls",
	"listen-client-urls", "listen-metrics-urls", "advertise-client-urls", "peer-auto-tls", "cert-file", "key-file", "trusted-ca-file",
	"client-cert-auth", "peer-cert-file", "peer-key-file", "peer-trusted-ca-file", "peer-client-cert-auth",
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
