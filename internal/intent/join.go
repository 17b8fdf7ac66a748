package intent

import (
	"slices"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// IsJoining reports whether c is joining an external etcd cluster, and has not reached the stage Own yet.
func IsJoining(c *v1alpha2.EtcdCluster) bool { return c.Spec.Join != nil && !HasJoined(c) }

// IsLearning reports whether c only replicates the external cluster through a learner.
func IsLearning(c *v1alpha2.EtcdCluster) bool {
	return IsJoining(c) && c.Spec.Join.Stage == v1alpha2.JoinLearn
}

// HasJoined reports whether c has completed a join.
func HasJoined(c *v1alpha2.EtcdCluster) bool {
	return c.Status.Join != nil && c.Status.Join.Reached == v1alpha2.JoinOwn
}

// ListedExternalMembers returns the external members that etcd listed when the status was written.
func ListedExternalMembers(c *v1alpha2.EtcdCluster) []v1alpha2.OutsideMember {
	if c.Status.Join == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(c.Status.Join.Members), func(m v1alpha2.OutsideMember) bool {
		return m.Role == v1alpha2.MemberRoleUnlisted
	})
}

// IsJoinGivenUp reports whether a user has removed spec.join during a loss of quorum, and the external members may still vote.
func IsJoinGivenUp(c *v1alpha2.EtcdCluster) bool {
	return c.Spec.Join == nil && !HasJoined(c) && len(ListedExternalMembers(c)) > 0
}
