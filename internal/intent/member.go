package intent

import (
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// IsRecreated reports whether m was recreated for an orphaned PVC, after its EtcdMember was deleted. Such a member has only
// itself in its initial cluster, while a joining member has at least one other.
func IsRecreated(m *v1alpha2.EtcdMember) bool {
	return !m.Spec.Bootstrap && m.Spec.InitialCluster != "" && !strings.Contains(m.Spec.InitialCluster, ",")
}

// NodeLossGracePeriod returns how long to wait for a node that can access a member's data, before the member counts as lost.
func NodeLossGracePeriod(c *v1alpha2.EtcdCluster) time.Duration {
	if g := c.Spec.MemberReplacement.NodeLossGracePeriodSeconds; g != nil {
		return time.Duration(*g) * time.Second
	}
	return 5 * time.Minute
}

// InMemory reports whether m keeps its data in memory, and has no PVC.
func InMemory(m *v1alpha2.EtcdMember) bool {
	return m.Spec.Storage.Medium == v1alpha2.StorageMediumMemory
}

// Resources returns the requests and limits that users set, or default requests if they set neither.
func Resources(m *v1alpha2.EtcdMember) corev1.ResourceRequirements {
	if len(m.Spec.Resources.Requests) > 0 || len(m.Spec.Resources.Limits) > 0 {
		return *m.Spec.Resources.DeepCopy()
	}
	return corev1.ResourceRequirements{Requests: corev1.ResourceList{
		corev1.ResourceCPU:    resource.MustParse("100m"),
		corev1.ResourceMemory: resource.MustParse("128Mi"),
	}}
}

// IsOnDelete reports whether m has the update strategy OnDelete: the operator leaves an outdated Pod running until a user deletes it.
func IsOnDelete(m *v1alpha2.EtcdMember) bool {
	return m.Spec.UpdateStrategy != nil && m.Spec.UpdateStrategy.Type == v1alpha2.UpdateOnDelete
}
