package cluster

import (
	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/runtime/condition"
)

// recordDefaultPolicy marks a cluster that bootstraps for the first time. If it needs a policy, the same write sets the condition that
// its first member waits for. The controller network takes over from there.
func (r *Reconciler) recordDefaultPolicy(s *observe.State, st *v1alpha2.EtcdClusterStatus) {
	if !r.DefaultNetworkPolicy || st.ClusterToken != "" {
		return
	}
	st.DefaultNetworkPolicy = true
	if intent.NeedsIsolation(&v1alpha2.EtcdCluster{Spec: s.Cluster.Spec, Status: *st}) {
		r.setPoliciesPending(s, st, "creating the NetworkPolicies")
	}
}

// recallDefaultPolicy makes the controller network look for the default policy after a loss of the status. Only that policy shows that
// the cluster is not exempt.
func (r *Reconciler) recallDefaultPolicy(s *observe.State, st *v1alpha2.EtcdClusterStatus) {
	if r.DefaultNetworkPolicy && st.ClusterToken == "" {
		r.setPoliciesPending(s, st, "looking for NetworkPolicies, because the status was lost")
	}
}

func (r *Reconciler) setPoliciesPending(s *observe.State, st *v1alpha2.EtcdClusterStatus, message string) {
	conditions := condition.NewWriter(&st.Conditions, s.Cluster.Generation, r.Now())
	conditions.Set(v1alpha2.ConditionNetworkPolicyReady, false, v1alpha2.ReasonPoliciesPending, message)
}
