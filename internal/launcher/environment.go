package launcher

import (
	"fmt"
	"os"
	"strings"

	"github.com/cozystack/etcd-operator/internal/etcdflags"
)

// DropInjectedVariables removes the variables that the API would refuse, before this process or a child reads them. Admission may have
// added them to the Pod. The proxy stays only for a command that fetches a snapshot from a bucket.
func DropInjectedVariables(keepsProxy bool) error {
	for _, variable := range os.Environ() {
		name, _, _ := strings.Cut(variable, "=")
		if !etcdflags.IsInjected(name) || (keepsProxy && etcdflags.IsProxy(name)) {
			continue
		}
		if err := os.Unsetenv(name); err != nil {
			return fmt.Errorf("remove the variable %s: %w", name, err)
		}
		fmt.Fprintln(os.Stderr, "etcd-launcher: ignoring the variable", name)
	}
	return os.Setenv("GOTRACEBACK", "none") // with stack traces, the termination message would lack the text of a panic
}
