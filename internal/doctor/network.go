package doctor

import (
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

func networkPolicyNotReady(s *Subject) string {
	c := meta.FindStatusCondition(s.Cluster.Status.Conditions, v1alpha2.ConditionNetworkPolicyReady)
	if c == nil || c.Status == metav1.ConditionTrue || c.Reason == v1alpha2.ReasonPoliciesPending {
		return ""
	}
	return c.Message
}
