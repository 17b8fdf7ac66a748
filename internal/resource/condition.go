package resource

import (
	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// MessageWith returns the message of a condition if it has this reason, and otherwise an empty string.
func MessageWith(c *v1alpha2.EtcdCluster, kind, reason string) string {
	if found := meta.FindStatusCondition(c.Status.Conditions, kind); found != nil && found.Reason == reason {
		return found.Message
	}
	return ""
}
