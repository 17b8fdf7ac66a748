package observe

import (
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// PasswordRemarkSuffix ends each remark in the condition AuthReady about a password with a line break or a byte order mark.
const PasswordRemarkSuffix = ", which clients have to send too"

// PasswordRemarks returns those remarks, or "". It needs no access to Secrets.
func PasswordRemarks(c *v1alpha2.EtcdCluster) string {
	ready := meta.FindStatusCondition(c.Status.Conditions, v1alpha2.ConditionAuthReady)
	if ready == nil {
		return ""
	}
	parts := strings.Split(ready.Message, "; ")
	remarks := slices.DeleteFunc(parts, func(part string) bool { return !strings.HasSuffix(part, PasswordRemarkSuffix) })
	return strings.Join(remarks, "; ")
}
