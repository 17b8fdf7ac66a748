package observe

import (
	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
)

// pendingPolicy reports whether the first start of etcd has to wait for a NetworkPolicy, and why that cannot be created.
// A recovery never waits for one.
func (s *State) pendingPolicy() (isPending bool, refusal string) {
	c := s.Cluster
	mayHaveStarted := c.Status.ClusterID != "" || (len(s.Members) > 0 && !s.IsUnstartedStandby())
	isRecovery := intent.IsRebootstrapping(c) && !intent.IsInitialRestore(c)
	if mayHaveStarted || isRecovery || !intent.AwaitsIsolation(c) {
		return false, ""
	}
	if ready := intent.PolicyCondition(c); ready != nil && ready.Reason != v1alpha2.ReasonPoliciesPending {
		return true, ready.Message
	}
	return true, ""
}
