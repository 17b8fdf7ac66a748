package observe

import (
	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
)

// pendingPolicy reports whether the first member of a new cluster has to wait for a NetworkPolicy, and why that cannot be created.
// A recovery never waits for one.
func (s *State) pendingPolicy() (isPending bool, refusal string) {
	awaited := intent.AwaitedPolicy(s.Cluster)
	st := &s.Cluster.Status
	switch {
	case awaited == nil, len(s.Members) > 0, st.ClusterID != "",
		intent.IsRebootstrapping(s.Cluster) && !intent.IsInitialRestore(s.Cluster):
		return false, ""
	case awaited.Reason == v1alpha2.ReasonPoliciesPending:
		return true, ""
	}
	return true, awaited.Message
}
