package observe

import (
	"slices"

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

// allKeepCertificates reports whether every member requires client certificates, and has to go on doing so.
func allKeepCertificates(c *v1alpha2.EtcdCluster, members []*Member) bool {
	isOpen := func(m *Member) bool { return !intent.RequiresCertificates(m.Object) }
	hasOnlyExternalMembers := len(members) == 0 && intent.IsJoining(c)
	return intent.KeepsCertificates(c) && !slices.ContainsFunc(members, isOpen) && !hasOnlyExternalMembers
}
