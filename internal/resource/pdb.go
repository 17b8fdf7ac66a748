package resource

import (
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/quorum"
)

// DisruptionBudget returns the PDB that keeps a quorum of max(voters, desired) members available. desired is 0 while the cluster is paused.
// idle counts the Pods that are Ready but do not help the quorum: learners before etcd 3.5.19, and a member during defragmentation.
func DisruptionBudget(c *v1alpha2.EtcdCluster, voters, desired, idle int32) *policyv1.PodDisruptionBudget {
	selector := identity.MemberPodLabels(c.UID)
	if c.Status.TakeOver != nil { // users may go back to version 0.5 of the operator, which never corrects the selector
		selector = map[string]string{v1alpha2.LabelCluster: c.Name, v1alpha2.LabelRole: v1alpha2.RoleVoter}
		idle = 0
	}
	need := intstr.FromInt32(int32(quorum.Size(int(max(voters, desired)))) + idle)
	// Without a quorum no member is Ready, although each is needed to restore the quorum. With AlwaysAllow a drain could
	// then turn an outage into a loss of data. IfHealthyBudget allows evicting a broken member while the others form a quorum.
	policy := policyv1.IfHealthyBudget
	b := &policyv1.PodDisruptionBudget{
		ObjectMeta: identity.ObjectMeta(c.Namespace, identity.DisruptionBudgetName(c.Name),
			identity.Labels(c.Name, c.UID, identity.ComponentCluster), c.Spec.AdditionalMetadata),
		Spec: policyv1.PodDisruptionBudgetSpec{
			MinAvailable:               &need,
			Selector:                   &metav1.LabelSelector{MatchLabels: selector},
			UnhealthyPodEvictionPolicy: &policy,
		},
	}
	b.OwnerReferences = identity.ClusterOwner(c)
	return b
}

// JoinBudget returns the PDB during a join. It allows no voter eviction, because the external members' own PDB already allows some.
func JoinBudget(c *v1alpha2.EtcdCluster, members int32) *policyv1.PodDisruptionBudget {
	b := DisruptionBudget(c, 0, 0, 0)
	if intent.IsLearning(c) {
		members = 0
		b.Spec.UnhealthyPodEvictionPolicy = new(policyv1.AlwaysAllow)
	}
	b.Spec.MinAvailable = new(intstr.FromInt32(members))
	return b
}
