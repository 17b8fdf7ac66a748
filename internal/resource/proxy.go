package resource

import (
	"strings"

	corev1 "k8s.io/api/core/v1"
)

// ProxyVariables returns the proxy variables that are set in the operator's environment. The containers that save or fetch snapshots
// get them too, because the store may be reachable only through the proxy.
func ProxyVariables(getenv func(string) string) (all []corev1.EnvVar) {
	for _, name := range []string{"HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY"} {
		for _, name := range []string{name, strings.ToLower(name)} {
			if value := getenv(name); value != "" {
				all = append(all, corev1.EnvVar{Name: name, Value: value})
			}
		}
	}
	return all
}
