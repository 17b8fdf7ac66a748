package observe

import (
	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

// setPending sets whether the Pod of m only waits for Kubernetes. The Pod shows that without delay. The condition PodPending adds what the
// member controller has read in Events. A failed sandbox does not count as waiting, because settings such as a tiny memory limit can cause
// that.
func setPending(m *Member, p *model.Member) {
	p.Pending = kube.IsBeingPrepared(m.Pod)
	c := meta.FindStatusCondition(m.Object.Status.Conditions, v1alpha2.ConditionPodPending)
	if c != nil && p.Down && m.Pod != nil && string(m.Pod.UID) == m.Object.Status.PodUID {
		p.Pending = c.Reason != v1alpha2.ReasonSandboxFailed
		p.Findings.PodPending = c.Message
	}
}
