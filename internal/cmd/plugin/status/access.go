package status

import (
	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
)

// accessOf returns what the operator reports about the default NetworkPolicy. The policies of spec.networkPolicy need no explanation
// while they are current.
func accessOf(c *v1alpha2.EtcdCluster) string {
	if c.Spec.ExposeWithoutAuthentication && intent.AllowsAnonymousClients(c) && c.Spec.NetworkPolicy == nil {
		return "clients need neither a certificate nor a password, and spec.exposeWithoutAuthentication admits them from anywhere"
	}
	ready := meta.FindStatusCondition(c.Status.Conditions, v1alpha2.ConditionNetworkPolicyReady)
	if ready == nil || (c.Spec.NetworkPolicy != nil && ready.Reason == v1alpha2.ReasonPoliciesCurrent) {
		return ""
	}
	return ready.Message
}
